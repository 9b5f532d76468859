//! The state of a link to another server, including what that server is known to hold.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[cfg(any(test, feature = "models"))]
use super::lossy::Confirmation;
use super::serve::ServeQueue;
use crate::io::Peer;
use crate::types::id::Log;
use crate::types::time::Time;
use crate::types::vector::Vector;

/// One link to another server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Link {
    pub(super) peer: Peer,
    /// What the peer holds, durably or not, according to its announcements and pushes.
    pub(super) has: BTreeMap<Log, u64>,
    /// Logs whose durable prefix has grown since the last announcement.
    pub(super) unannounced: BTreeSet<Log>,
    /// The deadline for announcing them.
    pub(super) announce_at: Option<Time>,
    /// From when they are piggybacked on any other frame to the peer.
    pub(super) piggyback_from: Time,
    /// The deadline for acknowledging the peer's own log, which it needs to answer its clients.
    pub(super) ack_at: Option<Time>,
    /// Logs that the peer wants pushed but that are not known here yet.
    pub(super) early_grafts: BTreeSet<Log>,
    /// Whether the peer has ever dropped its queue for us.
    pub(super) lagged: bool,
    /// Whether a frame is sent, or must be sent, to the peer in this tick.
    pub(super) touched: bool,
    /// Bytes of live frames that are still queued.
    pub(super) live_queued: usize,
    pub(super) serving: ServeQueue,
    /// Whether the peer is silent. Repair asks the nearest peers first and silent ones last.
    pub(super) suspect: bool,
    pub(super) rtt_micros: u64,
    /// Whether the peer has announced everything that it holds.
    pub(super) has_announced: bool,
    /// Whether the peer was told that its disk holds less than it announced.
    pub(super) accused: bool,
    /// The last digest sent to the peer, and the vector that it summarizes.
    pub(super) pending_digest: Option<(u64, Arc<Vector>)>,
    /// The parts of the peer's full vector received so far.
    pub(super) vector: BTreeMap<Log, u64>,
    /// What the peer still has to confirm, if links are lossy.
    #[cfg(any(test, feature = "models"))]
    pub(super) proof: Confirmation,
}

impl Link {
    /// Whether the peer is the origin of the log.
    pub(super) fn is_own(&self, log: Log) -> bool {
        self.peer.origin == log.origin
    }

    pub(super) fn has(&self, log: Log) -> u64 {
        self.has.get(&log).copied().unwrap_or(0)
    }

    pub(super) fn raise_has(&mut self, log: Log, upto: u64) {
        let has = self.has.entry(log).or_insert(0);
        *has = upto.max(*has);
    }
}
