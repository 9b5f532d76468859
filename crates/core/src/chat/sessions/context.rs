//! [`RequestContext`], which is a request handler's only access to the server.
//!
//! The *requester* is the user whose session sent the request. This file identifies them, finds the
//! rooms that they name, and checks their permissions. Each file in the `context` folder adds the
//! methods for one further subject, except that `commit.rs` defines [`CommitContext`], for handlers
//! of persisted events. Operations that need a session's private state are defined with that state,
//! such as claiming a name in `auth/nick_claims.rs`.
//!
//! A *room reference* is the string by which a request names a room: either its name, or its ID and
//! name as `#ID name`. A check fails with a [`Refusal`], which is the error for the client, or with
//! [`Denied`], which is the reason before it has been put into words.

mod alerts;
mod apps;
mod calls;
mod cluster;
mod commit;
mod files;
mod logins;
mod messages;
mod notifications;
mod people;
mod reads;
mod responses;
mod server;
mod writes;

pub(crate) use commit::CommitContext;

use crate::chat::Chat;
use crate::chat::access::{self, Denied, Permission};
use crate::chat::features::admin::audit::AuditFilter;
use crate::chat::gate::{Audit, Writable};
use crate::chat::message_lookup::MessageLookup;
use crate::chat::sessions::rooms::live_access::LiveAccess;
use crate::chat::state::bans::AddressBan;
use crate::chat::state::{Refusal, ReplicatedState};
use crate::node::Node;
use crate::text;
use crate::types::id::{AccountId, Mid, RequestId, RoomId, SessionId};
use crate::types::time::Now;
use crate::wire::session::{ErrorReason, Request, id_and_name};

/// A request that is being executed, and its handler's access to the server.
pub(crate) struct RequestContext<'a> {
    pub(super) chat: &'a mut Chat,
    pub(super) node: &'a mut Node,
    pub(crate) now: Now,
    /// The requesting session.
    pub(crate) id: SessionId,
    /// The request's ID.
    pub(crate) request: RequestId,
    /// The client's ID for the change, if the request makes one.
    pub(crate) mid: Option<Mid>,
    /// The complete request, kept so that it can be executed again after a disk read.
    pub(crate) raw_request: &'a Request,
    /// What is known about the message that the request refers to. See [`Self::find_message`].
    pub(crate) lookup: MessageLookup,
    /// Which actions the request may record in the audit log.
    pub(crate) audit_filter: AuditFilter,
}

impl<'a> RequestContext<'a> {
    /// Builds the context in which a request continues after a disk read. The resumed request can't
    /// write to the audit log.
    pub(crate) fn resume(
        chat: &'a mut Chat,
        node: &'a mut Node,
        now: Now,
        id: SessionId,
        request: RequestId,
        mid: Option<Mid>,
        raw_request: &'a Request,
    ) -> Self {
        let lookup = MessageLookup::Unknown;
        let audit_filter = AuditFilter::new(Audit::None);
        Self { chat, node, now, id, request, mid, raw_request, lookup, audit_filter }
    }
}

