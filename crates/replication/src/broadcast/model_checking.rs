//! The broadcast layer without a clock, for the model checkers in `simulations`, which explore
//! every interleaving of steps.
//!
//! Deadlines and ages would make every instant a separate state. Here time stands still, and the
//! checker may fire any armed timer at any point ([`Broadcast::expire`]). This covers all clock
//! speeds at once, but does not model durations or time-based limits such as one prune per second.
//!
//! The checker skips states that equal one it has seen. The `forget_` methods make more states
//! equal, by removing details that can't affect later steps, such as times and statistics. The
//! other methods are queries, which the checker uses to test invariants and to skip orders of steps
//! that make no difference.
//!
//! A *disk count* is the number of a log's events that a peer has announced as being on its disk. A
//! *digest* is a hash of everything on a disk, which servers compare to detect differences.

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

/// The deadline of every armed timer between steps. It never comes by itself.
const LATER: Time = Time::from_micros(u64::MAX);

/// A timer that is armed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Timer {
    /// Requests the missing events of this log, or retries such a request.
    Repair(Log),
    /// Announces newly durable events on this link.
    Announce(LinkId),
    /// Sends a digest on this link.
    Digest(LinkId),
}

/// Whether a server may still restart. Only a restart reads the stored disk counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Restarts {
    /// The server may restart.
    Maybe,
    /// The server runs forever.
    Never,
}

