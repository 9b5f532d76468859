//! Enumerates the actions that are enabled in a state.

use chatty_core::node::broadcast::Timer;

use super::cluster::{Action, CLASSES, Cluster, Server};

impl Cluster {
    /// All enabled actions.
    pub(super) fn actions(&self, into: &mut Vec<Action>) {
        if self.violation.is_some() {
            return;
        }

        self.progress(into);
        let idle = self.is_idle();
        for (n, server) in self.servers.iter().enumerate() {
            let Some(broadcast) = server.broadcast() else { continue };
            if self.budget.sends[n] > 0 {
                into.push(Action::Send(n));
            }

            if self.may_crash(n) {
                into.push(Action::Crash(n));
                if broadcast.saving().is_some() {
                    into.push(Action::CrashAfterWrite(n));
                }
            }

            for timer in broadcast.timers() {
                let hasty =
                    matches!(timer, Timer::Repair(_)) && !idle && self.budget.early_timers > 0;
                let digest = matches!(timer, Timer::Digest(_)) && self.budget.digests > 0;
                if hasty || digest {
                    into.push(Action::Fire(n, timer));
                }
            }
        }

        if self.budget.cuts > 0 {
            let whole = self.links.iter().filter(|(_, link)| link.intact);
            into.extend(whole.map(|(pair, _)| Action::Cut(*pair)));
        }
    }

    /// The actions that happen on their own, without faults, users or premature timers.
    pub(super) fn progress(&self, into: &mut Vec<Action>) {
        for (pair, link) in &self.links {
            for side in 0..2 {
                if !link.up[side] {
                    continue;
                }

                for (class, queue) in CLASSES.iter().zip(&link.to[side]) {
                    if !queue.is_empty() {
                        into.push(Action::Deliver(*pair, side, *class));
                    }
                }

                if !link.intact {
                    into.push(Action::Notice(*pair, side));
                }
            }
        }

        let idle = self.is_idle();
        for (n, server) in self.servers.iter().enumerate() {
            let Some(broadcast) = server.broadcast() else {
                into.push(Action::Start(n));
                continue;
            };

            if broadcast.saving().is_some() {
                into.push(Action::Synced(n));
            }

            for timer in broadcast.timers() {
                let free = match timer {
                    Timer::Repair(_) => idle,
                    Timer::Announce(_) => true,
                    Timer::Digest(_) => false,
                };
                if free {
                    into.push(Action::Fire(n, timer));
                }
            }

            for m in n + 1..self.servers.len() {
                if self.servers[m].run.is_some() && !self.links.contains_key(&(n, m)) {
                    into.push(Action::Connect((n, m)));
                }
            }
        }
    }

    /// Whether nothing is in flight on any link or to any disk, so that no timer would fire
    /// prematurely.
    pub(super) fn is_idle(&self) -> bool {
        let writing = |server: &Server| server.broadcast().is_some_and(|b| b.saving().is_some());
        self.links.values().all(|link| link.is_idle()) && !self.servers.iter().any(writing)
    }
}
