//! A cache of each log's newest events, for serving peers without reading the disk.
//!
//! There is a limit per log and a total limit, because a cluster has many past runs whose events
//! are rarely requested.

use std::collections::VecDeque;

use chatty_protocol::types::id::Log;
use chatty_protocol::types::time::Hlc;

use super::Broadcast;

impl Broadcast {
    /// Evicts events if the cache is too large, starting with the oldest events of the longest-idle
    /// log. An eighth of the limit is freed at once to amortize the scan of all logs.
    pub(super) fn trim_caches(&mut self) {
        let max_bytes = self.limits.tails_bytes;
        if self.tails_bytes <= max_bytes {
            return;
        }

        let target_bytes = max_bytes - max_bytes / 8;
        for (_, log) in self.cached_logs_by_last_event() {
            let Some(state) = self.logs.get_mut(&log) else { continue };
            while self.tails_bytes > target_bytes {
                let Some(entry) = state.tail.pop_front() else { break };
                self.tails_bytes -= entry.event.cost();
            }

            // Events are only left if the target has been reached.
            if !state.tail.is_empty() {
                return;
            }
            state.tail = VecDeque::new(); // This frees its capacity too.
        }
    }

    /// The logs that have cached events, each with the timestamp of its newest event. The longest-idle log is first.
    fn cached_logs_by_last_event(&self) -> Vec<(Hlc, Log)> {
        let mut logs = Vec::new();
        for (log, state) in &self.logs {
            if let Some(newest) = state.tail.back() {
                logs.push((newest.event.hlc, *log));
            }
        }

        logs.sort_unstable();
        logs
    }

    /// Panics if the cache size is miscounted or over its limit.
    pub(super) fn assert_caches(&self) {
        let bytes =
            self.logs.values().flat_map(|state| &state.tail).map(|entry| entry.event.cost());
        assert_eq!(bytes.sum::<usize>(), self.tails_bytes, "what is in memory is counted");
        assert!(self.tails_bytes <= self.limits.tails_bytes, "logs in memory over their bound");
    }
}
