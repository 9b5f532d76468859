//! The methods of [`RequestContext`] through which a request handler writes registers, and waits
//! for its writes.
//!
//! A *built-in* register, such as a topic or a membership, has its own kind of event, and is
//! written with [`RequestContext::write`]. A feature's register is written as a `Change` event,
//! with [`RequestContext::change`].
//!
//! A write appends an event to this server's log, and returns at once. The state shows it only once
//! it is on disk, and later responses to the requester wait until then. A handler that needs to see
//! the outcome has its request executed again. It can also wait for its writes to *settle*: the
//! linked servers have received them, and this server has any competing writes of theirs.
//!
//! The client's *change ID* (`mid`) is stored with the write, so that a retry is recognized. A
//! write that arrives late is refused as *superseded* if someone else has written the register
//! since the client made the request.

use std::time::Duration;

use serde::Serialize;

use super::RequestContext;
use crate::chat::Chat;
use crate::chat::access::{BanRemaining, Removal, Scope};
use crate::chat::author::Author;
use crate::chat::features::admin::audit::{AuditFilter, Draft, describe_event};
use crate::chat::gate::Audit;
use crate::chat::history::retention::write_cutoff;
use crate::chat::registers::{self, TypedKey};
use crate::chat::sessions::request::uncommitted::UncommittedKick;
use crate::chat::sessions::request::write::RegisterWrite;
use crate::chat::state::Refusal;
use crate::store::register::RegisterKey;
use crate::types::event::{Body, EncodedBody, Identity, Join, Kick, Rank, Role};
use crate::types::id::{AccountId, EventId, Mid, RequestId, RoomId};
use crate::types::time::{Hlc, Key};
use crate::wire::session::{ErrorReason, Request};

