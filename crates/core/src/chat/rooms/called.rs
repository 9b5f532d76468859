//! What rooms are called, and which room a name finds.
//!
//! A name finds, in this order:
//! 1. the room whose id programs of the first release work out of it, while that room is called so;
//! 2. the room that is called so in another spelling; of several, which only a partition or an old version can
//!    make, the first;
//! 3. the room that was called so last, unless that one was deleted: then the name is free.
//!
//! So every room is found by what it is called. Where its name alone would find another room, a mark is added.
//! Names of private rooms have extra protection: see `called/private.rs`.
//!
//! All this follows from the registers, in whatever order they come, and so does what a name found earlier: see
//! `called/meant.rs`. Rooms that still have their first name, and the id that follows from it, take no space here.

mod meant;
mod private;

use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;

use super::Rooms;
use super::rules::{DELETED, is_name};
use crate::chat::register_kinds as kinds;
use crate::store::register::{Register, RegisterKey};
use crate::types::id::RoomId;
use crate::types::name::fold;
use crate::types::time::{Hlc, Key};

pub use meant::Meant;
pub(crate) use private::Naming;

/// Later than everything that is known: the present.
const NOW: u64 = u64::MAX;

/// See the module.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Called {
    /// Rooms by the names they have or had, folded. Rooms whose ids follow from these names are left out.
    found: BTreeSet<(String, RoomId)>,
    /// Rooms that no longer have the name their founder gave them; `None`: they are deleted.
    otherwise: BTreeMap<RoomId, Option<String>>,
    /// The names that deleted rooms had, folded.
    gone: BTreeSet<String>,
    /// Rooms with a name that another one has or had, and deleted ones. Each message looks here for its room.
    shared: BTreeSet<RoomId>,
}

impl Called {
    /// What a room is called if its founder named it `founded`; `None`: it is deleted.
    pub(super) fn name<'a>(&'a self, room: RoomId, founded: &'a str) -> Option<&'a str> {
        self.otherwise.get(&room).map_or(Some(founded), Option::as_deref)
    }
}

/// That a room has or had a name.
#[derive(Clone, Copy, Debug)]
struct Claim {
    room: RoomId,
    /// When it was given the name last.
    since: Key,
    holds: Holds,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Holds {
    /// It is called so.
    Now,
    /// It has another name by now.
    Before,
    /// It was deleted then, with all messages of ids up to that unix millisecond.
    Deleted(Key, u64),
}

/// A mark that tells rooms of the same name apart.
fn mark(room: RoomId) -> String {
    format!("{:06x}", room.bits() >> 104)
}

impl Rooms {
    /// The room that a name finds, in any spelling.
    pub fn find(&self, name: &str) -> Option<RoomId> {
        let released = RoomId::public(name);
        let is_there = self.registers.contains_key(&RegisterKey::Room(released));
        if is_there && !self.called.otherwise.contains_key(&released) {
            return Some(released); // nearly always
        }
        self.found(name, NOW).or_else(|| {
            let (name, end) = name.rsplit_once('~')?;
            let claims = self.claims(&fold(name), NOW);
            let is_it = |claim: &&Claim| claim.holds == Holds::Now && mark(claim.room) == end;
            claims.iter().find(is_it).map(|claim| claim.room)
        })
    }

    /// The room that would be the next of that name.
    pub fn next_of(&self, name: &str) -> RoomId {
        let mut room = RoomId::public(&fold(name));
        while self.is_deleted(room) || self.registers.contains_key(&RegisterKey::Room(room)) {
            room = room.successor();
        }
        room
    }

    /// Whether that event made a room to which its founder gave that name.
    pub(crate) fn was_made_by(&self, name: &str, event: Key) -> bool {
        let (first, next) = (RoomId::public(&fold(name)), self.next_of(name));
        let rooms = successors(Some(first), |room| Some(room.successor()));
        let is_it = |room| self.made_by(&RegisterKey::Room(room)) == Some(event);
        rooms.take_while(|room| *room != next).any(is_it)
    }

