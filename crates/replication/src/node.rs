//! The replication layer, which keeps the logs equal on all servers: links, broadcast, clock and
//! health. It knows nothing about rooms, users or clients.
//!
//! `Node` is a state machine. The core's `Replica` calls `Node::tick` with the host's clocks, passes it links, frames
//! and completed writes, and ends with `Node::flush`. What must be sent, written or logged then comes out of
//! `Node::poll_output`. The chat layer writes and sends through `Node::append` and `Node::emit`.

pub mod availability;
pub mod clock;
pub mod files;
pub mod health;
pub mod import_log;
pub mod membership;
mod recovery;
mod roster;
mod catch_up;
mod cluster_time;
mod date;
#[doc(hidden)]
pub mod drift;
pub mod sites;
mod timekeeping;
pub mod observation;
pub mod setting_table;
pub mod settings;
#[doc(hidden)]
pub mod settle;
mod startup;
mod version;
mod write;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::types::file::FileKey;
use chatty_protocol::types::id::{LinkId, Log, PersistToken, ServerName};
use chatty_protocol::types::rng::Rng;
use chatty_protocol::types::roster::Stage;
use chatty_protocol::types::server::{LinkState, ServerAddr, ServerState};
use chatty_protocol::types::time::{Hlc, Now, Time};
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::frame::{Class, Frame, Leaving, SITES_FROM};

pub use crate::broadcast;
use crate::broadcast::Broadcast;
use crate::config::{Config, Members};
use crate::io::{Output, Peer, Severity};
use crate::store::{Batch, FeatureVersions, LoadedState, SavedTime};

use availability::Availability;
use catch_up::CatchUp;
use clock::{Clock, Fence};
use cluster_time::ClusterTime;
pub use date::DateConfirmation;
use date::DateGuard;
use health::Health;
use import_log::ImportLog;
use membership::Membership;
#[doc(hidden)]
pub use roster::Departure;
use settle::Settling;
use startup::Startup;
use version::ClusterVersion;
#[doc(hidden)]
pub use write::Unwritable;

/// The cost in bytes that a control frame is assumed to have.
const CONTROL_FRAME_COST: usize = 64;

/// This server's replication state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[doc(hidden)]
pub struct Node {
    #[doc(hidden)]
    pub config: Arc<Config>,
    #[doc(hidden)]
    pub started: Time,
    #[doc(hidden)]
    pub rng: Rng,
    #[doc(hidden)]
    pub clock: Clock,
    pub(crate) time: ClusterTime,
    date: DateGuard,
    #[doc(hidden)]
    pub drift: drift::Drift,
    #[doc(hidden)]
    pub link_records: sites::LinkRecords,
    /// Whether the log last said that the wall clock is behind the cluster time.
    logged_behind: bool,
    #[doc(hidden)]
    pub broadcast: Broadcast,
    #[doc(hidden)]
    pub health: Health,
    #[doc(hidden)]
    pub membership: Membership,
    /// How far this server has got in leaving the cluster.
    departure: Option<Departure>,
    #[doc(hidden)]
    pub links: BTreeMap<LinkId, Peer>,
    settling: Settling,
    version: ClusterVersion,
    /// Links closed because their servers are no longer admitted, until [`Node::take_cut_off`] reports them.
    cut_off: Vec<(LinkId, Peer)>,
    start: Startup,
    availability: Availability,
    #[doc(hidden)]
    pub catch_up: CatchUp,
    /// Whether the last disk write failed.
    #[doc(hidden)]
    pub disk_failing: bool,
    #[doc(hidden)]
    pub settings: settings::ClusterSettings,
    /// Whether the disk has space for client writes.
    has_disk_space: bool,
    lifecycle: Lifecycle,
    /// What this server held when a drain started.
    drained: Vector,
    /// The files that it held whole at that moment.
    drained_files: BTreeSet<FileKey>,
    #[doc(hidden)]
    pub certificate_ends_ms: Option<u64>,
    /// The log that takes imported events which only a damaged disk had.
    recovered_imports: Option<ImportLog>,
    /// The log for writes that override a value from the future, and its last timestamp.
    overrides: Option<(Log, Hlc)>,
    /// The log for copies of events that clients have brought from other servers, and its last timestamp.
    copies: Option<(Log, Hlc)>,
    out: VecDeque<Output>,
}

/// The lifecycle stage that the operator requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Lifecycle {
    Serving,
    /// Clients are no longer accepted, but the log must still reach the other disks.
    Draining,
    Stopping,
}

