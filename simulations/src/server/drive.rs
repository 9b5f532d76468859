//! A simulated server's driver: schedules its loop, delivers its inputs and performs its outputs.

use std::time::Duration;

#[cfg(chatty_bugs)]
use chatty_core::bugs::{Bug, is_on};
use chatty_core::config::{Config, ServerIdentity, Timing};
use chatty_core::id::{ClusterId, LinkId, Log, Origin, PersistToken, ReadToken, SessionId};
use chatty_core::io::{Input, Output};
use chatty_core::kit::password;
use chatty_core::replica::Replica;
use chatty_core::store::{Query, Rows};
use chatty_core::time::Time;
use chatty_core::token::TokenKey;
use chatty_core::wire::frame::SERVER_MINOR;

use super::{Lifecycle, can_tear};
use crate::environment::randomness::RandomStream;
use crate::environment::server_links::Payload;
use crate::faults::Fault;
use crate::injection::effects::FaultSite;
use crate::schedule::PlantedFault;
use crate::world::{Action, World};

/// How often retention cutoffs are set. It is short because runs are.
const RETENTION_PERIOD: Duration = Duration::from_millis(1500);

/// How soon read markers are persisted. The default is half an hour.
const MARKS_WAIT: Duration = Duration::from_secs(30);

/// The delay before a failed write is retried.
const DISK_RETRY_MICROS: u64 = 200_000;

impl World {
    pub(crate) fn start_server(&mut self, n: usize) {
        if self.servers[n].is_alive() || self.servers[n].life != Lifecycle::Restarts {
            return;
        }

        self.fix_clock_if_isolated(n);
        let now = self.now_of(n);
        let rng = self.randomness.of(RandomStream::Server(n));
        let seed = rng.bits();
        let origin = Origin::at(now.wall_ms, rng.bits128());
        self.record_up(n);

        let server = &mut self.servers[n];
        #[cfg(chatty_bugs)]
        let origin = match server.last_origin {
            Some(last) if is_on(Bug::OneOrigin) => last,
            _ => origin,
        };
        let prev = server.last_origin.map(|o| (o, server.disk.upto(Log::of(o))));

        server.origin = origin;
        server.last_origin = Some(origin);
        server.run += 1;
        server.inbox.clear();
        server.tick_at = None;
        server.saving = None;
        server.forked_from = None;
        server.outside_from = None;
        server.damaged = false;

        let listed = server.disk.roster.as_ref().map(|stored| stored.view.servers());
        let config = Config {
            me: ServerIdentity {
                cluster: ClusterId::new(1),
                slot: server.server_name.clone(),
                generation: server.generation,
                server: server.id,
                origin,
                prev,
                addr: server.addr(),
            },
            servers: listed.unwrap_or_else(|| server.cluster.clone()),
            token_key: TokenKey::new([1; 32]),
            feeds: self.swarm.feeds,
            mesh: self.swarm.mesh,
            timing: Timing {
                floor_period: RETENTION_PERIOD,
                marks_wait: MARKS_WAIT,
                ..Timing::default()
            },
            retention: server.retention.unwrap_or(self.swarm.retention),
            limits: self.swarm.limits.clone(),
        };

        if server.disk.has_features() {
            server.minor = SERVER_MINOR; // an older one does not open it
        }

        server.disk.assert_derived();
        let loaded = server.disk.load();
        server.disk_health = loaded.disk_health;
        let mut replica = Replica::new(config, &loaded, seed, now);
        replica.restore_checkpoint(now, &server.disk.checkpoint);
        server.replica = Some(replica);
        server.load_files();
        self.send_certificate(n);
        self.tick_soon(n);
    }

    /// Queues an input for a server's loop.
    pub(crate) fn send_input(&mut self, n: usize, input: Input) {
        if self.servers[n].is_alive() {
            if let Input::Request(session, request) = &input {
                self.record_request(n, *session, request);
            }
            self.servers[n].inbox.push_back(input);
            self.tick_soon(n);
        }
    }

    pub(crate) fn tick_soon(&mut self, n: usize) {
        let rng = self.randomness.of(RandomStream::Server(n));
        let mut micros = rng.below(200);
        let (late, until) = self.servers[n].sluggish;
        if until > self.time {
            micros += rng.below(late);
            self.record_effect(Fault::SlowServer, FaultSite::Server(n));
        }
        self.tick_by(n, self.time + Duration::from_micros(micros));
    }

