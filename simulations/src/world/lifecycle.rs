//! The phases of a run: setup, faults, healing and convergence.

use std::hash::Hasher as _;
use std::time::Duration;

use super::{Action, Failure, Report, World};
use crate::environment::client_connections::ClientConnection;
use crate::environment::randomness::RandomStream;
use crate::injection::effects::InjectionOutcome;
use crate::schedule::{Act, Entry, Planned};
use crate::user::SimUser;

/// The timeout for a healed world to converge.
const SETTLE_MAX: Duration = Duration::from_secs(90);

impl World {
    /// Runs the fault period, heals everything, and waits for convergence.
    ///
    /// # Errors
    /// The first violated invariant.
    pub fn run(&mut self) -> Result<Report, Failure> {
        self.wait_for_clients()?;
        self.began = self.time;
        if self.is_current_edition() {
            self.schedule_entries()
        } else {
            self.schedule_first_edition()
        }

        let end = self.time + self.swarm.fault_period;
        self.run_scenarios()?;
        self.run_to(end.max(self.time))?;
        let settled = self.settle()?;
        self.check_history()?;

        let compared = self.check_front_ends()?;
        let mut outcomes = self.injection_outcomes();
        let mut of = |outcome| outcomes.remove(&outcome).unwrap_or_default();
        let faults = of(InjectionOutcome::Effective);
        let ineffective = of(InjectionOutcome::Ineffective);
        let missed = of(InjectionOutcome::Missed);

        let front_ends = self.users.iter().map(SimUser::ui_usage);
        let (looks, typed) = front_ends.fold((0, 0), |all, one| (all.0 + one.0, all.1 + one.1));
        Ok(Report {
            steps: self.steps,
            trace_hash: self.step_hasher.finish(),
            faults,
            ineffective,
            missed,
            messages: self.overload.messages,
            operations: self.history.ops.len() as u64,
            exercised: self.exercised.clone(),
            looks,
            typed,
            annotations: self.ledger.counts(),
            files: self.files.counts(),
            compared,
            played: self.completed_scenarios.clone(),
            settled,
        })
    }

    /// Heals everything and waits for convergence. Returns how long that took.
    pub(crate) fn settle(&mut self) -> Result<Duration, Failure> {
        self.heal();
        let healed = self.time;
        if !self.run_until(SETTLE_MAX, |world| world.differences().is_none())? {
            let what = self.differences().unwrap_or_default();
            return Err(self.failure(format!("not settled {SETTLE_MAX:?} after the heal: {what}")));
        }

        let settled = self.time.since(healed);
        self.final_checks().map_err(|what| self.failure(what))?;
        self.overload.messages = self.users.iter().map(SimUser::sent).sum();
        Ok(settled)
    }

    /// After convergence, compares what users see of annotated messages with the model. Returns how
    /// many messages were on screens.
    pub(crate) fn check_front_ends(&mut self) -> Result<u64, Failure> {
        if !self.ledger.is_annotated() {
            return Ok(0);
        }
        self.check_conversation_lists()?;
        self.check_screens()
    }

    /// Whether a client may still lack something that its server has: it hasn't noticed that the
    /// server is gone, an item is in flight, or it is refetching what it missed or repeating a
    /// request.
    pub(crate) fn is_behind(&self) -> bool {
        let is_up = |connection: &ClientConnection| {
            connection.up_at_server
                && connection.up_at_client
                && self.servers[connection.server].run == connection.run
        };

        let has_line = |user: usize| {
            self.connections
                .values()
                .rev()
                .find(|connection| connection.user == user)
                .is_some_and(is_up)
        };
        !(0..self.users.len()).all(has_line)
            || self.users.iter().any(|user| user.client().is_rereading())
            || self.users.iter().any(|user| user.retrying_until > self.time)
            || self.queue.values().any(|action| matches!(action, Action::Item { .. }))
    }

    /// Waits until all clients are in their rooms. This precedes all messages, so that clients that
    /// stay must receive every one.
    pub(crate) fn wait_for_clients(&mut self) -> Result<(), Failure> {
        let limit = Duration::from_secs(20);
        if self.run_until(limit, |world| world.users.iter().all(SimUser::is_ready))? {
            return Ok(());
        }
        Err(self.failure(format!("the clients could not open their rooms in {limit:?}")))
    }

    /// Has the users perform `things` actions, mostly messages, spread evenly over `span`, and runs
    /// until it has passed.
    pub(crate) fn send_messages(&mut self, things: usize, span: Duration) -> Result<(), Failure> {
        let step = u64::try_from(span.as_micros()).unwrap_or(u64::MAX) / things.max(1) as u64;
        for nth in 0..things {
            let user = nth % self.users.len();
            self.later(nth as u64 * step, Action::ActFirst { user });
        }
        let end = self.time + span + Duration::from_secs(1);
        self.run_to(end)
    }

    fn schedule_entries(&mut self) {
        for Entry { at, what } in std::mem::take(&mut self.entries) {
            let then = self.began + at;
            match &what {
                Planned::Injection(injection) => self.schedule_injection(then, injection.clone()),
                Planned::Act(Act { client, action }) => {
                    if *client < self.users.len() {
                        self.at(then, Action::Act { user: *client, action: action.clone() });
                    }
                }
            }
            self.entries.push(Entry { at, what });
        }
    }

    fn schedule_first_edition(&mut self) {
        let span = u64::try_from(self.swarm.fault_period.as_micros()).unwrap_or(u64::MAX);
        for _ in 0..self.swarm.injections {
            let rng = self.randomness.of(RandomStream::Injection);
            let (fault, _) = self.swarm.faults[rng.below(self.swarm.faults.len() as u64) as usize];
            let at = rng.below(span);
            self.later(at, Action::LateInject(fault));
        }

        for _ in 0..self.swarm.messages {
            let rng = self.randomness.of(RandomStream::Injection);
            let user = rng.below(self.users.len() as u64) as usize;
            let at = rng.below(span);
            self.later(at, Action::ActFirst { user });
        }
    }

    /// Stops starting faults. Those in progress end by themselves within seconds.
    fn heal(&mut self) {
        self.faults_active = false;
        self.servers.iter_mut().for_each(|server| server.torn_write = None);
        self.users.iter_mut().for_each(|user| user.loses_answer = None);
    }
}
