//! Cluster time: the wall clock, unless that is behind a time that is known to have passed.
//!
//! A host without a battery-backed clock boots with an old time. So every write also saves two
//! lower bounds, which a new run advances by its monotonic clock:
//!
//! - The *agreed* time is the median of a majority of the voters. One wrong clock cannot raise it,
//!   so a server may adopt it from any peer.
//! - The *stamped* time is the newest timestamp that this server issued or followed. It may come
//!   from a wrong clock on an isolated server, so peers adopt it only if all their wall clocks are
//!   known to be wrong.
//!
//! A majority of wall clocks that agree, and are not behind their own agreed times, overrules both
//! bounds. That is safe: every majority includes a server that stored the newest replicated
//! message, and saved its time with it.
//!
//! In the other direction, a date far beyond the last one that a majority or the operator vouched for
//! is *unconfirmed*. A sole voter has no majority to ask, so it vouches for its own clock for as long
//! as that does not jump.
//!
//! The rest of the core sees cluster time as [`Now::wall_ms`]. See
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
    fn at(self, now: Time) -> u64 {
        self.ms.saturating_add(elapsed_ms(self.taken_at, now))
    }
}

pub(super) fn elapsed_ms(since: Time, now: Time) -> u64 {
    u64::try_from(now.since(since).as_millis()).unwrap_or(u64::MAX)
}

/// The clocks of one server at one moment, in Unix milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Clocks {
    wall: u64,
    /// The agreed time, or 0 if the server knows none.
    agreed: u64,
    /// The time of its next timestamp.
    stamp: u64,
}

impl Clocks {
    /// Whether the wall clock is known to be wrong.
    const fn is_behind(self, max_skew_ms: u64) -> bool {
        self.wall.saturating_add(max_skew_ms) < self.agreed
    }

    /// Whether the wall clock is close to the median, and not known to be wrong.
    const fn confirms(self, median_ms: u64, max_skew_ms: u64) -> bool {
        !self.is_behind(max_skew_ms) && self.wall.abs_diff(median_ms) <= max_skew_ms
    }
}

/// Whether `count` clocks are a majority of the voters. One clock never is, because nothing checks it.
const fn is_majority(count: usize, voters: usize) -> bool {
    count > 1 && count * 2 > voters
}

/// The lower median of these servers' times, or `None` if they are not a majority. Each server contributes the later of
/// its wall clock and its agreed time.
fn median_of_majority(servers: &[Clocks], voters: usize) -> Option<u64> {
    if !is_majority(servers.len(), voters) {
        return None;
    }

    let mut times: Vec<u64> = servers.iter().map(|clocks| clocks.wall.max(clocks.agreed)).collect();
    times.sort_unstable();
    times.get((times.len() - 1) / 2).copied()
}

/// A peer's last answer to a ping.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Report {
    clocks: Clocks,
    received: Time,
    is_voter: bool,
}

impl Report {
    /// The peer's clocks, advanced to `now`. An unknown time stays 0.
    fn at(&self, now: Time) -> Clocks {
        let advance = |ms| if ms == 0 { 0 } else { Reading::new(ms, self.received).at(now) };
        let Clocks { wall, agreed, stamp } = self.clocks;
        Clocks { wall: advance(wall), agreed: advance(agreed), stamp: advance(stamp) }
    }
}

/// What the last majority in this run based the time on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Basis {
    /// No majority has answered yet.
    Unconfirmed,
    /// A majority of the wall clocks agree.
    WallClocks,
    /// The wall clocks disagree, or this is the only voter. The time is the best lower bound that is known.
    Estimate,
}

