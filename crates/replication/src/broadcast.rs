//! Reliable broadcast: every event of every log reaches every connected server exactly once.
//!
//! Events are *pushed*: a server relays each event to its peers when it first receives it (eager reliable broadcast,
//! Cachin, Guerraoui and Rodrigues, algorithm 3.3). A peer that pushes a log to this server is a *feed* of that log.
//! To limit duplicates, the receiver prunes each log's feeds down to the configured number (Plumtree, Leitao et al.
//! 2007, with one tree per origin as in Riak).
//!
//! Events that pushing misses are *pulled*. A server announces with `Have` how much of a log is on its disk. A peer
//! that lacks some of it sends `Want`, and gets the events in `Range` frames. It retries as long as a live peer
//! *claims* the events, which means that the peer has announced or sent them.
//!
//! This layer does no I/O. Its caller passes in frames, timeouts and the results of disk operations, ends each round
//! of inputs (a *tick*) with [`Broadcast::flush`], and executes what [`Broadcast::poll_output`] returns.
//!
//! - `log.rs`: the local state of one log
//! - `link.rs`: the state of one link, and what the peer holds
//! - `receive.rs`: applying events in order
//! - `push.rs`: forwarding them
//! - `feeds.rs`: who pushes what to whom
//! - `initial_feeds.rs`: the initial assignment of feeds
//! - `repair.rs`: detecting and requesting missing events
//! - `serve.rs`: answering such requests
//! - `cache.rs`: the cache of recent events
//! - `write_queue.rs`: batches on their way to disk
//! - `acks.rs`: what is durable, here and on peers
//! - `data_loss_detection.rs`: detecting disks that lost data
//! - `sites.rs`: links between sites
//! - `members.rs`: what the roster protocol needs
//! - `files.rs`: which servers hold which files
//!
//! These need the `models` feature, which no released program enables:
//!
//! - `lossy.rs`: announcements over links that lose frames silently
//! - `inspect.rs`: accessors for simulations
//! - `model_checking.rs`: the protocol without a clock, for model checkers
//!
//! Of what events mean, this module knows only the retention cutoffs and which messages have files.

mod acks;
mod feeds;
pub(crate) mod files;
mod link;
mod log;
mod members;
#[cfg(any(test, feature = "models"))]
mod lossy;
mod initial_feeds;
mod push;
mod receive;
mod repair;
mod serve;
mod sites;
#[cfg(any(test, feature = "models"))]
mod inspect;
mod data_loss_detection;
mod cache;
#[cfg(any(test, feature = "models"))]
mod model_checking;
mod write_queue;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::types::event::Event;
use chatty_protocol::types::id::{LinkId, Log, ReadToken, ServerId, ServerName};
use chatty_protocol::types::rng::Rng;
use chatty_protocol::types::server::LinkState;
use chatty_protocol::types::time::{Hlc, Now, Time};
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::frame::{Frame, Logs, SERVER_MINOR};

use crate::broadcast::files::FileLedger;
use crate::config::{Config, Feeds, InitialPush, Limits, Members, Timing};
use crate::io::{DiskHealth, Output, Peer};
use crate::store::{Entry, LoadedState, NameHolder, RetentionCutoffs, SavedTime};

use initial_feeds::LogKnown;
use link::Link;
use log::LogState;
#[cfg(any(test, feature = "models"))]
use lossy::{Confirmation, LossyState};
#[cfg(any(test, feature = "models"))]
pub use model_checking::{Redundancy, Restarts, Timer};
use push::PendingPush;
use serve::ServeQueue;
use write_queue::WriteQueue;

/// The maximum number of logs. There is one for every process start in the cluster's life. A peer
/// that announces more is disconnected.
pub const LOGS_MAX: usize = 1 << 20;

/// The size in bytes that flow control assumes for a control or presence frame.
const SMALL_FRAME_COST: usize = 64;

/// Counters for benchmarks and the tests' cost gates. Released programs count too, because it costs
/// almost nothing and ten `cfg` attributes would clutter the code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub struct BroadcastStats {
    /// Copies of events pushed to links.
    pub payload_sends: u64,
    /// Copies of events sent on request.
    pub range_sends: u64,
    /// `Have` and `Vector` frames sent.
    pub have_frames: u64,
    /// `Want` frames sent.
    pub wants: u64,
    /// `Prune` frames sent.
    pub prunes: u64,
    /// Pushed copies of events that were already held.
    pub duplicates: u64,
    /// Live queues dropped because a link was too slow.
    pub overflows: u64,
}

