//! Checks the roster protocol with a model checker (stateright) on the real core. Each server is a
//! [`chatty_core::node::membership::Membership`] on a [`chatty_core::node::broadcast::Broadcast`].
//!
//! - `scope.rs`, `scopes.toml`: the clusters to explore, and their bounds
//! - `server.rs`: one server's steps
//! - `memo.rs`: computing each of those only once
//! - `cluster.rs`: links, faults and the order of steps
//! - `rules.rs`: what must always hold
//!
//! Messages, commands, faults and timeouts happen at any moment. Some scopes take all other steps in
//! every order too. The rest bound how often a step is delayed (delay-bounded scheduling), because a
//! change of voters among three linked servers has too many orders.
//!
//! A server takes one input per tick, both ends of a connection exchange their hellos in one step,
//! and a `Have` is sent as soon as it is due. Joining, adoption, recovery and liveness are left to
//! the simulator.

mod cluster;
mod command;
mod memo;
mod rules;
mod scope;
mod server;

use std::time::{Duration, Instant};

use chatty_core::wire::frame::Frame;
use chatty_core::wire::membership::VoteStep;
use stateright::{Checker, Expectation, HasDiscoveries, Model, Property};

use crate::model::Report;
use cluster::{Action, Cluster};
pub use command::Command;
use memo::Memo;
use scope::Milestone;
pub use scope::{SCOPES, Scope};

/// A scope as a stateright model.
struct RosterModel {
    memo: Memo,
    began: Instant,
    limit: Duration,
}

impl RosterModel {
    fn has_time_and_memory(&self) -> bool {
        self.began.elapsed() < self.limit && !self.memo.is_full()
    }
}

impl Model for RosterModel {
    type State = Cluster;
    type Action = Action;

    fn init_states(&self) -> Vec<Cluster> {
        vec![Cluster::new(&self.memo)]
    }

    fn actions(&self, state: &Cluster, actions: &mut Vec<Action>) {
        if state.violation.is_none() {
            state.actions(&self.memo, actions);
        }
    }

    fn next_state(&self, last: &Cluster, action: Action) -> Option<Cluster> {
        let mut next = last.clone();
        next.apply(&self.memo, action);
        Some(next)
    }

    fn within_boundary(&self, _: &Cluster) -> bool {
        self.has_time_and_memory()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let rules = Property::always("every rule holds", |_, it: &Cluster| it.violation.is_none());
        [rules].into_iter().chain(self.memo.scope.reaches.iter().copied().map(property)).collect()
    }
}

fn property(milestone: Milestone) -> Property<RosterModel> {
    fn has_vote(state: &Cluster, is_wanted: fn(&VoteStep) -> bool) -> bool {
        state.frames().any(|(_, frame)| matches!(frame, Frame::Vote(vote) if is_wanted(&vote.step)))
    }

    let sometimes = Property::<RosterModel>::sometimes;
    match milestone {
        Milestone::Decided => sometimes("a roster is decided", |_, it| it.history.has_decided()),
        Milestone::Rejected => sometimes("a ballot is rejected", |_, it| {
            has_vote(it, |step| matches!(step, VoteStep::Rejected(_)))
        }),
        Milestone::Inherited => sometimes("a promise reports an accepted roster", |_, it| {
            has_vote(it, |step| matches!(step, VoteStep::Promise(Some(_))))
        }),
        Milestone::Closed => sometimes("a change closes", |_, it| it.history.closed() > 0),
        Milestone::ClosedTwice => sometimes("two changes close", |_, it| it.history.closed() > 1),
        Milestone::Reverted => sometimes("a change is reverted", |_, it| it.history.has_reverted()),
        Milestone::Replicated => {
            sometimes("a message is replicated and a change closes", |_, it| {
                it.history.has_replicated() && it.history.closed() > 0
            })
        }
        Milestone::Exited => sometimes("a removed server exits", |_, it| it.has_exited_server()),
    }
}

/// Explores a scope breadth first on one thread, until it is exhausted, a rule is violated, or time
/// or memory runs out. Also returns the number of distinct states of single servers.
#[expect(clippy::disallowed_methods, reason = "measures the check itself, outside every world")]
pub fn check(scope: &Scope, limit: Duration) -> (Report, usize) {
    let model = RosterModel { memo: Memo::new(scope.clone()), began: Instant::now(), limit };
    let checker = model.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
    let model = checker.model();
    let took = model.began.elapsed();
    let is_complete = model.has_time_and_memory();
    let broken = model.properties().into_iter().find_map(|property| {
        match (property.expectation, checker.discovery(property.name)) {
            (Expectation::Always, Some(path)) => Some(describe_path(&path.into_vec())),
            (Expectation::Sometimes, None) if is_complete => {
                Some(format!("it never happens that {}", property.name))
            }
            _ => None,
        }
    });

    let report = Report {
        states: checker.unique_state_count(),
        steps: checker.state_count(),
        depth: checker.max_depth(),
        took,
        is_exhaustive: is_complete && broken.is_none(),
        broken,
    };
    (report, model.memo.server_states())
}

/// Formats a violation and the actions that lead to it.
fn describe_path(path: &[(Cluster, Option<Action>)]) -> String {
    let violation = path.last().and_then(|(state, _)| state.violation.as_deref());
    let actions = (1..).zip(path).filter_map(|(nth, (state, action)): (usize, _)| {
        let action = (*action)?;
        let delivered = state.frames().find(|(step, _)| action == Action::Take(*step));
        let frame = delivered.map(|(_, frame)| describe_frame(frame)).unwrap_or_default();
        Some(format!("\n{nth:>4} {action:?} {frame}"))
    });
    violation.unwrap_or_default().to_owned() + &actions.collect::<String>()
}

fn describe_frame(frame: &Frame) -> String {
    let name = |debug: String| debug.split('(').next().unwrap_or_default().to_owned();
    match frame {
        Frame::Roster(signed) => format!("Roster {}", signed.view.roster.id.number),
        Frame::Vote(vote) => {
            let step = name(format!("{:?}", vote.step));
            let number = vote.after.number + 1;
            format!("{step} for roster {number}, round {}", vote.ballot.round)
        }
        Frame::Have(_) | Frame::Vector(_) | Frame::Mark(_) => format!("{frame:?}"),
        _ => name(format!("{frame:?}")),
    }
}
