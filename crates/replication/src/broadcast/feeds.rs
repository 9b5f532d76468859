//! Decides who pushes a log to whom. Initially every peer pushes, and receivers prune the surplus.
//!
//! For each log, a link can be:
//!
//! - *muted*: we don't push the log to the peer, usually because it has sent us [`Frame::Prune`].
//! - *pruned*: the peer doesn't push the log to us, usually because we have sent it `Prune`.
//! - *idle*: the peer doesn't push the log to us, because the plan in `initial_feeds.rs` says so.
//!
//! Every live link that is neither pruned nor idle pushes to us. Counting those links therefore shows whether enough
//! feeds remain, even without any traffic. If too few do, we *graft* a link: we ask it to push again.
//!
//! This differs from Plumtree in three ways. A prune is one-directional (in a model, a symmetric
//! prune plus the shorter-path swap lost feeds in more than a third of broadcasts). It happens at
//! the second duplicate instead of the first. It keeps the best feeds instead of the first ones.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{LinkId, Log};
use chatty_protocol::wire::frame::{Class, Lagging, Push, Want};

use super::{Broadcast, Frame, Logs, Now, Output, SMALL_FRAME_COST, Time};
use crate::io::Severity;

/// A surplus link causes a prune with this many duplicates within the prune window.
const DUPLICATES_TO_PRUNE: u8 = 2;

/// Which links push one log to us, and to which links we do not push it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct FeedState {
    /// Links seen to push the log to us, best first.
    feeds: Vec<Feed>,
    /// Links that we asked to stop pushing.
    pruned: BTreeSet<LinkId>,
    /// Links that were not pruned, but do not push the log according to the initial plan.
    idle: BTreeSet<LinkId>,
    /// Links that asked us to stop pushing, whose queue we dropped, or that the plan excludes.
    muted: BTreeSet<LinkId>,
    /// Per link, the number of duplicates and when counting started.
    duplicates: BTreeMap<LinkId, (u8, Time)>,
    /// When a link was last pruned.
    pruned_at: BTreeMap<LinkId, Time>,
    /// When a pruned link may be asked to push again.
    regraft_at: Time,
}

/// A link that pushes a log. Better feeds sort first: those with fewer hops, and among them the older ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Feed {
    hops: u8,
    since: Time,
    link: LinkId,
}

impl FeedState {
    pub(super) fn is_muted(&self, link: LinkId) -> bool {
        self.muted.contains(&link)
    }

    pub(super) fn unmute(&mut self, link: LinkId) {
        self.muted.remove(&link);
    }

    /// Records that the peer was asked to push the log.
    pub(super) fn unprune(&mut self, link: LinkId) {
        self.pruned.remove(&link);
        self.idle.remove(&link);
    }

    /// Records that the peer does not push the log until it is asked.
    pub(super) fn prune(&mut self, link: LinkId) {
        self.feeds.retain(|feed| feed.link != link);
        self.idle.remove(&link);
        self.pruned.insert(link);
    }

    /// Records that the peer does not expect the log to be pushed.
    pub(super) fn mute(&mut self, link: LinkId) {
        self.muted.insert(link);
    }

    /// Assumes that the peer does not push the log, unless it was seen to or was pruned.
    pub(super) fn expect_nothing(&mut self, link: LinkId) {
        if !self.pruned.contains(&link) && self.feeds.iter().all(|feed| feed.link != link) {
            self.idle.insert(link);
        }
    }

    /// Links that do not push the log, whether pruned or idle.
    fn silent(&self) -> impl Iterator<Item = LinkId> {
        self.pruned.union(&self.idle).copied()
    }

    /// Whether a link is pruned or idle.
    pub(super) fn is_silent(&self, link: LinkId) -> bool {
        self.pruned.contains(&link) || self.idle.contains(&link)
    }

    fn add_feed(&mut self, feed: Feed) {
        self.feeds.push(feed);
        self.feeds.sort();
    }

    /// Counts a push from a link that is not among the feeds. Returns the link's count in the current `window`.
    fn count_duplicate(&mut self, now: Time, link: LinkId, window: Duration) -> u8 {
        let (count, since) = self.duplicates.entry(link).or_insert((0, now));
        if now.since(*since) > window {
            *count = 0;
            *since = now;
        }

        *count = count.saturating_add(1);
        *count
    }

