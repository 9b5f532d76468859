//! Measures a server's *delay*, which is the longer of two times: how long its current write has waited for the disk,
//! and how long an event that a peer holds has been missing from that disk.

use std::collections::VecDeque;
use std::time::Duration;

use chatty_protocol::types::time::Time;
use chatty_protocol::types::vector::Vector;

use super::last_minute::LastMinute;

/// A longer gap between two measurements means that nothing was waiting, or that the whole process was frozen.
const GAP_MAX: Duration = Duration::from_millis(1500);
/// The maximum number of remembered samples. With fewer, a long delay is underestimated while it shrinks.
const SAMPLES_MAX: usize = 64;
/// How many seconds a delay counts as recent.
const RECENT_SECONDS: usize = 10;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct DelayMeter {
    /// The events that were missing at earlier measurements and still are, oldest first.
    samples: VecDeque<(Time, Vector)>,
    measured_at: Time,
    /// The end of the last gap. The disk and the peers are not to blame for the time before it.
    running_since: Time,
    /// How long the current write had taken at the last measurement.
    pub(super) disk_wait: Duration,
    /// The delay at the last measurement.
    pub(super) current: Duration,
    pub(super) history: LastMinute<Duration>,
}

impl DelayMeter {
    /// Takes a measurement. `writing_since` is when the current write began, if there is one. `missing` has the events
    /// that peers hold and `durable` lacks.
    pub(super) fn measure(
        &mut self,
        now: Time,
        writing_since: Option<Time>,
        durable: &Vector,
        missing: Vector,
    ) {
        if now.since(self.measured_at) > GAP_MAX {
            self.running_since = now;
        }
        self.measured_at = now;

        // An event is no longer awaited once it is here, or no responsive peer holds it.
        self.samples.retain(|(_, sample)| {
            sample.iter().any(|(log, upto)| durable.upto(log) < upto.min(missing.upto(log)))
        });
        if !missing.is_empty() && self.samples.len() < SAMPLES_MAX {
            self.samples.push_back((now, missing));
        }

        let waited = |since: Time| now.since(since.max(self.running_since));
        let missing_for = self.samples.front().map_or(Duration::ZERO, |(since, _)| waited(*since));
        self.disk_wait = writing_since.map_or(Duration::ZERO, waited);
        self.current = self.disk_wait.max(missing_for);
        self.history.record(now, self.current);
    }

    /// The longest delay of the last ten seconds.
    pub(super) fn recent(&self) -> Duration {
        self.history.peak(RECENT_SECONDS)
    }

    /// Whether an event is missing.
    pub(super) fn is_waiting(&self) -> bool {
        !self.samples.is_empty()
    }
}
