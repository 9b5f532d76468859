//! The broadcast layer without a clock, for model checkers that explore every interleaving.
//!
//! Deadlines and ages would make every instant a separate state. Here time stands still, and the
//! checker may fire any armed timer at any point ([`Broadcast::expire`]). After each step,
//! [`Broadcast::forget_time`] removes times, counters and random state. This covers all clock
//! speeds at once, but does not model durations or time-based limits such as one prune per second.

use std::collections::BTreeSet;
use std::sync::Arc;

use chatty_protocol::types::id::{LinkId, Log, PersistToken, ServerId};
use chatty_protocol::types::rng::Rng;
use chatty_protocol::types::time::{Now, Time};
use chatty_protocol::wire::frame::Frame;

use super::write_queue::keep_newest;
use super::{Broadcast, BroadcastStats, LogState};
use crate::config::InitialPush;
use crate::store::Batch;

/// Later than every moment.
const LATER: Time = Time::from_micros(u64::MAX);

/// A timer that is armed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Timer {
    /// Events of this log are missing or were requested.
    Repair(Log),
    /// An announcement is due on this link.
    Announce(LinkId),
    /// A digest is due on this link.
    Digest(LinkId),
}

/// Whether a server may restart and read what its disk records about peers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Restarts {
    /// The server may restart.
    Maybe,
    /// The server runs forever.
    Never,
}

/// How little a frame would change if it were handled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Redundancy {
    /// It changes only what is counted for the sender's disk.
    ExceptDiskCount,
    /// It changes nothing.
    Total,
}

impl Broadcast {
    /// The timers that are armed.
    pub fn timers(&self) -> Vec<Timer> {
        let repairs = self.waiting.iter().copied().map(Timer::Repair);
        let announcing =
            self.links.iter().filter(|(_, link)| link.announce_at.or(link.ack_at).is_some());
        let announcements = announcing.map(|(id, _)| Timer::Announce(*id));
        let digests = self.links.keys().copied().map(Timer::Digest);
        repairs.chain(announcements).chain(digests).collect()
    }

    /// Makes one timer due; the next [`Broadcast::handle_timeout`] and flush fire it.
    pub fn expire(&mut self, now: Now, timer: Timer) {
        match timer {
            Timer::Repair(log) => {
                if let Some(state) = self.logs.get_mut(&log) {
                    state.repair.set_deadlines(now.time);
                }
            }
            Timer::Announce(link) => {
                if let Some(link) = self.links.get_mut(&link) {
                    link.announce_at = Some(now.time);
                }
            }
            Timer::Digest(link) => {
                self.digest_at = now.time;
                self.rng = self.rng_that_picks(link);
            }
        }
    }

    /// A generator whose first draw makes the digest timer pick this link, which is otherwise chosen at random.
    fn rng_that_picks(&self, link: LinkId) -> Rng {
        let link_count = self.links.len() as u64;
        let index = self.links.keys().position(|id| *id == link);
        let picks_link = |rng: &Rng| index == usize::try_from(rng.clone().below(link_count)).ok();
        (0..).map(Rng::new).find(picks_link).unwrap_or(Rng::new(0))
    }

    /// Sets every deadline to "later" and every age to its rank, and resets the statistics and token numbers. States
    /// that differ only in these then compare equal.
    pub fn forget_time(&mut self) {
        for state in self.logs.values_mut() {
            state.repair.set_deadlines(LATER);
            state.feeding.forget_time();
        }

        for link in self.links.values_mut() {
            link.announce_at = link.announce_at.map(|_| LATER);
            link.ack_at = link.ack_at.map(|_| LATER);
            link.piggyback_from = Time::from_micros(0);
        }

        self.digest_at = LATER;
        self.writing.since = Time::default();
        self.rng = Rng::new(0);
        self.counts = BroadcastStats::default();

        // Tokens only need to differ from those that are still in use.
        if self.reads.is_empty() {
            self.last_read = 0;
        }
        self.writing.last = 0;
        if let Some((token, ..)) = &mut self.writing.in_flight {
            self.writing.last = 1;
            *token = PersistToken(1);
        }
    }

    /// Forgets a peer's holdings that are also held here. They are never requested or pushed again,
    /// so only the roster protocol's marks depend on them.
    pub fn forget_shared_holdings(&mut self) {
        for link in self.links.values_mut() {
            let held = |log: &Log| self.logs.get(log).map_or(0, LogState::held);
            link.has.retain(|log, upto| *upto > held(log));
        }
    }

    /// Removes state that no later step of the cluster depends on:
    ///
    /// - Which links push a log, if all servers may do so, since no feed is then surplus. A link
    ///   that is gone stays listed, so that it would be detected.
    /// - The order in which peer disks were counted since the last batch. Each row is written once.
    /// - The disk counts in upcoming batches, for a server that never restarts. Only startup reads
    ///   them.
    /// - The arrival order of events from different logs within one batch, unless they belong to
    ///   one message. They are written together.
    ///
    /// Call this after [`Self::forget_time`].
    pub fn forget_redundant(&mut self, restarts: Restarts) {
        if self.has_feeds_for_all() {
            for state in self.logs.values_mut() {
                state.feeding.forget_feeds(&self.links);
            }
        }

        // The batch in flight may be shared, so avoid copying it when there is nothing to change.
        if let Some((_, batch, _)) = &mut self.writing.in_flight
            && (!batch.disks.is_empty() || batch.entries.len() > 1)
        {
            normalize_batch(Arc::make_mut(batch), restarts);
        }
        normalize_batch(&mut self.writing.next, restarts);
    }