/// The broadcast layer of one server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Broadcast {
    /// The log that this run writes.
    own: Log,
    /// The ID of this server's disk.
    server: ServerId,
    pub(super) members: Members,
    feeds: Feeds,
    /// Whether a new link pushes every log, or follows the plan in `initial_feeds.rs`.
    start: InitialPush,
    timing: Timing,
    limits: Limits,
    rng: Rng,
    logs: BTreeMap<Log, LogState>,
    links: BTreeMap<LinkId, Link>,
    /// The log of each server's last run that was linked to this one.
    last_runs: BTreeMap<ServerName, Log>,
    /// The logs whose repair timer is armed.
    waiting: BTreeSet<Log>,
    /// What is fsynced here, log by log.
    durable: Arc<Vector>,
    /// What other disks hold, as announced by their servers.
    disks: BTreeMap<ServerId, BTreeMap<Log, u64>>,
    /// The newest disk of each server name.
    name_holders: BTreeMap<ServerName, NameHolder>,
    /// The health of this server's disk.
    disk_health: DiskHealth,
    /// Disks that hold less than they announced.
    rolled_back: BTreeSet<ServerId>,
    /// Which disks hold which files. The roster protocol's marks cover files as well as logs.
    #[doc(hidden)]
    pub files: FileLedger,
    /// The retention cutoffs.
    cutoffs: RetentionCutoffs,
    /// The events to push at the end of this tick.
    pushing: Vec<PendingPush>,
    writing: WriteQueue,
    /// The number of the newest [`ReadToken`].
    last_read: u64,
    /// The link that each pending read serves.
    reads: BTreeMap<ReadToken, LinkId>,
    /// When to send the next digest to a random link.
    digest_at: Time,
    /// When requested events last arrived over a link that is not a spare. It is only set if there are sites.
    repaired_at: Time,
    /// The state for lossy links.
    #[cfg(any(test, feature = "models"))]
    losses: LossyState,
    /// The size of the out-of-order events of all logs.
    buffers_bytes: usize,
    /// The size of the cached events of all logs.
    tails_bytes: usize,
    /// The timestamps of events applied since the last `take_received`.
    received: Vec<Hlc>,
    counts: BroadcastStats,
    out: VecDeque<Output>,
}

impl Broadcast {
    /// Creates the broadcast layer from the state loaded from disk.
    pub fn new(config: &Config, loaded: &LoadedState, seed: u64, now: Now) -> Self {
        let own = Log::of(config.me.origin);
        let mut logs: BTreeMap<_, _> =
            loaded.logs.iter().map(|stored| (stored.log, LogState::new(Some(stored)))).collect();
        logs.entry(own).or_insert_with(|| LogState::new(None));

        let mut disks: BTreeMap<ServerId, BTreeMap<Log, u64>> = BTreeMap::new();
        for (server, log, upto) in &loaded.disks {
            disks.entry(*server).or_default().insert(*log, *upto);
        }

        let mut broadcast = Self {
            own,
            server: config.me.server,
            members: config.members(),
            feeds: config.feeds,
            start: config.mesh.start,
            timing: config.timing.clone(),
            limits: config.limits.clone(),
            rng: Rng::new(seed),
            logs,
            links: BTreeMap::new(),
            last_runs: BTreeMap::new(),
            waiting: BTreeSet::new(),
            durable: Arc::new(loaded.logs.iter().map(|stored| (stored.log, stored.upto)).collect()),
            disks,
            name_holders: loaded
                .slots
                .iter()
                .map(|holder| (holder.slot.clone(), holder.clone()))
                .collect(),
            disk_health: loaded.disk_health,
            rolled_back: BTreeSet::new(),
            files: FileLedger::new(&loaded.files),
            cutoffs: RetentionCutoffs::default(),
            pushing: Vec::new(),
            writing: WriteQueue::default(),
            last_read: 0,
            reads: BTreeMap::new(),
            digest_at: now.time,
            repaired_at: Time::default(),
            #[cfg(any(test, feature = "models"))]
            losses: LossyState::new(config, now),
            buffers_bytes: 0,
            tails_bytes: 0,
            received: Vec::new(),
            counts: BroadcastStats::default(),
            out: VecDeque::new(),
        };

        broadcast.digest_at = now.time + broadcast.timing.digest_period;
        broadcast.hold_server_name(&Peer {
            slot: config.me.slot.clone(),
            generation: config.me.generation,
            server: config.me.server,
            origin: config.me.origin,
            standing: loaded.disk_health,
            minor: SERVER_MINOR,
        });
        broadcast
    }

