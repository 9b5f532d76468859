//! Detects missing events and requests them until they arrive.
//!
//! A `Want` is sent for announced events that no push delivered within `ihave_timeout`, and for
//! holes before pushed events after `gap_delay`. There is one request per log at a time. An
//! unanswered request goes to another link after the first link's round trip plus 100 ms, doubling
//! up to 2 s, as long as any live peer claims the events. A slow link is left to finish while it delivers.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{LinkId, Log, SEQ_MAX};
use chatty_protocol::wire::frame::{Digest, HAVES_MAX, Have, Push, Want};

use super::sites::SPARE_AFTER;
use super::{Broadcast, Frame, LogState, Now, Time};

/// A server that lacks fewer events of a log than this asks for that log to be pushed again.
const NEAR_EVENTS: u64 = 1000;

/// How often to reconsider a request that waits for a slow link.
const RECHECK: Duration = Duration::from_millis(500);

/// What is known to be missing of one log.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Repair {
    /// When to ask for an announced event, and its number.
    announced: Option<(Time, u64)>,
    /// When to ask for a hole.
    hole: Option<(Time, LinkId)>,
    /// The outstanding request.
    pending: Option<PendingWant>,
    /// Since when only spare links have had the next event, and its number.
    spare_since: Option<(Time, u64)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct PendingWant {
    link: LinkId,
    until: Time,
    backoff: Duration,
    /// Whether the link is slow, and has not finished its response.
    is_slow: bool,
}

/// How a `Range` relates to the request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RangeStatus {
    /// More follows.
    Partial,
    /// The last of a window.
    Done,
    /// It is empty: the peer cannot serve what it claimed.
    Empty,
}

/// Whether a peer announced only what grew, or everything that it holds. A full announcement is
/// authoritative even if it is less than before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Announcement {
    Incremental,
    Full,
}

impl Repair {
    /// Sets all armed timers to `then` and resets the backoff.
    #[cfg(any(test, feature = "models"))]
    pub(super) fn set_deadlines(&mut self, then: Time) {
        self.announced = self.announced.map(|(_, target)| (then, target));
        self.hole = self.hole.map(|(_, link)| (then, link));
        self.pending = self.pending.map(|pending| PendingWant {
            until: then,
            backoff: Duration::from_micros(1),
            ..pending
        });
    }

    pub(super) fn deadline(&self) -> Option<Time> {
        // While a request is outstanding, the other timers wait for it.
        match self.pending {
            Some(pending) => Some(pending.until),
            None => {
                let announced = self.announced.map(|(at, _)| at);
                let hole = self.hole.map(|(at, _)| at);
                announced.into_iter().chain(hole).min()
            }
        }
    }
}

impl Broadcast {
    /// Handles a peer's announcement of what it holds durably.
    pub(super) fn on_haves(
        &mut self,
        now: Now,
        link: LinkId,
        haves: &[Have],
        announcement: Announcement,
    ) -> Result<(), String> {
        if haves.len() > HAVES_MAX {
            return Err(format!("more than {HAVES_MAX} prefixes in one frame"));
        }
        if haves.iter().any(|have| have.upto > SEQ_MAX) {
            return Err("an invalid log prefix".into());
        }

        let Some(from) = self.links.get(&link) else { return Ok(()) };
        let server = from.peer.server;
        let in_flight = from.frame_time() / 4;
        for have in haves {
            if !self.ensure_log(have.log) {
                return Err(format!("more than {} logs", super::LOGS_MAX));
            }

            self.link_has(link, have.log, have.upto);
            if announcement == Announcement::Incremental {
                self.count_disk(server, have.log, have.upto);
            }

            let Some(state) = self.logs.get_mut(&have.log) else { continue };
            if state.chain_at(have.upto).is_some_and(|held| held != have.chain) {
                self.fork(have.log, link);
                continue;
            }
            if have.upto < state.next || state.forked {
                continue;
            }

            if have.log == self.own {
                self.fork(have.log, link);
                continue;
            }

            // Request what a new peer holds immediately. Incrementally announced events are
            // probably in flight.
            let delay = match announcement {
                Announcement::Incremental => self.timing.ihave_timeout + in_flight,
                Announcement::Full => Duration::ZERO,
            };
            let at = now.time + delay;
            match &mut state.repair.announced {
                Some((due, target)) => {
                    *due = (*due).min(at);
                    *target = (*target).max(have.upto);
                }
                none => *none = Some((at, have.upto)),
            }
            self.waiting.insert(have.log);
        }

        if announcement == Announcement::Full {
            self.gather_vector(link, haves);
        }
        Ok(())
    }

