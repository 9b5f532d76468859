//! [`Clock`] issues the timestamps of this server's events, and decides whether the server must be
//! *fenced* because its clock is wrong. `timekeeping.rs` supplies the readings of the other
//! servers' clocks.
//!
//! **Timestamps.** This is a hybrid logical clock (Kulkarni et al., 2014). A new timestamp is the
//! wall-clock time, unless the clock has issued or followed a later one. To *follow* a timestamp
//! means to issue only later ones from then on. A timestamp that is too far ahead is not followed.
//! Its event is still stored, because servers that rejected it would diverge.
//!
//! **Fencing.** A fenced server rejects client writes, but keeps replicating and serving reads.
//! Each server takes the lower median of its own clock and those of the linked voters. It fences
//! itself if its wall clock or its timestamps are too far from that median.
//!
//! What is "too far" depends on whether all servers correct the drift of their clocks (`drift.rs`).
//! If they do, both limits are [`HORIZON_MS`]. Otherwise a timestamp may be `max_skew_ms` ahead,
//! and a clock may be half of that from the median.
//!
//! A server that cannot reach a majority keeps the last verdict, and has only two other checks. Its
//! clock must be within its certificate's validity period, and not far beyond the last date that a
//! majority agreed on (`date.rs`). Otherwise it is fenced until a majority confirms the clock.
//!
//! The *wall clock* in this file is the caller's `now.wall_ms`. That is normally the cluster time
//! (`cluster_time.rs`), not the host's raw clock.

use chatty_protocol::bugs::bug;
use chatty_protocol::types::time::{Hlc, Now, Time};

use super::cluster_time::elapsed_ms;

/// Whether the clock allows the server to accept writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Fence {
    /// Writes are accepted.
    Open,
    /// Writes are rejected because a majority says that the clock is wrong.
    Skewed,
    /// Writes are rejected because the clock is outside the certificate's validity period and no
    /// majority confirms it.
    Unverified,
    /// Writes are rejected because the date is far beyond the last one that a majority agreed on,
    /// and no majority confirms it.
    Jumped,
}

/// A wall clock was *stepped*, that is, set to another time, if it has moved by more than this
/// relative to the monotonic clock. A gradual adjustment moves it less between two checks.
pub(super) const STEP_MS: u64 = 100;

/// The largest error of a clock that drift can explain: 30 minutes, which is about 200 days at 100
/// parts per million.
pub const HORIZON_MS: u64 = 30 * 60_000;

/// A certificate's validity period, in Unix milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Validity {
    begins_ms: u64,
    ends_ms: u64,
}

impl Validity {
    fn excludes(self, ms: u64) -> bool {
        ms < self.begins_ms || ms > self.ends_ms
    }
}

/// A time in Unix milliseconds, and the monotonic time at which it was taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Reading {
    ms: u64,
    taken_at: Time,
}

impl Reading {
    /// The reading, advanced to `now` by the monotonic clock.
    fn advanced_to(self, now: Time) -> u64 {
        self.ms.saturating_add(elapsed_ms(self.taken_at, now))
    }
}

/// A server's hybrid logical clock, and the results of the checks that can fence the server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Clock {
    /// The newest timestamp that was issued or followed.
    last: Hlc,
    /// How far the servers' clocks may differ if they are not corrected.
    max_skew_ms: u64,
    /// The median of the clocks at the last comparison with a majority.
    median: Option<Reading>,
    /// The verdict of the last comparison with a majority: whether this clock was too far from
    /// their median.
    is_skewed: bool,
    /// Whether all servers correct the drift of their clocks, so that the limits are
    /// [`HORIZON_MS`].
    allows_drift: bool,
    /// Whether a majority was linked at the last call of [`Self::judge`].
    is_judged_by_majority: bool,
    certificate: Option<Validity>,
    /// Whether this clock is outside the certificate's validity period.
    is_outside_certificate: bool,
    /// Whether the date has jumped far ahead, and needs a majority to confirm it.
    has_date_jumped: bool,
    /// The wall clock at the last call of [`Self::check`].
    last_checked_wall: Option<Reading>,
}

