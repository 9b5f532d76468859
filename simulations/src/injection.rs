//! Fault injection. Each kind is a match arm of [`World::inject`]. Its effects on servers, disks,
//! routes and clients are in the file of that name.

pub(crate) mod effects;
pub(crate) mod certificates;
mod clients;
pub(crate) mod clones;
mod disks;
pub(crate) mod lasting;
mod membership;
pub(crate) mod newer_version;
pub(crate) mod older_protocol;
mod releases;
pub(crate) mod scrubs;
mod servers;
mod routes;
mod sites;

use std::time::Duration;

use chatty_core::id::ServerId;
use chatty_core::rng::Rng;
use chatty_core::time::Time;

use effects::{Cause, InjectionOutcome};

use crate::environment::disk::Disk;
use crate::environment::randomness::RandomStream;
use crate::faults::Fault;
use crate::schedule::{InjectedFault, Injection, Redraws};
use crate::world::{Action, World};

/// How often an injection that finds no target is retried.
const TRIES_MAX: u8 = 20;

/// An injection of this run.
#[derive(Clone, Debug)]
pub(crate) struct PlannedInjection {
    injection: Injection,
    /// When it was last due.
    at: Time,
    tries: u8,
    outcome: InjectionOutcome,
}

/// Whether a fault started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum InjectionStart {
    /// It did.
    Yes,
    /// It will start when the event that it waits for occurs.
    Armed,
    /// It had no target.
    No,
}

impl From<bool> for InjectionStart {
    fn from(happened: bool) -> Self {
        if happened { Self::Yes } else { Self::No }
    }
}

/// The end of a fault, or its next step.
#[derive(Clone, Debug)]
pub(crate) enum FaultStep {
    Unblock(usize, usize, Cause),
    /// This injection cuts a flapping route again, for this many microseconds.
    CutAgain(usize, usize, usize, u64),
    /// This injection stalls the whole network again, for this many microseconds.
    BlipAgain(usize, u64),
    Resume(usize),
    /// A server that was told to stop has stopped.
    End(usize),
    FixClock(usize),
    /// A server's clock gains this many milliseconds.
    Drift(usize, i64),
    FastDisk(usize),
    EmptyDisk(usize),
    Uncut(usize, Cause),
    /// This injection restores the older state of a disk.
    RollBack(usize, ServerId, Box<Disk>, usize),
    /// The operator checks a server.
    Readmit(usize),
    /// A copy of a server is discovered and stopped.
    EndCopy(usize),
    /// A drain is cancelled.
    GiveUpDrain(usize),
    /// A crashed client restarts.
    RestartClient(usize),
    /// A server that this injection upgraded writes an event of an unknown kind.
    WriteUnknown(usize, usize),
    /// The server returns to the version that it had before this injection.
    Downgrade(usize, usize),
    /// A server restarts as a release with this minor version.
    Install(usize, u16),
    /// A feature attempts a change, chosen by this seed.
    Change(u64),
    /// The certificate that this injection expired is renewed.
    Renew(usize, usize),
    /// All servers are asked to verify their disks.
    Verify,
    /// A server that was busy is asked again.
    VerifyAgain(u64),
    /// A server that detected damage has stopped and salvages its disk.
    Salvage(usize, u64),
}

impl World {
    /// Schedules an injection.
    pub(crate) fn schedule_injection(&mut self, at: Time, injection: Injection) {
        self.injections.push(PlannedInjection {
            injection,
            at,
            tries: 0,
            outcome: InjectionOutcome::Missed,
        });
        self.at(at, Action::Inject(self.injections.len() - 1));
    }

    /// Generates an injection at the moment it happens, as the first edition did.
    pub(crate) fn on_late_injection(&mut self, fault: Fault) {
        if !self.faults_active {
            return;
        }

        let servers = self.servers.len() as u64;
        let users = self.users.len() as u64;
        let rng = self.randomness.of(RandomStream::Injection);
        let server = rng.below(servers) as usize;
        let other = (server + 1 + rng.below(servers - 1) as usize) % self.servers.len();
        let client = rng.below(users) as usize;
        let duration = Duration::from_micros(100_000 + rng.below(6_000_000));
        let injection =
            Injection { fault, server, other, client, duration, strength: 100, seed: 0 };
        let at = self.time;
        let outcome = InjectionOutcome::Missed;
        self.injections.push(PlannedInjection { injection, at, tries: TRIES_MAX, outcome });
        self.try_injection(self.injections.len() - 1);
    }

    /// Handles an injection that is due.
    pub(crate) fn on_injection(&mut self, nth: usize) {
        if !self.faults_active {
            return;
        }

        let plan = &mut self.injections[nth];
        plan.at = self.time;
        let seed = plan.injection.seed;
        self.randomness.begin_injection(seed);
        if self.try_injection(nth) == InjectionStart::No && self.redraws == Redraws::Again {
            self.retry_injection(nth);
        }
    }