impl RequestContext<'_> {
    /// The state of rooms and users on this server's disk.
    pub(crate) const fn state(&self) -> &ReplicatedState {
        &self.chat.state
    }

    /// The requester's account.
    pub(crate) fn account(&self) -> AccountId {
        self.chat.sessions.account(self.id)
    }

    /// The requester's nickname.
    pub(crate) fn nick(&self) -> String {
        self.nick_of(self.account())
    }

    /// An account's nickname.
    pub(crate) fn nick_of(&self, account: AccountId) -> String {
        self.chat.nick_of(account)
    }

    /// Looks up an account by nickname, with or without a leading `@`. An account that is hidden
    /// from the requester is not found.
    pub(crate) fn account_named(&self, nick: &str) -> Result<AccountId, Refusal> {
        let bare_nick = nick.strip_prefix('@').unwrap_or(nick);
        self.state().account_for(self.account(), bare_nick).ok_or_else(|| {
            (ErrorReason::NoSuchPerson, text!("no-such-user", "no user is named {nick:?}", nick))
        })
    }

    /// The ID of the room with this name. If no such room exists, returns the ID that it would get.
    pub(crate) fn room_of(&mut self, name: &str) -> Result<RoomId, Refusal> {
        self.chat.room_of(self.node, self.id, name)
    }

    /// Resolves a room reference. Returns the room's ID, and the name that the request gave for it.
    pub(crate) fn resolve_room<'a>(
        &mut self,
        room_ref: &'a str,
    ) -> Result<(RoomId, &'a str), Refusal> {
        self.chat.resolve_room(self.node, self.id, room_ref)
    }

    /// Resolves a room reference to an existing room that the requester is allowed to know of.
    pub(crate) fn room(&mut self, room_ref: &str) -> Result<RoomId, Refusal> {
        let (room, name) = self.resolve_room(room_ref)?;

        // A room that is hidden from the requester gets the same refusal as one that doesn't exist.
        let is_by_name = name == room_ref;
        let not_found =
            || if is_by_name { access::no_such_room(name) } else { access::no_such_room_id() };
        if self.state().name(room).is_none() || self.is_later_name(room, room_ref) {
            return Err(not_found());
        }

        match self.check_access(room, Permission::Find) {
            Ok(()) => Ok(room),
            Err(Denied::Unknown) => Err(not_found()),
            Err(denied) => Err(denied.to_refusal(name, Permission::Find)),
        }
    }

    /// See [`Chat::is_later_name`].
    pub(crate) fn is_later_name(&self, room: RoomId, room_ref: &str) -> bool {
        self.chat.is_later_name(self.node, self.now, self.id, room, room_ref)
    }

    /// A room's latest name that the requester knows, or `None` if the room doesn't exist.
    pub(crate) fn known_name(&self, room: RoomId) -> Option<&str> {
        access::known_name(self.state(), self.clock_ms(), self.account(), room)
    }

    /// A room's latest name that the requester knows. Fails if the room doesn't exist.
    pub(crate) fn name_of(&self, room: RoomId) -> Result<String, Refusal> {
        self.known_name(room).map(str::to_string).ok_or_else(access::no_such_room_id)
    }

    /// Checks that a room exists, and that the requester has a permission in it.
    pub(crate) fn authorize(&self, room: RoomId, permission: Permission) -> Result<(), Refusal> {
        if self.state().name(room).is_none() {
            return Err(access::no_such_room_id());
        }
        self.check_access(room, permission)
            .map_err(|denied| denied.to_refusal_by_id(self.known_name(room), permission))
    }

    /// Resolves a room reference, and checks that the requester has a permission in that room.
    pub(crate) fn authorize_named(
        &mut self,
        room_ref: &str,
        permission: Permission,
    ) -> Result<RoomId, Refusal> {
        let room = self.room(room_ref)?;
        self.check_access(room, permission).map_err(|denied| {
            let (_, name) = id_and_name(room_ref);
            denied.to_refusal(name, permission)
        })?;
        Ok(room)
    }

    /// Checks that both the requester's account and the way that they logged in allow a permission.
    fn check_access(&self, room: RoomId, permission: Permission) -> Result<(), Denied> {
        let account = self.account();
        self.chat.check_access(self.clock_ms(), account, room, permission)?;

        // The cluster's owner has a few permissions that otherwise need a role in the room itself.
        // Without that role, they need a full login to use them, rather than an app password.
        let login_allows = access::role_suffices(self.state(), room, account, permission)
            || self.actor().scope.is_full();
        if login_allows { Ok(()) } else { Err(Denied::LimitedLogin) }
    }

    /// The access rules, which also take account of kicks and bans that are not on disk yet.
    pub(crate) const fn access(&self) -> LiveAccess<'_> {
        self.chat.access()
    }

    /// Checks any account's permission in a room, regardless of how its user logged in.
    pub(crate) fn check_access_of(
        &self,
        account: AccountId,
        room: RoomId,
        permission: Permission,
    ) -> Result<(), Denied> {
        self.chat.check_access(self.clock_ms(), account, room, permission)
    }

    /// Checks that the requester may send direct messages to a user. Returns the proof of that,
    /// which names their conversation.
    pub(crate) fn permit_direct(&self, recipient: AccountId) -> Result<Writable, Refusal> {
        self.chat.permit_direct(self.clock_ms(), self.account(), recipient)
    }

    /// Whether the requesting session has a room open.
    pub(crate) fn has_open(&self, room: RoomId) -> bool {
        self.chat.sessions.has_open(self.id, room)
    }

    /// Whether a user is currently banned from a room, either by account or by a mask, which is an
    /// IRC-style pattern of banned users.
    pub(crate) fn is_banned(&self, room: RoomId, account: AccountId) -> bool {
        let removal = access::removal_of(self.state(), self.clock_ms(), account, room);
        removal.is_some_and(|removal| removal.ban.is_some())
            || access::is_banned_by_mask(self.state(), room, account)
    }

    /// The address ban to store with a new ban of `account`, which keeps out new accounts from the
    /// same IP address. Returns `None` if the user's address is unknown or shared.
    pub(crate) fn new_address_ban(&self, room: RoomId, account: AccountId) -> Option<AddressBan> {
        self.chat.new_address_ban(self.clock_ms(), room, account)
    }

    /// The start of the address ban that applies to the requester in a room, in Unix milliseconds,
    /// or `None` if there is none. The ban is reported even if they have since been admitted to the
    /// room.
    pub(crate) fn address_banned_since(&self, room: RoomId) -> Option<u64> {
        self.chat.access().address_banned_since(self.clock_ms(), room, self.account())
    }

    /// Whether this server has everything that the requester saw elsewhere. If not, the local state
    /// may be older than what they want to change. Check this before skipping a write as redundant,
    /// or refusing because something is missing.
    pub(crate) fn is_caught_up(&self) -> bool {
        let Some(session) = self.chat.sessions.all.get(&self.id) else { return false };
        // `lacked` is what the client had seen but this server did not have at its welcome.
        self.node.broadcast.durable().covers_all(&session.causal.lacked)
    }
}
