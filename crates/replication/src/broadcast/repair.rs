//! Detects missing events and requests them until they arrive.
//!
//! A server sends a `Want` in two cases:
//!
//! - A peer has announced events, and no push has delivered them within `ihave_timeout`.
//! - An event has arrived before its predecessors, and this *hole* is still there after `gap_delay`.
//!
//! Each log has at most one request at a time. If it is not answered within the link's round trip plus a backoff, it
//! goes to another link. The backoff starts at 100 ms and doubles up to 2 s. Retries continue as long as any live peer
//! claims the events. A slow link that is still delivering is left to finish.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{LinkId, Log, SEQ_MAX, ServerId};
use chatty_protocol::wire::frame::{Digest, HAVES_MAX, Have, Push, Want};

use super::sites::SPARE_AFTER;
use super::{Broadcast, Frame, Link, LogState, Now, Time};

/// A server that lacks fewer events of a log than this asks for that log to be pushed again.
const NEAR_EVENTS: u64 = 1000;

/// How often to reconsider a request that is waiting for a slow link, or for the carrier between two sites.
const RECHECK: Duration = Duration::from_millis(500);

/// What is known to be missing of one log.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Repair {
    /// When to ask for announced events, and the sequence number of the last of them.
    announced: Option<(Time, u64)>,
    /// When to ask for the events in a hole, and the link that revealed the hole.
    hole: Option<(Time, LinkId)>,
    /// The outstanding request.
    pending: Option<PendingWant>,
    /// Since when only spare links have had the next event, and that event's sequence number.
    spare_since: Option<(Time, u64)>,
}

/// A `Want` that was sent, and whose events have not all arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct PendingWant {
    link: LinkId,
    /// When to retry.
    until: Time,
    /// How long the link was given to respond, on top of its round trip.
    backoff: Duration,
    /// Whether the link is slow, and has not finished its response.
    is_slow: bool,
}

