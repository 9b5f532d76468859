//! Power and disk failures, which lose unsynced data. Merely killing a process loses nothing that
//! it wrote, since the kernel has it.

use std::time::{Duration, Instant};

use chatty_simulations::history::{OpKind, Server};
use chatty_tests::until;
use chatty_tests::volumes::{Volume, move_back, move_onto};
use nix::sys::signal::Signal;

use super::while_stopped;
use crate::rounds::fault::{FaultInjection, FaultRng, RoundContext};
use crate::rounds::report::table::{Cell, Row};
use crate::rounds::testbed::CONVERGE_MAX;

/// The size of a server's disk in MiB, with space for its data, its reserve and new messages.
const DISK_MIB: u64 = 1024;

/// How many messages the servers acknowledge on these disks before the power fails.
const ANSWERS: usize = 50;

/// Gives a server a disk of its own.
fn give_disk(context: &mut RoundContext<'_>, server: Server) -> Result<Volume, String> {
    let image = context.stage.server(server)?.home().join("disk");
    let volume = while_stopped(context, server, |stopped| {
        move_onto(stopped, |data| Volume::on_disk(data, image, DISK_MIB))
    })?;
    // Move on to the next server only when there is a majority without it.
    context.stage.wait_linked(server)?;
    Ok(volume)
}

/// See [`Fault::Power`](crate::rounds::fault::Fault::Power).
pub struct Power {
    duration: Duration,
    disks: Vec<Volume>,
    within: Option<Duration>,
}

impl Power {
    pub fn draw(rng: &mut FaultRng) -> Self {
        Self { duration: rng.millis(0, 500), disks: Vec::new(), within: None }
    }

    fn lost_within(&self) -> String {
        self.within.map_or_else(|| "?".into(), |within| format!("{} ms", within.as_millis()))
    }
}

impl FaultInjection for Power {
    fn describe(&self) -> String {
        format!("no power for {} ms, anywhere", self.duration.as_millis())
    }

    fn prepare(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        for server in 0..context.stage.servers.len() {
            self.disks.push(give_disk(context, server)?);
        }
        context.note("each has a disk of its own");
        Ok(())
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        // New messages now go to these disks, and most were written only a moment ago.
        let wanted = context.recorder.answers() + ANSWERS;
        until("messages are answered", CONVERGE_MAX, || {
            let answers = context.recorder.answers();
            if answers >= wanted { Ok(()) } else { Err(format!("{answers} of {wanted}")) }
        })?;

        let all = 0..context.stage.servers.len();
        all.for_each(|server| context.recorder.note(OpKind::Down(server)));
        let from = Instant::now();
        context.stage.servers.iter_mut().try_for_each(|server| server.signal(Signal::SIGKILL))?;
        self.disks.iter().try_for_each(Volume::lose_power)?;
        self.within = Some(from.elapsed());
        context.note("there is no power");
        context.stage.servers.iter_mut().try_for_each(|server| server.wait_killed())
    }

    fn wait_for_effect(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        for server in &context.stage.servers {
            if std::fs::write(server.data().join("probe"), "").is_ok() {
                return Err(format!("the disk of {} has power", server.name()));
            }
        }
        Ok(())
    }

    fn duration(&self) -> Duration {
        self.duration
    }

    fn ends_last(&self) -> bool {
        true
    }

    fn leaves_majority(&self) -> bool {
        false
    }

    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String> {
        self.disks.iter().try_for_each(Volume::regain_power)?;
        context.stage.start_all()?;
        (0..context.stage.servers.len())
            .for_each(|server| context.recorder.note(OpKind::Up(server)));
        context.note("there is power");
        for (server, disk) in std::mem::take(&mut self.disks).into_iter().enumerate() {
            context.stage.wait_linked(server)?;
            while_stopped(context, server, |stopped| move_back(stopped, disk))?;
        }
        Ok(format!("all lost their power within {}", self.lost_within()))
    }

    fn cells(&self) -> Row {
        vec![("power lost within", Cell::Text(self.lost_within()))]
    }
}

/// See [`Fault::DeadDisk`](crate::rounds::fault::Fault::DeadDisk).
pub struct DeadDisk {
    victim: Server,
    duration: Duration,
    disk: Option<Volume>,
}

impl DeadDisk {
    pub fn draw(rng: &mut FaultRng) -> Self {
        Self { victim: rng.victim(), duration: rng.millis(200, 1200), disk: None }
    }
}

impl FaultInjection for DeadDisk {
    fn describe(&self) -> String {
        format!("the disk of s{} fails for {} ms", self.victim + 1, self.duration.as_millis())
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        let disk = give_disk(context, self.victim)?;
        context.recorder.note(OpKind::Down(self.victim));

        // If ext4 is shut down during a sync, it may report success and lose the data.
        let server = context.stage.server(self.victim)?;
        server.signal(Signal::SIGSTOP)?;

        let threads = format!("/proc/{}/task", server.pid()?);
        until("all its threads have stopped", CONVERGE_MAX, || {
            let all = std::fs::read_dir(&threads).map_err(|error| error.to_string())?.flatten();
            let mut states =
                all.filter_map(|it| std::fs::read_to_string(it.path().join("status")).ok());
            states.find(|status| !status.contains("T (stopped)")).map_or(Ok(()), Err)
        })?;
        disk.lose_power()?;
        server.signal(Signal::SIGCONT)?;
        self.disk = Some(disk);
        context.note("the disk fails");
        Ok(())
    }

    fn wait_for_effect(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        let server = context.stage.server(self.victim)?;
        let what = format!("{} ends itself", server.name());
        let how =
            until(&what, CONVERGE_MAX, || server.exit_status()?.ok_or_else(|| "it runs".into()))?;
        server.wait_for_log("why", |line| line.contains("check the disk"))?;
        if how.success() {
            return Err("its disk failed, and it ended as if all were well".into());
        }

        server.wait()?;
        context.note(format!("it ended with {how}"));
        Ok(())
    }

    fn duration(&self) -> Duration {
        self.duration
    }

    fn ends_last(&self) -> bool {
        true
    }

    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String> {
        let disk = self.disk.take().ok_or("it has no disk of its own")?;
        disk.regain_power()?;
        context.stage.start(self.victim)?;
        context.recorder.note(OpKind::Up(self.victim));
        context.stage.wait_linked(self.victim)?;
        while_stopped(context, self.victim, |stopped| move_back(stopped, disk))?;
        Ok(format!("s{} ended itself when its disk failed", self.victim + 1))
    }
}
