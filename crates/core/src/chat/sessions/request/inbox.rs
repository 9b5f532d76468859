//! Each session's queue of waiting requests, and its idle time.

use std::collections::VecDeque;

use super::disk_reads::ReadPurpose;
use super::rate_limit::TokenBucket;
use crate::chat::sessions::{Sessions, request::size};
use crate::config::Limits;
use crate::types::id::{Mid, ReadToken, SessionId};
use crate::types::time::{Key, Time};
use crate::wire::session::Request;

/// A queued request.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Queued {
    pub(crate) request: Request,
    bytes: usize,
    /// The rate-limit cost that it has yet to pay.
    pub(crate) cost: u64,
}

/// The request state of one session.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct RequestState {
    /// Requests queued behind one that is waiting for the disk.
    pub(crate) inbox: VecDeque<Queued>,
    /// Their bytes in memory.
    inbox_bytes: usize,
    pub(crate) reading: Option<(ReadToken, ReadPurpose)>,
    /// Its rate limit until it has an account, whose limit then applies.
    pub(crate) rate: TokenBucket,
    /// When it connected or last sent a request other than a ping.
    pub(crate) last: Time,
    /// A message that was refused as busy. Later messages are not accepted ahead of it until this
    /// time.
    pub(crate) awaited: Option<(Mid, Time)>,
    /// The change last looked up on disk, and its key if it was found.
    pub(crate) looked_up: Option<(Mid, Option<Key>)>,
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
        }
    }

    /// Whether a request of this size can be queued, given `left` bytes of the server-wide budget.
    pub(crate) fn fits(&self, limits: &Limits, bytes: usize, left: usize) -> bool {
        self.inbox.len() < limits.session_requests
            && self.inbox_bytes + bytes <= limits.session_request_bytes
            && (bytes <= left || self.inbox.is_empty())
    }

    /// Whether it has no request in progress.
    pub(crate) fn is_idle(&self, now: Time) -> bool {
        self.inbox.is_empty()
            && self.reading.is_none()
            && self.awaited.is_none_or(|(_, until)| until <= now)
    }

    /// Drops all pending requests, and returns their size in bytes.
    fn forget(&mut self) -> usize {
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
    /// Appends a request to a session's queue.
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

    /// Puts a request that has already paid at the front of a session's queue.
    pub(crate) fn requeue_front(&mut self, id: SessionId, request: Request) {
        let Some(session) = self.all.get_mut(&id) else { return };
        let bytes = size::bytes(&request);
        session.requests.inbox_bytes += bytes;
        self.inbox_bytes += bytes;
        session.requests.inbox.push_front(Queued { request, bytes, cost: 0 });
    }

    /// The next request of a session.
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
            self.inbox_bytes -= session.requests.forget();
        }
    }

    pub(crate) fn assert_inboxes(&self, limits: &Limits) {
        self.all.values().for_each(|session| session.requests.assert_invariants(limits));
        let bytes: usize = self.all.values().map(|session| session.requests.inbox_bytes).sum();
        assert_eq!(bytes, self.inbox_bytes, "all requests that wait are counted");
    }
}
