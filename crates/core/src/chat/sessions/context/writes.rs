//! Writing registers, and waiting for the writes.

use serde::Serialize;

use super::RequestContext;
use crate::chat::Chat;
use crate::chat::access::{BanRemaining, Removal, Scope};
use crate::chat::author::Author;
use crate::chat::features::admin::audit::{Draft, describe_event};
use crate::chat::history::retention::write_cutoff;
use crate::chat::registers::{self, TypedKey};
use crate::chat::sessions::request::uncommitted::UncommittedKick;
use crate::chat::sessions::request::write::RegisterWrite;
use crate::chat::state::Refusal;
use crate::store::register::RegisterKey;
use crate::types::event::{Body, EncodedBody, Identity, Join, Kick};
use crate::types::id::{AccountId, EventId, Mid, RequestId, RoomId};
use crate::types::time::{Hlc, Key};
use crate::wire::session::{ErrorReason, Request};

impl RequestContext<'_> {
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

    /// Writes a built-in register without the request's ID, which another write of the request carries.
    pub(crate) fn write_without_id(
        &mut self,
        register: RegisterKey,
        room: RoomId,
        body: &Body,
    ) -> Result<(), Refusal> {
        let write = RegisterWrite { register, room, mid: None };
        self.chat.write(self.node, self.now, self.id, write, body)
    }

    /// Makes later responses to the requester wait until this event is on the server's disk.
    pub(crate) fn await_own(&mut self, key: Key) {
        self.chat.sessions.await_own(self.id, key);
    }

    /// Records an action of the requester that `describe.rs` can't tell from its writes.
    pub(crate) fn audit(&mut self, draft: Draft) {
        let seen = self.chat.sessions.seen(self.id);
        // `self.mid` is not set for a request that only reads.
        let change_id =
            if let Request::Feature(request) = self.raw_request { Some(request.mid) } else { None };
        if let Some(draft) = self.audit_filter.pass(draft) {
            draft.write(&self.chat.state, self.node, self.now, change_id, seen);
        }
    }
}
