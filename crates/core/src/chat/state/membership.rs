//! Room members and founders, taking into account bans and transfers, which are separate registers.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use super::{ReplicatedState, bans, members, rules};
use crate::bugs::bug;
use crate::chat::registers::revocation::{Revocation, room_access_registers};
use crate::store::register::{Membership, Register, RegisterKey};
use crate::types::event::Rank;
use crate::types::id::{AccountId, Log, RoomId};
use crate::types::time::Key;

/// Removes a value from a key's set, and then the set if it is empty. That way, the index does not depend on the order
/// of earlier writes.
pub(super) fn remove_from<K: Ord, V: Ord>(index: &mut BTreeMap<K, BTreeSet<V>>, key: K, value: &V) {
    if let Entry::Occupied(mut set) = index.entry(key) {
        set.get_mut().remove(value);
        if set.get().is_empty() {
            set.remove();
        }
    }
}

impl ReplicatedState {
    /// Updates the membership indexes. A member has joined an existing room and has not left or
    /// been kicked, banned or deleted since.
    pub(super) fn reindex_member(&mut self, room: RoomId, account: AccountId) {
        let is_member = self.membership(room, account).is_some_and(|(key, state)| {
            *state == Membership::Joined
                && !bans::overrides_join(self, room, account, key)
                && !self.is_deleted(room)
                && (!self.is_account_deleted(account) || bug!(DeletedAccountJoins))
        });

        if is_member {
            self.members.entry(room).or_default().insert(account);
            self.memberships.entry(account).or_default().insert(room);
        } else {
            remove_from(&mut self.members, room, &account);
            remove_from(&mut self.memberships, account, &room);
        }
    }

    /// A room's founder: the appointed one, or their heir if that account was deleted or is an app.
    pub fn founder(&self, room: RoomId) -> Option<AccountId> {
        let founder = self.appointed_founder(room)?;
        if self.is_account_deleted(founder) || self.is_ineligible_app(founder) {
            return self.heirs.get(&room).map(|heir| heir.account);
        }
        Some(founder)
    }

    /// Whether an appointed founder is an app that can't hold the role. This happens because an app can create a
    /// room, and version 0.4.0 let it inherit one.
    pub(super) fn is_ineligible_app(&self, founder: AccountId) -> bool {
        founder.is_app() && !self.can_hold_role(founder)
    }

    /// Whether a user founded a room without ever joining it, such as by sending a message to a new name.
    pub(crate) fn is_unjoined_founder(&self, room: RoomId, account: AccountId) -> bool {
        self.founder(room) == Some(account)
            && self.membership(room, account).is_none()
            && !self.is_external(account)
    }

    /// The member who would take over a room from its founder, if any can.
    ///
    /// In order of importance, this prefers a member who is active, is not read-only, is a moderator, is not a
    /// visitor, and joined earlier.
    pub(crate) fn next_founder(
        &self,
        room: RoomId,
        is_inactive: impl Fn(AccountId) -> bool,
    ) -> Option<AccountId> {
        let founder = self.founder(room)?;
        let candidates =
            self.members(room).filter(|member| *member != founder && self.can_hold_role(*member));

        // `false` sorts first, so each flag is a disadvantage.
        candidates.min_by_key(|&member| {
            (
                is_inactive(member),
                members::is_quiet(self, room, member),
                self.rank(room, member) < Rank::Op,
                self.is_visitor(member),
                self.membership(room, member).map(|(joined, _)| joined),
            )
        })
    }

    /// The user to whom a room was last transferred, or else its creator.
    pub(super) fn appointed_founder(&self, room: RoomId) -> Option<AccountId> {
        rules::transferred_to(self, room).or_else(|| self.creator(room))
    }

    /// The user who created a room, or who holds the imported identity that did. A group conversation has none.
    pub(super) fn creator(&self, room: RoomId) -> Option<AccountId> {
        match self.registers.get(&RegisterKey::Room(room)) {
            Some(Register::Room { founder, .. }) if !room.is_conversation() => {
                Some(self.identity_holder(*founder).unwrap_or(*founder))
            }
            _ => None,
        }
    }

