//! Room names, and resolving a name to a room.
//!
//! A name resolves to the first of these:
//!
//! - The room whose ID first-release clients derive from the name, while it still has that name.
//! - The room that has the name in another spelling. If a partition or an old version produced
//!   several, the earliest.
//! - The room that last had the name, unless it was deleted, in which case the name is free.
//!
//! Every room is therefore found by its current name. If the name alone would resolve to another
//! room, a suffix is added. Names of private rooms have extra protection: see `naming/private.rs`.
//!
//! All of this is derived from the registers in any arrival order, as is what a name resolved to in
//! the past: see `naming/history.rs`. Rooms that still have their original name and its derived ID
//! take no space here.
//!
//! A "folded" name is the form that all spellings of a name share: see [`fold`].

mod history;
mod private;

use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;

use super::ReplicatedState;
use super::rules::{DELETED, is_name};
use crate::chat::registers;
use crate::chat::registers as kinds;
use crate::store::register::{Register, RegisterKey};
use crate::types::id::RoomId;
use crate::types::strings::name::fold;
use crate::types::time::{Hlc, Key};

pub use history::NameResolution;
pub(crate) use private::{Naming, SECRET_DIGITS};

/// A time later than all known events, standing for the present.
const NOW: u64 = u64::MAX;

/// The index of room names.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct RoomNames {
    /// Rooms by their current and former folded names, except where the room's ID derives from the
    /// name.
    by_name: BTreeSet<(String, RoomId)>,
    /// The current names of rooms that no longer have their original one. `None` means deleted.
    changed: BTreeMap<RoomId, Option<String>>,
    /// The folded names of deleted rooms.
    deleted_names: BTreeSet<String>,
    /// Deleted rooms, and those with a name that another room has or had. Every message checks its
    /// room against this set.
    shared: BTreeSet<RoomId>,
}

impl RoomNames {
    /// Forgets the name that a group conversation had before an earlier creation arrived.
    pub(super) fn forget(&mut self, room: RoomId, name: &str) {
        self.by_name.remove(&(fold(name), room));
    }

    /// The current name of a room originally named `founded`, or `None` if it is deleted.
    pub(super) fn name<'a>(&'a self, room: RoomId, founded: &'a str) -> Option<&'a str> {
        self.changed.get(&room).map_or(Some(founded), Option::as_deref)
    }
}

/// A room's current or former use of a name.
#[derive(Clone, Copy, Debug)]
struct Claim {
    room: RoomId,
    /// When the room last received the name.
    since: Key,
    holds: ClaimState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ClaimState {
    /// It is the room's current name.
    Current,
    /// The room has been renamed since.
    Former,
    /// The room was deleted by this event, with all messages whose IDs are up to this Unix
    /// millisecond.
    Deleted(Key, u64),
}

/// The suffix that distinguishes rooms of the same name: the ID's first six hexadecimal digits.
fn room_suffix(room: RoomId) -> String {
    format!("{:06x}", room.bits() >> 104)
}

impl ReplicatedState {
    /// Resolves a name, in any spelling, to a room.
    pub fn find(&self, name: &str) -> Option<RoomId> {
        let derived = RoomId::public(name);
        let exists = self.registers.contains_key(&RegisterKey::Room(derived));
        if exists && !self.room_names.changed.contains_key(&derived) {
            return Some(derived); // the common case
        }

        self.resolve_at(name, NOW).or_else(|| self.find_by_room_suffix(name))
    }

    /// Resolves `name~suffix` to the room that has that name and that suffix.
    fn find_by_room_suffix(&self, full_name: &str) -> Option<RoomId> {
        let (name, suffix) = full_name.rsplit_once('~')?;
        let claims = self.claims(&fold(name), NOW);
        let mut current = claims.iter().filter(|claim| claim.holds == ClaimState::Current);
        current.find(|claim| room_suffix(claim.room) == suffix).map(|claim| claim.room)
    }

    /// The folded names that find these rooms, starting with the current ones.
    pub(crate) fn names_leading_to(&self, rooms: &BTreeSet<RoomId>) -> Vec<(RoomId, String)> {
        let current = rooms.iter().filter_map(|room| Some((*room, self.name(*room)?)));
        let original =
            rooms.iter().filter_map(|room| match self.registers.get(&RegisterKey::Room(*room)) {
                Some(Register::Room { name, .. }) => Some((*room, name.as_str())),
                _ => None,
            });
        let indexed = self.room_names.by_name.iter().map(|(name, room)| (*room, name.as_str()));
        let indexed = indexed.filter(|(room, _)| rooms.contains(room));

        // Another room may have taken a former name.
        let former = original.chain(indexed).filter(|(room, name)| self.find(name) == Some(*room));

        let mut seen = BTreeSet::new();
        let names = current.chain(former).map(|(room, name)| (room, fold(name)));
        names.filter(|name| seen.insert(name.clone())).collect()
    }

