//! Decides who pushes a log to whom, so that each server gets a log from only a few *feeds*.
//!
//! Initially every peer pushes, unless the plan in `initial_feeds.rs` says otherwise. If more peers
//! push than the `feeds` setting allows, this server *prunes* the worst: it sends that peer
//! [`Frame::Prune`]. If too few push, it *grafts* a link: it asks the peer to push again.
//!
//! For each log, a link can be:
//!
//! - *muted*: this server doesn't push the log to the peer, usually because the peer has sent
//!   `Prune`.
//! - *pruned*: the peer doesn't push the log to this server, usually because it was sent `Prune`.
//! - *idle*: the peer doesn't push the log to this server, because the plan says so.
//!
//! Every link that is neither pruned nor idle is expected to push. Counting those links therefore
//! shows whether enough feeds remain, even without any traffic. Links to other sites are not
//! counted. Only one of them, the *carrier*, carries events, and it is never pruned as surplus.
//!
//! This file also stops pushing to a peer that is too slow, and sends presence frames.
//!
//! The scheme is Plumtree's (Leitao et al. 2007), with three differences. A prune stops only one
//! direction, because stopping both lost feeds in more than a third of a model's broadcasts. A
//! prune happens at the second surplus push instead of the first. And the best feeds are kept
//! instead of the first ones.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{LinkId, Log};
use chatty_protocol::wire::frame::{Class, Lagging, Push, Want};

use super::{Broadcast, Frame, Logs, Now, Output, SMALL_FRAME_COST, Time};
use crate::io::Severity;

/// A link is pruned once a surplus link has pushed this many times within `Timing::prune_window`.
const SURPLUS_PUSHES_TO_PRUNE: u8 = 2;
/// How many of the newest logs count as recent.
const RECENT_LOGS_MAX: usize = 128;

/// Which links push one log to this server, and to which links this server does not push it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct FeedState {
    /// The links that were seen to push the log and are kept as feeds, best first.
    feeds: Vec<Feed>,
    /// The links that were asked to stop pushing, or whose peers have dropped their send queue.
    pruned: BTreeSet<LinkId>,
    /// Links that were not pruned, but do not push the log according to the initial plan.
    idle: BTreeSet<LinkId>,
    /// The links to which the log is not pushed: the peer sent `Prune`, its send queue was dropped,
    /// or the plan excludes it.
    muted: BTreeSet<LinkId>,
    /// The recent pushes of each *surplus* link, which pushes although the log has enough feeds.
    surplus_pushes: BTreeMap<LinkId, SurplusPushes>,
    /// When each link was last pruned as surplus.
    pruned_at: BTreeMap<LinkId, Time>,
    /// The earliest time at which the next link may be grafted to replace a feed.
    regraft_at: Time,
}

/// A link that pushes a log. Better feeds sort first: those with fewer hops, and among them the
/// older ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Feed {
    /// How many servers had relayed the link's latest push. This is 0 from the log's author.
    hops: u8,
    /// When the link became a feed.
    since: Time,
    link: LinkId,
}

/// How often a surplus link has pushed in the current prune window.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct SurplusPushes {
    count: u8,
    window_start: Time,
}

impl FeedState {
    /// Whether the log is not pushed to the link.
    pub(super) fn is_muted(&self, link: LinkId) -> bool {
        self.muted.contains(&link)
    }

    /// Resumes pushing the log to the link.
    pub(super) fn unmute(&mut self, link: LinkId) {
        self.muted.remove(&link);
    }

    /// Records that the peer was asked to push the log.
    pub(super) fn graft(&mut self, link: LinkId) {
        self.pruned.remove(&link);
        self.idle.remove(&link);
    }

    /// Records that the peer does not push the log until it is asked.
    pub(super) fn prune(&mut self, link: LinkId) {
        self.feeds.retain(|feed| feed.link != link);
        self.idle.remove(&link);
        self.pruned.insert(link);
    }

    /// Stops pushing the log to the link.
    pub(super) fn mute(&mut self, link: LinkId) {
        self.muted.insert(link);
    }

    /// Marks a link as idle, unless it is already a feed or pruned.
    pub(super) fn mark_idle(&mut self, link: LinkId) {
        if !self.pruned.contains(&link) && self.feeds.iter().all(|feed| feed.link != link) {
            self.idle.insert(link);
        }
    }

    /// The links that do not push the log until they are grafted.
    fn pruned_or_idle(&self) -> impl Iterator<Item = LinkId> {
        self.pruned.union(&self.idle).copied()
    }

    /// Whether a link does not push the log until it is grafted.
    pub(super) fn is_pruned_or_idle(&self, link: LinkId) -> bool {
        self.pruned.contains(&link) || self.idle.contains(&link)
    }

    fn has_pruned_or_idle(&self) -> bool {
        !self.pruned.is_empty() || !self.idle.is_empty()
    }

    fn add_feed(&mut self, feed: Feed) {
        self.feeds.push(feed);
        self.feeds.sort();
    }

