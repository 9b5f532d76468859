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
    /// The batch that is being written, with its token and the bytes of its events.
    pub(super) in_flight: Option<(PersistToken, Arc<Batch>, usize)>,
    /// When that batch was handed to the disk.
    pub(super) since: Time,
    /// The number of the newest batch.
    pub(super) last: u64,
    /// Whether the next batch must be written for the sake of its saved time, even if nothing else in it is urgent.
    pub(super) is_time_due: bool,
}

impl WriteQueue {
    /// Queues an applied event.
    pub(super) fn add(&mut self, entry: Entry) {
        self.bytes += entry.event.cost();
        self.next.entries.push(entry);
    }

    /// Queues a *count*: how many events of a log a peer's disk holds. The queue stays bounded, since only the newest
    /// count for each disk and log needs a row.
    pub(super) fn count_disk(&mut self, server: ServerId, log: Log, upto: u64) {
        self.next.disks.push((server, log, upto));
        if self.next.disks.len() > DISKS_MAX {
            keep_newest(&mut self.next.disks);
        }
    }

    /// Starts the next batch, and returns it for the disk to write. Returns `None` if the disk is busy or nothing is
    /// urgent. Counts of peer disks are not urgent, so they wait for a later batch.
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

        // Nothing else was in flight, so all other counted bytes belong to this batch.
        let batch_bytes = self.bytes - event_bytes(&self.next.entries);
        self.in_flight = Some((token, batch.clone(), batch_bytes));
        self.since = now;
        Some((token, batch))
    }

    /// Takes the next batch. The events beyond [`BATCH_BYTES_MAX`] stay in the queue.
    fn take_batch(&mut self) -> Batch {
        let mut batch = std::mem::take(&mut self.next);
        let fitting = chunks(&batch.entries, BATCH_BYTES_MAX).next().map_or(0, <[Entry]>::len);
        self.next.entries = batch.entries.split_off(fitting);
        batch
    }

    /// Completes the batch with this token and returns it, or `None` if no such batch is being written.
    pub(super) fn done(&mut self, token: PersistToken) -> Option<Arc<Batch>> {
        let (_, batch, bytes) = self.in_flight.take_if(|(written, ..)| *written == token)?;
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

fn event_bytes(entries: &[Entry]) -> usize {
    entries.iter().map(|entry| entry.event.cost()).sum()
}

/// Keeps only the last count for each disk and log.
pub(super) fn keep_newest(disks: &mut Vec<(ServerId, Log, u64)>) {
    let newest: BTreeMap<_, _> =
        disks.iter().map(|(server, log, upto)| ((*server, *log), *upto)).collect();
    *disks = newest.into_iter().map(|((server, log), upto)| (server, log, upto)).collect();
}
