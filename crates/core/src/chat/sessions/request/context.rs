//! The context of a request being executed: the requester, and the operations available to a
//! feature. Methods on a single topic are defined with that topic, such as claiming a name in
//! `nick_claims.rs` and creating a room in `create.rs`.

use std::sync::Arc;

use chatty_protocol::features::Open;
use serde::Serialize;

use super::disk_reads::ReadPurpose;
use super::uncommitted::UncommittedKick;
use crate::chat::access::{self, BanRemaining, Denied, Permission, Removal, Scope};
use crate::chat::features::admin::audit::{AuditFilter, describe_event};
use crate::chat::gate::Readable;
use crate::chat::history::retention::write_cutoff;
use crate::chat::presence::Presence;
use crate::chat::registers::TypedKey;
use crate::chat::sessions::PAGE_BYTES_MAX;
use crate::chat::sessions::delivery::lists::{ListEntry, split_into_chunks};
use crate::chat::sessions::delivery::pending::PendingResponse;
use crate::chat::sessions::request::write::{Author, RegisterWrite};
use crate::chat::state::bans::AddressBan;
use crate::chat::state::{Refusal, ReplicatedState};
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::store::register::RegisterKey;
use crate::store::scheduled::FoundPlans;
use crate::store::{Query, Selection};
use crate::text;
use crate::types::content::Content;
use crate::types::event::{Body, EncodedBody, Event, Identity, Join, Kick};
use crate::types::id::{AccountId, EventId, Mid, RequestId, RoomId, ServerName, SessionId};
use crate::types::time::{Hlc, Key, Now};
use crate::types::vector::Vector;
use crate::wire::session::{ErrorReason, Item, Line, Mode, Plain, Request, id_and_name};

/// How many entries are sent when a feature request opens a room: one page.
const INITIAL_ENTRIES: u32 = 50;

/// A request being executed, and a feature's access to the server.
pub(crate) struct RequestContext<'a> {
    pub(crate) chat: &'a mut Chat,
    pub(crate) node: &'a mut Node,
    pub(crate) now: Now,
    /// The requesting session.
    pub(crate) id: SessionId,
    /// The request's ID.
    pub(crate) request: RequestId,
    /// The client's ID for the change.
    pub(crate) mid: Option<Mid>,
    /// The complete request, kept so that it can be executed again after a disk read.
    pub(crate) raw_request: &'a Request,
    /// See [`Self::find_message`].
    pub(crate) lookup: MessageLookup,
    pub(crate) audit_filter: AuditFilter,
}

/// Whether the message that a request refers to exists and is retained.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum MessageLookup {
    /// Only the disk knows.
    Unknown,
    /// It exists, in this state.
    Found(Arc<Event>),
    /// It was deleted.
    Deleted,
    /// It does not exist.
    Missing,
    /// The request read its user's plans, and the message with them.
    Plans(Box<FoundPlans>),
    /// The request looked up several messages, of which these exist or were deleted.
    Several(Vec<Line>),
}