/// To what extent a frame is redundant, because its receiver already has the events that it names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Redundancy {
    /// Handling the frame can change only the sender's disk counts.
    ExceptDiskCount,
    /// Handling the frame changes nothing.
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

    /// A generator whose first draw makes the digest timer pick this link, which is otherwise
    /// chosen at random.
    fn rng_that_picks(&self, link: LinkId) -> Rng {
        let link_count = self.links.len() as u64;
        let index = self.links.keys().position(|id| *id == link);
        let picks_link = |rng: &Rng| {
            let first_draw = rng.clone().below(link_count);
            usize::try_from(first_draw).ok() == index
        };

        // Try one seed after another.
        (0..).map(Rng::new).find(picks_link).unwrap_or(Rng::new(0))
    }

    /// Moves every deadline to the end of time, replaces the feeds' ages with their order, and
    /// resets the random generator, the statistics and the numbering of disk operations. States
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

        // Restart the numbering of reads and writes. A new token only needs to differ from those
        // that are still in use.
        if self.reads.is_empty() {
            self.last_read = 0;
        }
        self.writing.last = 0;
        if let Some((token, ..)) = &mut self.writing.in_flight {
            self.writing.last = 1;
            *token = PersistToken(1);
        }
    }

    /// Forgets what a peer holds of a log, unless that is more than this server holds. Such events
    /// are never requested or pushed again. Only changes of the roster depend on this knowledge, so
    /// a model of those must not call this.
    pub fn forget_shared_holdings(&mut self) {
        for link in self.links.values_mut() {
            let held = |log: Log| self.logs.get(&log).map_or(0, LogState::held);
            link.claims.retain(|log, upto| upto > held(log));
        }
    }

    /// Removes state that no later step of the cluster depends on:
    ///
    /// - Which links are feeds, if [every link may be one](Self::has_feeds_for_all). A feed whose
    ///   link is gone stays listed, so that the checker detects it.
    /// - The order of the disk counts in unwritten batches, and all but the newest count for each
    ///   disk and log.
    /// - All disk counts in unwritten batches, for a server that never restarts.
    /// - The order in which events of different logs arrived within one batch, since they are
    ///   written together. The order is kept if two of the events are the same message.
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

    /// Forgets those disk counts of an unlinked server that are still correct. `is_on_disk(log,
    /// upto)` says whether that server's disk really has the first `upto` events of the log.
    ///
    /// When the server links again, it announces everything. An old count then only matters if it
    /// reveals that the disk has lost events.
    pub fn forget_counted(&mut self, server: ServerId, is_on_disk: impl Fn(Log, u64) -> bool) {
        let Some(old_counts) = self.disks.remove(&server) else { return };
        for (log, upto) in old_counts.all().iter().filter(|(log, upto)| !is_on_disk(**log, **upto))
        {
            let counts =
                self.disks.entry(server).or_insert_with(|| super::DiskCounts::new(&self.durable));
            counts.set(*log, *upto, &self.durable);
        }
    }

    /// Whether this server has any disk count for the disk `server`.
    pub fn counts_for(&self, server: ServerId) -> bool {
        self.disks.contains_key(&server)
    }

    /// The logs that have events waiting for their predecessors, each with the sequence number of
    /// the last such event.
    pub fn buffered(&self) -> impl Iterator<Item = (Log, u64)> {
        let last_buffered = |state: &LogState| state.buffer.last_key_value().map(|(seq, _)| *seq);
        self.logs.iter().filter_map(move |(log, state)| Some((*log, last_buffered(state)?)))
    }

    /// The logs in a link's next announcement, each with its number of durable events.
    pub fn unannounced(&self, link: LinkId) -> impl Iterator<Item = (Log, u64)> {
        let logs = self.links.get(&link).into_iter().flat_map(|link| &link.unannounced);
        logs.map(|log| (*log, self.durable.upto(*log)))
    }

    /// Whether a log is known and its first `upto` events are here, durably or not.
    pub fn holds(&self, log: Log, upto: u64) -> bool {
        self.logs.get(&log).is_some_and(|state| upto <= state.held())
    }

    /// Whether all of a server's peers push from the start, and all may remain its feeds. It then
    /// does not matter who pushes, or over how many hops.
    pub fn has_feeds_for_all(&self) -> bool {
        let peer_count = self.members.all.len().saturating_sub(1);
        self.start == InitialPush::Flooded && peer_count <= self.feeds.max()
    }

    /// To what extent a frame from `link` is redundant, whether it arrives now or after any other
    /// steps. Returns `None` if the frame may change more than the sender's disk counts.
    pub fn redundancy(&self, link: LinkId, frame: &Frame) -> Option<Redundancy> {
        match frame {
            Frame::Events(events) if self.has_feeds_for_all() => {
                let last_seq = events.base + events.events.len() as u64 - 1;
                self.holds(events.log, last_seq).then_some(Redundancy::Total)
            }
            Frame::Have(haves) | Frame::Vector(haves) => {
                if !haves.haves.iter().all(|have| self.holds(have.log, have.upto)) {
                    return None;
                }

                let sender_disk = self.links.get(&link).map(|link| link.peer.server);
                let counted = |log: Log| sender_disk.map_or(0, |disk| self.disk_count(disk, log));
                let raises_count = haves.haves.iter().any(|have| have.upto > counted(have.log));

                // A full vector can also lower what is counted.
                let may_change_count = raises_count || matches!(frame, Frame::Vector(_));
                Some(if may_change_count { Redundancy::ExceptDiskCount } else { Redundancy::Total })
            }
            _ => None,
        }
    }

    /// Whether this server is willing to push a log to a link: the log is known, and pushing it
    /// there has not been stopped.
    pub fn pushes(&self, link: LinkId, log: Log) -> bool {
        self.logs.get(&log).is_some_and(|state| !state.feeding.is_muted(link))
    }

    /// Whether a link's peer has stopped pushing a log to this server, usually because it was sent
    /// `Prune`.
    pub fn is_pruned(&self, link: LinkId, log: Log) -> bool {
        self.logs.get(&log).is_some_and(|state| state.feeding.is_pruned(link))
    }

    /// Whether this server expects no pushes of a log from a link, because the link was pruned or
    /// the initial plan of feeds leaves it out.
    pub fn declines(&self, link: LinkId, log: Log) -> bool {
        self.logs.get(&log).is_some_and(|state| state.feeding.is_pruned_or_idle(link))
    }
}

/// Removes the differences between batches that no later step depends on. See
/// [`Broadcast::forget_redundant`].
fn normalize_batch(batch: &mut Batch, restarts: Restarts) {
    // Two servers may accept the same message. The order of those two events matters.
    let messages: BTreeSet<_> = batch.entries.iter().map(|entry| entry.event.identity()).collect();
    let are_messages_distinct = messages.len() == batch.entries.len();
    if are_messages_distinct {
        // The sort is stable, so each log's events stay in order.
        batch.entries.sort_by_key(|entry| entry.log);
    }

    match restarts {
        Restarts::Never => batch.disks.clear(),
        Restarts::Maybe => keep_newest(&mut batch.disks),
    }
}
