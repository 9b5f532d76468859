//! A session's causal past: what it wrote here and what it saw elsewhere. Its next writes and
//! responses are ordered after that.

use std::sync::Arc;

use super::Sessions;
use crate::types::id::{EventId, SessionId};
use crate::types::time::{Hlc, Key};
use crate::types::vector::Vector;

/// The events that a session's next writes and responses must follow.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Past {
    /// The sequence number of this session's newest event in this server's log.
    pub(super) barrier: u64,
    /// An event of this session that the other servers must receive before it gets further
    /// responses.
    pub(super) settling: Option<EventId>,
    /// The timestamp that its events must exceed, from what it saw elsewhere.
    pub(super) seen: Hlc,
    /// What it saw elsewhere that this server lacked when it attached.
    pub(super) lacked: Vector,
    /// What its newest token covers.
    pub(super) told: Arc<Vector>,
    /// The clock time sent in its welcome, in Unix milliseconds.
    pub(super) welcomed_ms: u64,
}

impl Sessions {
    /// The timestamp that a session's events must exceed.
    pub(super) fn seen(&self, id: SessionId) -> Hlc {
        self.all.get(&id).map_or_else(Hlc::default, |session| session.past.seen)
    }

    /// Holds a session's next responses until this event is on disk.
    pub(super) fn await_own(&mut self, id: SessionId, key: Key) {
        if let Some(session) = self.all.get_mut(&id) {
            session.past.barrier = key.seq;
        }
    }
}
