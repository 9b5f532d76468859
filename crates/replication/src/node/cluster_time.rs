//! Computes the *cluster time*: the wall clock, unless that is behind a time that is known to have
//! passed. The rest of the server sees it as [`Now::wall_ms`].
//!
//! A host without a battery-backed clock boots with an old time. So every write also saves two
//! *lower bounds* of the true time, which a new run advances by its monotonic clock:
//!
//! - The *agreed* time is the median of the clocks of a majority of the voters. One wrong clock
//!   cannot raise it, so a server may adopt it from any peer.
//! - The *stamped* time is the newest timestamp that this server issued or followed (see
//!   `clock.rs`). It may come from a wrong clock on an isolated server, so peers adopt it only if
//!   all their wall clocks are known to be wrong.
//!
//! For example, a server saves 12:00, loses power, and boots with its clock in 1970. Its cluster
//! time then continues from 12:00. That is only an *estimate*, since it lags by the length of the
//! outage.
//!
//! A majority of wall clocks that agree, and are not behind their own agreed times, overrules both
//! bounds. That is safe: every majority includes a server that stored the newest replicated
//! message, and saved its time with it.
//!
//! This file also detects a clock that is far ahead. A date is *unconfirmed* if it is far beyond
//! the last one that a majority or the operator *vouched for*. `date.rs` handles that case.
//!
//! `timekeeping.rs` passes in the peers' clocks, which come with their answers to pings. A *wall
//! clock* here already has the correction of `drift.rs`. A [`Time`] is always monotonic, and points
//! in time as `u64` are Unix milliseconds. See also
//! `docs/internals/decisions/0021-cluster-time.md`.

use std::collections::BTreeMap;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::LinkId;
use chatty_protocol::types::time::{Hlc, Now, Time};
use chatty_protocol::wire::frame::{Ping, TimePong};

use crate::store::{LoadedState, SavedTime};

/// A date that is further than this beyond the last one that was vouched for is unconfirmed.
const DATE_JUMP_MAX_MS: u64 = 30 * 86_400_000;

/// A clock reading in Unix milliseconds, and the monotonic time at which it was taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Reading {
    ms: u64,
    taken_at: Time,
}

impl Reading {
    const fn new(ms: u64, taken_at: Time) -> Self {
        Self { ms, taken_at }
    }

    /// The reading, advanced to `now` by the monotonic clock.
    fn advanced_to(self, now: Time) -> u64 {
        self.ms.saturating_add(elapsed_ms(self.taken_at, now))
    }
}

/// The milliseconds from `since` to `now`, or 0 if `since` is later.
pub(super) fn elapsed_ms(since: Time, now: Time) -> u64 {
    u64::try_from(now.since(since).as_millis()).unwrap_or(u64::MAX)
}

/// The clocks of one server at one moment, in Unix milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Clocks {
    wall: u64,
    /// The agreed time, or 0 if the server knows none.
    agreed: u64,
    /// The time that the server's next timestamp would have.
    stamp: u64,
}

impl Clocks {
    /// Whether the wall clock is known to be wrong, because it is too far behind the agreed time.
    const fn is_behind(self, max_skew_ms: u64) -> bool {
        self.wall.saturating_add(max_skew_ms) < self.agreed
    }

    /// Whether the wall clock is close to the median, and not known to be wrong.
    const fn confirms(self, median_ms: u64, max_skew_ms: u64) -> bool {
        !self.is_behind(max_skew_ms) && self.wall.abs_diff(median_ms) <= max_skew_ms
    }
}

/// Whether `count` clocks are a majority of the voters. One clock never is, because nothing checks
/// it.
const fn is_majority(count: usize, voters: usize) -> bool {
    count > 1 && count * 2 > voters
}

