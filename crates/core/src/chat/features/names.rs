//! What rooms are called: a new name, a room taken away, and the way from a name to a room.
//!
//! A room keeps its id and goes on being found by its old names; which room a name finds stands in
//! `chat/rooms/called.rs`. Each name is a register of its own, so that of two given at the same time both
//! find the room. They are never erased, and neither is what says that a room was deleted: whoever has not heard
//! of it would bring the room back.
//!
//! A room is deleted while all servers are linked, so that nobody goes on talking in it who could not know. What
//! is said in it at that moment elsewhere goes with it: its floor is a little ahead of all clocks. Until that is
//! over nobody can have the name, or a line that was on its way would make the room anew.

use serde::{Deserialize, Serialize};

use super::doors;
use super::{After, Ask, Effect, Feature, Refusal, Text, Turn, cost};
use crate::bugs::bug;
use crate::chat::access::Deed;
pub(crate) use crate::chat::rooms::rules::{DELETED, about, is_name};
use crate::store::register::RegisterKey;
use crate::types::event::{Merge, Rank, RoomCreate};
use crate::types::id::RoomId;
use crate::types::name::{composed, fold};
use crate::wire::session::{Why, check_room};

/// The number of its changes: they stand beside those of how a room is.
pub(crate) const KEPT: u16 = doors::KEPT;
/// The most names that a room may ever have had besides the one that its founder gave it.
pub const NAMES_MAX: usize = 64;
/// What people in a room are told when it is deleted, as the reason why they are out.
pub const DELETED_WHY: &str = "the room was deleted";

/// Gives a room another name. It is found by its old ones until another room is called so.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RenameRoom {
    /// The room.
    pub room: RoomId,
    /// The new name.
    pub name: String,
}

/// Deletes a room with all that was said in it. If somebody uses its name later, that makes another room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteRoom {
    /// The room.
    pub room: RoomId,
}

/// Makes a room, also where an old name finds another one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MakeRoom {
    /// Its name.
    pub name: String,
}

/// Asks for the room that a name finds. Answered by a [`RoomList`](crate::wire::session::RoomList) of one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FindRoom {
    /// The name, in any spelling.
    pub name: String,
}

impl Feature for RenameRoom {
    const EFFECT: Effect = Effect::Changes;
}

impl Feature for DeleteRoom {
    const EFFECT: Effect = Effect::Changes;
}

impl Feature for MakeRoom {
    const EFFECT: Effect = Effect::Changes;
}

impl Feature for FindRoom {
    const EFFECT: Effect = Effect::Reads;
}

/// The room that is called so now.
fn called(turn: &Turn<'_>, name: &str) -> Option<RoomId> {
    let rooms = turn.rooms();
    let is_called_so = |room: &RoomId| rooms.name(*room).is_some_and(|now| fold(now) == fold(name));
    rooms.find(name).filter(is_called_so)
}

/// Whether a room can be called so from now on.
fn check_new(turn: &Turn<'_>, name: &str) -> Result<(), Refusal> {
    // Somebody else may be making it at this moment.
    if called(turn, name).is_some() || !turn.is_free(turn.rooms().next_of(name)) {
        return Err(is_taken(name));
    }
    turn.check_name(name)
}

fn is_taken(name: &str) -> Refusal {
    (Why::NameTaken, format!("a room named {name} already exists; choose another name"))
}

impl Ask for RenameRoom {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn texts(&self) -> Vec<Text<'_>> {
        vec![Text::name(&self.name)]
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        turn.may(self.room, Deed::Rename)?;
        let before = turn.name_of(self.room)?;
        check_room(&self.name).map_err(|why| (Why::Invalid, why))?;
        let name = composed(&self.name);
        if called(turn, &name) != Some(self.room) {
            check_new(turn, &name)?;
        }
        if before != name || !turn.is_abreast() {
            let about = about(&name);
            let names = turn.rooms().features(KEPT, self.room);
            let count = names.filter(|(about, ..)| is_name(*about)).count();
            if count >= NAMES_MAX && turn.rooms().feature(KEPT, self.room, about).is_none() {
                let why = format!(
                    "{before} has reached the limit of {NAMES_MAX} names; reuse \
                                   one of its earlier names"
                );
                return Err((Why::Full, why));
            }
            turn.change(KEPT, self.room, about, Merge::Last, &name)?;
        }
        turn.done();
        Ok(())
    }
}