/// One server's view of the cluster time.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct ClusterTime {
    max_skew_ms: u64,
    /// The wall clock at the last tick.
    wall: Reading,
    /// The two lower bounds that the module comment describes.
    agreed: Option<Reading>,
    stamped: Option<Reading>,
    /// See [`SavedTime::confirmed_ms`].
    confirmed: Option<Reading>,
    /// The last answer on each link.
    reports: BTreeMap<LinkId, Report>,
    basis: Basis,
    /// Whether a majority confirmed this wall clock in this run, and it has not fallen behind since.
    wall_confirmed: bool,
    /// When this server's certificate begins. Wall clocks before that overrule nothing.
    earliest_ms: u64,
    /// The first estimated time that messages may carry, and when an estimate was last in use.
    estimated: Option<(u64, Time)>,
}

/// A substitute for the saved time, which older releases and backups don't have.
///
/// Any log may end with a wrong clock's timestamp. But if all logs end in the future, it is this clock that is wrong.
fn time_from_logs(loaded: &LoadedState, max_skew_ms: u64, now: Now) -> SavedTime {
    let log_ends = || loaded.last_stamps().map(|stamp| stamp.ms());
    let is_behind = log_ends().all(|ms| ms > now.wall_ms.saturating_add(max_skew_ms));
    let ms = if is_behind { log_ends().max().unwrap_or(0) } else { 0 };
    SavedTime { agreed_ms: ms, stamped_ms: ms, ..SavedTime::default() }
}

impl ClusterTime {
    /// Resumes from what the disk holds.
    pub(super) fn new(loaded: &LoadedState, voters: usize, max_skew_ms: u64, now: Now) -> Self {
        let saved = loaded.time.unwrap_or_else(|| time_from_logs(loaded, max_skew_ms, now));

        let resume = |ms| (ms > 0 && !bug!(TimeForgotten)).then_some(Reading::new(ms, now.time));
        Self {
            max_skew_ms,
            wall: Reading::new(now.wall_ms, now.time),
            agreed: resume(saved.agreed_ms),
            stamped: resume(saved.stamped_ms),
            confirmed: resume(saved.confirmed_ms),
            reports: BTreeMap::new(),
            basis: if voters > 1 { Basis::Unconfirmed } else { Basis::Estimate },
            wall_confirmed: false,
            earliest_ms: 0,
            estimated: None,
        }
    }

    /// Records the host's clocks.
    pub(super) const fn tick(&mut self, machine: Now) {
        self.wall = Reading::new(machine.wall_ms, machine.time);
    }

    /// Records that the wall clock was corrected. The bounds that came from it move back with it.
    pub(super) fn correct(&mut self, now: Now) {
        // A bound that is further ahead than this did not come from the old wall clock.
        let old_limit_ms = self.wall.at(now.time).saturating_add(self.max_skew_ms);
        self.tick(now);

        for bound in [&mut self.agreed, &mut self.stamped].into_iter().flatten() {
            if (now.wall_ms..=old_limit_ms).contains(&bound.at(now.time)) {
                *bound = self.wall;
            }
        }
    }

    /// Sets the start of the certificate's validity period.
    pub(super) const fn certified(&mut self, begins_ms: u64) {
        self.earliest_ms = begins_ms;
    }

    pub(super) const fn basis(&self) -> Basis {
        self.basis
    }

    /// The host's wall-clock time at `time`.
    pub(super) fn machine(&self, time: Time) -> Now {
        Now { time, wall_ms: self.wall.at(time) }
    }

    /// The cluster time for a reading of the host's clocks.
    pub(crate) fn at(&self, machine: Now) -> Now {
        let stamped = self.stamped.map_or(0, |stamped| stamped.at(machine.time));
        let passed = self.agreed_ms(machine.time).max(stamped);
        let is_behind = machine.wall_ms.saturating_add(self.max_skew_ms) < passed;
        if is_behind { Now { wall_ms: passed, ..machine } } else { machine }
    }

    /// The cluster time at `time`, based on the wall clock of the last tick.
    pub(super) fn now(&self, time: Time) -> Now {
        self.at(self.machine(time))
    }

    /// How far cluster time is ahead of the wall clock. 0 unless that is more than clocks may differ.
    pub(super) fn lead_ms(&self, time: Time) -> u64 {
        self.now(time).wall_ms - self.wall.at(time)
    }

