//! Keeps the best write of each creation of a room, because any creation may turn out to be void.
//!
//! `chat/state/creations.rs` in the core crate explains when a creation is void. The store doesn't
//! know that. It only makes sure that a write isn't erased in favour of one that may become void
//! without it. Such a loser is a *shadow* of its register, and its event stays in the log.
//!
//! A write is obsolete if it loses to one of the same creation, or to an unmarked one, which is never
//! void. A mark precedes its writes in their log, so the shadows don't depend on the order of arrival.
//!
//! The shadows of a register share one derived row of the feature [`SHADOWS`], which no event writes.
//! They are erased once their room is *settled*: see [`CREATION_SETTLED`].

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::Merge;
use chatty_protocol::types::id::{AccountId, EventId, Origin, RoomId};
use chatty_protocol::types::time::Key;
use chatty_protocol::types::{first_sixteen, to_bytes};
use serde::{Deserialize, Serialize};

use super::register::{Register, RegisterKey};
use super::salvage::is_first_write_wins;
use super::write_batch::WriteBatch;
use super::{Row, StoreReader, Successor};

/// The feature number of read markers.
pub const READ: u16 = 14;
/// The feature number of the registers that hold a [`CreationMark`].
pub const CREATION_MARK: u16 = 96;
/// The feature number of the registers that say which creation of a room was made private.
pub const PRIVATE_CREATION: u16 = 97;
/// The feature number of the rows that hold shadows.
pub const SHADOWS: u16 = 98;
/// The feature number of the register that says that a room needs no shadows any more. Only the
/// shadows of registers in which the first write wins are kept, because nobody can repeat those.
pub const CREATION_SETTLED: u16 = 99;

/// Says under which creation of a room some of the writes to that room were made.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct CreationMark {
    /// The log that has the creation. No log creates a room twice.
    pub creation: Origin,
    /// Whether the mark is only for the next event in its log, which repeats a write of another log.
    /// Otherwise it is for all events that follow it in its log, up to the room's next mark.
    pub is_for_copy: bool,
}

/// The marks of a room, each with the key of its event.
pub type Marks = Vec<(Key, CreationMark)>;

/// The creation under which an event was written, according to the marks of its room.
pub fn marked_creation(marks: &Marks, event: EventId) -> Option<Origin> {
    let covering = marks.iter().filter(|(key, mark)| {
        let is_earlier_in_log = key.event().log == event.log && key.seq < event.seq;
        is_earlier_in_log && (!mark.is_for_copy || key.seq + 1 == event.seq)
    });
    covering.max_by_key(|(key, _)| key.seq).map(|(_, mark)| mark.creation)
}

/// The room of a register whose writes can be void, or `None` for any other register.
pub const fn voidable_in(register: &RegisterKey) -> Option<RoomId> {
    match *register {
        RegisterKey::Feature(
            READ | CREATION_MARK | PRIVATE_CREATION | SHADOWS | CREATION_SETTLED,
            ..,
        )
        | RegisterKey::Floor(_)
        | RegisterKey::Mark(..)
        | RegisterKey::Direct(_)
        | RegisterKey::Nick(_)
        | RegisterKey::Log(_) => None,
        RegisterKey::Feature(_, room, _)
        | RegisterKey::Room(room)
        | RegisterKey::Topic(room)
        | RegisterKey::Keep(room)
        | RegisterKey::Member(room, _)
        | RegisterKey::Role(room, _) => Some(room),
    }
}

/// Sorts the writes to one register with the winner first, and removes the obsolete ones. Returns
/// their keys. At most one write remains for each creation, and one that is unmarked.
pub fn retain_contenders(writes: &mut Vec<Register>, marks: &Marks, is_settled: bool) -> Vec<Key> {
    let beats = |one: &Register, other: &Register| other.clone().merge(one);
    writes.sort_by(|one, other| beats(other, one).cmp(&beats(one, other)));
    writes.dedup();

    let mut better_creations: Vec<Option<Origin>> = Vec::new();
    let mut obsolete = Vec::new();
    writes.retain(|write| {
        let creation = write.winner().and_then(|key| marked_creation(marks, key.event()));
        let needs_no_shadow = (is_settled && !is_first_write_wins(write)) || bug!(VoidWriteErases);
        let is_obsolete = better_creations
            .iter()
            .any(|better| needs_no_shadow || better.is_none() || *better == creation);

        if is_obsolete {
            obsolete.extend(write.winner());
        } else {
            better_creations.push(creation);
        }
        !is_obsolete
    });
    obsolete
}