impl Node {
    /// Starts a new run from the state on disk. `since` gives the server version that each
    /// feature's data needs. `rng` is the only source of randomness.
    #[doc(hidden)]
    pub fn new(
        config: Config,
        loaded: &LoadedState,
        since: FeatureVersions,
        mut rng: Rng,
        now: Now,
    ) -> Self {
        let version = ClusterVersion::new(loaded, since);
        let mut broadcast = Broadcast::new(&config, loaded, rng.bits(), now);
        let membership = Membership::new(&config.me, loaded, &mut broadcast, now.time);

        // Each clock builds on the one before: the host's clock is corrected for its drift, the cluster time follows the
        // corrected clock, and timestamps follow the cluster time.
        let max_skew_ms = config.timing.max_skew_ms;
        let drift = drift::Drift::new(loaded.time.map_or(0, |time| time.offset_ms), now);
        let now = drift.correct(now);
        let time = ClusterTime::new(loaded, broadcast.members.voters().count(), max_skew_ms, now);
        let mut clock = Clock::load(loaded.last_stamps(), max_skew_ms, time.now(now.time));
        clock.allow_drift(timekeeping::allows_drift(&broadcast));

        // `Clock::load` skipped the timestamps beyond the allowed skew. If drift is allowed, the limit is wider now.
        for stamp in loaded.last_stamps() {
            clock.observe(time.now(now.time), stamp);
        }

        let start = Startup::new(&broadcast.members, now.time);
        Self {
            started: now.time,
            clock,
            time,
            date: DateGuard::new(loaded),
            drift,
            link_records: sites::LinkRecords::default(),
            logged_behind: false,
            broadcast,
            membership,
            departure: None,
            health: Health::new(config.timing.clone(), now),
            links: BTreeMap::new(),
            settling: Settling::default(),
            out: version.advice().into_iter().collect(),
            version,
            cut_off: Vec::new(),
            start,
            availability: Availability::new(now.time),
            catch_up: CatchUp::new(now.time),
            disk_failing: false,
            settings: settings::ClusterSettings::new(&config),
            has_disk_space: true,
            lifecycle: Lifecycle::Serving,
            drained: Vector::new(),
            drained_files: BTreeSet::new(),
            certificate_ends_ms: None,
            recovered_imports: None,
            overrides: None,
            copies: None,
            config: Arc::new(config),
            rng,
        }
    }

    /// Records and checks the host's clocks. Returns the cluster time.
    #[doc(hidden)]
    pub fn tick(&mut self, machine: Now) -> Now {
        self.health.tick(machine);
        self.drift.tick(machine);
        self.time.tick(self.drift.correct(machine));
        self.check_clock(machine);
        self.time.now(machine.time)
    }

    /// Ends a tick by sending and writing what has accumulated.
    #[doc(hidden)]
    pub fn flush(&mut self, now: Now) {
        let time = self.time.to_save(now.time, self.clock.last());
        self.broadcast.save_time(SavedTime { offset_ms: self.drift.offset_ms(), ..time });

        // Both calls record that a write was requested, so neither may be skipped.
        let is_date_due = self.date.needs_write(time);
        let is_offset_due = self.drift.needs_write();
        if is_date_due || is_offset_due {
            self.broadcast.write_time();
        }

        self.send_new_file_claims(now.time);
        self.membership.flush(&mut self.broadcast, now.time);
        self.broadcast.flush(now);
    }

    /// Records that this server's certificate is valid between these times, in Unix milliseconds.
    #[doc(hidden)]
    pub const fn certified(&mut self, begins_ms: u64, ends_ms: u64) {
        self.certificate_ends_ms = Some(ends_ms);
        self.clock.certified(begins_ms, ends_ms);
        self.time.certified(begins_ms);
    }

    /// Returns the next output for the driver.
    #[doc(hidden)]
    pub fn poll_output(&mut self) -> Option<Output> {
        self.broadcast.poll_output().or_else(|| self.out.pop_front())
    }

    /// When the next timer is due.
    #[doc(hidden)]
    pub fn next_deadline(&self) -> Option<Time> {
        let deadlines = [
            self.health.next_deadline(),
            self.broadcast.next_deadline(),
            self.catch_up.next_deadline(),
            self.settling.next_deadline(),
            self.start.next_deadline(),
            self.availability_deadline(),
            self.membership.next_deadline(),
        ];
        deadlines.into_iter().flatten().min()
    }