impl RequestContext<'_> {
    /// The state of rooms and users on this server's disk.
    pub(crate) const fn state(&self) -> &ReplicatedState {
        &self.chat.state
    }

    /// The presence of users.
    pub(crate) const fn presence(&self) -> &Presence {
        &self.chat.presence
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

    /// Looks up an account by nickname.
    pub(crate) fn account_named(&self, nick: &str) -> Result<AccountId, Refusal> {
        let nobody = || {
            (ErrorReason::NoSuchPerson, text!("no-such-user", "no user is named {nick:?}", nick))
        };
        self.state()
            .account_for(self.account(), nick.strip_prefix('@').unwrap_or(nick))
            .ok_or_else(nobody)
    }

    /// Resolves a room name, whether or not the room exists.
    pub(crate) fn room_of(&mut self, name: &str) -> Result<RoomId, Refusal> {
        self.chat.room_of(self.node, self.id, name)
    }

    /// Resolves a request's room reference to an ID and the name given.
    fn resolve_room<'a>(&mut self, room_ref: &'a str) -> Result<(RoomId, &'a str), Refusal> {
        self.chat.resolve_room(self.node, self.id, room_ref)
    }

    /// Resolves a room reference, if the requester is allowed to know of the room.
    pub(crate) fn room(&mut self, room_ref: &str) -> Result<RoomId, Refusal> {
        let (room, name) = self.resolve_room(room_ref)?;
        let is_by_name = name == room_ref;
        let unknown =
            || if is_by_name { access::no_such_room(name) } else { access::no_such_room_id() };
        self.state().name(room).ok_or_else(unknown)?;
        self.check_access(room, Permission::Find).map_err(|denied| match denied {
            Denied::Unknown => unknown(),
            denied => denied.to_refusal(name, Permission::Find),
        })?;
        Ok(room)
    }

    /// The name of a room that exists.
    pub(crate) fn name_of(&self, room: RoomId) -> Result<String, Refusal> {
        self.state().name(room).map(str::to_string).ok_or_else(access::no_such_room_id)
    }

    /// Whether a user is a member of a room or has it open.
    pub(crate) fn is_in(&self, room: RoomId, account: AccountId) -> bool {
        self.chat.is_participant(room, account)
    }

    /// The servers on which a user is attached, with this room open if one is given.
    pub(crate) fn servers_of(&self, account: AccountId, room: Option<RoomId>) -> Vec<ServerName> {
        self.presence().servers(account, room, &self.node.config.me.slot)
    }

    /// The cluster's clock, in Unix milliseconds.
    pub(crate) fn clock_ms(&self) -> u64 {
        self.node.clock.client_time_ms(self.now)
    }

    /// How many milliseconds another server's clock may be ahead of this one's.
    pub(crate) fn max_skew_ms(&self) -> u64 {
        self.node.config.timing.max_skew_ms
    }

    /// Checks the requester's permission in a room given by ID.
    pub(crate) fn authorize(&self, room: RoomId, permission: Permission) -> Result<(), Refusal> {
        self.state().name(room).ok_or_else(access::no_such_room_id)?;
        self.check_access(room, permission)
            .map_err(|denied| denied.to_refusal_by_id(self.state(), room, permission))
    }

    /// Resolves a room reference and checks the requester's permission in it.
    pub(crate) fn authorize_named(
        &mut self,
        room_ref: &str,
        permission: Permission,
    ) -> Result<RoomId, Refusal> {
        let room = self.room(room_ref)?;
        self.check_access(room, permission)
            .map_err(|denied| denied.to_refusal(id_and_name(room_ref).1, permission))?;
        Ok(room)
    }

    fn check_access(&self, room: RoomId, permission: Permission) -> Result<(), Denied> {
        let account = self.account();
        self.chat.check_access(self.clock_ms(), account, room, permission)?;
        let is_allowed = access::role_suffices(self.state(), room, account, permission)
            || self.actor().scope.is_full();
        if is_allowed { Ok(()) } else { Err(Denied::LimitedLogin) }
    }

    /// Whether a user is currently banned from a room, by account or by a mask.
    pub(crate) fn is_banned(&self, room: RoomId, account: AccountId) -> bool {
        let removal = access::removal_of(self.state(), self.clock_ms(), account, room);
        removal.is_some_and(|removal| removal.ban.is_some())
            || access::is_banned_by_mask(self.state(), room, account)
    }

    /// The address part of a new ban: see [`crate::chat::addresses`].
    pub(crate) fn new_address_ban(&self, room: RoomId, account: AccountId) -> Option<AddressBan> {
        self.chat.new_address_ban(self.clock_ms(), room, account)
    }

    /// Since when an address ban applies to the requester in a room, in Unix milliseconds, even if
    /// they were admitted since.
    pub(crate) fn address_banned_since(&self, room: RoomId) -> Option<u64> {
        self.chat.access().address_banned_since(self.clock_ms(), room, self.account())
    }

    /// Whether this server has everything that the requester saw elsewhere. If not, the local state
    /// may be older than what they want to change. Check this before skipping a write as redundant,
    /// or refusing because something is missing.
    pub(crate) fn is_caught_up(&self) -> bool {
        let session = self.chat.sessions.all.get(&self.id);
        session.is_some_and(|s| self.node.broadcast.durable().covers_all(&s.causal.lacked))
    }

    /// For a retried change: whether it, or a later one, wrote this register. A crashed server may
    /// have replicated only part of the change.
    pub(crate) fn has_written(&self, register: &RegisterKey) -> bool {
        self.state().winner(register) >= self.applied_change()
    }

    /// Writes a register. Later responses to the requester wait until it is on this server's disk.
    pub(crate) fn write(
        &mut self,
        register: RegisterKey,
        room: RoomId,
        body: impl Into<EncodedBody>,
    ) -> Result<(), Refusal> {
        self.check_not_superseded(&register)?;
        let write = RegisterWrite { register, room, mid: self.mid };
        let body = body.into();
        Chat::check_writable(self.node, RequestId(0))?;
        let record = describe_event(self.account(), room, body.0, &body.1);
        if let Some(record) = record.and_then(|record| self.audit_filter.pass(record)) {
            let seen = self.chat.sessions.seen(self.id);
            record.write(&self.chat.state, self.node, self.now, self.mid, seen);
        }
        self.chat.write(self.node, self.now, self.id, write, body)
    }

    /// Checks that features can write changes: see [`Self::change`].
    pub(crate) fn require_changes_enabled(&self) -> Result<(), Refusal> {
        self.node.check_changes_supported().map_err(|error| (ErrorReason::Forbidden, error))
    }

    /// Checks that this register is not dated in the future. Tokens name the time of a password, so it can't be overridden.
    pub(crate) fn require_writable(&self, register: RegisterKey) -> Result<(), Refusal> {
        self.chat.min_timestamp(self.node, self.now, Hlc::default(), register).map(drop)
    }

    /// Writes a feature's register in a room.
    pub(crate) fn change<V: Serialize>(
        &mut self,
        register: TypedKey<V>,
        value: &V,
    ) -> Result<(), Refusal> {
        self.check_not_superseded(&register.raw())?;
        let by = Author {
            account: self.account(),
            mid: self.mid,
            seen: self.chat.sessions.seen(self.id),
        };
        self.change_as(by, register, value).map(drop)
    }

    /// Writes a feature's register on behalf of any account.
    pub(crate) fn change_as<V: Serialize>(
        &mut self,
        by: Author,
        register: TypedKey<V>,
        value: &V,
    ) -> Result<Key, Refusal> {
        let change = register.change(value);
        let filter = Some(&mut self.audit_filter);
        let key =
            self.chat.append_change(self.node, self.now, by, register.room(), change, filter)?;
        self.chat.sessions.await_own(self.id, key);
        Ok(key)
    }

    /// Deletes a room's messages whose IDs are from this Unix millisecond or earlier.
    pub(crate) fn set_cutoff(&mut self, room: RoomId, ms: u64) -> Result<(), Refusal> {
        let cutoff = write_cutoff(self.node, self.now, room, ms)
            .map_err(|error| (ErrorReason::Invalid, error))?;
        self.chat.sessions.await_own(self.id, cutoff);
        Ok(())
    }

    /// Puts a kick into force immediately, before it is on disk.
    pub(crate) fn record_pending_kick(&mut self, room: RoomId, kick: Kick) {
        self.record_pending_removal(room, kick, None);
    }

    /// Puts a ban of this many milliseconds into force immediately; 0 means permanent.
    pub(crate) fn record_pending_ban(&mut self, room: RoomId, kick: Kick, for_ms: u64) {
        self.record_pending_removal(room, kick, Some(BanRemaining::of(for_ms)));
    }

    fn record_pending_removal(&mut self, room: RoomId, kick: Kick, ban: Option<BanRemaining>) {
        let seq = self.chat.sessions.all.get(&self.id).map_or(0, |session| session.causal.barrier);
        let removal = Removal { by: kick.nick, reason: kick.reason, ban };
        self.chat
            .sessions
            .uncommitted
            .kicking
            .insert((room, kick.account), UncommittedKick { seq, removal });
    }

    /// Makes a user a member, as if they had joined. A visitor is only admitted, because a stored
    /// membership would outlast them.
    pub(crate) fn add_member(&mut self, room: RoomId, account: AccountId) -> Result<(), Refusal> {
        // The requester may have registered at a server whose writes have not arrived.
        let is_registered = account == self.account() && self.actor().scope != Scope::Visitor;
        if is_registered || !self.state().is_visitor(account) {
            return self.write_join(room, account);
        }
        let by =
            Author { account: self.account(), mid: None, seen: self.chat.sessions.seen(self.id) };
        self.change_as(by, registers::admission(room, account), &()).map(drop)
    }

    /// Writes a join on a user's behalf.
    pub(crate) fn write_join(&mut self, room: RoomId, account: AccountId) -> Result<(), Refusal> {
        let member = RegisterKey::Member(room, account);
        let mid = Mid::at(self.now.wall_ms, self.node.rng.bits128());
        let body = Body::Join(Join { nick: self.nick_of(account) });
        let identity = Identity { room, account, mid };
        let body = EncodedBody::from(&body);
        let key =
            self.chat.append_write(self.node, self.now, Hlc::default(), member, identity, body);
        let key = key.map_err(|error| (ErrorReason::Invalid, error))?;
        self.chat.sessions.await_own(self.id, key);
        Ok(())
    }

    /// Joins the requester to a room once their writes are on disk, and responds by opening it. If
    /// this request already joined them once, they only watch, because they may have been kicked
    /// since.
    pub(crate) fn open(&mut self, room: String) {
        let is_over = self.has_joined_since_request(&room) || self.was_kicked_since_request(&room);
        let mode = if is_over { Mode::Watch } else { Mode::Join };
        let open = Open { request: self.request, room, last: INITIAL_ENTRIES, mode };
        self.chat.sessions.requeue_front(self.id, open.into());
    }

    /// Whether the requester joined or left a room after this request was first executed.
    fn has_joined_since_request(&mut self, name: &str) -> bool {
        let Ok(room) = self.room_of(name) else { return false };
        let member = RegisterKey::Member(room, self.account());
        self.applied_change().is_some_and(|begun| self.state().winner(&member) > Some(begun))
    }

    /// The key of this request's change, if it was already applied in whole or in part.
    pub(crate) fn applied_change(&self) -> Option<Key> {
        let change = Identity::of_change(self.account(), self.mid?);
        self.chat.sessions.applied_change(self.id, &change)
    }

    /// Executes the request again once its writes are on disk. The second run responds.
    pub(crate) fn rerun_when_durable(&mut self) {
        self.chat.sessions.requeue_front(self.id, self.raw_request.clone());
    }

    /// Executes the request again once the linked servers also have its writes, so that the
    /// requester finds them after moving to one.
    pub(crate) fn rerun_when_settled(&mut self) {
        self.settle();
        self.rerun_when_durable();
    }

    /// Makes the session's next request wait until the linked servers have its writes.
    pub(crate) fn settle(&mut self) {
        if let Some(session) = self.chat.sessions.all.get_mut(&self.id) {
            let event = EventId { log: self.node.own_log(), seq: session.causal.barrier };
            self.node.settle(self.now, event);
            session.causal.settling = Some(event);
        }
    }

    /// Responds with a page of a room, read from disk.
    pub(crate) fn read_page(&mut self, room: Readable, before: Key, limit: usize) {
        let within = self.node.broadcast.durable().clone();
        self.read(room, Query::Page { room: room.room(), before, limit, within });
    }

    /// Responds with those of these messages that are still retained, read from disk.
    pub(crate) fn read_entries(&mut self, room: Readable, messages: Vec<Identity>) {
        self.read(room, Query::Lines(messages));
    }

    /// Responds with some of a room's messages, read from disk.
    pub(crate) fn read_selection(&mut self, room: Readable, selection: Selection) {
        let within = self.node.broadcast.durable().clone();
        self.read(room, Query::Select { room: room.room(), selection, within });
    }

    /// Like [`Self::read_selection`], for a room together with those that hold its earlier history.
    pub(crate) fn read_merged(
        &mut self,
        room: Readable,
        earlier: Vec<Readable>,
        selection: Selection,
    ) {
        let within = self.node.broadcast.durable().clone();
        let earlier = earlier.into_iter().map(Readable::room).collect();
        self.read(room, Query::SelectMerged { room: room.room(), earlier, selection, within });
    }

    /// Responds with the latest message of each conversation that the session receives, read from disk.
    pub(crate) fn read_latest(&mut self) {
        let rooms = self.chat.shown_rooms(self.id).into_iter().map(|room| (room, Vector::new()));
        let query = Query::Waiting {
            // Nobody's messages are left out.
            account: AccountId::new(0),
            rooms: rooms.collect(),
            within: self.chat.withheld.shown(self.node.broadcast.durable()),
            limit: 1,
            bytes_max: PAGE_BYTES_MAX,
            scan_max: self.node.config.limits.waiting_scan,
        };
        self.chat.sessions.read(self.node, self.id, ReadPurpose::Latest(self.request), query);
    }

    /// Responds with a page holding the event with this key, read from disk.
    pub(crate) fn read_event(&mut self, room: Readable, at: Key) {
        let EventId { log, seq } = at.event();
        self.read(room, Query::Events { log, from: seq, to: seq, bytes_max: 1 });
    }

    /// Looks up the message that the request refers to. If the result is `Unknown`, a disk read has
    /// started and the request will be executed again, so return for now.
    pub(crate) fn find_message(&mut self, message: Identity) -> MessageLookup {
        if self.lookup == MessageLookup::Unknown {
            self.look_up(Query::Lines(vec![message]));
        }
        self.lookup.clone()
    }

    /// The text of the message that was found.
    pub(crate) fn found_text(&self) -> &str {
        match &self.lookup {
            MessageLookup::Found(event) => event.text().unwrap_or_default(),
            _ => "",
        }
    }

    /// What the message that was found says.
    pub(crate) fn found_content(&self) -> Content<'_> {
        match &self.lookup {
            MessageLookup::Found(event) => Content::new(event.message_kind(), self.found_text()),
            _ => Content::Text(""),
        }
    }

    /// Executes the request again with the first message that a query finds as its `lookup`.
    pub(crate) fn look_up(&mut self, query: Query) {
        let purpose = ReadPurpose::Line(Box::new(self.raw_request.clone()));
        self.chat.sessions.read(self.node, self.id, purpose, query);
    }

    /// Executes the request again with all of these messages that are found as its `lookup`.
    pub(crate) fn look_up_all(&mut self, messages: Vec<Identity>) {
        let purpose = ReadPurpose::Lines(Box::new(self.raw_request.clone()));
        self.chat.sessions.read(self.node, self.id, purpose, Query::Lines(messages));
    }

    fn read(&mut self, room: Readable, query: Query) {
        let complete = self.chat.is_complete(self.node, self.now);
        let purpose = ReadPurpose::Page { request: self.request, room: room.room(), complete };
        self.chat.sessions.read(self.node, self.id, purpose, query);
    }

    /// Charges this many entries to the server-wide list limit. If that is exhausted, refuses the
    /// request and returns false.
    pub(crate) fn pay_list(&mut self, entries: usize) -> bool {
        self.chat.pay_list(self.node, self.now, self.id, self.request, entries)
    }

    /// Sends a response, after this session's earlier effects.
    pub(crate) fn answer(&mut self, item: Item) {
        self.chat.answer(self.node, self.id, item);
    }

    /// Responds with a list, split into as many items as needed.
    pub(crate) fn answer_list<T: ListEntry>(
        &mut self,
        list: Vec<T>,
        item: impl Fn(Vec<T>, bool) -> Item,
    ) {
        for (piece, more) in split_into_chunks(list) {
            self.answer(item(piece, more));
        }
    }

    /// Responds with `Done`.
    pub(crate) fn done(&mut self) {
        self.answer(Item::Done(Plain { request: self.request }));
    }

    /// Responds with the requester's nickname as of the time that the response is sent.
    pub(crate) fn answer_with_name(&mut self) {
        self.chat.answer_later(self.node, self.id, PendingResponse::Named(self.request));
    }
}
