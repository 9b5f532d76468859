//! Checks sessions' room permissions with [`crate::chat::access`], and evicts those that have lost
//! access.

use std::collections::BTreeSet;

use chatty_protocol::features::room::policy::RoomRules;
use chatty_protocol::features::timeline::conversations::ConversationKind;

use super::live_access::LiveAccess;
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::{self, Denied, Permission, Removal};
use crate::chat::features::moderation::removed::removed_because;
use crate::chat::gate::Writable;
use crate::chat::sessions::request::refuse::{RequestRejection, refusal};
use crate::chat::state::Refusal;
use crate::node::Node;
use crate::store::register::{Register, RegisterKey};
use crate::types::id::{AccountId, RequestId, RoomId, SessionId};
use crate::types::time::Now;
use crate::wire::session::ClosedWhy;

impl Chat {
    /// See [`LiveAccess::check`].
    pub(crate) fn check_access(
        &self,
        now_ms: u64,
        account: AccountId,
        room: RoomId,
        permission: Permission,
    ) -> Result<(), Denied> {
        self.access().check(now_ms, account, room, permission)
    }

    pub(crate) const fn access(&self) -> LiveAccess<'_> {
        LiveAccess {
            state: &self.state,
            uncommitted: &self.sessions.uncommitted,
            addresses: &self.addresses,
        }
    }

    /// Describes a room from a member's point of view.
    pub(crate) fn room_for(
        &self,
        now_ms: u64,
        account: AccountId,
        room: RoomId,
        name: String,
    ) -> ConversationKind {
        let join_policy = RoomRules::of(&self.state, room).door;
        let rank = access::rank(&self.state, room, account, join_policy);

        // The reason why the member can't post, or empty if they can.
        let silence = match self.check_access(now_ms, account, room, Permission::Say) {
            Ok(()) => String::new(),
            Err(denied) => denied.to_refusal(&name, Permission::Say).1.into(),
        };
        ConversationKind::Room { name, door: join_policy, rank, silence }
    }

    /// Checks a session's permission in a room, using the client's name for the room in the
    /// refusal.
    pub(crate) fn authorize(
        &self,
        node: &Node,
        now: Now,
        id: SessionId,
        room: RoomId,
        name: &str,
        permission: Permission,
    ) -> Result<(), Refusal> {
        let now_ms = node.clock.client_time_ms(now);
        let authorized = self.check_access(now_ms, self.sessions.account(id), room, permission);
        authorized.map_err(|denied| denied.to_refusal(name, permission))
    }

    /// Checks that a session can post, and builds the response to its message if not.
    pub(crate) fn authorize_send(
        &self,
        node: &Node,
        now: Now,
        id: SessionId,
        request: RequestId,
        room: RoomId,
        name: &str,
    ) -> Result<Writable, RequestRejection> {
        let now_ms = node.clock.client_time_ms(now);
        self.permit_posting(now_ms, self.sessions.account(id), room).map_err(|denied| {
            let (code, reason) = denied.to_refusal(name, Permission::Say);
            refusal(request, code, reason)
        })
    }

    /// Checks that a session can read a room whose history it requested.
    pub(crate) fn authorize_read(
        &self,
        node: &Node,
        now: Now,
        id: SessionId,
        room: RoomId,
    ) -> Result<(), Refusal> {
        // A direct conversation has no name and no rules. To an external member it would look like
        // a hidden room.
        if room != RoomId::new(0)
            && self.state.name(room).is_none()
            && !self.state.is_deleted(room)
            && self.state.is_external(self.sessions.account(id))
        {
            return Ok(());
        }

        let now_ms = node.clock.client_time_ms(now);
        let account = self.sessions.account(id);
        let authorized = self.check_access(now_ms, account, room, Permission::Read);
        authorized.map_err(|denied| denied.to_refusal_by_id(&self.state, room, Permission::Read))
    }

    /// Why a room that a client claims to have open is closed, or `None` if it can stay open.
    pub(crate) fn reopen_denial(
        &self,
        now_ms: u64,
        account: AccountId,
        room: RoomId,
        name: &str,
    ) -> Option<ClosedWhy> {
        let denied = self.check_access(now_ms, account, room, Permission::Watch).err()?;
        Some(match denied {
            Denied::Removal(Removal { by, reason, .. }, _) => ClosedWhy::Kicked { by, reason },
            denied => {
                let (_, reason) = denied.to_refusal(name, Permission::Watch);
                ClosedWhy::Kicked { by: String::new(), reason: reason.into() }
            }
        })
    }

    /// Whether a user is a member of a room or has it open on any server.
    pub(crate) fn is_participant(&self, room: RoomId, account: AccountId) -> bool {
        (self.state.is_member(room, account) || self.presence.is_in(room, account))
            && !self.state.is_cut_off(room, account)
    }

    /// The sessions that receive the messages of a room or a direct conversation.
    pub(crate) fn sessions_in(&self, room: RoomId) -> BTreeSet<SessionId> {
        match self.state.register(&RegisterKey::Direct(room)) {
            Some(Register::Direct { low, high }) => {
                [*low, *high].into_iter().flat_map(|who| self.sessions.taking_direct(who)).collect()
            }
            _ => self.sessions.index.in_room(room).collect(),
        }
    }

    /// The accounts that have a room open.
    pub(crate) fn accounts_in(&self, room: RoomId) -> BTreeSet<AccountId> {
        self.sessions.index.in_room(room).map(|id| self.sessions.account(id)).collect()
    }

    /// Closes a room for any of these accounts, and of their apps, that may not watch it.
    pub(crate) fn evict_unauthorized(
        &mut self,
        node: &mut Node,
        now: Now,
        room: RoomId,
        accounts: BTreeSet<AccountId>,
        reason: &ClosedWhy,
    ) {
        let now_ms = node.clock.client_time_ms(now);
        let apps: Vec<_> = accounts.iter().flat_map(|user| self.state.apps_of(*user)).collect();
        for account in accounts.into_iter().chain(apps) {
            let authorized = self.check_access(now_ms, account, room, Permission::Watch);
            if authorized.is_err() && !bug!(StrangersStay) {
                if let Err(denied) = self.check_access(now_ms, account, room, Permission::Join) {
                    self.send_removal_reason(node, room, account, &denied);
                }
                self.close_rooms(node, room, account, None, reason);
            }
        }
    }

    /// Tells those of a user's sessions that have a room open why the user is removed from it.
    fn send_removal_reason(
        &mut self,
        node: &mut Node,
        room: RoomId,
        account: AccountId,
        denied: &Denied,
    ) {
        let is_affected = |id: &SessionId| {
            let Some(session) = self.sessions.all.get(id) else { return false };
            session.supports_updates() && session.rooms.contains_key(&room)
        };
        let ids: Vec<_> = self.sessions.index.of(account).filter(is_affected).collect();
        if !ids.is_empty() {
            self.send_update(node, ids, &removed_because(room, denied));
        }
    }
}
