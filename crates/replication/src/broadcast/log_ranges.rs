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
//! Both messages are ephemeral events. Unlike others, they travel on the control stream, so that
//! they stay in order with the vector.

use std::collections::BTreeMap;
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{AccountId, LinkId, Log, RoomId};
use chatty_protocol::types::to_bytes;
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::frame::{Digest, EphemeralBatch, Have, RawEphemeral};
use serde::{Deserialize, Serialize};

use super::{Broadcast, Frame};
use crate::io::DiskHealth;

/// The number of the ephemeral event that has a list of [`LogRange`]s.
const RANGES_EVENT: u16 = 40;
/// The number of its answer, which says for each range whether the peer has the same hash.
const SAME_RANGES_EVENT: u16 = 41;
/// The first minor version that answers.
const RANGES_FROM: u16 = 8;

/// With more logs than this on its disk, a server compares ranges instead of a single digest.
const FEW_LOGS_MAX: usize = 256;
/// The number of logs in a range. Each range costs about as many bytes as a log in a vector.
const LOGS_PER_RANGE: usize = 128;

/// A summary of what a disk has of the logs in a range, which begins after the previous range.
#[derive(Serialize, Deserialize)]
struct LogRange {
    last: Log,
    /// The [`Digest`] of the logs in the range.
    hash: u64,
}

impl Broadcast {
    /// Whether a batch of ephemeral events is for this layer, and not for the chat.
    #[doc(hidden)]
    pub fn handles(batch: &EphemeralBatch) -> bool {
        matches!(batch.words[..], [RawEphemeral { number: RANGES_EVENT | SAME_RANGES_EVENT, .. }])
    }

    /// Handles a batch that is for this layer, and ignores any other. An error is a protocol
    /// violation by the peer.
    pub(super) fn on_ephemeral(
        &mut self,
        link: LinkId,
        batch: &EphemeralBatch,
    ) -> Result<(), String> {
        let malformed = |_| "malformed log ranges".to_owned();
        match &batch.words[..] {
            [RawEphemeral { number: RANGES_EVENT, what, .. }] => {
                let ranges: Vec<LogRange> = postcard::from_bytes(what).map_err(malformed)?;
                self.on_log_ranges(link, &ranges);
                Ok(())
            }
            [RawEphemeral { number: SAME_RANGES_EVENT, what, .. }] => {
                let are_same: Vec<bool> = postcard::from_bytes(what).map_err(malformed)?;
                self.on_same_log_ranges(link, &are_same)
            }
            _ => Ok(()),
        }
    }

    fn send_ephemeral(&mut self, link: LinkId, number: u16, what: Vec<u8>) {
        let event = RawEphemeral { account: AccountId::new(0), room: RoomId::new(0), number, what };
        self.send_control(link, Frame::Words(EphemeralBatch { words: vec![event] }));
    }

    /// Whether to compare this disk with a peer's by ranges.
    pub(super) fn compares_ranges(&self, link: LinkId) -> bool {
        let is_supported = self.links.get(&link).is_some_and(|link| link.peer.minor >= RANGES_FROM);

        // A damaged disk sends a digest, because peers may have to delay their answer to it.
        let is_damaged = self.disk_health == DiskHealth::Lossy;
        is_supported && !is_damaged && self.durable.len() > FEW_LOGS_MAX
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

/// The entries of a vector that are in the ranges for which `are_same` is true.
fn same_entries(hashed: &Vector, are_same: &[bool]) -> BTreeMap<Log, u64> {
    let in_same_range = hashed.iter().enumerate().filter(|(index, _)| {
        are_same.get(index / LOGS_PER_RANGE) == Some(&true) && !bug!(SameRangesLeftOut)
    });
    in_same_range.map(|(_, entry)| entry).collect()
}
