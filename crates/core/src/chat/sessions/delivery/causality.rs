//! A session's *causal past*: the events that its client has written here or seen at other servers.
//!
//! The server keeps it so that the client never sees an effect before its cause. A response waits
//! until the session's earlier writes are on disk. A new event gets a later timestamp than what the
//! client saw elsewhere, so a reply sorts after its question even if this server's clock is behind.

use std::sync::Arc;

use crate::chat::sessions::Sessions;
use crate::types::id::{EventId, RequestId, SessionId};
use crate::types::time::{Hlc, Key};
use crate::types::vector::Vector;

/// The events that a session's next writes and responses must follow.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct CausalPast {
    /// The sequence number of the session's newest event in this server's log, or 0 if it has
    /// written none. Its responses wait until the log is on disk up to here.
    pub(crate) barrier: u64,
    /// An event of the session that the linked servers must receive before the session gets further
    /// responses.
    pub(crate) settling: Option<EventId>,
    /// The last request for which this server asked the linked servers for their newest events.
    pub(crate) catching_up: Option<RequestId>,
    /// The timestamp from the token with which the client attached. The session's events get later
    /// ones.
    pub(crate) seen: Hlc,
    /// The events that the client had seen elsewhere, in those logs in which this server was still
    /// behind when it sent the welcome.
    pub(crate) lacked: Vector,
    /// The events that tokens need not name, because the client's cursor is known to cover them.
    pub(crate) token_vector: Arc<Vector>,
    /// Whether a token has followed the welcome. The first one tells the client that it has caught
    /// up.
    pub(crate) has_token: bool,
    /// The cluster time that the session's welcome reported, in Unix milliseconds.
    pub(crate) welcomed_ms: u64,
}

impl Sessions {
    /// The timestamp that a session's events must exceed.
    pub(crate) fn seen(&self, id: SessionId) -> Hlc {
        self.all.get(&id).map_or_else(Hlc::default, |session| session.causal.seen)
    }

    /// Holds back a session's next responses until the event with this key is on disk. The event
    /// must be the newest that the session has written to this server's log.
    pub(crate) fn await_own(&mut self, id: SessionId, key: Key) {
        if let Some(session) = self.all.get_mut(&id) {
            session.causal.barrier = key.seq;
        }
    }
}
