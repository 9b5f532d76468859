//! Logs the progress of a server that is catching up.
//!
//! It logs at the start, every five seconds and at the end: how many of the events are on disk, and
//! the rate. This module decides nothing. `Node::state` rejects clients while the server is far
//! behind, and `broadcast/repair.rs` decides what to request.

use std::time::Duration;

use chatty_protocol::types::id::Log;
use chatty_protocol::types::time::{Now, Time};

use super::Node;
use crate::io::Severity;
use crate::store::Batch;

/// A server that lacks at most this many events (or [`crate::config::Limits::attach_lag`], if less)
/// has caught up. A startup with fewer to fetch is logged only if it takes longer than one period.
const NEAR_EVENTS: u64 = 1000;

/// How often progress is logged.
const REPORT_PERIOD: Duration = Duration::from_secs(5);

/// How often the lag is checked. A check scans all logs of all links.
const CHECK_PERIOD: Duration = Duration::from_millis(200);

/// The catch-up state of a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[doc(hidden)]
pub struct CatchUp {
    check_at: Time,
    progress: Option<CatchUpProgress>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct CatchUpProgress {
    since: Time,
    report_at: Time,
    /// The number and size of remote events made durable so far.
    events: u64,
    bytes: u64,
}

impl CatchUp {
    pub(crate) const fn new(now: Time) -> Self {
        Self { check_at: now, progress: None }
    }

    /// Counts a batch that became durable.
    #[doc(hidden)]
    pub fn saved(&mut self, batch: &Batch, own: Log) {
        let Some(under_way) = &mut self.progress else { return };
        for entry in batch.entries.iter().filter(|entry| entry.log != own) {
            under_way.events += 1;
            under_way.bytes += entry.event.cost() as u64;
        }
    }

    /// When to check for completion, if a catch-up is in progress.
    #[doc(hidden)]
    pub fn next_deadline(&self) -> Option<Time> {
        self.progress.as_ref().map(|_| self.check_at)
    }
}

impl CatchUpProgress {
    /// Formats the progress: event counts, bytes and throughput.
    fn so_far(&self, now: Time, lag: u64) -> String {
        let Self { events, bytes, since, .. } = self;
        let all = events.saturating_add(lag);
        let millis = u64::try_from(now.since(*since).as_millis()).unwrap_or(u64::MAX).max(1);

        // Bytes per millisecond equal kilobytes per second.
        let speed = bytes / millis;
        format!(
            "{events} of {all} events, {}.{} MB, {}.{} MB/s",
            bytes / 1_000_000,
            bytes / 100_000 % 10,
            speed / 1000,
            speed / 100 % 10
        )
    }
}

impl Node {
    /// The missing events that keep this server from accepting clients.
    fn blocking_lag(&self) -> u64 {
        if self.is_starting() || self.is_joining() {
            self.broadcast.lag()
        } else {
            self.broadcast.local_lag()
        }
    }

    /// Logs the progress if that is due.
    pub(crate) fn log_catch_up(&mut self, now: Now) {
        // Check a startup immediately, because earlier events would not be counted.
        let begins = self.catch_up.progress.is_none() && self.is_starting();
        if now.time < self.catch_up.check_at && !begins {
            return;
        }

        self.catch_up.check_at = now.time + CHECK_PERIOD;
        let lag = self.blocking_lag();
        let far = self.config.limits.attach_lag as u64;
        let is_long = now.time.since(self.started) >= REPORT_PERIOD;
        let is_starting = self.is_starting() && lag > 0;
        let Some(under_way) = &mut self.catch_up.progress else {
            if lag > far || is_starting && (lag >= NEAR_EVENTS || is_long) {
                let since = now.time;
                let report_at = now.time + REPORT_PERIOD;
                self.catch_up.progress =
                    Some(CatchUpProgress { since, report_at, events: 0, bytes: 0 });
                let message = format!(
                    "catching up: {lag} events behind; clients are sent to other servers meanwhile"
                );
                self.log(Severity::Info, message);
            }
            return;
        };

        if self.links.is_empty() {
            let Some(CatchUpProgress { events, .. }) = self.catch_up.progress.take() else {
                return;
            };
            let message =
                format!("no server is connected to catch up from; {events} events so far");
            self.log(Severity::Info, message);
        } else if !is_starting && lag <= far.min(NEAR_EVENTS) {
            let message = format!("caught up: {}", under_way.so_far(now.time, lag));
            self.catch_up.progress = None;
            self.log(Severity::Info, message);
        } else if under_way.report_at <= now.time {
            under_way.report_at = now.time + REPORT_PERIOD;
            let message = format!("catching up: {}", under_way.so_far(now.time, lag));
            self.log(Severity::Info, message);
        }
    }
}