    fn tick_by(&mut self, n: usize, at: Time) {
        let server = &self.servers[n];
        let until = server.paused_until.unwrap_or(at);
        if until > at {
            self.record_effect(Fault::Pause, FaultSite::Server(n));
        }

        let server = &mut self.servers[n];
        let at = at.max(until);
        if server.tick_at.is_none_or(|due| due > at) {
            server.tick_at = Some(at);
            let run = server.run;
            self.at(at, Action::Tick { server: n, run });
        }
    }

    /// One iteration of a server's loop.
    pub(crate) fn tick(&mut self, n: usize, run: u64) -> Result<(), String> {
        let now = self.now_of(n);
        let server = &mut self.servers[n];
        if server.run != run || server.tick_at != Some(self.time) {
            return Ok(());
        }

        server.tick_at = None;
        if let Some(until) = server.paused_until.filter(|until| *until > self.time) {
            self.tick_by(n, until);
            return Ok(());
        }

        let Some(mut replica) = server.replica.take() else { return Ok(()) };
        let applied = replica.durable().clone();
        let off_by = server.skewed_by.filter(|_| server.skew_ms != 0);
        for input in std::mem::take(&mut server.inbox) {
            replica.handle(now, input);
        }
        if replica.next_deadline().is_some_and(|at| at <= now.time) {
            replica.handle_timeout(now);
        }

        replica.flush(now);
        self.record_effect_of(off_by);
        let mut outputs = Vec::new();
        while let Some(output) = replica.poll_output() {
            outputs.push(output);
        }

        replica.assert_invariants();
        if self.is_watched() {
            replica.broadcast().assert_repair_pending();
        }

        self.overload.full += u64::from(replica.broadcast().is_full());
        self.overload.unsaved = self.overload.unsaved.max(replica.broadcast().unsaved_bytes());
        self.check_peer_state(n, &replica)?;

        let deadline = replica.next_deadline();
        self.servers[n].replica = Some(replica);
        self.servers[n].save_checkpoint(self.time);
        self.check_rosters(n)?;
        self.check_files(n)?;
        if !self.forks.is_empty() {
            self.check_forked_run(n)?;
        }
        if self.servers[n].expired.is_some() {
            self.check_expired_writes_nothing(n)?;
        }

        for output in outputs {
            self.record_fork_events(n, &output)?;
            if let Output::Deliver { sessions, item, .. } = &output {
                self.check_delivery(n, &applied, sessions, item)?;
            }
            self.perform(n, output)?;
        }

        if let Some(at) = deadline {
            self.tick_by(n, at.max(self.time + Duration::from_micros(1)));
        }
        self.exit_if_removed(n);
        Ok(())
    }

    fn perform(&mut self, n: usize, output: Output) -> Result<(), String> {
        let run = self.servers[n].run;
        match output {
            Output::Send { links, class, frame, cost } => {
                self.check_haves(n, &frame)?;
                for LinkId(link) in links {
                    self.send_payload(link, n, class, Payload::Frame(frame.clone()), cost);
                    self.send_unknown(link, n, class);
                }
            }
            Output::DropQueue(LinkId(link), class) => self.drop_queue(link, n, class),
            Output::Close(LinkId(link), _) => self.hang_up(link, n),
            Output::Persist(token, batch) => {
                self.ledger.record_batch(self.time, &batch);
                self.files.record_batch(&batch);
                let (least, jitter) = self.swarm.fsync_micros;
                let mut slow = self.servers[n].slow_micros;
                if slow > 0 {
                    self.record_effect(Fault::SlowDisk, FaultSite::Server(n));
                }

                if let Some(stall) = self.servers[n].disk_stall(self.time) {
                    slow += stall.delay_micros(self.time);
                    self.record_effect(stall.fault, FaultSite::Server(n));
                }

                let micros = least + slow + self.randomness.of(RandomStream::Disk(n)).below(jitter);
                assert!(self.servers[n].saving.is_none(), "one write at a time");
                if can_tear(&batch)
                    && let Some(injection) = self.servers[n].torn_write.take()
                {
                    self.later(micros / 2, Action::Tear { server: n, run, injection });
                }
                self.servers[n].saving = Some((token, batch));
                self.later(micros, Action::Persisted { server: n, run, token });
            }
            Output::Read(token, query) => {
                let micros = 50 + self.randomness.of(RandomStream::Disk(n)).below(3000);
                self.later(micros, Action::Read { server: n, run, token, query });
            }
            Output::Password(token, work) => {
                self.send_input(n, Input::PasswordDone(token, password(&work)));
            }
            Output::Deliver { sessions, item, cost } => {
                self.check_item(n, &sessions, &item)?;
                self.overload.record_item(&item)?;
                for SessionId(connection) in sessions {
                    if self.is_of_another(connection, n)
                        || self.deliver_to_visitor(n, connection, &item, cost)
                    {
                        continue;
                    }
                    self.send_item(connection, &item, cost);
                    self.on_verified(connection, &item)?;
                }
            }
            Output::CloseSession(SessionId(connection))
            | Output::DropSession(SessionId(connection)) => {
                self.end_visit(n, connection);
                if !self.is_of_another(connection, n) {
                    self.close_connection(connection);
                }
            }
            Output::Damaged(reason) => self.on_damage(n, &reason)?,
            Output::Log(_, what) if what.starts_with("FORK: ") => {
                self.on_fork_reported(n, &what)?
            }
            Output::Log(..) => {}
        }
        Ok(())
    }