    /// Whether a room was deleted. Its id is never used again.
    pub fn is_deleted(&self, room: RoomId) -> bool {
        self.deletion(room).is_some()
    }

    /// Whether every room has the name that its founder wrote, and the id of that name.
    pub fn are_as_founded(&self) -> bool {
        self.called.found.is_empty() && self.called.otherwise.is_empty()
    }

    /// A name folded, if a deleted room had it.
    fn gone(&self, name: &str) -> Option<String> {
        let gone = &self.called.gone;
        let folded = (!gone.is_empty()).then(|| fold(name))?;
        gone.contains(&folded).then_some(folded)
    }

    /// Messages to that name of ids up to this unix millisecond were for a room that is deleted; 0: none.
    pub fn freed_ms(&self, name: &str) -> u64 {
        let Some(folded) = self.gone(name) else { return 0 };
        let (found, claims) = (self.find(name), self.claims(&folded, NOW));
        let taken = claims.iter().find(|claim| Some(claim.room) == found).map(|claim| claim.since);
        let freed = claims.iter().filter_map(|claim| match claim.holds {
            Holds::Deleted(at, ms) if taken.is_none_or(|taken| at < taken) => Some(ms),
            _ => None,
        });
        freed.max().unwrap_or(0)
    }

    /// The room that somebody opened under that name at that moment, if it was deleted since.
    pub fn deleted_since(&self, name: &str, opened: Hlc) -> Option<RoomId> {
        let claims = self.claims(&self.gone(name)?, NOW);
        let was_there =
            |room: RoomId| self.names_of(room).first().is_some_and(|(key, _)| key.hlc <= opened);
        if self.find(name).is_some_and(was_there) {
            return None;
        }
        let deleted = claims.iter().filter_map(|claim| match claim.holds {
            Holds::Deleted(at, _) if at.hlc > opened => Some((at, claim.room)),
            _ => None,
        });
        deleted.min().map(|(_, room)| room)
    }

    /// Something about a room itself was written. Returns the rooms whose names change.
    pub(super) fn call_anew(&mut self, room: RoomId, about: u128) -> BTreeSet<RoomId> {
        if about != DELETED && !is_name(about) {
            return BTreeSet::new();
        }
        if about == DELETED {
            let members = self.members.get_mut(&room).map(std::mem::take).unwrap_or_default();
            for account in members {
                if let Some(rooms) = self.memberships.get_mut(&account) {
                    rooms.remove(&room);
                }
            }
        }
        self.call_room(room)
    }

    /// The same of a room that was founded.
    pub(super) fn call_room(&mut self, room: RoomId) -> BTreeSet<RoomId> {
        let names = self.names_of(room);
        let names: BTreeSet<String> = names.into_iter().map(|(_, name)| fold(name)).collect();
        if self.is_deleted(room) {
            self.called.gone.extend(names.iter().cloned());
            self.called.shared.insert(room);
        }
        let mut rooms = BTreeSet::from([room]);
        for name in names {
            // Whether this room has the name may decide what another one is called.
            let mut named: BTreeSet<RoomId> =
                self.claims(&name, NOW).iter().map(|claim| claim.room).collect();
            named.insert(room);
            if named.len() > 1 {
                self.called.shared.extend(&named);
            }
            rooms.extend(named);
            if RoomId::public(&name) != room {
                self.called.found.insert((name, room));
            }
        }
        rooms.retain(|room| self.is_news(*room));
        rooms
    }

    /// Works out again what a room is called, and says whether that changed.
    fn is_news(&mut self, room: RoomId) -> bool {
        let Some(Register::Room { name, .. }) = self.registers.get(&RegisterKey::Room(room)) else {
            return false;
        };
        let now = self.last_name(room);
        let otherwise = (now.as_ref() != Some(name)).then_some(now);
        let before = self.called.otherwise.remove(&room);
        let is_news = before != otherwise;
        if let Some(now) = otherwise {
            self.called.otherwise.insert(room, now);
        }
        is_news
    }