    /// Counts a push from a surplus link. Returns the link's count in the current `window`.
    fn count_surplus_push(&mut self, now: Time, link: LinkId, window: Duration) -> u8 {
        let new_window = SurplusPushes { count: 0, window_start: now };
        let pushes = self.surplus_pushes.entry(link).or_insert(new_window);
        if now.since(pushes.window_start) > window {
            *pushes = new_window;
        }

        pushes.count = pushes.count.saturating_add(1);
        pushes.count
    }

    /// Prunes the worst among the feeds and `candidate`, and returns its link. Returns `None` and
    /// changes nothing if that link was already pruned within the last `period`.
    fn prune_worst(&mut self, now: Time, candidate: Feed, period: Duration) -> Option<LinkId> {
        // The last feed is the worst, and a greater `Feed` is a worse one.
        let worst = match self.feeds.last().copied() {
            Some(worst_feed) if worst_feed > candidate && !bug!(FirstFeedKept) => worst_feed.link,
            _ => candidate.link,
        };
        if self.pruned_at.get(&worst).is_some_and(|at| now.since(*at) < period) {
            return None;
        }

        // The candidate takes the place of a worse feed.
        if worst != candidate.link {
            self.feeds.pop();
            self.add_feed(candidate);
        }

        self.surplus_pushes.remove(&worst);
        self.surplus_pushes.remove(&candidate.link);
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
        self.surplus_pushes.remove(&link);
        self.pruned_at.remove(&link);
    }

    /// Panics if there are more than `feeds_max` feeds, if they are not sorted, or if a link has
    /// two states that exclude each other.
    pub(super) fn assert_invariants(&self, feeds_max: usize) {
        assert!(self.feeds.len() <= feeds_max, "no more feeds than configured");
        assert!(self.feeds.is_sorted(), "the best feed is first");

        let feed_links: BTreeSet<_> = self.feeds.iter().map(|feed| feed.link).collect();
        assert!(feed_links.is_disjoint(&self.pruned), "a pruned link is no feed");
        assert!(feed_links.is_disjoint(&self.idle), "a link that pushes is not idle");
        assert!(self.pruned.is_disjoint(&self.idle), "a link that was told is not idle");
    }
}

/// Support for `model_checking.rs`.
#[cfg(any(test, feature = "models"))]
impl FeedState {
    pub(super) fn is_pruned(&self, link: LinkId) -> bool {
        self.pruned.contains(&link)
    }

    /// Removes the times, so that states which differ only in them compare equal. Each feed keeps
    /// only its rank by age, and time-based limits no longer have an effect.
    pub(super) fn forget_time(&mut self) {
        let mut start_times: Vec<Time> = self.feeds.iter().map(|feed| feed.since).collect();
        start_times.sort();
        start_times.dedup();
        for feed in &mut self.feeds {
            let rank = start_times.iter().position(|time| *time == feed.since);
            feed.since = Time::from_micros(rank.unwrap_or(0) as u64);
        }

        for pushes in self.surplus_pushes.values_mut() {
            pushes.window_start = Time::from_micros(0);
        }
        self.pruned_at.clear();
        self.regraft_at = Time::from_micros(0);
    }

    /// Forgets which of the existing `links` are feeds. That is irrelevant when no link can be
    /// surplus. A feed whose link is gone would be a bug, so it stays listed for the checker to
    /// find.
    pub(super) fn forget_feeds(&mut self, links: &BTreeMap<LinkId, super::Link>) {
        self.feeds.retain(|feed| !links.contains_key(&feed.link));
    }
}

impl Broadcast {
    /// Records that a link has pushed events of a log, whether new or duplicate. The link becomes a
    /// feed if there is room for one. Otherwise it is surplus, and if it keeps pushing, the worst
    /// of it and the feeds is pruned.
    pub(super) fn record_push(&mut self, now: Now, link: LinkId, log: Log, hops: u8) {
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

        let pushes = feeding.count_surplus_push(now.time, link, self.timing.prune_window);
        if pushes < SURPLUS_PUSHES_TO_PRUNE {
            return;
        }

        if let Some(pruned) = feeding.prune_worst(now.time, candidate, self.timing.prune_period) {
            self.counts.prunes += 1;
            self.send_control(pruned, Frame::Prune(Logs { logs: vec![log] }));
        }
    }

    /// Handles a peer's `Prune`: stops pushing these logs to the peer.
    pub(super) fn on_prune(&mut self, link: LinkId, logs: &[Log]) {
        for log in logs {
            if let Some(state) = self.logs.get_mut(log) {
                state.feeding.mute(link);
            } else if let Some(link) = self.links.get_mut(&link) {
                // The log is not known here yet. Cancel the peer's earlier request to push it.
                link.early_grafts.remove(log);
            }
        }
    }

    /// Handles a lost link for every log: replaces it as a feed, even if no event is missing yet,
    /// and requests elsewhere what it had yet to deliver.
    pub(super) fn unfeed(&mut self, now: Now, link: LinkId) {
        let logs: Vec<Log> = self.logs.keys().copied().collect();
        for log in logs {
            if let Some(state) = self.logs.get_mut(&log) {
                state.feeding.forget(link);
            }
            self.graft_if_needed(now, log);
            self.redirect_wants(now, log, link);
        }
    }

