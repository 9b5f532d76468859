//! Detects missing events and requests them until they arrive. This is called *repair*.
//!
//! A peer *claims* the events that it has announced or sent. It announces what is on its disk with
//! `Have` (what is new), `Vector` (everything) or `Digest` (a hash of everything). This server
//! requests claimed events with a `Want` in three cases:
//!
//! - A peer has announced events, and no push has delivered them within `Timing::ihave_timeout`.
//! - An event has arrived before its predecessors, and this *hole* is still there after
//!   `Timing::gap_delay`.
//! - Events were dropped on arrival, because too much was waiting for the disk.
//!
//! Each log has at most one request at a time. If it is not answered within the link's round trip
//! plus a backoff, it goes to another link. The backoff starts at 100 ms and doubles up to 2 s.
//! Retries continue as long as any linked peer claims the events. A slow link that is still
//! delivering is left to finish.
//!
//! A new server may lack thousands of logs. Only a few hundred are requested at a time, and the
//! others wait in the *backlog*.
//!
//! Of the links to another site, one is the *carrier* of events. The others are *spares*, which are
//! asked only as a last resort.
//!
//! The last methods in this file measure how far this server is behind its peers.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{LinkId, Log, SEQ_MAX, ServerId};
use chatty_protocol::wire::frame::{Digest, HAVES_MAX, Have, Push, Want};

use super::sites::SPARE_AFTER;
use super::{Broadcast, Frame, Link, LogState, Now, Time};

/// A `Want` for fewer events than this also asks the peer to push the log from now on.
const NEAR_EVENTS: u64 = 1000;

/// While this many logs are being repaired, further ones go to the backlog. Otherwise the requests
/// would time out in the peer's queue, and every tick would have to check thousands of timers.
const REPAIRS_MAX: usize = 128;

/// How often to reconsider a request that is waiting for a slow link, or for the carrier between
/// two sites.
const RECHECK: Duration = Duration::from_millis(500);

/// The wait for the next frame of an unfinished response, as a multiple of the shortest backoff.
const BACKOFFS_BETWEEN_FRAMES: u32 = 4;

/// The state of one log's repair: which events are missing, and when to request them.
///
/// Its deadlines make up the log's *repair timer*. `Broadcast::waiting` lists the logs whose timer
/// is armed.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Repair {
    claimed: Option<ClaimedEvents>,
    hole: Option<Hole>,
    pending: Option<PendingWant>,
    carrier_wait: Option<CarrierWait>,
}

/// Missing events that a peer claims, and that may still arrive without a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct ClaimedEvents {
    request_at: Time,
    /// The sequence number of the last of the events.
    upto: u64,
}

/// Missing events that precede one that has arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Hole {
    request_at: Time,
    /// The link that sent the later event, and so revealed the hole.
    link: LinkId,
}

/// A wait for the carrier to deliver a log's next event, which only spare links claim so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct CarrierWait {
    since: Time,
    /// The sequence number of the awaited event.
    seq: u64,
}

/// A `Want` that was sent, and whose events have not all arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct PendingWant {
    link: LinkId,
    retry_at: Time,
    /// How long the link was given to respond, on top of its round trip.
    backoff: Duration,
    /// Whether the link is slow, and has not finished its response.
    awaits_slow_link: bool,
}

/// What a `Range` frame says about the response to which it belongs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RangeStatus {
    /// More frames of the response follow.
    Partial,
    /// The frame ends the response. A response has a size limit, so the peer may have more events.
    Done,
    /// The frame is empty: the peer cannot serve what it claimed.
    Empty,
}

/// How much of a peer's disk an announcement covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Announcement {
    /// A `Have` frame, which lists only the logs that have grown.
    Incremental,
    /// A `Vector` frame, which is all or part of the list of every log on the disk.
    Full,
    /// A part of that list which comes before its `Vector` frame.
    Partial,
}