impl Clock {
    /// Creates a clock that continues after `last`, the greatest timestamp on disk that is not too
    /// far ahead.
    pub const fn new(last: Hlc, max_skew_ms: u64) -> Self {
        Self {
            last,
            max_skew_ms,
            median: None,
            is_skewed: false,
            allows_drift: false,
            is_judged_by_majority: false,
            certificate: None,
            is_outside_certificate: false,
            has_date_jumped: false,
            last_checked_wall: None,
        }
    }

    /// Creates a clock that continues after the timestamps on a disk. Those that are more than
    /// `max_skew_ms` ahead of `now` are ignored.
    pub fn load(stamps: impl Iterator<Item = Hlc>, max_skew_ms: u64, now: Now) -> Self {
        let limit_ms = now.wall_ms.saturating_add(max_skew_ms);
        let last = stamps.filter(|stamp| stamp.ms() <= limit_ms).max().unwrap_or_default();
        Self::new(last, max_skew_ms)
    }

    /// Sets whether all servers correct the drift of their clocks.
    pub(super) const fn allow_drift(&mut self, allows: bool) {
        self.allows_drift = allows;
    }

    pub(super) const fn allows_drift(&self) -> bool {
        self.allows_drift
    }

    /// How far ahead a timestamp may be and still be followed.
    #[doc(hidden)]
    pub fn lead_max_ms(&self) -> u64 {
        if self.allows_drift && !bug!(HorizonIgnored) { HORIZON_MS } else { self.max_skew_ms }
    }

    /// The time that this server reports to its peers for comparison. It is the wall clock, unless
    /// the last timestamp is further ahead than drift can explain. Then it is that timestamp.
    pub fn reading_ms(&self, now: Now) -> u64 {
        let explicable_lead_ms = if self.allows_drift { HORIZON_MS + self.max_skew_ms } else { 0 };
        if self.last.ms() > now.wall_ms.saturating_add(explicable_lead_ms) {
            self.last.ms()
        } else {
            now.wall_ms
        }
    }

    /// The last median, advanced to `now`, or `None` if no majority has been linked yet.
    fn median_ms(&self, now: Now) -> Option<u64> {
        self.median.map(|median| median.advanced_to(now.time))
    }

    /// The time that is reported to clients and used to validate message IDs. It is
    /// [`Self::reading_ms`], but a fenced server uses the median if it knows one.
    pub fn client_time_ms(&self, now: Now) -> u64 {
        match self.median_ms(now) {
            Some(median) if self.is_fenced() => median,
            _ => self.reading_ms(now),
        }
    }

    /// The latest time that a timestamp may have and still be followed.
    fn latest_followed_ms(&self, now: Now) -> u64 {
        let latest_ms = now.wall_ms.max(self.median_ms(now).unwrap_or(0));
        latest_ms.saturating_add(self.lead_max_ms())
    }

    /// Whether a timestamp is not too far ahead to be followed. Only then can this server order an
    /// event after it.
    pub fn is_within_skew(&self, now: Now, stamp: Hlc) -> bool {
        stamp.ms() <= self.latest_followed_ms(now)
    }

    /// Issues a timestamp that is later than all that this clock has issued or followed. It is also
    /// later than `seen`, the newest timestamp that the event's author has seen, unless that is too
    /// far ahead.
    pub fn stamp(&mut self, now: Now, seen: Hlc) -> Hlc {
        let mut stamp = Hlc::at_ms(now.wall_ms).max(self.last.next());
        if self.is_within_skew(now, seen) {
            stamp = stamp.max(seen.next());
        }
        self.last = stamp;
        stamp
    }

    /// Follows another server's timestamp unless it is too far ahead.
    pub fn observe(&mut self, now: Now, stamp: Hlc) {
        if bug!(ClockNotMerged) {
            return;
        }
        if self.is_within_skew(now, stamp) {
            self.last = self.last.max(stamp);
        }
    }

    /// Sets the last timestamp back to `ms`, a time that a majority has confirmed, if it is too far
    /// ahead of that. Timestamps must increase within a log, so this is allowed only before the
    /// run's first event.
    pub fn rewind(&mut self, ms: u64) {
        if self.last.ms() > ms.saturating_add(self.lead_max_ms()) {
            self.last = Hlc::at_ms(ms);
        }
    }

    /// The newest timestamp issued or followed.
    pub const fn last(&self) -> Hlc {
        self.last
    }

