//! A cache of each log's newest events, for serving peers without reading the disk.
//!
//! There is a limit per log and a total limit, because a cluster has many past runs whose events
//! are rarely requested.

use std::collections::VecDeque;

use chatty_protocol::types::id::Log;
use chatty_protocol::types::time::Hlc;

use super::{Broadcast, LogState};

impl Broadcast {
    /// Evicts events if the cache is too large, starting with the oldest events of the longest-idle
    /// log. An eighth of the limit is freed at once to amortize the scan of all logs.
    pub(super) fn trim_caches(&mut self) {
        let max = self.limits.tails_bytes;
        if self.tails_bytes <= max {
            return;
        }

        let newest = |(log, state): (&Log, &LogState)| {
            state.tail.back().map(|entry| (entry.event.hlc, *log))
        };
        let mut logs: Vec<(Hlc, Log)> = self.logs.iter().filter_map(newest).collect();
        logs.sort_unstable();

        for (_, log) in logs {
            let Some(state) = self.logs.get_mut(&log) else { continue };
            while self.tails_bytes > max - max / 8 {
                let Some(entry) = state.tail.pop_front() else { break };
                self.tails_bytes -= entry.event.cost();
            }

            if !state.tail.is_empty() {
                return;
            }
            state.tail = VecDeque::new(); // frees its capacity too
        }
    }

    /// Panics if the cache size is miscounted or over its limit.
    pub(super) fn assert_caches(&self) {
        let bytes =
            self.logs.values().flat_map(|state| &state.tail).map(|entry| entry.event.cost());
        assert_eq!(bytes.sum::<usize>(), self.tails_bytes, "what is in memory is counted");
        assert!(self.tails_bytes <= self.limits.tails_bytes, "logs in memory over their bound");
    }
}