/// The lower median of these servers' times, or `None` if they are not a majority. Each server
/// contributes the later of its wall clock and its agreed time.
fn median_of_majority(servers: &[Clocks], voters: usize) -> Option<u64> {
    if !is_majority(servers.len(), voters) {
        return None;
    }

    let mut times: Vec<u64> = servers.iter().map(|clocks| clocks.wall.max(clocks.agreed)).collect();
    times.sort_unstable();
    let lower_middle = (times.len() - 1) / 2;
    times.get(lower_middle).copied()
}

/// A peer's last answer to a ping.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Report {
    clocks: Clocks,
    received_at: Time,
    is_voter: bool,
}

impl Report {
    /// The peer's clocks, advanced to `now`. An unknown time stays 0.
    fn clocks_at(&self, now: Time) -> Clocks {
        let advance =
            |ms| if ms == 0 { 0 } else { Reading::new(ms, self.received_at).advanced_to(now) };
        let Clocks { wall, agreed, stamp } = self.clocks;
        Clocks { wall: advance(wall), agreed: advance(agreed), stamp: advance(stamp) }
    }
}

/// What the cluster time rests on, as of the last comparison with a majority in this run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Basis {
    /// No majority has answered yet. This is unrelated to an unconfirmed date.
    Unconfirmed,
    /// A majority of the wall clocks agree.
    WallClocks,
    /// The wall clocks disagree, or this is the only voter. The time is the best lower bound that
    /// is known.
    Estimate,
}

/// Records that messages were dated by an estimate, so that they don't expire early.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct EstimateUse {
    /// The earliest time that the ID of such a message may have.
    first_ms: u64,
    /// When an estimate was last in use.
    last_used: Time,
}

/// One server's view of the cluster time.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct ClusterTime {
    /// How far two clocks may differ and still agree.
    max_skew_ms: u64,
    /// The wall clock at the last tick.
    wall: Reading,
    /// The agreed time, if one is known.
    agreed: Option<Reading>,
    /// The stamped time, unless none is known or a majority has overruled it.
    stamped: Option<Reading>,
    /// The last date that the operator vouched for, or that the cluster's only voter reached
    /// without a jump.
    confirmed: Option<Reading>,
    /// The last answer on each link.
    reports: BTreeMap<LinkId, Report>,
    basis: Basis,
    /// Whether this wall clock was part of an agreeing majority in this run, and has not fallen
    /// behind since.
    is_wall_trusted: bool,
    /// When this server's certificate became valid, or 0 if unknown. Wall clocks that show an
    /// earlier time must be wrong, so they can't overrule the lower bounds.
    certificate_begins_ms: u64,
    /// `None` if no estimate has been used in this run.
    estimate_use: Option<EstimateUse>,
}

/// Derives the lower bounds from the logs' last timestamps, for a disk without a saved time. Older
/// releases and backups don't have one.
///
/// Any single log may end with a wrong clock's timestamp. But if all logs end in the future, it is
/// this server's clock that is wrong. Otherwise both bounds are 0, which means unknown.
fn time_from_logs(loaded: &LoadedState, max_skew_ms: u64, now: Now) -> SavedTime {
    let log_ends = || loaded.last_stamps().map(|stamp| stamp.ms());
    let is_behind = log_ends().all(|ms| ms > now.wall_ms.saturating_add(max_skew_ms));
    let ms = if is_behind { log_ends().max().unwrap_or(0) } else { 0 };
    SavedTime { agreed_ms: ms, stamped_ms: ms, ..SavedTime::default() }
}

