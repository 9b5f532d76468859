//! Corrects a wall clock that drifts, so that the servers agree on the time even without NTP. The
//! *corrected time* is the host's wall clock plus an *offset*, which [`Drift`] maintains.
//! `cluster_time.rs` derives the cluster time from the corrected time, and normally the two are
//! equal.
//!
//! Each answer of a voter to a ping gives a *sample* of that voter's clocks. `timekeeping.rs`
//! passes it in, and then has the offset adjusted towards one of two times:
//!
//! - The *reference* is the median of the voters' cluster times. These include the voters' offsets,
//!   so the reference doesn't jump when one voter fails.
//! - If a majority of the voters' uncorrected host clocks agree, they replace the reference. They
//!   do so at once, unless they are well behind it. Then the server *slews*: it slows its time
//!   until they have caught up, so that time keeps advancing.
//!
//! For example, if this host shows 12:00:05 and the other two voters 12:00:00, the offset becomes
//! -5 seconds.
//!
//! An error of more than [`HORIZON_MS`] can't come from drift, and is not corrected. `clock.rs`
//! makes such a server reject writes instead.

use std::collections::BTreeMap;

use chatty_protocol::types::id::LinkId;
use chatty_protocol::types::time::{Now, Time};
use chatty_protocol::wire::frame::OffsetPong;

use super::clock::{HORIZON_MS, STEP_MS};
use super::cluster_time::elapsed_ms;

/// Differences from other servers' clocks up to this size are not corrected, since errors of
/// measurement would add up.
#[doc(hidden)]
pub const DEAD_BAND_MS: u64 = 250;
/// A group of host clocks agrees if all of them are within this distance of one clock.
const AGREEMENT_MS: u64 = 500;
/// How far apart two host clocks that agree can be.
const AGREEMENT_SPREAD_MS: u64 = 2 * AGREEMENT_MS;
/// An offset beyond this is worth a warning. An offset that changes by more than this is stored at
/// once.
#[doc(hidden)]
pub const FAR_MS: u64 = 2000;
/// Two clocks drift apart by at most one part in this many.
const DRIFT_ONE_IN: u64 = 2000;
/// While it slews, the corrected time runs slower by one part in this many.
const SLEW_ONE_IN: u64 = 20;
/// How long clients may go on dating their messages by the old time, after the corrected time was
/// set back.
const CLIENT_MEMORY_MS: u64 = 60_000;

/// The clocks of one server, in Unix milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Readings {
    /// The host's wall clock, without the offset.
    pub(super) host_ms: u64,
    /// The server's cluster time.
    pub(super) time_ms: u64,
    /// The *agreed time*, which the server knows a majority to have reached. If it knows none, this
    /// starts at 0, and so stays far below any real time.
    pub(super) agreed_ms: u64,
}

/// A voter's clocks at some moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Sample {
    readings: Readings,
    /// By how much the readings may be wrong, in either direction. This starts at half of the
    /// ping's round trip, since all of the delay may have been in one direction.
    error_ms: u64,
    /// The monotonic time at which the readings apply.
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
    /// The voter's clocks at `at`, the moment when its answer to a ping arrives.
    fn from_answer(at: Time, answer: OffsetPong) -> Self {
        let OffsetPong { time, offset_ms } = answer;
        // The reported wall clock includes the voter's offset, so subtract that.
        let host_ms = time.wall_ms.saturating_add_signed(offset_ms.saturating_neg());
        let readings = Readings { host_ms, time_ms: time.pong.clock_ms, agreed_ms: time.agreed_ms };

        // The voter is assumed to have read its clocks halfway through the round trip.
        let half_trip_ms = elapsed_ms(Time::from_micros(time.pong.sent_micros), at) / 2;
        Self { readings: readings.after(half_trip_ms), error_ms: half_trip_ms, at }
    }

    /// The sample, extrapolated to `at`. Its error grows by as much as the clocks may have drifted
    /// apart since.
    fn aged(self, at: Time) -> Self {
        let age_ms = elapsed_ms(self.at, at);
        Self {
            readings: self.readings.after(age_ms),
            error_ms: self.error_ms + age_ms / DRIFT_ONE_IN,
            at,
        }
    }

    /// Whether this sample is more precise than `other`, and their readings match within their
    /// errors.
    fn is_better_than(self, other: Self) -> bool {
        let time_difference = self.readings.time_ms.abs_diff(other.readings.time_ms);
        let host_difference = self.readings.host_ms.abs_diff(other.readings.host_ms);
        self.error_ms < other.error_ms
            && time_difference.max(host_difference) <= self.error_ms + other.error_ms
    }

    /// Whether this voter's host clock agrees with a clock that reads `ms`. An imprecise sample has
    /// to be closer.
    fn host_agrees_with(self, ms: u64) -> bool {
        self.readings.host_ms.abs_diff(ms).saturating_add(self.error_ms / 2) <= AGREEMENT_MS
    }

    /// Moves `reading_ms`, one of this sample's readings, as close to `own_ms` as the error allows.
    /// A server thus corrects its clock no further than the sample proves. For example, with an
    /// error of 100, a reading of 1000 counts as 900 if `own_ms` is 500.
    fn nearest_within_error(self, reading_ms: u64, own_ms: u64) -> u64 {
        let earliest_ms = reading_ms.saturating_sub(self.error_ms);
        let latest_ms = reading_ms.saturating_add(self.error_ms);
        own_ms.clamp(earliest_ms, latest_ms)
    }
}

