//! Handles messages that a server rejects: they are retried later, retried under a new ID, or
//! abandoned. `rejection.rs` chooses the method to call for each error code.
//!
//! A message ID begins with the time at which it was made, which the client estimates from a
//! server's clock. If that clock was ahead, another server finds the ID in the future, and rejects
//! the message as *too early*.
//!
//! A message only gets a new ID if no server can have accepted it. Otherwise it could appear twice,
//! because a server that the client has lost may return with the message under its old ID.

use std::time::Duration;

use super::{Outbox, OutboxMessage};
use crate::client::io::Ticket;
use crate::types::id::{Mid, RequestId};
use crate::types::time::Time;

/// The maximum number of abandoned messages whose IDs are remembered.
const GIVEN_UP_MAX: usize = 1024;

/// How long to wait for a fresh reading of the server's clock before a message gets a new ID.
const NEW_ID_DELAY: Duration = Duration::from_millis(100);
/// The retry interval for a message that is too early and must keep its ID.
const EARLY_RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// How long such a message is retried if no server has acknowledged it. If an earlier server did
/// accept it and is still connected, the message reaches the current server well within this time.
const EARLY_RETRY_MAX: Duration = Duration::from_secs(10);

/// An ID older than this is not in any server's future.
const CERTAINLY_PAST_MS: u64 = 60_000;

/// A message that was rejected permanently.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::client) struct RejectedMessage {
    pub(in crate::client) ticket: Ticket,
    /// Whether an earlier server may have accepted it.
    pub(in crate::client) maybe_accepted: bool,
    /// Whether an earlier server has reported the message as stored.
    pub(in crate::client) was_stored: bool,
}

impl Outbox {
    /// Handles a temporary rejection: queues the message again, and pauses all sending until
    /// `retry_at`. Returns `false`, and does nothing, if `request` did not send a message.
    pub(in crate::client) fn busy(&mut self, request: RequestId, retry_at: Time) -> bool {
        let Some(mid) = self.in_flight.remove(&request) else { return false };
        if self.retained.contains_key(&mid) {
            self.unsent.insert(mid);
        }

        // The other messages in flight will be rejected too. Only the first rejection, which starts
        // the pause, halves the number of messages that may be in flight.
        if self.paused_until.is_none() {
            self.window = (self.window / 2).max(1);
        }
        self.pause_until(retry_at);
        true
    }

    /// Pauses all sending until `end`, unless it is already paused for longer.
    fn pause_until(&mut self, end: Time) {
        self.paused_until = Some(self.paused_until.map_or(end, |current| current.max(end)));
    }

    /// Like [`Self::busy`], for when no server accepts writes. The retry sends the first message
    /// alone, since later ones could otherwise be accepted ahead of it.
    pub(in crate::client) fn hold(&mut self, request: RequestId, retry_at: Time) {
        self.busy(request, retry_at);
        self.window = 1;
    }

    /// Handles a message that was rejected as too early. The client also calls this if the server
    /// doesn't know the message's room yet. Returns the message's ticket if it is now abandoned,
    /// and `None` if it will be retried.
    ///
    /// If no server can have accepted the message, it gets a new ID. Otherwise it is retried under
    /// its old ID, until that is no longer in the future or the message has reached this server by
    /// replication. After [`EARLY_RETRY_MAX`], an unacknowledged message is abandoned with its
    /// outcome unknown.
    pub(in crate::client) fn too_early(&mut self, now: Time, request: RequestId) -> Option<Ticket> {
        let mid = self.in_flight.remove(&request)?;
        let message = self.retained.get_mut(&mid)?;
        let is_stored = message.reached_level.is_some();
        if !is_stored && !message.maybe_accepted {
            self.return_to_drafts(now, mid);
            return None;
        }

        let early_since = *message.early_since.get_or_insert(now);
        if !is_stored && now.since(early_since) > EARLY_RETRY_MAX {
            self.unanswered -= 1;
            let message = self.remove(mid)?;
            self.remember_given_up(mid, &message);
            return Some(message.ticket);
        }

        self.postponed.insert(mid, now + EARLY_RETRY_INTERVAL);
        None
    }

    /// Takes an unacknowledged message's ID away, so that it gets a new one after a short pause.
    /// The message returns to the drafts, in its place in submission order.
    fn return_to_drafts(&mut self, now: Time, mid: Mid) {
        let Some(message) = self.retained.remove(&mid) else { return };
        self.unanswered -= 1;

        let position = self.drafts.partition_point(|draft| draft.nth < message.nth);
        self.drafts.insert(position, message);
        self.pause_until(now + NEW_ID_DELAY);
    }

    /// Whether any server has, or may have, accepted the message that `request` sent.
    pub(in crate::client) fn may_be_accepted(&self, request: RequestId) -> bool {
        let message = self.in_flight.get(&request).and_then(|mid| self.retained.get(mid));
        message.is_some_and(|message| message.maybe_accepted || message.reached_level.is_some())
    }

    /// Whether `request` resent a message that an earlier server may have accepted, and whose ID is
    /// far older than the servers' time `clock_ms`.
    ///
    /// If a server rejects such an ID, the message is not too early but behind the retention
    /// cutoff. A cutoff never moves back, so retrying is pointless.
    pub(in crate::client) fn is_past(&self, request: RequestId, clock_ms: u64) -> bool {
        let Some(mid) = self.in_flight.get(&request) else { return false };
        let maybe_accepted = self.retained.get(mid).is_some_and(|message| message.maybe_accepted);
        maybe_accepted && mid.unix_ms().saturating_add(CERTAINLY_PAST_MS) < clock_ms
    }

    /// Abandons the message that `request` sent, after a permanent rejection, and returns it.
    pub(in crate::client) fn refused(&mut self, request: RequestId) -> Option<RejectedMessage> {
        let mid = self.in_flight.remove(&request)?;
        self.abandon(mid)
    }

    /// Removes a message that will not be sent again.
    pub(in crate::client) fn abandon(&mut self, mid: Mid) -> Option<RejectedMessage> {
        let mut message = self.remove(mid)?;
        let was_stored = message.reached_level.is_some();
        if !was_stored {
            self.unanswered -= 1;
        }

        message.maybe_accepted |= was_stored;
        self.remember_given_up(mid, &message);
        Some(RejectedMessage {
            ticket: message.ticket,
            maybe_accepted: message.maybe_accepted,
            was_stored,
        })
    }

    /// Remembers the ID of an abandoned message that a server may have accepted. The application
    /// can then recognise the message if it appears after all.
    fn remember_given_up(&mut self, mid: Mid, message: &OutboxMessage) {
        if !message.maybe_accepted {
            return;
        }
        if self.given_up.len() >= GIVEN_UP_MAX {
            self.given_up.pop_first();
        }
        self.given_up.insert(message.ticket, mid);
    }

    /// The ID of an abandoned message, if a server may have accepted it.
    pub(in crate::client) fn given_up(&self, ticket: Ticket) -> Option<Mid> {
        self.given_up.get(&ticket).copied()
    }
}
