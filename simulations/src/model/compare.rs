//! Checks that a scope has the same outcomes with and without the reductions of `reduce.rs`.

use ahash::AHashSet;
use chatty_core::id::Log;

use super::cluster::{Cluster, Server, fingerprint};
use super::scope::Scope;

type Fingerprints = AHashSet<u64>;

/// The outcomes of a scope.
#[derive(Clone, Debug, Default)]
pub struct Exploration {
    /// Distinct states.
    pub states: usize,
    /// Distinct contents of each disk, in all states.
    pub disks: Fingerprints,
    /// Distinct terminal states: the disks, and what each server holds, counts, pushes and
    /// timestamps.
    pub final_states: Fingerprints,
    /// The first violated invariant.
    pub broken: Option<String>,
}

impl Exploration {
    /// Whether another exploration had the same outcomes: the same intermediate disks and terminal
    /// states, or a violation if this one found one.
    pub fn is_same(&self, other: &Self) -> bool {
        self.broken.is_some() == other.broken.is_some()
            && (self.broken.is_some()
                || (&self.disks, &self.final_states) == (&other.disks, &other.final_states))
    }
}

/// Explores a whole scope on one thread, without stateright, until an invariant is violated.
pub fn explore_all(scope: &Scope) -> Exploration {
    let mut reached = Exploration::default();
    let mut known = Fingerprints::default();
    let mut pending = Cluster::initial_states(scope);
    known.extend(pending.iter().map(Cluster::fingerprint));

    let mut actions = Vec::new();
    while let Some(state) = pending.pop() {
        reached.states += 1;
        if let Some(broken) = state.find_violation(scope) {
            reached.broken = Some(broken);
            return reached;
        }

        reached.disks.extend(state.disks());
        if state.is_quiescent() {
            reached.final_states.insert(state.final_fingerprint());
        }

        state.choices(scope, &mut actions);
        for action in actions.drain(..) {
            let mut next = state.clone();
            next.step(scope, action);
            reached.disks.extend(next.disks());
            next.settle(scope, |state, _| reached.disks.extend(state.disks()));
            if known.insert(next.fingerprint()) {
                pending.push(next);
            }
        }
    }
    reached
}

impl Cluster {
    fn disks(&self) -> impl Iterator<Item = u64> {
        self.servers
            .iter()
            .map(|server| fingerprint((&server.server_name, server.disk.logs(), &server.sent)))
    }

    fn final_fingerprint(&self) -> u64 {
        let logs: Vec<Log> = self.logs().into_iter().collect();
        let one = |n: usize, server: &Server| {
            let broadcast = server.broadcast()?;
            let ends = self.links_of(n).map(|(pair, link)| {
                let each = logs.iter().map(|log| {
                    let declines = broadcast.declines(link, *log);
                    (broadcast.pushes(link, *log), declines, broadcast.is_pruned(link, *log))
                });
                (pair, each.collect::<Vec<_>>(), broadcast.has_announced(link))
            });

            let server_names = self.servers.iter().map(|server| &server.server_name);
            let counted = server_names
                .flat_map(|server_name| logs.iter().map(move |log| (server_name, *log)));
            let counted = counted.map(|(server_name, log)| broadcast.on_disk_of(server_name, log));
            let run = server.run.as_ref()?;
            let lasting = (broadcast.held(), broadcast.durable().clone(), run.clock.last());
            Some((lasting, counted.collect::<Vec<_>>(), ends.collect::<Vec<_>>()))
        };

        let servers = self.servers.iter().enumerate().map(|(n, server)| {
            (one(n, server), server.disk.logs(), server.disk.sums(), server.starts, &server.sent)
        });
        fingerprint(servers.collect::<Vec<_>>())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::SCOPES;

    /// The scopes that together take a few seconds in a test build.
    const QUICK: [&str; 7] = ["calm", "talk", "alias", "crash", "digest", "prune-1", "plan"];

    #[test]
    fn reductions_preserve_disks_and_final_states() {
        for (_, scope) in SCOPES.iter().filter(|(_, scope)| QUICK.contains(&scope.name)) {
            let reduced = explore_all(scope);
            let full = explore_all(&Scope { reduced: false, ..scope.clone() });
            assert_eq!(full.broken, None, "{}", scope.name);
            assert!(
                reduced.is_same(&full),
                "{}: {} disks and {} ends, of {} and {}",
                scope.name,
                reduced.disks.len(),
                reduced.final_states.len(),
                full.disks.len(),
                full.final_states.len()
            );
            assert!(reduced.states < full.states, "{}", scope.name);
        }
    }
}