    /// Prunes the worst among the feeds and `candidate`, and returns its link. Returns `None` and changes nothing if
    /// that link was already pruned within the last `period`.
    fn prune_worst(&mut self, now: Time, candidate: Feed, period: Duration) -> Option<LinkId> {
        let worst = match self.feeds.last().copied() {
            Some(last) if last > candidate && !bug!(FirstFeedKept) => last.link,
            _ => candidate.link,
        };
        if self.pruned_at.get(&worst).is_some_and(|at| now.since(*at) < period) {
            return None;
        }

        if worst != candidate.link {
            self.feeds.pop();
            self.add_feed(candidate);
        }

        self.duplicates.remove(&worst);
        self.duplicates.remove(&candidate.link);
        self.pruned_at.insert(worst, now);
        self.pruned.insert(worst);
        if bug!(SymmetricPrune) {
            self.muted.insert(worst);
        }
        Some(worst)
    }

    /// Removes every trace of a link that is down.
    fn forget(&mut self, link: LinkId) {
        self.feeds.retain(|feed| feed.link != link);
        self.pruned.remove(&link);
        self.idle.remove(&link);
        self.muted.remove(&link);
        self.duplicates.remove(&link);
        self.pruned_at.remove(&link);
    }

    pub(super) fn assert_invariants(&self, feeds_max: usize) {
        assert!(self.feeds.len() <= feeds_max, "no more feeds than configured");
        assert!(self.feeds.is_sorted(), "the best feed is first");

        let fed: BTreeSet<_> = self.feeds.iter().map(|feed| feed.link).collect();
        assert!(fed.is_disjoint(&self.pruned), "a pruned link is no feed");
        assert!(fed.is_disjoint(&self.idle), "a link that pushes is not idle");
        assert!(self.pruned.is_disjoint(&self.idle), "a link that was told is not idle");
    }
}

/// Support for `model_checking.rs`.
#[cfg(any(test, feature = "models"))]
impl FeedState {
    pub(super) fn is_pruned(&self, link: LinkId) -> bool {
        self.pruned.contains(&link)
    }

    /// Replaces each feed's start time with its rank by age, and treats all duplicates as recent. Time-based limits
    /// then have no effect.
    pub(super) fn forget_time(&mut self) {
        let mut ages: Vec<Time> = self.feeds.iter().map(|feed| feed.since).collect();
        ages.sort();
        ages.dedup();
        for feed in &mut self.feeds {
            let rank = ages.iter().position(|age| *age == feed.since);
            feed.since = Time::from_micros(rank.unwrap_or(0) as u64);
        }

        for (_, since) in self.duplicates.values_mut() {
            *since = Time::from_micros(0);
        }
        self.pruned_at.clear();
        self.regraft_at = Time::from_micros(0);
    }

    /// Forgets which links push, which is irrelevant when no feed is ever surplus. A link that is
    /// gone should not be listed, so it is kept for the checker to find.
    pub(super) fn forget_feeds(&mut self, links: &BTreeMap<LinkId, super::Link>) {
        self.feeds.retain(|feed| !links.contains_key(&feed.link));
    }
}

impl Broadcast {
    /// Records that a link has pushed events of a log, whether new or duplicate. The link becomes a feed if there is
    /// room for one. Otherwise one link too many is pushing, and the worst is pruned if that continues.
    pub(super) fn feed(&mut self, now: Now, link: LinkId, log: Log, hops: u8) {
        let Some(state) = self.logs.get_mut(&log) else { return };
        let feeding = &mut state.feeding;
        if feeding.pruned.contains(&link) {
            return; // The frame was in flight when the link was pruned.
        }

        // The link pushes, whatever the plan says.
        feeding.idle.remove(&link);
        if let Some(feed) = feeding.feeds.iter_mut().find(|feed| feed.link == link) {
            feed.hops = hops;
            feeding.feeds.sort();
            return;
        }

        let candidate = Feed { hops, since: now.time, link };
        if feeding.feeds.len() < self.feeds.max() {
            feeding.add_feed(candidate);
            return;
        }

        let duplicates = feeding.count_duplicate(now.time, link, self.timing.prune_window);
        if duplicates < DUPLICATES_TO_PRUNE {
            return;
        }

        if let Some(pruned) = feeding.prune_worst(now.time, candidate, self.timing.prune_period) {
            self.counts.prunes += 1;
            self.send_control(pruned, Frame::Prune(Logs { logs: vec![log] }));
        }
    }

    /// Handles a peer's report that it has enough feeds of these logs.
    pub(super) fn on_prune(&mut self, link: LinkId, logs: &[Log]) {
        for log in logs {
            if let Some(state) = self.logs.get_mut(log) {
                state.feeding.mute(link);
            } else if let Some(link) = self.links.get_mut(&link) {
                link.early_grafts.remove(log);
            }
        }
    }

    /// Replaces the feeds of a lost link, even if nothing is missing yet.
    pub(super) fn unfeed(&mut self, now: Now, link: LinkId) {
        let logs: Vec<Log> = self.logs.keys().copied().collect();
        for log in logs {
            if let Some(state) = self.logs.get_mut(&log) {
                state.feeding.forget(link);
            }
            self.regraft(now, log);
            self.redirect_wants(now, log, link);
        }
    }

