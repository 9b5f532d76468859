//! A session's inbox: the requests that have arrived but have not been executed yet.
//!
//! A session's requests run in order, so a request waits here while an earlier one waits for the
//! disk. `dispatch.rs` fills and drains the inbox. Each inbox is limited in requests and in bytes,
//! and all inboxes of a server also share one limit in bytes.
//!
//! [`RequestState`] holds the inbox, and what else a session remembers from one request to the
//! next.

use std::collections::VecDeque;

use super::disk_reads::ReadPurpose;
use super::rate_limit::TokenBucket;
use crate::chat::sessions::{Sessions, request::size};
use crate::config::Limits;
use crate::node::settle::PeerCheck;
use crate::types::id::{Mid, ReadToken, SessionId};
use crate::types::time::{Key, Time};
use crate::wire::session::Request;

/// A request in an inbox.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Queued {
    pub(crate) request: Request,
    /// The request's size in memory.
    bytes: usize,
    /// The rate-limit tokens that the request has yet to pay.
    pub(crate) cost: u64,
}

/// What the server knew when a session began to read alerts from the disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct AlertLookup {
    /// How far the server's own log was on disk.
    pub(crate) durable_seq: u64,
    /// Whether the index in which the messages to read were found was complete.
    pub(crate) had_whole_index: bool,
}

impl AlertLookup {
    pub(crate) const NONE: Self = Self { durable_seq: 0, had_whole_index: false };
}

/// One session's waiting requests, and what it remembers about earlier ones.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct RequestState {
    /// The requests that wait to be executed, oldest first.
    pub(crate) inbox: VecDeque<Queued>,
    /// The total size of the requests in `inbox`.
    inbox_bytes: usize,
    /// The disk read that the session is waiting for: the read's ID, and what to do with its
    /// result.
    pub(crate) reading: Option<(ReadToken, ReadPurpose)>,
    /// The session's rate limit until it attaches. After that, its account's limit applies.
    pub(crate) rate: TokenBucket,
    /// When the client connected, or last sent a request other than a ping.
    pub(crate) last: Time,
    /// A message that was refused as busy, and the time until which its retry is awaited. Until
    /// then, later messages are not accepted ahead of it.
    pub(crate) awaited: Option<(Mid, Time)>,
    /// The ID of the last change that was looked up on disk to recognize a retry, and the key of
    /// its event if it was found.
    pub(crate) looked_up: Option<(Mid, Option<Key>)>,
    pub(crate) alert_lookup: AlertLookup,
    /// The check on which a webhook's session relies for the state of its alerts.
    pub(crate) peer_check: Option<PeerCheck>,
    /// Whether the first request in `inbox` waits for a timer.
    pub(crate) is_delayed: bool,
}

impl RequestState {
    pub(crate) const fn new(rate: TokenBucket, now: Time) -> Self {
        Self {
            inbox: VecDeque::new(),
            inbox_bytes: 0,
            reading: None,
            rate,
            last: now,
            awaited: None,
            looked_up: None,
            alert_lookup: AlertLookup::NONE,
            peer_check: None,
            is_delayed: false,
        }
    }

    /// Whether the inbox has space for a request of `bytes` bytes. `server_bytes_left` is what
    /// remains of the limit that all inboxes share.
    pub(crate) fn fits(&self, limits: &Limits, bytes: usize, server_bytes_left: usize) -> bool {
        let fits_session = self.inbox.len() < limits.session_requests
            && self.inbox_bytes + bytes <= limits.session_request_bytes;
        // An empty inbox is exempt, so that other sessions can't lock this one out.
        let fits_server = bytes <= server_bytes_left || self.inbox.is_empty();
        fits_session && fits_server
    }

    /// Whether the session has no queued request, no disk read and no retry to wait for.
    pub(crate) fn is_idle(&self, now: Time) -> bool {
        self.inbox.is_empty()
            && self.reading.is_none()
            && self.awaited.is_none_or(|(_, until)| until <= now)
    }

    /// Empties the inbox and abandons the disk read. Returns the bytes that the inbox held.
    fn drop_pending(&mut self) -> usize {
        self.reading = None;
        self.inbox.clear();
        std::mem::take(&mut self.inbox_bytes)
    }

    fn assert_invariants(&self, limits: &Limits) {
        assert!(self.inbox.len() <= limits.session_requests, "inbox over its bound");
        let bytes: usize = self.inbox.iter().map(|queued| queued.bytes).sum();
        assert_eq!(bytes, self.inbox_bytes, "the inbox's bytes are counted");
        assert!(bytes <= limits.session_request_bytes, "inbox over its bytes");
    }
}

impl Sessions {
    /// Appends a request to a session's inbox. The caller must have checked [`RequestState::fits`].
    pub(crate) fn enqueue_request(
        &mut self,
        id: SessionId,
        request: Request,
        bytes: usize,
        cost: u64,
    ) {
        let Some(session) = self.all.get_mut(&id) else { return };
        session.requests.inbox_bytes += bytes;
        self.inbox_bytes += bytes;
        session.requests.inbox.push_back(Queued { request, bytes, cost });
    }

    /// Puts a request back at the front of a session's inbox, so that it is executed again. It is
    /// not charged to the rate limit a second time.
    pub(crate) fn requeue_front(&mut self, id: SessionId, request: Request) {
        let Some(session) = self.all.get_mut(&id) else { return };
        let bytes = size::bytes(&request);
        session.requests.inbox_bytes += bytes;
        self.inbox_bytes += bytes;
        session.requests.inbox.push_front(Queued { request, bytes, cost: 0 });
    }

    /// Removes and returns the first request in a session's inbox.
    pub(crate) fn take_request(&mut self, id: SessionId) -> Option<Queued> {
        let requests = &mut self.all.get_mut(&id)?.requests;
        let queued = requests.inbox.pop_front()?;
        if requests.inbox.is_empty() {
            // An idle session keeps no buffer.
            requests.inbox = VecDeque::new();
        }

        requests.inbox_bytes -= queued.bytes;
        self.inbox_bytes -= queued.bytes;
        Some(queued)
    }

    /// Drops all pending requests of a session.
    pub(crate) fn drop_requests(&mut self, id: SessionId) {
        if let Some(session) = self.all.get_mut(&id) {
            self.inbox_bytes -= session.requests.drop_pending();
        }
    }

    pub(crate) fn assert_inboxes(&self, limits: &Limits) {
        self.all.values().for_each(|session| session.requests.assert_invariants(limits));
        let bytes: usize = self.all.values().map(|session| session.requests.inbox_bytes).sum();
        assert_eq!(bytes, self.inbox_bytes, "all requests that wait are counted");
    }
}
