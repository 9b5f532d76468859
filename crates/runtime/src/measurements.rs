//! Counts messages, and times disk writes and replication in the event loop.

use std::collections::VecDeque;
use std::time::Instant;

use chatty_core::id::Log;
use chatty_core::replica::Replica;
use chatty_core::store::Batch;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};

/// The most writes whose replication is timed at once. Without a quorum, later ones are not timed.
const TIMED_MAX: usize = 1024;

/// The number of push attempts, by result.
pub type PushCounts = Family<[(&'static str, &'static str); 1], Counter>;

/// What has been measured in this run. Clones share their values.
#[derive(Clone)]
pub struct Measurements {
    /// Messages written to disk that this server accepted.
    pub accepted: Counter,
    /// Messages written to disk, from any server.
    pub written: Counter,
    pub disk_write: Histogram,
    pub replication: Histogram,
    pub pushes: PushCounts,
    pub irc_connections: Gauge,
    pub calls: chatty_media::Statistics,
}

impl Default for Measurements {
    fn default() -> Self {
        // From half a millisecond to 16 seconds.
        let latencies = || Histogram::new(exponential_buckets(0.0005, 2.0, 16));
        Self {
            accepted: Counter::default(),
            written: Counter::default(),
            disk_write: latencies(),
            replication: latencies(),
            pushes: PushCounts::default(),
            irc_connections: Gauge::default(),
            calls: chatty_media::Statistics::default(),
        }
    }
}

/// Updates the [`Measurements`] as the event loop reports its disk writes and ticks.
pub struct Probe {
    measurements: Measurements,
    /// When the current disk write began.
    write_began: Option<Instant>,
    /// The last event of this run at the end of the previous tick.
    appended: u64,
    /// The last event of each tick whose events are not replicated yet, and when the tick ended.
    unreplicated: VecDeque<(u64, Instant)>,
}

impl Probe {
    pub const fn new(measurements: Measurements) -> Self {
        Self { measurements, write_began: None, appended: 0, unreplicated: VecDeque::new() }
    }

    /// Notes that a batch is handed to the disk, and counts its messages. `own` is this run's log.
    pub(crate) fn write_began(&mut self, batch: &Batch, own: Log) {
        self.write_began = Some(Instant::now());
        for entry in batch.entries.iter().filter(|entry| entry.event.identity().is_some()) {
            self.measurements.written.inc();
            if entry.log == own {
                self.measurements.accepted.inc();
            }
        }
    }

    /// Notes that the batch being written is durable.
    pub(crate) fn write_ended(&mut self) {
        if let Some(began) = self.write_began.take() {
            self.measurements.disk_write.observe(began.elapsed().as_secs_f64());
        }
    }

    /// Notes which of this run's events are new, and which have been replicated.
    pub(crate) fn tick_ended(&mut self, replica: &Replica, now: Instant) {
        let appended = replica.broadcast().next_seq() - 1;
        let is_new = appended > self.appended;
        self.appended = appended;
        if is_new && self.unreplicated.len() < TIMED_MAX {
            self.unreplicated.push_back((appended, now));
        }
        if self.unreplicated.is_empty() {
            return;
        }

        let replicated = replica.broadcast().replicated_upto(replica.own_log());
        while let Some((_, at)) = self.unreplicated.pop_front_if(|(seq, _)| *seq <= replicated) {
            self.measurements.replication.observe((now - at).as_secs_f64());
        }
    }
}