impl RequestContext<'_> {
    /// Whether a retried request has no need to write a register, because its first execution or a
    /// later change wrote it. A crashed server may have replicated only some of a request's writes.
    /// This is always `true` for a request that was not applied before.
    pub(crate) fn has_written(&self, register: &RegisterKey) -> bool {
        // Both sides are optional keys, and `None` is less than any key.
        self.state().winner(register) >= self.applied_change()
    }

    /// Writes a built-in register under the request's change ID, preceded by its audit record if it
    /// has one.
    pub(crate) fn write(
        &mut self,
        register: RegisterKey,
        room: RoomId,
        body: impl Into<EncodedBody>,
    ) -> Result<(), Refusal> {
        self.check_not_superseded(&register)?;
        let body: EncodedBody = body.into();
        // Check this before the audit record is written. Only the reason of a rejection is kept, so
        // its request ID doesn't matter.
        Chat::check_writable(self.node, RequestId(0))?;

        // The filter passes only the actions that the request has declared.
        let EncodedBody(kind, bytes) = &body;
        let draft = describe_event(self.account(), room, *kind, bytes);
        let allowed_draft = draft.and_then(|draft| self.audit_filter.pass(draft));
        if let Some(draft) = allowed_draft {
            let seen = self.chat.sessions.seen(self.id);
            draft.write(&self.chat.state, self.node, self.now, self.mid, seen);
        }

        let write = RegisterWrite { register, room, mid: self.mid };
        self.chat.write(self.node, self.now, self.id, write, body)
    }

    /// Checks that all servers are new enough for the events that [`Self::change`] writes.
    pub(crate) fn require_changes_enabled(&self) -> Result<(), Refusal> {
        self.node.check_changes_supported().map_err(|error| (ErrorReason::Forbidden, error))
    }

    /// Checks that a register's current value is not dated far in the future. Most writes can
    /// override such a value, but that of a password can't, because tokens name the time at which
    /// it was set.
    pub(crate) fn require_writable(&self, register: RegisterKey) -> Result<(), Refusal> {
        self.chat.min_timestamp(self.node, self.now, Hlc::default(), register).map(drop)
    }

    /// Writes a feature's register as the requester, under the request's change ID.
    pub(crate) fn change<V: Serialize>(
        &mut self,
        register: TypedKey<V>,
        value: &V,
    ) -> Result<(), Refusal> {
        self.check_not_superseded(&register.raw())?;
        let author = Author {
            account: self.account(),
            mid: self.mid,
            seen: self.chat.sessions.seen(self.id),
        };
        self.change_as(author, register, value).map(drop)
    }

    /// Writes a feature's register on behalf of any account, and returns the event's key.
    pub(crate) fn change_as<V: Serialize>(
        &mut self,
        author: Author,
        register: TypedKey<V>,
        value: &V,
    ) -> Result<Key, Refusal> {
        let change = register.change(value);
        let filter = Some(&mut self.audit_filter);
        let key = self.chat.append_change(
            self.node,
            self.now,
            author,
            register.room(),
            change,
            filter,
        )?;
        self.chat.sessions.await_own(self.id, key);
        Ok(key)
    }

    /// Transfers a room to `heir`, and shows that in the room. The caller writes the audit record.
    ///
    /// The writes are in the founder's name, because the requester may be someone of whom the
    /// room's external members must not learn.
    pub(crate) fn transfer_as(
        &mut self,
        founder: AccountId,
        room: RoomId,
        heir: AccountId,
    ) -> Result<(), Refusal> {
        Chat::check_writable(self.node, RequestId(0))?;
        let seen = self.chat.sessions.seen(self.id);

        // The rank comes first, so that a retry after a crash finds the transfer incomplete.
        let body = Body::Role(Role {
            nick: self.chat.nick_of(founder),
            account: heir,
            account_nick: self.chat.nick_of(heir),
            role: Rank::Founder,
        });
        let mid = Mid::at(self.now.wall_ms, self.node.rng.bits128());
        let identity = Identity { room, account: founder, mid };
        let register = RegisterKey::Role(room, heir);
        self.chat
            .append_write(self.node, self.now, seen, register, identity, (&body).into())
            .map_err(|error| (ErrorReason::Invalid, error))?;

        // A record that is derived from this write would name the founder as the one who acted.
        let mut no_record = AuditFilter::new(Audit::None);
        let author = Author::without_session(founder);
        let change = registers::founder(room).change(&heir);
        let key = self.chat.append_change(
            self.node,
            self.now,
            author,
            room,
            change,
            Some(&mut no_record),
        )?;
        self.chat.sessions.await_own(self.id, key);
        Ok(())
    }

    /// Sets a room's retention cutoff, which deletes the messages whose IDs contain the Unix
    /// millisecond `cutoff_ms` or an earlier one.
    pub(crate) fn set_cutoff(&mut self, room: RoomId, cutoff_ms: u64) -> Result<(), Refusal> {
        let key = write_cutoff(self.node, self.now, room, cutoff_ms)
            .map_err(|error| (ErrorReason::Invalid, error))?;
        self.chat.sessions.await_own(self.id, key);
        Ok(())
    }

    /// Enforces a kick on this server at once, before it is on disk. Call it right after writing
    /// the kick.
    pub(crate) fn record_pending_kick(&mut self, room: RoomId, kick: Kick) {
        self.record_pending_removal(room, kick, None);
    }

    /// Like [`Self::record_pending_kick`], for a ban that lasts `for_ms` milliseconds. 0 means
    /// permanent.
    pub(crate) fn record_pending_ban(&mut self, room: RoomId, kick: Kick, for_ms: u64) {
        self.record_pending_removal(room, kick, Some(BanRemaining::of(for_ms)));
    }

    /// Records a removal that is being written. `ban` is `None` for a plain kick.
    fn record_pending_removal(&mut self, room: RoomId, kick: Kick, ban: Option<BanRemaining>) {
        // The session's barrier is the sequence number of its newest event, which is the removal.
        let seq = self.chat.sessions.all.get(&self.id).map_or(0, |session| session.causal.barrier);
        let removal = Removal { by: kick.nick, reason: kick.reason, ban };
        let pending_kicks = &mut self.chat.sessions.uncommitted.kicking;
        pending_kicks.insert((room, kick.account), UncommittedKick { seq, removal });
    }

    /// Makes a user a member of a room, as if they had joined. A visitor, who has no stored
    /// account, is only allowed to join, because a stored membership would outlast them.
    pub(crate) fn add_member(&mut self, room: RoomId, account: AccountId) -> Result<(), Refusal> {
        // The requester may have registered at a server whose writes have not arrived. The state
        // then takes them for a visitor, but their credential shows that they are not.
        let is_registered_requester =
            account == self.account() && self.actor().scope != Scope::Visitor;
        if is_registered_requester || !self.state().is_visitor(account) {
            return self.write_join(room, account);
        }

        let author =
            Author { account: self.account(), mid: None, seen: self.chat.sessions.seen(self.id) };
        self.change_as(author, registers::admission(room, account), &()).map(drop)
    }

    /// Writes a join on a user's behalf.
    pub(crate) fn write_join(&mut self, room: RoomId, account: AccountId) -> Result<(), Refusal> {
        let register = RegisterKey::Member(room, account);
        let mid = Mid::at(self.now.wall_ms, self.node.rng.bits128());
        let join = Body::Join(Join { nick: self.nick_of(account) });
        let identity = Identity { room, account, mid };
        let body = EncodedBody::from(&join);

        // The join only has to follow the register's current value, not anything that a client saw.
        let seen = Hlc::default();
        let key = self
            .chat
            .append_write(self.node, self.now, seen, register, identity, body)
            .map_err(|error| (ErrorReason::Invalid, error))?;
        self.chat.sessions.await_own(self.id, key);
        Ok(())
    }

    /// The key of this request's change, if the request is a retry and was already applied in whole
    /// or in part.
    pub(crate) fn applied_change(&self) -> Option<Key> {
        let change = Identity::of_change(self.account(), self.mid?);
        self.chat.sessions.applied_change(self.id, &change)
    }

    /// Executes the request again once its writes are on disk. The handler should leave the
    /// response to that second run.
    pub(crate) fn rerun_when_durable(&mut self) {
        self.chat.sessions.requeue_front(self.id, self.raw_request.clone());
    }

    /// Executes the request again once this server's log is on disk up to `seq`.
    pub(crate) fn rerun_when_log_is_durable(&mut self, seq: u64) {
        if let Some(session) = self.chat.sessions.all.get_mut(&self.id) {
            session.causal.barrier = session.causal.barrier.max(seq);
        }
        self.rerun_when_durable();
    }

    /// Executes the request again after a delay. The session's later requests wait for it.
    pub(crate) fn rerun_after(&mut self, delay: Duration) {
        let Some(session) = self.chat.sessions.all.get_mut(&self.id) else { return };
        session.requests.is_delayed = true;
        self.chat.sessions.schedule.schedule_resumption(self.id, self.now.time + delay);
        self.rerun_when_durable();
    }

    /// Executes the request again once its writes have settled, so that the requester also finds
    /// them after moving to a linked server.
    pub(crate) fn rerun_when_settled(&mut self) {
        self.settle();
        self.rerun_when_durable();
    }

    /// Makes the session's next request wait until its writes so far have settled.
    pub(crate) fn settle(&mut self) {
        if let Some(session) = self.chat.sessions.all.get_mut(&self.id) {
            // The session's newest event. Those before it in the log settle with it.
            let event = EventId { log: self.node.own_log(), seq: session.causal.barrier };
            self.node.settle(self.now, event);
            session.causal.settling = Some(event);
        }
    }

    /// Writes a built-in register under a new ID, because another write of the request carries its
    /// change ID. This writes no audit record, and doesn't check whether the request is superseded.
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

    /// Records an action of the requester in the audit log. Most records are derived from the
    /// writes, in `features/admin/audit/describe.rs`. This is for the actions that can't be.
    pub(crate) fn audit(&mut self, draft: Draft) {
        let seen = self.chat.sessions.seen(self.id);
        // `self.mid` is not set for a request that only reads, so take the ID from the request
        // itself.
        let change_id =
            if let Request::Feature(request) = self.raw_request { Some(request.mid) } else { None };

        let allowed_draft = self.audit_filter.pass(draft);
        if let Some(draft) = allowed_draft {
            draft.write(&self.chat.state, self.node, self.now, change_id, seen);
        }
    }
}
