//! Who is an external member, and what is hidden from them.

use chatty_protocol::features::admin::external::External;

use super::imported_direct::{is_group_direct, peer};
use super::members::has_unused_admission;
use super::{Refusal, ReplicatedState};
use crate::bugs::bug;
use crate::types::translatable::Text;

use crate::chat::registers::{self, EXTERNAL};
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::ErrorReason;

impl ReplicatedState {
    /// An external member's terms. Without a record, the ID decides, so that a server that lacks the record can tell too.
    pub(crate) fn external(&self, account: AccountId) -> Option<External> {
        let by_id =
            (account.is_of_external() && !bug!(ExternalNeedsRecord)).then(External::default);
        let stored = self.get_or(registers::external(account), Some(External::default()));
        stored.unwrap_or(by_id).filter(|_| self.owner != Some(account))
    }

    pub(crate) fn is_external(&self, account: AccountId) -> bool {
        self.external(account).is_some()
    }

    /// While there are any, nobody joins without an invitation.
    pub(crate) fn has_external_members(&self) -> bool {
        let mut accounts = self.subjects(EXTERNAL, RoomId::cluster()).map(AccountId::new);
        accounts.any(|account| self.is_external(account) && !self.is_account_deleted(account))
    }

    /// Whether the role in this register still counts. Becoming an external member ends it permanently.
    pub(super) fn keeps_role(&self, account: AccountId, register: &RegisterKey) -> bool {
        self.can_hold_role(account)
            && self.winner(&registers::external(account).raw()) <= self.winner(register)
    }

    /// The rooms and group conversations that two users are both in.
    fn shared_rooms(&self, one: AccountId, other: AccountId) -> impl Iterator<Item = RoomId> {
        let rooms = self.memberships(other).chain(self.identity_rooms(other));
        rooms.filter(move |room| self.is_member(*room, one) && self.name(*room).is_some())
    }

    /// Whether two users can exchange messages outside rooms. A group conversation doesn't count as a shared room, because nobody
    /// can be removed from it. Nor does an imported conversation.
    pub(crate) fn can_converse(&self, one: AccountId, other: AccountId) -> bool {
        one == other
            || !(self.is_external(one) || self.is_external(other))
            || self.shared_rooms(one, other).any(|room| !is_group_direct(self, room))
    }

    /// Whether this is a group conversation with someone with whom an external member no longer shares a room.
    pub(crate) fn is_cut_off(&self, room: RoomId, account: AccountId) -> bool {
        // Like any direct conversation, an imported one between two people stays readable.
        self.lacks_shared_room(room, account) && peer(self, room, account).is_none()
    }

    /// The same for a group conversation or any imported conversation.
    pub(crate) fn lacks_shared_room(&self, room: RoomId, account: AccountId) -> bool {
        (room.is_conversation() || room.is_group())
            && self.is_external(account)
            && is_group_direct(self, room)
            && self.is_member(room, account)
            && self
                .members(room)
                .chain(self.unclaimed_members(room))
                .any(|other| !self.can_converse(account, other))
    }

    /// The imported members of a room who may still join, and then read what was written to them.
    fn unclaimed_members(&self, room: RoomId) -> impl Iterator<Item = AccountId> {
        let imported = self.imported_members(room).into_iter();
        imported.filter(|identity| {
            self.identity_holder(*identity).is_none() && !self.is_account_deleted(*identity)
        })
    }

    /// Whether a user must be treated as nonexistent for a viewer.
    pub(crate) fn hides_user(&self, viewer: AccountId, user: AccountId) -> bool {
        self.is_external(viewer)
            && viewer != user
            && self.shared_rooms(viewer, user).next().is_none()
            && !self.has_direct(RoomId::direct(viewer, user))
            && !bug!(ExternalSeesEveryone)
    }

    /// The same for a room.
    pub(crate) fn hides_room(&self, viewer: AccountId, room: RoomId) -> bool {
        self.is_external(viewer)
            && self.membership(room, viewer).is_none()
            && !has_unused_admission(self, room, viewer)
    }

    /// The holder of a nickname, unless they are hidden from the viewer.
    pub(crate) fn account_for(&self, viewer: AccountId, nick: &str) -> Option<AccountId> {
        self.account(nick).filter(|user| !self.hides_user(viewer, *user))
    }

    /// Checks that two users can write to each other.
    pub(crate) fn check_direct(&self, from: AccountId, to: AccountId) -> Result<(), Refusal> {
        if self.hides_user(from, to) {
            return Err((
                ErrorReason::NoSuchPerson,
                text!("no-such-account", "there is no such account"),
            ));
        }
        self.check_can_converse(from, to)
    }

    /// See [`Self::can_converse`].
    pub(crate) fn check_can_converse(
        &self,
        one: AccountId,
        other: AccountId,
    ) -> Result<(), Refusal> {
        if self.can_converse(one, other) {
            return Ok(());
        }
        Err((ErrorReason::Forbidden, needs_shared_room()))
    }
}

pub(crate) fn needs_shared_room() -> Text {
    text!(
        "external-needs-shared-room",
        "external members can only exchange messages with the people in their rooms"
    )
}