    pub(super) fn send_digest(&mut self, link: LinkId) {
        let digest = self.digest();
        if let Some(link) = self.links.get_mut(&link) {
            link.pending_digest = Some((digest.hash, self.durable.clone()));
        }
        self.send_control(link, Frame::Digest(digest));
    }

    pub(super) fn on_digest(&mut self, link: LinkId, hash: u64) {
        let now = self.digest().hash;
        let Some(from) = self.links.get_mut(&link) else { return };

        // Equal hashes are as good as the full vector: the peer's disk holds what ours does, or did
        // when we sent the digest.
        let pending =
            from.pending_digest.take_if(|(pending, _)| *pending == hash).map(|(_, vector)| vector);
        let held = if hash == now { Some(self.durable.clone()) } else { pending };
        let Some(held) = held else {
            self.send_vector(link);
            return;
        };
        held.iter().for_each(|(log, upto)| from.raise_has(log, upto));

        // The peer must learn this too, once, although neither side sends its vector.
        let first = !from.has_announced;
        let held: BTreeMap<Log, u64> = held.iter().collect();
        let server = from.peer.server;
        let more = |(log, upto): (&Log, &u64)| held.get(log).is_none_or(|held| held < upto);
        if self.disks.get(&server).is_some_and(|disk| disk.iter().any(more)) {
            // The peer announced more, so the hash may be older than that. Only the full vector can
            // prove a rollback, and a mismatching hash makes the peer send it.
            self.send_control(link, Frame::Digest(Digest { hash: !hash }));
            return;
        }

        self.recount(link, &held);
        if first {
            self.send_control(link, Frame::Digest(Digest { hash }));
        }
    }

    /// Records that an event arrived whose predecessor is missing.
    pub(super) fn hole(&mut self, now: Now, link: LinkId, log: Log) {
        let at = now.time + self.timing.gap_delay;
        let Some(state) = self.logs.get_mut(&log) else { return };
        if state.repair.hole.is_none() {
            state.repair.hole = Some((at, link));
        }
        self.waiting.insert(log);
    }

    /// Records that an event was dropped because the disk is behind.
    pub(super) fn missing_later(&mut self, now: Now, log: Log) {
        let at = now.time + self.timing.want_retry_min;
        let Some(state) = self.logs.get_mut(&log) else { return };
        if state.repair.announced.is_none() {
            state.repair.announced = Some((at, state.next));
        }
        self.waiting.insert(log);
    }

    /// Updates the repair state after events of the log were applied.
    pub(super) fn progressed(&mut self, now: Now, log: Log) {
        let timeout = self.timing.ihave_timeout;
        let furthest = self.furthest_held(log);
        let Some(state) = self.logs.get_mut(&log) else { return };
        let next = state.next;
        if state.repair.announced.is_some_and(|(_, target)| target < next) {
            // Newer announcements get a time-out of their own.
            state.repair.announced = (furthest >= next).then_some((now.time + timeout, furthest));
        }

        if state.repair.hole.is_some() && state.buffer.is_empty() {
            state.repair.hole = None;
            // Events that did not fit in the buffer may never be announced again.
            if furthest >= next {
                state.repair.announced.get_or_insert((now.time + timeout, furthest));
            }
        }

        if let Some(pending) = &mut state.repair.pending {
            pending.backoff = self.timing.want_retry_min;
            if furthest < next {
                state.repair.pending = None;
            }
        }
        self.note_timers(log);
    }

    /// Gives a slow link that is delivering a log the time for its next frame.
    pub(super) fn postpone_repair(&mut self, now: Now, link: LinkId, log: Log) {
        let time =
            self.links.get(&link).map(|link| link.frame_time() / 2).filter(|time| !time.is_zero());
        let announced = self.logs.get_mut(&log).and_then(|state| state.repair.announced.as_mut());
        if let (Some(time), Some((due, _))) = (time, announced) {
            *due = now.time + time;
        }
    }

    /// Whether a new request would only repeat what a slow link is sending.
    fn is_response_coming(&self, now: Now, log: Log, pending: PendingWant) -> bool {
        let is_quick_source = |link: &super::Link| {
            link.frame_time().is_zero() && !link.suspect && link.has(log) > self.held_of(log)
        };
        pending.is_slow
            && self.links.get(&pending.link).is_some_and(|link| now.time < link.busy_until)
            && !self.links.values().any(is_quick_source)
    }

