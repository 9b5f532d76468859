//! Corrects a wall clock that drifts, by an offset that follows the voters.
//!
//! The reference is the median of the voters' corrected times, so it stays continuous when one of them fails. A majority of host
//! clocks that agree replaces it: at once if they are ahead, and gradually if they are behind, so that time keeps advancing.
//! A clock that is off by more than [`HORIZON_MS`] at once has not drifted, and is left to the fences in `clock.rs`.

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
/// A larger offset is worth a warning, and a larger change of it is stored at once.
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
    const fn after(self, ms: u64) -> Self {
        Self {
            host_ms: self.host_ms.saturating_add(ms),
            time_ms: self.time_ms.saturating_add(ms),
            agreed_ms: self.agreed_ms.saturating_add(ms),
        }
    }
}

impl Sample {
    fn aged(self, at: Time) -> Self {
        let age_ms = elapsed_ms(self.at, at);
        Self {
            readings: self.readings.after(age_ms),
            error_ms: self.error_ms + age_ms / DRIFT_ONE_IN,
            at,
        }
    }

    /// The value within the error of a reading that is closest to `own_ms`.
    fn nearest(self, ms: u64, own_ms: u64) -> u64 {
        own_ms.clamp(ms.saturating_sub(self.error_ms), ms.saturating_add(self.error_ms))
    }
}

/// One server's correction of its wall clock.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[doc(hidden)]
pub struct Drift {
    offset_ms: i64,
    /// The offset for which a write was last requested.
    saved_ms: i64,
    /// Whether the offset was far when that was last checked.
    was_far: bool,
    /// The host's wall clock at the last tick.
    host: (u64, Time),
    /// The most precise sample of each linked voter.
    samples: BTreeMap<LinkId, Sample>,
    /// Whether other servers' clocks decided the last adjustment.
    pub(super) has_reference: bool,
    slewed_at: Time,
    /// How far the time was recently set back, and when.
    set_back: (u64, Time),
}

impl Drift {
    pub(super) const fn new(offset_ms: i64, host: Now) -> Self {
        Self {
            offset_ms,
            saved_ms: offset_ms,
            was_far: offset_ms.unsigned_abs() > FAR_MS,
            host: (host.wall_ms, host.time),
            samples: BTreeMap::new(),
            has_reference: false,
            slewed_at: host.time,
            set_back: (0, host.time),
        }
    }

    /// What is added to the host's wall clock.
    #[doc(hidden)]
    pub const fn offset_ms(&self) -> i64 {
        self.offset_ms
    }

    pub(super) const fn ticked_at(&self) -> Time {
        self.host.1
    }

    /// Whether the offset has become far since the last call, by an adjustment or a step of the host's clock.
    pub(super) const fn needs_warning(&mut self) -> bool {
        let is_far = self.offset_ms.unsigned_abs() > FAR_MS;
        !std::mem::replace(&mut self.was_far, is_far) && is_far
    }

    pub(super) fn host_ms(&self, time: Time) -> u64 {
        self.host.0.saturating_add(elapsed_ms(self.host.1, time))
    }

    /// The offset for a new reading. It absorbs a step of the host's clock if the others can confirm that, or if the step was towards
    /// the corrected time.
    fn offset_at(&self, host: Now) -> i64 {
        let step_ms = host.wall_ms.wrapping_sub(self.host_ms(host.time)).cast_signed();
        let absorbed = self.offset_ms.saturating_sub(step_ms);
        let is_checked =
            self.has_reference && !self.samples.is_empty() && step_ms.unsigned_abs() <= HORIZON_MS;
        let absorbs = is_checked || absorbed.unsigned_abs() < self.offset_ms.unsigned_abs();
        if absorbs && step_ms.unsigned_abs() > STEP_MS { absorbed } else { self.offset_ms }
    }

    /// Adds the offset to a reading of the host's clocks.
    pub(super) fn correct(&self, host: Now) -> Now {
        Now { wall_ms: host.wall_ms.saturating_add_signed(self.offset_at(host)), ..host }
    }

    pub(super) fn tick(&mut self, host: Now) {
        self.offset_ms = self.offset_at(host);
        self.host = (host.wall_ms, host.time);
    }

