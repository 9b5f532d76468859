//! Keeps a private room apart from a competing creation of the same room.
//!
//! A room's ID is derived from its name, so the two sides of a partition can each create the same
//! room. Public rooms simply merge. But if Ann has made hers private, then Eve, who created the
//! other one, must not end up as its member or its founder. Two kinds of register prevent that:
//!
//! - A [`CreationMark`] says under which creation a log writes to the room. It precedes those
//!   writes in the log, so no server has one of them without it.
//! - A [`PrivateCreation`] says which creation was made private, and who its creator is.
//!
//! Once a room has a private creation, every other creation is *void*, and so is every write that
//! is marked with one. That stays so if the room is made public again. If several creations were
//! made private, none of them is void, and the earliest names the founder. A write without a mark
//! is never void. `sessions/rooms/creations.rs` decides when the two registers are written.
//!
//! # Stored and effective values
//!
//! The disk merges registers without regard to any of this, and erases the writes that lose. So the
//! result can only depend on each register's *stored* value, which may be void. The rest of the
//! state sees the *effective* value instead, for which a void register counts as unwritten.
//!
//! A void write may have replaced a valid one, which is then lost. That must neither open the room
//! nor lock its creator out, so the private creation stands in for three registers: the room's
//! creation, its join policy and its creator's membership.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::features::room::policy::Door;

use super::rules::{DELETED, JOIN_POLICY, is_name};
use super::typed::Written;
use super::{Applied, ReplicatedState};
use crate::bugs::bug;
use crate::chat::registers::values::{CreationMark, PrivateCreation};
use crate::chat::registers::{
    self, BANS, CREATION_MARK, PRIVATE_CREATION, READ, ROOM, ROOM_MASKS, RegisterKind,
};
use crate::store::register::{Membership, Register, RegisterKey, write_of};
use crate::types::event::{Event, Merge, Msg};
use crate::types::id::{AccountId, EventId, Log, Origin, RoomId};
use crate::types::time::Key;
use crate::types::to_bytes;

/// The stored value of each register whose effective value differs from it. `None` means that the
/// register was never written.
pub(super) type Overruled = BTreeMap<RegisterKey, Option<Register>>;

/// The room of a register whose writes can be void, or `None` for any other register.
pub(crate) fn voidable_in(register: &RegisterKey) -> Option<RoomId> {
    match *register {
        // A deletion can't be undone, because its retention cutoff erases the messages on disk.
        RegisterKey::Feature(ROOM, _, DELETED)
        | RegisterKey::Feature(READ | CREATION_MARK | PRIVATE_CREATION, ..)
        | RegisterKey::Floor(_)
        | RegisterKey::Mark(..)
        | RegisterKey::Direct(_)
        | RegisterKey::Nick(_)
        | RegisterKey::Log(_) => None,
        RegisterKey::Feature(kind, room, _) => RegisterKind::of(kind).map(|_| room),
        RegisterKey::Room(room)
        | RegisterKey::Topic(room)
        | RegisterKey::Keep(room)
        | RegisterKey::Member(room, _)
        | RegisterKey::Role(room, _) => Some(room),
    }
}

/// The creation under which an event was written, according to the marks of its room.
fn marked_creation(marks: &[Written<CreationMark>], event: EventId) -> Option<Origin> {
    let own_mark = marks.iter().find(|mark| mark.value.copy == Some(event));
    let earlier_in_log = marks.iter().filter(|mark| {
        mark.value.copy.is_none() && mark.key.event().log == event.log && mark.key.seq < event.seq
    });
    let mark = own_mark.or_else(|| earlier_in_log.max_by_key(|mark| mark.key.seq))?;
    Some(mark.value.creation)
}

/// What the private creations of a room say about the writes to it.
pub(super) struct Verdict {
    room: RoomId,
    /// The earliest of the creations that were made private.
    founding: PrivateCreation,
    /// The last event that recorded a private creation.
    made_private: Key,
    /// The author of that event.
    made_private_by: AccountId,
    /// The creations that are not void.
    accepted: BTreeSet<Origin>,
    marks: Vec<Written<CreationMark>>,
}

impl Verdict {
    fn is_void_creation(&self, creation: Origin) -> bool {
        !self.accepted.contains(&creation) && !bug!(CompetingCreationCounts)
    }

