//! The hybrid logical clock (Kulkarni et al., 2014), and fencing of a server whose clock is wrong.
//!
//! Replicas never reject an event for its timestamp, since that would make them diverge. A
//! timestamp too far ahead is stored but not followed. The *source* is fenced instead
//! (CockroachDB's rule): if a server's wall clock or timestamps differ by more than half the
//! allowed skew from the lower median of itself and its linked voters, it rejects client writes but
//! keeps replicating and serving reads.
//!
//! Once all servers correct their clocks (`drift.rs`), both limits are [`HORIZON_MS`] instead.
//!
//! A server that cannot reach a majority can compare its clock only with its certificate's validity
//! period, and with the last date that a majority agreed on. If the clock is outside the one or far
//! beyond the other, it rejects writes until a majority confirms the clock.
//!
//! While the wall clock is behind a time that is known to have passed, `cluster_time.rs` replaces
//! it.

use chatty_protocol::bugs::bug;
use chatty_protocol::types::time::{Hlc, Now, Time};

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

/// A wall clock that moves by more than this relative to the monotonic clock was stepped. A slewed
/// clock moves less between two checks.
pub(super) const STEP_MS: u64 = 100;

/// How far a clock may have drifted, and so how far ahead a timestamp is followed: 100 ppm for 200 days.
pub const HORIZON_MS: u64 = 30 * 60_000;

/// A server's clock.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Clock {
    last: Hlc,
    max_skew_ms: u64,
    /// The last median of a majority, and when it was taken.
    median: Option<(u64, Time)>,
    fenced: bool,
    /// Whether all servers correct their clocks.
    allows_drift: bool,
    /// Whether the verdict comes from a majority that is currently linked.
    judged: bool,
    /// The certificate's validity period.
    certified_ms: Option<(u64, u64)>,
    /// Whether this clock is outside that period.
    outside: bool,
    /// Whether the date has jumped far ahead, and needs a majority to confirm it.
    jumped: bool,
    /// The last wall-clock reading, and when it was taken.
    last_reading: Option<(u64, Time)>,
}

impl Clock {
    /// Creates a clock that continues after `last`, the greatest timestamp on disk that is not too
    /// far ahead.
    pub const fn new(last: Hlc, max_skew_ms: u64) -> Self {
        Self {
            last,
            max_skew_ms,
            median: None,
            fenced: false,
            allows_drift: false,
            judged: false,
            certified_ms: None,
            outside: false,
            jumped: false,
            last_reading: None,
        }
    }

    /// Creates a clock from the timestamps on a disk.
    pub fn load(stamps: impl Iterator<Item = Hlc>, max_skew_ms: u64, now: Now) -> Self {
        let horizon = now.wall_ms.saturating_add(max_skew_ms);
        let last = stamps.filter(|stamp| stamp.ms() <= horizon).max().unwrap_or_default();
        Self::new(last, max_skew_ms)
    }

    pub(super) const fn allow_drift(&mut self, allows: bool) {
        self.allows_drift = allows;
    }

    pub(super) const fn allows_drift(&self) -> bool {
        self.allows_drift
    }

    /// How far ahead a timestamp is followed.
    #[doc(hidden)]
    pub fn lead_max_ms(&self) -> u64 {
        if self.allows_drift && !bug!(HorizonIgnored) { HORIZON_MS } else { self.max_skew_ms }
    }

    /// The reading that fencing compares: the wall clock, or the last timestamp if that is later and drift doesn't explain it.
    pub fn reading_ms(&self, now: Now) -> u64 {
        let explained_ms = if self.allows_drift { HORIZON_MS + self.max_skew_ms } else { 0 };
        if self.last.ms() > now.wall_ms.saturating_add(explained_ms) {
            self.last.ms()
        } else {
            now.wall_ms
        }
    }

    /// The median, extrapolated to now.
    fn median_ms(&self, now: Now) -> Option<u64> {
        let (ms, at) = self.median?;
        let since = u64::try_from(now.time.since(at).as_millis()).unwrap_or(u64::MAX);
        Some(ms.saturating_add(since))
    }

    /// The time reported to clients and used to validate message ids. It is the median if this
    /// clock is fenced.
    pub fn client_time_ms(&self, now: Now) -> u64 {
        match self.median_ms(now) {
            Some(median) if self.is_fenced() => median,
            _ => self.reading_ms(now),
        }
    }

    fn horizon_ms(&self, now: Now) -> u64 {
        now.wall_ms.max(self.median_ms(now).unwrap_or(0)).saturating_add(self.lead_max_ms())
    }

    /// Whether a timestamp is near enough to be followed, so that an own event can be ordered after
    /// it.
    pub fn is_within_skew(&self, now: Now, stamp: Hlc) -> bool {
        stamp.ms() <= self.horizon_ms(now)
    }

