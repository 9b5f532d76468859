//! Corrects a wall clock that drifts. The *corrected time* is the host's clock plus an offset that follows the voters.
//!
//! The *reference* is the median of the voters' corrected times, so it stays continuous when one voter fails. If a
//! majority of the host clocks agree, they replace the reference: at once if they are ahead of it, and gradually if they
//! are behind, so that time keeps advancing.
//!
//! A clock that is suddenly off by more than [`HORIZON_MS`] has not drifted, and is left to the fences in `clock.rs`.

use std::collections::BTreeMap;

use chatty_protocol::types::id::LinkId;
use chatty_protocol::types::time::{Now, Time};
use chatty_protocol::wire::frame::OffsetPong;

use super::clock::{HORIZON_MS, STEP_MS};
use super::cluster_time::elapsed_ms;

/// Smaller differences are not corrected, since errors of measurement would add up.
#[doc(hidden)]
pub const DEAD_BAND_MS: u64 = 250;
/// Host clocks agree if they are this close to one of them.
const AGREEMENT_MS: u64 = 500;
/// How far apart two host clocks that agree can be.
const AGREEMENT_SPREAD_MS: u64 = 2 * AGREEMENT_MS;
/// An offset beyond this is worth a warning. An offset that changes by more than this is stored at once.
#[doc(hidden)]
pub const FAR_MS: u64 = 2000;
/// Two clocks drift apart by at most one part in this many.
const DRIFT_ONE_IN: u64 = 2000;
/// Time is slowed by one part in this many to return to the host clocks.
const SLEW_ONE_IN: u64 = 20;
/// How long clients may go on dating messages by a time that was corrected.
const CLIENT_MEMORY_MS: u64 = 60_000;

/// The clocks of one server, in Unix milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Readings {
    /// Its host's wall clock, without the offset.
    pub(super) host_ms: u64,
    /// Its cluster time.
    pub(super) time_ms: u64,
    /// The time that it knows a majority to have reached. It is near 0 if there is none.
    pub(super) agreed_ms: u64,
}

/// A voter's clocks at some moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Sample {
    readings: Readings,
    /// Half of the round trip, since all delay may have been in one direction.
    error_ms: u64,
    at: Time,
}

impl Readings {
    /// The same clocks, `ms` later.
    const fn after(self, ms: u64) -> Self {
        Self {
            host_ms: self.host_ms.saturating_add(ms),
            time_ms: self.time_ms.saturating_add(ms),
            agreed_ms: self.agreed_ms.saturating_add(ms),
        }
    }
}

impl Sample {
    /// The clocks in an answer to a ping, at the moment when it arrives.
    fn from_answer(at: Time, answer: OffsetPong) -> Self {
        let OffsetPong { time, offset_ms } = answer;
        let host_ms = time.wall_ms.saturating_add_signed(offset_ms.saturating_neg());
        let readings = Readings { host_ms, time_ms: time.pong.clock_ms, agreed_ms: time.agreed_ms };

        // The voter is assumed to have read its clocks halfway through the round trip.
        let half_trip_ms = elapsed_ms(Time::from_micros(time.pong.sent_micros), at) / 2;
        Self { readings: readings.after(half_trip_ms), error_ms: half_trip_ms, at }
    }

    /// The sample, extrapolated to `at`. Its error grows by as much as the clocks may have drifted apart since.
    fn aged(self, at: Time) -> Self {
        let age_ms = elapsed_ms(self.at, at);
        Self {
            readings: self.readings.after(age_ms),
            error_ms: self.error_ms + age_ms / DRIFT_ONE_IN,
            at,
        }
    }

    /// Whether this sample is more precise than the other, and their readings match within their errors.
    fn is_better_than(self, other: Self) -> bool {
        let time_difference = self.readings.time_ms.abs_diff(other.readings.time_ms);
        let host_difference = self.readings.host_ms.abs_diff(other.readings.host_ms);
        self.error_ms < other.error_ms
            && time_difference.max(host_difference) <= self.error_ms + other.error_ms
    }

    /// Whether this voter's host clock agrees with a clock that reads `ms`. An imprecise sample has to be closer.
    fn host_agrees_with(self, ms: u64) -> bool {
        self.readings.host_ms.abs_diff(ms).saturating_add(self.error_ms / 2) <= AGREEMENT_MS
    }

    /// Moves `ms`, one of this sample's readings, as close to `own_ms` as the error allows. A server thus corrects its
    /// clock no further than the sample proves.
    fn nearest(self, ms: u64, own_ms: u64) -> u64 {
        own_ms.clamp(ms.saturating_sub(self.error_ms), ms.saturating_add(self.error_ms))
    }
}

/// The voters' time: the lower median of their corrected times, but at least the upper median of their agreed times.
/// There must be at least one sample.
fn reference_ms(samples: &[Sample], own: Readings) -> u64 {
    let time_ms = nth_lowest(samples, own, (samples.len() - 1) / 2, |readings| readings.time_ms);

    // Of two servers, the one with the older disk must not set the other back.
    let agreed_ms = nth_lowest(samples, own, samples.len() / 2, |readings| readings.agreed_ms);
    time_ms.max(agreed_ms)
}

