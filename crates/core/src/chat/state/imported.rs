//! Keeps track of imported identities and rooms, and of what an account gets from an identity.
//!
//! An *identity* is the placeholder account of a user of another chat. It can be *assigned* to a
//! real account, which is then its *holder*. For example, an import from Slack lists the identity
//! "bob" as a member of `tea`. That alone gives `tea` no member. Once "bob" is assigned to Bob's
//! account, that account is a member of `tea`. It also counts as the author of the identity's
//! messages, and as the creator of the rooms that the identity owned.
//!
//! All of this is derived from the registers. An assignment is therefore one write, and replacing
//! it undoes its effects on every server.
//!
//! What an import writes is only a default. The holder's own joins, leaves and kicks override it,
//! and so do a topic and a join policy that were set here, whether before or after the import.
//! Repeating an import therefore undoes nothing, even on a server that lacks those changes.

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
    /// Pairs of an identity and the ID of a personal invitation to take it over.
    pub(super) invitations: BTreeSet<(AccountId, u128)>,
    /// For each identity and each of its rooms, the first event that listed it as a member.
    rooms: BTreeMap<(AccountId, RoomId), Key>,
    /// For each holder, its identities, each with the event that assigned it.
    by_holder: BTreeMap<AccountId, BTreeMap<AccountId, Key>>,
}

impl ReplicatedState {
    /// An identity's profile from the other chat. Returns `None` if the identity is unknown or was
    /// erased.
    pub fn identity(&self, identity: AccountId) -> Option<IdentityProfile> {
        self.get(registers::imported_user(identity))
    }

    /// The identities whose ID is greater than `after`, in order.
    pub fn identities_after(&self, after: AccountId) -> impl Iterator<Item = AccountId> + '_ {
        self.identities.known.range((Bound::Excluded(after), Bound::Unbounded)).copied()
    }

    /// The account to which an identity is assigned, even if that account was deleted. Returns
    /// `None` if it is unassigned, or if the ID is not an identity's.
    pub fn identity_holder(&self, identity: AccountId) -> Option<AccountId> {
        if !identity.is_imported() {
            return None;
        }
        self.get(registers::assignment(identity)).flatten()
    }

    /// The identities that are assigned to an account.
    pub fn identities_of(&self, account: AccountId) -> impl Iterator<Item = AccountId> + '_ {
        self.identities.by_holder.get(&account).into_iter().flat_map(BTreeMap::keys).copied()
    }

    /// Whether the messages by `author` count as those of `account`: it is the same account, or an
    /// identity that the account holds.
    pub fn is_author(&self, account: AccountId, author: AccountId) -> bool {
        author == account || self.identity_holder(author) == Some(account)
    }

    /// The identities that were members of an imported room, assigned or not.
    pub fn imported_members(&self, room: RoomId) -> BTreeSet<AccountId> {
        // The list is stored in parts. Each is a register whose subkey is the part's hash.
        let part_hashes = self.subjects(IMPORTED_MEMBERS, room);
        let parts =
            part_hashes.filter_map(|hash| self.get(registers::imported_members(room, hash)));
        parts.flatten().collect()
    }

    /// The existing rooms that an identity was a member of.
    pub(crate) fn identity_rooms(&self, identity: AccountId) -> impl Iterator<Item = RoomId> + '_ {
        let of_identity = (identity, RoomId::new(0))..=(identity, RoomId::new(u128::MAX));
        let rooms = self.identities.rooms.range(of_identity).map(|((_, room), _)| *room);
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

    /// The event since which an account is a member of a room through one of its identities, or
    /// `None` if none of them was in the room. Messages before that event count as read.
    pub(crate) fn joined_by_identity(&self, room: RoomId, account: AccountId) -> Option<Key> {
        let identities = self.identities.by_holder.get(&account)?;
        let joins = identities.iter().filter_map(|(identity, assigned_at)| {
            // An identity counts from when it was both listed as a member and assigned.
            let listed_at = self.identities.rooms.get(&(*identity, room))?;
            Some(*listed_at.max(assigned_at))
        });
        joins.min()
    }

    /// Updates the indexes after the event `listed_at` has listed these identities as members of a
    /// room.
    pub(super) fn on_members_imported(
        &mut self,
        room: RoomId,
        listed_at: Key,
        identities: Vec<AccountId>,
    ) {
        for identity in identities {
            let earliest = self.identities.rooms.entry((identity, room)).or_insert(listed_at);
            *earliest = listed_at.min(*earliest);
            if let Some(holder) = self.identity_holder(identity) {
                self.reindex_member(room, holder);
            }
        }

        // If the room's founder was deleted, one of the new members may inherit it.
        self.choose_heir(room);
    }

    /// Moves an identity's profile and rooms from its previous holder to its new one, after the
    /// event `assigned_at` has changed its assignment. `before` is the register's previous value.
    pub(super) fn on_assigned(
        &mut self,
        identity: AccountId,
        before: Option<&Register>,
        assigned_at: Key,
    ) {
        let old_holder = match before {
            Some(Register::Feature { value, .. }) => {
                registers::assignment(identity).decode(value).flatten()
            }
            _ => None,
        };
        let old_holder = old_holder.filter(|_| !bug!(FormerHolderStays));
        let new_holder = self.identity_holder(identity);

        let by_holder = &mut self.identities.by_holder;
        if let Some(old_holder) = old_holder
            && let Some(identities) = by_holder.get_mut(&old_holder)
        {
            identities.remove(&identity);
            if identities.is_empty() {
                by_holder.remove(&old_holder);
            }
        }
        if let Some(new_holder) = new_holder {
            by_holder.entry(new_holder).or_default().insert(identity, assigned_at);
        }

        let holders = [old_holder, new_holder];
        for account in holders.into_iter().flatten() {
            self.reindex_profile(account);
        }

        let rooms: Vec<_> = self.identity_rooms(identity).collect();
        for room in rooms {
            for account in holders.into_iter().flatten() {
                self.reindex_member(room, account);
            }
            self.choose_heir(room);
        }
    }
}
