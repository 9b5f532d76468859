//! The broadcast layer's state of a link to another server, which is called the *peer*.
//!
//! A [`Link`] records what the peer is known to hold, what this server has yet to *announce* to the
//! peer as durable (with a `Have` frame), and how fast and healthy the connection is. It lasts as
//! long as the connection. The other files of the broadcast layer update its fields directly.
//!
//! A link is *slow* if it leads to another site, or if its responses take long. A slow link gets
//! more time to deliver requested events, because asking again would waste its bandwidth. Of the
//! links between two sites, only the *carrier* normally carries events. The others are *spares*.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use super::claims::Claims;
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
    /// The server at the other end.
    pub(super) peer: Peer,
    /// Whether the link stays within this site, or leads to another.
    pub(super) kind: LinkKind,
    /// Whether the link is the carrier between two sites.
    pub(super) is_carrier: bool,
    /// How long a response may take if no packet is lost.
    pub(super) response_time: Duration,
    /// The time until which requested events may still be on their way. Only slow links set it.
    pub(super) busy_until: Time,
    /// The events that the peer holds, durably or not, according to what it has announced and sent.
    pub(super) claims: Claims,
    /// The logs of which more events have become durable here since the last announcement to the
    /// peer.
    pub(super) unannounced: BTreeSet<Log>,
    /// The deadline for announcing the logs in `unannounced`.
    pub(super) announce_at: Option<Time>,
    /// From this time on, that announcement is sent early if another frame goes to the peer anyway.
    pub(super) piggyback_from: Time,
    /// The deadline for announcing the peer's own log. The peer needs this acknowledgement to
    /// answer its clients.
    pub(super) ack_at: Option<Time>,
    /// Logs that the peer has asked us to push (*grafted*, in Plumtree's terms), but that are not
    /// known here yet.
    pub(super) early_grafts: BTreeSet<Log>,
    /// Whether the peer has ever sent `Lagging`, which says that it dropped its send queue for this
    /// link and stopped pushing.
    pub(super) lagged: bool,
    /// Whether a frame is sent, or must be sent, to the peer in this tick. An announcement can
    /// travel with it.
    pub(super) touched: bool,
    /// The bytes of pushed events that have not been written to the network yet.
    pub(super) live_queued: usize,
    /// The peer's requests for events.
    pub(super) serving: ServeQueue,
    /// Whether the peer has stopped responding. Such a peer is the last to be asked for missing
    /// events.
    pub(super) suspect: bool,
    /// The round-trip time. Nearer peers are asked for missing events first.
    pub(super) rtt_micros: u64,
    /// Whether the peer has announced everything that it holds.
    pub(super) has_announced: bool,
    /// Whether this server has told the peer that the peer's disk holds less than it once
    /// announced.
    pub(super) accused: bool,
    /// The hash in the last `Digest` sent to the peer, and this disk's vector at that time. If the
    /// peer sends the same hash, its disk holds that vector.
    pub(super) pending_digest: Option<(u64, Arc<Vector>)>,
    /// This disk's vector when the hashes of its ranges were sent, until the peer has answered.
    pub(super) pending_ranges: Option<Arc<Vector>>,
    /// When to send those hashes again, because the peer has deferred its answer.
    pub(super) ask_again_at: Option<Time>,
    /// Whether the peer has learned this disk's full vector over this link.
    pub(super) knows_vector: bool,
    /// The part of the peer's full vector that has arrived so far. A long vector takes several
    /// frames.
    pub(super) vector: BTreeMap<Log, u64>,
    /// What the peer still has to confirm. Only links that lose frames silently use this (see
    /// `lossy.rs`).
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

    /// How long a frame of events may take to arrive. This is zero for a fast link, where repeating
    /// a request costs little.
    pub(super) fn frame_time(&self) -> Duration {
        if self.is_remote() {
            FRAME_TIME_MAX
        } else if self.response_time >= SLOW_FROM {
            (self.response_time * RESPONSE_TIMES_PER_FRAME).min(FRAME_TIME_MAX)
        } else {
            Duration::ZERO
        }
    }

    /// Whether the link is slow, so that its frames of events get extra time to arrive.
    pub(super) fn is_slow(&self) -> bool {
        !self.frame_time().is_zero()
    }

    /// Gives a slow link the time for one more frame. Call this when events are requested from it,
    /// and when they arrive.
    pub(super) fn expect_frame(&mut self, now: Time) {
        if self.is_slow() {
            self.busy_until = now + self.frame_time();
        }
    }

    /// Whether the log is the peer's own, which means that the peer is its author.
    pub(super) fn is_own(&self, log: Log) -> bool {
        self.peer.origin == log.origin
    }

    /// How many events of a log the peer is known to hold.
    pub(super) fn has(&self, log: Log) -> u64 {
        self.claims.upto(log)
    }
}
