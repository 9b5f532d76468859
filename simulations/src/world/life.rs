//! The phases of a run: setup, faults, healing and convergence.

use std::hash::Hasher as _;
use std::time::Duration;

use super::{Action, Failure, Report, World};
use crate::lines::Line;
use crate::luck::Stream;
use crate::person::Person;
use crate::schedule::{Act, Entry, Planned};
use crate::strike::bites::Fate;

/// The timeout for a healed world to converge.
const SETTLE_MAX: Duration = Duration::from_secs(90);

impl World {
    /// Runs the fault period, heals everything, and waits for convergence.
    ///
    /// # Errors
    /// The first violated invariant.
    pub fn run(&mut self) -> Result<Report, Failure> {
        self.gather()?;
        self.began = self.time;
        if self.is_many() {
            self.plan_turmoil()
        } else {
            self.plan_first()
        }
        let end = self.time + self.swarm.turmoil;
        self.play()?;
        self.go_to(end.max(self.time))?;
        let settled = self.settle()?;
        self.check_history()?;
        let mut fates = self.fates();
        let mut of = |fate| fates.remove(&fate).unwrap_or_default();
        let (faults, idle, missed) = (of(Fate::Happened), of(Fate::Idle), of(Fate::Missed));
        let faces = self.people.iter().map(Person::used_face);
        let (looks, typed) = faces.fold((0, 0), |all, one| (all.0 + one.0, all.1 + one.1));
        Ok(Report {
            steps: self.steps,
            trace: self.trace.finish(),
            faults,
            idle,
            missed,
            messages: self.felt.messages,
            operations: self.history.ops.len() as u64,
            judged: self.judged.clone(),
            looks,
            typed,
            played: self.played.clone(),
            settled,
        })
    }

    /// Heals everything and waits for convergence. Returns how long that took.
    pub(crate) fn settle(&mut self) -> Result<Duration, Failure> {
        self.heal();
        let healed = self.time;
        if !self.go_until(SETTLE_MAX, |world| world.differences().is_none())? {
            let what = self.differences().unwrap_or_default();
            return Err(self.failure(format!("not settled {SETTLE_MAX:?} after the heal: {what}")));
        }
        let settled = self.time.since(healed);
        self.final_checks().map_err(|what| self.failure(what))?;
        self.felt.messages = self.people.iter().map(Person::said).sum();
        Ok(settled)
    }

    /// Whether a client may still lack something that its server has: it hasn't noticed that the
    /// server is gone, an item is in flight, or it is refetching what it missed.
    pub(crate) fn is_behind(&self) -> bool {
        let is_up = |line: &Line| {
            line.up_at_server && line.up_at_client && self.servers[line.server].run == line.run
        };
        let has_line = |person: usize| {
            self.lines.values().rev().find(|line| line.person == person).is_some_and(is_up)
        };
        !(0..self.people.len()).all(has_line)
            || self.people.iter().any(|person| person.client().is_rereading())
            || self.queue.values().any(|action| matches!(action, Action::Item { .. }))
    }

    /// Waits until all clients are in their rooms. This precedes all messages, so that clients that
    /// stay must receive every one.
    pub(crate) fn gather(&mut self) -> Result<(), Failure> {
        let limit = Duration::from_secs(20);
        if self.go_until(limit, |world| world.people.iter().all(Person::is_ready))? {
            return Ok(());
        }
        Err(self.failure(format!("the clients could not open their rooms in {limit:?}")))
    }

    /// Has the users perform `things` actions, mostly messages, spread evenly over `span`, and runs
    /// until it has passed.
    pub(crate) fn talk(&mut self, things: usize, span: Duration) -> Result<(), Failure> {
        let step = u64::try_from(span.as_micros()).unwrap_or(u64::MAX) / things.max(1) as u64;
        for nth in 0..things {
            let person = nth % self.people.len();
            self.later(nth as u64 * step, Action::ActFirst { person });
        }
        let end = self.time + span + Duration::from_secs(1);
        self.go_to(end)
    }

    fn plan_turmoil(&mut self) {
        for Entry { at, what } in std::mem::take(&mut self.entries) {
            let then = self.began + at;
            match &what {
                Planned::Strike(strike) => self.plan(then, strike.clone()),
                Planned::Act(Act { client, does }) => {
                    if *client < self.people.len() {
                        self.at(then, Action::Act { person: *client, does: does.clone() });
                    }
                }
            }
            self.entries.push(Entry { at, what });
        }
    }

    fn plan_first(&mut self) {
        let span = u64::try_from(self.swarm.turmoil.as_micros()).unwrap_or(u64::MAX);
        for _ in 0..self.swarm.strikes {
            let rng = self.luck.of(Stream::Strike);
            let (fault, _) = self.swarm.faults[rng.below(self.swarm.faults.len() as u64) as usize];
            let at = rng.below(span);
            self.later(at, Action::LateStrike(fault));
        }
        for _ in 0..self.swarm.messages {
            let rng = self.luck.of(Stream::Strike);
            let person = rng.below(self.people.len() as u64) as usize;
            let at = rng.below(span);
            self.later(at, Action::ActFirst { person });
        }
    }

    /// Stops starting faults. Those in progress end by themselves within seconds.
    fn heal(&mut self) {
        self.turmoil = false;
        self.servers.iter_mut().for_each(|server| server.tear = None);
        self.people.iter_mut().for_each(|person| person.loses_answer = None);
    }
}
