//! Deleted accounts, and who inherits their rooms.
//!
//! A deleted account has no name, password, settings, memberships or roles, whatever is written
//! concurrently. A room that it founded passes to one of those who were members at the time: the
//! moderator who joined first, or else the member who did. Like all room state this is derived from
//! the registers, so every server chooses the same heir without a write.

use std::collections::{BTreeMap, BTreeSet};

use super::{Applied, ReplicatedState, members};
use crate::bugs::bug;
use crate::chat::registers;
use crate::chat::registers::{BANS, QUIET, ROOM};
use crate::store::deleted_accounts::{PERSONAL_FEATURES, deletion_registers};
use crate::store::register::{Membership, RegisterKey};
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;

/// The heir of each room whose founder was deleted.
pub(super) type Heirs = BTreeMap<RoomId, Heir>;

/// A candidate for inheriting a room. The least one inherits it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Heir {
    precedence: Precedence,
    joined: Key,
    pub(super) account: AccountId,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Precedence {
    Moderator,
    Member,
    ReadOnly,
}

impl ReplicatedState {
    /// The first event that deleted an account.
    pub(crate) fn account_deletion(&self, account: AccountId) -> Option<Key> {
        deletion_registers(account).iter().filter_map(|register| self.written_by(register)).min()
    }

    /// Whether an account was deleted.
    pub fn is_account_deleted(&self, account: AccountId) -> bool {
        self.account_deletion(account).is_some()
    }

    /// Whether an account was deleted with its messages.
    pub(crate) fn is_account_erased(&self, account: AccountId) -> bool {
        self.has(registers::account_erasure(account))
    }

    /// The event that deleted a room's founder, or that gave the room to an app.
    pub(crate) fn founder_deletion(&self, room: RoomId) -> Option<Key> {
        self.creator(room)?;
        let founder = self.appointed_founder(room)?;
        if self.is_ineligible_app(founder) {
            return self.written_by(&registers::founder(room).raw());
        }
        self.account_deletion(founder)
    }

    /// Removes everything that a deleted account had, except for its ownership of the cluster.
    pub(super) fn remove_account(&mut self, account: AccountId) -> Applied {
        let request = self.nick_request(account);
        let last_used = self.last_used(account);
        let request = request.map(|(key, nick)| (key, nick.to_owned()));
        let request = request.as_ref().map(|(key, nick)| (*key, nick.as_str()));
        let renamed = self.names.on_account_deleted(account, request, last_used);
        self.accounts -= usize::from(self.registers.remove(&RegisterKey::Nick(account)).is_some());
        self.identities.known.remove(&account);
        for feature in PERSONAL_FEATURES {
            let personal = RegisterKey::all_of(feature, RoomId::own(account));
            self.registers.extract_if(personal, |_, _| true).for_each(drop);
        }

        let mut rooms: BTreeSet<RoomId> = self.memberships(account).collect();
        rooms.iter().for_each(|room| self.reindex_member(*room, account));
        self.set_visitor(account, None);
        self.former_visitors.forget(account);
        rooms.extend(self.founded_by(account));
        rooms.iter().for_each(|room| _ = self.choose_heir(*room));
        Applied { renamed, renamed_rooms: rooms }
    }

    /// The rooms that an account created or was given, and has not passed on.
    fn founded_by(&self, account: AccountId) -> Vec<RoomId> {
        let rooms = self.registers.keys().map_while(|key| match key {
            RegisterKey::Room(room) => Some(*room),
            _ => None,
        });
        rooms.filter(|room| self.appointed_founder(*room) == Some(account)).collect()
    }

    /// Updates the heirs after a register has changed. Returns the room whose heir changed.
    pub(super) fn update_heirs(&mut self, register: RegisterKey) -> Option<RoomId> {
        let (room, account) = match register {
            RegisterKey::Member(room, account) | RegisterKey::Role(room, account) => {
                (room, account)
            }
            RegisterKey::Feature(BANS | QUIET, room, account) => (room, AccountId::new(account)),
            RegisterKey::Room(room) | RegisterKey::Feature(ROOM, room, _) => {
                return self.choose_heir(room).then_some(room);
            }
            _ => return None,
        };
        let current = self.heirs.get(&room).copied();
        if current.is_some_and(|heir| heir.account == account) {
            return self.choose_heir(room).then_some(room);
        }

        // Only this user has changed, so a large room need not be scanned.
        let candidate = self.candidate(room, account, self.founder_deletion(room)?)?;
        let wins = current.is_none_or(|heir| candidate < heir);
        wins.then(|| self.heirs.insert(room, candidate)).map(|_| room)
    }

    /// Chooses a room's heir among all its members, and returns whether that changed anything.
    pub(super) fn choose_heir(&mut self, room: RoomId) -> bool {
        let heir = self.founder_deletion(room).and_then(|deletion| {
            self.members(room).filter_map(|member| self.candidate(room, member, deletion)).min()
        });
        let before = match heir {
            Some(heir) => self.heirs.insert(room, heir),
            None => self.heirs.remove(&room),
        };
        before != heir
    }

    /// Joins and promotions after the deletion do not count. Otherwise a stranger could take over an
    /// empty room, and an heir would lose the room by appointing a moderator.
    fn candidate(&self, room: RoomId, account: AccountId, deletion: Key) -> Option<Heir> {
        // Visitors don't count, because servers can disagree about them.
        let stored = self.stored_membership(room, account);
        let (joined, _) = stored.filter(|(_, state)| **state == Membership::Joined)?;
        if !self.is_member(room, account) || joined > deletion || bug!(RoomsOrphaned) {
            return None;
        }

        // An external member who becomes a full member later must not displace the heir.
        if !self.can_hold_role(account)
            || self.winner(&registers::external(account).raw()) > Some(deletion)
        {
            return None;
        }

        let was_moderator = self.role(room, account) == Rank::Op
            && self.winner(&RegisterKey::Role(room, account)) < Some(deletion);
        let precedence = if members::is_quiet(self, room, account) {
            Precedence::ReadOnly
        } else if was_moderator {
            Precedence::Moderator
        } else {
            Precedence::Member
        };
        Some(Heir { precedence, joined, account })
    }
}