    /// Asks a pruned or idle link to push a log again, if that is needed.
    pub(super) fn regraft(&mut self, now: Now, log: Log) {
        let Some(state) = self.logs.get(&log) else { return };
        let feeding = &state.feeding;
        if bug!(LostFeed)
            || feeding.silent().next().is_none()
            || log == self.own
            || now.time < feeding.regraft_at
        {
            return;
        }

        let Some(link) = self.link_to_graft(log, feeding) else { return };
        let Some(state) = self.logs.get_mut(&log) else { return };
        state.feeding.regraft_at = now.time + self.timing.prune_period;
        state.feeding.unprune(link);

        // A `Want` whose `to` is below its `from` requests no events. It only makes the peer push.
        let from = state.next;
        let want = Want { log, from, to: from.saturating_sub(1), push: Push::Start };
        self.counts.wants += 1;
        self.send_control(link, Frame::Want(want));
    }

    /// The best of the pruned and idle links that should push a log again, if any should.
    fn link_to_graft(&self, log: Log, feeding: &FeedState) -> Option<LinkId> {
        // A link to another site doesn't count as a feed, since it may only return what this site has sent there.
        let local_feeds = self
            .links
            .keys()
            .filter(|id| self.can_feed(**id) && !feeding.is_silent(**id) && !self.is_remote(**id));
        let needs_feed = local_feeds.count() < self.feeds.max();

        // The carrier between two sites has no substitute, so it is grafted however many feeds there are.
        feeding
            .silent()
            .filter(|id| self.can_feed(*id) && (needs_feed || self.is_remote(*id)))
            .min_by_key(|id| self.rank(*id, log))
    }

    /// Whether a link is responsive and carries events.
    fn can_feed(&self, id: LinkId) -> bool {
        self.links.get(&id).is_some_and(|link| !link.suspect && !link.is_spare())
    }

    /// Ranks a link as a source of a log. Lower is better. The fields are, most important first: whether the link is
    /// silent, whether it leads to another site, whether the peer only relays the log, the round-trip time in
    /// microseconds, and the link's ID to break ties.
    #[doc(hidden)]
    pub fn rank(&self, id: LinkId, log: Log) -> (bool, bool, bool, u64, LinkId) {
        self.links.get(&id).map_or((true, true, true, u64::MAX, id), |link| {
            (link.suspect, link.is_remote(), !link.is_own(log), link.rtt_micros, id)
        })
    }

    /// Replaces the feeds that have stopped responding. Call this after the health of links has changed.
    pub fn check_feeds(&mut self, now: Now) {
        let graftable: Vec<Log> = self
            .logs
            .iter()
            .filter(|(_, state)| state.feeding.silent().next().is_some())
            .map(|(log, _)| *log)
            .collect();
        for log in graftable {
            self.regraft(now, log);
        }
    }

    /// Applies backpressure to a slow link: drops its queue, stops pushing until it asks, and
    /// notifies the peer, which then pulls.
    pub(super) fn overflow(&mut self, link: LinkId) {
        let Some(slow) = self.links.get_mut(&link) else { return };
        slow.live_queued = 0;
        let message = format!(
            "slow peer {}: send queue dropped, it will request the missed events",
            slow.peer.slot
        );
        self.out.push_back(Output::Log(Severity::Info, message));

        for state in self.logs.values_mut() {
            state.feeding.mute(link);
        }

        self.counts.overflows += 1;
        self.out.push_back(Output::DropQueue(link, Class::Live));
        if !bug!(SilentDrop) {
            self.send_control(link, Frame::Lagging(Lagging {}));
        }
    }

    /// Handles a peer's report that it dropped its queue for us. It pushes a log again when we ask,
    /// which we do once we have nearly caught up.
    pub(super) fn on_lagging(&mut self, link: LinkId) {
        for state in self.logs.values_mut() {
            state.feeding.prune(link);
        }
        if let Some(link) = self.links.get_mut(&link) {
            link.lagged = true;
        }
    }

    /// Sends a presence frame. This goes through the broadcast layer so that `Have`s can be
    /// piggybacked on it.
    pub fn send_presence(&mut self, links: Vec<LinkId>, frame: Frame) {
        for id in &links {
            if let Some(link) = self.links.get_mut(id) {
                link.touched = true;
            }
        }

        let frame = Arc::new(frame);
        self.out.push_back(Output::Send {
            links,
            class: Class::Presence,
            frame,
            cost: SMALL_FRAME_COST,
        });
    }
}