    /// Compares this clock with the median, and records whether it is too far off. `others` has the
    /// clocks of the other linked voters in Unix milliseconds, and `voters` is the number of all
    /// voters. Without a majority of clocks, the last verdict stands.
    pub fn judge(&mut self, now: Now, others: &[u64], voters: usize) {
        let own_ms = self.reading_ms(now);
        let mut clocks = others.to_vec();
        clocks.push(own_ms);

        // A single server has nothing to compare with.
        self.is_judged_by_majority = !others.is_empty() && clocks.len() * 2 > voters;
        if !self.is_judged_by_majority {
            return;
        }

        clocks.sort_unstable();
        let lower_middle = (clocks.len() - 1) / 2;
        let Some(median) = clocks.get(lower_middle).copied() else { return };
        self.median = Some(Reading { ms: median, taken_at: now.time });

        // Both the wall clock and the reading are checked. The wall clock may be behind while the
        // timestamps, which follow other servers, are right. Or the timestamps may still be ahead
        // after the wall clock was corrected.
        let limit_ms = if self.allows_drift { HORIZON_MS } else { self.max_skew_ms / 2 };
        let is_off = |ms: u64| ms.abs_diff(median) > limit_ms;
        self.is_skewed = is_off(now.wall_ms) || is_off(own_ms);
    }

    /// Sets the certificate's validity period, in Unix milliseconds.
    pub const fn certified(&mut self, begins_ms: u64, ends_ms: u64) {
        self.certificate = Some(Validity { begins_ms, ends_ms });
    }

    /// Sets whether the date has jumped far ahead, and needs a majority to confirm it.
    pub const fn set_jumped(&mut self, jumped: bool) {
        self.has_date_jumped = jumped;
    }

    /// Runs the checks that need no peers. It records whether the wall clock is outside the
    /// certificate's validity period.
    ///
    /// Returns `true` if the wall clock was stepped since the last call. The caller must then call
    /// [`Self::judge`] again before the clock issues a timestamp.
    pub fn check(&mut self, now: Now) -> bool {
        let is_outside = self.certificate.is_some_and(|validity| validity.excludes(now.wall_ms));
        self.is_outside_certificate = is_outside && !bug!(CertificateIgnored);

        let wall = Reading { ms: now.wall_ms, taken_at: now.time };
        let previous = self.last_checked_wall.replace(wall);
        let Some(previous) = previous else { return false };
        let expected_ms = previous.advanced_to(now.time);
        expected_ms.abs_diff(now.wall_ms) > STEP_MS
    }

    /// Whether the clock allows writes, and if not, why.
    pub const fn fence(&self) -> Fence {
        if self.is_skewed {
            Fence::Skewed
        } else if self.is_outside_certificate && !self.is_judged_by_majority {
            Fence::Unverified
        } else if self.has_date_jumped && !self.is_judged_by_majority {
            Fence::Jumped
        } else {
            Fence::Open
        }
    }

