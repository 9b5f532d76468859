//! A private group in one step: a room by invitation, with these people in it.
//!
//! Its id does not follow from its name, as that of other rooms does. Otherwise two groups of the same name, made at
//! the same moment or on two sides of a cut, would be one room, and each could read the other's messages. So could
//! anybody who joins a room of that name on a server that has not heard of the group.
//!
//! For the same reason the asker gets it only once the linked servers have heard of it. If he moved to another server
//! before that and wrote to its name, he would make an open room there.
//!
//! Nobody is put into a group by somebody he ignores. The refusal does not give this reason, but it has to name him, or
//! nobody would know whom to leave out.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::doors::{self, Door, Rules};
use super::settings::ignores;
use super::whom::Whom;
use super::{Ask, Effect, Feature, Refusal, Text, Turn, cost};
use crate::bugs::bug;
use crate::chat::access;
use crate::chat::rooms::Naming;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::types::name::check_direction;
use crate::wire::session::{ROOM_CHARS_MAX, Why};

/// The most people of a new group besides the person who makes it. Others are let in afterwards.
pub const GROUP_MAX: usize = 30;
/// The most names that are tried for a group that was given none.
const NAMES_MAX: usize = 100;
/// Characters left free behind such a name, for the mark that tells rooms of the same name apart.
const MARK_CHARS: usize = 7;

/// Makes a group, and opens it for the asker, which is the answer. All of them are members at once. If he already made
/// one of that name with the same people, he gets that one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Group {
    /// Its name; `None`: the names of its people.
    pub name: Option<String>,
    /// Who is in it besides the asker. A group with a name may start with nobody else.
    pub people: Vec<Whom>,
}

impl Feature for Group {
    const EFFECT: Effect = Effect::Changes;
}

impl Ask for Group {
    fn cost(&self) -> u64 {
        // The room, its door, the asker, and the others.
        let people = u64::try_from(self.people.len()).unwrap_or(u64::MAX);
        cost::WRITE.saturating_mul(people.saturating_add(3))
    }

    fn texts(&self) -> Vec<Text<'_>> {
        let people = self.people.iter().filter_map(Whom::text);
        self.name.as_deref().map(Text::name).into_iter().chain(people).collect()
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        let (own, me) = (turn.new_group(), turn.account());
        let begun = turn.rooms().name(own).map(str::to_owned);
        if let Some(name) = &begun
            && turn.rooms().membership(own, me).is_some()
        {
            // All of it is on the disk. Another room may have had the name first.
            turn.open(name.clone());
            return Ok(());
        }
        if turn.rooms().is_deleted(own) {
            return Err(access::nowhere());
        }
        let mut people = Vec::new();
        for whom in &self.people {
            let account = whom.find(turn)?;
            if account != me && !people.contains(&account) {
                people.push(account);
            }
        }
        let is_private_room = self.name.is_some() && self.people.is_empty();
        if (people.is_empty() && !is_private_room) || people.len() > GROUP_MAX {
            let why = format!("a group needs you and 1 to {GROUP_MAX} other users");
            return Err((Why::Invalid, why));
        }
        people.insert(0, me);
        if let Some(name) = begun {
            // The server that made it died before others had heard all of it.
            make(turn, (own, &name), &people)?;
            turn.once_more_when_settled();
            return Ok(());
        }
        let (room, name) = match &self.name {
            Some(name) => (turn.room_of(name)?, name.clone()),
            None => self.free_name(turn, &people)?,
        };
        if is_there(turn, room, &people) {
            turn.open(name);
            return Ok(());
        }
        if !turn.is_free(room) {
            // He may not know of that room, so this is all he is told.
            return Err((Why::NameTaken, format!("{name} can't be created; choose another name")));
        }
        if let Some(account) = people.iter().find(|account| ignores(turn.rooms(), **account, me)) {
            let nick = turn.nick_of(*account);
            let why =
                format!("{nick} can't be added to a new group; ask them first, then invite them");
            return Err((Why::Forbidden, why));
        }
        let room = if bug!(GroupsMeet) { room } else { own };
        make(turn, (room, &name), &people)?;
        turn.once_more_when_settled();
        Ok(())
    }

    fn answer_again(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        self.carry_out(turn)
    }
}