    /// Accepts a new link unless its server is not admitted. Returns whether it was accepted.
    #[doc(hidden)]
    pub fn link_up(&mut self, now: Now, link: LinkId, peer: &Peer) -> bool {
        if let Err(error) = self.admits(peer) {
            self.log(Severity::Error, format!("refused {} ({}): {error}", peer.slot, peer.server));
            self.emit(Output::Close(link, error));
            return false;
        }

        self.health.link_up(now, link, peer.slot.clone(), self.members().link_kind(&peer.slot));
        self.link_records.away_since_ms.remove(&peer.slot);
        self.links.insert(link, peer.clone());
        self.watch_peer(link, &peer.slot, peer.origin);

        // The membership goes first, so that the peer gets the roster before any acknowledgement.
        self.membership.link_up(&mut self.broadcast, link, peer);
        self.broadcast.link_up(peer.clone(), link);
        self.list_files(link);

        // The peer's version may decide whether all servers can correct their clocks.
        self.clock.allow_drift(timekeeping::allows_drift(&self.broadcast));
        true
    }

    /// Removes a link and returns its peer.
    #[doc(hidden)]
    pub fn link_down(&mut self, now: Now, link: LinkId) -> Option<Peer> {
        let peer = self.links.remove(&link)?;
        self.record_absence(now, link, &peer.slot);
        self.drift.link_down(link);
        self.health.link_down(link);
        self.unwatch_link(link);
        self.broadcast.link_down(now, link);
        self.forget_file_claims(link);
        self.membership.link_down(link);
        self.settling.link_down(link);
        self.time.link_down(link);

        // The link may have been needed for a majority of clocks, or startup may have been waiting for it.
        self.judge_clock(now);
        self.check_start(now);
        Some(peer)
    }

    /// Closes a link on this server's own initiative.
    fn cut_off(&mut self, now: Now, link: LinkId, reason: String) {
        self.emit(Output::Close(link, reason));
        if let Some(peer) = self.link_down(now, link) {
            self.cut_off.push((link, peer));
        }
    }

    /// The links that this server closed since the last call, with their peers.
    #[doc(hidden)]
    pub fn take_cut_off(&mut self) -> Vec<(LinkId, Peer)> {
        std::mem::take(&mut self.cut_off)
    }

    /// Records traffic on a link. Returns the peer's name, or `None` if the link is gone.
    #[doc(hidden)]
    pub fn record_traffic(&mut self, now: Now, link: LinkId) -> Option<ServerName> {
        let server_name = self.links.get(&link)?.slot.clone();
        let was_suspect = self.health.heard(now, link);
        if was_suspect {
            self.update_link_health(now, link);
        }
        Some(server_name)
    }

    /// Handles a frame that is not about users.
    ///
    /// # Errors
    /// The peer's protocol violation. The link must be closed.
    #[doc(hidden)]
    pub fn frame(&mut self, now: Now, link: LinkId, frame: Frame) -> Result<(), String> {
        match frame {
            Frame::Ping(ping) => self.on_ping(now, link, ping),
            Frame::Pong(pong) => self.on_pong(now, link, pong.into(), 0),
            Frame::TimePong(answer) => self.on_pong(now, link, answer, 0),
            Frame::OffsetPong(answer) => self.on_pong(now, link, answer.time, answer.offset_ms),
            Frame::FileRanges(ranges) => self.on_file_ranges(now.time, link, ranges),
            Frame::KnownFileRanges(ranges) => self.on_known_file_ranges(link, ranges),
            Frame::Leaving(_) => self.log_peer_stopping(link),
            Frame::Settle(settle) => self.settling.add_waiter(now, link, settle),
            Frame::Settled(settled) => {
                if let Some(peer) = self.links.get(&link) {
                    self.settling.answered(link, Log::of(peer.origin), settled);
                }
            }
            Frame::Roster(_) | Frame::Mark(_) | Frame::Vote(_) => {
                return self.membership.frame(&mut self.broadcast, now.time, link, frame);
            }
            Frame::Files(claims) => self.on_file_claims(now.time, link, &claims),
            Frame::Hello(_) => return Err("a second Hello".into()),
            frame => return self.on_broadcast_frame(now, link, frame),
        }
        Ok(())
    }

    fn log_peer_stopping(&mut self, link: LinkId) {
        let server_name =
            self.links.get(&link).map_or_else(String::new, |peer| peer.slot.to_string());
        self.log(Severity::Info, format!("{server_name} is about to stop"));
    }

    /// Passes a frame to the broadcast layer. The cluster version and the clock follow the events in it.
    fn on_broadcast_frame(&mut self, now: Now, link: LinkId, frame: Frame) -> Result<(), String> {
        for change in version::changes(&frame) {
            self.use_change(now, change);
        }

        let result = self.broadcast.frame(now, link, frame);
        for stamp in self.broadcast.take_received() {
            self.clock.observe(now, stamp);
        }
        result
    }

