//! Explores every ordering of events in small clusters with a model checker (stateright) on the
//! real core. The states are clusters of real [`chatty_core::node::broadcast::Broadcast`]s with
//! their disks, and the steps are calls to them.
//!
//! To keep the state space finite, time stands still and timers fire in any order
//! ([`chatty_core::node::broadcast::Timer`]), a server takes one input per tick, both ends of a new
//! connection come up together, and disk reads complete within the step. A scope bounds the
//! messages, crashes, link cuts, and timers that fire before an answer could arrive.

mod actions;
mod cluster;
mod compare;
mod reduce;
mod invariants;
pub mod scope;
mod step;

use std::time::{Duration, Instant};

use chatty_core::config::InitialPush;
use stateright::{Checker, HasDiscoveries, Model, Property};

pub use cluster::{Action, Cluster, Pair};
pub use compare::{Exploration, explore_all};
pub use scope::{SCOPES, Scope, Size};

/// A scope as a stateright model.
struct ScopeModel(Scope);

impl Model for ScopeModel {
    type State = Cluster;
    type Action = Action;

    fn init_states(&self) -> Vec<Cluster> {
        Cluster::initial_states(&self.0)
    }

    fn actions(&self, state: &Cluster, actions: &mut Vec<Action>) {
        state.choices(&self.0, actions);
    }

    fn next_state(&self, last: &Cluster, action: Action) -> Option<Cluster> {
        Some(last.after(&self.0, action))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let scope = &self.0;
        let mut properties = vec![
            Property::always("every rule holds", |model: &Self, state: &Cluster| {
                state.find_violation(&model.0).is_none()
            }),
            Property::sometimes("all is said and replicated", |_, state: &Cluster| {
                state.is_quiescent() && state.all_is_replicated()
            }),
        ];
        if scope.crashes > 0 && scope.fsync == scope::Pace::Slow {
            properties.push(Property::sometimes("a crash loses a tail", |_, state: &Cluster| {
                state.has_lost_a_tail()
            }));
        }

        if scope.prunes() {
            properties.push(Property::sometimes("somebody is pruned", |_, state: &Cluster| {
                state.has_pruned()
            }));
        }

        if scope.start == InitialPush::Pruned {
            properties.push(Property::sometimes("a link pushes nothing", |_, state: &Cluster| {
                state.is_quiescent() && state.has_planned()
            }));
        }
        properties
    }
}

/// The result of exploring a scope.
#[derive(Clone, Debug)]
pub struct Report {
    /// Distinct states.
    pub states: usize,
    /// Steps taken, including those into known states.
    pub steps: usize,
    /// The longest path explored.
    pub depth: usize,
    /// How long it took.
    pub took: Duration,
    /// Whether every state was explored, without stopping at a violation or the time limit.
    pub is_exhaustive: bool,
    /// A violated invariant with the steps that led to it, or a required state that was never
    /// reached.
    pub broken: Option<String>,
}

/// Explores a scope until it is exhausted, an invariant is violated, or the time is up. A small
/// scope is searched breadth first, which finds the shortest counterexample. A large one is
/// searched depth first, which stores only the current path and 8 bytes per other state, so that
/// time runs out before memory.
#[expect(clippy::disallowed_methods, reason = "measures the check itself, outside every world")]
pub fn check(size: Size, scope: &Scope, threads: usize, limit: Option<Duration>) -> Report {
    let began = Instant::now();
    let mut builder = ScopeModel(scope.clone())
        .checker()
        .threads(threads)
        .finish_when(HasDiscoveries::AnyFailures);
    if let Some(limit) = limit {
        builder = builder.timeout(limit);
    }

    match size {
        Size::Small => report(scope, &builder.spawn_bfs().join(), began.elapsed(), limit),
        Size::Large => report(scope, &builder.spawn_dfs().join(), began.elapsed(), limit),
    }
}

fn report(
    scope: &Scope,
    checker: &impl Checker<ScopeModel>,
    took: Duration,
    limit: Option<Duration>,
) -> Report {
    let over = limit.is_some_and(|limit| took >= limit);
    let mut broken = None;
    for property in checker.model().properties() {
        let found = checker.discovery(property.name);
        let failed = match property.expectation {
            stateright::Expectation::Sometimes => found.is_none() && !over,
            _ => found.is_some(),
        };
        if !failed || broken.is_some() {
            continue;
        }

        broken = Some(match found {
            Some(path) => describe_path(scope, &path.into_vec()),
            None => format!("it never happens that {}", property.name),
        });
    }

    Report {
        states: checker.unique_state_count(),
        steps: checker.state_count(),
        depth: checker.max_depth(),
        took,
        is_exhaustive: broken.is_none() && !over,
        broken,
    }
}

/// Formats the path to a violation, step by step.
fn describe_path(scope: &Scope, path: &[(Cluster, Option<Action>)]) -> String {
    use std::fmt::Write;
    let last = path.last();
    let wrong = last.and_then(|(state, _)| state.find_violation(scope)).unwrap_or_default();
    let mut report = format!("{wrong}\n");
    let steps = path.iter().filter_map(|(state, action)| Some(state.steps(scope, (*action)?)));
    for (nth, action) in steps.flatten().enumerate() {
        let _ = writeln!(report, "{:>4} {action:?}", nth + 1);
    }
    if let Some((state, _)) = last {
        let _ = write!(report, "{state:?}");
    }
    report
}
