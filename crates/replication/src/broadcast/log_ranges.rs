//! Learns a peer's full vector without transferring the logs that both disks have alike.
//!
//! A full vector takes about 30 bytes for each log, which in an old cluster is too much for a slow
//! link. So a server with many logs doesn't send a single digest:
//!
//! 1. It splits its logs into ranges, and sends a hash of each range ([`RANGES_EVENT`]).
//! 2. The peer lists the ranges in which its disk has the same hash ([`SAME_RANGES_EVENT`]), and
//!    then sends its vector without them.
//! 3. The server fills in those ranges from what it had hashed, and so has the peer's full vector.
//!
//! A site that lacks many logs would get that long list over each of its links, which share one slow
//! connection. So only the carrier sends it. The spare links answer [`ASK_LATER_EVENT`] until the
//! site has caught up.
//!
//! All these messages are ephemeral events. Unlike others, they travel on the control stream, so that
//! they stay in order with the vector.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{AccountId, LinkId, Log, RoomId};
use chatty_protocol::types::to_bytes;
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::frame::{Digest, EphemeralBatch, Have, RawEphemeral};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::repair::Announcement;
use super::{Broadcast, Frame, Now};

/// The number of the ephemeral event that has a list of [`LogRange`]s.
const RANGES_EVENT: u16 = 40;
/// The number of its answer, which says for each range whether the peer has the same hash.
const SAME_RANGES_EVENT: u16 = 41;
/// The number of the answer that the peer should send its ranges again later.
const ASK_LATER_EVENT: u16 = 42;
/// The number of the event with a list of [`Have`]s that belong to the `Vector` that follows.
const VECTOR_PART_EVENT: u16 = 43;
/// The first minor version that knows these events.
const RANGES_FROM: u16 = 8;

/// With more logs than this on its disk, a server compares ranges instead of a single digest.
const FEW_LOGS_MAX: usize = 256;
/// The number of logs in a range. Each range costs about as many bytes as a log in a vector.
const LOGS_PER_RANGE: usize = 128;

/// How long to wait before asking again for a vector that a peer has deferred.
const ASK_AGAIN_AFTER: Duration = Duration::from_secs(5);
/// Likewise, on the carrier.
const CARRIER_ASKS_AFTER: Duration = Duration::from_millis(100);

/// A summary of what a disk has of the logs in a range, which begins after the previous range.
#[derive(Serialize, Deserialize)]
struct LogRange {
    last: Log,
    /// The [`Digest`] of the logs in the range.
    hash: u64,
}

/// What an [`ASK_LATER_EVENT`] answers.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
enum Question {
    Digest,
    Ranges,
}

impl Broadcast {
    /// Whether a batch of ephemeral events is for this layer, and not for the chat.
    #[doc(hidden)]
    pub fn handles(batch: &EphemeralBatch) -> bool {
        matches!(batch.words[..], [RawEphemeral { number: RANGES_EVENT..=VECTOR_PART_EVENT, .. }])
    }

    /// Handles a batch that is for this layer, and ignores any other. An error is a protocol
    /// violation by the peer.
    pub(super) fn on_ephemeral(
        &mut self,
        now: Now,
        link: LinkId,
        batch: &EphemeralBatch,
    ) -> Result<(), String> {
        let [event] = &batch.words[..] else { return Ok(()) };
        match event.number {
            RANGES_EVENT => self.on_log_ranges(link, &decode::<Vec<LogRange>>(event)?),
            SAME_RANGES_EVENT => self.on_same_log_ranges(link, &decode::<Vec<bool>>(event)?)?,
            ASK_LATER_EVENT => self.on_ask_later(now, link, decode(event)?),
            VECTOR_PART_EVENT => {
                self.on_haves(now, link, &decode::<Vec<Have>>(event)?, Announcement::Partial)?;
            }
            _ => {}
        }
        Ok(())
    }

    fn send_ephemeral(&mut self, link: LinkId, number: u16, what: Vec<u8>) {
        let event = RawEphemeral { account: AccountId::new(0), room: RoomId::new(0), number, what };
        self.send_control(link, Frame::Words(EphemeralBatch { words: vec![event] }));
    }

    fn supports_ranges(&self, link: LinkId) -> bool {
        self.links.get(&link).is_some_and(|link| link.peer.minor >= RANGES_FROM)
    }

    /// Whether to compare this disk with a peer's by ranges.
    pub(super) fn compares_ranges(&self, link: LinkId) -> bool {
        self.supports_ranges(link) && self.durable.len() > FEW_LOGS_MAX
    }

    /// Whether a peer that has at most `peer_logs` logs would get a long vector over a spare link.
    fn defers_vector(&self, link: LinkId, peer_logs: usize) -> bool {
        let is_long = self.durable.len() > peer_logs + FEW_LOGS_MAX;
        is_long && self.is_spare(link) && self.supports_ranges(link)
    }

    /// Answers a digest that differs from this disk's.
    pub(super) fn answer_digest(&mut self, link: LinkId) {
        // A peer with more logs would have sent ranges.
        if self.defers_vector(link, FEW_LOGS_MAX) {
            self.send_ephemeral(link, ASK_LATER_EVENT, to_bytes(&Question::Digest));
        } else {
            self.send_vector(link);
        }
    }