    fn is_void(&self, write: Key) -> bool {
        marked_creation(&self.marks, write.event())
            .is_some_and(|creation| self.is_void_creation(creation))
    }

    /// The effective value of a register with this stored value.
    fn effective(&self, register: RegisterKey, stored: Option<&Register>) -> Option<Register> {
        let is_void = stored.and_then(Register::winner).is_some_and(|write| self.is_void(write));
        let valid = stored.filter(|_| !is_void);
        let founding = &self.founding;

        match register {
            RegisterKey::Room(_) if stored.is_some() => Some(Register::Room {
                key: founding.created,
                founder: founding.creator,
                name: founding.name.clone(),
            }),
            RegisterKey::Member(_, account) if is_void && account == founding.creator => {
                Some(Register::Member { key: founding.created, state: Membership::Joined })
            }
            // The join policy follows the private creation in its log. The room is private even
            // before it arrives, or a user whose join was just voided could join again.
            RegisterKey::Feature(ROOM, _, JOIN_POLICY)
                if valid.and_then(Register::winner) < Some(self.made_private) =>
            {
                Some(Register::Feature {
                    key: self.made_private,
                    merge: Merge::Last,
                    value: to_bytes(&Door::Invited),
                    by: self.made_private_by,
                })
            }
            _ => valid.cloned(),
        }
    }
}

impl ReplicatedState {
    /// Whether some creation of a room is recorded as private.
    pub(crate) fn has_private_creation(&self, room: RoomId) -> bool {
        self.subjects(PRIVATE_CREATION, room).next().is_some()
    }

    /// The marks of all logs for a room.
    pub(crate) fn creation_marks(&self, room: RoomId) -> Vec<Written<CreationMark>> {
        let hashes = self.subjects(CREATION_MARK, room);
        hashes.filter_map(|hash| self.written(registers::creation_mark(room, hash))).collect()
    }

    /// The creation of a room under which an event was written, if it is marked with one.
    pub(crate) fn creation_under(&self, room: RoomId, event: EventId) -> Option<Origin> {
        marked_creation(&self.creation_marks(room), event)
    }

    /// The event that voids this creation of a room, or `None` if the creation is not void.
    pub(crate) fn voided_by(&self, room: RoomId, creation: Origin) -> Option<Key> {
        let verdict = self.verdict(room)?;
        verdict.is_void_creation(creation).then_some(verdict.made_private)
    }

    /// Whether an event was written under a void creation of a room. This is for what belongs to a
    /// room but is stored elsewhere, as a webhook is.
    pub(crate) fn is_under_void_creation(&self, room: RoomId, event: Key) -> bool {
        self.verdict(room).is_some_and(|verdict| verdict.is_void(event))
    }

    /// Whether an event writes a register of its room, and that write is void.
    pub(crate) fn is_void_write(&self, log: Log, event: &Event) -> bool {
        // Most events are messages, which need no lookup.
        event.kind != Msg::KIND
            && self.is_under_void_creation(event.room, event.key(log.origin))
            && write_of(log, event).is_some_and(|(register, _)| voidable_in(&register).is_some())
    }

    /// Whether the last write to a user's membership of a room is a void join.
    pub(crate) fn has_void_join(&self, room: RoomId, account: AccountId) -> bool {
        let stored = self.overruled.get(&RegisterKey::Member(room, account));
        matches!(stored, Some(Some(Register::Member { state: Membership::Joined, .. })))
    }

    /// Like [`Self::winner`], but a void write counts too. A new write has to be later than that,
    /// or it would lose on disk.
    pub(crate) fn latest_write(&self, register: &RegisterKey) -> Option<Key> {
        let overruled = match register {
            // The first creation wins, so no creation has to follow another.
            RegisterKey::Room(_) => None,
            _ => self.overruled.get(register).and_then(|stored| stored.as_ref()?.winner()),
        };
        self.winner(register).max(overruled)
    }

    /// Returns `None` for a room without a private creation, in which every write counts.
    pub(super) fn verdict(&self, room: RoomId) -> Option<Verdict> {
        let logs = self.subjects(PRIVATE_CREATION, room);
        let records: Vec<Written<PrivateCreation>> =
            logs.filter_map(|log| self.written(registers::private_creation(room, log))).collect();
        let earliest = records.iter().min_by_key(|record| record.value.created)?;
        let last = records.iter().max_by_key(|record| record.key)?;

        Some(Verdict {
            room,
            founding: earliest.value.clone(),
            made_private: last.key,
            made_private_by: last.by,
            accepted: records.iter().flat_map(|record| &record.value.accepted).copied().collect(),
            marks: self.creation_marks(room),
        })
    }

