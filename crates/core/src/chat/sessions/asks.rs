//! Each session's queue of waiting requests, and its idle time.

use std::collections::VecDeque;

use super::rate::Bucket;
use super::reads::Reading;
use super::{Sessions, size};
use crate::config::Limits;
use crate::types::id::{Mid, ReadToken, SessionId};
use crate::types::time::{Key, Time};
use crate::wire::session::Request;

/// A queued request.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Queued {
    pub(super) request: Request,
    bytes: usize,
    /// The rate-limit cost that it has yet to pay.
    pub(super) cost: u64,
}

/// The request state of one session.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Asks {
    /// Requests queued behind one that is waiting for the disk.
    pub(super) inbox: VecDeque<Queued>,
    /// Their bytes in memory.
    inbox_bytes: usize,
    pub(super) reading: Option<(ReadToken, Reading)>,
    /// Its rate limit until it has an account, whose limit then applies.
    pub(super) rate: Bucket,
    /// When it connected or last sent a request other than a ping.
    pub(super) last: Time,
    /// A message that was refused as busy. Later messages are not accepted ahead of it until this
    /// time.
    pub(super) awaited: Option<(Mid, Time)>,
    /// The change last looked up on disk, and its key if it was found.
    pub(super) looked_up: Option<(Mid, Option<Key>)>,
}

impl Asks {
    pub(super) const fn new(rate: Bucket, now: Time) -> Self {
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
    pub(super) fn fits(&self, limits: &Limits, bytes: usize, left: usize) -> bool {
        self.inbox.len() < limits.session_requests
            && self.inbox_bytes + bytes <= limits.session_request_bytes
            && (bytes <= left || self.inbox.is_empty())
    }

    /// Whether it has no request in progress.
    pub(super) fn is_quiet(&self, now: Time) -> bool {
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
    pub(super) fn ask_later(&mut self, id: SessionId, request: Request, bytes: usize, cost: u64) {
        let Some(session) = self.all.get_mut(&id) else { return };
        session.asks.inbox_bytes += bytes;
        self.inbox_bytes += bytes;
        session.asks.inbox.push_back(Queued { request, bytes, cost });
    }

    /// Puts a request that has already paid at the front of a session's queue.
    pub(super) fn go_on_with(&mut self, id: SessionId, request: Request) {
        let Some(session) = self.all.get_mut(&id) else { return };
        let bytes = size::bytes(&request);
        session.asks.inbox_bytes += bytes;
        self.inbox_bytes += bytes;
        session.asks.inbox.push_front(Queued { request, bytes, cost: 0 });
    }

    /// The next request of a session.
    pub(super) fn take_request(&mut self, id: SessionId) -> Option<Queued> {
        let asks = &mut self.all.get_mut(&id)?.asks;
        let queued = asks.inbox.pop_front()?;
        asks.inbox_bytes -= queued.bytes;
        self.inbox_bytes -= queued.bytes;
        Some(queued)
    }

    /// Drops all pending requests of a session.
    pub(super) fn forget_asked(&mut self, id: SessionId) {
        if let Some(session) = self.all.get_mut(&id) {
            self.inbox_bytes -= session.asks.forget();
        }
    }

    pub(super) fn assert_asked(&self, limits: &Limits) {
        self.all.values().for_each(|session| session.asks.assert_invariants(limits));
        let bytes: usize = self.all.values().map(|session| session.asks.inbox_bytes).sum();
        assert_eq!(bytes, self.inbox_bytes, "all requests that wait are counted");
    }
}
