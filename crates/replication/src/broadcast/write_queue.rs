//! Collects what the broadcast layer must write to disk into batches. While one batch is being
//! written, the next one accumulates, so that many events share one fsync (group commit).
//!
//! The broadcast layer calls [`WriteQueue::start`] at the end of each tick, and
//! [`WriteQueue::done`] when the disk reports that a batch is synced.
//!
//! Besides events, a batch has *disk counts*. A disk count `(server, log, upto)` says that the
//! peer's disk with the ID `server` holds the first `upto` events of `log`. Disk counts are not
//! urgent, so they wait until something else needs a write.

use std::collections::BTreeMap;
use std::sync::Arc;

use chatty_protocol::types::id::{Log, PersistToken, ServerId};
use chatty_protocol::types::time::Time;

use super::push::chunks;
use crate::store::{Batch, Entry, RetentionCutoffs};

/// The maximum bytes of events in one batch, unless a single event is larger. Writing a batch takes
/// several times its size in memory, and applying it afterwards blocks all requests.
const BATCH_BYTES_MAX: usize = 4 * 1024 * 1024;

/// After every this many queued disk counts, only the newest for each disk and log is kept.
const DISK_COUNTS_MAX: usize = 4096;

/// The batch that is being written, and the next one.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct WriteQueue {
    /// What the next batch writes.
    pub(super) next: Batch,
    /// How many disk counts were left in `next` when the outdated ones were last removed.
    distinct_counts: usize,
    /// The total size of the events in `next` and `in_flight`.
    pub(super) bytes: usize,
    /// The batch that is being written: the token by which the disk will report it, the batch
    /// itself, and the size of its events in bytes.
    pub(super) in_flight: Option<(PersistToken, Arc<Batch>, usize)>,
    /// When the batch in `in_flight` was handed to the disk.
    pub(super) since: Time,
    /// The number in the token of the last batch that was started.
    pub(super) last: u64,
    /// Whether the next batch is urgent because of `next.time`, the cluster time that is saved for
    /// the next run. Otherwise that time waits for another reason to write.
    pub(super) is_time_due: bool,
}

impl WriteQueue {
    /// Queues an event for writing.
    pub(super) fn add(&mut self, entry: Entry) {
        self.bytes += entry.event.cost();
        self.next.entries.push(entry);
    }

    /// Queues a disk count. The queue stays bounded, since only the newest count for each disk and
    /// log needs to be stored.
    pub(super) fn count_disk(&mut self, server: ServerId, log: Log, upto: u64) {
        self.next.disks.push((server, log, upto));
        if self.next.disks.len() > self.distinct_counts + DISK_COUNTS_MAX {
            keep_newest(&mut self.next.disks);
            self.distinct_counts = self.next.disks.len();
        }
    }

    /// Whether a write that records this disk as the holder of its name is queued or in progress.
    pub(super) fn has_holder(&self, server: ServerId) -> bool {
        let in_flight = self.in_flight.iter().flat_map(|(_, batch, _)| &batch.slots);
        in_flight.chain(&self.next.slots).any(|holder| holder.server == server)
    }

    /// Starts the next batch, and returns it with its token for the disk to write. Returns `None`
    /// if the disk is busy or nothing is urgent. The batch carries the current retention `cutoffs`,
    /// which `Batch` calls `floors`.
    pub(super) fn start(
        &mut self,
        now: Time,
        cutoffs: &RetentionCutoffs,
    ) -> Option<(PersistToken, Arc<Batch>)> {
        let can_wait = self.next.can_wait() && !self.is_time_due;
        if self.in_flight.is_some() || can_wait {
            return None;
        }

        self.is_time_due = false;
        self.next.floors = cutoffs.clone();
        let batch = Arc::new(self.take_batch());
        self.last += 1;
        let token = PersistToken(self.last);

        // Nothing else is in flight, so `self.bytes` covers only this batch and the events that
        // didn't fit into it.
        let batch_bytes = self.bytes - event_bytes(&self.next.entries);
        self.in_flight = Some((token, batch.clone(), batch_bytes));
        self.since = now;
        Some((token, batch))
    }

    /// Takes the next batch. The events beyond [`BATCH_BYTES_MAX`] stay in the queue.
    fn take_batch(&mut self) -> Batch {
        let mut batch = std::mem::take(&mut self.next);
        self.distinct_counts = 0;

        let first_chunk = chunks(&batch.entries, BATCH_BYTES_MAX).next().unwrap_or_default();
        let fitting_count = first_chunk.len();
        self.next.entries = batch.entries.split_off(fitting_count);
        batch
    }

    /// Completes the batch with this token and returns it, or `None` if no such batch is being
    /// written.
    pub(super) fn done(&mut self, token: PersistToken) -> Option<Arc<Batch>> {
        let (_, batch, bytes) = self.in_flight.take_if(|(current, ..)| *current == token)?;
        self.bytes -= bytes;
        Some(batch)
    }

    pub(super) fn assert_invariants(&self) {
        let in_flight_bytes =
            self.in_flight.as_ref().map_or(0, |(_, batch, _)| event_bytes(&batch.entries));
        let bytes = in_flight_bytes + event_bytes(&self.next.entries);
        assert_eq!(bytes, self.bytes, "unsaved bytes are counted");
    }
}

/// The total size of these events, as flow control counts it.
fn event_bytes(entries: &[Entry]) -> usize {
    entries.iter().map(|entry| entry.event.cost()).sum()
}

/// Keeps only the last disk count for each disk and log.
pub(super) fn keep_newest(disks: &mut Vec<(ServerId, Log, u64)>) {
    // In the map, a later count replaces an earlier one with the same key.
    let newest: BTreeMap<_, _> =
        disks.iter().map(|(server, log, upto)| ((*server, *log), *upto)).collect();
    *disks = newest.into_iter().map(|((server, log), upto)| (server, log, upto)).collect();
}