    /// A register's value as it is on disk.
    fn stored(&self, register: &RegisterKey) -> Option<Register> {
        match self.overruled.get(register) {
            Some(stored) => stored.clone(),
            None => self.registers.get(register).cloned(),
        }
    }

    /// Merges a write into a register of a room that has a private creation.
    pub(super) fn write_with_verdict(
        &mut self,
        verdict: &Verdict,
        register: RegisterKey,
        value: Register,
    ) -> Applied {
        let merged = match self.stored(&register) {
            Some(mut stored) => {
                stored.merge(&value);
                stored
            }
            None => value,
        };
        let renamed_rooms = self.put_into_effect(verdict, register, Some(merged));
        Applied { renamed_rooms, ..Applied::default() }
    }

    /// Works out the effective values of a room's registers again, after it has got a mark or a
    /// private creation. Returns the rooms whose names or heirs change.
    pub(super) fn apply_verdict(&mut self, room: RoomId) -> BTreeSet<RoomId> {
        let mut changed_rooms = BTreeSet::new();
        let Some(verdict) = self.verdict(room) else { return changed_rooms };

        for register in self.voidable_registers(room) {
            let stored = self.stored(&register);
            changed_rooms.extend(self.put_into_effect(&verdict, register, stored));
        }
        changed_rooms
    }

    /// The registers of a room that a verdict can affect.
    fn voidable_registers(&self, room: RoomId) -> BTreeSet<RegisterKey> {
        let first = AccountId::new(0);
        let last = AccountId::new(u128::MAX);
        let of_users = [
            RegisterKey::Member(room, first)..=RegisterKey::Member(room, last),
            RegisterKey::Role(room, first)..=RegisterKey::Role(room, last),
        ];
        let of_features = registers::ALL.iter().map(|kind| RegisterKey::all_of(kind.number, room));

        let mut found = BTreeSet::from([
            RegisterKey::Room(room),
            RegisterKey::Topic(room),
            RegisterKey::Keep(room),
            registers::join_policy(room).raw(),
        ]);
        for range in of_users.into_iter().chain(of_features) {
            found.extend(self.registers.range(range.clone()).map(|(register, _)| *register));
            found.extend(self.overruled.range(range).map(|(register, _)| *register));
        }
        found.retain(|register| voidable_in(register).is_some());
        found
    }

    /// Sets a register's stored value, and derives its effective value and the indexes from that.
    /// Returns the rooms whose names or heirs change.
    fn put_into_effect(
        &mut self,
        verdict: &Verdict,
        register: RegisterKey,
        stored: Option<Register>,
    ) -> BTreeSet<RoomId> {
        let effective = verdict.effective(register, stored.as_ref());
        if effective == stored {
            self.overruled.remove(&register);
        } else {
            self.overruled.insert(register, stored);
        }
        if self.registers.get(&register) == effective.as_ref() {
            return BTreeSet::new();
        }

        let before = self.registers.remove(&register);
        let Some(value) = effective else {
            return self.unindex(verdict.room, register, before.as_ref());
        };
        self.registers.insert(register, value.clone());
        self.update_indexes(register, before.as_ref(), &value).renamed_rooms
    }

    /// Updates the indexes after a register has lost its effective value `before`. Returns the
    /// rooms whose names or heirs change.
    fn unindex(
        &mut self,
        room: RoomId,
        register: RegisterKey,
        before: Option<&Register>,
    ) -> BTreeSet<RoomId> {
        let mut changed_rooms = BTreeSet::new();
        match register {
            RegisterKey::Member(_, account) => self.reindex_member(room, account),
            RegisterKey::Feature(BANS, _, account) => {
                let account = AccountId::new(account);
                self.reindex_member(room, account);
                self.address_bans.replace(room, account, before, None);
            }
            // An empty value lists no mask.
            RegisterKey::Feature(ROOM_MASKS, _, subkey) => self.masks.update(room, subkey, &[]),
            RegisterKey::Feature(ROOM, _, subkey) if is_name(subkey) => {
                changed_rooms = self.rebuild_names();
            }
            _ => {}
        }
        changed_rooms.extend(self.update_heirs(register));
        changed_rooms
    }
}
