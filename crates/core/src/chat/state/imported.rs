//! Imported identities and rooms, and what an account gets when an identity is assigned to it.
//!
//! An identity is the placeholder account of a user of another chat. It is a member of nothing
//! itself. The account that it is assigned to, its holder, is a member of its rooms and the creator
//! of those that it owned. This is derived from the registers, so an assignment is one write, and
//! replacing it undoes all of that on every server.
//!
//! Everything that an import writes is only a default. A join, leave or kick of the account, and a
//! room's own topic and join policy, take precedence whenever they were written. Repeating an
//! import therefore undoes nothing, even on a server that has not heard of those changes.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use chatty_protocol::features::admin::identities::IdentityProfile;

use super::ReplicatedState;
use crate::bugs::bug;
use crate::chat::registers;
use crate::chat::registers::IMPORTED_MEMBERS;
use crate::store::register::Register;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;

/// The indexes of imported identities. They are derived from the registers, and rebuilt at start.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct IdentityIndex {
    /// The identities that have a profile.
    pub(super) known: BTreeSet<AccountId>,
    /// The IDs of each identity's personal invitations.
    pub(super) invitations: BTreeSet<(AccountId, u128)>,
    /// Each identity's rooms, with the first event that listed it as a member.
    rooms: BTreeMap<(AccountId, RoomId), Key>,
    /// Each account's identities, with the event that assigned them.
    held: BTreeMap<AccountId, BTreeMap<AccountId, Key>>,
}

impl ReplicatedState {
    /// Who an imported identity was. `None` if it is unknown or was erased.
    pub fn identity(&self, identity: AccountId) -> Option<IdentityProfile> {
        self.get(registers::imported_user(identity))
    }

    /// The imported identities after this one, in order.
    pub fn identities_after(&self, after: AccountId) -> impl Iterator<Item = AccountId> + '_ {
        self.identities.known.range((Bound::Excluded(after), Bound::Unbounded)).copied()
    }

    /// The account to which an identity is assigned, even if that account was deleted.
    pub fn identity_holder(&self, identity: AccountId) -> Option<AccountId> {
        if !identity.is_imported() {
            return None;
        }
        self.get(registers::assignment(identity))?
    }

    /// The identities that are assigned to an account.
    pub fn identities_of(&self, account: AccountId) -> impl Iterator<Item = AccountId> + '_ {
        self.identities.held.get(&account).into_iter().flat_map(BTreeMap::keys).copied()
    }

    /// Whether messages by this author are the account's own.
    pub fn is_author(&self, account: AccountId, author: AccountId) -> bool {
        author == account || self.identity_holder(author) == Some(account)
    }

    /// The identities that were members of an imported room, assigned or not.
    pub fn imported_members(&self, room: RoomId) -> BTreeSet<AccountId> {
        let parts = self.subjects(IMPORTED_MEMBERS, room);
        parts
            .filter_map(|hash| self.get(registers::imported_members(room, hash)))
            .flatten()
            .collect()
    }

    /// The existing rooms that an identity was a member of.
    pub(crate) fn identity_rooms(&self, identity: AccountId) -> impl Iterator<Item = RoomId> + '_ {
        let all = (identity, RoomId::new(0))..=(identity, RoomId::new(u128::MAX));
        let rooms = self.identities.rooms.range(all).map(|((_, room), _)| *room);
        rooms.filter(|room| !self.is_deleted(*room))
    }

    /// How many identities there are.
    pub(crate) fn identity_count(&self) -> usize {
        self.identities.known.len()
    }

    /// How many memberships all identities have together.
    pub(crate) fn imported_membership_count(&self) -> usize {
        self.identities.rooms.len()
    }

    /// Whether a room was public when it was imported.
    pub(super) fn was_imported_public(&self, room: RoomId) -> bool {
        self.get(registers::imported_public(room)).unwrap_or(false)
    }

    /// The topic with which a room was imported; empty if none.
    pub(crate) fn imported_topic(&self, room: RoomId) -> &str {
        self.get(registers::imported_topic(room)).unwrap_or_default()
    }

    /// Since when an account's identities make it a member of a room. Earlier messages count as
    /// read.
    pub(crate) fn joined_by_identity(&self, room: RoomId, account: AccountId) -> Option<Key> {
        // Each identity counts from when it was both listed as a member and assigned.
        let since = |(identity, assigned): (&AccountId, &Key)| {
            let listed = self.identities.rooms.get(&(*identity, room))?;
            Some(*listed.max(assigned))
        };
        self.identities.held.get(&account)?.iter().filter_map(since).min()
    }

    /// Handles a list of a room's imported members.
    pub(super) fn on_members_imported(
        &mut self,
        room: RoomId,
        key: Key,
        identities: Vec<AccountId>,
    ) {
        for identity in identities {
            let first = self.identities.rooms.entry((identity, room)).or_insert(key);
            *first = key.min(*first);
            if let Some(holder) = self.identity_holder(identity) {
                self.reindex_member(room, holder);
            }
        }
        self.choose_heir(room);
    }

    /// Moves an identity's rooms from its previous holder to its new one.
    pub(super) fn on_assigned(&mut self, identity: AccountId, before: Option<&Register>, key: Key) {
        let previous = match before {
            Some(Register::Feature { value, .. }) => {
                registers::assignment(identity).decode(value).flatten()
            }
            _ => None,
        };
        let previous = previous.filter(|_| !bug!(FormerHolderStays));
        let holder = self.identity_holder(identity);

        let held = &mut self.identities.held;
        if let Some(previous) = previous
            && let Some(remaining) = held.get_mut(&previous)
        {
            remaining.remove(&identity);
            if remaining.is_empty() {
                held.remove(&previous);
            }
        }

        if let Some(holder) = holder {
            held.entry(holder).or_default().insert(identity, key);
        }

        let affected = [previous, holder];
        for account in affected.into_iter().flatten() {
            self.reindex_profile(account);
        }

        let rooms: Vec<_> = self.identity_rooms(identity).collect();
        for room in rooms {
            for account in affected.into_iter().flatten() {
                self.reindex_member(room, account);
            }
            self.choose_heir(room);
        }
    }
}