    /// Checks the progress of startup and catch-up.
    #[doc(hidden)]
    pub fn check_progress(&mut self, now: Now) {
        self.check_start(now);
        self.log_catch_up(now);
    }

    /// Handles a completed write. Returns its batch, or `None` if the token is unknown.
    #[doc(hidden)]
    pub fn persisted(&mut self, now: Now, token: PersistToken) -> Option<Arc<Batch>> {
        let batch = self.broadcast.persisted(now, token)?;
        self.roster_persisted(now, &batch);
        self.date.persisted(&batch);
        if std::mem::take(&mut self.disk_failing) {
            self.log(Severity::Info, "the disk accepts writes again".into());
        }
        Some(batch)
    }

    /// Records that disk writes fail until further notice. Returns whether that is new.
    #[doc(hidden)]
    pub fn persist_failed(&mut self, reason: &str) -> bool {
        let message =
            format!("the disk refused a write: {reason}; writes are rejected until it recovers");
        self.log(Severity::Error, message);

        let was_failing = std::mem::replace(&mut self.disk_failing, true);
        !was_failing
    }

    /// Records whether the disk has space for client writes. If it has none, `space` has the reason for the log. Returns
    /// whether the disk has just become full.
    #[doc(hidden)]
    pub fn set_disk_space(&mut self, space: Result<(), String>) -> bool {
        let had_space = std::mem::replace(&mut self.has_disk_space, space.is_ok());
        match (had_space, space) {
            (true, Err(error)) => {
                let message = "client writes are rejected until there is free space (reads and replication continue)";
                self.log(Severity::Error, format!("{error}; {message}"));
                true
            }
            (false, Ok(())) => {
                self.log(Severity::Info, "the disk has free space again: accepting writes".into());
                false
            }
            (true, Ok(())) | (false, Err(_)) => false,
        }
    }

    /// Stops accepting clients. Returns whether the state changed.
    #[doc(hidden)]
    pub fn drain(&mut self) -> bool {
        if self.lifecycle != Lifecycle::Serving {
            return false;
        }

        self.lifecycle = Lifecycle::Draining;
        self.drained = self.broadcast.held();
        self.start_draining_files();
        true
    }

    /// Accepts clients again. Returns whether the state changed.
    #[doc(hidden)]
    pub fn resume(&mut self) -> bool {
        if self.lifecycle != Lifecycle::Draining {
            return false;
        }

        self.lifecycle = Lifecycle::Serving;
        self.drained_files.clear();
        true
    }

    /// Marks this run as stopping.
    #[doc(hidden)]
    pub const fn stop(&mut self) {
        self.lifecycle = Lifecycle::Stopping;
    }

    /// Notifies peers that this server is about to stop.
    #[doc(hidden)]
    pub fn announce_leaving(&mut self) {
        let links: Vec<LinkId> = self.links.keys().copied().collect();
        for link in links {
            self.send_control(link, Frame::Leaving(Leaving {}));
        }
    }

    /// What this run must replicate before it stops: what it held when the drain started, and what
    /// it has written since. Later events of other servers are left to those servers, since under
    /// load some are always in flight.
    #[doc(hidden)]
    pub fn drain_target(&self) -> Vector {
        let mut target = self.drained.clone();
        target.raise(self.own_log(), self.broadcast.next_seq() - 1);
        target
    }

    /// The cluster membership.
    #[doc(hidden)]
    pub const fn members(&self) -> &Members {
        &self.broadcast.members
    }

    /// The log that this run writes.
    #[doc(hidden)]
    pub fn own_log(&self) -> Log {
        Log::of(self.config.me.origin)
    }

    /// Whether all servers are linked and have announced what they hold.
    #[doc(hidden)]
    pub fn all_peers_announced(&self) -> bool {
        self.broadcast.links_announced() == self.links.len() && self.unreachable().is_empty()
    }

    /// Whether all servers are linked and everything that they claim is durable here, so that there
    /// is nothing to wait for.
    #[doc(hidden)]
    pub fn is_fully_synced(&self) -> bool {
        self.all_peers_announced()
            && self.broadcast.has_all_claimed()
            && self.members().others().all(|server| self.members().links_with(&server.name))
    }

    /// What this server can do now. It may still have [withdrawn](Self::reported_state) from serving clients.
    pub fn state(&self) -> ServerState {
        let is_behind = || self.broadcast.local_lag() > self.config.limits.attach_lag as u64;
        if self.lifecycle != Lifecycle::Serving || self.departure.is_some() {
            ServerState::Stopping
        } else if self.is_starting() || self.is_joining() || is_behind() {
            ServerState::CatchingUp
        } else if self.clock.is_fenced() {
            ServerState::Fenced
        } else if self.refuses_writes().is_some() || self.broadcast.is_own_log_forked() {
            ServerState::ReadOnly
        } else {
            ServerState::Ready
        }
    }