    /// The agreed time, but no more than this server's own cluster time. Reporting a later time to the peers would keep
    /// the servers from slowing down together.
    pub(super) fn reached_ms(&self, time: Time) -> u64 {
        self.agreed_ms(time).min(self.now(time).wall_ms)
    }

    /// The agreed time, or 0 if none is known.
    fn agreed_ms(&self, time: Time) -> u64 {
        self.agreed.map_or(0, |agreed| agreed.at(time))
    }

    fn own(&self, time: Time) -> Clocks {
        let wall = self.wall.at(time);
        let stamp = self.now(time).wall_ms;
        Clocks { wall, agreed: self.agreed_ms(time), stamp }
    }

    /// The agreed time, if this server goes by it because its wall clock is behind. Peers will adopt it.
    pub(super) fn estimate_ms(&self, time: Time) -> Option<u64> {
        let own = self.own(time);
        (self.basis == Basis::Estimate && own.is_behind(self.max_skew_ms)).then_some(own.agreed)
    }

    /// Records that this server issues a timestamp.
    pub(super) fn stamping(&mut self, time: Time) {
        if self.lead_ms(time) == 0 {
            self.stamped = Some(self.wall);
        } else {
            self.note_estimate(time);
        }
    }

    /// Records that messages may now carry an estimated time, which [`Self::expired_upto_ms`] must allow for.
    fn note_estimate(&mut self, time: Time) {
        // A message's id is made a little before its timestamp.
        let id_ms = self.now(time).wall_ms.saturating_sub(self.max_skew_ms);
        let first_ms = self.estimated.map_or(id_ms, |(first_ms, _)| first_ms.min(id_ms));
        self.estimated = Some((first_ms, time));
    }

    /// What to save with a write. `last` is the newest timestamp that was issued or followed.
    pub(super) fn to_save(&self, time: Time, last: Hlc) -> SavedTime {
        // Timestamps that a majority has overruled are not carried into the next run.
        let limit = self.now(time).wall_ms.saturating_add(self.max_skew_ms);
        SavedTime {
            agreed_ms: self.agreed_ms(time),
            stamped_ms: last.ms().min(limit),
            confirmed_ms: self.confirmed_ms(time),
            offset_ms: 0,
        }
    }

    fn confirmed_ms(&self, time: Time) -> u64 {
        self.confirmed.map_or(0, |confirmed| confirmed.at(time))
    }

    /// Whether the date is far beyond the last one that was vouched for. Issuing a certificate
    /// vouches for its start. A disk that has no such date accepts any.
    pub(crate) fn is_date_unconfirmed(&self, time: Time) -> bool {
        let vouched_ms = self.agreed_ms(time).max(self.confirmed_ms(time));
        let limit_ms = vouched_ms.max(self.earliest_ms).saturating_add(DATE_JUMP_MAX_MS);
        vouched_ms > 0 && self.now(time).wall_ms > limit_ms
    }

    /// Vouches for the current date.
    pub(super) fn confirm(&mut self, time: Time) {
        let ms = self.now(time).wall_ms.max(self.confirmed_ms(time));
        self.confirmed = Some(Reading::new(ms, time));
    }

    /// An answer to `ping` that also has the wall clock and the agreed time, or `None` if the plain `pong` is enough.
    pub(super) fn answer(
        &self,
        time: Time,
        link: LinkId,
        ping: Ping,
        pong: Ping,
    ) -> Option<TimePong> {
        let own = self.own(time);
        let skew = self.max_skew_ms;

        // The peer would take the reading in a plain pong for this server's wall clock.
        let is_pong_misleading = pong.clock_ms > own.wall.saturating_add(skew);
        let is_peer_behind = own.agreed > ping.clock_ms.saturating_add(skew)
            || self.reports.get(&link).is_some_and(|peer| peer.clocks.is_behind(skew));

        let is_needed = is_pong_misleading || is_peer_behind;
        is_needed.then_some(TimePong { pong, wall_ms: own.wall, agreed_ms: own.agreed })
    }