    /// Appends an event to the server's own log. It is pushed and written at the end of the tick.
    /// The caller assigns strictly increasing timestamps.
    pub fn append(&mut self, event: Event) -> Entry {
        self.append_to(self.own, event)
    }

    /// Like [`Self::append`], for any log that only this run writes.
    pub(crate) fn append_to(&mut self, log: Log, event: Event) -> Entry {
        let state = self.logs.entry(log).or_insert_with(|| LogState::new(None));
        assert_eq!(event.seq, state.next, "own events are numbered without holes");

        let entry = Entry { log, chain: event.chain(state.chain), event: Arc::new(event) };
        state.append(entry.clone(), self.limits.tail_events, &mut self.tails_bytes);
        self.trim_caches();
        self.writing.add(entry.clone());
        self.push_later(log, entry.clone(), 0, None);
        entry
    }

    /// The number the next own event gets.
    pub fn next_seq(&self) -> u64 {
        self.logs.get(&self.own).map_or(1, |state| state.next)
    }

    /// Whether links lose frames silently. Those of released programs do not.
    const fn is_lossy(&self) -> bool {
        #[cfg(any(test, feature = "models"))]
        {
            self.losses.expected
        }
        #[cfg(not(any(test, feature = "models")))]
        {
            false
        }
    }

    /// Whether so much is waiting for the disk that nothing more should be accepted.
    pub const fn is_full(&self) -> bool {
        self.writing.bytes >= self.limits.unsaved_bytes
    }

    /// Handles a new link: starts pushing to it and exchanges what both sides hold.
    pub fn link_up(&mut self, peer: Peer, link: LinkId) {
        self.hold_server_name(&peer);
        let peer_log = Log::of(peer.origin);
        let known =
            if self.logs.contains_key(&peer_log) { LogKnown::Before } else { LogKnown::Now };
        self.ensure_log(peer_log);

        match peer.standing {
            DiskHealth::Sound => {}
            DiskHealth::Lossy => self.on_peer_reports_damage(&peer),
            DiskHealth::RolledBack => self.on_peer_reports_rollback(&peer),
        }

        let state = self.new_link(peer);
        self.links.insert(link, state);
        self.plan(link, known);
        if !self.is_lossy() {
            self.send_digest(link);
        }

        // The peer may not know yet that its own log is forked.
        if self.is_forked(peer_log) {
            self.send_control(link, Frame::Forked(Logs { logs: vec![peer_log] }));
        }
    }

    /// The state of a link over which nothing has been exchanged yet.
    fn new_link(&self, peer: Peer) -> Link {
        Link {
            kind: self.members.link_kind(&peer.slot),
            is_carrier: false,
            response_time: Duration::ZERO,
            busy_until: Time::default(),
            peer,
            has: BTreeMap::new(),
            unannounced: BTreeSet::new(),
            announce_at: None,
            piggyback_from: Time::from_micros(0),
            ack_at: None,
            early_grafts: BTreeSet::new(),
            lagged: false,
            // A lossy link gets no digest. This makes the next flush announce everything to it instead.
            touched: self.is_lossy(),
            live_queued: 0,
            serving: ServeQueue::default(),
            suspect: false,
            rtt_micros: 0,
            has_announced: false,
            accused: false,
            pending_digest: None,
            vector: BTreeMap::new(),
            #[cfg(any(test, feature = "models"))]
            proof: Confirmation::default(),
        }
    }

    /// Handles a lost link: replaces it as a feed, and sends the requests that it had not answered elsewhere.
    pub fn link_down(&mut self, now: Now, link: LinkId) {
        let Some(lost) = self.links.remove(&link) else { return };
        self.reads.retain(|_, requester| *requester != link);
        self.unfeed(now, link);

        // The crash relay of lazy reliable broadcast (algorithm 3.2): immediately announce to the
        // others what the dead server may have pushed only to us.
        let log = Log::of(lost.peer.origin);
        if self.durable.upto(log) > 0 {
            for remaining in self.links.values_mut() {
                remaining.unannounced.insert(log);
                remaining.announce_at = Some(now.time);
            }
        }
    }

