//! Disk faults: lost, copied, rolled back or full.

use std::fs;
use std::time::{Duration, Instant};

use chatty_core::id::{Origin, ServerId};
use chatty_core::io::DiskHealth;
use chatty_core::session::ServerState;
use chatty_core::time::Time;
use chatty_core::vector::Vector;
use chatty_simulations::history::{History, OpKind, Server};
use chatty_tests::system::{copy_folder, with_path};
use chatty_tests::volumes::{Volume, move_back_from_small, move_onto_small};
use chatty_tests::{Server as Process, until};

use super::accepted_by;
use super::while_stopped;
use crate::rounds::fault::{FaultInjection, FaultRng, RoundContext};
use crate::rounds::network::{self, SPARE};
use crate::rounds::report::table::{Cell, Row};
use crate::rounds::testbed::{CONVERGE_MAX, NetworkMode};

/// How many of the run's events peers receive between the backup and its restoration.
const EVENTS_SINCE_BACKUP: u64 = 20;

/// What all other servers hold together.
fn held_by_others(context: &RoundContext<'_>, server: Server) -> Result<Vector, String> {
    let mut held = Vector::default();
    let others = (0..context.stage.servers.len()).filter(|other| *other != server);
    for other in others {
        held.join(&context.stage.status(other)?.vector);
    }
    Ok(held)
}

/// Waits until a server has all that the others hold now.
fn wait_caught_up(context: &mut RoundContext<'_>, server: Server) -> Result<(), String> {
    let held = until("the others answer", CONVERGE_MAX, || held_by_others(context, server))?;
    context.stage.wait_status(server, "has caught up", |status| {
        status.state == ServerState::Ready
            && status.standing == DiskHealth::Sound
            && status.vector.covers_all(&held)
    })?;
    Ok(())
}

/// Empties a stopped server and starts it as a new one.
fn wipe_and_start(context: &mut RoundContext<'_>, server: Server) -> Result<(), String> {
    // It no longer reports anything that was on that disk.
    context.recorder.note(OpKind::DiskLost(server));
    context.stage.wipe(server)?;
    context.stage.start(server)?;
    context.recorder.note(OpKind::Up(server));
    context.note(format!("s{} is back, empty", server + 1));
    Ok(())
}

/// See [`Fault::Wipe`](crate::rounds::fault::Fault::Wipe).
pub struct Wipe {
    victim: Server,
    before: Option<ServerId>,
    up: Option<Instant>,
    catch_up: Option<Duration>,
}

impl Wipe {
    pub fn draw(rng: &mut FaultRng) -> Self {
        Self { victim: rng.victim(), before: None, up: None, catch_up: None }
    }
}

impl FaultInjection for Wipe {
    fn describe(&self) -> String {
        format!("s{} wiped", self.victim + 1)
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        self.before = Some(context.stage.wait_response(self.victim)?.disk);
        context.recorder.note(OpKind::Down(self.victim));
        // Kill it without a drain, so that unreplicated events may be lost with the disk.
        context.stage.server(self.victim)?.kill()?;
        self.up = Some(Instant::now());
        wipe_and_start(context, self.victim)?;
        Ok(())
    }

    fn wait_for_effect(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        let before = self.before;
        context
            .stage
            .wait_status(self.victim, "has another disk", |now| Some(now.disk) != before)?;
        Ok(())
    }

    fn duration(&self) -> Duration {
        Duration::ZERO
    }

    fn ends_last(&self) -> bool {
        true
    }

    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String> {
        wait_caught_up(context, self.victim)?;
        let took = self.up.map(|up| up.elapsed()).unwrap_or_default();
        self.catch_up = Some(took);
        Ok(format!(
            "s{} has a new disk, and all of it after {} ms",
            self.victim + 1,
            took.as_millis()
        ))
    }

    fn cells(&self) -> Row {
        let wiped = Cell::Text(format!("s{}", self.victim + 1));
        let catch_up = self.catch_up.map_or_else(|| Cell::Text("?".into()), Cell::Longest);
        vec![("wiped", wiped), ("catch-up", catch_up)]
    }
}