    fn on_ask_later(&mut self, now: Now, id: LinkId, deferred: Question) {
        let Some(link) = self.links.get_mut(&id) else { return };
        if deferred == Question::Ranges {
            link.pending_ranges = None;
        }

        // The peer may just not have known yet that this link is the carrier.
        let delay = if link.is_carrier { CARRIER_ASKS_AFTER } else { ASK_AGAIN_AFTER };
        link.ask_again_at = Some(now.time + delay);
    }

    /// Asks again for the vectors that peers have deferred, unless they would defer them again.
    pub(super) fn ask_again(&mut self, now: Now) {
        let mut due = Vec::new();
        for (id, link) in &mut self.links {
            if link.ask_again_at.take_if(|at| *at <= now.time).is_none() {
                continue;
            }
            if link.is_carrier || self.backlog.is_empty() {
                due.push(*id);
            } else {
                link.ask_again_at = Some(now.time + ASK_AGAIN_AFTER);
            }
        }

        for link in due {
            self.send_log_ranges(link);
        }
    }

    /// Sends all but the end of a long vector in small parts, and returns the rest. A slow link
    /// would take so long over a full frame that the peer would take it for dead.
    pub(super) fn send_vector_parts<'a>(&mut self, link: LinkId, haves: &'a [Have]) -> &'a [Have] {
        let mut rest = haves;
        while rest.len() > LOGS_PER_RANGE && self.supports_ranges(link) {
            let (part, later) = rest.split_at(LOGS_PER_RANGE);
            self.send_ephemeral(link, VECTOR_PART_EVENT, to_bytes(&part));
            rest = later;
        }
        rest
    }

    /// Makes sure that a peer knows everything that is on this disk, before a frame that follows.
    /// Returns `false`, and sends nothing, if that has to wait.
    pub(crate) fn disclose_disk(&mut self, id: LinkId) -> bool {
        if self.withholds_vector(id) {
            return false;
        }
        if !self.compares_ranges(id) {
            self.send_vector(id);
            return true;
        }

        // The peer asks for the vector by itself. After that, announcements keep it current.
        let Some(link) = self.links.get_mut(&id).filter(|link| link.knows_vector) else {
            return false;
        };
        let grown = std::mem::take(&mut link.unannounced);
        self.send_haves(id, grown);
        true
    }

    /// Sends the hashes of all ranges, unless the peer has yet to answer the previous ones.
    pub(super) fn send_log_ranges(&mut self, id: LinkId) {
        let Some(link) = self.links.get_mut(&id) else { return };
        if link.pending_ranges.is_some() {
            return;
        }
        link.pending_ranges = Some(Arc::clone(&self.durable));

        let haves: Vec<Have> = self.on_disk().collect();
        let ranges: Vec<LogRange> = haves
            .chunks(LOGS_PER_RANGE)
            .filter_map(|range| {
                let hash = Digest::of(range.iter().copied()).hash;
                Some(LogRange { last: range.last()?.log, hash })
            })
            .collect();
        self.send_ephemeral(id, RANGES_EVENT, to_bytes(&ranges));
    }

    /// Answers a peer's hashes.
    fn on_log_ranges(&mut self, link: LinkId, ranges: &[LogRange]) {
        if self.withholds_vector(link) || self.defers_vector(link, ranges.len() * LOGS_PER_RANGE) {
            self.send_ephemeral(link, ASK_LATER_EVENT, to_bytes(&Question::Ranges));
            return;
        }

        let haves: Vec<Have> = self.on_disk().collect();
        let mut rest = &haves[..];
        let mut are_same = Vec::new();
        let mut differing = Vec::new();
        for range in ranges {
            let (in_range, later) =
                rest.split_at(rest.partition_point(|have| have.log <= range.last));
            rest = later;

            let is_same = Digest::of(in_range.iter().copied()).hash == range.hash;
            are_same.push(is_same);
            if !is_same {
                differing.extend_from_slice(in_range);
            }
        }

        // The peer has none of the logs that come after its last range.
        differing.extend_from_slice(rest);
        self.send_ephemeral(link, SAME_RANGES_EVENT, to_bytes(&are_same));
        self.send_as_vector(link, &differing);
    }

    /// Begins a peer's full vector with the ranges that are the same as on this disk. The `Vector`
    /// frames that follow have the rest.
    fn on_same_log_ranges(&mut self, id: LinkId, are_same: &[bool]) -> Result<(), String> {
        let Some(link) = self.links.get_mut(&id) else { return Ok(()) };
        let Some(hashed) = link.pending_ranges.take() else {
            return Err("an answer to log ranges that were not sent".into());
        };

        link.vector = same_entries(&hashed, are_same);
        for (log, upto) in &link.vector {
            link.claims.raise(*log, *upto, &self.durable);
        }
        Ok(())
    }
}

fn decode<T: DeserializeOwned>(event: &RawEphemeral) -> Result<T, String> {
    postcard::from_bytes(&event.what).map_err(|_| format!("a malformed event {}", event.number))
}

/// The entries of a vector that are in the ranges for which `are_same` is true.
fn same_entries(hashed: &Vector, are_same: &[bool]) -> BTreeMap<Log, u64> {
    let in_same_range = hashed.iter().enumerate().filter(|(index, _)| {
        are_same.get(index / LOGS_PER_RANGE) == Some(&true) && !bug!(SameRangesLeftOut)
    });
    in_same_range.map(|(_, entry)| entry).collect()
}