    /// Reschedules an injection that found no target, slightly later and with new targets.
    fn retry_injection(&mut self, nth: usize) {
        let plan = &mut self.injections[nth];
        if plan.tries >= TRIES_MAX {
            return;
        }

        plan.tries += 1;
        let mut rng = Rng::new(plan.injection.seed + u64::from(plan.tries));
        plan.injection.pick_targets(&mut rng, &self.swarm);
        let wait = 20_000 + rng.below(400_000);
        self.later(wait, Action::Inject(nth));
    }

    fn try_injection(&mut self, nth: usize) -> InjectionStart {
        let struck = self.inject(nth);
        if struck == InjectionStart::Yes {
            self.record_injected(nth);
        }
        struck
    }

    /// Records that a fault has started.
    pub(crate) fn record_injected(&mut self, nth: usize) {
        let PlannedInjection { injection, at, .. } = self.injections[nth].clone();
        let from = self.time;
        let until = self.time + injection.duration;
        let planned = at.since(self.began);
        let (servers, client) = self.victims(&injection);
        self.record_fault_sites(nth, &servers, client);
        self.injected.push(InjectedFault { injection, planned, from, until, servers, client });
    }

    fn victims(&self, injection: &Injection) -> (Vec<usize>, Option<usize>) {
        let Injection { server, other, client, .. } = *injection;
        match injection.fault {
            Fault::CrashAll
            | Fault::ResetAll
            | Fault::Blip
            | Fault::Partition
            | Fault::Upgrade
            | Fault::Adopt => ((0..self.swarm.servers).collect(), None),
            Fault::Cut
            | Fault::OneWay
            | Fault::Reset
            | Fault::Flap
            | Fault::Loss
            | Fault::SlowLink
            | Fault::Queue
            | Fault::NarrowLink => (vec![server, other], None),
            Fault::ClientCut
            | Fault::ClientReset
            | Fault::ClientCrash
            | Fault::ClientForgets
            | Fault::SlowClient
            | Fault::AnswerLost => (Vec::new(), Some(client)),
            Fault::Crash
            | Fault::Wipe
            | Fault::RollBack
            | Fault::Isolate
            | Fault::Pause
            | Fault::Clock
            | Fault::SlowDisk
            | Fault::DiskFull
            | Fault::Damage
            | Fault::Stop
            | Fault::Torn
            | Fault::Skew
            | Fault::SlowServer
            | Fault::Copy
            | Fault::Drain
            | Fault::FalseHint
            | Fault::Newer
            | Fault::Clone
            | Fault::Expired
            | Fault::Rot
            | Fault::Join
            | Fault::Remove
            | Fault::Drift
            | Fault::Absence
            | Fault::HungDisk
            | Fault::CrawlingDisk
            | Fault::OneWayIsolate
            | Fault::Flicker
            | Fault::Move => (vec![server], None),
        }
    }