/// Sorts the samples by one of their clocks, and returns the [nearest](Sample::nearest) reading at `index`.
fn nth_lowest(samples: &[Sample], own: Readings, index: usize, clock: fn(Readings) -> u64) -> u64 {
    let mut values: Vec<u64> =
        samples.iter().map(|sample| sample.nearest(clock(sample.readings), own.time_ms)).collect();
    let (_, value, _) = values.select_nth_unstable(index);
    *value
}

/// A host clock that a majority of the voters' host clocks agree with, if there is one. This host's own is preferred.
fn agreed_host_ms(samples: &[Sample], own: Readings, majority: usize) -> Option<u64> {
    let voters_ms = samples.iter().map(|sample| sample.readings.host_ms);
    std::iter::once(own.host_ms).chain(voters_ms).find(|&ms| {
        let agreeing = samples.iter().filter(|sample| sample.host_agrees_with(ms)).count();
        agreeing >= majority
    })
}

/// A reading of the host's wall clock, and the monotonic time at which it was taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct HostReading {
    wall_ms: u64,
    at: Time,
}

/// How far the corrected time was recently set back, and when that last happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct SetBack {
    by_ms: u64,
    at: Time,
}

/// One server's correction of its wall clock.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[doc(hidden)]
pub struct Drift {
    offset_ms: i64,
    /// The offset for which a write was last requested.
    saved_ms: i64,
    /// Whether the offset was beyond [`FAR_MS`] at the last check.
    was_far: bool,
    /// The host's wall clock at the last tick.
    host: HostReading,
    /// The most precise sample of each linked voter.
    samples: BTreeMap<LinkId, Sample>,
    /// Whether other servers' clocks decided the last adjustment.
    pub(super) has_reference: bool,
    /// When the offset was last adjusted.
    slewed_at: Time,
    set_back: SetBack,
}

impl Drift {
    pub(super) const fn new(offset_ms: i64, host: Now) -> Self {
        Self {
            offset_ms,
            saved_ms: offset_ms,
            was_far: offset_ms.unsigned_abs() > FAR_MS,
            host: HostReading { wall_ms: host.wall_ms, at: host.time },
            samples: BTreeMap::new(),
            has_reference: false,
            slewed_at: host.time,
            set_back: SetBack { by_ms: 0, at: host.time },
        }
    }

    /// What is added to the host's wall clock.
    #[doc(hidden)]
    pub const fn offset_ms(&self) -> i64 {
        self.offset_ms
    }

    pub(super) const fn ticked_at(&self) -> Time {
        self.host.at
    }

    /// Whether the offset has grown beyond [`FAR_MS`] since the last call, by an adjustment or a step of the host's clock.
    pub(super) const fn needs_warning(&mut self) -> bool {
        let is_far = self.offset_ms.unsigned_abs() > FAR_MS;
        let was_far = std::mem::replace(&mut self.was_far, is_far);
        is_far && !was_far
    }

    /// The host's wall clock at `time`, extrapolated from the last tick.
    pub(super) fn host_ms(&self, time: Time) -> u64 {
        self.host.wall_ms.saturating_add(elapsed_ms(self.host.at, time))
    }

    /// The offset to add to a new reading of the host's clocks.
    ///
    /// If the host's clock was stepped since the last tick, the offset may *absorb* the step: it changes by the opposite
    /// amount, so that the corrected time doesn't jump. It does so if the voters' clocks can check the result, or if the
    /// step was towards the corrected time.
    fn offset_at(&self, host: Now) -> i64 {
        let step_ms = host.wall_ms.wrapping_sub(self.host_ms(host.time)).cast_signed();
        if step_ms.unsigned_abs() <= STEP_MS {
            return self.offset_ms;
        }

        let absorbing_ms = self.offset_ms.saturating_sub(step_ms);
        let can_voters_check =
            self.has_reference && !self.samples.is_empty() && step_ms.unsigned_abs() <= HORIZON_MS;
        let shrinks_offset = absorbing_ms.unsigned_abs() < self.offset_ms.unsigned_abs();
        if can_voters_check || shrinks_offset { absorbing_ms } else { self.offset_ms }
    }

    /// Adds the offset to a reading of the host's clocks.
    pub(super) fn correct(&self, host: Now) -> Now {
        Now { wall_ms: host.wall_ms.saturating_add_signed(self.offset_at(host)), ..host }
    }

    pub(super) fn tick(&mut self, host: Now) {
        self.offset_ms = self.offset_at(host);
        self.host = HostReading { wall_ms: host.wall_ms, at: host.time };
    }

    /// Whether the offset has changed enough to need a write of its own. If so, that write counts as requested.
    pub(super) const fn needs_write(&mut self) -> bool {
        let is_due = self.offset_ms.abs_diff(self.saved_ms) > FAR_MS;
        if is_due {
            self.saved_ms = self.offset_ms;
        }
        is_due
    }