impl Group {
    /// The first name made of its people that nobody uses, or that is this group's already.
    fn free_name(
        &self,
        turn: &mut Turn<'_>,
        people: &[AccountId],
    ) -> Result<(RoomId, String), Refusal> {
        let nicks: Vec<String> = people.iter().map(|account| turn.nick_of(*account)).collect();
        for nth in 1..=NAMES_MAX {
            let name = name_of(&nicks, nth);
            let room = turn.room_of(&name)?;
            let unreserved = turn.rooms().check_unreserved(turn.account(), &name, Naming::Explicit);
            if (turn.is_free(room) && unreserved.is_ok()) || is_there(turn, room, people) {
                return Ok((room, name));
            }
        }
        Err((
            Why::Conflict,
            "you already have many groups with these users; give this one a name".into(),
        ))
    }
}

/// A name for the `nth` group of these people. A room's name reads in one direction, so names that are written in the
/// other direction than those before them are left out.
fn name_of(nicks: &[String], nth: usize) -> String {
    let end = if nth == 1 { String::new() } else { format!("-{nth}") };
    let most = ROOM_CHARS_MAX - MARK_CHARS - end.len();
    let mut name = String::new();
    for nick in nicks {
        let before = if name.is_empty() { String::new() } else { format!("{name}-") };
        let longer: String = before.chars().chain(nick.chars()).take(most).collect();
        if check_direction(&format!("{longer}{end}")).is_ok() {
            name = longer;
        }
    }
    let name = if name.is_empty() { "group" } else { &name };
    format!("{name}{end}")
}

/// Whether the asker made a group of that name with exactly these people.
fn is_there(turn: &Turn<'_>, room: RoomId, people: &[AccountId]) -> bool {
    let rooms = turn.rooms();
    let wanted: BTreeSet<AccountId> = people.iter().copied().collect();
    rooms.rank(room, turn.account()) == Rank::Founder
        && Rules::of(rooms, room).door == Door::Invited
        && rooms.members(room).eq(wanted)
}

fn make(
    turn: &mut Turn<'_>,
    (room, name): (RoomId, &str),
    people: &[AccountId],
) -> Result<(), Refusal> {
    turn.may_change()?;
    turn.found(room, name)?;
    // Its id closes it already, but older servers do not know that.
    doors::close(turn, room)?;
    // The asker is first in the list, and is added last. Servers hear of this in the same order, so where he is a
    // member the group is complete.
    for account in people.iter().rev() {
        if turn.rooms().membership(room, *account).is_none() {
            turn.take_in(room, *account)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_is_called_by_its_people_as_far_as_a_name_goes() {
        let nicks = ["ann", "bob", "cid"].map(String::from);
        assert_eq!(name_of(&nicks, 1), "ann-bob-cid");
        assert_eq!(name_of(&nicks, 12), "ann-bob-cid-12");
        let long = name_of(&["ä".repeat(40), "b".repeat(40)], 7);
        assert_eq!((long.chars().count(), long.ends_with("b-7")), (57, true));
    }

    #[test]
    fn a_group_of_people_who_are_written_in_two_directions_has_a_name_that_reads_in_one() {
        let of = |nicks: &[&str]| {
            let nicks: Vec<String> = nicks.iter().copied().map(String::from).collect();
            [1, 2].map(|nth| name_of(&nicks, nth))
        };
        assert_eq!(of(&["ann", "שלום", "bob"]), ["ann-bob", "ann-bob-2"]);
        assert_eq!(of(&["שלום", "ann", "דנה"]), ["שלום-דנה", "שלום-דנה-2"]);
        assert_eq!(of(&["שלוםann"]), ["group", "group-2"]);
    }
}
