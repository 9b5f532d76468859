//! How a room is: open or by invitation, listed or hidden, and who may write in it. What that means for whom stands
//! in [`crate::chat::access`].

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::kept::ROOM;
use super::{After, Ask, Effect, Feature, Refusal, Tell, Turn, cost, names};
use crate::chat::access::Deed;
use crate::chat::rooms::Rooms;
pub(crate) use crate::chat::rooms::rules::{DOOR, FOUNDER};
pub use crate::chat::rooms::rules::{Door, Listing, Rules, Writers};
use crate::chat::rooms::rules::{LISTING, WRITERS, read};
use crate::store::register::RegisterKey;
use crate::types::event::Merge;
use crate::types::id::RoomId;

/// The number of all changes of a room itself, each under what it is about.
pub(crate) const KEPT: u16 = ROOM;
/// Says how a room is. What is not said stays.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetRoom {
    /// The room.
    pub room: RoomId,
    /// Who may come in.
    pub door: Option<Door>,
    /// Who learns that it is there.
    pub listing: Option<Listing>,
    /// Who may write.
    pub writers: Option<Writers>,
}

/// How a room is; told to whoever watches it, at first and on each change, and to whoever is let in.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RoomIs {
    /// The room.
    pub room: RoomId,
    /// Its name.
    pub name: String,
    /// How it is.
    pub rules: Rules,
    /// How the person who is told stands with it.
    pub to_you: ToYou,
}

/// How somebody stands with a room that he is told about.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ToYou {
    /// He has it open.
    Open,
    /// He was let in just now, and may join it.
    Joinable {
        /// The name of who let him in.
        by: String,
    },
}

impl Tell for RoomIs {}

impl RoomIs {
    pub(crate) fn of(rooms: &Rooms, room: RoomId, to_you: ToYou) -> Self {
        let name = rooms.name(room).unwrap_or_default().to_string();
        Self { room, name, rules: Rules::of(rooms, room), to_you }
    }
}

impl Feature for SetRoom {
    const EFFECT: Effect = Effect::Changes;
}

impl Ask for SetRoom {
    fn cost(&self) -> u64 {
        let said = [self.door.is_some(), self.listing.is_some(), self.writers.is_some()];
        cost::WRITE * said.into_iter().map(u64::from).sum::<u64>().max(1)
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        turn.may(self.room, Deed::SetRoom)?;
        // All of it is written, or nothing.
        for about in [DOOR, LISTING, WRITERS] {
            turn.must_reach(RegisterKey::Feature(KEPT, self.room, about))?;
        }
        set(turn, self.room, DOOR, self.door)?;
        set(turn, self.room, LISTING, self.listing)?;
        set(turn, self.room, WRITERS, self.writers)?;
        turn.done();
        Ok(())
    }

    /// Writes what is missing, since a server may have died half-way. What somebody has set in the meantime stays.
    fn answer_again(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        let is_missing = |about| !turn.has_written(&RegisterKey::Feature(KEPT, self.room, about));
        let rest = Self {
            room: self.room,
            door: self.door.filter(|_| is_missing(DOOR)),
            listing: self.listing.filter(|_| is_missing(LISTING)),
            writers: self.writers.filter(|_| is_missing(WRITERS)),
        };
        if (rest.door, rest.listing, rest.writers) == (None, None, None) {
            turn.done();
            return Ok(());
        }
        rest.carry_out(turn)
    }
}

/// Writes one of them, unless it has that value already.
fn set<T: Serialize + DeserializeOwned + PartialEq>(
    turn: &mut Turn<'_>,
    room: RoomId,
    about: u128,
    to: Option<T>,
) -> Result<(), Refusal> {
    let Some(to) = to else { return Ok(()) };
    let stands = turn.rooms().feature(KEPT, room, about).and_then(|(value, _)| read::<T>(value));
    if stands.as_ref() == Some(&to) && turn.is_abreast() {
        return Ok(());
    }
    turn.change(KEPT, room, about, Merge::Last, &to)
}

/// Closes the room for those who have it open and may no longer be there.
pub(super) fn changed(after: &mut After<'_>) {
    names::changed(after);
    let room = after.event.room;
    if !after.rooms().is_deleted(room) {
        after.changed_for_all();
        after.put_out_strangers(room, after.change.nick.clone(), "the room is now private");
    }
    after.changed_for_watchers();
}

/// Closes a room that was made just now.
pub(super) fn close(turn: &mut Turn<'_>, room: RoomId) -> Result<(), Refusal> {
    set(turn, room, DOOR, Some(Door::Invited))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whoever_says_several_things_of_a_room_at_once_pays_for_each() {
        let (room, door) = (RoomId::new(1), Some(Door::Open));
        let nothing = SetRoom { room, door: None, listing: None, writers: None };
        let (listing, writers) = (Some(Listing::Listed), Some(Writers::All));
        let sets = [nothing, SetRoom { door, ..nothing }, SetRoom { room, door, listing, writers }];
        assert_eq!(sets.map(|set| set.cost()), [20, 20, 60]);
    }
}