/// See [`Fault::DuplicateServer`](crate::rounds::fault::Fault::DuplicateServer).
pub struct DuplicateServer {
    victim: Server,
    duration: Duration,
    copied: Option<Process>,
    /// The original's run, which every log line about the copy names.
    run: String,
}

impl DuplicateServer {
    pub fn draw(rng: &mut FaultRng) -> Self {
        let victim = rng.victim();
        let duration = rng.millis(500, 2000);
        Self { victim, duration, copied: None, run: String::new() }
    }

    /// Waits until all other servers log a line with these words and the original's run.
    fn others_log(&self, context: &RoundContext<'_>, words: &str) -> Result<(), String> {
        let all = context.stage.servers.iter().enumerate();
        let mut others = all.filter(|(server, _)| *server != self.victim);
        others.try_for_each(|(_, other)| {
            let what = format!("{words:?} and {}", self.run);
            other.wait_for_log(&what, |line| line.contains(words) && line.contains(&self.run))
        })
    }
}

impl FaultInjection for DuplicateServer {
    fn describe(&self) -> String {
        format!("a copy of s{} beside it for {} ms", self.victim + 1, self.duration.as_millis())
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        if context.stage.network_mode() != NetworkMode::VirtualHosts {
            return Err("a copy needs a machine of its own".into());
        }

        let folder = context.stage.dir().join("copy");
        let original = context.stage.server(self.victim)?;
        let name = original.name().to_owned();
        let home = original.home().to_owned();
        context.recorder.note(OpKind::Down(self.victim));
        context.stage.server(self.victim)?.kill()?;
        copy_folder(&home, &folder)?;
        context.stage.start(self.victim)?;
        context.recorder.note(OpKind::Up(self.victim));
        self.run = context.stage.wait_linked(self.victim)?.origin.to_string();

        // With high latency one end of a link is up before the other, and a server that has not
        // linked to the original would mistake the copy for it.
        self.others_log(context, &format!("linked peer={name} "))?;
        let mut copied = Process::in_folder(folder).inside(network::on(SPARE, "env"));
        copied.start(&[])?;
        self.copied = Some(copied);
        context.note(format!("a copy of {name} runs"));
        Ok(())
    }

    fn wait_for_effect(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        let copied = self.copied.as_ref().ok_or("no copy was started")?;
        self.others_log(context, "DUPLICATE")?;
        for other in (0..context.stage.servers.len()).filter(|other| *other != self.victim) {
            let refused = format!("{} refused", context.stage.name(other));
            copied.wait_for_log(&refused, |line| {
                line.contains("DUPLICATE") && line.contains(&refused)
            })?;
        }
        context.note("all others refuse it");
        Ok(())
    }

    fn duration(&self) -> Duration {
        self.duration
    }

    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String> {
        let mut copied = self.copied.take().ok_or("no copy was started")?;
        copied.stop()?;
        let home = copied.home().to_owned();
        fs::remove_dir_all(&home).map_err(with_path(&home))?;
        let others = context.stage.servers.len() - 1;
        Ok(format!("the copy of s{} was refused by all {others} others", self.victim + 1))
    }
}

/// See [`Fault::Rollback`](crate::rounds::fault::Fault::Rollback).
pub struct Rollback {
    victim: Server,
    duration: Duration,
}

impl Rollback {
    pub fn draw(rng: &mut FaultRng) -> Self {
        Self { victim: rng.victim(), duration: rng.millis(500, 2000) }
    }
}

impl FaultInjection for Rollback {
    fn describe(&self) -> String {
        format!(
            "an older disk of s{} put back for {} ms",
            self.victim + 1,
            self.duration.as_millis()
        )
    }