    /// How far the clients' idea of the time may be ahead, because it was just set back.
    pub(super) fn client_lead_ms(&self, time: Time) -> u64 {
        let is_recent = elapsed_ms(self.set_back.at, time) < CLIENT_MEMORY_MS;
        if is_recent { self.set_back.by_ms } else { 0 }
    }

    /// Records a voter's answer, unless an earlier one is more precise and consistent with it.
    pub(super) fn sample(&mut self, at: Time, link: LinkId, answer: OffsetPong) {
        let new = Sample::from_answer(at, answer);
        let keeps_old = self.samples.get(&link).is_some_and(|old| old.aged(at).is_better_than(new));
        if !keeps_old {
            self.samples.insert(link, new);
        }
    }

    pub(super) fn link_down(&mut self, link: LinkId) {
        self.samples.remove(&link);
    }

    /// Adjusts the offset to the voters' clocks. Returns the new corrected time, or `None` if it doesn't change.
    ///
    /// A voter needs a `majority` of clocks, including its own. Any other server follows even a single voter.
    pub(super) fn adjust(
        &mut self,
        at: Time,
        own: Readings,
        is_voter: bool,
        majority: usize,
    ) -> Option<u64> {
        let own_sample = is_voter.then_some(Sample { readings: own, error_ms: 0, at });
        let samples: Vec<Sample> =
            self.samples.values().map(|sample| sample.aged(at)).chain(own_sample).collect();
        let samples_needed = if is_voter { majority } else { 1 };
        self.has_reference = samples.len() >= samples_needed;
        if !self.has_reference {
            return None;
        }

        let corrected_ms = own.host_ms.saturating_add_signed(self.offset_ms);
        let target_ms = self.target_ms(at, own, corrected_ms, &samples, majority)?;

        // Drift can't explain a larger error, so that is left to the fences.
        let error_ms = target_ms.abs_diff(corrected_ms).min(target_ms.abs_diff(own.host_ms));
        if target_ms == corrected_ms || error_ms > HORIZON_MS {
            return None;
        }

        let is_set_back = target_ms.saturating_add(AGREEMENT_SPREAD_MS) < corrected_ms;
        if is_set_back {
            let client_lead_ms = self.client_lead_ms(at) + corrected_ms - target_ms;
            self.set_back = SetBack { by_ms: client_lead_ms.min(HORIZON_MS), at };
        }
        self.offset_ms = target_ms.wrapping_sub(own.host_ms).cast_signed();
        self.slewed_at = at;
        Some(target_ms)
    }

    /// The time that this server should have, or `None` if its own is close enough. `corrected_ms` is the host's clock
    /// plus the current offset.
    fn target_ms(
        &self,
        at: Time,
        own: Readings,
        corrected_ms: u64,
        samples: &[Sample],
        majority: usize,
    ) -> Option<u64> {
        let reference_ms = reference_ms(samples, own);
        let hosts_ms = agreed_host_ms(samples, own, majority);
        let differs = |ms: u64| ms.abs_diff(own.time_ms) > DEAD_BAND_MS;

        // Host clocks that agree are followed at once, unless they are behind the reference.
        if let Some(hosts_ms) = hosts_ms
            && hosts_ms.saturating_add(AGREEMENT_SPREAD_MS) >= reference_ms
        {
            // This host's own clock has no error of measurement, so the dead band doesn't apply to it.
            let is_own_clock = hosts_ms == own.host_ms;
            return (is_own_clock || differs(hosts_ms)).then_some(hosts_ms);
        }

        if differs(reference_ms) {
            return Some(reference_ms);
        }

        // Host clocks that agree but are behind are approached gradually, so that time keeps advancing.
        let follows_corrected_clock = corrected_ms == own.time_ms;
        if hosts_ms.is_some() && follows_corrected_clock {
            let slew_ms = (elapsed_ms(self.slewed_at, at) / SLEW_ONE_IN).min(STEP_MS);
            return Some(own.time_ms.saturating_sub(slew_ms));
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use chatty_protocol::wire::frame::{Ping, TimePong};

    use super::*;
    use crate::kit;

    #[test]
    fn queue_in_one_direction_moves_no_clock() {
        for read_after_ms in [0, 5000] {
            let mut drift = Drift::new(0, kit::START);
            let now = kit::later(kit::START, Duration::from_secs(5));
            let pong = Ping {
                sent_micros: kit::START.time.as_micros(),
                clock_ms: kit::START.wall_ms + read_after_ms,
            };
            for link in [1, 2] {
                drift.sample(
                    now.time,
                    LinkId(link),
                    OffsetPong { time: TimePong::from(pong), offset_ms: 0 },
                );
            }
            let own = Readings { host_ms: now.wall_ms, time_ms: now.wall_ms, agreed_ms: 0 };
            assert_eq!(drift.adjust(now.time, own, true, 2), None);
        }
    }
}
