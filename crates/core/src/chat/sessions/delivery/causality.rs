//! A session's causal past: what it wrote here and what it saw elsewhere. Its next writes and
//! responses are ordered after that.

use std::sync::Arc;

use crate::chat::sessions::Sessions;
use crate::types::id::{EventId, SessionId};
use crate::types::time::{Hlc, Key};
use crate::types::vector::Vector;

/// The events that a session's next writes and responses must follow.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct CausalPast {
    /// The sequence number of this session's newest event in this server's log.
    pub(crate) barrier: u64,
    /// An event of this session that the other servers must receive before it gets further
    /// responses.
    pub(crate) settling: Option<EventId>,
    /// The timestamp that its events must exceed, from what it saw elsewhere.
    pub(crate) seen: Hlc,
    /// What it saw elsewhere that this server lacked when it attached.
    pub(crate) lacked: Vector,
    /// What its newest token covers.
    pub(crate) token_vector: Arc<Vector>,
    /// The clock time sent in its welcome, in Unix milliseconds.
    pub(crate) welcomed_ms: u64,
}

impl Sessions {
    /// The timestamp that a session's events must exceed.
    pub(crate) fn seen(&self, id: SessionId) -> Hlc {
        self.all.get(&id).map_or_else(Hlc::default, |session| session.causal.seen)
    }

    /// Holds a session's next responses until this event is on disk.
    pub(crate) fn await_own(&mut self, id: SessionId, key: Key) {
        if let Some(session) = self.all.get_mut(&id) {
            session.causal.barrier = key.seq;
        }
    }
}
