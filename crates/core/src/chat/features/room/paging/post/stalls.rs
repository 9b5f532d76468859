//! Notices that this server has *stalled*: it didn't run for a while, for example because its
//! process or its virtual machine was frozen.
//!
//! Requests wait in the kernel during a stall. Their senders give up, and report newer states to
//! other servers. A request that turns up just after a stall may therefore be obsolete, and nothing
//! in it says so.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::node::Node;
use crate::types::id::LinkId;
use crate::types::time::Time;

/// A stall is longer than this. Senders wait for about as long before they give up.
const STALL_MIN: Duration = Duration::from_secs(10);
/// A server that has links or open alerts has a timer due at least this often.
const TIMER_PERIOD: Duration = Duration::from_secs(1);
/// The time that a server gets to accept the connections that have waited during a stall.
const BACKLOG_PERIOD: Duration = Duration::from_secs(2);
/// How long after a stall a server waits at most for what it has missed.
const CATCH_UP_MAX: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Stall {
    /// The deadline that the server missed. It stopped running up to [`TIMER_PERIOD`] earlier.
    missed: Time,
    ended: Time,
}

/// When this server last ran, and its latest stall.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Stalls {
    last_run: Time,
    latest: Option<Stall>,
    /// The links from before the latest stall that still seem to be up. Their peers have closed
    /// them, so the silence on them doesn't mean that nothing was missed.
    old_links: BTreeSet<LinkId>,
}

impl Stalls {
    pub(super) const fn new(now: Time) -> Self {
        Self { last_run: now, latest: None, old_links: BTreeSet::new() }
    }

    /// Records that the server runs. Returns the time of its previous run if that was so long ago
    /// that it was either idle or stalled. Call [`Self::on_long_gap`] then.
    pub(crate) fn record_run(&mut self, now: Time) -> Option<Time> {
        let last_run = std::mem::replace(&mut self.last_run, now);
        (now.since(last_run) > STALL_MIN).then_some(last_run)
    }

    /// Records a stall if the server should have run long before `now`. `due` is when its first
    /// timer since the previous run was due.
    pub(crate) fn on_long_gap(&mut self, node: &Node, now: Time, due: Time) {
        if now.since(due) + TIMER_PERIOD <= STALL_MIN {
            return;
        }

        // If requests from an earlier stall may still wait, the two stalls count as one.
        let unfinished = self.latest.filter(|stall| due < stall.ended + CATCH_UP_MAX);
        let missed = unfinished.map_or(due, |stall| stall.missed);
        self.latest = Some(Stall { missed, ended: now });
        self.old_links = node.links.keys().copied().collect();
    }

    pub(crate) fn on_link_down(&mut self, link: LinkId) {
        self.old_links.remove(&link);
    }

    /// Whether a stall has ended after this time.
    pub(crate) fn ended_after(&self, time: Time) -> bool {
        self.latest.is_some_and(|stall| stall.ended > time)
    }

    /// How long ago the stall began during which a session's requests may have been abandoned.
    /// Returns `None` if the session began well after any stall.
    pub(super) fn age_for_session(&self, now: Time, session_began: Time) -> Option<Duration> {
        let stall = self.latest.filter(|stall| session_began <= stall.ended + BACKLOG_PERIOD)?;
        Some(now.since(stall.missed) + TIMER_PERIOD)
    }

    /// Whether the server is still waiting for what it has missed during a stall.
    pub(crate) fn is_catching_up(&self, node: &Node, now: Time) -> bool {
        let is_recent = self.latest.is_some_and(|stall| now < stall.ended + CATCH_UP_MAX);
        is_recent && !(self.old_links.is_empty() && node.is_fully_synced())
    }
}
