//! Applies the access rules of [`crate::chat::access`] to sessions.
//!
//! The `authorize` methods check a permission for a session's user, and turn a denial into a
//! refusal for the client. [`Chat::evict_unauthorized`] closes a room for users who have lost
//! access to it. This file also says who is in a room, and describes a room for its member's
//! conversation list.
//!
//! To *watch* a room is to have it open, with or without being a member. An *external member* is a
//! user who sees only the rooms to which they were added. `now_ms` is always the cluster time in
//! Unix milliseconds, against which bans expire.

use std::collections::BTreeSet;

use chatty_protocol::features::room::policy::RoomRules;
use chatty_protocol::features::timeline::conversations::ConversationKind;

use super::live_access::LiveAccess;
use super::resolve::NO_ROOM;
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
    /// Checks a user's permission in a room. See [`LiveAccess::check`].
    pub(crate) fn check_access(
        &self,
        now_ms: u64,
        account: AccountId,
        room: RoomId,
        permission: Permission,
    ) -> Result<(), Denied> {
        self.access().check(now_ms, account, room, permission)
    }

    /// Like [`Self::check_access`], for a room that the user calls `name`. If the room got that name
    /// after they lost it, they count as a stranger.
    pub(crate) fn check_named_access(
        &self,
        now_ms: u64,
        account: AccountId,
        room: RoomId,
        name: &str,
        permission: Permission,
    ) -> Result<(), Denied> {
        if access::is_later_name(&self.state, now_ms, account, room, name) {
            return Err(Denied::Unknown);
        }
        self.check_access(now_ms, account, room, permission)
    }

    /// The access rules, including the removals that are not on disk yet.
    pub(crate) const fn access(&self) -> LiveAccess<'_> {
        LiveAccess {
            state: &self.state,
            uncommitted: &self.sessions.uncommitted,
            addresses: &self.addresses,
        }
    }

    /// Describes a room for a member's conversation list: its join policy, their rank, and whether
    /// they can post.
    pub(crate) fn room_for(
        &self,
        now_ms: u64,
        account: AccountId,
        room: RoomId,
        name: String,
    ) -> ConversationKind {
        let join_policy = RoomRules::of(&self.state, room).door;
        let rank = access::rank(&self.state, room, account, join_policy);

        // The text is empty if the member can post.
        let why_read_only = match self.check_access(now_ms, account, room, Permission::Say) {
            Ok(()) => String::new(),
            Err(denied) => {
                let (_, reason) = denied.to_refusal(&name, Permission::Say);
                reason.into()
            }
        };
        ConversationKind::Room { name, door: join_policy, rank, silence: why_read_only }
    }

    /// Checks a session's permission in a room. `name` is the client's name for the room, which a
    /// refusal repeats.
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

    /// Checks that a session can post in a room. Returns the permit to do so, or the rejection of
    /// its message.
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
        let account = self.sessions.account(id);

        // A direct conversation has no name and no rules. The check below would take it for a room
        // that is hidden from an external member.
        let is_direct_conversation =
            room != NO_ROOM && self.state.name(room).is_none() && !self.state.is_deleted(room);
        if is_direct_conversation && self.state.is_external(account) {
            return Ok(());
        }

        let now_ms = node.clock.client_time_ms(now);
        let authorized = self.check_access(now_ms, account, room, Permission::Read);
        authorized.map_err(|denied| {
            let name = access::known_name(&self.state, now_ms, account, room);
            denied.to_refusal_by_id(name, Permission::Read)
        })
    }

    /// Checks a room that an attaching client had open in its previous session. Returns why the
    /// room is closed now, or `None` if it can stay open.
    pub(crate) fn reopen_denial(
        &self,
        now_ms: u64,
        account: AccountId,
        room: RoomId,
        name: &str,
    ) -> Option<ClosedWhy> {
        let denied =
            self.check_named_access(now_ms, account, room, name, Permission::Watch).err()?;
        Some(match denied {
            Denied::Removal(Removal { by, reason, .. }, _) => ClosedWhy::Kicked { by, reason },
            // Any other denial is reported as a kick by nobody.
            denied => {
                let (_, reason) = denied.to_refusal(name, Permission::Watch);
                ClosedWhy::Kicked { by: String::new(), reason: reason.into() }
            }
        })
    }

    /// Whether a user is a member of a room or has it open on any server. An external member does
    /// not count in a group conversation once they share no room with someone in it.
    pub(crate) fn is_participant(&self, room: RoomId, account: AccountId) -> bool {
        let is_in_room = self.state.is_member(room, account) || self.presence.is_in(room, account);
        // "Cut off" refers to that external member here, not to a server.
        is_in_room && !self.state.is_cut_off(room, account)
    }

    /// The sessions that receive the messages of a room or a direct conversation.
    pub(crate) fn sessions_in(&self, room: RoomId) -> BTreeSet<SessionId> {
        match self.state.register(&RegisterKey::Direct(room)) {
            Some(Register::Direct { low, high }) => {
                let both_users = [*low, *high];
                both_users.into_iter().flat_map(|user| self.sessions.taking_direct(user)).collect()
            }
            _ => self.sessions.index.in_room(room).collect(),
        }
    }

    /// The accounts that have a room open on this server.
    pub(crate) fn accounts_in(&self, room: RoomId) -> BTreeSet<AccountId> {
        self.sessions.index.in_room(room).map(|id| self.sessions.account(id)).collect()
    }

    /// Closes a room in the sessions of those of these accounts that may no longer watch it. The
    /// apps that the accounts are responsible for are checked too.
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
            if authorized.is_ok() || bug!(StrangersStay) {
                continue;
            }

            // A user who can't simply join again is told what prevents it.
            if let Err(denied) = self.check_access(now_ms, account, room, Permission::Join) {
                self.send_removal_reason(node, room, account, &denied);
            }

            // The room is closed in every session, whenever it was opened.
            let opened_before = None;
            self.close_rooms(node, room, account, opened_before, reason);
        }
    }

    /// Sends the reason for a user's removal from a room to their sessions that have it open.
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