    /// The last name of a room that is there, with a mark if it finds another one; `None`: it is deleted.
    fn last_name(&self, room: RoomId) -> Option<String> {
        if self.is_deleted(room) {
            return None;
        }
        let (_, name) = self.names_of(room).last().copied()?;
        let is_its_own = self.found(name, NOW) == Some(room);
        Some(if is_its_own { name.to_owned() } else { format!("{name}~{}", mark(room)) })
    }

    /// The room that a name finds by the rules above, or found at that unix millisecond.
    fn found(&self, name: &str, at_ms: u64) -> Option<RoomId> {
        let released = RoomId::public(name);
        let last = self.names_at(released, at_ms).last().copied();
        let is_called_so = last.is_some_and(|(_, last)| RoomId::public(last) == released);
        if is_called_so && self.deletion_at(released, at_ms).is_none() {
            return Some(released);
        }
        let claims = self.claims(&fold(name), at_ms);
        let now = claims.iter().filter(|claim| claim.holds == Holds::Now);
        let last = claims.iter().max_by_key(|claim| claim.since);
        let last = last.filter(|claim| claim.holds == Holds::Before);
        now.min_by_key(|claim| claim.since).or(last).map(|claim| claim.room)
    }

    /// All rooms that have or had a folded name, as it was at that unix millisecond.
    fn claims(&self, name: &str, at_ms: u64) -> Vec<Claim> {
        let from = (name.to_owned(), RoomId::new(0));
        let others = self.called.found.range(from..).take_while(|(found, _)| found == name);
        let rooms = others.map(|(_, room)| *room).chain([RoomId::public(name)]);
        rooms.filter_map(|room| self.claim(room, name, at_ms)).collect()
    }

    fn claim(&self, room: RoomId, name: &str, at_ms: u64) -> Option<Claim> {
        let names = self.names_at(room, at_ms);
        let since = names.iter().rfind(|(_, given)| fold(given) == name).map(|(key, _)| *key)?;
        let holds = match self.deletion_at(room, at_ms) {
            Some((at, ms)) => Holds::Deleted(at, ms),
            None if names.last().is_some_and(|(key, _)| *key == since) => Holds::Now,
            None => Holds::Before,
        };
        Some(Claim { room, since, holds })
    }

    /// All names that a room was given, the last one last; none before it is known to be there.
    fn names_of(&self, room: RoomId) -> Vec<(Key, &str)> {
        let founded = self.registers.get(&RegisterKey::Room(room));
        let Some(Register::Room { key, name, .. }) = founded else { return Vec::new() };
        let all = RegisterKey::Feature(kinds::ROOM, room, 0)
            ..=RegisterKey::Feature(kinds::ROOM, room, u128::MAX);
        let given =
            self.registers.range(all).filter_map(|(register, value)| match (register, value) {
                (RegisterKey::Feature(_, _, about), Register::Feature { key, value, .. })
                    if is_name(*about) =>
                {
                    Some((*key, postcard::from_bytes::<&str>(value).ok()?))
                }
                _ => None,
            });
        let mut names = vec![(*key, name.as_str())];
        names.extend(given);
        names.sort_unstable();
        names
    }

    /// The same, as it was at that unix millisecond.
    fn names_at(&self, room: RoomId, at_ms: u64) -> Vec<(Key, &str)> {
        let mut names = self.names_of(room);
        names.retain(|(key, _)| key.hlc.ms() <= at_ms);
        names
    }

    fn deletion_at(&self, room: RoomId, at_ms: u64) -> Option<(Key, u64)> {
        self.deletion(room).filter(|(at, _)| at.hlc.ms() <= at_ms)
    }

    /// When a room was deleted, and up to which unix millisecond its messages went with it.
    fn deletion(&self, room: RoomId) -> Option<(Key, u64)> {
        match self.registers.get(&RegisterKey::Feature(kinds::ROOM, room, DELETED))? {
            Register::Feature { key, value, .. } => {
                Some((*key, postcard::from_bytes(value).unwrap_or_default()))
            }
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests;