    /// Makes the stale backup. That takes clients, which a server behind a limited link may not get.
    fn prepare(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        let backup = context.stage.dir().join("backup");
        context.recorder.note(OpKind::Down(self.victim));
        let server = context.stage.server(self.victim)?;
        let data = server.data();
        server.stop()?;
        copy_folder(&data, &backup)?;
        context.stage.start(self.victim)?;
        context.recorder.note(OpKind::Up(self.victim));
        context.note("backed up");

        // The backup becomes stale once a peer has received more from that disk.
        let disk = context.stage.status(self.victim)?;
        until("others have heard more from that disk", CONVERGE_MAX, || {
            let held = held_by_others(context, self.victim)?;
            let log = chatty_core::id::Log::of(disk.origin);
            let upto = held.upto(log);
            if upto >= EVENTS_SINCE_BACKUP { Ok(()) } else { Err(format!("{upto} events")) }
        })
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        let backup = context.stage.dir().join("backup");
        let data = context.stage.server(self.victim)?.data();
        context.recorder.note(OpKind::Down(self.victim));
        context.stage.server(self.victim)?.kill()?;
        context.recorder.note(OpKind::DiskLost(self.victim));
        fs::remove_dir_all(&data).map_err(with_path(&data))?;
        fs::rename(&backup, &data).map_err(with_path(&backup))?;
        context.stage.start(self.victim)?;
        context.recorder.note(OpKind::Up(self.victim));
        context.note("put back");
        Ok(())
    }

    fn wait_for_effect(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        let rolled_back = DiskHealth::RolledBack;
        context
            .stage
            .wait_status(self.victim, "is found out", |now| now.standing == rolled_back)?;
        let server = context.stage.server(self.victim)?;
        server.wait_for_log("it, too", |line| line.contains("ROLLED BACK"))?;
        context.note("found out");
        Ok(())
    }

    fn duration(&self) -> Duration {
        self.duration
    }

    fn ends_last(&self) -> bool {
        true
    }

    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String> {
        context.recorder.note(OpKind::Down(self.victim));
        context.stage.server(self.victim)?.stop()?;
        wipe_and_start(context, self.victim)?;
        wait_caught_up(context, self.victim)?;
        Ok(format!("s{} was found out, and came back as a new one", self.victim + 1))
    }
}

/// See [`Fault::FullDisk`](crate::rounds::fault::Fault::FullDisk).
pub struct FullDisk {
    victim: Server,
    duration: Duration,
    volume: Option<Volume>,
    full: Option<(Origin, Time)>,
    ended: Option<Time>,
}

impl FullDisk {
    pub fn draw(rng: &mut FaultRng) -> Self {
        let victim = rng.victim();
        let duration = rng.millis(1000, 4000);
        Self { victim, duration, volume: None, full: None, ended: None }
    }
}

impl FaultInjection for FullDisk {
    fn describe(&self) -> String {
        format!("the disk of s{} full for {} ms", self.victim + 1, self.duration.as_millis())
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        let volume = while_stopped(context, self.victim, move_onto_small)?;
        context.note("its data is on a small volume");
        let filled = self.volume.insert(volume).fill(0)?;
        context.note(format!("full, {filled} bytes of it by others"));
        Ok(())
    }

    fn wait_for_effect(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        let server = context.stage.server(self.victim)?;
        server.wait_for_log("that the disk is full", |line| line.contains("the disk is full"))?;

        // A server that lacks events for which it has no space accepts no clients at all.
        let status = context.stage.wait_status(self.victim, "takes no writes", |now| {
            matches!(now.state, ServerState::ReadOnly | ServerState::CatchingUp)
        })?;
        self.full = Some((status.origin, context.recorder.now()));
        context.note("it takes no writes");
        Ok(())
    }

    fn duration(&self) -> Duration {
        self.duration
    }

    fn ends_last(&self) -> bool {
        true
    }

    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String> {
        self.ended = Some(context.recorder.now());
        self.volume.as_ref().ok_or("it has no volume of its own")?.empty()?;
        context.note("there is room");
        context.stage.wait_status(self.victim, "takes writes again", |status| {
            matches!(status.state, ServerState::Ready | ServerState::CatchingUp)
        })?;
        let volume = self.volume.take().ok_or("it has no volume of its own")?;
        while_stopped(context, self.victim, |stopped| move_back_from_small(stopped, volume))?;
        Ok(format!("s{} took no writes until there was room", self.victim + 1))
    }

    fn check_history(&self, history: &History) -> Vec<String> {
        let (Some((run, from)), Some(until)) = (self.full, self.ended) else { return Vec::new() };
        match accepted_by(history, run, from, until) {
            0 => Vec::new(),
            taken => vec![format!("s{} took {taken} writes with a full disk", self.victim + 1)],
        }
    }
}