    /// Records the clocks in a peer's answer to a ping. The answer must have come quickly, or they would be stale.
    pub(super) fn report(&mut self, time: Time, link: LinkId, is_voter: bool, answer: TimePong) {
        let TimePong { pong, wall_ms, agreed_ms } = answer;
        let clocks = Clocks { wall: wall_ms, agreed: agreed_ms, stamp: pong.clock_ms };
        self.reports.insert(link, Report { clocks, received: time, is_voter });
    }

    pub(super) fn link_down(&mut self, link: LinkId) {
        self.reports.remove(&link);
    }

    /// Compares this server's clocks with those of the linked voters, and updates the agreed time. The cluster has
    /// `voters` in all. Returns the agreed time if a majority of the wall clocks confirm it, and `None` otherwise.
    pub(super) fn agree(&mut self, time: Time, voters: usize) -> Option<u64> {
        let own = self.own(time);
        let skew = self.max_skew_ms;
        let peers = self.reports.values().filter(|peer| peer.is_voter).map(|peer| peer.at(time));
        let servers: Vec<Clocks> = peers.chain([own]).collect();
        let median = median_of_majority(&servers, voters);

        if own.is_behind(skew) {
            self.wall_confirmed = false;
        }

        if let Some(median) = median
            && median >= self.earliest_ms
        {
            let confirming = servers.iter().filter(|clocks| clocks.confirms(median, skew)).count();
            if is_majority(confirming, voters) {
                // The wall clocks overrule both lower bounds.
                self.agreed = Some(Reading::new(median, time));
                self.stamped = None;
                self.basis = Basis::WallClocks;
                self.wall_confirmed = own.confirms(median, skew);
                return Some(median);
            }
        }

        self.raise_agreed(time, &servers, median);
        if median.is_some() {
            self.basis = Basis::Estimate;
            if self.lead_ms(time) > 0 {
                self.note_estimate(time);
            }
        }
        None
    }

    /// Raises the agreed time to the best lower bound that is known. `servers` has the clocks of this server and the
    /// linked voters, and `median` is `None` unless those are a majority.
    fn raise_agreed(&mut self, time: Time, servers: &[Clocks], median: Option<u64>) {
        let mut passed_ms = median.unwrap_or(0);

        // A peer's monotonic clock may have run fast while it was isolated. A confirmed wall clock
        // is more reliable.
        if !self.wall_confirmed {
            for peer in self.reports.values() {
                passed_ms = passed_ms.max(peer.at(time).agreed);
            }
        }

        // A timestamp may come from a single wrong clock, so it counts only if all wall clocks are known to be wrong.
        if median.is_some() && servers.iter().all(|clocks| clocks.is_behind(self.max_skew_ms)) {
            for clocks in servers {
                passed_ms = passed_ms.max(clocks.stamp);
            }
        }

        if passed_ms > self.agreed_ms(time) {
            self.agreed = Some(Reading::new(passed_ms, time));
        }
    }

    /// Up to which time messages are older than `age_ms`, when the cluster's clock reads `now_ms`.
    pub(crate) fn expired_upto_ms(&self, time: Time, now_ms: u64, age_ms: u64) -> u64 {
        // Erasing cannot be undone, so it goes by the wall clock where that is earlier.
        let wall_ms = now_ms.saturating_sub(self.lead_ms(time));
        let upto = wall_ms.saturating_sub(age_ms);

        // An estimate lags by the length of the outage, so its messages look older than they are. They are retained for
        // their full age after the estimate was last in use.
        match self.estimated {
            Some((first_ms, last_used)) if elapsed_ms(last_used, time) < age_ms => {
                upto.min(first_ms)
            }
            _ => upto,
        }
    }
}

#[cfg(test)]
mod tests;
