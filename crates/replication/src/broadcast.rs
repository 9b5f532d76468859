//! Reliable broadcast: every event of every log reaches every connected server, which applies it
//! exactly once. This file has the layer's state, [`Broadcast`], and its entry points. The server's
//! `Node` owns it.
//!
//! A *link* is a connection to another server, the *peer*. An event is *held* once this server has
//! applied it in log order, and *durable* once it is also synced to this server's disk.
//!
//! Events are *pushed*: a server relays each event to its peers when it first receives it (eager
//! reliable broadcast, Cachin, Guerraoui and Rodrigues, algorithm 3.3). A peer that pushes a log to
//! this server is a *feed* of that log. To limit duplicates, the receiver prunes each log's feeds
//! down to the configured number (Plumtree, Leitao et al. 2007, with one tree per origin as in
//! Riak).
//!
//! Events that pushing misses are *pulled*, which is also called *repair*. A server *announces*
//! with `Have` how much of a log is durable. A peer that lacks some of it sends `Want`, and gets
//! the events in `Range` frames. It retries as long as a live peer *claims* the events, which means
//! that the peer has announced or sent them. As a last check (anti-entropy), a server periodically
//! sends a random peer a *digest*, which is a hash of everything on its disk.
//!
//! This layer does no I/O. Its caller passes in frames, timeouts and the results of disk
//! operations, ends each round of inputs (a *tick*) with [`Broadcast::flush`], and executes what
//! [`Broadcast::poll_output`] returns. The layer does not interpret events, except to know the
//! retention cutoffs and which messages have files.
//!
//! An old cluster has thousands of logs, nearly all of which have ended. Work that is done for each
//! event, tick or client must not visit them all.
//!
//! Some tests use *lossy* links, which drop frames silently. The code for them is compiled only for
//! tests and with the `models` feature. A disk can be called lossy too (`DiskHealth::Lossy`), but
//! that is unrelated.
//!
//! The submodules implement the steps:
//!
//! - `log.rs`: the local state of one log
//! - `link.rs`: the state of one link
//! - `claims.rs`: what a linked peer holds
//! - `disk_counts.rs`: what is on a peer's disk
//! - `receive.rs`: applying events in order
//! - `push.rs`: forwarding them
//! - `feeds.rs`: who pushes what to whom
//! - `initial_feeds.rs`: the initial assignment of feeds
//! - `repair.rs`: detecting and requesting missing events
//! - `serve.rs`: answering such requests
//! - `log_ranges.rs`: comparing two disks that have many logs
//! - `cache.rs`: the cache of recent events
//! - `write_queue.rs`: batches on their way to disk
//! - `acks.rs`: what is durable, here and on peers
//! - `data_loss_detection.rs`: detecting disks that lost data
//! - `sites.rs`: links between sites
//! - `members.rs`: what a change of the roster needs from this layer
//! - `files.rs`: which servers hold which files
//!
//! These need the `models` feature, which no released program enables:
//!
//! - `lossy.rs`: announcements over links that lose frames silently
//! - `inspect.rs`: accessors for simulations
//! - `model_checking.rs`: the protocol without a clock, for model checkers

mod acks;
mod claims;
mod disk_counts;
mod feeds;
pub(crate) mod files;
mod link;
mod log;
mod log_ranges;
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

use claims::Claims;
use disk_counts::DiskCounts;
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

/// The maximum number of logs. Every start of a server in the cluster's life adds a log. A peer
/// that announces more is disconnected.
pub const LOGS_MAX: usize = 1 << 20;

/// A digest costs time for each log, so its period is extended once for every this many logs.
const LOGS_PER_DIGEST_PERIOD: usize = 1024;

/// The size in bytes that flow control assumes for a control or presence frame.
const SMALL_FRAME_COST: usize = 64;

/// Counters for benchmarks, and for the tests that limit how much traffic an operation may cause.
/// Released programs count too, because it costs almost nothing and ten `cfg` attributes would
/// clutter the code.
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
    /// How often a link's queue of pushed events was dropped because the link was too slow.
    pub overflows: u64,
}