/// The register and the shadows that a row of [`SHADOWS`] holds.
pub fn shadows_in(row: &Register) -> Option<(RegisterKey, Vec<Register>)> {
    let Register::Feature { value, .. } = row else { return None };
    postcard::from_bytes(value).ok()
}

/// The key of the row that holds a register's shadows.
fn shadow_row_key(room: RoomId, register: RegisterKey) -> RegisterKey {
    RegisterKey::Feature(SHADOWS, room, first_sixteen(&blake3::hash(&to_bytes(&register))))
}

impl<S: StoreReader> WriteBatch<'_, S> {
    /// The marks of a room, including this batch. A mark may be listed twice.
    fn marks(&self, room: RoomId) -> Result<Marks, S::Error> {
        let mut marks = Vec::new();
        for register in self.feature_registers(CREATION_MARK, room)? {
            if let Some(Register::Feature { key, value, .. }) = self.read_register(register)?
                && let Ok(mark) = postcard::from_bytes(&value)
            {
                marks.push((key, mark));
            }
        }
        Ok(marks)
    }

    /// Merges a write if it competes with another one in a room that has marks. Returns `false`, and
    /// does nothing, for any other write.
    pub(super) fn merge_if_contested(
        &mut self,
        register: RegisterKey,
        value: &Register,
    ) -> Result<bool, S::Error> {
        let Some(room) = voidable_in(&register) else { return Ok(false) };
        if self.register(register)?.is_none() {
            return Ok(false);
        }
        let marks = self.marks(room)?;
        if marks.is_empty() {
            return Ok(false);
        }

        for obsolete in self.merge_contenders(room, register, Some(value), &marks)? {
            self.superseded.insert(obsolete, Some(Successor::Register(register)));
        }
        Ok(true)
    }

    /// Removes the shadows of a room that the event `settlement` has settled, and queues their events
    /// to be erased.
    pub(super) fn remove_shadows(&mut self, room: RoomId, settlement: Key) -> Result<(), S::Error> {
        let marks = self.marks(room)?;
        for row_key in self.feature_registers(SHADOWS, room)? {
            let row = self.read_register(row_key)?;
            let Some((register, _)) = row.as_ref().and_then(shadows_in) else { continue };

            for obsolete in self.merge_contenders(room, register, None, &marks)? {
                self.superseded.insert(obsolete, Some(Successor::Event(settlement.event())));
            }
        }
        Ok(())
    }

    /// Works out a register's value and its shadows again, with a new write if there is one. Returns
    /// the keys of the writes that have become obsolete.
    fn merge_contenders(
        &mut self,
        room: RoomId,
        register: RegisterKey,
        new_write: Option<&Register>,
        marks: &Marks,
    ) -> Result<Vec<Key>, S::Error> {
        let row_key = shadow_row_key(room, register);
        let old_row = self.register(row_key)?.take();
        let old_shadows = old_row.as_ref().and_then(shadows_in);
        let mut writes = old_shadows.map(|(_, shadows)| shadows).unwrap_or_default();
        writes.extend(self.register(register)?.take());
        writes.extend(new_write.cloned());

        let settlement = self.read_register(RegisterKey::Feature(CREATION_SETTLED, room, 0))?;
        let obsolete = retain_contenders(&mut writes, marks, settlement.is_some());
        let Some((winner, shadows)) = writes.split_first() else { return Ok(obsolete) };
        *self.register(register)? = Some(winner.clone());

        if let Some(key) = shadows.first().and_then(Register::winner) {
            let value = to_bytes(&(register, shadows));
            let row = Register::Feature { key, merge: Merge::Last, value, by: AccountId::new(0) };
            *self.register(row_key)? = Some(row);
        } else if old_row.is_some() {
            self.rows.push(Row::ForgetRegister(row_key));
        }
        Ok(obsolete)
    }
}
