//! The Prometheus metrics that a server updates as it works, and the event loop's part in that.
//!
//! [`Measurements`] holds the metrics, and the monitoring service exports them. The event loop
//! calls a [`Probe`] around each disk write, and at the end of each of its iterations, or *ticks*.
//! From that, the probe counts messages, and times disk writes and replication.
//!
//! Replication is timed once for each tick in which this server wrote to its own log: from the end
//! of that tick to the end of the first tick in which those events are replicated.

use std::collections::VecDeque;
use std::time::Instant;

use chatty_core::id::Log;
use chatty_core::replica::Replica;
use chatty_core::store::Batch;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};

/// The maximum number of ticks whose replication is timed at once. Further ones are not timed, as
/// happens while the server has no quorum.
const TIMED_MAX: usize = 1024;

/// The number of attempts to send a push notification, by a label such as `("result", "failed")`.
pub type PushCounts = Family<[(&'static str, &'static str); 1], Counter>;

/// What has been measured in this run. Clones share their values.
#[derive(Clone)]
pub struct Measurements {
    /// The messages that this server has accepted from its own clients and handed to its disk.
    pub accepted: Counter,
    /// The messages from any server that were handed to this server's disk.
    pub written: Counter,
    /// The seconds that it took to write and sync each batch.
    pub disk_write: Histogram,
    /// The seconds that it took to replicate this server's own events.
    pub replication: Histogram,
    pub pushes: PushCounts,
    /// The number of open IRC connections.
    pub irc_connections: Gauge,
    /// The statistics of forwarding audio and video.
    pub calls: chatty_media::Statistics,
}

impl Default for Measurements {
    fn default() -> Self {
        // 16 buckets, whose limits double from half a millisecond to about 16 seconds.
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
    /// When the current disk write began, or `None` if there is none.
    write_began: Option<Instant>,
    /// The sequence number of the last event in this server's own log after the previous tick.
    last_seq: u64,
    /// The ticks whose replication is being timed, the oldest first.
    unreplicated: VecDeque<TimedTick>,
}

/// A tick that added events to this server's own log.
struct TimedTick {
    /// The sequence number of the last of those events.
    last_seq: u64,
    ended_at: Instant,
}

impl Probe {
    pub const fn new(measurements: Measurements) -> Self {
        Self { measurements, write_began: None, last_seq: 0, unreplicated: VecDeque::new() }
    }

    /// Notes that a batch is handed to the disk, and counts its messages. `own` is this run's log.
    pub(crate) fn write_began(&mut self, batch: &Batch, own: Log) {
        self.write_began = Some(Instant::now());

        // Only messages have an identity.
        let messages = batch.entries.iter().filter(|entry| entry.event.identity().is_some());
        for entry in messages {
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

    /// Starts timing this tick's new events, and records the times of those that are replicated.
    pub(crate) fn tick_ended(&mut self, replica: &Replica, now: Instant) {
        let last_seq = replica.broadcast().next_seq() - 1;
        let has_new_events = last_seq > self.last_seq;
        self.last_seq = last_seq;
        if has_new_events && self.unreplicated.len() < TIMED_MAX {
            self.unreplicated.push_back(TimedTick { last_seq, ended_at: now });
        }
        if self.unreplicated.is_empty() {
            return;
        }

        let replicated_seq = replica.broadcast().replicated_upto(replica.own_log());
        while let Some(tick) =
            self.unreplicated.pop_front_if(|tick| tick.last_seq <= replicated_seq)
        {
            self.measurements.replication.observe((now - tick.ended_at).as_secs_f64());
        }
    }
}