    /// Starts a fault, if it has a target.
    fn inject(&mut self, nth: usize) -> InjectionStart {
        let injection = self.injections[nth].injection.clone();
        let n = injection.server;
        let m = injection.other;
        let p = injection.client;
        let long = injection.micros();
        if self.victims(&injection).0 == [n]
            && self.servers[n].is_outside() != (injection.fault == Fault::Join)
        {
            return InjectionStart::No;
        }

        match injection.fault {
            Fault::Crash => self.crash(n, long).into(),
            Fault::CrashAll => {
                let all: Vec<bool> = (0..self.swarm.servers).map(|n| self.crash(n, long)).collect();
                all.contains(&true).into()
            }
            Fault::Wipe => self.wipe(n, m, long).into(),
            Fault::RollBack => self.snapshot_disk(n, nth),
            Fault::Cut => {
                self.cut_route(nth, n, m, long);
                self.cut_route(nth, m, n, long);
                InjectionStart::Yes
            }
            Fault::OneWay => {
                self.cut_route(nth, n, m, long);
                InjectionStart::Yes
            }
            Fault::Isolate => {
                self.isolate(nth, n, long);
                InjectionStart::Yes
            }
            Fault::Reset => self.reset(|ends| ends.contains(&n) && ends.contains(&m)).into(),
            Fault::ResetAll => self.reset(|_| true).into(),
            Fault::Pause => self.pause(n, injection.duration).into(),
            Fault::Clock => self.set_clock(nth, n, &injection).into(),
            Fault::SlowDisk => {
                self.servers[n].slow_micros = u64::from(injection.strength) * 5000;
                self.later(long, Action::FaultStep(FaultStep::FastDisk(n)));
                InjectionStart::Yes
            }
            Fault::DiskFull => {
                self.servers[n].full = true;
                self.later(long, Action::FaultStep(FaultStep::EmptyDisk(n)));
                InjectionStart::Yes
            }
            Fault::Damage => self.damage(n, nth).into(),
            Fault::ClientCut => {
                self.cut_client(p, Some(nth));
                self.later(long, Action::FaultStep(FaultStep::Uncut(p, Some(nth))));
                InjectionStart::Yes
            }
            Fault::ClientReset => self.reset_client(p).into(),
            Fault::Stop => self.stop(n, long).into(),
            Fault::Torn => self.arm_torn(n, nth),
            Fault::Partition => self.partition(nth, long).into(),
            Fault::Flap => {
                self.flap(nth, &injection);
                InjectionStart::Yes
            }
            Fault::Blip => {
                self.blips(nth, &injection);
                InjectionStart::Yes
            }
            Fault::Loss => {
                self.degrade_route(&injection, |way, until| way.loss = (injection.strength, until))
            }
            Fault::SlowLink => {
                self.degrade_route(&injection, |way, until| way.slow = (injection.strength, until))
            }
            Fault::NarrowLink => self
                .degrade_route(&injection, |way, until| way.narrow = (injection.strength, until)),
            Fault::Skew => self.skew(nth, n, &injection).into(),
            Fault::SlowServer => self.slow_server(n, &injection).into(),
            Fault::Copy => self.copy(nth, &injection).into(),
            Fault::Drain => self.drain(n, long).into(),
            Fault::FalseHint => self.false_hint(n).into(),
            Fault::ClientCrash => self.crash_client(p, long, crate::user::CrashLoss::Memory).into(),
            Fault::ClientForgets => self.crash_client(p, long, crate::user::CrashLoss::All).into(),
            Fault::SlowClient => self.slow_client(p, &injection).into(),
            Fault::AnswerLost => self.arm_lost_answer(p, nth),
            Fault::Newer => self.upgrade(nth, &injection).into(),
            Fault::Clone => self.clone_machine(nth, &injection).into(),
            Fault::Expired => self.expire(nth, &injection).into(),
            Fault::Rot => self.rot(nth, &injection).into(),
            Fault::Upgrade => self.downgrade_and_upgrade(&injection).into(),
            Fault::Adopt => self.start_adoption(&injection).into(),
            Fault::Join => self.start_join(nth, n).into(),
            Fault::Remove => self.start_removal(nth, &injection).into(),
            Fault::Move => self.start_move(&injection).into(),
            Fault::Queue => {
                self.degrade_route(&injection, |way, until| way.queue = (injection.strength, until))
            }
            Fault::Drift => self.drift(&injection).into(),
            Fault::Absence => self.absence(nth, &injection).into(),
            Fault::HungDisk | Fault::CrawlingDisk => self.stall_disk(&injection).into(),
            Fault::OneWayIsolate => {
                self.isolate_one_way(nth, &injection);
                InjectionStart::Yes
            }
            Fault::Flicker => {
                self.flicker(nth, &injection);
                InjectionStart::Yes
            }
        }
    }

    pub(crate) fn advance_fault(&mut self, relent: FaultStep) -> Result<(), String> {
        match relent {
            FaultStep::Unblock(from, to, cause) => self.unblock(from, to, cause),
            FaultStep::CutAgain(nth, from, to, long) => self.cut_route(nth, from, to, long),
            FaultStep::BlipAgain(nth, long) => self.blip(nth, long),
            FaultStep::Resume(n) => self.servers[n].resume(),
            FaultStep::End(n) => self.kill(n),
            FaultStep::FixClock(n) => self.servers[n].skew_ms = 0,
            FaultStep::Drift(n, ms) => self.servers[n].drift_ms += ms,
            FaultStep::FastDisk(n) => self.servers[n].slow_micros = 0,
            FaultStep::EmptyDisk(n) => self.servers[n].full = false,
            FaultStep::Uncut(p, cause) => self.uncut_client(p, cause),
            FaultStep::RollBack(n, id, snapshot, nth) => self.roll_back(n, id, *snapshot, nth),
            FaultStep::Readmit(n) => self.readmit(n),
            FaultStep::EndCopy(n) => self.end_copy(n),
            FaultStep::GiveUpDrain(n) => self.send_input(n, chatty_core::io::Input::Resume),
            FaultStep::RestartClient(p) => return self.restart_client(p),
            FaultStep::WriteUnknown(n, nth) => return self.write_unknown(n, nth),
            FaultStep::Downgrade(n, nth) => self.downgrade(n, nth),
            FaultStep::Install(n, minor) => self.install(n, minor),
            FaultStep::Change(seed) => self.attempt_change(seed),
            FaultStep::Renew(n, nth) => self.renew(n, nth),
            FaultStep::Verify => self.verify_all(),
            FaultStep::VerifyAgain(session) => self.request_scrub(session),
            FaultStep::Salvage(n, run) => self.salvage_after_scrub(n, run),
        }
        Ok(())
    }
}
