//! Group commit: while one batch is written to disk, the next one accumulates.

use std::collections::BTreeMap;
use std::sync::Arc;

use chatty_protocol::types::id::{Log, PersistToken, ServerId};
use chatty_protocol::types::time::Time;

use super::push::chunks;
use crate::store::{Batch, Entry, RetentionCutoffs};

/// The maximum bytes of events in one batch, unless a single event is larger. Writing a batch takes
/// several times its size in memory, and applying it afterwards blocks all requests.
const BATCH_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Beyond this many pending counts of peer disks, only the newest for each disk and log is kept.
const DISKS_MAX: usize = 4096;

/// The batch that is being written, and the next one.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct WriteQueue {
    /// What the next batch writes.
    pub(super) next: Batch,
    /// Bytes of events that are applied and not on the disk yet.
    pub(super) bytes: usize,
    /// What is being written, and the bytes of its events.
    pub(super) in_flight: Option<(PersistToken, Arc<Batch>, usize)>,
    /// When that batch was handed to the disk.
    pub(super) since: Time,
    /// The number of the newest batch.
    pub(super) last: u64,
    /// Whether the time in the next batch is reason enough to write it.
    pub(super) is_time_due: bool,
}

impl WriteQueue {
    /// Queues an applied event.
    pub(super) fn add(&mut self, entry: Entry) {
        self.bytes += entry.event.cost();
        self.next.entries.push(entry);
    }

    /// Queues a count for a peer's disk. The queue is bounded, since only the newest count for each
    /// needs a row.
    pub(super) fn count_disk(&mut self, server: ServerId, log: Log, upto: u64) {
        self.next.disks.push((server, log, upto));
        if self.next.disks.len() > DISKS_MAX {
            keep_newest(&mut self.next.disks);
        }
    }

    /// Starts the next batch if the disk is idle. Counts of peer disks alone wait for a later
    /// batch.
    pub(super) fn start(
        &mut self,
        now: Time,
        cutoffs: &RetentionCutoffs,
    ) -> Option<(PersistToken, Arc<Batch>)> {
        if self.in_flight.is_some() || (self.next.can_wait() && !self.is_time_due) {
            return None;
        }

        self.is_time_due = false;
        self.next.floors = cutoffs.clone();
        let mut batch = std::mem::take(&mut self.next);
        let fits = chunks(&batch.entries, BATCH_BYTES_MAX).next().map_or(0, <[Entry]>::len);
        self.next.entries = batch.entries.split_off(fits);
        let left: usize = self.next.entries.iter().map(|entry| entry.event.cost()).sum();
        let batch = Arc::new(batch);
        self.last += 1;
        let token = PersistToken(self.last);

        // Nothing else was in flight, so all other counted bytes belong to this batch.
        self.in_flight = Some((token, batch.clone(), self.bytes - left));
        self.since = now;
        Some((token, batch))
    }

    /// Completes the batch with this token.
    pub(super) fn done(&mut self, token: PersistToken) -> Option<Arc<Batch>> {
        let (_, batch, bytes) = self.in_flight.take_if(|(written, ..)| *written == token)?;
        self.bytes -= bytes;
        Some(batch)
    }

    pub(super) fn assert_invariants(&self) {
        let under_way = self.in_flight.iter().flat_map(|(_, batch, _)| &batch.entries);
        let bytes: usize =
            under_way.chain(&self.next.entries).map(|entry| entry.event.cost()).sum();
        assert_eq!(bytes, self.bytes, "unsaved bytes are counted");
    }
}

/// Keeps only the last count for each disk and log.
pub(super) fn keep_newest(disks: &mut Vec<(ServerId, Log, u64)>) {
    let newest: BTreeMap<_, _> = disks.iter().map(|(s, l, upto)| ((*s, *l), *upto)).collect();
    *disks = newest.into_iter().map(|((s, l), upto)| (s, l, upto)).collect();
}
