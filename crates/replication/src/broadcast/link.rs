//! The state of a link to another server, including what that server is known to hold.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

#[cfg(any(test, feature = "models"))]
use super::lossy::Confirmation;
use super::serve::ServeQueue;
use crate::config::LinkKind;
use crate::io::Peer;
use chatty_protocol::types::id::Log;
use chatty_protocol::types::time::Time;
use chatty_protocol::types::vector::Vector;

/// A link is slow if its responses take at least this long.
const SLOW_FROM: Duration = Duration::from_millis(250);
/// On a slow link, one frame of events may take this many response times to arrive.
const RESPONSE_TIMES_PER_FRAME: u32 = 16;
/// The longest that one frame of events may take to arrive.
const FRAME_TIME_MAX: Duration = Duration::from_secs(30);

/// One link to another server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Link {
    pub(super) peer: Peer,
    pub(super) kind: LinkKind,
    /// Whether it is the link that carries events between two sites.
    pub(super) is_carrier: bool,
    /// How long a response may take if no packet is lost.
    pub(super) response_time: Duration,
    /// Until when requested events may still be on their way, if the link is slow.
    pub(super) busy_until: Time,
    /// What the peer holds, durably or not, according to its announcements and pushes.
    pub(super) has: BTreeMap<Log, u64>,
    /// Logs whose durable prefix has grown since the last announcement.
    pub(super) unannounced: BTreeSet<Log>,
    /// The deadline for announcing the logs in `unannounced`.
    pub(super) announce_at: Option<Time>,
    /// From this time on, that announcement is sent early if another frame goes to the peer anyway.
    pub(super) piggyback_from: Time,
    /// The deadline for acknowledging the peer's own log, which it needs to answer its clients.
    pub(super) ack_at: Option<Time>,
    /// Logs that the peer has asked us to push (*grafted*, in Plumtree's terms), but that are not known here yet.
    pub(super) early_grafts: BTreeSet<Log>,
    /// Whether the peer has ever dropped its queue for us.
    pub(super) lagged: bool,
    /// Whether a frame is sent, or must be sent, to the peer in this tick. An announcement can travel with it.
    pub(super) touched: bool,
    /// The bytes of pushed events that have not been written to the network yet.
    pub(super) live_queued: usize,
    /// The peer's requests for events.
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
    /// Whether the link leads to another site.
    pub(super) fn is_remote(&self) -> bool {
        self.kind != LinkKind::Local
    }

    /// Whether the link leads to another site, but is not the one that carries events there.
    pub(super) fn is_spare(&self) -> bool {
        self.is_remote() && !self.is_carrier
    }

    /// How long a frame of events may take to arrive. This is zero for a fast link, where repeating a request costs
    /// little.
    pub(super) fn frame_time(&self) -> Duration {
        match self.response_time {
            _ if self.is_remote() => FRAME_TIME_MAX,
            time if time >= SLOW_FROM => (time * RESPONSE_TIMES_PER_FRAME).min(FRAME_TIME_MAX),
            _ => Duration::ZERO,
        }
    }

    /// Gives a slow link the time for one more frame. Call this when events are requested from it, and when they arrive.
    pub(super) fn set_busy(&mut self, now: Time) {
        let frame_time = self.frame_time();
        if !frame_time.is_zero() {
            self.busy_until = now + frame_time;
        }
    }

    /// Whether the peer is the origin of the log.
    pub(super) fn is_own(&self, log: Log) -> bool {
        self.peer.origin == log.origin
    }

    /// How many events of a log the peer is known to hold.
    pub(super) fn has(&self, log: Log) -> u64 {
        self.has.get(&log).copied().unwrap_or(0)
    }

    pub(super) fn raise_has(&mut self, log: Log, upto: u64) {
        let has = self.has.entry(log).or_insert(0);
        *has = upto.max(*has);
    }
}