    /// Asks a pruned or idle link to push a log again, if that is needed.
    pub(super) fn graft_if_needed(&mut self, now: Now, log: Log) {
        let Some(state) = self.logs.get(&log) else { return };
        let feeding = &state.feeding;
        let is_too_soon = now.time < feeding.regraft_at;
        if bug!(LostFeed) || !feeding.has_pruned_or_idle() || log == self.own || is_too_soon {
            return;
        }

        let Some(link) = self.link_to_graft(log, feeding) else { return };
        let Some(state) = self.logs.get_mut(&log) else { return };
        state.feeding.regraft_at = now.time + self.timing.prune_period;
        state.feeding.graft(link);

        // A `Want` whose `to` is below its `from` requests no events. It only makes the peer push.
        let from = state.next;
        let want = Want { log, from, to: from.saturating_sub(1), push: Push::Start };
        self.counts.wants += 1;
        self.send_control(link, Frame::Want(want));
    }

    /// The best pruned or idle link to graft for a log, or `None` if no graft is needed or
    /// possible.
    fn link_to_graft(&self, log: Log, feeding: &FeedState) -> Option<LinkId> {
        // A link to another site doesn't count as a feed, since it may only send back what this
        // site has sent there.
        let local_links = self.links.keys().copied().filter(|id| !self.is_remote(*id));
        let local_feeds =
            local_links.filter(|id| self.can_feed(*id) && !feeding.is_pruned_or_idle(*id));
        let needs_feed = local_feeds.count() < self.feeds.max();

        // A link to another site that can feed is the carrier. It has no substitute, so it is
        // grafted however many feeds there are.
        feeding
            .pruned_or_idle()
            .filter(|id| self.can_feed(*id) && (needs_feed || self.is_remote(*id)))
            .min_by_key(|id| self.rank(*id, log))
    }

    /// Whether a link is responsive, and is either within this site or the carrier to another.
    fn can_feed(&self, id: LinkId) -> bool {
        self.links.get(&id).is_some_and(|link| !link.suspect && !link.is_spare())
    }

    /// Ranks a link as a source of a log. Lower is better, and an unknown link is worst. The fields
    /// are, most important first:
    ///
    /// - whether the peer has stopped responding
    /// - whether the link leads to another site
    /// - whether the peer only relays the log, instead of being its author
    /// - the round-trip time in microseconds
    /// - the link's ID, to break ties
    #[doc(hidden)]
    pub fn rank(&self, id: LinkId, log: Log) -> (bool, bool, bool, u64, LinkId) {
        let Some(link) = self.links.get(&id) else { return (true, true, true, u64::MAX, id) };
        let is_relay = !link.is_own(log);
        (link.suspect, link.is_remote(), is_relay, link.rtt_micros, id)
    }

    /// Replaces the feeds that have stopped responding. Call this after the health of links has
    /// changed.
    pub fn check_feeds(&mut self, now: Now) {
        for log in self.recent_logs() {
            self.graft_if_needed(now, log);
        }
    }

    /// The logs that are likely to grow: the newest ones, and the latest of each server that has
    /// been linked. Only their feeds are looked after. If another log grows and is not pushed, the
    /// request for its events also grafts a link.
    fn recent_logs(&self) -> BTreeSet<Log> {
        // Import logs sort after all others, and must not displace them.
        let imports = self.logs.keys().rev().take_while(|log| log.origin.is_import());
        let runs = self.logs.keys().rev().skip_while(|log| log.origin.is_import());
        let newest = imports.take(RECENT_LOGS_MAX).chain(runs.take(RECENT_LOGS_MAX));
        newest.chain(self.last_runs.values()).chain([&self.own]).copied().collect()
    }

    /// Drops the pushed events that are queued for a peer that is too slow, and mutes all logs on
    /// its link. The peer is sent `Lagging`, and then requests what it missed.
    pub(super) fn drop_live_queue(&mut self, link: LinkId) {
        let Some(slow_link) = self.links.get_mut(&link) else { return };
        slow_link.live_queued = 0;
        let message = format!(
            "slow peer {}: send queue dropped, it will request the missed events",
            slow_link.peer.slot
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

    /// Handles a peer's `Lagging`: the peer has dropped its send queue for this server, and pushes
    /// nothing until it is asked. This server asks for each log once it has nearly caught up.
    pub(super) fn on_lagging(&mut self, link: LinkId) {
        for log in self.recent_logs() {
            if let Some(state) = self.logs.get_mut(&log) {
                state.feeding.prune(link);
            }
        }
        if let Some(link) = self.links.get_mut(&link) {
            link.lagged = true;
        }
    }

    /// Sends a presence frame. It goes through the broadcast layer so that pending `Have`
    /// announcements can travel with it, which is what marking a link as `touched` allows.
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
