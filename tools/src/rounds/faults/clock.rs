//! A server whose clock is wrong.

use std::time::Duration;

use chatty_core::id::{Log, Origin};
use chatty_core::node::clock::HORIZON_MS;
use chatty_core::session::{ServerState, Status};
use chatty_core::time::Time;
use chatty_simulations::history::{History, OpKind, Server};
use chatty_tests::FakeClock;

use super::accepted_by;
use crate::rounds::fault::{FaultInjection, FaultRng, RoundContext};

/// Whether a server rejects writes. While it catches up, it accepts no clients at all.
fn rejects_writes(status: &Status) -> bool {
    matches!(status.state, ServerState::Fenced | ServerState::CatchingUp)
}

/// A run with this many events has clients, since only the first event is its own.
const ACTIVE_EVENTS: u64 = 5;
const OFFSETS: [i64; 4] = [10, 3600, 86_400, 365 * 86_400];

/// See [`Fault::FakeClock`](crate::rounds::fault::Fault::FakeClock).
pub struct Skew {
    victim: Server,
    seconds: i64,
    when: SkewStart,
    duration: Duration,
    clock: Option<FakeClock>,
    fenced: Option<(Origin, Time)>,
    corrected: Option<Time>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum SkewStart {
    /// It starts with the wrong clock.
    AtStartup,
    /// Its clock is changed while clients are using it.
    WhileRunning,
}

impl Skew {
    pub fn draw(rng: &mut FaultRng) -> Self {
        let seconds = OFFSETS[rng.number(0, OFFSETS.len() as u64) as usize];
        let seconds = if rng.one_in(2) { -seconds } else { seconds };
        let when = if rng.one_in(3) { SkewStart::AtStartup } else { SkewStart::WhileRunning };
        let victim = rng.victim();
        let duration = rng.millis(1000, 3000);
        Self { victim, seconds, when, duration, clock: None, fenced: None, corrected: None }
    }

    /// Restarts the server with the fake clock, or with the host's if there is none.
    fn restart(&self, context: &mut RoundContext<'_>) -> Result<(), String> {
        context.recorder.note(OpKind::Down(self.victim));
        let server = context.stage.server(self.victim)?;
        server.stop()?;
        let rules = self.clock.as_ref().map(FakeClock::environment);
        server.start(rules.as_slice().as_flattened())?;
        context.stage.wait_linked(self.victim)?;
        context.recorder.note(OpKind::Up(self.victim));
        Ok(())
    }

    /// Whether the offset is so small that the server corrects it and keeps accepting writes.
    const fn is_correctable(&self) -> bool {
        self.seconds.unsigned_abs() * 1000 <= HORIZON_MS
    }

    fn clock(&self) -> Result<&FakeClock, String> {
        self.clock.as_ref().ok_or_else(|| "it has the machine's clock".into())
    }
}

impl FaultInjection for Skew {
    fn describe(&self) -> String {
        let when = match self.when {
            SkewStart::AtStartup => "from its start",
            SkewStart::WhileRunning => "as it runs",
        };
        let victim = self.victim + 1;
        let ms = self.duration.as_millis();
        format!("the clock of s{victim} {:+} s, {when}, for {ms} ms", self.seconds)
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        let file = context.stage.dir().join("clock");
        let first = if self.when == SkewStart::AtStartup { self.seconds } else { 0 };
        self.clock = Some(FakeClock::new(file, first)?);
        self.restart(context)?;
        if self.when == SkewStart::WhileRunning {
            // Wait for its clients to return, so that the clock changes while they write.
            context.stage.wait_status(self.victim, "takes messages", |now| {
                now.state == ServerState::Ready
                    && now.vector.upto(Log::of(now.origin)) >= ACTIVE_EVENTS
            })?;
        }

        self.clock()?.set_offset(self.seconds)?;
        context.note(format!("the clock of s{} is {:+} s off", self.victim + 1, self.seconds));
        Ok(())
    }

    fn wait_for_effect(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        let server = context.stage.server(self.victim)?;
        if self.is_correctable() {
            server
                .wait_for_log("a correction", |line| line.contains("which it follows instead"))?;
            context.stage.wait_status(self.victim, "takes writes", |now| !rejects_writes(now))?;
            context.note("it follows the others' time");
            return Ok(());
        }

        server.wait_for_log("that the clock is off", |line| line.contains("clock is off"))?;
        let status = context.stage.wait_status(self.victim, "takes no writes", rejects_writes)?;
        self.fenced = Some((status.origin, context.recorder.now()));
        context.note("it takes no writes");
        Ok(())
    }

    fn duration(&self) -> Duration {
        self.duration
    }

    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String> {
        let status = context.stage.wait_response(self.victim)?;
        if rejects_writes(&status) == self.is_correctable() {
            return Err(format!(
                "its clock is {:+} s off, and it is {}",
                self.seconds, status.state
            ));
        }

        self.corrected = Some(context.recorder.now());
        self.clock()?.set_offset(0)?;
        context.note("the clock is mended");
        let ready = ServerState::Ready;
        context.stage.wait_status(self.victim, "takes writes again", |now| now.state == ready)?;
        self.clock = None;
        self.restart(context)?;
        let effect = if self.is_correctable() { "followed the others" } else { "took no writes" };
        Ok(format!("s{} {effect} until its clock was mended", self.victim + 1))
    }

    fn check_history(&self, history: &History) -> Vec<String> {
        let (Some((run, from)), Some(until)) = (self.fenced, self.corrected) else {
            return Vec::new();
        };
        match accepted_by(history, run, from, until) {
            0 => Vec::new(),
            taken => vec![format!("s{} took {taken} writes with a wrong clock", self.victim + 1)],
        }
    }
}