impl Ask for DeleteRoom {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        turn.may(self.room, Deed::Delete).map_err(|no| self.no_to_owner(turn).unwrap_or(no))?;
        check_all_hear(turn)?;
        // Ids are made from the clock of any server, and that one may be as far ahead of this one.
        let ahead_ms = turn.max_skew_ms().saturating_mul(2);
        let ms = turn.clock_ms().saturating_add(ahead_ms);
        turn.change(KEPT, self.room, DELETED, Merge::First, &ms)?;
        turn.set_floor(self.room, ms)?;
        turn.done();
        Ok(())
    }
}

/// Whether no server goes on with a room that is deleted now.
fn check_all_hear(turn: &Turn<'_>) -> Result<(), Refusal> {
    if turn.hears_all() || bug!(DeletedAlone) {
        return Ok(());
    }
    let away: Vec<String> = turn.unreachable().iter().map(ToString::to_string).collect();
    let away = if away.is_empty() { "one of them".into() } else { away.join(", ") };
    let why = format!(
        "deleting a room needs all servers, and {away} cannot be reached; try again when it is back"
    );
    Err((Why::Forbidden, why))
}

impl DeleteRoom {
    /// Why the owner of the cluster cannot delete a room that he sees in his list, but may not know of otherwise.
    fn no_to_owner(&self, turn: &Turn<'_>) -> Option<Refusal> {
        turn.must_own().ok()?;
        turn.may(self.room, Deed::Find).err()?;
        let name = turn.name_of(self.room).ok()?;
        let why = format!("{name} still has members; you can delete it once they have left");
        Some((Why::Forbidden, why))
    }
}

impl Ask for MakeRoom {
    fn cost(&self) -> u64 {
        cost::LOOK
    }

    fn texts(&self) -> Vec<Text<'_>> {
        vec![Text::name(&self.name)]
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        check_room(&self.name).map_err(|why| (Why::Invalid, why))?;
        // It may be asked again of the next server.
        let there = called(turn, &self.name);
        let is_mine =
            there.is_some_and(|room| turn.rooms().rank(room, turn.account()) == Rank::Founder);
        if !is_mine {
            check_new(turn, &self.name)?;
            turn.may_change()?;
            let room = turn.rooms().next_of(&self.name);
            turn.found(room, &self.name)?;
        }
        turn.done();
        Ok(())
    }

    /// Somebody else may have made it first, at another server that this one did not hear then.
    fn answer_again(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        if !turn.has_made(&self.name) {
            return Err(is_taken(&self.name));
        }
        turn.done();
        Ok(())
    }
}

impl Ask for FindRoom {
    fn cost(&self) -> u64 {
        cost::LOOK
    }

    fn texts(&self) -> Vec<Text<'_>> {
        vec![Text::name(&self.name)]
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        let room = turn.room(&self.name)?;
        turn.tell_room(room);
        Ok(())
    }
}

/// Whoever has a deleted room open is out of it.
pub(super) fn changed(after: &mut After<'_>) {
    let by = after.change.nick.clone();
    close_if_deleted(after, by);
}

/// After a cut, another person may turn out to be its founder. Whoever counted as that so far could have a private room
/// open without being in it, and cannot any more.
pub(super) fn made(after: &mut After<'_, RoomCreate>) {
    let why = "the room is private, and someone else created it first";
    after.put_out_strangers(after.event.room, String::new(), why);
    close_if_deleted(after, String::new());
}

/// Closes the room for everybody if it is deleted. A server may hear of that before it hears that the room was made.
fn close_if_deleted<What>(after: &mut After<'_, What>, by: String) {
    let (rooms, room) = (after.rooms(), after.event.room);
    if rooms.made_by(&RegisterKey::Room(room)).is_some() && rooms.is_deleted(room) {
        after.close(by, DELETED_WHY);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_kept_apart_from_each_other_and_from_all_else_about_a_room() {
        assert_eq!(about("Caf\u{e9}"), about("cafe\u{301}"));
        assert_ne!(about("tea"), about("tee"));
        assert!(is_name(about("tea")) && !(1..=3).chain([DELETED, 6]).any(is_name));
        // It lies on disks.
        assert_eq!(about("tea") & 0xffff_ffff, 4);
    }
}
