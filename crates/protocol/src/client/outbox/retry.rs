//! Handles messages that a server rejects: they are retried later, retried under a new id, or
//! abandoned.
//!
//! If no server can have accepted a message, its id may be regenerated. Otherwise the id is kept as
//! long as a server may come back with it.

use std::time::Duration;

use super::{Outbox, OutboxMessage};
use crate::client::io::Ticket;
use crate::types::id::{Mid, RequestId};
use crate::types::time::Time;

/// The maximum number of abandoned messages whose ids are remembered.
const GIVEN_UP_MAX: usize = 1024;

/// How long to wait for a fresh reading of the server's clock before regenerating an id.
const REMAKE_WAIT: Duration = Duration::from_millis(100);
/// The retry interval for a message whose id is in a server's future.
const EARLY_RETRY: Duration = Duration::from_millis(500);
/// How long such a message is retried. This is longer than connected servers need to exchange it.
const EARLY_MAX: Duration = Duration::from_secs(10);

/// An id older than this is not in any server's future.
const PAST_MS: u64 = 60_000;

/// A message that was rejected permanently.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::client) struct RejectedMessage {
    pub(in crate::client) ticket: Ticket,
    /// Whether an earlier server may have accepted it.
    pub(in crate::client) maybe_accepted: bool,
    /// Whether an earlier server has stored it. The application then has its acknowledgement already.
    pub(in crate::client) was_stored: bool,
}

impl Outbox {
    /// Handles a temporary rejection. Returns whether the request was a message.
    pub(in crate::client) fn busy(&mut self, request: RequestId, again: Time) -> bool {
        let Some(mid) = self.in_flight.remove(&request) else { return false };
        if self.retained.contains_key(&mid) {
            self.unsent.insert(mid);
        }

        // The following messages are rejected too, so shrink the window only once.
        if self.paused_until.is_none() {
            self.window = (self.window / 2).max(1);
        }
        self.paused_until = Some(self.paused_until.map_or(again, |until| until.max(again)));
        true
    }

    /// Pauses because no server accepts writes. The retry sends the first message alone, since
    /// later ones could otherwise be accepted ahead of it.
    pub(in crate::client) fn hold(&mut self, request: RequestId, again: Time) {
        self.busy(request, again);
        self.window = 1;
    }

    /// Handles a message whose id is in this server's future because an earlier server's clock was
    /// ahead. If no server can have accepted it, it gets a new id. Otherwise it is retried under
    /// its id until the servers have exchanged it or its time has come. After [`EARLY_MAX`] it is
    /// abandoned, with its outcome still unknown, and its ticket is returned.
    pub(in crate::client) fn too_early(&mut self, now: Time, request: RequestId) -> Option<Ticket> {
        let mid = self.in_flight.remove(&request)?;
        let message = self.retained.get_mut(&mid)?;
        if message.maybe_accepted || message.reached.is_some() {
            let since = *message.early_since.get_or_insert(now);
            if message.reached.is_none() && now.since(since) > EARLY_MAX {
                self.unanswered -= 1;
                let message = self.remove(mid)?;
                self.give_up(mid, &message);
                return Some(message.ticket);
            }
            self.postponed.insert(mid, now + EARLY_RETRY);
        } else if let Some(message) = self.retained.remove(&mid) {
            self.unanswered -= 1;
            let at = self.drafts.partition_point(|draft| draft.nth < message.nth);
            self.drafts.insert(at, message);
            let again = now + REMAKE_WAIT;
            self.paused_until = Some(self.paused_until.map_or(again, |until| until.max(again)));
        }
        None
    }

    /// Whether any server may have accepted the rejected message.
    pub(in crate::client) fn may_be_accepted(&self, request: RequestId) -> bool {
        let message = self.in_flight.get(&request).and_then(|mid| self.retained.get(mid));
        message.is_some_and(|message| message.maybe_accepted || message.reached.is_some())
    }

    /// Whether a message that was rejected for its id's timestamp is far in the past. A retention
    /// cutoff that has passed it never moves back.
    pub(in crate::client) fn is_past(&self, request: RequestId, clock_ms: u64) -> bool {
        let doubtful =
            |mid: &&Mid| self.retained.get(mid).is_some_and(|message| message.maybe_accepted);
        let mid = self.in_flight.get(&request).filter(doubtful);
        mid.is_some_and(|mid| mid.unix_ms().saturating_add(PAST_MS) < clock_ms)
    }

    /// Handles a permanent rejection and returns the affected message.
    pub(in crate::client) fn refused(&mut self, request: RequestId) -> Option<RejectedMessage> {
        let mid = self.in_flight.remove(&request)?;
        self.abandon(mid)
    }

    /// Removes a message that will not be sent again.
    pub(in crate::client) fn abandon(&mut self, mid: Mid) -> Option<RejectedMessage> {
        let mut message = self.remove(mid)?;
        let was_stored = message.reached.is_some();
        if !was_stored {
            self.unanswered -= 1;
        }

        message.maybe_accepted |= was_stored;
        self.give_up(mid, &message);
        Some(RejectedMessage {
            ticket: message.ticket,
            maybe_accepted: message.maybe_accepted,
            was_stored,
        })
    }

    /// Remembers the ID of an abandoned message, if a server may come back with it.
    pub(super) fn give_up(&mut self, mid: Mid, message: &OutboxMessage) {
        if !message.maybe_accepted {
            return;
        }
        if self.given_up.len() >= GIVEN_UP_MAX {
            self.given_up.pop_first();
        }
        self.given_up.insert(message.ticket, mid);
    }

    /// The id of an abandoned message, if a server may have accepted it.
    pub(in crate::client) fn given_up(&self, ticket: Ticket) -> Option<Mid> {
        self.given_up.get(&ticket).copied()
    }
}
