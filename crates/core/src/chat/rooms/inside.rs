//! Who is in a room and who founded it: bans and handing a room over are registers of their own, and count
//! here.

use std::collections::BTreeMap;

use super::{Rooms, bans, rules};
use crate::chat::register_kinds as kinds;
use crate::store::register::{Membership, Register, RegisterKey};
use crate::types::id::{AccountId, Log, RoomId};
use crate::types::time::Key;

impl Rooms {
    /// Keeps the indexes of who is in: whoever joined a room that is there,
    /// and neither left nor was put out since, nor banned.
    pub(super) fn place(&mut self, room: RoomId, account: AccountId) {
        let member = self.registers.get(&RegisterKey::Member(room, account));
        let Some(Register::Member { key, state }) = member else { return };
        let is_in = *state == Membership::Joined
            && !bans::undoes(self, (room, account), *key)
            && !self.is_deleted(room);
        let members = self.members.entry(room).or_default();
        let memberships = self.memberships.entry(account).or_default();
        if is_in {
            members.insert(account);
            memberships.insert(room);
        } else {
            members.remove(&account);
            memberships.remove(&room);
        }
    }

    /// Whose a room is: who made it first, or to whom it was handed over last.
    pub fn founder(&self, room: RoomId) -> Option<AccountId> {
        rules::handed_to(self, room).or_else(|| self.maker(room))
    }

    /// Who made a room.
    pub(super) fn maker(&self, room: RoomId) -> Option<AccountId> {
        match self.registers.get(&RegisterKey::Room(room)) {
            Some(Register::Room { founder, .. }) => Some(*founder),
            _ => None,
        }
    }