impl ClusterTime {
    /// Resumes from the times on disk. `voters` is the number of the cluster's voters.
    pub(super) fn new(loaded: &LoadedState, voters: usize, max_skew_ms: u64, now: Now) -> Self {
        let saved = loaded.time.unwrap_or_else(|| time_from_logs(loaded, max_skew_ms, now));

        // A saved time of 0 means that it is unknown.
        let resume = |ms| (ms > 0 && !bug!(TimeForgotten)).then_some(Reading::new(ms, now.time));
        Self {
            max_skew_ms,
            wall: Reading::new(now.wall_ms, now.time),
            agreed: resume(saved.agreed_ms),
            stamped: resume(saved.stamped_ms),
            confirmed: resume(saved.confirmed_ms),
            reports: BTreeMap::new(),
            basis: if voters > 1 { Basis::Unconfirmed } else { Basis::Estimate },
            is_wall_trusted: false,
            certificate_begins_ms: 0,
            estimate_use: None,
        }
    }

    /// Records the wall clock at the start of a round of inputs.
    pub(super) const fn tick(&mut self, machine: Now) {
        self.wall = Reading::new(machine.wall_ms, machine.time);
    }

    /// Records that `drift.rs` has corrected the wall clock to `now`. If the clock was set back,
    /// the lower bounds that came from its old value move back with it.
    pub(super) fn correct(&mut self, now: Now) {
        // A bound that is further ahead than this did not come from the old wall clock.
        let old_limit_ms = self.wall.advanced_to(now.time).saturating_add(self.max_skew_ms);
        self.tick(now);

        for bound in [&mut self.agreed, &mut self.stamped].into_iter().flatten() {
            let bound_ms = bound.advanced_to(now.time);
            if (now.wall_ms..=old_limit_ms).contains(&bound_ms) {
                *bound = self.wall;
            }
        }
    }

    /// Sets the start of the certificate's validity period.
    pub(super) const fn certified(&mut self, begins_ms: u64) {
        self.certificate_begins_ms = begins_ms;
    }

    pub(super) const fn basis(&self) -> Basis {
        self.basis
    }

    /// This machine's wall clock at `time`, advanced from the last tick. Unlike [`Self::now`], it
    /// ignores the lower bounds.
    pub(super) fn machine(&self, time: Time) -> Now {
        Now { time, wall_ms: self.wall.advanced_to(time) }
    }

    /// The cluster time for a reading of this machine's clocks.
    pub(crate) fn at(&self, machine: Now) -> Now {
        let stamped = self.stamped.map_or(0, |stamped| stamped.advanced_to(machine.time));
        let passed = self.agreed_ms(machine.time).max(stamped);
        let is_behind = machine.wall_ms.saturating_add(self.max_skew_ms) < passed;
        if is_behind { Now { wall_ms: passed, ..machine } } else { machine }
    }

    /// The cluster time at `time`, based on the wall clock of the last tick.
    pub(super) fn now(&self, time: Time) -> Now {
        self.at(self.machine(time))
    }

    /// How far the cluster time is ahead of the wall clock. This is 0 unless a lower bound has
    /// replaced the wall clock, which makes the cluster time an estimate.
    pub(super) fn lead_ms(&self, time: Time) -> u64 {
        self.now(time).wall_ms - self.wall.advanced_to(time)
    }

    /// The agreed time, capped at this server's own cluster time. This is what `drift.rs` compares.
    /// It may slow all servers' clocks down, which an agreed time that is ahead of them would
    /// prevent.
    pub(super) fn reached_ms(&self, time: Time) -> u64 {
        self.agreed_ms(time).min(self.now(time).wall_ms)
    }

    /// The agreed time, or 0 if none is known.
    fn agreed_ms(&self, time: Time) -> u64 {
        self.agreed.map_or(0, |agreed| agreed.advanced_to(time))
    }

    fn own_clocks(&self, time: Time) -> Clocks {
        let wall = self.wall.advanced_to(time);
        let stamp = self.now(time).wall_ms;
        Clocks { wall, agreed: self.agreed_ms(time), stamp }
    }

    /// The agreed time, if this server uses it as an estimate because its wall clock is behind and
    /// no majority of wall clocks agrees. The peers will adopt that time too. Otherwise `None`.
    pub(super) fn estimate_ms(&self, time: Time) -> Option<u64> {
        let own = self.own_clocks(time);
        (self.basis == Basis::Estimate && own.is_behind(self.max_skew_ms)).then_some(own.agreed)
    }

