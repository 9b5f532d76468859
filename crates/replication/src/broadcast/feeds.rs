//! Decides who pushes a log to whom. Initially every peer pushes, and receivers prune the surplus.
//!
//! A link is *muted* when the peer has told us to stop ([`Frame::Prune`], one direction only), and
//! *pruned* when we have told the peer. Every live link that is not pruned pushes to us, so
//! counting them shows whether enough feeds remain without any traffic.
//!
//! This differs from Plumtree in three ways. A prune is one-directional (in a model, a symmetric
//! prune plus the shorter-path swap lost feeds in more than a third of broadcasts). It happens at
//! the second duplicate instead of the first. It keeps the best feeds instead of the first ones.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{LinkId, Log};
use chatty_protocol::wire::frame::{Class, Lagging, Push, Want};

use super::{Broadcast, Frame, Logs, Now, Output, Time};
use crate::io::Severity;

/// Who pushes one log to us, and to whom we do not.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct FeedState {
    /// Links seen to push it to us, best first.
    feeds: Vec<Feed>,
    /// Links that we asked to stop pushing.
    pruned: BTreeSet<LinkId>,
    /// Links that do not push it according to the initial plan (see `initial_feeds.rs`), without having been
    /// pruned.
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

/// A link that pushes a log: fewer hops are better, then the older.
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

    pub(super) fn is_silent(&self, link: LinkId) -> bool {
        self.pruned.contains(&link) || self.idle.contains(&link)
    }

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

    /// Reduces the times to the age order of feeds, and treats duplicates as recent. Time-based
    /// limits then have no effect.
    pub(super) fn forget_time(&mut self) {
        let mut ages: Vec<Time> = self.feeds.iter().map(|feed| feed.since).collect();
        ages.sort();
        ages.dedup();
        for feed in &mut self.feeds {
            let rank = ages.iter().position(|age| *age == feed.since);
            feed.since = Time::from_micros(rank.unwrap_or(0) as u64);
        }

        self.duplicates.values_mut().for_each(|(_, since)| *since = Time::from_micros(0));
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
    /// Handles a push of new or duplicate events: the link is one of the feeds, or surplus.
    pub(super) fn feed(&mut self, now: Now, link: LinkId, log: Log, hops: u8) {
        let max = self.feeds.max();
        let window = self.timing.prune_window;
        let period = self.timing.prune_period;
        let Some(state) = self.logs.get_mut(&log) else { return };
        let feeding = &mut state.feeding;
        if feeding.pruned.contains(&link) {
            return; // frames in flight
        }

        feeding.idle.remove(&link); // it does push
        if let Some(feed) = feeding.feeds.iter_mut().find(|feed| feed.link == link) {
            feed.hops = hops;
            feeding.feeds.sort();
            return;
        }

        let new = Feed { hops, since: now.time, link };
        if feeding.feeds.len() < max {
            feeding.feeds.push(new);
            feeding.feeds.sort();
            return;
        }

        let (count, since) = feeding.duplicates.entry(link).or_insert((0, now.time));
        if now.time.since(*since) > window {
            *count = 0;
            *since = now.time;
        }

        *count = count.saturating_add(1);
        if *count < 2 {
            return;
        }

        let worst = match feeding.feeds.last().copied() {
            Some(last) if last > new && !bug!(FirstFeedKept) => last,
            _ => new,
        };
        if feeding.pruned_at.get(&worst.link).is_some_and(|at| now.time.since(*at) < period) {
            return;
        }

        if worst.link != link {
            feeding.feeds.pop();
            feeding.feeds.push(new);
            feeding.feeds.sort();
        }

        feeding.duplicates.remove(&worst.link);
        feeding.duplicates.remove(&link);
        feeding.pruned_at.insert(worst.link, now.time);
        feeding.pruned.insert(worst.link);
        if bug!(SymmetricPrune) {
            feeding.muted.insert(worst.link);
        }
        self.counts.prunes += 1;
        self.send_control(worst.link, Frame::Prune(Logs { logs: vec![log] }));
    }

    /// Handles a peer's report that it has enough feeds of these logs.
    pub(super) fn on_prune(&mut self, link: LinkId, logs: &[Log]) {
        for log in logs {
            if let Some(state) = self.logs.get_mut(log) {
                state.feeding.muted.insert(link);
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

    /// Asks a pruned link to push again when too few feeds are left.
    pub(super) fn regraft(&mut self, now: Now, log: Log) {
        let max = self.feeds.max();
        let Some(state) = self.logs.get(&log) else { return };
        let feeding = &state.feeding;
        if bug!(LostFeed)
            || feeding.silent().next().is_none()
            || log == self.own
            || now.time < feeding.regraft_at
        {
            return;
        }

        let live =
            |link: &LinkId| self.links.get(link).is_some_and(|l| !l.suspect && !l.is_spare());

        // Another site only returns what this one has sent it, and a carrier has no substitute.
        let is_pushing =
            |link: &&LinkId| live(link) && !feeding.is_silent(**link) && !self.is_remote(**link);
        let has_enough = self.links.keys().filter(is_pushing).count() >= max;
        let best = feeding
            .silent()
            .filter(|link| live(link) && (!has_enough || self.is_remote(*link)))
            .min_by_key(|id| self.rank(*id, log));
        let Some(best) = best else { return };
        let Some(state) = self.logs.get_mut(&log) else { return };
        state.feeding.regraft_at = now.time + self.timing.prune_period;
        state.feeding.unprune(best);
        let from = state.next;
        self.counts.wants += 1;

        // Even if nothing is missing: a `to` below `from` asks only for pushing.
        let want = Want { log, from, to: from.saturating_sub(1), push: Push::Start };
        self.send_control(best, Frame::Want(want));
    }

    /// Ranks a link as a source of a log. Lower is better: alive, then at this site, then direct, then near.
    #[doc(hidden)]
    pub fn rank(&self, id: LinkId, log: Log) -> (bool, bool, bool, u64, LinkId) {
        self.links.get(&id).map_or((true, true, true, u64::MAX, id), |link| {
            (link.suspect, link.is_remote(), link.peer.origin != log.origin, link.rtt_micros, id)
        })
    }

    /// Replaces silent feeds after the health of links has changed.
    pub fn check_feeds(&mut self, now: Now) {
        let thinned: Vec<Log> = self
            .logs
            .iter()
            .filter(|(_, state)| state.feeding.silent().next().is_some())
            .map(|(log, _)| *log)
            .collect();
        for log in thinned {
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
            state.feeding.muted.insert(link);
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
        let cost = 64;
        let frame = Arc::new(frame);
        self.out.push_back(Output::Send { links, class: Class::Presence, frame, cost });
    }
}