/// The broadcast layer of one server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Broadcast {
    /// The log that this run writes.
    own: Log,
    /// The ID of this server's disk.
    server: ServerId,
    /// The cluster's servers, and which of them are voters.
    pub(super) members: Members,
    /// How many feeds to keep for each log.
    feeds: Feeds,
    /// Whether a new link pushes every log, or follows the plan in `initial_feeds.rs`.
    start: InitialPush,
    timing: Timing,
    limits: Limits,
    rng: Rng,
    /// The state of every log that this server knows of.
    logs: BTreeMap<Log, LogState>,
    /// The links that are up.
    links: BTreeMap<LinkId, Link>,
    /// For each server name, the log of the latest run that has had a link to this server. The
    /// entry outlasts the link.
    last_runs: BTreeMap<ServerName, Log>,
    /// The logs whose repair timer is armed, because events of them are missing.
    waiting: BTreeSet<Log>,
    /// The logs with missing events that are not requested yet, because too many others are.
    backlog: BTreeSet<Log>,
    /// The logs that are forked.
    forked: BTreeSet<Log>,
    /// The events that are synced to this server's disk.
    durable: Arc<Vector>,
    /// For each other disk, how many events of each log its server has announced.
    disks: BTreeMap<ServerId, DiskCounts>,
    /// The disk that currently has each server name. A name gets a new holder when its disk is
    /// replaced.
    name_holders: BTreeMap<ServerName, NameHolder>,
    /// The health of this server's disk.
    disk_health: DiskHealth,
    /// The disks that hold less than they once announced. They do not count towards a majority.
    rolled_back: BTreeSet<ServerId>,
    /// Which disks hold which uploaded files. It is in this layer because a change of the voters
    /// must wait for files as well as for events.
    #[doc(hidden)]
    pub files: FileLedger,
    /// The retention cutoff of each room. Older messages have expired.
    cutoffs: RetentionCutoffs,
    /// The events to push at the end of this tick.
    pushing: Vec<PendingPush>,
    /// The batch that is being written to disk, and the next one.
    writing: WriteQueue,
    /// The number in the newest [`ReadToken`]. A token identifies a disk read that answers a peer's
    /// `Want`.
    last_read: u64,
    /// The disk reads in progress, each with the link that requested the events.
    reads: BTreeMap<ReadToken, LinkId>,
    /// When to send the next digest to a random link.
    digest_at: Time,
    /// When requested events last arrived over a link that is not a spare. It is only set if the
    /// cluster has sites, which `sites.rs` explains. A *spare* is a link to another site that is
    /// only asked for events once the other links have stopped delivering them.
    repaired_at: Time,
    /// The state for lossy links.
    #[cfg(any(test, feature = "models"))]
    losses: LossyState,
    /// The bytes of events, in all logs, that arrived early and wait for their predecessors.
    buffers_bytes: usize,
    /// The bytes of events in all *tails*. A tail is the cache of a log's newest events.
    tails_bytes: usize,
    /// The timestamps that [`Self::take_received`] will return.
    received: Vec<Hlc>,
    counts: BroadcastStats,
    /// The outputs that [`Self::poll_output`] will return, oldest first.
    out: VecDeque<Output>,
}

impl Broadcast {
    /// Creates the broadcast layer from the state loaded from disk.
    pub fn new(config: &Config, loaded: &LoadedState, seed: u64, now: Now) -> Self {
        let own = Log::of(config.me.origin);
        let mut logs: BTreeMap<_, _> =
            loaded.logs.iter().map(|stored| (stored.log, LogState::new(Some(stored)))).collect();
        logs.entry(own).or_insert_with(|| LogState::new(None));

        let durable: Vector = loaded.logs.iter().map(|stored| (stored.log, stored.upto)).collect();
        let mut disks: BTreeMap<ServerId, DiskCounts> = BTreeMap::new();
        for (server, log, upto) in &loaded.disks {
            let counts = disks.entry(*server).or_insert_with(|| DiskCounts::new(&durable));
            counts.set(*log, *upto, &durable);
        }

        // `slot` is the released word for a server name.
        let name_holders: BTreeMap<ServerName, NameHolder> =
            loaded.slots.iter().map(|holder| (holder.slot.clone(), holder.clone())).collect();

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
            backlog: BTreeSet::new(),
            forked: BTreeSet::new(),
            durable: Arc::new(durable),
            disks,
            name_holders,
            disk_health: loaded.disk_health,
            rolled_back: BTreeSet::new(),
            files: FileLedger::new(&loaded.files),
            cutoffs: RetentionCutoffs::default(),
            pushing: Vec::new(),
            writing: WriteQueue::default(),
            last_read: 0,
            reads: BTreeMap::new(),
            digest_at: now.time + config.timing.digest_period,
            repaired_at: Time::default(),
            #[cfg(any(test, feature = "models"))]
            losses: LossyState::new(config, now),
            buffers_bytes: 0,
            tails_bytes: 0,
            received: Vec::new(),
            counts: BroadcastStats::default(),
            out: VecDeque::new(),
        };