    /// Handles a broadcast frame.
    ///
    /// # Errors
    /// A description of the peer's protocol violation. The peer must be disconnected.
    pub fn frame(&mut self, now: Now, link: LinkId, frame: Frame) -> Result<(), String> {
        if !self.links.contains_key(&link) {
            return Ok(()); // The frame was in flight when the link went down.
        }

        #[cfg(any(test, feature = "models"))]
        if self.is_lossy() {
            return self.take_lossy(now, link, frame);
        }
        self.take_frame(now, link, frame)
    }

    /// Passes a frame to its handler.
    fn take_frame(&mut self, now: Now, link: LinkId, frame: Frame) -> Result<(), String> {
        match frame {
            Frame::Events(events) => self.on_events(now, link, events),
            Frame::Range(range) => self.on_range(now, link, range),
            Frame::Have(haves) => {
                self.on_haves(now, link, &haves.haves, repair::Announcement::Incremental)
            }
            Frame::Vector(haves) => {
                self.on_haves(now, link, &haves.haves, repair::Announcement::Full)
            }
            Frame::Digest(digest) => {
                self.on_digest(link, digest.hash);
                Ok(())
            }
            Frame::Want(want) => self.on_want(link, want),
            Frame::Prune(Logs { logs }) => {
                self.on_prune(link, &logs);
                Ok(())
            }
            Frame::Lagging(_) => {
                self.on_lagging(link);
                Ok(())
            }
            Frame::Forked(Logs { logs }) => {
                if logs.contains(&self.own) {
                    self.fork(self.own, link);
                }
                Ok(())
            }
            Frame::RolledBack(lost) => {
                let server_name = self.links.get(&link).map(|link| link.peer.slot.to_string());
                self.on_rolled_back(&server_name.unwrap_or_default(), lost);
                Ok(())
            }
            Frame::Carrier(is_carrier) => {
                self.set_carrier(now.time, link, is_carrier);
                Ok(())
            }
            // These belong to other layers.
            Frame::Hello(_)
            | Frame::Ping(_)
            | Frame::OffsetPong(_)
            | Frame::FileRanges(_)
            | Frame::KnownFileRanges(_)
            | Frame::Pong(_)
            | Frame::TimePong(_)
            | Frame::Roster(_)
            | Frame::Mark(_)
            | Frame::Vote(_)
            | Frame::Files(_)
            | Frame::Leaving(_)
            | Frame::Load(_)
            | Frame::Words(_)
            | Frame::Settle(_)
            | Frame::Settled(_)
            | Frame::Presence(_) => Ok(()),
        }
    }

    /// Makes the next write also save this time.
    pub const fn save_time(&mut self, time: SavedTime) {
        self.writing.next.time = Some(time);
    }

    /// Writes the time of [`Self::save_time`] even if there is nothing else to write.
    pub(crate) const fn write_time(&mut self) {
        self.writing.is_time_due = true;
    }

    /// Ends a tick: pushes applied events, announces durable ones and starts a write.
    pub fn flush(&mut self, now: Now) {
        self.choose_carrier(now.time);
        for pending in std::mem::take(&mut self.pushing) {
            self.push(&pending);
        }
        self.pump_all();

        #[cfg(any(test, feature = "models"))]
        if self.is_lossy() {
            self.announce_lossy(now); // This leaves nothing for `announce` to send.
        }
        self.announce(now);

        self.start_write(now);
    }

    /// Records that a peer holds a log at least as far as event `upto`.
    fn link_has(&mut self, link: LinkId, log: Log, upto: u64) {
        if let Some(link) = self.links.get_mut(&link) {
            link.raise_has(log, upto);
        }
    }

    /// Updates a link's health and round-trip time.
    pub fn set_health(&mut self, link: LinkId, state: LinkState, rtt_micros: u64) {
        if let Some(link) = self.links.get_mut(&link) {
            link.suspect = state != LinkState::Up;
            link.rtt_micros = rtt_micros;
        }
    }

    /// Updates how long a response on a link may take.
    #[doc(hidden)]
    pub fn set_response_time(&mut self, link: LinkId, time: Duration) {
        if let Some(link) = self.links.get_mut(&link) {
            link.response_time = time;
        }
    }

    /// What is fsynced here.
    pub const fn durable(&self) -> &Arc<Vector> {
        &self.durable
    }

