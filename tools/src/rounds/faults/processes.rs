//! Process faults: kills, pauses and restarts.

use std::fs;
use std::time::{Duration, Instant};

use chatty_core::id::Origin;
use chatty_simulations::history::{OpKind, Server};
use chatty_tests::until;
use nix::sys::signal::Signal;

use super::links::wait_until_suspected;
use crate::rounds::fault::{FaultInjection, FaultRng, RoundContext};
use crate::rounds::report::table::{Cell, Row};

/// Links to a silent server are closed within this time.
const DETECTION_MAX: Duration = Duration::from_secs(15);
/// A server paused for longer than this is detected while it is paused.
const DETECTED_AFTER: Duration = Duration::from_secs(6);

/// See [`Fault::Kill`](crate::rounds::fault::Fault::Kill).
pub struct Kill {
    victim: Server,
    duration: Duration,
    name: Option<String>,
}

impl Kill {
    pub fn draw(rng: &mut FaultRng) -> Self {
        Self { victim: rng.victim(), duration: rng.millis(200, 1200), name: None }
    }
}

impl FaultInjection for Kill {
    fn describe(&self) -> String {
        format!("s{} killed for {} ms", self.victim + 1, self.duration.as_millis())
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        context.recorder.note(OpKind::Down(self.victim));
        let server = context.stage.server(self.victim)?;
        server.kill()?;
        self.name = Some(server.name().to_owned());
        context.note(format!("s{} is dead", self.victim + 1));
        Ok(())
    }

    fn wait_for_effect(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        match context.stage.status(self.victim) {
            Ok(_) => Err(format!("s{} is dead and answers", self.victim + 1)),
            Err(_) => Ok(()),
        }
    }

    fn duration(&self) -> Duration {
        self.duration
    }

    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String> {
        context.stage.start(self.victim)?;
        context.recorder.note(OpKind::Up(self.victim));
        Ok(format!("s{} ended by SIGKILL", self.victim + 1))
    }

    fn cells(&self) -> Row {
        let killed = self.name.clone().unwrap_or_else(|| "?".into());
        vec![("killed", Cell::Text(killed))]
    }
}

/// See [`Fault::KillAll`](crate::rounds::fault::Fault::KillAll).
pub struct KillAll {
    duration: Duration,
    within: Option<Duration>,
}

impl KillAll {
    pub fn draw(rng: &mut FaultRng) -> Self {
        Self { duration: rng.millis(0, 500), within: None }
    }

    fn killed_within(&self) -> String {
        self.within.map_or_else(|| "?".into(), |within| format!("{} µs", within.as_micros()))
    }
}

impl FaultInjection for KillAll {
    fn describe(&self) -> String {
        format!("all killed for {} ms", self.duration.as_millis())
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        let all = 0..context.stage.servers.len();
        all.for_each(|server| context.recorder.note(OpKind::Down(server)));
        let from = Instant::now();
        context.stage.servers.iter_mut().try_for_each(|server| server.signal(Signal::SIGKILL))?;
        self.within = Some(from.elapsed());
        context.note("all are dead");
        context.stage.servers.iter_mut().try_for_each(|server| server.wait_killed())
    }

    fn wait_for_effect(&mut self, _context: &mut RoundContext<'_>) -> Result<(), String> {
        Ok(())
    }

    fn duration(&self) -> Duration {
        self.duration
    }

    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String> {
        context.stage.start_all()?;
        (0..context.stage.servers.len())
            .for_each(|server| context.recorder.note(OpKind::Up(server)));
        Ok(format!("all ended by SIGKILL within {}", self.killed_within()))
    }

    fn allows_failover(&self) -> bool {
        false
    }

    fn leaves_majority(&self) -> bool {
        false
    }

    fn cells(&self) -> Row {
        vec![("killed within", Cell::Text(self.killed_within()))]
    }
}

/// See [`Fault::Stop`](crate::rounds::fault::Fault::Stop).
pub struct Stop {
    victim: Server,
    duration: Duration,
    from: Option<Instant>,
    /// Its CPU time when it was paused.
    cpu_ticks: u64,
    missed: bool,
}

/// A process's `/proc/PID/stat`.
#[derive(Debug, PartialEq, Eq)]
struct Stat {
    /// The state letter.
    state: char,
    /// Its CPU time in kernel ticks.
    cpu_ticks: u64,
}

impl Stat {
    fn parse(line: &str) -> Option<Self> {
        // After the program's name in brackets; user and system time are fields 14 and 15.
        let mut fields = line.rsplit(") ").next()?.split(' ');
        let state = fields.next()?.chars().next()?;
        let mut times = fields.skip(10).map(str::parse::<u64>);
        Some(Self { state, cpu_ticks: times.next()?.ok()? + times.next()?.ok()? })
    }
}

