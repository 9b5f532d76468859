//! What a peer has announced to be on its disk.
//!
//! A *disk count* is the number of events of one log that a disk has. In an old cluster, thousands
//! of logs are complete on every disk. So the few logs in which two disks differ are tracked
//! separately, and nothing that happens often has to visit the others.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::types::id::Log;
use chatty_protocol::types::vector::Vector;

/// The disk counts of one peer's disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct DiskCounts {
    counts: BTreeMap<Log, u64>,
    /// The logs of which this server's disk has more events than are counted.
    lacking: BTreeSet<Log>,
    /// The logs of which this server's disk has fewer events than are counted.
    ahead: BTreeSet<Log>,
}

impl DiskCounts {
    /// The counts of a disk that has announced nothing. `durable` is what this server's disk has.
    pub(super) fn new(durable: &Vector) -> Self {
        let lacking = durable.iter().map(|(log, _)| log).collect();
        Self { counts: BTreeMap::new(), lacking, ahead: BTreeSet::new() }
    }

    /// All counts, including those that were reset to 0.
    pub(super) const fn all(&self) -> &BTreeMap<Log, u64> {
        &self.counts
    }

    /// The count for a log, or `None` if the disk has never announced the log.
    pub(super) fn get(&self, log: Log) -> Option<u64> {
        self.counts.get(&log).copied()
    }

    /// The logs of which this server's disk has more events.
    pub(super) const fn lacking(&self) -> &BTreeSet<Log> {
        &self.lacking
    }

    /// The logs of which this server's disk has fewer events.
    pub(super) const fn ahead(&self) -> &BTreeSet<Log> {
        &self.ahead
    }

    /// Sets the count for a log. Returns whether it has changed.
    pub(super) fn set(&mut self, log: Log, upto: u64, durable: &Vector) -> bool {
        let has_changed = self.counts.insert(log, upto) != Some(upto);
        if has_changed {
            self.compare(log, durable);
        }
        has_changed
    }

    /// Compares the two disks in one log. Call this when the log grows on this server's disk.
    pub(super) fn compare(&mut self, log: Log, durable: &Vector) {
        let count = self.get(log).unwrap_or(0);
        let own_count = durable.upto(log);
        set_listed(&mut self.lacking, log, count < own_count);
        set_listed(&mut self.ahead, log, count > own_count);
    }

    /// Panics if a list of logs is wrong.
    pub(super) fn assert_invariants(&self, durable: &Vector) {
        let lacking = durable.iter().filter(|(log, upto)| self.get(*log).unwrap_or(0) < *upto);
        let logs = lacking.map(|(log, _)| log);
        assert!(logs.eq(self.lacking.iter().copied()), "the logs that a disk lacks are listed");

        let ahead = self.counts.iter().filter(|(log, count)| **count > durable.upto(**log));
        let logs = ahead.map(|(log, _)| log);
        assert!(logs.eq(&self.ahead), "the logs in which a disk is ahead are listed");
    }
}

fn set_listed(logs: &mut BTreeSet<Log>, log: Log, is_listed: bool) {
    if is_listed {
        logs.insert(log);
    } else {
        logs.remove(&log);
    }
}