    /// What is held here, fsynced or not.
    pub fn held(&self) -> Vector {
        self.logs.iter().map(|(log, state)| (*log, state.held())).collect()
    }

    /// The timestamps of remote events applied since the last call.
    pub fn take_received(&mut self) -> Vec<Hlc> {
        std::mem::take(&mut self.received)
    }

    /// Returns the next output for the driver.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.out.pop_front()
    }

    /// When [`Self::handle_timeout`] has something to do.
    pub fn next_deadline(&self) -> Option<Time> {
        let repairs = self.waiting.iter().filter_map(|log| self.repair_deadline(*log));
        let announcements =
            self.links.values().flat_map(|link| [link.announce_at, link.ack_at]).flatten();
        let sends_digests = !self.is_lossy() && !self.links.is_empty();
        let digest = sends_digests.then_some(self.digest_at);

        let deadlines = repairs.chain(announcements).chain(digest);
        #[cfg(any(test, feature = "models"))]
        let deadlines = deadlines.chain(self.lossy_deadline());
        deadlines.min()
    }

    /// When a log's repair timer fires, if it is armed.
    fn repair_deadline(&self, log: Log) -> Option<Time> {
        self.logs.get(&log)?.repair.deadline()
    }

    /// Fires every timer due at `now`. `Have`s that are due travel at the next flush.
    pub fn handle_timeout(&mut self, now: Now) {
        let due: Vec<Log> = self
            .waiting
            .iter()
            .copied()
            .filter(|log| self.repair_deadline(*log).is_some_and(|at| at <= now.time))
            .collect();
        for log in due {
            self.repair(now, log);
        }

        #[cfg(any(test, feature = "models"))]
        if self.is_lossy() {
            self.check_proofs(now);
            return;
        }

        if self.digest_at <= now.time {
            self.digest_at = now.time + self.timing.digest_period;
            self.send_digest_to_random_link();
        }
    }

    /// Starts a round of anti-entropy. A link to another site may be metered, so it skips most of its turns.
    fn send_digest_to_random_link(&mut self) {
        let index = self.rng.below(self.links.len() as u64) as usize;
        let Some(link) = self.links.keys().nth(index).copied() else { return };

        if !self.is_remote(link) || self.rng.below(sites::DIGEST_ONE_IN) == 0 {
            self.send_digest(link);
        }
    }

    /// Panics if an invariant is violated. The simulator calls this after every step.
    pub fn assert_invariants(&self) {
        for (log, state) in &self.logs {
            self.assert_log_invariants(*log, state);
        }
        self.assert_caches();

        let buffers: usize = self.logs.values().map(|state| state.buffer_bytes).sum();
        assert_eq!(buffers, self.buffers_bytes, "all buffered bytes are counted");
        assert!(buffers <= self.limits.buffers_bytes, "buffers over their bound");

        for (id, link) in &self.links {
            let queued = link.live_queued;
            assert!(queued <= self.limits.live_queue_bytes, "{id:?}: live queue over its bound");
            let is_announced =
                link.unannounced.is_empty() || link.announce_at.or(link.ack_at).is_some();
            assert!(is_announced, "{id:?}: what is durable will be announced");
        }
        self.writing.assert_invariants();
    }

    fn assert_log_invariants(&self, log: Log, state: &LogState) {
        assert!(state.durable <= state.held(), "{log}: durable beyond what is held");
        assert_eq!(self.durable.upto(log), state.durable, "{log}: two ideas of durable");

        if let Some(last) = state.tail.back() {
            assert_eq!(last.event.seq, state.held(), "{log}: the tail ends at the last event");
            assert_eq!(last.chain, state.chain, "{log}: the tail ends at the chain");
        }
        assert!(state.tail.len() <= self.limits.tail_events, "{log}: tail over its bound");

        let bytes: usize = state.buffer.values().map(|(event, _)| event.cost()).sum();
        assert_eq!(bytes, state.buffer_bytes, "{log}: buffered bytes are counted");
        assert!(bytes <= self.limits.buffer_bytes, "{log}: buffer over its bound");
        assert!(state.buffer.keys().all(|seq| *seq > state.next), "{log}: buffer is drained");

        let is_armed = state.repair.deadline().is_some();
        assert_eq!(is_armed, self.waiting.contains(&log), "{log}: timers are known");
        state.feeding.assert_invariants(self.feeds.max());
    }
}

#[cfg(test)]
mod tests;
