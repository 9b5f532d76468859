//! Logs the progress of a server that is catching up.
//!
//! It logs at the start, every five seconds and at the end: how many of the events are on disk, and
//! the rate. This module decides nothing. `Node::state` rejects clients while the server is far
//! behind, and `broadcast/repair.rs` decides what to request.

use std::time::Duration;

use chatty_protocol::types::id::Log;
use chatty_protocol::types::time::{Now, Time};

use super::Node;
use super::cluster_time::elapsed_ms;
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
    /// The catch-up that is being logged, if there is one.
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

    /// Counts the events of a batch that became durable, apart from those in this run's `own` log.
    #[doc(hidden)]
    pub fn saved(&mut self, batch: &Batch, own: Log) {
        let Some(progress) = &mut self.progress else { return };
        for entry in batch.entries.iter().filter(|entry| entry.log != own) {
            progress.events += 1;
            progress.bytes += entry.event.cost() as u64;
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
        let total = events.saturating_add(lag);
        let millis = elapsed_ms(*since, now).max(1);

        // Bytes per millisecond equal kilobytes per second.
        let kb_per_second = bytes / millis;
        format!(
            "{events} of {total} events, {}.{} MB, {}.{} MB/s",
            bytes / 1_000_000,
            bytes / 100_000 % 10,
            kb_per_second / 1000,
            kb_per_second / 100 % 10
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
        let is_urgent = self.catch_up.progress.is_none() && self.is_starting();
        if now.time < self.catch_up.check_at && !is_urgent {
            return;
        }
        self.catch_up.check_at = now.time + CHECK_PERIOD;

        let lag = self.blocking_lag();
        if self.catch_up.progress.is_some() {
            self.log_catch_up_progress(now.time, lag);
        } else if self.is_lag_worth_logging(now.time, lag) {
            self.log_catch_up_start(now.time, lag);
        }
    }

    /// Whether this server is too far behind for clients, or its startup has much to fetch or is taking long.
    fn is_lag_worth_logging(&self, now: Time, lag: u64) -> bool {
        let is_far_behind = lag > self.config.limits.attach_lag as u64;
        let is_startup_fetching = self.is_starting() && lag > 0;
        let is_taking_long = now.since(self.started) >= REPORT_PERIOD;
        is_far_behind || (is_startup_fetching && (lag >= NEAR_EVENTS || is_taking_long))
    }

    /// Logs the start of a catch-up, and begins to count its events.
    fn log_catch_up_start(&mut self, now: Time, lag: u64) {
        let report_at = now + REPORT_PERIOD;
        self.catch_up.progress =
            Some(CatchUpProgress { since: now, report_at, events: 0, bytes: 0 });

        let message = format!(
            "catching up: {lag} events behind; clients are sent to other servers meanwhile"
        );
        self.log(Severity::Info, message);
    }

    /// Ends a catch-up that is complete or can't go on. Otherwise logs its progress, if that is due.
    fn log_catch_up_progress(&mut self, now: Time, lag: u64) {
        let is_startup_fetching = self.is_starting() && lag > 0;
        let is_near = lag <= NEAR_EVENTS.min(self.config.limits.attach_lag as u64);
        let Some(progress) = &mut self.catch_up.progress else { return };

        if self.links.is_empty() {
            let events = progress.events;
            let message =
                format!("no server is connected to catch up from; {events} events so far");
            self.catch_up.progress = None;
            self.log(Severity::Info, message);
        } else if is_near && !is_startup_fetching {
            let message = format!("caught up: {}", progress.so_far(now, lag));
            self.catch_up.progress = None;
            self.log(Severity::Info, message);
        } else if progress.report_at <= now {
            progress.report_at = now + REPORT_PERIOD;
            let message = format!("catching up: {}", progress.so_far(now, lag));
            self.log(Severity::Info, message);
        }
    }
}