/// The reference: the lower median of the voters' cluster times, but at least the upper median of
/// their agreed times. There must be at least one sample.
fn reference_ms(samples: &[Sample], own: Readings) -> u64 {
    let lower_middle = (samples.len() - 1) / 2;
    let time_ms = nth_lowest(samples, own, lower_middle, |readings| readings.time_ms);

    // Two servers may have resumed from different agreed times on their disks. The upper median
    // keeps the one with the older time from setting the other back.
    let upper_middle = samples.len() / 2;
    let agreed_ms = nth_lowest(samples, own, upper_middle, |readings| readings.agreed_ms);
    time_ms.max(agreed_ms)
}

/// Takes the reading that `clock` selects from each sample, and returns the one at `index` in
/// ascending order. Each reading is first moved towards this server's time, as far as its error
/// allows.
fn nth_lowest(samples: &[Sample], own: Readings, index: usize, clock: fn(Readings) -> u64) -> u64 {
    let mut values: Vec<u64> = samples
        .iter()
        .map(|sample| sample.nearest_within_error(clock(sample.readings), own.time_ms))
        .collect();
    let (_, value, _) = values.select_nth_unstable(index);
    *value
}

/// A host clock that at least `majority` of the voters' host clocks agree with, if there is one.
/// This host's own is preferred.
fn majority_host_ms(samples: &[Sample], own: Readings, majority: usize) -> Option<u64> {
    let voters_ms = samples.iter().map(|sample| sample.readings.host_ms);
    std::iter::once(own.host_ms).chain(voters_ms).find(|&ms| {
        let agreeing = samples.iter().filter(|sample| sample.host_agrees_with(ms)).count();
        agreeing >= majority
    })
}

/// `ms - base_ms`, which is negative if `ms` is earlier.
const fn signed_difference(ms: u64, base_ms: u64) -> i64 {
    ms.wrapping_sub(base_ms).cast_signed()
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
    /// What is added to the host's wall clock. It is positive if the host's clock is behind.
    offset_ms: i64,
    /// The offset for which a write was last requested.
    saved_offset_ms: i64,
    /// Whether the offset was beyond [`FAR_MS`] at the last call of [`Self::needs_warning`].
    was_far: bool,
    /// The host's wall clock at the last tick.
    host: HostReading,
    /// The most precise sample of each linked voter.
    samples: BTreeMap<LinkId, Sample>,
    /// Whether the last call of [`Self::adjust`] had enough samples to compute a reference.
    pub(super) has_reference: bool,
    /// When the offset was last adjusted.
    adjusted_at: Time,
    set_back: SetBack,
}

impl Drift {
    /// Starts with the offset that the previous run has saved.
    pub(super) const fn new(offset_ms: i64, host: Now) -> Self {
        Self {
            offset_ms,
            saved_offset_ms: offset_ms,
            was_far: offset_ms.unsigned_abs() > FAR_MS,
            host: HostReading { wall_ms: host.wall_ms, at: host.time },
            samples: BTreeMap::new(),
            has_reference: false,
            adjusted_at: host.time,
            set_back: SetBack { by_ms: 0, at: host.time },
        }
    }

    /// What is added to the host's wall clock.
    #[doc(hidden)]
    pub const fn offset_ms(&self) -> i64 {
        self.offset_ms
    }

    /// The monotonic time of the last tick.
    pub(super) const fn ticked_at(&self) -> Time {
        self.host.at
    }

    /// Returns whether the offset has grown beyond [`FAR_MS`] since the last call. So each time
    /// that happens, this returns `true` only once.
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
    /// If the host's clock was *stepped* (set to another time) since the last tick, the offset may
    /// *absorb* the step: it changes by the opposite amount, so that the corrected time doesn't
    /// jump. It does so if the voters' clocks can check the result, or if the step was towards the
    /// corrected time.
    fn offset_at(&self, host: Now) -> i64 {
        let expected_ms = self.host_ms(host.time);
        let step_ms = signed_difference(host.wall_ms, expected_ms);
        if step_ms.unsigned_abs() <= STEP_MS {
            return self.offset_ms;
        }

        let absorbing_offset_ms = self.offset_ms.saturating_sub(step_ms);
        let can_voters_check =
            self.has_reference && !self.samples.is_empty() && step_ms.unsigned_abs() <= HORIZON_MS;
        let shrinks_offset = absorbing_offset_ms.unsigned_abs() < self.offset_ms.unsigned_abs();
        if can_voters_check || shrinks_offset { absorbing_offset_ms } else { self.offset_ms }
    }