impl Stop {
    /// Picks a pause that is usually too short to be detected, and sometimes much longer.
    pub fn draw(rng: &mut FaultRng) -> Self {
        let most = if rng.one_in(3) { 20_000 } else { 5000 };
        let victim = rng.victim();
        let duration = rng.millis(1000, most);
        Self { victim, duration, from: None, cpu_ticks: 0, missed: false }
    }

    fn stat(&self, context: &mut RoundContext<'_>) -> Result<Stat, String> {
        let pid = context.stage.server(self.victim)?.pid()?;
        let file = format!("/proc/{pid}/stat");
        let stat = fs::read_to_string(&file).map_err(|error| format!("{file}: {error}"))?;
        Stat::parse(&stat).ok_or_else(|| format!("{file}: {stat}"))
    }
}

impl FaultInjection for Stop {
    fn describe(&self) -> String {
        format!("s{} stands still for {} ms", self.victim + 1, self.duration.as_millis())
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        context.stage.server(self.victim)?.signal(Signal::SIGSTOP)?;
        self.from = Some(Instant::now());
        context.note(format!("s{} stands still", self.victim + 1));
        Ok(())
    }

    fn wait_for_effect(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        let stat =
            until("the process stands still", DETECTION_MAX, || match self.stat(context)? {
                stat if stat.state == 'T' => Ok(stat),
                other => Err(format!("its state is {other:?}")),
            })?;
        self.cpu_ticks = stat.cpu_ticks;
        Ok(())
    }

    fn duration(&self) -> Duration {
        self.duration
    }

    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String> {
        if self.duration > DETECTED_AFTER {
            // A peer that stalls extends its deadlines, so the pause's duration proves nothing.
            for peer in (0..context.stage.servers.len()).filter(|peer| *peer != self.victim) {
                self.missed |= wait_until_suspected(context, peer, self.victim)?;
            }
            if !self.missed {
                return Err(format!("no server responds while s{} is paused", self.victim + 1));
            }
        }

        let before = Stat { state: 'T', cpu_ticks: self.cpu_ticks };
        let stood = match self.stat(context)? {
            stat if stat == before => self.from.map(|from| from.elapsed()).unwrap_or_default(),
            other => return Err(format!("{other:?}, not {before:?}: something let it go on")),
        };
        context.stage.server(self.victim)?.signal(Signal::SIGCONT)?;
        context.stage.wait_status(self.victim, "answers", |_| true)?;
        let missed = if self.missed { ", missed by others" } else { "" };
        Ok(format!("s{} stood still for {} ms{missed}", self.victim + 1, stood.as_millis()))
    }
}

/// See [`Fault::RollingRestart`](crate::rounds::fault::Fault::RollingRestart).
#[derive(Default)]
pub struct RollingRestart {
    runs: Vec<(Origin, Origin)>,
}

impl FaultInjection for RollingRestart {
    fn describe(&self) -> String {
        "all drained and started, one after the other".into()
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        for server in 0..context.stage.servers.len() {
            for every in 0..context.stage.servers.len() {
                context.stage.wait_linked(every)?;
            }

            let before = context.stage.wait_response(server)?.origin;
            context.stage.drain(server)?;
            context.recorder.note(OpKind::Down(server));
            context.stage.start(server)?;
            context.recorder.note(OpKind::Up(server));
            context.note(format!("s{} is restarted", server + 1));
            self.runs.push((before, context.stage.wait_response(server)?.origin));
        }
        Ok(())
    }

    fn wait_for_effect(&mut self, _context: &mut RoundContext<'_>) -> Result<(), String> {
        if self.runs.iter().any(|(before, after)| before == after) {
            return Err("a server goes on with the run that it had before its restart".into());
        }
        Ok(())
    }

    fn duration(&self) -> Duration {
        Duration::ZERO
    }

    fn heal(&mut self, _context: &mut RoundContext<'_>) -> Result<String, String> {
        Ok(format!("{} servers run anew", self.runs.len()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stat_is_parsed_after_the_process_name() {
        let line = "4711 (a (b) c) T 1 4711 4711 0 -1 4194560 312 0 0 0 17 5 0 0 20 0 4 0 99";
        assert_eq!(Stat::parse(line), Some(Stat { state: 'T', cpu_ticks: 22 }));
        assert_eq!(Stat::parse("4711 (short) T 1 4711"), None);
        let own = fs::read_to_string("/proc/self/stat").expect("it is there");
        assert!(Stat::parse(&own).is_some(), "{own}");
    }
}