        // This server's disk holds its own server name, just as a peer's disk holds the peer's.
        let this_server = Peer {
            slot: config.me.slot.clone(),
            generation: config.me.generation,
            server: config.me.server,
            origin: config.me.origin,
            standing: loaded.disk_health,
            minor: SERVER_MINOR,
        };
        broadcast.hold_server_name(&this_server);
        broadcast
    }

    /// Appends an event to the server's own log, and returns it with its log and chain value. It is
    /// pushed and written at the end of the tick. The caller must give it the number
    /// [`Self::next_seq`], and a timestamp later than that of the previous event.
    pub fn append(&mut self, event: Event) -> Entry {
        self.append_to(self.own, event)
    }

    /// Like [`Self::append`], for any log that only this run writes, such as the log of an import.
    pub(crate) fn append_to(&mut self, log: Log, event: Event) -> Entry {
        let state = self.logs.entry(log).or_insert_with(|| LogState::new(None));
        assert_eq!(event.seq, state.next, "own events are numbered without holes");

        let entry = Entry { log, chain: event.chain(state.chain), event: Arc::new(event) };
        state.append(entry.clone(), self.limits.tail_events, &mut self.tails_bytes);
        self.trim_caches();
        self.writing.add(entry.clone());

        // The event starts here, so no server has relayed it and it came from no link.
        let hops = 0;
        let from_link = None;
        self.push_later(log, entry.clone(), hops, from_link);
        entry
    }

    /// The sequence number of the next event in the server's own log.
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
        let peer_log_known =
            if self.logs.contains_key(&peer_log) { LogKnown::Before } else { LogKnown::Now };
        self.ensure_log(peer_log);
        self.last_runs.insert(peer.slot.clone(), peer_log);

        // The peer has reported the health of its disk in its `Hello`.
        match peer.standing {
            DiskHealth::Sound => {}
            DiskHealth::Lossy => self.on_peer_reports_damage(&peer),
            DiskHealth::RolledBack => self.on_peer_reports_rollback(&peer),
        }

        let state = self.new_link(peer);
        self.links.insert(link, state);

        // Choose the initial feeds that involve the new link or the peer's log.
        self.plan(link, peer_log_known);

        // If the digests differ, each side answers with its full vector.
        if !self.is_lossy() {
            self.send_digest(link);
        }

        // The peer may not know yet that its own log is forked, which means that it exists in two
        // versions with different events.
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
            claims: Claims::default(),
            unannounced: BTreeSet::new(),
            announce_at: None,
            piggyback_from: Time::from_micros(0),
            ack_at: None,
            early_grafts: BTreeSet::new(),
            lagged: false,
            // A lossy link gets no digest. Marking it as touched makes the next flush announce
            // everything to it instead.
            touched: self.is_lossy(),
            live_queued: 0,
            serving: ServeQueue::default(),
            suspect: false,
            rtt_micros: 0,
            has_announced: false,
            accused: false,
            pending_digest: None,
            pending_ranges: None,
            ask_again_at: None,
            knows_vector: false,
            vector: BTreeMap::new(),
            #[cfg(any(test, feature = "models"))]
            proof: Confirmation::default(),
        }
    }

    /// Handles a lost link. Other links replace it as a feed, and are asked for the events that it
    /// had yet to deliver.
    pub fn link_down(&mut self, now: Now, link: LinkId) {
        let Some(lost) = self.links.remove(&link) else { return };
        self.reads.retain(|_, requester| *requester != link);
        self.unfeed(now, link);

        // The peer may have died after pushing its last events only to this server. Announce its
        // log to the other peers at once, so that they can request what they lack. This is the
        // relay after a crash in lazy reliable broadcast (Cachin et al., algorithm 3.2).
        let peer_log = Log::of(lost.peer.origin);
        if self.durable.upto(peer_log) > 0 {
            for remaining in self.links.values_mut() {
                remaining.unannounced.insert(peer_log);
                remaining.announce_at = Some(now.time);
            }
        }
    }

    /// Handles a frame from a peer. Frames that belong to other layers are ignored.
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
            Frame::Words(batch) => self.on_ephemeral(now, link, &batch),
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
                // Such a report is meant for the log's author, so other logs in it are ignored.
                if logs.contains(&self.own) {
                    self.fork(self.own, link);
                }
                Ok(())
            }
            Frame::RolledBack(lost) => {
                // The peer says that this server's disk has lost events.
                let peer_name = self.links.get(&link).map(|link| link.peer.slot.to_string());
                self.on_rolled_back(&peer_name.unwrap_or_default(), lost);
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
            | Frame::Settle(_)
            | Frame::Settled(_)
            | Frame::Presence(_) => Ok(()),
        }
    }

    /// Adds the cluster time to the next disk write, so that the server's next run can check its
    /// clock. This does not itself cause a write.
    pub const fn save_time(&mut self, time: SavedTime) {
        self.writing.next.time = Some(time);
    }

    /// Makes the time given to [`Self::save_time`] urgent, so that it is written even if there is
    /// nothing else to write.
    pub(crate) const fn write_time(&mut self) {
        self.writing.is_time_due = true;
    }

    /// Ends a tick: pushes the new events, answers peers' requests, announces what has become
    /// durable, and starts a disk write.
    pub fn flush(&mut self, now: Now) {
        // The *carrier* is the one link that carries events to and from another site.
        self.choose_carrier(now.time);
        for pending in std::mem::take(&mut self.pushing) {
            self.push(&pending);
        }

        self.request_backlog(now);
        self.ask_again(now);

        // Continue the responses to all peers' `Want` requests.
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
            link.claims.raise(log, upto, &self.durable);
        }
    }

    /// Updates whether a link's peer is responding, and the round-trip time. Both decide which peer
    /// is asked first for missing events.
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

    /// The events that are synced to this server's disk.
    pub const fn durable(&self) -> &Arc<Vector> {
        &self.durable
    }

    /// The events that this server has applied, whether or not they are on its disk yet.
    pub fn held(&self) -> Vector {
        self.logs.iter().map(|(log, state)| (*log, state.held())).collect()
    }

    /// Takes the timestamps of the peers' events that were applied since the last call, except
    /// imported ones. The caller advances its hybrid logical clock with them.
    pub fn take_received(&mut self) -> Vec<Hlc> {
        std::mem::take(&mut self.received)
    }

    /// Takes the next output that the caller must execute, such as sending a frame or writing a
    /// batch.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.out.pop_front()
    }

    /// The earliest time at which a timer is due, or `None` if none is armed. The caller must then
    /// call [`Self::handle_timeout`], and end the tick.
    pub fn next_deadline(&self) -> Option<Time> {
        let repairs = self.waiting.iter().filter_map(|log| self.repair_deadline(*log));
        let announcements = self
            .links
            .values()
            .flat_map(|link| [link.announce_at, link.ack_at, link.ask_again_at])
            .flatten();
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

    /// Fires the timers for repairs and digests that are due at `now`. Announcements that are due
    /// are sent by the next [`Self::flush`].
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

        // Lossy links use no digests. Instead, peers must prove that announcements have arrived.
        #[cfg(any(test, feature = "models"))]
        if self.is_lossy() {
            self.check_proofs(now);
            return;
        }

        if self.digest_at <= now.time {
            let periods = 1 + self.logs.len() / LOGS_PER_DIGEST_PERIOD;
            self.digest_at = now.time + self.timing.digest_period * periods as u32;
            self.send_digest_to_random_link();
        }
    }

    /// Sends a digest to a random peer. A link to another site may be metered, so if such a link is
    /// drawn, it only rarely gets the digest.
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

        let buffered_bytes: usize = self.logs.values().map(|state| state.buffer_bytes).sum();
        assert_eq!(buffered_bytes, self.buffers_bytes, "all buffered bytes are counted");
        assert!(buffered_bytes <= self.limits.buffers_bytes, "buffers over their bound");

        for (id, link) in &self.links {
            let queued = link.live_queued;
            assert!(queued <= self.limits.live_queue_bytes, "{id:?}: live queue over its bound");
            let will_announce =
                link.unannounced.is_empty() || link.announce_at.or(link.ack_at).is_some();
            assert!(will_announce, "{id:?}: what is durable will be announced");
            link.claims.assert_invariants(&self.durable);
        }
        for counts in self.disks.values() {
            counts.assert_invariants(&self.durable);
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
        // An event that continues the log must have been applied, and so have left the buffer.
        assert!(state.buffer.keys().all(|seq| *seq > state.next), "{log}: buffer is drained");

        let is_armed = state.repair.deadline().is_some();
        assert_eq!(is_armed, self.waiting.contains(&log), "{log}: timers are known");
        assert_eq!(state.forked, self.forked.contains(&log), "{log}: forks are known");
        state.feeding.assert_invariants(self.feeds.max());
    }
}

#[cfg(test)]
mod tests;