    /// Adds the offset to a reading of the host's clocks.
    pub(super) fn correct(&self, host: Now) -> Now {
        Now { wall_ms: host.wall_ms.saturating_add_signed(self.offset_at(host)), ..host }
    }

    /// Records the host's clocks at the start of a round of inputs. The offset may absorb a step of
    /// the wall clock.
    pub(super) fn tick(&mut self, host: Now) {
        self.offset_ms = self.offset_at(host);
        self.host = HostReading { wall_ms: host.wall_ms, at: host.time };
    }

    /// Returns whether the offset has changed enough to need a write of its own. If so, this
    /// records the write as requested, and the caller must start it.
    pub(super) const fn needs_write(&mut self) -> bool {
        let is_due = self.offset_ms.abs_diff(self.saved_offset_ms) > FAR_MS;
        if is_due {
            self.saved_offset_ms = self.offset_ms;
        }
        is_due
    }

    /// How far the times in clients' message IDs may be ahead, because the corrected time was
    /// recently set back. Otherwise 0.
    pub(super) fn client_lead_ms(&self, time: Time) -> u64 {
        let is_recent = elapsed_ms(self.set_back.at, time) < CLIENT_MEMORY_MS;
        if is_recent { self.set_back.by_ms } else { 0 }
    }

    /// Records a voter's answer to a ping as its sample, unless the earlier sample is more precise
    /// and consistent with it.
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

    /// Adjusts the offset to the voters' clocks. Returns the new corrected time, or `None` if it
    /// doesn't change.
    ///
    /// `own` has this server's clocks, and `majority` is the number of voters that form one. A
    /// voter needs that many samples, including its own. Any other server follows even a single
    /// voter.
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

        // If the target is beyond `HORIZON_MS` from both the corrected time and the host's clock,
        // drift can't explain the error.
        let error_ms = target_ms.abs_diff(corrected_ms).min(target_ms.abs_diff(own.host_ms));
        if target_ms == corrected_ms || error_ms > HORIZON_MS {
            return None;
        }

        let is_set_back = target_ms.saturating_add(AGREEMENT_SPREAD_MS) < corrected_ms;
        if is_set_back {
            let client_lead_ms = self.client_lead_ms(at) + corrected_ms - target_ms;
            self.set_back = SetBack { by_ms: client_lead_ms.min(HORIZON_MS), at };
        }
        self.offset_ms = signed_difference(target_ms, own.host_ms);
        self.adjusted_at = at;
        Some(target_ms)
    }

    /// The time that this server should have, or `None` if its own is close enough. `corrected_ms`
    /// is the host's clock plus the current offset.
    fn target_ms(
        &self,
        at: Time,
        own: Readings,
        corrected_ms: u64,
        samples: &[Sample],
        majority: usize,
    ) -> Option<u64> {
        let reference_ms = reference_ms(samples, own);
        let majority_ms = majority_host_ms(samples, own, majority);
        let is_worth_correcting_to = |ms: u64| ms.abs_diff(own.time_ms) > DEAD_BAND_MS;

        // Host clocks that agree are followed at once, unless they are well behind the reference.
        if let Some(majority_ms) = majority_ms
            && majority_ms.saturating_add(AGREEMENT_SPREAD_MS) >= reference_ms
        {
            // This host's own clock has no error of measurement, so even a difference within
            // `DEAD_BAND_MS` is corrected.
            let is_own_clock = majority_ms == own.host_ms;
            return (is_own_clock || is_worth_correcting_to(majority_ms)).then_some(majority_ms);
        }

        if is_worth_correcting_to(reference_ms) {
            return Some(reference_ms);
        }

        // Host clocks that agree but are behind are approached gradually, so that time keeps
        // advancing. There is no slewing while `cluster_time.rs` replaces the corrected time with a
        // later one. One adjustment is never large enough to look like a step.
        let is_corrected_time_in_use = corrected_ms == own.time_ms;
        if majority_ms.is_some() && is_corrected_time_in_use {
            let slew_ms = (elapsed_ms(self.adjusted_at, at) / SLEW_ONE_IN).min(STEP_MS);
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
        // All clocks are right, and a ping takes 5 s. The voters read their clocks at the very
        // start or the very end of that time.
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
            let is_voter = true;
            let majority = 2;
            assert_eq!(drift.adjust(now.time, own, is_voter, majority), None);
        }
    }
}