    /// Whether the offset needs a write of its own.
    pub(super) const fn needs_write(&mut self) -> bool {
        let is_due = self.offset_ms.abs_diff(self.saved_ms) > FAR_MS;
        if is_due {
            self.saved_ms = self.offset_ms;
        }
        is_due
    }

    /// How far the clients' idea of the time may be ahead, because it was just set back.
    pub(super) fn client_lead_ms(&self, time: Time) -> u64 {
        if elapsed_ms(self.set_back.1, time) < CLIENT_MEMORY_MS { self.set_back.0 } else { 0 }
    }

    /// Records a voter's answer, unless an earlier one is more precise and consistent with it.
    pub(super) fn sample(&mut self, at: Time, link: LinkId, answer: OffsetPong) {
        let OffsetPong { time, offset_ms } = answer;
        let error_ms = elapsed_ms(Time::from_micros(time.pong.sent_micros), at) / 2;
        let host_ms = time.wall_ms.saturating_add_signed(offset_ms.saturating_neg());
        let readings = Readings { host_ms, time_ms: time.pong.clock_ms, agreed_ms: time.agreed_ms }
            .after(error_ms);
        let is_better = |old: Sample| {
            let difference = old
                .readings
                .time_ms
                .abs_diff(readings.time_ms)
                .max(old.readings.host_ms.abs_diff(readings.host_ms));
            old.error_ms < error_ms && difference <= old.error_ms + error_ms
        };

        if !self.samples.get(&link).is_some_and(|old| is_better(old.aged(at))) {
            self.samples.insert(link, Sample { readings, error_ms, at });
        }
    }

    pub(super) fn link_down(&mut self, link: LinkId) {
        self.samples.remove(&link);
    }

    /// Returns the new corrected time, if it changes. A voter needs a `majority` of clocks, and another server follows any voter.
    pub(super) fn adjust(
        &mut self,
        at: Time,
        own: Readings,
        is_voter: bool,
        majority: usize,
    ) -> Option<u64> {
        let own_sample = is_voter.then_some(Sample { readings: own, error_ms: 0, at });
        let all: Vec<_> =
            self.samples.values().map(|sample| sample.aged(at)).chain(own_sample).collect();
        self.has_reference = all.len() >= if is_voter { majority } else { 1 };
        if !self.has_reference {
            return None;
        }

        let nth = |nth: usize, of: fn(Readings) -> u64| {
            let mut values: Vec<_> =
                all.iter().map(|sample| sample.nearest(of(sample.readings), own.time_ms)).collect();
            *values.select_nth_unstable(nth).1
        };

        // Of two servers, the one with the older disk must not set the other back.
        let median = nth((all.len() - 1) / 2, |readings| readings.time_ms)
            .max(nth(all.len() / 2, |readings| readings.agreed_ms));
        let is_agreed = |ms: &u64| {
            all.iter()
                .filter(|sample| {
                    sample.readings.host_ms.abs_diff(*ms).saturating_add(sample.error_ms / 2)
                        <= AGREEMENT_MS
                })
                .count()
                >= majority
        };

        let hosts_ms = [own.host_ms]
            .into_iter()
            .chain(all.iter().map(|sample| sample.readings.host_ms))
            .find(is_agreed);
        let differs = |ms: u64| ms.abs_diff(own.time_ms) > DEAD_BAND_MS;
        let corrected_ms = own.host_ms.saturating_add_signed(self.offset_ms);
        let target = match hosts_ms {
            Some(ms) if ms.saturating_add(2 * AGREEMENT_MS) >= median => {
                Some(ms).filter(|ms| *ms == own.host_ms || differs(*ms))?
            }
            _ if differs(median) => median,
            Some(_) if corrected_ms == own.time_ms => own
                .time_ms
                .saturating_sub((elapsed_ms(self.slewed_at, at) / SLEW_ONE_IN).min(STEP_MS)),
            _ => return None,
        };

        if target == corrected_ms
            || target.abs_diff(corrected_ms).min(target.abs_diff(own.host_ms)) > HORIZON_MS
        {
            return None;
        }

        if target.saturating_add(2 * AGREEMENT_MS) < corrected_ms {
            self.set_back = ((self.client_lead_ms(at) + corrected_ms - target).min(HORIZON_MS), at);
        }
        self.offset_ms = target.wrapping_sub(own.host_ms).cast_signed();
        self.slewed_at = at;
        Some(target)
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