    /// The other servers that respond, or all others if none does.
    #[doc(hidden)]
    pub fn other_servers(&self) -> Vec<ServerAddr> {
        let members = self.members();
        let others: Vec<&ServerAddr> =
            members.serving().filter(|server| server.name != members.me).collect();
        let responsive: Vec<&ServerAddr> = others
            .iter()
            .copied()
            .filter(|server| self.has_responsive_link(&server.name))
            .collect();

        let chosen = if responsive.is_empty() { others } else { responsive };
        chosen.into_iter().cloned().collect()
    }

    /// Whether the server has a link that is not suspect.
    fn has_responsive_link(&self, server_name: &ServerName) -> bool {
        let mut links = self.links.iter().filter(|(_, peer)| peer.slot == *server_name);
        links.any(|(link, _)| matches!(self.health.link(*link), (LinkState::Up, _)))
    }

    /// The names of the servers that should be linked and are not, except newcomers, which have no clients.
    #[doc(hidden)]
    pub fn unreachable(&self) -> Vec<ServerName> {
        let servers = self.members().stages().filter(|(_, stage)| *stage != Stage::Joining);
        let names = servers.map(|(server, _)| &server.name);
        names
            .filter(|name| !self.is_reachable(name) && self.members().links_with(name))
            .cloned()
            .collect()
    }

    /// Whether this server and its linked peers are a quorum.
    #[doc(hidden)]
    pub fn has_quorum(&self) -> bool {
        self.members().is_quorum(|server_name| self.is_reachable(server_name))
    }

    /// Whether the server is this one, or linked.
    #[doc(hidden)]
    pub fn is_reachable(&self, server_name: &ServerName) -> bool {
        *server_name == self.members().me || self.is_linked(server_name)
    }

    pub(crate) fn is_linked(&self, server_name: &ServerName) -> bool {
        self.links.values().any(|peer| peer.slot == *server_name)
    }

    /// Queues an output for the driver.
    #[doc(hidden)]
    pub fn emit(&mut self, output: Output) {
        self.out.push_back(output);
    }

    #[doc(hidden)]
    pub fn log(&mut self, severity: Severity, message: String) {
        self.emit(Output::Log(severity, message));
    }

    #[doc(hidden)]
    pub fn send_control(&mut self, link: LinkId, frame: Frame) {
        let class = Class::Control;
        let frame = Arc::new(frame);
        self.emit(Output::Send { links: vec![link], class, frame, cost: CONTROL_FRAME_COST });
    }

    /// A link's round-trip time, or zero if it is not known yet.
    pub fn round_trip(&self, link: LinkId) -> Duration {
        let (_, rtt_micros) = self.health.link(link);
        Duration::from_micros(rtt_micros)
    }

    /// Tells the broadcast layer a link's state and round trip, so that it can reconsider its feeds.
    #[doc(hidden)]
    pub fn update_link_health(&mut self, now: Now, link: LinkId) {
        let (state, rtt_micros) = self.health.link(link);
        self.broadcast.set_health(link, state, rtt_micros);
        self.broadcast.set_response_time(link, self.health.response_time(link));
        self.broadcast.check_feeds(now);
    }

    /// Checks whether a server may link: it is or becomes the holder of its name, and its version
    /// is new enough. Call this before its connection replaces another one.
    ///
    /// # Errors
    /// The reason, and what its operator should do.
    pub fn admits(&self, peer: &Peer) -> Result<(), String> {
        if self.members().has_sites() && peer.minor < SITES_FROM {
            return Err(format!(
                "{} runs a version of chatty-server without sites; upgrade it",
                peer.slot
            ));
        }

        if self.membership.roster().is_some() {
            self.membership.admits(peer)?;
        } else if let Err(generation) = self.broadcast.admits(peer) {
            return Err(format!(
                "fenced: {} is held by the certificate of generation {generation}, yours is {}. \
                 Wipe this server, or restore it as a new one.",
                peer.slot, peer.generation
            ));
        }
        self.version.admits(peer)
    }

    #[doc(hidden)]
    pub fn assert_invariants(&self) {
        self.broadcast.assert_invariants();
        self.settling.assert_invariants();
        let admitted = |peer: &Peer| self.version.admits(peer).is_ok();
        assert!(
            self.links.values().all(admitted),
            "closing the link to a server whose version is too old"
        );
        assert!(self.out.is_empty(), "the driver drains the outputs");
    }
}
