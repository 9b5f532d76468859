//! Startup: a new run accepts clients once it has what the peers at its site held when it started.

use std::time::Duration;

use chatty_protocol::types::id::Log;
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
    /// Fetching these events. Those that no live peer claims any more are awaited only until the
    /// deadline, since their server may have died.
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

    /// Advances startup.
    pub(crate) fn check_start(&mut self, now: Now) {
        if let Startup::AwaitingPeers(until) = self.start
            && (self.broadcast.all_announced() || until <= now.time)
        {
            self.start =
                Startup::Fetching(self.broadcast.claimed_locally().without_imports(), None);
        }

        if let Startup::Fetching(target, lost) = &mut self.start {
            let durable = self.broadcast.durable();
            let broadcast = &self.broadcast;
            let is_expected =
                |(log, upto): (Log, u64)| durable.upto(log) < upto.min(broadcast.claims(log));
            let all_here = durable.covers_all(target);
            if !all_here && target.iter().any(is_expected) {
                *lost = None;
            } else if all_here || lost.is_some_and(|until| until <= now.time) {
                self.start = Startup::Done;
            } else {
                lost.get_or_insert(now.time + START_WAIT);
            }
        }
        self.broadcast.check_repaired();
    }
}
