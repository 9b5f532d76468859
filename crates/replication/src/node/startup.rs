//! Decides when a server that has just started may accept clients.
//!
//! The server must first fetch what it missed while it was down. It waits for its peers to announce
//! which events they hold. What the peers at its own site have announced by then is its *target*.
//! Startup is complete when the target is on its own disk. A peer may be down or may die meanwhile,
//! so both waits can time out.

use std::time::Duration;

use chatty_protocol::types::time::{Now, Time};
use chatty_protocol::types::vector::Vector;

use super::Node;
use crate::config::Members;

/// How long a starting server waits for its peers' announcements. It waits just as long for missing
/// events that no linked peer holds any more.
pub(super) const START_WAIT: Duration = Duration::from_millis(1000);

/// The progress of startup.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Startup {
    /// Waiting for the peers' announcements until this deadline.
    AwaitingPeers(Time),
    /// Fetching the events in `target`.
    Fetching {
        target: Vector,
        /// When to complete startup without the missing events. This is set only while no linked
        /// peer holds any of them, because the server that announced them may have died.
        give_up_at: Option<Time>,
    },
    /// Startup is complete.
    Done,
}

impl Startup {
    pub(super) fn new(members: &Members, now: Time) -> Self {
        let has_peers = members.all.len() > 1;
        if has_peers { Self::AwaitingPeers(now + START_WAIT) } else { Self::Done }
    }

    pub(super) const fn next_deadline(&self) -> Option<Time> {
        match self {
            Self::AwaitingPeers(deadline) => Some(*deadline),
            Self::Fetching { give_up_at, .. } => *give_up_at,
            Self::Done => None,
        }
    }
}

impl Node {
    /// Whether this run still has to fetch what its peers held when it started.
    pub(crate) fn is_starting(&self) -> bool {
        self.start != Startup::Done
    }

    /// Advances startup. Also declares this server's disk healthy again, if it had lost events and
    /// has now caught up with the peers.
    pub(crate) fn check_start(&mut self, now: Now) {
        if let Startup::AwaitingPeers(deadline) = self.start
            && (self.broadcast.all_announced() || deadline <= now.time)
        {
            // A server can serve its clients without the history that was imported from other
            // chats.
            let held_at_this_site = self.broadcast.claimed_locally();
            let target = held_at_this_site.without_imports();
            self.start = Startup::Fetching { target, give_up_at: None };
        }

        self.check_fetched(now.time);
        self.broadcast.check_repaired();
    }

    /// Completes startup once the target is on the disk, or no peer has offered the missing events
    /// in time.
    fn check_fetched(&mut self, now: Time) {
        let Startup::Fetching { target, give_up_at } = &mut self.start else { return };
        let broadcast = &self.broadcast;
        let durable = broadcast.durable();
        if durable.covers_all(target) {
            self.start = Startup::Done;
            return;
        }

        // `claims` is the most events of a log that any linked peer holds.
        let can_fetch_more = target.iter().any(|(log, wanted)| {
            let available = wanted.min(broadcast.claims(log));
            durable.upto(log) < available
        });
        if can_fetch_more {
            *give_up_at = None;
            return;
        }

        match *give_up_at {
            None => *give_up_at = Some(now + START_WAIT),
            Some(deadline) if deadline <= now => self.start = Startup::Done,
            Some(_) => {}
        }
    }
}