    /// Returns a timestamp later than everything that this server and the writer have seen.
    pub fn stamp(&mut self, now: Now, seen: Hlc) -> Hlc {
        let mut stamp = Hlc::at_ms(now.wall_ms).max(self.last.next());
        if seen.ms() <= self.horizon_ms(now) {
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
        if stamp.ms() <= self.horizon_ms(now) {
            self.last = self.last.max(stamp);
        }
    }

    /// Discards timestamps that are too far ahead of `ms`. Timestamps increase within a log, so
    /// this is allowed only before the first one of a run.
    pub fn rewind(&mut self, ms: u64) {
        if self.last.ms() > ms.saturating_add(self.lead_max_ms()) {
            self.last = Hlc::at_ms(ms);
        }
    }

    /// The newest timestamp issued or followed.
    pub const fn last(&self) -> Hlc {
        self.last
    }

    /// Compares this clock with those of the linked voters (`others`, in milliseconds), out of
    /// `voters` in total. Without a majority the last verdict stands.
    pub fn judge(&mut self, now: Now, others: &[u64], voters: usize) {
        let mut clocks = others.to_vec();
        let own = self.reading_ms(now);
        clocks.push(own);
        self.judged = !others.is_empty() && clocks.len() * 2 > voters;
        if !self.judged {
            return;
        }

        clocks.sort_unstable();
        let Some(median) = clocks.get((clocks.len() - 1) / 2).copied() else { return };
        self.median = Some((median, now.time));

        // The wall clock may be behind while the timestamps, which follow other servers, are right.
        // Or the timestamps may still be ahead after the wall clock was corrected.
        let limit_ms = if self.allows_drift { HORIZON_MS } else { self.max_skew_ms / 2 };
        let is_off = |ms: u64| ms.abs_diff(median) > limit_ms;
        self.fenced = is_off(now.wall_ms) || is_off(own);
    }

    /// Sets the certificate's validity period, in Unix milliseconds.
    pub const fn certified(&mut self, begins_ms: u64, ends_ms: u64) {
        self.certified_ms = Some((begins_ms, ends_ms));
    }

    /// Sets whether the date has jumped far ahead, and needs a majority to confirm it.
    pub const fn set_jumped(&mut self, jumped: bool) {
        self.jumped = jumped;
    }

    /// Compares the clock with the certificate, and returns whether it was stepped since the last
    /// check. If so, it must be compared with the other clocks again before it issues a timestamp.
    pub fn check(&mut self, now: Now) -> bool {
        let outside = |(begins, ends)| now.wall_ms < begins || now.wall_ms > ends;
        self.outside = self.certified_ms.is_some_and(outside) && !bug!(CertificateIgnored);
        let was_set = |(wall_ms, at): (u64, Time)| {
            let passed = u64::try_from(now.time.since(at).as_millis()).unwrap_or(u64::MAX);
            wall_ms.saturating_add(passed).abs_diff(now.wall_ms) > STEP_MS
        };
        self.last_reading.replace((now.wall_ms, now.time)).is_some_and(was_set)
    }

    /// Whether writes are accepted.
    pub const fn fence(&self) -> Fence {
        if self.fenced {
            Fence::Skewed
        } else if self.outside && !self.judged {
            Fence::Unverified
        } else if self.jumped && !self.judged {
            Fence::Jumped
        } else {
            Fence::Open
        }
    }

    /// Whether client writes are to be refused.
    pub const fn is_fenced(&self) -> bool {
        !matches!(self.fence(), Fence::Open)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
        let is_judged = |others: &[u64], voters| {
            let mut wrong = Clock::new(Hlc::default(), 2000);
            wrong.judge(at(3_700_000), others, voters);
            wrong.fence() == Fence::Skewed
        };
        assert!(is_judged(&[100_000, 100_100], 5));
        assert!(!is_judged(&[100_000, 100_100], 6));
        assert!(is_judged(&[100_000, 100_100, 100_200], 7));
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
        assert_eq!(wrong.fence(), Fence::Open, "its clock was corrected");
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
        assert_eq!(clock.fence(), Fence::Open, "corrected");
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
        assert_eq!(clock.fence(), Fence::Open, "the certificate ended, and the clock is right");
        clock.judge(at(100_001), &[], 3);
        assert_eq!(clock.fence(), Fence::Unverified, "alone again");
        clock.certified(50_000, 200_000);
        clock.check(at(100_001));
        assert_eq!(clock.fence(), Fence::Open, "renewed");
    }

    #[test]
    fn clock_starts_from_greatest_plausible_timestamp() {
        let start = |stamps: &[u64]| {
            let stamps = stamps.iter().map(|ms| Hlc::at_ms(*ms));
            Clock::load(stamps, 2000, at(1000)).last().ms()
        };
        assert_eq!(start(&[5, 900, 7]), 900);
        assert_eq!(start(&[5, 3000]), 3000, "as far as clocks may differ");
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
        assert_eq!(clock.reading_ms(at(1000)), 3000, "the stamps are ahead of the wall");
        assert_eq!(clock.reading_ms(at(4000)), 4000);
        clock.observe(at(1000), Hlc::at_ms(2000));
        assert_eq!(clock.last(), Hlc::at_ms(3000), "an older stamp takes nothing back");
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
            "one that is right tells its own"
        );
        // A timestamp is compared with the later of the two.
        clock.judge(moment(0, 5000), &[10_000, 10_000], 3);
        assert!(clock.is_within_skew(moment(0, 5000), Hlc::at_ms(12_000)));
        assert!(!clock.is_within_skew(moment(0, 5000), Hlc::at_ms(12_001)));
    }

    #[test]
    fn step_is_detected_and_slew_is_not() {
        let moment = |ms: u64, wall_ms| Now { time: Time::from_micros(ms * 1000), wall_ms };
        let mut clock = Clock::new(Hlc::default(), 2000);
        assert!(!clock.check(moment(0, 1000)), "nothing to compare with");
        assert!(!clock.check(moment(500, 1600)));
        assert!(clock.check(moment(1000, 2201)));
        assert!(!clock.check(moment(1500, 2601)));
        assert!(clock.check(moment(2000, 3000)), "back");
    }
}
