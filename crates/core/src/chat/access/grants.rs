//! Grants that end with the role that made them: invitation links, and admissions that haven't been used.
//!
//! A grant is valid only if its grantor has held the role without interruption. Registers keep only their latest value,
//! so an interruption shows as a register that was written after the grant. This needs no extra write: it covers grants
//! of earlier releases, and every server reaches the same result in whatever order the events arrive. A change that may
//! have been harmless, such as a moderator becoming the founder, also ends the grant.

use chatty_protocol::features::room::policy::{Door, RoomRules};

use super::{is_public, moderates, suspension};
use crate::bugs::bug;
use crate::chat::registers;
use crate::chat::rooms::bans::StoredBan;
use crate::chat::rooms::ownership::{owned_since, owner};
use crate::chat::rooms::typed::Written;
use crate::chat::rooms::{Rooms, members};
use crate::store::register::{Membership, RegisterKey};
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;

/// Whether a user has an admission to a room that they can still use.
pub(crate) fn is_admitted(rooms: &Rooms, room: RoomId, account: AccountId) -> bool {
    let Some(Written { by, key, .. }) = rooms.written(registers::admission(room, account)) else {
        return false;
    };
    let lasts = || {
        let grantor = Grantor::new(rooms, by, key);
        moderates(rooms, room, by)
            && !matches!(rooms.membership(room, by), Some((_, Membership::Kicked { .. })))
            && grantor.was_never_suspended()
            && grantor.stayed_moderator(room)
    };
    // Users admit themselves by using a link.
    members::has_unused_admission(rooms, room, account)
        && (by == account || lasts() || bug!(AdmissionOutlastsRole))
}

/// What has happened to a user since they made a grant.
pub(crate) struct Grantor<'a> {
    rooms: &'a Rooms,
    account: AccountId,
    granted: Key,
    /// Whether they have owned the chat all that time.
    pub(crate) was_owner: bool,
}

impl<'a> Grantor<'a> {
    pub(crate) fn new(rooms: &'a Rooms, account: AccountId, granted: Key) -> Self {
        let was_owner = owner(rooms) == Some(account)
            && owned_since(rooms).is_some_and(|(_, since)| since <= granted);
        Self { rooms, account, granted, was_owner }
    }

    fn is_unchanged(&self, register: RegisterKey) -> bool {
        self.rooms.winner(&register) <= Some(self.granted)
    }

    /// A server that had not heard of a suspension may have accepted the grant while it was in force.
    pub(crate) fn was_never_suspended(&self) -> bool {
        let register = registers::suspension(self.account).raw();
        let at_the_time = suspension(self.rooms, self.granted.hlc.ms(), self.account);
        let stayed_internal = self.is_unchanged(registers::external(self.account).raw());
        self.was_owner || self.is_unchanged(register) && at_the_time.is_none() && stayed_internal
    }

    fn kept_role(&self, room: RoomId) -> bool {
        self.rooms.rank(room, self.account) >= Rank::Op
            && self.is_unchanged(RegisterKey::Role(room, self.account))
    }

    fn stayed_administrator(&self) -> bool {
        let register = registers::administrator(self.account).raw();
        self.rooms.is_administrator(self.account) && self.is_unchanged(register)
    }

    pub(crate) fn stayed_inviter(&self) -> bool {
        self.was_owner || self.stayed_administrator() || self.kept_role(RoomId::cluster())
    }

    pub(crate) fn stayed_moderator(&self, room: RoomId) -> bool {
        let Self { rooms, account, granted, was_owner } = *self;
        let is_policy_unchanged = self.is_unchanged(registers::join_policy(room).raw());
        let never_banned = self.is_unchanged(registers::ban(room, account).raw())
            && StoredBan::of(rooms, room, account)
                .is_none_or(|ban| ban.is_expired(granted.hlc.ms()));
        let is_founder = rooms.founder(room) == Some(account);
        let never_stepped_down =
            !is_founder || self.is_unchanged(registers::stepped_down(room).raw());
        let kept_identity = rooms.joined_by_identity(room, account) <= Some(granted);
        // Outside a private room, moderators and the owner have no permissions in it.
        let kept_access = self.is_unchanged(RegisterKey::Member(room, account))
            && kept_identity
            && (rooms.is_member(room, account) || is_policy_unchanged);
        // Nobody can kick the founder, or kick the owner from a public room: they may come and go.
        let stayed_founder = is_founder
            && kept_identity
            && self.is_unchanged(registers::founder(room).raw())
            && self.is_unchanged(RegisterKey::Role(room, account))
            && rooms.founder_deletion(room) <= Some(granted);
        let stayed_open = RoomRules::of(rooms, room).door == Door::Open && is_policy_unchanged;
        let stayed_administered = stayed_open
            && is_public(rooms, room)
            && self.is_unchanged(registers::listing(room).raw())
            && self.is_unchanged(registers::room_key(room).raw());
        never_banned
            && never_stepped_down
            && (stayed_founder
                || was_owner && (stayed_open || kept_access)
                || self.stayed_administrator() && stayed_administered
                || self.kept_role(room) && kept_access)
    }
}
