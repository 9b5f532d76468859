//! Pinned messages, which a room's moderators keep visible to everyone.

use serde::{Deserialize, Serialize};

use super::kept::PINS;
use super::{After, Ask, Effect, Feature, Refusal, Tell, Turn, cost};
use crate::chat::access::Deed;
use crate::chat::rooms::Rooms;
use crate::chat::sessions::PAGE_BYTES_MAX;
use crate::chat::sessions::turn::Sought;
use crate::store::is_below_floor;
use crate::types::event::{BODY_BYTES_MAX, EVENT_OVERHEAD_BYTES, Identity, Merge};
use crate::types::id::{AccountId, Mid, RoomId};
use crate::wire::session::Why;

/// The maximum number of messages pinned in a room at once. All of them fit in the one page that
/// users see on arrival.
pub const PINS_MAX: usize = 25;
const _: () = assert!(PINS_MAX * (BODY_BYTES_MAX + EVENT_OVERHEAD_BYTES) <= PAGE_BYTES_MAX);
/// The maximum number of messages ever pinned in a room. Unpinned ones stay stored.
pub const PINS_KEPT_MAX: usize = 1000;

/// The feature number of its registers.
pub(crate) const KEPT: u16 = PINS;

/// Pins or unpins a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pin {
    /// The room.
    pub room: RoomId,
    /// The message's sender.
    pub author: AccountId,
    /// The message's ID.
    pub line: Mid,
    /// Whether to pin or unpin it.
    pub place: Place,
}

/// Whether a message is pinned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Place {
    /// Pinned.
    Up,
    /// Not pinned.
    Down,
}

/// Requests a room's pinned messages. Answered by a page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pins {
    /// The room.
    pub room: RoomId,
}

/// A room's pin count. Sent to its subscribers initially and on each change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Pinned {
    /// The room.
    pub room: RoomId,
    /// The number of pinned messages.
    pub lines: u16,
}

impl Tell for Pinned {}

impl Pinned {
    /// Counts a room's pins.
    pub(crate) fn of(rooms: &Rooms, room: RoomId) -> Self {
        Self { room, lines: u16::try_from(pinned(rooms, room).count()).unwrap_or(u16::MAX) }
    }
}

impl Feature for Pin {
    const EFFECT: Effect = Effect::Changes;
}

impl Feature for Pins {
    const EFFECT: Effect = Effect::Reads;
}

impl Ask for Pin {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        turn.may(self.room, Deed::Pin)?;
        let name = turn.name_of(self.room)?;
        let pinned: Vec<Identity> = pinned(turn.rooms(), self.room).collect();
        let line = Identity { room: self.room, account: self.author, mid: self.line };
        let is_up = match self.place {
            Place::Up => pinned.contains(&line),
            // Ignore the author, so that a message that no longer exists can also be unpinned.
            Place::Down => pinned.iter().any(|held| held.mid == self.line),
        };
        if self.place == Place::Up && !is_up && pinned.len() >= PINS_MAX {
            let why =
                format!("{name} has reached the limit of {PINS_MAX} pins; unpin a message first");
            return Err((Why::Full, why));
        }
        if is_up != (self.place == Place::Up) || !turn.is_abreast() {
            let about = self.line.bits();
            let full = format!(
                "{name} has reached the limit of {PINS_KEPT_MAX} messages ever pinned; you can \
                 still pin one of those again"
            );
            turn.must_fit(KEPT, self.room, about, PINS_KEPT_MAX, full)?;
            if self.place == Place::Up {
                match turn.look_for(line) {
                    Sought::There => {}
                    Sought::Missing => return Err(missing(&name, turn)),
                    Sought::Unknown => return Ok(()),
                }
            }
            let value = (self.author, self.place);
            turn.change(KEPT, self.room, about, Merge::Last, &value)?;
        }
        turn.done();
        Ok(())
    }
}

/// Sends the new pin count to the room's subscribers.
pub(super) fn changed(after: &mut After<'_>) {
    after.changed_for_watchers();
}

impl Ask for Pins {
    fn cost(&self) -> u64 {
        cost::READ
    }

    fn is_answered_at_length(&self) -> bool {
        true
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        turn.may(self.room, Deed::Read)?;
        // The scan includes unpinned entries.
        let entries = turn.rooms().features(KEPT, self.room).count();
        if !turn.pay_list(entries) {
            return Ok(());
        }
        let lines = pinned(turn.rooms(), self.room).collect();
        turn.read_lines(self.room, lines);
        Ok(())
    }
}

/// The refusal to pin a message that does not exist.
fn missing(name: &str, turn: &Turn<'_>) -> Refusal {
    if turn.is_abreast() {
        let why =
            format!("that message is not in {name}, or has expired; pin one from its history");
        return (Why::Unknown, why);
    }
    // The requester may have seen it on another server.
    (Why::Busy, "this server is still syncing recent changes; try again".into())
}

/// The pinned messages that are still retained.
fn pinned(rooms: &Rooms, room: RoomId) -> impl Iterator<Item = Identity> + '_ {
    let floor_ms = rooms.floor_ms(room);
    rooms.features(KEPT, room).filter_map(move |(line, value, _)| {
        let (account, place): (AccountId, Place) = postcard::from_bytes(value).ok()?;
        let line = Identity { room, account, mid: Mid::new(line) };
        (place == Place::Up && !is_below_floor(line.mid, floor_ms)).then_some(line)
    })
}
