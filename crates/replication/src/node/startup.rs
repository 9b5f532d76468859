//! Startup: a new run accepts clients once it has what the peers at its site held when it started.
//!
//! The run first waits for its peers to announce which events they hold, and then until those are on its own disk.

use std::time::Duration;

use chatty_protocol::types::time::{Now, Time};
use chatty_protocol::types::vector::Vector;

use super::Node;
use crate::config::Members;

/// How long a new run waits for its peers' announcements before it accepts clients. Also how long
/// it waits for a server whose link was lost meanwhile.
pub(super) const START_WAIT: Duration = Duration::from_millis(1000);

/// The progress of startup.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Startup {
    /// Waiting for the peers' announcements until this deadline.
    AwaitingPeers(Time),
    /// Fetching these events. The deadline is set while no live peer claims to hold any of the missing ones. Their
    /// server may have died, so they are awaited only until then.
    Fetching(Vector, Option<Time>),
    /// Startup is complete.
    Done,
}

impl Startup {
    pub(super) fn new(members: &Members, now: Time) -> Self {
        if members.all.len() > 1 { Self::AwaitingPeers(now + START_WAIT) } else { Self::Done }
    }

    pub(super) const fn next_deadline(&self) -> Option<Time> {
        match self {
            Self::AwaitingPeers(until) => Some(*until),
            Self::Fetching(_, until) => *until,
            Self::Done => None,
        }
    }
}

impl Node {
    /// Whether this run still has to fetch what its peers held when it started.
    pub(crate) fn is_starting(&self) -> bool {
        self.start != Startup::Done
    }

    /// Advances startup, and checks whether a damaged disk has caught up.
    pub(crate) fn check_start(&mut self, now: Now) {
        if let Startup::AwaitingPeers(until) = self.start
            && (self.broadcast.all_announced() || until <= now.time)
        {
            let target = self.broadcast.claimed_locally().without_imports();
            self.start = Startup::Fetching(target, None);
        }

        self.check_fetched(now.time);
        self.broadcast.check_repaired();
    }

    /// Completes startup once the events being fetched are on the disk, or no peer has offered the missing ones in time.
    fn check_fetched(&mut self, now: Time) {
        let Startup::Fetching(target, give_up_at) = &mut self.start else { return };
        let broadcast = &self.broadcast;
        let durable = broadcast.durable();
        if durable.covers_all(target) {
            self.start = Startup::Done;
            return;
        }

        let can_fetch_more =
            target.iter().any(|(log, upto)| durable.upto(log) < upto.min(broadcast.claims(log)));
        if can_fetch_more {
            *give_up_at = None;
        } else if give_up_at.is_some_and(|deadline| deadline <= now) {
            self.start = Startup::Done;
        } else {
            give_up_at.get_or_insert(now + START_WAIT);
        }
    }
}
