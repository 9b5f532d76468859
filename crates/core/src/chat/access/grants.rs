//! Decides whether a grant is still valid. A grant is an invitation link, or an admission to a room
//! that hasn't been used. It is valid only if its grantor, the user who made it, has held the
//! necessary role ever since.
//!
//! Registers keep only their latest value, so an interruption shows as a register that was written
//! after the grant. This needs no extra write: it covers grants of earlier releases, and every
//! server reaches the same result in whatever order the events arrive. A change that may have been
//! harmless, such as a moderator becoming the founder, also ends the grant.

use chatty_protocol::features::room::policy::{Door, RoomRules};

use super::{is_public, moderates, suspension};
use crate::bugs::bug;
use crate::chat::registers;
use crate::chat::state::bans::StoredBan;
use crate::chat::state::ownership::{owned_since, owner};
use crate::chat::state::typed::Written;
use crate::chat::state::{ReplicatedState, members};
use crate::store::register::{Membership, RegisterKey};
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;

/// Whether a user has an admission to a room that they can still use.
pub(crate) fn is_admitted(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    let Some(Written { by, key, .. }) = state.written(registers::admission(room, account)) else {
        return false;
    };

    let grantor_kept_role = || {
        let grantor = Grantor::new(state, by, key);
        moderates(state, room, by)
            && !matches!(state.membership(room, by), Some((_, Membership::Kicked { .. })))
            && grantor.was_never_suspended()
            && grantor.stayed_moderator(room)
    };

    // Users admit themselves by using a link.
    members::has_unused_admission(state, room, account)
        && (by == account || grantor_kept_role() || bug!(AdmissionOutlastsRole))
}

/// What has happened to a user since they made a grant.
pub(crate) struct Grantor<'a> {
    state: &'a ReplicatedState,
    account: AccountId,
    /// The position of the event that made the grant.
    granted: Key,
    /// Whether they have owned the chat all that time.
    pub(crate) was_owner: bool,
}

impl<'a> Grantor<'a> {
    pub(crate) fn new(state: &'a ReplicatedState, account: AccountId, granted: Key) -> Self {
        let was_owner = owner(state) == Some(account)
            && owned_since(state).is_some_and(|(_, since)| since <= granted);
        Self { state, account, granted, was_owner }
    }

    /// Whether a register has not been written since the grant.
    fn is_unchanged(&self, register: RegisterKey) -> bool {
        self.state.winner(&register) <= Some(self.granted)
    }

    /// Whether they were not suspended at the time of the grant, and have been neither suspended
    /// nor made an external member since.
    pub(crate) fn was_never_suspended(&self) -> bool {
        // A server that had not heard of a suspension may have accepted the grant during it.
        let was_suspended = suspension(self.state, self.granted.hlc.ms(), self.account).is_some();
        let is_unchanged = self.is_unchanged(registers::suspension(self.account).raw());
        let stayed_internal = self.is_unchanged(registers::external(self.account).raw());
        self.was_owner || (!was_suspended && is_unchanged && stayed_internal)
    }

    /// Whether they have had the same role in a room all that time, of moderator or higher.
    fn kept_role(&self, room: RoomId) -> bool {
        self.state.rank(room, self.account) >= Rank::Op
            && self.is_unchanged(RegisterKey::Role(room, self.account))
    }

    fn stayed_administrator(&self) -> bool {
        let register = registers::administrator(self.account).raw();
        self.state.is_administrator(self.account) && self.is_unchanged(register)
    }

    /// Whether they have been allowed to invite users to the chat all that time.
    pub(crate) fn stayed_inviter(&self) -> bool {
        self.was_owner || self.stayed_administrator() || self.kept_role(RoomId::cluster())
    }

    /// Whether they have been allowed to moderate a room all that time, in any one of four ways: as
    /// its founder, as the owner, as an administrator, or by their role in it.
    pub(crate) fn stayed_moderator(&self, room: RoomId) -> bool {
        let Self { state, account, granted, was_owner } = *self;
        let is_policy_unchanged = self.is_unchanged(registers::join_policy(room).raw());
        let never_banned = self.is_unchanged(registers::ban(room, account).raw())
            && StoredBan::of(state, room, account)
                .is_none_or(|ban| ban.is_expired(granted.hlc.ms()));

        let is_founder = state.founder(room) == Some(account);
        let never_stepped_down =
            !is_founder || self.is_unchanged(registers::stepped_down(room).raw());

        // A user can also be a member through an imported identity that was assigned to them.
        let kept_identity = state.joined_by_identity(room, account) <= Some(granted);

        // Outside a private room, moderators and the owner have no permissions in it.
        let kept_access = self.is_unchanged(RegisterKey::Member(room, account))
            && kept_identity
            && (state.is_member(room, account) || is_policy_unchanged);

        // Nobody can kick the founder, or kick the owner from a public room: they may come and go.
        let stayed_founder = is_founder
            && kept_identity
            && self.is_unchanged(registers::founder(room).raw())
            && self.is_unchanged(RegisterKey::Role(room, account))
            && state.founder_deletion(room) <= Some(granted);

        let stayed_open = RoomRules::of(state, room).door == Door::Open && is_policy_unchanged;
        let stayed_administered = stayed_open
            && is_public(state, room)
            && self.is_unchanged(registers::listing(room).raw())
            && self.is_unchanged(registers::room_key(room).raw());

        never_banned
            && never_stepped_down
            && (stayed_founder
                || (was_owner && (stayed_open || kept_access))
                || (self.stayed_administrator() && stayed_administered)
                || (self.kept_role(room) && kept_access))
    }
}