    /// Where each log last changed who may read a room: somebody left, was put out or banned, or the room itself
    /// changed. For [`RoomId::cluster`], who may read in any room: somebody was suspended, or the cluster has another
    /// owner. A feature that takes reading away from somebody must be listed here. Otherwise a server that catches up
    /// shows him later lines.
    pub(crate) fn access_changes(&self, room: RoomId) -> BTreeMap<Log, Key> {
        let least = RegisterKey::Member(room, AccountId::new(0));
        let members =
            self.registers.range(least..=RegisterKey::Member(room, AccountId::new(u128::MAX)));
        let features = [kinds::ROOM, kinds::BANS, kinds::SUSPENDED, kinds::OWNER];
        let kept = features.into_iter().flat_map(|feature| {
            let all = RegisterKey::Feature(feature, room, 0)
                ..=RegisterKey::Feature(feature, room, u128::MAX);
            self.registers.range(all)
        });
        let mut changes: BTreeMap<Log, Key> = BTreeMap::new();
        for (_, value) in members.chain(kept) {
            let key = match value {
                Register::Member { state: Membership::Joined, .. } => continue,
                Register::Member { key, .. } | Register::Feature { key, .. } => *key,
                _ => continue,
            };
            let last = changes.entry(key.event().log).or_insert(key);
            *last = key.max(*last);
        }
        changes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::event::{Merge, Rank};
    use crate::types::id::Origin;
    use crate::types::time::Hlc;

    const ROOM: RoomId = RoomId::new(7);
    const ANN: AccountId = AccountId::new(1);
    const BOB: AccountId = AccountId::new(2);

    fn key(at: u64) -> Key {
        Key { hlc: Hlc::at_ms(at), origin: Origin::new(1), seq: at }
    }

    /// A ban of bob, or its lifting.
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

    /// Whether bob is in after these, in whatever order they come.
    #[track_caller]
    fn is_in(writes: [(RegisterKey, Register); 2]) -> bool {
        let in_order = |order: [usize; 2]| {
            let mut rooms = Rooms::default();
            for (name, value) in order.map(|nth| writes[nth].clone()) {
                rooms.write(name, value);
            }
            rooms
        };
        assert_eq!(in_order([0, 1]), in_order([1, 0]));
        in_order([0, 1]).is_member(ROOM, BOB)
    }

    #[test]
    fn a_ban_beats_a_joining_before_its_end_whichever_comes_first() {
        assert!(!is_in([ban(10, Some(0)), join(20)]), "for good");
        assert!(!is_in([join(5), ban(10, Some(30))]));
        assert!(!is_in([ban(10, Some(30)), join(30)]));
        assert!(is_in([ban(10, Some(30)), join(31)]));
        assert!(!is_in([join(20), ban(25, None)]), "he joined while it held");
        assert!(is_in([ban(25, None), join(26)]));
    }

    #[test]
    fn a_room_that_was_handed_over_has_another_founder_and_one_op_more() {
        let mut rooms = Rooms::default();
        let made = Register::Room { key: key(1), founder: ANN, name: "tea".into() };
        rooms.write(RegisterKey::Room(ROOM), made);
        assert_eq!([ANN, BOB].map(|who| rooms.rank(ROOM, who)), [Rank::Founder, Rank::Member]);
        let value = postcard::to_allocvec(&BOB).unwrap();
        let handed = Register::Feature { key: key(2), merge: Merge::Last, value, by: ANN };
        rooms.write(RegisterKey::Feature(kinds::ROOM, ROOM, rules::FOUNDER), handed);
        assert_eq!([ANN, BOB].map(|who| rooms.rank(ROOM, who)), [Rank::Op, Rank::Founder]);
        let member = Register::Role { key: key(3), rank: Rank::Member };
        rooms.write(RegisterKey::Role(ROOM, ANN), member);
        assert_eq!(rooms.rank(ROOM, ANN), Rank::Member);
    }

    #[test]
    fn two_ops_who_demote_each_other_are_both_out_and_the_founder_stays() {
        let (mut rooms, cid) = (Rooms::default(), AccountId::new(3));
        let made = Register::Room { key: key(1), founder: ANN, name: "tea".into() };
        rooms.write(RegisterKey::Room(ROOM), made);
        // Made ops by the founder, then demoted by each other, at two servers at once.
        for (at, rank) in [(2, Rank::Op), (5, Rank::Member)] {
            for (who, server) in [(BOB, 1), (cid, 2)] {
                let key = Key { origin: Origin::new(server), ..key(at) };
                rooms.write(RegisterKey::Role(ROOM, who), Register::Role { key, rank });
            }
        }
        let ranks = [ANN, BOB, cid].map(|who| rooms.rank(ROOM, who));
        assert_eq!(ranks, [Rank::Founder, Rank::Member, Rank::Member]);
    }

    #[test]
    fn whoever_may_not_read_any_more_is_known_by_the_last_change_of_each_log() {
        let mut rooms = Rooms::default();
        let other = Key { origin: Origin::new(2), ..key(9) };
        let left = |key| Register::Member { key, state: Membership::Left };
        for (name, value) in [
            (RegisterKey::Member(ROOM, ANN), left(key(3))),
            ban(5, Some(0)),
            join(8),
            (RegisterKey::Member(RoomId::new(8), ANN), left(key(9))),
            (RegisterKey::Member(ROOM, AccountId::new(3)), left(other)),
        ] {
            rooms.write(name, value);
        }
        let changes = rooms.access_changes(ROOM);
        assert_eq!(changes.into_values().collect::<Vec<_>>(), [key(5), other]);
    }

    #[test]
    fn a_suspension_and_another_owner_change_who_may_read_and_an_invitation_does_not() {
        let mut rooms = Rooms::default();
        for (feature, at) in [(kinds::SUSPENDED, 3_u64), (kinds::OWNER, 4), (kinds::USED, 5)] {
            let key = Key { origin: Origin::new(at.into()), ..key(at) };
            let value = Register::Feature { key, merge: Merge::Last, value: Vec::new(), by: ANN };
            rooms.write(RegisterKey::Feature(feature, RoomId::cluster(), BOB.bits()), value);
        }
        let changes = rooms.access_changes(RoomId::cluster());
        assert_eq!(changes.into_values().map(|key| key.seq).collect::<Vec<_>>(), [3, 4]);
    }
}