    /// The ID that the next room with this name would get.
    pub fn next_id_for(&self, name: &str) -> RoomId {
        let mut room = RoomId::public(&fold(name));
        while self.is_deleted(room) || self.registers.contains_key(&RegisterKey::Room(room)) {
            room = room.successor();
        }
        room
    }

    /// Whether this event created a room with this original name.
    pub(crate) fn was_created_by(&self, name: &str, event: Key) -> bool {
        let first = RoomId::public(&fold(name));
        let next = self.next_id_for(name);
        let rooms = successors(Some(first), |room| Some(room.successor()));
        let is_created_by_event = |room| self.written_by(&RegisterKey::Room(room)) == Some(event);
        rooms.take_while(|room| *room != next).any(is_created_by_event)
    }

    /// Whether a room was deleted. Its id is never used again.
    pub fn is_deleted(&self, room: RoomId) -> bool {
        self.deletion(room).is_some()
    }

    /// Whether every room still has its original name and the ID derived from it.
    pub fn all_have_original_names(&self) -> bool {
        self.room_names.by_name.is_empty() && self.room_names.changed.is_empty()
    }

    /// The folded name, if a deleted room had it.
    fn deleted_name(&self, name: &str) -> Option<String> {
        let deleted_names = &self.room_names.deleted_names;
        if deleted_names.is_empty() {
            return None;
        }

        let folded = fold(name);
        deleted_names.contains(&folded).then_some(folded)
    }

    /// Messages to this name with IDs up to this Unix millisecond were meant for a deleted room. 0
    /// means none.
    pub fn freed_ms(&self, name: &str) -> u64 {
        let Some(folded) = self.deleted_name(name) else { return 0 };
        let found = self.find(name);
        let claims = self.claims(&folded, NOW);

        // If the name resolves to a room, only deletions from before that room got it count.
        let taken = claims.iter().find(|claim| Some(claim.room) == found).map(|claim| claim.since);
        let freed = claims.iter().filter_map(|claim| match claim.holds {
            ClaimState::Deleted(at, ms) if taken.is_none_or(|taken| at < taken) => Some(ms),
            _ => None,
        });
        freed.max().unwrap_or(0)
    }

    /// The room that was opened under this name at that time, if it has been deleted since.
    pub fn deleted_since(&self, name: &str, opened: Hlc) -> Option<RoomId> {
        let claims = self.claims(&self.deleted_name(name)?, NOW);
        let was_there =
            |room: RoomId| self.names_of(room).first().is_some_and(|(key, _)| key.hlc <= opened);
        if self.find(name).is_some_and(was_there) {
            return None;
        }

        let deleted = claims.iter().filter_map(|claim| match claim.holds {
            ClaimState::Deleted(at, _) if at.hlc > opened => Some((at, claim.room)),
            _ => None,
        });
        deleted.min().map(|(_, room)| room)
    }

    /// Handles a write to a room's own registers. Returns the rooms whose names change.
    pub(super) fn on_room_change(&mut self, room: RoomId, about: u128) -> BTreeSet<RoomId> {
        if about != DELETED && !is_name(about) {
            return BTreeSet::new();
        }

        if about == DELETED {
            let members: Vec<_> = self.members(room).collect();
            for account in members {
                self.reindex_member(room, account);
            }
        }
        self.reindex_names(room)
    }

    /// Updates the index for a room. Returns the rooms whose names change.
    pub(super) fn reindex_names(&mut self, room: RoomId) -> BTreeSet<RoomId> {
        let names = self.names_of(room);
        let names: BTreeSet<String> = names.into_iter().map(|(_, name)| fold(name)).collect();
        if self.is_deleted(room) {
            self.room_names.deleted_names.extend(names.iter().cloned());
            self.room_names.shared.insert(room);
        }

        let mut rooms = BTreeSet::from([room]);
        for name in names {
            // This room's claim to the name may affect another room's name.
            let mut named: BTreeSet<RoomId> =
                self.claims(&name, NOW).iter().map(|claim| claim.room).collect();
            named.insert(room);
            if named.len() > 1 {
                self.room_names.shared.extend(&named);
            }

            rooms.extend(named);
            if RoomId::public(&name) != room {
                self.room_names.by_name.insert((name, room));
            }
        }
        rooms.retain(|room| self.refresh_name(*room));
        rooms
    }

