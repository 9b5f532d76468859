//! Bits flip on a disk, and all servers are asked to verify theirs, both during the faults and
//! after healing. Corruption must be found, removed and refetched. An intact disk must pass.

use std::collections::{BTreeMap, BTreeSet};

use chatty_core::id::{RequestId, SessionId};
use chatty_core::io::Input;
use chatty_core::session::{Code, Item, Plain, Request};

use super::FaultStep;
use crate::environment::bit_rot::BitRot;
use crate::environment::randomness::RandomStream;
use crate::schedule::Injection;
use crate::world::{Action, World};

/// The verification requests and their results so far.
#[derive(Debug, Default)]
pub(crate) struct Scrubs {
    pending: BTreeMap<u64, PendingScrub>,
    /// Whether any bits have ever flipped.
    begun: bool,
    /// The servers whose disks have passed since healing.
    healthy: BTreeSet<usize>,
    /// The number of completed verifications.
    pub(crate) done: u64,
}

/// A verification in progress.
#[derive(Debug)]
struct PendingScrub {
    server: usize,
    run: u64,
    /// The disk's corruption at the time of the request.
    rot: BitRot,
}

impl World {
    pub(super) fn rot(&mut self, nth: usize, injection: &Injection) -> bool {
        let n = injection.server;
        if !self.may_lose_a_disk()
            || !self.servers[n].disk.flip(self.randomness.of(RandomStream::Injection))
        {
            return false;
        }

        self.servers[n].rot_cause = Some(nth);
        self.scrubs.begun = true;
        self.trace_server(n, "has bits that flipped");
        self.later(injection.micros(), Action::FaultStep(FaultStep::Verify));
        true
    }

    /// Asks every server to verify, unless it is already doing so.
    pub(super) fn verify_all(&mut self) {
        (0..self.swarm.servers).for_each(|n| self.verify(n));
    }

    fn verify(&mut self, n: usize) {
        let run = self.servers[n].run;
        let is_it = |scrub: &PendingScrub| scrub.server == n && scrub.run == run;
        if !self.servers[n].is_alive() || self.scrubs.pending.values().any(is_it) {
            return;
        }

        let session = self.next_id();
        let rot = self.servers[n].disk.rot.clone();
        self.scrubs.pending.insert(session, PendingScrub { server: n, run, rot });
        self.send_input(n, Input::SessionUp(SessionId(session)));
        self.request_scrub(session);
    }

    pub(super) fn request_scrub(&mut self, session: u64) {
        let Some(scrub) = self.scrubs.pending.get_mut(&session) else { return };
        let n = scrub.server;
        if self.servers[n].run == scrub.run {
            scrub.rot = self.servers[n].disk.rot.clone();
            let request = Request::Verify(Plain { request: RequestId(1) });
            self.send_input(n, Input::Request(SessionId(session), request));
        }
    }

    /// Checks a server's answer to a verification request.
    pub(crate) fn on_verified(&mut self, session: u64, item: &Item) -> Result<(), String> {
        let Some(scrub) = self.scrubs.pending.get(&session) else { return Ok(()) };
        let n = scrub.server;
        let server = &self.servers[n];
        match item {
            Item::Verified(verified) if verified.done => {
                let flipped = !scrub.rot.is_none() && server.disk.rot.is_superset(&scrub.rot);
                match &verified.damage {
                    None if flipped => {
                        return Err(format!(
                            "{} verified its disk, and found no bit that flipped",
                            server.server_name
                        ));
                    }
                    Some(reason) if server.disk.rot.is_none() => {
                        return Err(format!(
                            "{} calls a sound disk damaged: {reason}",
                            server.server_name
                        ));
                    }
                    None if !self.faults_active && server.disk.rot.is_none() => {
                        self.scrubs.healthy.insert(n);
                    }
                    _ => {}
                }

                self.scrubs.done += 1;
                self.scrubs.pending.remove(&session);
                self.send_input(n, Input::SessionDown(SessionId(session)));
            }
            Item::Refused(refused) if refused.code == Code::Busy => {
                let later = 1000 * u64::from(refused.retry_ms).max(1);
                self.later(later, Action::FaultStep(FaultStep::VerifyAgain(session)));
            }
            Item::Refused(_) => {
                self.scrubs.pending.remove(&session);
            }
            _ => {}
        }
        Ok(())
    }

    /// Handles a server detecting corruption, which stops it gracefully.
    pub(crate) fn on_damage(&mut self, n: usize, reason: &str) -> Result<(), String> {
        let server = &mut self.servers[n];
        if server.disk.rot.is_none() {
            return Err(format!("a sound disk is called damaged: {reason}"));
        }

        if !std::mem::replace(&mut server.damaged, true) {
            let run = server.run;
            let cause = server.rot_cause;
            self.record_effect_of(cause);
            self.trace_server(n, "finds damage");
            self.send_input(n, Input::Stop);
            self.later(30_000, Action::FaultStep(FaultStep::Salvage(n, run)));
        }
        Ok(())
    }

    /// Truncates the logs at their corrupted events and restarts the server.
    pub(super) fn salvage_after_scrub(&mut self, n: usize, run: u64) {
        if self.servers[n].run != run || !self.servers[n].is_alive() {
            return;
        }
        self.kill(n);
        self.require_catch_up(&[n]);
        self.servers[n].salvage_rot();
        self.record_disk_lost(n);
        self.later(50_000, Action::Start { server: n });
    }

    /// After healing, asks each server to verify until its disk passes.
    pub(crate) fn verify_healed(&mut self) {
        if self.scrubs.begun && !self.faults_active {
            for n in (0..self.swarm.servers)
                .filter(|n| !self.scrubs.healthy.contains(n))
                .collect::<Vec<_>>()
            {
                self.verify(n);
            }
        }
    }

    /// A server whose disk has not passed since healing.
    pub(crate) fn unverified(&self) -> Option<usize> {
        let unverified = (0..self.swarm.servers).find(|n| !self.scrubs.healthy.contains(n));
        unverified.filter(|_| self.scrubs.begun)
    }
}