    /// Records that this server issues a timestamp. A timestamp from the wall clock becomes the
    /// stamped time.
    pub(super) fn stamping(&mut self, time: Time) {
        if self.lead_ms(time) == 0 {
            self.stamped = Some(self.wall);
        } else {
            self.note_estimate(time);
        }
    }

    /// Records that messages may now carry an estimated time, which [`Self::expired_upto_ms`] must
    /// allow for.
    fn note_estimate(&mut self, time: Time) {
        // Messages expire by the time in their IDs, which are made a little before their
        // timestamps.
        let id_ms = self.now(time).wall_ms.saturating_sub(self.max_skew_ms);
        let first_ms = self.estimate_use.map_or(id_ms, |earlier| earlier.first_ms.min(id_ms));
        self.estimate_use = Some(EstimateUse { first_ms, last_used: time });
    }

    /// The times to save with a write. `last` is the newest timestamp that was issued or followed.
    /// The caller fills in `offset_ms`, which belongs to `drift.rs`.
    pub(super) fn to_save(&self, time: Time, last: Hlc) -> SavedTime {
        // If `last` is far ahead of the cluster time, it must not become the next run's lower
        // bound. That happens after a majority has overruled it.
        let limit = self.now(time).wall_ms.saturating_add(self.max_skew_ms);
        SavedTime {
            agreed_ms: self.agreed_ms(time),
            stamped_ms: last.ms().min(limit),
            confirmed_ms: self.confirmed_ms(time),
            offset_ms: 0,
        }
    }

    /// The date in `confirmed`, advanced to `time`, or 0 if there is none.
    fn confirmed_ms(&self, time: Time) -> u64 {
        self.confirmed.map_or(0, |confirmed| confirmed.advanced_to(time))
    }

    /// Whether the date is far beyond both the last one that was vouched for and the start of this
    /// server's certificate. If no date was ever vouched for, any date is accepted.
    pub(crate) fn is_date_unconfirmed(&self, time: Time) -> bool {
        let vouched_ms = self.agreed_ms(time).max(self.confirmed_ms(time));
        let limit_ms = vouched_ms.max(self.certificate_begins_ms).saturating_add(DATE_JUMP_MAX_MS);
        vouched_ms > 0 && self.now(time).wall_ms > limit_ms
    }

    /// Vouches for the current date.
    pub(super) fn confirm(&mut self, time: Time) {
        let ms = self.now(time).wall_ms.max(self.confirmed_ms(time));
        self.confirmed = Some(Reading::new(ms, time));
    }

    /// Builds the longer answer to a peer's `ping`, which adds this server's wall clock and agreed
    /// time to the plain `pong`. Returns `None` if the plain `pong` is enough.
    pub(super) fn answer(
        &self,
        time: Time,
        link: LinkId,
        ping: Ping,
        pong: Ping,
    ) -> Option<TimePong> {
        let own = self.own_clocks(time);
        let skew = self.max_skew_ms;

        // The peer would take the reading in a plain pong for this server's wall clock.
        let is_pong_misleading = pong.clock_ms > own.wall.saturating_add(skew);
        // A peer whose clock is behind needs the agreed time.
        let is_peer_behind = own.agreed > ping.clock_ms.saturating_add(skew)
            || self.reports.get(&link).is_some_and(|peer| peer.clocks.is_behind(skew));

        let is_needed = is_pong_misleading || is_peer_behind;
        is_needed.then_some(TimePong { pong, wall_ms: own.wall, agreed_ms: own.agreed })
    }