    /// Whether client writes must be rejected because of the clock.
    pub const fn is_fenced(&self) -> bool {
        !matches!(self.fence(), Fence::Open)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A wall-clock time, with the monotonic clock at 0.
    const fn at(wall_ms: u64) -> Now {
        Now { time: Time::from_micros(0), wall_ms }
    }

    #[test]
    fn timestamps_increase_when_wall_clock_goes_back() {
        let mut clock = Clock::new(Hlc::default(), 2000);
        let first = clock.stamp(at(1000), Hlc::default());
        let second = clock.stamp(at(500), Hlc::default());
        assert!(second > first);
    }

    #[test]
    fn timestamp_follows_what_the_writer_saw() {
        let mut clock = Clock::new(Hlc::default(), 2000);
        let seen = Hlc::at_ms(2500);
        assert!(clock.stamp(at(1000), seen) > seen);
    }

    #[test]
    fn timestamp_far_ahead_is_not_followed() {
        let mut clock = Clock::new(Hlc::default(), 2000);
        clock.observe(at(1000), Hlc::at_ms(1_000_000));
        assert_eq!(clock.last(), Hlc::default());
        assert_eq!(clock.stamp(at(1000), Hlc::at_ms(9_000_000)).ms(), 1000);
    }

    #[test]
    fn fenced_clock_reports_the_median() {
        let mut clock = Clock::new(Hlc::default(), 2000);
        clock.judge(at(100_000), &[100_400, 100_500], 3);
        assert_eq!(clock.client_time_ms(at(100_000)), 100_000);
        clock.judge(at(200_000), &[100_400, 100_500], 3);
        assert_eq!(clock.client_time_ms(at(200_000)), 100_500);
    }

    #[test]
    fn fencing_needs_a_majority() {
        let is_fenced_by = |others: &[u64], voters| {
            let mut wrong = Clock::new(Hlc::default(), 2000);
            wrong.judge(at(3_700_000), others, voters);
            wrong.fence() == Fence::Skewed
        };
        assert!(is_fenced_by(&[100_000, 100_100], 5));
        assert!(!is_fenced_by(&[100_000, 100_100], 6));
        assert!(is_fenced_by(&[100_000, 100_100, 100_200], 7));
    }

    #[test]
    fn skewed_server_of_three_fences_itself() {
        let now = at(100_000);
        let mut right = Clock::new(Hlc::default(), 2000);
        right.judge(now, &[100_100, 3_700_000], 3);
        assert!(!right.is_fenced());
        let mut wrong = Clock::new(Hlc::default(), 2000);
        wrong.judge(at(3_700_000), &[100_000, 100_100], 3);
        assert_eq!(wrong.fence(), Fence::Skewed);
        wrong.judge(now, &[100_000, 100_100], 3);
        assert_eq!(wrong.fence(), Fence::Open, "the wrong clock was corrected");
    }

    #[test]
    fn slow_clock_is_fenced_despite_following_timestamps() {
        let behind = at(90_000);
        let others = [100_000, 100_100];
        let mut clock = Clock::new(Hlc::default(), 2000);
        clock.judge(behind, &others, 3);
        assert_eq!(clock.fence(), Fence::Skewed);
        // Other servers write constantly, so the next timestamp would be right although the clock
        // is not.
        clock.observe(behind, Hlc::at_ms(100_050));
        clock.judge(behind, &others, 3);
        assert_eq!(clock.fence(), Fence::Skewed);
        clock.judge(at(100_100), &others, 3);
        assert_eq!(clock.fence(), Fence::Open, "the wall clock was corrected");
    }

    #[test]
    fn corrected_clock_stays_fenced_while_timestamps_are_ahead() {
        let mut clock = Clock::new(Hlc::at_ms(110_000), 2000);
        clock.judge(at(100_000), &[100_000, 100_100], 3);
        assert_eq!(clock.fence(), Fence::Skewed);
    }

    #[test]
    fn alone_the_last_verdict_stands() {
        let mut clock = Clock::new(Hlc::default(), 2000);
        clock.judge(at(5), &[], 3);
        assert!(!clock.is_fenced());
        clock.judge(at(9_000_000), &[5, 6], 3);
        clock.judge(at(9_000_000), &[], 3);
        assert_eq!(clock.fence(), Fence::Skewed);
    }

    #[test]
    fn clock_outside_certificate_validity_needs_a_majority() {
        let mut clock = Clock::new(Hlc::default(), 2000);
        clock.certified(50_000, 100_000);
        for (wall_ms, fence) in [
            (49_999, Fence::Unverified),
            (50_000, Fence::Open),
            (100_000, Fence::Open),
            (100_001, Fence::Unverified),
        ] {
            clock.check(at(wall_ms));
            assert_eq!(clock.fence(), fence, "{wall_ms}");
        }
        clock.judge(at(100_001), &[100_001], 3);
        assert_eq!(clock.fence(), Fence::Open, "a majority confirms the clock despite the expiry");
        clock.judge(at(100_001), &[], 3);
        assert_eq!(clock.fence(), Fence::Unverified, "the majority is gone again");
        clock.certified(50_000, 200_000);
        clock.check(at(100_001));
        assert_eq!(clock.fence(), Fence::Open, "the certificate was renewed");
    }

    #[test]
    fn clock_starts_from_greatest_plausible_timestamp() {
        let start = |stamps: &[u64]| {
            let stamps = stamps.iter().map(|ms| Hlc::at_ms(*ms));
            Clock::load(stamps, 2000, at(1000)).last().ms()
        };
        assert_eq!(start(&[5, 900, 7]), 900);
        assert_eq!(start(&[5, 3000]), 3000, "a lead of exactly the maximum skew is accepted");
        assert_eq!(start(&[5, 3001]), 5);
        assert_eq!(start(&[]), 0);
    }

    #[test]
    fn timestamps_are_followed_up_to_max_skew() {
        let mut clock = Clock::new(Hlc::default(), 2000);
        clock.observe(at(1000), Hlc::at_ms(3000));
        assert_eq!(clock.last(), Hlc::at_ms(3000));
        assert!(clock.is_within_skew(at(1000), Hlc::at_ms(3000)));
        clock.observe(at(1000), Hlc::at_ms(3001));
        assert_eq!(clock.last(), Hlc::at_ms(3000));
        assert!(!clock.is_within_skew(at(1000), Hlc::at_ms(3001)));
        assert_eq!(clock.reading_ms(at(1000)), 3000, "the last timestamp is the later time");
        assert_eq!(clock.reading_ms(at(4000)), 4000);
        clock.observe(at(1000), Hlc::at_ms(2000));
        assert_eq!(clock.last(), Hlc::at_ms(3000), "an older timestamp doesn't set it back");
    }

    #[test]
    fn clock_may_differ_by_half_the_max_skew() {
        let fence = |own: u64, others: &[u64], voters: usize| {
            let mut clock = Clock::new(Hlc::default(), 2000);
            clock.judge(at(own), others, voters);
            clock.fence()
        };
        assert_eq!(fence(11_000, &[10_000, 10_000], 3), Fence::Open);
        assert_eq!(fence(11_001, &[10_000, 10_000], 3), Fence::Skewed);
        assert_eq!(fence(9000, &[10_000, 10_000], 3), Fence::Open);
        assert_eq!(fence(8999, &[10_000, 10_000], 3), Fence::Skewed);
        // With the lower median, the earlier of two clocks is right.
        assert_eq!(fence(20_000, &[10_000], 2), Fence::Skewed);
        assert_eq!(fence(10_000, &[20_000], 2), Fence::Open);
        assert_eq!(fence(10_000, &[20_000, 20_000, 20_000], 4), Fence::Skewed);
        assert_eq!(fence(20_000, &[10_000, 10_000, 20_000], 4), Fence::Skewed);
        // Two of four are no majority, and a single server has nothing to compare with.
        assert_eq!(fence(90_000, &[10_000], 4), Fence::Open);
        assert_eq!(fence(90_000, &[10_000], 3), Fence::Skewed);
        assert_eq!(fence(90_000, &[], 1), Fence::Open);
    }

    #[test]
    fn fenced_clock_extrapolates_the_median() {
        let moment = |micros, wall_ms| Now { time: Time::from_micros(micros), wall_ms };
        let mut clock = Clock::new(Hlc::default(), 2000);
        clock.judge(moment(0, 50_000), &[10_000, 10_100], 3);
        assert_eq!(clock.client_time_ms(moment(0, 50_000)), 10_100);
        assert_eq!(clock.client_time_ms(moment(700_000, 50_700)), 10_800);
        clock.judge(moment(0, 10_000), &[10_000, 10_100], 3);
        assert_eq!(
            clock.client_time_ms(moment(0, 10_000)),
            10_000,
            "a clock that is not fenced reports its own time"
        );
        // A timestamp is compared with the later of the wall clock and the median.
        clock.judge(moment(0, 5000), &[10_000, 10_000], 3);
        assert!(clock.is_within_skew(moment(0, 5000), Hlc::at_ms(12_000)));
        assert!(!clock.is_within_skew(moment(0, 5000), Hlc::at_ms(12_001)));
    }

    #[test]
    fn step_is_detected_and_slew_is_not() {
        let moment = |ms: u64, wall_ms| Now { time: Time::from_micros(ms * 1000), wall_ms };
        let mut clock = Clock::new(Hlc::default(), 2000);
        assert!(!clock.check(moment(0, 1000)), "the first check has no earlier reading");
        assert!(!clock.check(moment(500, 1600)));
        assert!(clock.check(moment(1000, 2201)));
        assert!(!clock.check(moment(1500, 2601)));
        assert!(clock.check(moment(2000, 3000)), "a step backwards counts too");
    }
}