    /// The last event in each log that changed who can read a room: a leave, kick, ban or change to
    /// the room itself. For [`RoomId::cluster`], the last that affected all rooms: a suspension, a
    /// deleted account, a reassigned identity or a new owner.
    pub(crate) fn access_changes(&self, room: RoomId) -> BTreeMap<Log, Key> {
        let registers = room_access_registers(room).flat_map(|range| self.registers.range(range));
        let mut changes: BTreeMap<Log, Key> = BTreeMap::new();
        for (register, value) in registers {
            if let Some(Revocation::RoomAccess(key)) = Revocation::of(register, value) {
                let last = changes.entry(key.event().log).or_insert(key);
                *last = key.max(*last);
            }
        }
        changes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::registers as kinds;
    use crate::types::event::Merge;
    use crate::types::id::Origin;
    use crate::types::time::Hlc;

    const ROOM: RoomId = RoomId::new(7);
    const ANN: AccountId = AccountId::new(1);
    const BOB: AccountId = AccountId::new(2);

    fn key(at: u64) -> Key {
        Key { hlc: Hlc::at_ms(at), origin: Origin::new(1), seq: at }
    }

    /// A ban of bob, or its removal.
    fn ban(at: u64, until_ms: Option<u64>) -> (RegisterKey, Register) {
        let value = until_ms.map(|until_ms| (until_ms, "spam"));
        let value = postcard::to_allocvec(&value).unwrap();
        let value = Register::Feature { key: key(at), merge: Merge::Last, value, by: ANN };
        (RegisterKey::Feature(kinds::BANS, ROOM, BOB.bits()), value)
    }

    fn join(at: u64) -> (RegisterKey, Register) {
        let joined = Register::Member { key: key(at), state: Membership::Joined };
        (RegisterKey::Member(ROOM, BOB), joined)
    }

    /// Whether bob is a member after these writes, checked in both orders.
    #[track_caller]
    fn is_in(writes: [(RegisterKey, Register); 2]) -> bool {
        let in_order = |order: [usize; 2]| {
            let mut state = ReplicatedState::default();
            for (name, value) in order.map(|nth| writes[nth].clone()) {
                state.write(name, value);
            }
            state
        };
        assert_eq!(in_order([0, 1]), in_order([1, 0]));
        in_order([0, 1]).is_member(ROOM, BOB)
    }

    #[test]
    fn ban_overrides_earlier_join_in_any_order() {
        assert!(!is_in([ban(10, Some(0)), join(20)]), "permanently");
        assert!(!is_in([join(5), ban(10, Some(30))]));
        assert!(!is_in([ban(10, Some(30)), join(30)]));
        assert!(is_in([ban(10, Some(30)), join(31)]));
        assert!(!is_in([join(20), ban(25, None)]), "the user joined during the ban");
        assert!(is_in([ban(25, None), join(26)]));
    }

    #[test]
    fn transfer_changes_founder_and_keeps_previous_as_moderator() {
        let mut state = ReplicatedState::default();
        let made = Register::Room { key: key(1), founder: ANN, name: "tea".into() };
        state.write(RegisterKey::Room(ROOM), made);
        assert_eq!([ANN, BOB].map(|who| state.rank(ROOM, who)), [Rank::Founder, Rank::Member]);
        let value = postcard::to_allocvec(&BOB).unwrap();
        let handed = Register::Feature { key: key(2), merge: Merge::Last, value, by: ANN };
        state.write(RegisterKey::Feature(kinds::ROOM, ROOM, rules::FOUNDER), handed);
        assert_eq!([ANN, BOB].map(|who| state.rank(ROOM, who)), [Rank::Op, Rank::Founder]);
        let member = Register::Role { key: key(3), rank: Rank::Member };
        state.write(RegisterKey::Role(ROOM, ANN), member);
        assert_eq!(state.rank(ROOM, ANN), Rank::Member);
    }

    #[test]
    fn mutual_demotion_removes_both_moderators_but_not_founder() {
        let mut state = ReplicatedState::default();
        let cid = AccountId::new(3);
        let made = Register::Room { key: key(1), founder: ANN, name: "tea".into() };
        state.write(RegisterKey::Room(ROOM), made);
        // The founder promotes both, and then they demote each other concurrently on two servers.
        for (at, rank) in [(2, Rank::Op), (5, Rank::Member)] {
            for (who, server) in [(BOB, 1), (cid, 2)] {
                let key = Key { origin: Origin::new(server), ..key(at) };
                state.write(RegisterKey::Role(ROOM, who), Register::Role { key, rank });
            }
        }
        let ranks = [ANN, BOB, cid].map(|who| state.rank(ROOM, who));
        assert_eq!(ranks, [Rank::Founder, Rank::Member, Rank::Member]);
    }

    #[test]
    fn access_changes_lists_last_revocation_per_log() {
        let mut state = ReplicatedState::default();
        let other = Key { origin: Origin::new(2), ..key(9) };
        let left = |key| Register::Member { key, state: Membership::Left };
        for (name, value) in [
            (RegisterKey::Member(ROOM, ANN), left(key(3))),
            ban(5, Some(0)),
            join(8),
            (RegisterKey::Member(RoomId::new(8), ANN), left(key(9))),
            (RegisterKey::Member(ROOM, AccountId::new(3)), left(other)),
        ] {
            state.write(name, value);
        }
        let changes = state.access_changes(ROOM);
        assert_eq!(changes.into_values().collect::<Vec<_>>(), [key(5), other]);
    }

    #[test]
    fn suspension_and_new_owner_change_access_but_invitation_does_not() {
        let mut state = ReplicatedState::default();
        for (feature, at) in [(kinds::SUSPENDED, 3_u64), (kinds::OWNER, 4), (kinds::USED, 5)] {
            let key = Key { origin: Origin::new(at.into()), ..key(at) };
            let value = Register::Feature { key, merge: Merge::Last, value: Vec::new(), by: ANN };
            state.write(RegisterKey::Feature(feature, RoomId::cluster(), BOB.bits()), value);
        }
        let changes = state.access_changes(RoomId::cluster());
        assert_eq!(changes.into_values().map(|key| key.seq).collect::<Vec<_>>(), [3, 4]);
    }
}