impl Repair {
    /// Moves all existing deadlines to `deadline`, and replaces the backoff with a constant. A
    /// model checker uses this to fire the timer, and to remove differences in time.
    #[cfg(any(test, feature = "models"))]
    pub(super) fn set_deadlines(&mut self, deadline: Time) {
        if let Some(claimed) = &mut self.claimed {
            claimed.request_at = deadline;
        }
        if let Some(hole) = &mut self.hole {
            hole.request_at = deadline;
        }
        if let Some(pending) = &mut self.pending {
            pending.retry_at = deadline;
            pending.backoff = Duration::from_micros(1);
        }
    }

    /// When the log's repair timer fires, or `None` if it is not armed.
    pub(super) fn deadline(&self) -> Option<Time> {
        // While a request is outstanding, the other deadlines wait for it.
        if let Some(pending) = self.pending {
            return Some(pending.retry_at);
        }

        let claimed_at = self.claimed.map(|claimed| claimed.request_at);
        let hole_at = self.hole.map(|hole| hole.request_at);
        claimed_at.into_iter().chain(hole_at).min()
    }
}

impl Broadcast {
    /// Handles a peer's announcement of how many events of some logs are on its disk. An error is a
    /// protocol violation by the peer.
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

        let Some(sender) = self.links.get(&link) else { return Ok(()) };
        let peer_disk = sender.peer.server;

        // A full vector usually comes from a new link, so its events are requested immediately.
        // Incrementally announced events are probably being pushed, which takes longer on a slow
        // link.
        let delay = match announcement {
            Announcement::Incremental => self.timing.ihave_timeout + sender.frame_time() / 4,
            Announcement::Full | Announcement::Partial => Duration::ZERO,
        };

        for have in haves {
            if !self.ensure_log(have.log) {
                return Err(format!("more than {} logs", super::LOGS_MAX));
            }

            self.link_has(link, have.log, have.upto);

            // Record what is on the peer's disk. For a full vector, `gather_vector` does that once
            // the vector is complete and shows that the disk has lost nothing.
            if announcement == Announcement::Incremental {
                self.raise_disk(peer_disk, have.log, have.upto);
            }
            self.compare_with_have(link, have, now.time + delay);
        }

