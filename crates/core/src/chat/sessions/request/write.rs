//! Writes clients' changes to registers, the replicated values that hold the chat's state.
//!
//! Each write is ordered after the register's current value, so that it takes effect. A feature's
//! changes are written only once all servers support the feature.

use serde::Serialize;

use super::refuse::{BUSY_MS, RequestRejection, busy, refusal};
use crate::chat::Chat;
use crate::chat::author::Author;
use crate::chat::features::admin::audit::{AuditFilter, describe_change};
use crate::chat::registers::TypedKey;
use crate::chat::sessions::Sessions;
use crate::chat::state::Refusal;
use crate::node::{Node, Unwritable};
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::event::{Change, EncodedBody, Identity};
use crate::types::id::{AccountId, Mid, RequestId, RoomId, SessionId};
use crate::types::time::{Hlc, Key, Now};
use crate::types::translatable::Text;
use crate::wire::session::ErrorReason;

/// A session's write to a built-in register.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RegisterWrite {
    pub(crate) register: RegisterKey,
    /// The room of the event.
    pub(crate) room: RoomId,
    /// The client's change ID, if it sent one.
    pub(crate) mid: Option<Mid>,
}

impl Sessions {
    /// Remembers the event of a request, so that a retry finds it.
    pub(crate) fn record_change(&mut self, account: AccountId, mid: Mid, key: Key) {
        self.recent.mids.record(Identity::of_change(account, mid), key, || 0);
    }
}

impl Chat {
    /// Checks that this server accepts writes.
    pub(crate) fn check_writable(node: &Node, request: RequestId) -> Result<(), RequestRejection> {
        node.writable().map_err(|error| match error {
            Unwritable::Clock => {
                let reason = text!(
                    "server-clock-off",
                    "this server's clock is off, so it is not accepting writes"
                );
                refusal(request, ErrorReason::ClockSkew, reason)
            }
            Unwritable::Forked => {
                let reason = text!(
                    "server-cloned",
                    "this server is running twice (its machine was cloned), so it is not accepting writes"
                );
                refusal(request, ErrorReason::NotReady, reason)
            }
            Unwritable::Leaving => {
                let reason = text!("server-leaving", "this server is leaving the cluster");
                refusal(request, ErrorReason::NotReady, reason)
            }
            Unwritable::Disk(reason) => {
                let reason = text!("server-disk-unwritable", "{reason}", reason);
                refusal(request, ErrorReason::Storage, reason)
            }
            Unwritable::Behind => busy(request, "the disk can't keep up", BUSY_MS),
        })
    }

    /// Writes a register for a session, with the client's change ID if there is one. Its next
    /// responses wait until the write is on disk.
    pub(crate) fn write(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        write: RegisterWrite,
        body: impl Into<EncodedBody>,
    ) -> Result<(), Refusal> {
        let RegisterWrite { register, room, mid } = write;
        Self::check_writable(node, RequestId(0))?;
        let Some(session) = self.sessions.all.get(&id) else { return Ok(()) };
        let account = session.account;
        let seen = session.causal.seen;
        let change_id = mid.unwrap_or_else(|| Mid::at(now.wall_ms, node.rng.bits128()));
        let body: EncodedBody = body.into();

        let identity = Identity { room, account, mid: change_id };
        let key = self
            .append_write(node, now, seen, register, identity, body)
            .map_err(|error| (ErrorReason::Invalid, error))?;
        if mid.is_some() {
            self.sessions.record_change(account, change_id, key);
        }
        self.sessions.await_own(id, key);
        Ok(())
    }

    /// Writes a feature's register as this account, with the client's change ID if there is one,
    /// ordered after what was seen. All feature changes go through here, and none before all
    /// servers support the feature.
    pub(crate) fn write_change<V: Serialize>(
        &mut self,
        node: &mut Node,
        now: Now,
        author: Author,
        register: TypedKey<V>,
        value: &V,
    ) -> Result<Key, Refusal> {
        self.append_change(node, now, author, register.room(), register.change(value), None)
    }

    /// Appends a feature's change, preceded by its audit record if it has one. If a request causes
    /// the change, `filter` is that request's audit filter.
    pub(crate) fn append_change(
        &mut self,
        node: &mut Node,
        now: Now,
        author: Author,
        room: RoomId,
        change: Change,
        filter: Option<&mut AuditFilter>,
    ) -> Result<Key, Refusal> {
        let Author { account, mid, seen } = author;
        let change_id = mid.unwrap_or_else(|| Mid::at(now.wall_ms, node.rng.bits128()));
        Self::check_writable(node, RequestId(0))?;

        let register = RegisterKey::Feature(change.feature, room, change.about);
        let change = Change { nick: self.nick_of(account), ..change };
        let mut record = describe_change(&self.state, account, room, &change);
        if let Some(filter) = filter {
            record = record.and_then(|record| filter.pass(record));
        }
        if let Some(record) = record {
            record.write(&self.state, node, now, mid, seen);
        }

        let identity = Identity { room, account, mid: change_id };
        let body = EncodedBody(Change::KIND, change.encode());
        let key = node
            .check_feature(change.feature)
            .and_then(|()| self.append_write(node, now, seen, register, identity, body))
            .map_err(|error| (ErrorReason::Forbidden, error))?;
        self.sessions.record_change(account, change_id, key);
        Ok(key)
    }

    /// Appends a write that supersedes the register's current value, even if that is dated in the
    /// future.
    pub(crate) fn append_write(
        &self,
        node: &mut Node,
        now: Now,
        seen: Hlc,
        register: RegisterKey,
        identity: Identity,
        body: EncodedBody,
    ) -> Result<Key, Text> {
        let about = (identity.room, identity.account, identity.mid);
        let EncodedBody(kind, bytes) = body;
        if let Ok(seen) = self.min_timestamp(node, now, seen, register) {
            return node.append_kind(now, seen, about, (kind, bytes));
        }

        // The current value is too far ahead for this server's clock to follow. Write the event as
        // usual, and then a copy that is dated to override that value.
        let key = node.append_kind(now, seen, about, (kind, bytes.clone()))?;
        let winner = self.state.winner(&register).unwrap_or(key);
        node.append_override(now, winner.hlc, identity, EncodedBody(kind, bytes));
        Ok(key)
    }

    /// The timestamp that a write to this register must exceed: both what the writer has seen and
    /// the current value, which this server's clock may not have reached.
    pub(crate) fn min_timestamp(
        &self,
        node: &Node,
        now: Now,
        seen: Hlc,
        register: RegisterKey,
    ) -> Result<Hlc, Refusal> {
        let Some(winner) = self.state.winner(&register) else { return Ok(seen) };
        if !node.clock.is_within_skew(now, winner.hlc) {
            let reason = text!(
                "value-from-future",
                "the current value was written by a clock that is far ahead; try again later"
            );
            return Err((ErrorReason::ClockSkew, reason));
        }

        // The clock ignores a timestamp that is too far ahead. If `seen` is one, returning it would
        // make the clock miss the winner's timestamp too.
        let seen = if node.clock.is_within_skew(now, seen) { seen } else { Hlc::default() };
        Ok(seen.max(winner.hlc))
    }
}