    /// Recomputes a room's name, and returns whether it changed.
    fn refresh_name(&mut self, room: RoomId) -> bool {
        let Some(Register::Room { name, .. }) = self.registers.get(&RegisterKey::Room(room)) else {
            return false;
        };

        // Only a room that no longer has its original name has an entry in `changed`.
        let current = self.last_name(room);
        let entry = if current.as_ref() == Some(name) { None } else { Some(current) };

        let previous_entry = self.room_names.changed.remove(&room);
        let has_changed = previous_entry != entry;
        if let Some(current) = entry {
            self.room_names.changed.insert(room, current);
        }
        has_changed
    }

    /// An existing room's latest name, with a suffix if it resolves to another room. `None` if the
    /// room is deleted.
    fn last_name(&self, room: RoomId) -> Option<String> {
        if self.is_deleted(room) {
            return None;
        }
        let (_, name) = self.names_of(room).last().copied()?;
        let is_its_own = self.resolve_at(name, NOW) == Some(room);
        Some(if is_its_own { name.to_owned() } else { format!("{name}~{}", room_suffix(room)) })
    }

    /// The room that a name resolved to at this Unix millisecond, by the three rules in the
    /// module's comment.
    fn resolve_at(&self, name: &str, at_ms: u64) -> Option<RoomId> {
        let derived = RoomId::public(name);
        let last_name = self.names_at(derived, at_ms).last().copied();
        let has_name = last_name.is_some_and(|(_, last)| RoomId::public(last) == derived);
        if has_name && self.deletion_at(derived, at_ms).is_none() {
            return Some(derived);
        }

        let claims = self.claims(&fold(name), at_ms);
        let current = claims.iter().filter(|claim| claim.holds == ClaimState::Current);
        if let Some(earliest) = current.min_by_key(|claim| claim.since) {
            return Some(earliest.room);
        }

        let latest = claims.iter().max_by_key(|claim| claim.since)?;
        if latest.holds == ClaimState::Former { Some(latest.room) } else { None }
    }

    /// All claims to a folded name as of this Unix millisecond.
    fn claims(&self, name: &str, at_ms: u64) -> Vec<Claim> {
        let from = (name.to_owned(), RoomId::new(0));
        let others = self.room_names.by_name.range(from..).take_while(|(found, _)| found == name);
        let rooms = others.map(|(_, room)| *room).chain([RoomId::public(name)]);
        rooms.filter_map(|room| self.claim(room, name, at_ms)).collect()
    }

    /// A room's claim to a folded name as of this Unix millisecond, if it had had the name by then.
    fn claim(&self, room: RoomId, name: &str, at_ms: u64) -> Option<Claim> {
        let names = self.names_at(room, at_ms);
        let since = names.iter().rfind(|(_, given)| fold(given) == name).map(|(key, _)| *key)?;
        let holds = match self.deletion_at(room, at_ms) {
            Some((at, ms)) => ClaimState::Deleted(at, ms),
            None if names.last().is_some_and(|(key, _)| *key == since) => ClaimState::Current,
            None => ClaimState::Former,
        };
        Some(Claim { room, since, holds })
    }

    /// All names that a room has had, oldest first. Empty until its creation is known.
    fn names_of(&self, room: RoomId) -> Vec<(Key, &str)> {
        let founded = self.registers.get(&RegisterKey::Room(room));
        let Some(Register::Room { key, name, .. }) = founded else { return Vec::new() };

        let all = RegisterKey::Feature(kinds::ROOM, room, 0)
            ..=RegisterKey::Feature(kinds::ROOM, room, u128::MAX);
        let mut names = vec![(*key, name.as_str())];
        for (register, stored) in self.registers.range(all) {
            if let RegisterKey::Feature(_, _, about) = register
                && let Register::Feature { key, value, .. } = stored
                && is_name(*about)
                && let Some(name) = registers::room_name(room, *about).decode(value)
            {
                names.push((*key, name));
            }
        }

        names.sort_unstable();
        names
    }

    /// The names that a room had had by this Unix millisecond.
    fn names_at(&self, room: RoomId, at_ms: u64) -> Vec<(Key, &str)> {
        let mut names = self.names_of(room);
        names.retain(|(key, _)| key.hlc.ms() <= at_ms);
        names
    }

    fn deletion_at(&self, room: RoomId, at_ms: u64) -> Option<(Key, u64)> {
        self.deletion(room).filter(|(at, _)| at.hlc.ms() <= at_ms)
    }

    /// The event that deleted a room, and the Unix millisecond up to which its messages were
    /// deleted.
    fn deletion(&self, room: RoomId) -> Option<(Key, u64)> {
        let deletion = registers::room_deletion(room);
        Some((self.written_by(&deletion.raw())?, self.get(deletion).unwrap_or_default()))
    }
}

#[cfg(test)]
mod tests;
