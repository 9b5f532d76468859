//! Counts the traffic between servers, by kind of frame.

use chatty_core::wire::frame::Frame;
use serde::{Deserialize, Serialize};

/// Frames and their bytes, counted once for each link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Tally {
    /// Frames.
    pub frames: u64,
    /// Bytes, including the length and kind.
    pub bytes: u64,
}

/// The traffic counters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Traffic {
    /// Events sent.
    pub said: u64,
    /// Copies of events pushed.
    pub copies: u64,
    /// Copies of events sent on request.
    pub repairs: u64,
    /// Prefixes announced.
    pub haves: u64,
    /// `Events`.
    pub events: Tally,
    /// `Have`.
    pub have: Tally,
    /// `Digest` and `Vector`: the link checks, which run regardless of the load.
    pub vectors: Tally,
    /// `Want`.
    pub wants: Tally,
    /// `Range`.
    pub ranges: Tally,
    /// `Prune`.
    pub prunes: Tally,
    /// All frames.
    pub all: Tally,
}

impl Traffic {
    /// Counts a frame of `bytes` bytes that is sent over `links` links.
    pub(super) fn count(&mut self, frame: &Frame, bytes: usize, links: usize) {
        let links = links as u64;
        let tally = match frame {
            Frame::Events(events) => {
                self.copies += events.events.len() as u64 * links;
                Some(&mut self.events)
            }
            Frame::Range(range) => {
                self.repairs += range.events.len() as u64 * links;
                Some(&mut self.ranges)
            }
            Frame::Have(haves) => {
                self.haves += haves.haves.len() as u64 * links;
                Some(&mut self.have)
            }
            Frame::Digest(_) | Frame::Vector(_) => Some(&mut self.vectors),
            Frame::Want(_) => Some(&mut self.wants),
            Frame::Prune(_) => Some(&mut self.prunes),
            Frame::Hello(_)
            | Frame::Ping(_)
            | Frame::Pong(_)
            | Frame::TimePong(_)
            | Frame::OffsetPong(_)
            | Frame::Carrier(_)
            | Frame::FileRanges(_)
            | Frame::KnownFileRanges(_)
            | Frame::Roster(_)
            | Frame::Mark(_)
            | Frame::Vote(_)
            | Frame::Files(_)
            | Frame::Lagging(_)
            | Frame::Leaving(_)
            | Frame::Load(_)
            | Frame::Words(_)
            | Frame::Settle(_)
            | Frame::Settled(_)
            | Frame::Presence(_)
            | Frame::RolledBack(_)
            | Frame::Forked(_) => None,
        };

        for tally in tally.into_iter().chain([&mut self.all]) {
            tally.frames += links;
            tally.bytes += bytes as u64 * links;
        }
    }
}