    fn note_timers(&mut self, log: Log) {
        match self.logs.get(&log).and_then(|state| state.repair.deadline()) {
            Some(_) => self.waiting.insert(log),
            None => self.waiting.remove(&log),
        };
    }

    /// The furthest any live link claims to hold.
    pub(super) fn furthest_held(&self, log: Log) -> u64 {
        self.links.values().map(|link| link.has(log)).max().unwrap_or(0)
    }

    /// Handles a log's repair timer by requesting what is missing.
    pub(super) fn repair(&mut self, now: Now, log: Log) {
        let furthest = self.furthest_held(log);
        let full = self.is_full();
        let coming = self
            .logs
            .get(&log)
            .and_then(|state| state.repair.pending)
            .filter(|pending| self.is_response_coming(now, log, *pending));
        let Some(state) = self.logs.get_mut(&log) else { return };
        if let Some(pending) = coming {
            state.repair.pending = Some(PendingWant { until: now.time + RECHECK, ..pending });
            return;
        }

        let last = state.repair.pending.take();
        state.repair.announced = None;
        let hole = state.repair.hole.take();
        if bug!(TwoWants)
            && last.is_some_and(|pending| pending.backoff > self.timing.want_retry_min)
        {
            self.note_timers(log);
            return;
        }

        if furthest < state.next {
            // No live peer claims it. A new link or `Have` restarts the repair.
            self.note_timers(log);
            return;
        }
        if full {
            // The response would be dropped. A disk may stay full for days, and peers pay for what
            // they send.
            self.missing_later(now, log);
            return;
        }

        let next = state.next;
        let mut able: Vec<LinkId> =
            self.links.iter().filter(|(_, l)| l.has(log) >= next).map(|(id, _)| *id).collect();
        let is_spare = |id: &LinkId| self.links.get(id).is_some_and(super::Link::is_spare);
        if able.iter().all(is_spare) {
            state.repair.spare_since.take_if(|(_, seq)| *seq != next);
            let (since, _) = *state.repair.spare_since.get_or_insert((now.time, next));
            if now.time < since.max(self.repaired_at) + SPARE_AFTER {
                state.repair.announced = Some((now.time + RECHECK, next));
                return self.note_timers(log);
            }
        } else {
            // Only a link that fails to answer is replaced by a spare.
            let has_failed =
                last.is_some_and(|last| last.is_slow || last.backoff >= self.timing.want_retry_max);
            able.retain(|id| has_failed || !is_spare(id));
        }
        able.sort_by_key(|id| self.rank(*id, log));

        // Request a hole from the link that revealed it, and retry a failed request elsewhere.
        let best = able.first().copied();
        let link = match (last, hole) {
            (Some(pending), _) => able.iter().find(|id| **id != pending.link).copied().or(best),
            (None, Some((_, link))) if able.contains(&link) => Some(link),
            (None, _) => best,
        };
        let backoff = last.map_or(self.timing.want_retry_min, |pending| {
            pending.backoff.saturating_mul(2).min(self.timing.want_retry_max)
        });
        if let Some(link) = link {
            self.send_want(now, log, link, backoff);
        }
        self.note_timers(log);
    }

    fn send_want(&mut self, now: Now, log: Log, link: LinkId, backoff: Duration) {
        let jitter = Duration::from_micros(
            self.rng.below(u64::try_from(backoff.as_micros()).unwrap_or(u64::MAX) / 4 + 1),
        );
        let Some(source) = self.links.get_mut(&link) else { return };
        source.set_busy(now.time);

        let to = source.has(log);
        let is_slow = !source.frame_time().is_zero();
        let until = now.time + self.round_trip(link) + backoff + jitter;
        let Some(state) = self.logs.get_mut(&log) else { return };
        let from = state.next;
        let push = if to.saturating_sub(from) < NEAR_EVENTS {
            state.feeding.unprune(link);
            Push::Start
        } else {
            Push::Unchanged
        };

        state.repair.pending = Some(PendingWant { link, until, backoff, is_slow });
        self.counts.wants += 1;
        self.send_control(link, Frame::Want(Want { log, from, to, push }));
        self.waiting.insert(log);
    }