    /// Forgets the vector behind the last digest sent on a link. Call this when no more digests
    /// will arrive on that link, since nothing else is compared with it.
    pub fn forget_pending_digest(&mut self, link: LinkId) {
        if let Some(link) = self.links.get_mut(&link) {
            link.pending_digest = None;
        }
    }

    /// Whether the vector behind the last digest sent on a link is still stored.
    pub fn has_pending_digest(&self, link: LinkId) -> bool {
        self.links.get(&link).is_some_and(|link| link.pending_digest.is_some())
    }

    /// Forgets the counts for an unlinked server's disk where that disk still holds the events. On
    /// relinking it announces everything, and only a value below the count would matter.
    pub fn forget_counted(&mut self, server: ServerId, is_there: impl Fn(Log, u64) -> bool) {
        let Some(disk) = self.disks.get_mut(&server) else { return };
        disk.retain(|log, upto| !is_there(*log, *upto));
        if disk.is_empty() {
            self.disks.remove(&server);
        }
    }

    /// Whether anything is counted for the disk of a server.
    pub fn counts_for(&self, server: ServerId) -> bool {
        self.disks.contains_key(&server)
    }

    /// The last event of each log that waits here for its predecessors.
    pub fn buffered(&self) -> impl Iterator<Item = (Log, u64)> {
        let last = |state: &LogState| state.buffer.last_key_value().map(|(seq, _)| *seq);
        self.logs.iter().filter_map(move |(log, state)| Some((*log, last(state)?)))
    }

    /// What the next announcement on a link will report for each log.
    pub fn unannounced(&self, link: LinkId) -> impl Iterator<Item = (Log, u64)> {
        let logs = self.links.get(&link).into_iter().flat_map(|link| &link.unannounced);
        logs.map(|log| (*log, self.durable.upto(*log)))
    }

    /// Whether a log is known and this many events of it are here.
    pub fn holds(&self, log: Log, upto: u64) -> bool {
        self.logs.get(&log).is_some_and(|state| upto <= state.held())
    }

    /// Whether every link of every server may be a feed, so that it does not matter who pushes or
    /// over how many hops.
    pub fn has_feeds_for_all(&self) -> bool {
        self.start == InitialPush::Flooded
            && self.members.all.len() <= self.feeds.max().saturating_add(1)
    }

    /// How little a frame would change, whenever it arrives and whatever precedes it. `None` means that it may
    /// contain new information, apart from what is counted for the sender's disk.
    pub fn redundancy(&self, link: LinkId, frame: &Frame) -> Option<Redundancy> {
        match frame {
            Frame::Events(events) if self.has_feeds_for_all() => {
                let last = events.base + events.events.len() as u64 - 1;
                self.holds(events.log, last).then_some(Redundancy::Total)
            }
            Frame::Have(haves) | Frame::Vector(haves) => {
                if !haves.haves.iter().all(|have| self.holds(have.log, have.upto)) {
                    return None;
                }

                let disk = self.links.get(&link).and_then(|link| self.disks.get(&link.peer.server));
                let counted = |log| disk.and_then(|disk| disk.get(&log)).copied().unwrap_or(0);
                let raises_count = haves.haves.iter().any(|have| have.upto > counted(have.log));

                // A full vector can also lower what is counted.
                let may_change_count = raises_count || matches!(frame, Frame::Vector(_));
                Some(if may_change_count { Redundancy::ExceptDiskCount } else { Redundancy::Total })
            }
            _ => None,
        }
    }

    /// Whether a log is pushed on a link, as far as the peer's requests decide that.
    pub fn pushes(&self, link: LinkId, log: Log) -> bool {
        self.logs.get(&log).is_some_and(|state| !state.feeding.is_muted(link))
    }

    /// Whether a link was told not to push a log.
    pub fn is_pruned(&self, link: LinkId, log: Log) -> bool {
        self.logs.get(&log).is_some_and(|state| state.feeding.is_pruned(link))
    }

    /// Whether a link is assumed not to push a log, because it was pruned or the plan says so.
    pub fn declines(&self, link: LinkId, log: Log) -> bool {
        self.logs.get(&log).is_some_and(|state| state.feeding.is_silent(link))
    }
}

/// Removes the differences between batches that no later step depends on. See [`Broadcast::forget_redundant`].
fn normalize_batch(batch: &mut Batch, restarts: Restarts) {
    let messages: BTreeSet<_> = batch.entries.iter().map(|entry| entry.event.identity()).collect();
    let are_messages_distinct = messages.len() == batch.entries.len();
    if are_messages_distinct {
        batch.entries.sort_by_key(|entry| entry.log);
    }

    match restarts {
        Restarts::Never => batch.disks.clear(),
        Restarts::Maybe => keep_newest(&mut batch.disks),
    }
}