        if announcement != Announcement::Incremental {
            let is_last = announcement == Announcement::Full && haves.len() < HAVES_MAX;
            self.gather_vector(link, haves, is_last);
        }
        Ok(())
    }

    /// Compares a peer's announcement with the local log. It may reveal a fork, or events that must
    /// be requested at `request_at` unless they have arrived by then.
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
            // The peer has events of this run that this server never wrote.
            self.fork(have.log, link);
            return;
        }

        // A log that a peer is writing is always requested, because users are waiting for it.
        let can_wait = !self.waiting.contains(&have.log)
            && !self.links.values().any(|link| link.is_own(have.log));
        if self.waiting.len() >= REPAIRS_MAX && can_wait {
            self.backlog.insert(have.log);
            return;
        }

        // Merge with earlier announcements: keep the earliest deadline and the highest event.
        let claimed =
            state.repair.claimed.get_or_insert(ClaimedEvents { request_at, upto: have.upto });
        claimed.request_at = claimed.request_at.min(request_at);
        claimed.upto = claimed.upto.max(have.upto);
        self.waiting.insert(have.log);
    }

    /// Requests the newest logs of the backlog, as far as there is room.
    pub(super) fn request_backlog(&mut self, now: Now) {
        if self.backlog.is_empty() {
            return;
        }

        // A log that no peer delivers must not hold up the others for ever.
        let stalled = self.waiting.iter().filter(|log| self.is_stalled(**log)).count();
        while self.waiting.len() < REPAIRS_MAX + stalled
            && let Some(log) = self.backlog.pop_last()
        {
            if !self.waiting.contains(&log) && !self.is_forked(log) {
                self.repair(now, log);
            }
        }
    }

    /// Whether so many requests for a log have failed that the backoff is at its maximum.
    fn is_stalled(&self, log: Log) -> bool {
        let pending = self.logs.get(&log).and_then(|state| state.repair.pending);
        pending.is_some_and(|want| want.backoff >= self.timing.want_retry_max)
    }

    /// Sends a hash of everything on disk, and remembers the vector behind it in case the peer
    /// sends the same hash.
    pub(super) fn send_digest(&mut self, link: LinkId) {
        if self.withholds_vector(link) {
            return;
        }
        if self.compares_ranges(link) {
            self.send_log_ranges(link);
            return;
        }

        let digest = self.digest();
        if let Some(link) = self.links.get_mut(&link) {
            link.pending_digest = Some((digest.hash, self.durable.clone()));
        }
        self.send_control(link, Frame::Digest(digest));
    }

    /// Handles a hash of everything on a peer's disk.
    ///
    /// If the hash is that of this disk, now or when this server sent its last digest, the peer
    /// holds the same events, and no vector needs to travel. Otherwise the peer is sent the full
    /// vector.
    pub(super) fn on_digest(&mut self, link: LinkId, hash: u64) {
        // Any answer would tell the peer what this disk holds.
        if self.withholds_vector(link) {
            return;
        }

        let own_hash = self.digest().hash;
        let Some(sender) = self.links.get_mut(&link) else { return };

        let matching_sent = sender.pending_digest.take_if(|(sent_hash, _)| *sent_hash == hash);
        let peer_vector = if hash == own_hash {
            self.durable.clone()
        } else if let Some((_, sent_vector)) = matching_sent {
            sent_vector
        } else {
            self.answer_digest(link);
            return;
        };

        // The peer is about to get the same hash back, or has had it.
        sender.knows_vector = true;
        for (log, upto) in peer_vector.iter() {
            sender.claims.raise(log, upto, &self.durable);
        }

        let is_first_announcement = !sender.has_announced;
        let peer_disk = sender.peer.server;
        let peer_vector: BTreeMap<Log, u64> = peer_vector.iter().collect();
        if self.has_announced_more(peer_disk, &peer_vector) {
            // Either the peer's disk has lost events, or the hash is just older than its
            // announcements. Only its full vector can tell. A deliberately wrong hash makes the
            // peer send that vector.
            let wrong_hash = !hash;
            self.send_control(link, Frame::Digest(Digest { hash: wrong_hash }));
            return;
        }

        self.on_full_vector(link, &peer_vector);

        // Neither side sends its vector, so the peer needs the same hash back, once, to learn what
        // this disk holds.
        if is_first_announcement {
            self.send_control(link, Frame::Digest(Digest { hash }));
        }
    }

    /// Whether a server has announced events on its disk that `vector` doesn't cover.
    fn has_announced_more(&self, server: ServerId, vector: &BTreeMap<Log, u64>) -> bool {
        let Some(announced) = self.disks.get(&server) else { return false };
        announced.all().iter().any(|(log, upto)| vector.get(log).is_none_or(|held| held < upto))
    }

    /// Records that `link` has sent an event whose predecessor is missing, and schedules a request.
    pub(super) fn record_hole(&mut self, now: Now, link: LinkId, log: Log) {
        let request_at = now.time + self.timing.gap_delay;
        let Some(state) = self.logs.get_mut(&log) else { return };
        if state.repair.hole.is_none() {
            state.repair.hole = Some(Hole { request_at, link });
        }
        self.waiting.insert(log);
    }

    /// Schedules a request for a log's next events, which can't be accepted now because too much is
    /// waiting for the disk.
    pub(super) fn request_later(&mut self, now: Now, log: Log) {
        let request_at = now.time + self.timing.want_retry_min;
        let Some(state) = self.logs.get_mut(&log) else { return };
        if state.repair.claimed.is_none() {
            state.repair.claimed = Some(ClaimedEvents { request_at, upto: state.next });
        }
        self.waiting.insert(log);
    }

    /// Cancels or renews a log's repair deadlines after some of its events were applied.
    pub(super) fn update_repair_timers(&mut self, now: Now, log: Log) {
        let request_at = now.time + self.timing.ihave_timeout;
        let claimed_upto = self.furthest_claimed(log);
        let Some(state) = self.logs.get_mut(&log) else { return };
        let next = state.next;
        let is_more_claimed = claimed_upto >= next;
        let still_missing = ClaimedEvents { request_at, upto: claimed_upto };

        let have_claimed_arrived = state.repair.claimed.is_some_and(|claimed| claimed.upto < next);
        if have_claimed_arrived {
            // Events that were claimed in the meantime get a deadline of their own.
            state.repair.claimed = is_more_claimed.then_some(still_missing);
        }

        let is_hole_filled = state.repair.hole.is_some() && state.buffer.is_empty();
        if is_hole_filled {
            state.repair.hole = None;
            // Events that did not fit in the buffer may never be announced again.
            if is_more_claimed {
                state.repair.claimed.get_or_insert(still_missing);
            }
        }

        // Progress resets the backoff. The request is finished once nothing more is claimed.
        if let Some(pending) = &mut state.repair.pending {
            pending.backoff = self.timing.want_retry_min;
            if !is_more_claimed {
                state.repair.pending = None;
            }
        }

        self.update_waiting(log);
    }

    /// Delays the request for claimed events if `link`, which has just delivered events of the log,
    /// is slow. Its next frame can then arrive first.
    pub(super) fn postpone_repair(&mut self, now: Now, link: LinkId, log: Log) {
        let Some(source) = self.links.get(&link) else { return };
        if !source.is_slow() {
            return;
        }

        let delay = source.frame_time() / 2;
        if let Some(state) = self.logs.get_mut(&log)
            && let Some(claimed) = &mut state.repair.claimed
        {
            claimed.request_at = now.time + delay;
        }
    }

    /// Whether to keep waiting for `pending` instead of retrying: its slow link may still be
    /// delivering, and no fast link can be asked instead.
    fn should_wait_for_slow_link(&self, now: Now, log: Log, pending: PendingWant) -> bool {
        let is_delivering = pending.awaits_slow_link
            && self.links.get(&pending.link).is_some_and(|link| now.time < link.busy_until);
        is_delivering && !self.links.values().any(|link| self.is_fast_source(link, log))
    }

    /// Whether a link is fast and responsive, and has events of a log that are missing here.
    fn is_fast_source(&self, link: &Link, log: Log) -> bool {
        !link.is_slow() && !link.suspect && link.has(log) > self.held_of(log)
    }

    /// Lists a log in `waiting` if its repair timer is armed, and removes it otherwise. Call this
    /// after changing the log's deadlines.
    fn update_waiting(&mut self, log: Log) {
        if self.repair_deadline(log).is_some() {
            self.waiting.insert(log);
        } else {
            self.waiting.remove(&log);
        }
    }

    /// The most events of a log that any linked peer claims.
    pub(super) fn furthest_claimed(&self, log: Log) -> u64 {
        self.links.values().map(|link| link.has(log)).max().unwrap_or(0)
    }

    /// Handles a log's repair timer by requesting what is missing.
    pub(super) fn repair(&mut self, now: Now, log: Log) {
        let pending = self.logs.get(&log).and_then(|state| state.repair.pending);
        if let Some(pending) = pending
            && self.should_wait_for_slow_link(now, log, pending)
        {
            let Some(state) = self.logs.get_mut(&log) else { return };
            state.repair.pending = Some(PendingWant { retry_at: now.time + RECHECK, ..pending });
            return;
        }

        // One request covers everything that is missing, so it replaces all deadlines.
        let Some(state) = self.logs.get_mut(&log) else { return };
        let unanswered = state.repair.pending.take();
        let hole_link = state.repair.hole.take().map(|hole| hole.link);
        state.repair.claimed = None;
        let next = state.next;

        // If no peer claims the next event, the repair stops. A new link or `Have` restarts it.
        let is_next_claimed = self.furthest_claimed(log) >= next;
        let gives_up = bug!(TwoWants)
            && unanswered.is_some_and(|want| want.backoff > self.timing.want_retry_min);
        if gives_up || !is_next_claimed {
            self.update_waiting(log);
            return;
        }
        if self.is_full() {
            // Too much is waiting for the disk, so the response would be dropped. That may last for
            // days, and peers pay for what they send.
            self.request_later(now, log);
            return;
        }

        let sources = self.find_sources_or_wait(now, log, next, unanswered);
        if let Some(link) = choose_source(&sources, unanswered, hole_link) {
            let backoff = match unanswered {
                Some(want) => want.backoff.saturating_mul(2).min(self.timing.want_retry_max),
                None => self.timing.want_retry_min,
            };
            self.send_want(now, log, link, backoff);
        }
        self.update_waiting(log);
    }

    /// Returns the links that may be asked for event `next` of a log, best first. If only spare
    /// links claim the event and it is too early to ask them, this returns no links and arms the
    /// timer.
    fn find_sources_or_wait(
        &mut self,
        now: Now,
        log: Log,
        next: u64,
        unanswered: Option<PendingWant>,
    ) -> Vec<LinkId> {
        let claiming = self.links.iter().filter(|(_, link)| link.has(log) >= next);
        let mut sources: Vec<LinkId> = claiming.map(|(id, _)| *id).collect();

        let are_all_spares = sources.iter().all(|id| self.is_spare(*id));
        if are_all_spares {
            let is_waiting = self.wait_for_carrier(now, log);
            if is_waiting {
                return Vec::new();
            }
        } else {
            // Spares join the other sources only after a request has failed for long: a slow link
            // has used up its time, or the backoff has reached its maximum.
            let may_ask_spares = unanswered.is_some_and(|want| {
                want.awaits_slow_link || want.backoff >= self.timing.want_retry_max
            });
            sources.retain(|id| may_ask_spares || !self.is_spare(*id));
        }

        sources.sort_by_key(|id| self.rank(*id, log));
        sources
    }

    /// Gives the carrier between two sites time to deliver a log's next event, which only spare
    /// links have so far. Returns true, and arms a timer, if that time is not over yet.
    fn wait_for_carrier(&mut self, now: Now, log: Log) -> bool {
        let Some(state) = self.logs.get_mut(&log) else { return false };
        let next = state.next;

        // The wait starts again whenever the log advances.
        let wait = match state.repair.carrier_wait {
            Some(wait) if wait.seq == next => wait,
            _ => CarrierWait { since: now.time, seq: next },
        };
        state.repair.carrier_wait = Some(wait);

        // It also starts again when requested events of any log arrive over a link that is not a
        // spare, which is what `repaired_at` records.
        let is_waiting = now.time < wait.since.max(self.repaired_at) + SPARE_AFTER;
        if is_waiting {
            state.repair.claimed =
                Some(ClaimedEvents { request_at: now.time + RECHECK, upto: next });
        }
        is_waiting
    }

    /// Requests all missing events of a log that a link claims, and arms the timer for a retry.
    fn send_want(&mut self, now: Now, log: Log, link: LinkId, backoff: Duration) {
        // The retry is delayed at random by up to a quarter of the backoff.
        let max_jitter_micros = u64::try_from(backoff.as_micros()).unwrap_or(u64::MAX) / 4;
        let jitter = Duration::from_micros(self.rng.below(max_jitter_micros + 1));
        let retry_at = now.time + self.round_trip(link) + backoff + jitter;

        let Some(source) = self.links.get_mut(&link) else { return };
        source.expect_frame(now.time);
        let to = source.has(log);
        let awaits_slow_link = source.is_slow();

        let Some(state) = self.logs.get_mut(&log) else { return };
        let from = state.next;

        // A server that has nearly caught up also grafts the link: it asks for the log's new events
        // to be pushed.
        let is_nearly_caught_up = to.saturating_sub(from) < NEAR_EVENTS;
        let push = if is_nearly_caught_up {
            state.feeding.graft(link);
            Push::Start
        } else {
            Push::Unchanged
        };

        state.repair.pending = Some(PendingWant { link, retry_at, backoff, awaits_slow_link });
        self.counts.wants += 1;
        self.send_control(link, Frame::Want(Want { log, from, to, push }));
        self.waiting.insert(log);
    }

    /// A link's round-trip time, which is the least that a response takes. Asking another link
    /// sooner would cause duplicates. The result is capped, so that an absurd measurement does not
    /// delay repair.
    fn round_trip(&self, link: LinkId) -> Duration {
        let micros = self.links.get(&link).map_or(0, |link| link.rtt_micros);
        Duration::from_micros(micros).min(self.timing.want_retry_max)
    }

    /// Updates a log's outstanding request after a `Range` frame from `link` was handled: waits for
    /// the next frame, asks for more, schedules a retry, or ends the request.
    pub(super) fn update_pending_want(
        &mut self,
        now: Now,
        link: LinkId,
        log: Log,
        status: RangeStatus,
    ) {
        let claimed_by_any = self.furthest_claimed(log);
        let claimed_by_sender = self.links.get(&link).map_or(0, |link| link.has(log));
        let round_trip = self.round_trip(link);
        let is_disk_behind = self.is_full();
        let backoff = self.timing.want_retry_min;

        let Some(state) = self.logs.get_mut(&log) else { return };
        let Some(pending) = state.repair.pending.filter(|pending| pending.link == link) else {
            return; // The request has ended, or has moved to another link.
        };
        if status == RangeStatus::Partial {
            // The link is responding, so give it time for its next frame.
            let retry_at = now.time + round_trip + backoff.saturating_mul(BACKOFFS_BETWEEN_FRAMES);
            state.repair.pending = Some(PendingWant { retry_at, ..pending });
            return;
        }

        if status == RangeStatus::Done && claimed_by_sender >= state.next && !is_disk_behind {
            // The peer has more than fits in one response.
            self.send_want(now, log, link, backoff);
        } else if claimed_by_any >= state.next {
            // Other peers have more, this one sent nothing, or the disk must catch up first.
            let retry_at = now.time + backoff;
            state.repair.pending =
                Some(PendingWant { retry_at, awaits_slow_link: false, ..pending });
        } else {
            state.repair.pending = None;
        }
        self.update_waiting(log);
    }

    /// Asks another link at once if a lost `link` had a log's outstanding request, or was going to
    /// be asked to fill a hole.
    pub(super) fn redirect_wants(&mut self, now: Now, log: Log, link: LinkId) {
        let Some(state) = self.logs.get_mut(&log) else { return };
        if state.repair.pending.is_some_and(|pending| pending.link == link) {
            state.repair.pending = None;
            self.repair(now, log);
        } else if state.repair.hole.is_some_and(|hole| hole.link == link) {
            state.repair.hole = None;
            self.repair(now, log);
        }
    }

    /// The number of events that linked peers claim and that are not on this server's disk.
    /// Imported events don't count, because a server that lacks them can still serve its clients.
    pub fn lag(&self) -> u64 {
        self.sum_claimed(|log, upto| self.lag_of(log, upto))
    }

    /// Like [`Self::lag`], but including imported events.
    pub fn lag_with_imports(&self) -> u64 {
        self.sum_claimed(|log, upto| self.unsaved_of(log, upto))
    }

    /// The number of events that linked peers claim and that have not arrived yet. Unlike the
    /// [lag](Self::lag), this leaves out events that are only waiting for the disk.
    pub fn missing(&self) -> u64 {
        self.sum_claimed(|log, upto| self.lacking(log, upto))
    }

    /// Sums `count(log, upto)` over the logs in which a linked peer is ahead of this disk, where
    /// `upto` is the most that any of them claims.
    pub(super) fn sum_claimed(&self, count: impl Fn(Log, u64) -> u64) -> u64 {
        let furthest = self.claimed_where(|_| true);
        furthest.iter().map(|(log, upto)| count(log, upto)).fold(0, u64::saturating_add)
    }

    /// The [lag](Self::lag), counting only what one link's peer claims.
    pub fn behind(&self, link: LinkId) -> u64 {
        let lags = self.ahead_on(link).map(|(log, upto)| self.lag_of(log, upto));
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

    /// How far `upto` is beyond a log's local `progress`. This is 0 for a forked log, which is not
    /// waited for.
    fn behind_by(&self, log: Log, upto: u64, progress: impl Fn(&LogState) -> u64) -> u64 {
        let state = self.logs.get(&log).filter(|state| !state.forked);
        state.map_or(0, |state| upto.saturating_sub(progress(state)))
    }
}

/// Chooses the link to ask from `sources`, which has the best link first. An unanswered request is
/// retried on another link if there is one. A hole is first requested from the link that revealed
/// it.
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