    /// The minimum response time of a link. Asking another link sooner would cause duplicates. It
    /// is capped so that an absurd measurement does not delay repair.
    fn round_trip(&self, link: LinkId) -> Duration {
        let micros = self.links.get(&link).map_or(0, |link| link.rtt_micros);
        Duration::from_micros(micros).min(self.timing.want_retry_max)
    }

    /// Handles a part of the response to a `Want`.
    pub(super) fn on_range_answer(
        &mut self,
        now: Now,
        link: LinkId,
        log: Log,
        answer: RangeStatus,
    ) {
        let furthest = self.furthest_held(log);
        let retry = self.timing.want_retry_min;
        let round_trip = self.round_trip(link);
        let Some(state) = self.logs.get_mut(&log) else { return };
        let next = state.next;
        let Some(pending) = state.repair.pending.filter(|pending| pending.link == link) else {
            return;
        };
        if answer == RangeStatus::Partial {
            let until = now.time + round_trip + retry.saturating_mul(4);
            state.repair.pending = Some(PendingWant { until, ..pending });
            return;
        }

        let has = self.links.get(&link).map_or(0, |l| l.has(log));
        let full = self.is_full();
        if has >= next && !full && answer == RangeStatus::Done {
            // The peer has more, so request the next window from it.
            self.send_want(now, log, link, retry);
        } else if furthest >= next {
            // Other peers have more, this one sent nothing, or the disk must catch up first.
            if let Some(state) = self.logs.get_mut(&log) {
                state.repair.pending =
                    Some(PendingWant { until: now.time + retry, is_slow: false, ..pending });
            }
        } else if let Some(state) = self.logs.get_mut(&log) {
            state.repair.pending = None;
        }
        self.note_timers(log);
    }

    /// Redirects the requests of a lost link to another one.
    pub(super) fn redirect_wants(&mut self, now: Now, log: Log, link: LinkId) {
        let Some(state) = self.logs.get_mut(&log) else { return };
        if state.repair.pending.is_some_and(|pending| pending.link == link) {
            state.repair.pending = None;
            self.repair(now, log);
        } else if state.repair.hole.is_some_and(|(_, from)| from == link) {
            state.repair.hole = None;
            self.repair(now, log);
        }
    }

    /// Events that live links hold and that are not on this server's disk. Imported ones don't count,
    /// because a server that lacks them can still serve its clients.
    pub fn lag(&self) -> u64 {
        self.sum_claimed(|log, upto| self.lag_of(log, upto))
    }

    /// The same with imported events.
    pub fn lag_with_imports(&self) -> u64 {
        self.sum_claimed(|log, upto| self.unsaved_of(log, upto))
    }

    /// The number of events that live peers hold and that have not arrived yet.
    pub fn missing(&self) -> u64 {
        self.sum_claimed(|log, upto| self.lacking(log, upto))
    }

    pub(super) fn sum_claimed(&self, of: impl Fn(Log, u64) -> u64) -> u64 {
        let mut furthest: BTreeMap<Log, u64> = BTreeMap::new();
        for link in self.links.values() {
            for (log, upto) in &link.has {
                let held = furthest.entry(*log).or_insert(0);
                *held = (*held).max(*upto);
            }
        }
        furthest.iter().fold(0, |sum, (log, upto)| sum.saturating_add(of(*log, *upto)))
    }

    /// The [lag](Self::lag) behind one link.
    pub fn behind(&self, link: LinkId) -> u64 {
        let has = self.links.get(&link).map(|link| &link.has);
        let lacking = has.into_iter().flatten().map(|(log, upto)| self.lag_of(*log, *upto));
        lacking.fold(0, u64::saturating_add)
    }

    pub(super) fn lacking(&self, log: Log, upto: u64) -> u64 {
        self.behind_by(log, upto, LogState::held)
    }

    pub(super) fn lag_of(&self, log: Log, upto: u64) -> u64 {
        if log.origin.is_import() && !bug!(ImportIsLag) { 0 } else { self.unsaved_of(log, upto) }
    }

    fn unsaved_of(&self, log: Log, upto: u64) -> u64 {
        self.behind_by(log, upto, |state| state.durable)
    }

    /// Forked logs are not waited for.
    fn behind_by(&self, log: Log, upto: u64, of: impl Fn(&LogState) -> u64) -> u64 {
        let held = self.logs.get(&log).filter(|state| !state.forked);
        held.map_or(0, |state| upto.saturating_sub(of(state)))
    }
}