    pub(crate) fn on_persisted(
        &mut self,
        n: usize,
        run: u64,
        token: PersistToken,
    ) -> Result<(), String> {
        let server = &mut self.servers[n];
        if server.run != run || !server.is_alive() {
            return Ok(());
        }

        if server.full && server.saving.as_ref().is_some_and(|(saving, _)| *saving == token) {
            self.record_effect(Fault::DiskFull, FaultSite::Server(n));
            self.send_input(n, Input::PersistFailed(token, "no space left".into()));
            self.later(DISK_RETRY_MICROS, Action::Persisted { server: n, run, token });
            return Ok(());
        }
        let Some((_, batch)) = server.saving.take_if(|(saving, _)| *saving == token) else {
            return Ok(());
        };

        if self.planted_fault == Some(PlantedFault::LyingDisk) {
            server.unsynced = Some(Box::new(server.disk.clone()));
        }

        let committed = match server.commit(&batch) {
            Ok(committed) => committed,
            Err(error) => return self.on_damage(n, &error),
        };
        self.send_input(n, Input::Persisted(token, committed));
        self.check_unknown_stored(n, &batch)?;
        self.check_unmixed(n)
    }

    pub(crate) fn on_read(
        &mut self,
        n: usize,
        run: u64,
        token: ReadToken,
        query: &Query,
    ) -> Result<(), String> {
        let server = &self.servers[n];
        if server.run != run || !server.is_alive() {
            return Ok(());
        }

        let read = server.disk.try_read(query);
        let found = read.as_ref().err().cloned();
        let rows = read.unwrap_or_else(Rows::Failed);
        let most = self.swarm.read_micros;
        if most == 0 {
            self.send_input(n, Input::ReadDone(token, rows));
        } else {
            let micros = self.randomness.of(RandomStream::Disk(n)).below(most);
            self.later(micros, Action::ReadDone { server: n, run, token, rows });
        }
        found.map_or(Ok(()), |reason| self.on_damage(n, &reason))
    }

    /// Kills the process. A write in progress may or may not complete, and both must be safe.
    pub(crate) fn kill(&mut self, n: usize) {
        let written = self.randomness.of(RandomStream::Server(n)).one_in(2);
        if !self.servers[n].is_alive() {
            return;
        }

        self.record_down(n);
        let server = &mut self.servers[n];
        if let Some((_, batch)) = server.saving.clone().filter(|(_, batch)| batch.roster.is_some())
            && self.randomness.of(RandomStream::Disk(n)).one_in(2)
        {
            server.save_roster(&batch);
        }

        server.replica = None;
        server.paused_until = None;
        if let Some((_, batch)) = server.saving.take()
            && written
            && !server.full
            && server.commit(&batch).is_ok()
        {
            #[cfg(chatty_bugs)]
            if is_on(Bug::LateIndex) {
                server.disk.lose_index(&batch);
            }
        }

        if let Some(before) = server.unsynced.take() {
            server.disk = *before;
        }

        let run = server.run;
        let links: Vec<(u64, usize)> = self
            .links
            .iter()
            .filter_map(|(id, c)| {
                let side = c.ends.iter().position(|end| *end == n)?;
                (c.runs[side] == run).then_some((*id, c.ends[1 - side]))
            })
            .collect();

        for (link, to) in links {
            let rng = self.randomness.of(RandomStream::Server(n));
            if rng.one_in(2) {
                let delay = rng.below(500_000);
                self.later(delay, Action::LinkHint { link, to });
            }
        }

        let connections: Vec<(usize, u64)> = self
            .connections
            .values_mut()
            .filter(|connection| connection.server == n && connection.run == run)
            .map(|connection| {
                connection.up_at_server = false;
                (connection.user, connection.conn.0)
            })
            .collect();

        for (user, conn) in connections {
            let rng = self.randomness.of(RandomStream::Server(n));
            if !rng.one_in(4) {
                let delay = rng.below(120_000);
                self.later(delay, Action::ClientHint { user, conn });
            }
        }
    }
}