/// How a `Range` relates to the request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RangeStatus {
    /// More frames of the response follow.
    Partial,
    /// It ends the response. A response has a size limit, so the peer may have more events.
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

    /// When the log's repair timer fires, or `None` if it is not armed.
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

        // Request what a new peer holds immediately. Incrementally announced events are probably in flight.
        let delay = match announcement {
            Announcement::Incremental => self.timing.ihave_timeout + from.frame_time() / 4,
            Announcement::Full => Duration::ZERO,
        };

        for have in haves {
            if !self.ensure_log(have.log) {
                return Err(format!("more than {} logs", super::LOGS_MAX));
            }

            self.link_has(link, have.log, have.upto);
            // A full vector is counted only once it is complete, and has been checked for a rollback.
            if announcement == Announcement::Incremental {
                self.count_disk(server, have.log, have.upto);
            }
            self.compare_with_have(link, have, now.time + delay);
        }

        if announcement == Announcement::Full {
            self.gather_vector(link, haves);
        }
        Ok(())
    }

    /// Compares an announced prefix with the local log. It may reveal a fork, or events that must be requested at
    /// `request_at` unless they have arrived by then.
    fn compare_with_have(&mut self, link: LinkId, have: &Have, request_at: Time) {
        let Some(state) = self.logs.get_mut(&have.log) else { return };
        if state.chain_at(have.upto).is_some_and(|own_chain| own_chain != have.chain) {
            self.fork(have.log, link);
            return;
        }
        if have.upto < state.next || state.forked {
            return;
        }
        if have.log == self.own {
            self.fork(have.log, link); // The peer has events of this run that this server never wrote.
            return;
        }

        let (due, target) = state.repair.announced.get_or_insert((request_at, have.upto));
        *due = (*due).min(request_at);
        *target = (*target).max(have.upto);
        self.waiting.insert(have.log);
    }

    /// Sends a hash of everything on disk, and remembers the vector behind it in case the peer sends the same hash.
    pub(super) fn send_digest(&mut self, link: LinkId) {
        let digest = self.digest();
        if let Some(link) = self.links.get_mut(&link) {
            link.pending_digest = Some((digest.hash, self.durable.clone()));
        }
        self.send_control(link, Frame::Digest(digest));
    }

    /// Handles a hash of everything on a peer's disk. If it matches nothing here, the peer gets the full vector.
    pub(super) fn on_digest(&mut self, link: LinkId, hash: u64) {
        let own_hash = self.digest().hash;
        let Some(from) = self.links.get_mut(&link) else { return };

        // Equal hashes are as good as the full vector: the peer's disk holds what ours does, or did
        // when we sent the digest.
        let matching_sent = from.pending_digest.take_if(|(sent_hash, _)| *sent_hash == hash);
        let peer_vector = if hash == own_hash {
            self.durable.clone()
        } else if let Some((_, sent_vector)) = matching_sent {
            sent_vector
        } else {
            self.send_vector(link);
            return;
        };
        for (log, upto) in peer_vector.iter() {
            from.raise_has(log, upto);
        }

        let is_first_announcement = !from.has_announced;
        let server = from.peer.server;
        let peer_vector: BTreeMap<Log, u64> = peer_vector.iter().collect();
        if self.has_announced_more(server, &peer_vector) {
            // The hash may just be older than those announcements. Only the full vector can prove a rollback, and a
            // hash that doesn't match makes the peer send it.
            self.send_control(link, Frame::Digest(Digest { hash: !hash }));
            return;
        }

        self.recount(link, &peer_vector);

        // Neither side sends its vector, so the peer needs the same hash back, once, to learn what this disk holds.
        if is_first_announcement {
            self.send_control(link, Frame::Digest(Digest { hash }));
        }
    }

    /// Whether a server has announced events on its disk that `vector` doesn't cover.
    fn has_announced_more(&self, server: ServerId, vector: &BTreeMap<Log, u64>) -> bool {
        let Some(announced) = self.disks.get(&server) else { return false };
        announced.iter().any(|(log, upto)| vector.get(log).is_none_or(|held| held < upto))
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
        let is_more_claimed = furthest >= next;

        let has_announced_arrived = state.repair.announced.is_some_and(|(_, target)| target < next);
        if has_announced_arrived {
            // Newer announcements get a time-out of their own.
            state.repair.announced = is_more_claimed.then_some((now.time + timeout, furthest));
        }

        if state.repair.hole.is_some() && state.buffer.is_empty() {
            state.repair.hole = None;
            // Events that did not fit in the buffer may never be announced again.
            if is_more_claimed {
                state.repair.announced.get_or_insert((now.time + timeout, furthest));
            }
        }

        if let Some(pending) = &mut state.repair.pending {
            pending.backoff = self.timing.want_retry_min;
            if !is_more_claimed {
                state.repair.pending = None;
            }
        }

        self.update_waiting(log);
    }

    /// Delays the request for announced events while a slow link is delivering the log, so that its next frame can
    /// arrive first.
    pub(super) fn postpone_repair(&mut self, now: Now, link: LinkId, log: Log) {
        let Some(source) = self.links.get(&link) else { return };
        let delay = source.frame_time() / 2;
        if delay.is_zero() {
            return;
        }

        if let Some(state) = self.logs.get_mut(&log)
            && let Some((due, _)) = &mut state.repair.announced
        {
            *due = now.time + delay;
        }
    }

    /// Whether a new request would only repeat what a slow link is sending, with no fast link to ask instead.
    fn is_response_coming(&self, now: Now, log: Log, pending: PendingWant) -> bool {
        let is_delivering = pending.is_slow
            && self.links.get(&pending.link).is_some_and(|link| now.time < link.busy_until);
        is_delivering && !self.links.values().any(|link| self.is_fast_source(link, log))
    }

    /// Whether a link is fast and responsive, and has events of a log that are missing here.
    fn is_fast_source(&self, link: &Link, log: Log) -> bool {
        link.frame_time().is_zero() && !link.suspect && link.has(log) > self.held_of(log)
    }

    /// Keeps `waiting` in step with a log's repair timers. Call this after changing them.
    fn update_waiting(&mut self, log: Log) {
        if self.repair_deadline(log).is_some() {
            self.waiting.insert(log);
        } else {
            self.waiting.remove(&log);
        }
    }

    /// The most events of a log that any live link claims to hold.
    pub(super) fn furthest_held(&self, log: Log) -> u64 {
        self.links.values().map(|link| link.has(log)).max().unwrap_or(0)
    }

    /// Handles a log's repair timer by requesting what is missing.
    pub(super) fn repair(&mut self, now: Now, log: Log) {
        let furthest = self.furthest_held(log);
        let pending = self.logs.get(&log).and_then(|state| state.repair.pending);
        let in_progress = pending.filter(|pending| self.is_response_coming(now, log, *pending));
        let Some(state) = self.logs.get_mut(&log) else { return };
        if let Some(pending) = in_progress {
            state.repair.pending = Some(PendingWant { until: now.time + RECHECK, ..pending });
            return;
        }

        // One request covers everything that is missing, so it replaces all timers.
        let unanswered = state.repair.pending.take();
        let hole_link = state.repair.hole.take().map(|(_, link)| link);
        state.repair.announced = None;
        let next = state.next;

        let gives_up = bug!(TwoWants)
            && unanswered.is_some_and(|want| want.backoff > self.timing.want_retry_min);
        // If no live peer claims the next event, a new link or `Have` restarts the repair.
        if gives_up || furthest < next {
            self.update_waiting(log);
            return;
        }
        if self.is_full() {
            // The response would be dropped. A disk may stay full for days, and peers pay for what
            // they send.
            self.missing_later(now, log);
            return;
        }

        let sources = self.usable_sources(now, log, next, unanswered);
        if let Some(link) = choose_source(&sources, unanswered, hole_link) {
            let backoff = match unanswered {
                Some(want) => want.backoff.saturating_mul(2).min(self.timing.want_retry_max),
                None => self.timing.want_retry_min,
            };
            self.send_want(now, log, link, backoff);
        }
        self.update_waiting(log);
    }

    /// The links that may be asked for event `next` of a log, best first. If only spare links have it and it is too
    /// early to ask them, this returns none and arms a timer.
    fn usable_sources(
        &mut self,
        now: Now,
        log: Log,
        next: u64,
        unanswered: Option<PendingWant>,
    ) -> Vec<LinkId> {
        let claiming = self.links.iter().filter(|(_, link)| link.has(log) >= next);
        let mut sources: Vec<LinkId> = claiming.map(|(id, _)| *id).collect();

        if sources.iter().all(|id| self.is_spare(*id)) {
            if self.wait_for_carrier(now, log) {
                return Vec::new();
            }
        } else {
            // Only a link that fails to answer is replaced by a spare.
            let has_failed = unanswered
                .is_some_and(|want| want.is_slow || want.backoff >= self.timing.want_retry_max);
            sources.retain(|id| has_failed || !self.is_spare(*id));
        }

        sources.sort_by_key(|id| self.rank(*id, log));
        sources
    }

    /// Gives the carrier between two sites time to deliver a log's next event, which only spare links have so far.
    /// Returns true, and arms a timer, if that time is not over yet.
    fn wait_for_carrier(&mut self, now: Now, log: Log) -> bool {
        let Some(state) = self.logs.get_mut(&log) else { return false };
        let next = state.next;

        // The wait starts again whenever the log advances, or requested events of any log arrive without a spare.
        state.repair.spare_since.take_if(|(_, seq)| *seq != next);
        let (since, _) = *state.repair.spare_since.get_or_insert((now.time, next));
        let is_waiting = now.time < since.max(self.repaired_at) + SPARE_AFTER;

        if is_waiting {
            state.repair.announced = Some((now.time + RECHECK, next));
        }
        is_waiting
    }

    /// Requests all missing events of a log that a link claims, and arms the timer for a retry.
    fn send_want(&mut self, now: Now, log: Log, link: LinkId, backoff: Duration) {
        let max_jitter_micros = u64::try_from(backoff.as_micros()).unwrap_or(u64::MAX) / 4;
        let jitter = Duration::from_micros(self.rng.below(max_jitter_micros + 1));
        let until = now.time + self.round_trip(link) + backoff + jitter;

        let Some(source) = self.links.get_mut(&link) else { return };
        source.set_busy(now.time);
        let to = source.has(log);
        let is_slow = !source.frame_time().is_zero();

        let Some(state) = self.logs.get_mut(&log) else { return };
        let from = state.next;
        let is_nearly_caught_up = to.saturating_sub(from) < NEAR_EVENTS;
        let push = if is_nearly_caught_up {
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
        let held_by_peer = self.links.get(&link).map_or(0, |link| link.has(log));
        let round_trip = self.round_trip(link);
        let is_disk_behind = self.is_full();
        let backoff = self.timing.want_retry_min;

        let Some(state) = self.logs.get_mut(&log) else { return };
        let Some(pending) = state.repair.pending.filter(|pending| pending.link == link) else {
            return;
        };
        if answer == RangeStatus::Partial {
            // The link is responding, so give it time for its next frame.
            let until = now.time + round_trip + backoff.saturating_mul(4);
            state.repair.pending = Some(PendingWant { until, ..pending });
            return;
        }

        if answer == RangeStatus::Done && held_by_peer >= state.next && !is_disk_behind {
            // The peer has more than fits in one response.
            self.send_want(now, log, link, backoff);
        } else if furthest >= state.next {
            // Other peers have more, this one sent nothing, or the disk must catch up first.
            state.repair.pending =
                Some(PendingWant { until: now.time + backoff, is_slow: false, ..pending });
        } else {
            state.repair.pending = None;
        }
        self.update_waiting(log);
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

    /// The number of events that live links hold and that are not on this server's disk. Imported ones don't count,
    /// because a server that lacks them can still serve its clients.
    pub fn lag(&self) -> u64 {
        self.sum_claimed(|log, upto| self.lag_of(log, upto))
    }

    /// Like [`Self::lag`], but including imported events.
    pub fn lag_with_imports(&self) -> u64 {
        self.sum_claimed(|log, upto| self.unsaved_of(log, upto))
    }

    /// The number of events that live peers hold and that have not arrived yet.
    pub fn missing(&self) -> u64 {
        self.sum_claimed(|log, upto| self.lacking(log, upto))
    }

    /// Sums `count(log, upto)` over all logs, where `upto` is the most that any live link claims of the log.
    pub(super) fn sum_claimed(&self, count: impl Fn(Log, u64) -> u64) -> u64 {
        let mut furthest: BTreeMap<Log, u64> = BTreeMap::new();
        for link in self.links.values() {
            for (log, upto) in &link.has {
                let held = furthest.entry(*log).or_insert(0);
                *held = (*held).max(*upto);
            }
        }

        furthest.iter().map(|(log, upto)| count(*log, *upto)).fold(0, u64::saturating_add)
    }

    /// The [lag](Self::lag) behind one link.
    pub fn behind(&self, link: LinkId) -> u64 {
        let lags = self.held_by(link).map(|(log, upto)| self.lag_of(log, upto));
        lags.fold(0, u64::saturating_add)
    }

    /// How many of a log's first `upto` events have not arrived yet.
    pub(super) fn lacking(&self, log: Log, upto: u64) -> u64 {
        self.behind_by(log, upto, LogState::held)
    }

    /// Like [`Self::unsaved_of`], but 0 for an import log.
    pub(super) fn lag_of(&self, log: Log, upto: u64) -> u64 {
        if log.origin.is_import() && !bug!(ImportIsLag) { 0 } else { self.unsaved_of(log, upto) }
    }

    /// How many of a log's first `upto` events are not on this server's disk.
    fn unsaved_of(&self, log: Log, upto: u64) -> u64 {
        self.behind_by(log, upto, |state| state.durable)
    }

    /// How far `upto` is beyond a log's local `progress`. This is 0 for a forked log, which is not waited for.
    fn behind_by(&self, log: Log, upto: u64, progress: impl Fn(&LogState) -> u64) -> u64 {
        let state = self.logs.get(&log).filter(|state| !state.forked);
        state.map_or(0, |state| upto.saturating_sub(progress(state)))
    }
}

/// Chooses the link to ask from `sources`, which has the best link first. An unanswered request is retried on another
/// link if there is one. A hole is first requested from the link that revealed it.
fn choose_source(
    sources: &[LinkId],
    unanswered: Option<PendingWant>,
    hole_link: Option<LinkId>,
) -> Option<LinkId> {
    let preferred = match unanswered {
        Some(want) => sources.iter().copied().find(|id| *id != want.link),
        None => hole_link.filter(|link| sources.contains(link)),
    };
    preferred.or(sources.first().copied())
}
