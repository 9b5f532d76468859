//! Measures a server's *delay*, from which `availability.rs` decides whether the server is too slow
//! for its clients. The delay is the longer of two times:
//!
//! - how long the current write has waited for the disk
//! - how long an event that a peer holds has been missing from this server's disk
//!
//! For the second, each measurement takes a *sample* of the events that are missing. A sample is
//! kept while any of its events is still awaited, so the age of the oldest sample is the longest
//! wait.

use std::collections::VecDeque;
use std::time::Duration;

use chatty_protocol::types::time::Time;
use chatty_protocol::types::vector::Vector;

use super::last_minute::LastMinute;

/// The longest normal gap between two measurements. A longer one means that nothing was waiting, or
/// that the whole process was frozen.
const GAP_MAX: Duration = Duration::from_millis(1500);
/// The maximum number of samples. Beyond that no new ones are taken, so a long delay is
/// underestimated once the old samples are gone.
const SAMPLES_MAX: usize = 64;
/// For how many seconds a delay counts as recent.
const RECENT_SECONDS: usize = 10;

/// The events that were missing at one measurement.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Sample {
    taken_at: Time,
    /// For each log in which peers were ahead of this disk, how many events they held.
    held_by_peers: Vector,
}

impl Sample {
    /// Whether some event of this sample is not in `durable` yet, and a peer still holds it.
    fn is_awaited(&self, durable: &Vector, held_by_peers_now: &Vector) -> bool {
        self.held_by_peers.iter().any(|(log, upto)| {
            let obtainable_upto = upto.min(held_by_peers_now.upto(log));
            durable.upto(log) < obtainable_upto
        })
    }
}

/// This server's delay, now and over the last minute.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct DelayMeter {
    /// The samples that are still awaited, oldest first.
    samples: VecDeque<Sample>,
    /// When the last measurement was taken.
    measured_at: Time,
    /// When the last gap longer than [`GAP_MAX`] ended. Waiting times count only from then, because
    /// the disk and the peers are not to blame for a frozen process.
    running_since: Time,
    /// How long the current write had taken at the last measurement.
    pub(super) disk_wait: Duration,
    /// The delay at the last measurement.
    pub(super) current: Duration,
    /// The longest delay in each second of the last minute.
    pub(super) history: LastMinute<Duration>,
}

impl DelayMeter {
    /// Takes a measurement. `writing_since` is when the current write began, if there is one.
    /// `durable` is what this disk holds. `held_by_peers` is what responsive peers hold, but only
    /// of the logs in which they are ahead of this disk.
    pub(super) fn measure(
        &mut self,
        now: Time,
        writing_since: Option<Time>,
        durable: &Vector,
        held_by_peers: Vector,
    ) {
        if now.since(self.measured_at) > GAP_MAX {
            self.running_since = now;
        }
        self.measured_at = now;

        self.samples.retain(|sample| sample.is_awaited(durable, &held_by_peers));
        if !held_by_peers.is_empty() && self.samples.len() < SAMPLES_MAX {
            self.samples.push_back(Sample { taken_at: now, held_by_peers });
        }

        let waited = |since: Time| now.since(since.max(self.running_since));
        let missing_since = self.samples.front().map(|oldest| oldest.taken_at);
        let missing_for = missing_since.map_or(Duration::ZERO, waited);
        self.disk_wait = writing_since.map_or(Duration::ZERO, waited);
        self.current = self.disk_wait.max(missing_for);
        self.history.record(now, self.current);
    }

    /// The longest delay of the last ten seconds.
    pub(super) fn recent(&self) -> Duration {
        self.history.peak(RECENT_SECONDS)
    }

    /// Whether an event that a peer holds was missing at the last measurement.
    pub(super) fn is_waiting(&self) -> bool {
        !self.samples.is_empty()
    }
}