    /// Records the clocks in a peer's answer to a ping. The answer must have come quickly, or they
    /// would be stale.
    pub(super) fn report(&mut self, time: Time, link: LinkId, is_voter: bool, answer: TimePong) {
        let TimePong { pong, wall_ms, agreed_ms } = answer;
        let clocks = Clocks { wall: wall_ms, agreed: agreed_ms, stamp: pong.clock_ms };
        self.reports.insert(link, Report { clocks, received_at: time, is_voter });
    }

    pub(super) fn link_down(&mut self, link: LinkId) {
        self.reports.remove(&link);
    }

    /// Compares this server's clocks with those of the linked voters, and updates the agreed time.
    /// `voters` is the number of all voters. Returns the agreed time if a majority of the wall
    /// clocks confirm it, and `None` otherwise.
    pub(super) fn agree(&mut self, time: Time, voters: usize) -> Option<u64> {
        let own = self.own_clocks(time);
        let skew = self.max_skew_ms;
        let peers =
            self.reports.values().filter(|peer| peer.is_voter).map(|peer| peer.clocks_at(time));
        let servers: Vec<Clocks> = peers.chain([own]).collect();
        let median = median_of_majority(&servers, voters);

        if own.is_behind(skew) {
            self.is_wall_trusted = false;
        }

        if let Some(median) = median
            && median >= self.certificate_begins_ms
        {
            let confirming = servers.iter().filter(|clocks| clocks.confirms(median, skew)).count();
            if is_majority(confirming, voters) {
                // The wall clocks overrule both lower bounds.
                self.agreed = Some(Reading::new(median, time));
                self.stamped = None;
                self.basis = Basis::WallClocks;
                self.is_wall_trusted = own.confirms(median, skew);
                return Some(median);
            }
        }

        // No majority of wall clocks confirms a time, so the lower bounds stay in force.
        self.raise_agreed(time, &servers, median);
        if median.is_some() {
            self.basis = Basis::Estimate;
            if self.lead_ms(time) > 0 {
                self.note_estimate(time);
            }
        }
        None
    }

    /// Raises the agreed time to the best lower bound that is known. `servers` has the clocks of
    /// this server and the linked voters, and `median` is `None` unless those are a majority.
    fn raise_agreed(&mut self, time: Time, servers: &[Clocks], median: Option<u64>) {
        let mut passed_ms = median.unwrap_or(0);

        // Adopt the peers' agreed times, unless this wall clock is trusted. A trusted one is more
        // reliable, because a peer's monotonic clock may have run fast while it was isolated.
        if !self.is_wall_trusted {
            for peer in self.reports.values() {
                passed_ms = passed_ms.max(peer.clocks_at(time).agreed);
            }
        }

        // A timestamp may come from a single wrong clock, so it counts only if all wall clocks are
        // known to be wrong.
        if median.is_some() && servers.iter().all(|clocks| clocks.is_behind(self.max_skew_ms)) {
            for clocks in servers {
                passed_ms = passed_ms.max(clocks.stamp);
            }
        }

        if passed_ms > self.agreed_ms(time) {
            self.agreed = Some(Reading::new(passed_ms, time));
        }
    }

    /// The time up to which messages have expired, if they are retained for `age_ms`. `now_ms` is
    /// the cluster time at `time`. The result is normally `now_ms - age_ms`, and earlier if an
    /// estimate is or was in use.
    pub(crate) fn expired_upto_ms(&self, time: Time, now_ms: u64, age_ms: u64) -> u64 {
        // Erasing cannot be undone, so it goes by the wall clock where that is earlier.
        let wall_ms = now_ms.saturating_sub(self.lead_ms(time));
        let upto = wall_ms.saturating_sub(age_ms);

        // An estimate lags by the length of the outage, so its messages look older than they are.
        // They are retained for their full age after the estimate was last in use.
        match self.estimate_use {
            Some(EstimateUse { first_ms, last_used }) if elapsed_ms(last_used, time) < age_ms => {
                upto.min(first_ms)
            }
            _ => upto,
        }
    }
}

#[cfg(test)]
mod tests;
