//! The state machine of one server.
//!
//! A [`Replica`] has two halves, and routes inputs between them. The *node* ([`crate::node`])
//! replicates the logs over *links*, which are the connections to other servers, its *peers*. The
//! *chat* ([`crate::chat`]) interprets the events and serves the clients. The submodules add the
//! methods that services such as email, imports and monitoring call.
//!
//! A *driver*, which is the runtime or the simulator, runs the replica in *ticks*. In each tick it:
//!
//! 1. calls [`Replica::handle`] for each input, and [`Replica::handle_timeout`] if
//!    [`Replica::next_deadline`] is reached;
//! 2. calls [`Replica::flush`] once;
//! 3. calls [`Replica::poll_output`] until it returns `None`. Everything that the server sends,
//!    writes or delivers is an [`Output`].
//!
//! The [`Now`] that the driver passes has the host's clocks. The replica converts it to cluster
//! time for the node and the chat, usually with `Node::tick`.

#[cfg(any(test, feature = "models"))]
mod inspect;
mod api;
mod app_directory;
mod apps;
mod audit;
mod calls;
mod change_ids;
mod checkpoint;
mod email;
mod erasure;
mod export;
mod files;
mod import_log;
mod import_registers;
mod keys;
mod monitoring;
mod previews;
mod provider;
mod push;
mod reader;
mod room_import;
mod settings;
mod sites;
mod webhooks;

use std::sync::Arc;

use chatty_protocol::features::account::reset::ResetLink;

use crate::chat::Chat;
use crate::chat::features::SINCE;
use crate::chat::features::admin::{chat_name, cluster_settings, health};
use crate::chat::features::invite::LinkPreview;
use crate::chat::history::positions;
use crate::chat::servers::handover;
use crate::chat::sessions::auth::reset::operator_link;
use crate::chat::sessions::gateway::GatewayContext;
use crate::chat::sessions::messages::salts::Salts;
use crate::config::{Config, Members};
use crate::io::{Input, Output, Peer, Severity};
use crate::node::Node;
use crate::node::broadcast::Broadcast;
use crate::node::health::HealthAction;
use crate::node::membership::{Greeting, Membership, Progress, RosterChange};
use crate::node::settings::{PeerSettings, Settings};
use crate::store::{Committed, LoadedState, Rows};
use crate::types::id::{LinkId, PersistToken, ReadToken, ServerName};
use crate::types::rng::Rng;
use crate::types::roster::StoredRoster;
use crate::types::secret::Secret;
use crate::types::time::{Now, Time};
use crate::types::vector::Vector;
use crate::wire::frame::{EPHEMERAL_BATCH_MAX, EphemeralBatch, Frame};
use crate::wire::session::ServerState;

pub use app_directory::{AppDirectory, ListedRoom, UserChange};
pub use apps::RoomMilestones;
pub use checkpoint::Checkpoint;
pub use import_log::ImportBlocked;
pub use import_registers::{ImportedState, StateOutcome};
pub use reader::{ChatRoles, ReaderView, VisibleRoom};
pub use webhooks::WebhookNames;

/// The state machine of one server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Replica {
    pub(crate) node: Node,
    pub(crate) chat: Chat,
}

/// The progress of a drain, in which a server prepares to stop: it moves its clients away, and
/// waits until its peers have its data. See [`Input::Drain`].
///
/// The *required* events are those that the server had when the drain began, and those that it has
/// written since.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct DrainStatus {
    /// Clients still attached.
    pub sessions: usize,
    /// Linked servers whose disks still lack required events, and how many.
    pub missing: Vec<(ServerName, u64)>,
    /// How many required events are not on a majority of the voters' disks.
    pub not_replicated: u64,
    /// Linked servers that still lack required files, and how many.
    pub missing_files: Vec<(ServerName, u64)>,
    /// How many files that were uploaded to this run are not on a majority of the voters' disks.
    pub files_not_replicated: u64,
    /// Configured servers that are not linked. They are waited for only as part of a majority.
    pub unreachable: Vec<ServerName>,
}

impl DrainStatus {
    /// Whether the server can stop without affecting clients or durability.
    pub fn is_done(&self) -> bool {
        let has_files_left = !self.missing_files.is_empty() || self.files_not_replicated > 0;
        self.sessions == 0 && self.missing.is_empty() && self.not_replicated == 0 && !has_files_left
    }
}

impl Replica {
    /// Starts a new run from the state on disk. `seed` is the only source of randomness.
    pub fn new(config: Config, loaded: &LoadedState, seed: u64, now: Now) -> Self {
        // `SINCE` tells the node which version of the server each feature needs.
        let mut node = Node::new(config, loaded, SINCE, Rng::new(seed), now);
        let mut chat = Chat::new(&node, loaded, node.cluster_time(now));
        cluster_settings::apply(&mut chat, &mut node);
        Self { node, chat }
    }

    /// Sets the secret from which the random bytes in messages are derived. Those bytes keep an
    /// erased message from being guessed by its hash, so unlike the seed, this secret must not be
    /// logged.
    #[must_use]
    pub const fn with_salt_key(mut self, key: [u8; 32]) -> Self {
        self.chat.salts = Salts::new(key);
        self
    }

    /// Handles an input.
    pub fn handle(&mut self, now: Now, input: Input) {
        self.check_for_stall(now.time);
        let now = self.node.tick(now);
        self.forget_closed_links(now);

        let Self { node, chat } = self;
        match input {
            Input::LinkUp(link, peer) => self.on_link_up(now, link, &peer),
            Input::LinkDown(link) => self.on_link_down(now, link),
            Input::Frame(link, frame) => self.on_frame(now, link, frame),
            // The kernel reports that the peer's port is closed.
            Input::Hint(link) => node.health.hint(now, link),
            Input::Wrote(link, class, bytes) => node.broadcast.wrote(link, class, bytes),
            Input::SessionUp(session) => chat.on_session_up(node, now, session),
            Input::ClientSource(session, source) => chat.on_connected(node, session, source),
            Input::ClusterUrls(base_urls) => chat.public_urls = base_urls,
            Input::WebAddresses(addresses) => chat.listeners.configure_web(addresses),
            Input::TcpAddresses(addresses) => {
                let own_name = &node.config.me.slot;
                chat.listeners.set(own_name, addresses);
            }
            Input::Request(session, request) => chat.on_request(node, now, session, request),
            Input::SessionDown(session) => chat.on_session_down(node, now, session),
            // Bytes have left a client's send queue. This has nothing to do with `Input::Drain`.
            Input::Drained(session, bytes) => chat.on_drained(node, session, bytes),
            Input::Persisted(token, committed) => self.on_persisted(now, token, &committed),
            Input::PersistFailed(_, reason) => {
                // Clients whose writes are on no disk yet should resend them elsewhere.
                let has_just_failed = node.persist_failed(&reason);
                if has_just_failed && !node.links.is_empty() {
                    chat.drain_clients(node);
                }
            }
            Input::DiskSpace(space) => {
                // Move clients to servers with space. Replication to this server continues.
                let has_just_filled = node.set_disk_space(space);
                if has_just_filled && !node.links.is_empty() {
                    chat.drain_clients(node);
                }
            }
            Input::Recovered(events) => node.rewrite_recovered(now, &events),
            Input::ReadDone(token, rows) => self.on_read_done(now, token, rows),
            Input::PasswordDone(token, done) => chat.password_done(node, now, token, done),
            Input::Drain => {
                let has_started_draining = node.drain();
                if has_started_draining {
                    chat.broadcast_load(node);
                    chat.drain_clients(node);
                }
            }
            Input::Resume => {
                let has_resumed = node.resume();
                if has_resumed {
                    chat.broadcast_load(node);
                }
            }
            Input::Stop => {
                node.stop();
                chat.drain_clients(node);
                node.announce_leaving();
            }
            Input::Certificate(begins_ms, ends_ms) => node.certified(begins_ms, ends_ms),
        }
        self.node.check_clock(now);
    }

    /// Fires the timers that are due.
    pub fn handle_timeout(&mut self, now: Now) {
        self.check_for_stall(now.time);
        let now = self.node.tick(now);
        for action in self.node.health.due(now) {
            match action {
                HealthAction::Ping(link) => {
                    self.node.ping(now, link);
                    self.chat.send_load(&mut self.node, link);
                }
                HealthAction::Suspect(link) => self.node.update_link_health(now, link),
                HealthAction::Close(link) => {
                    self.node.emit(Output::Close(link, "silent for too long".into()));
                    self.on_link_down(now, link);
                }
            }
        }

        self.node.broadcast.handle_timeout(now);
        self.chat.presence.expire(now, self.node.config.timing.grace);
        self.node.check_progress(now);
        self.chat.handle_timeout(&mut self.node, now);
    }

    /// Ends a tick: turns accumulated work into frames, a disk write and deliveries.
    pub fn flush(&mut self, now: Now) {
        self.check_for_stall(now.time);
        let now = self.node.cluster_time(now);
        self.forget_closed_links(now);

        // Some responses wait until their event is settled, which means that this server knows of
        // any competing event on its peers. `release` sends them and handles the requests queued
        // behind them, whose events may settle in turn.
        let Self { node, chat } = self;
        while node.poll_settled(now) {
            chat.release(node, now);
        }

        // Acknowledge the messages that are safe now, and accept those held back by overload.
        chat.check_acks(node, now);
        chat.resume_senders(node, now);

        // Move clients if the list of servers has changed, and disconnect those that don't read.
        handover::advance(chat, node, now.time);
        chat.shed_slow_clients(node);
        health::notify_administrators(chat);

        // Gateway sessions can change who is online, so they run before presence is sent.
        GatewayContext::new(chat, node, now).poll();
        chat.collect_presence_changes(now);
        let links_in_site: Vec<LinkId> = node.local_links().map(|(link, _)| *link).collect();
        send_presence_changes(chat, node, &links_in_site);

        // Store the buffered read markers and gateway clients' positions that are due.
        chat.write_marks(node, now);
        positions::write_due(chat, node, now);

        // Update the state of audio and video calls.
        crate::chat::calls::flush(chat, node, now);

        // Ephemeral events, such as typing, are never stored. Other sites get them in batches, and
        // this site at once. A barrier is a peer's request to confirm that this server has caught
        // up with it, and the confirmation must follow those events.
        chat.site_batch.flush(node, now.time, &chat.ephemeral_outbox);
        chat.broadcast_ephemeral(node, &links_in_site);
        GatewayContext::new(chat, node, now).confirm_barriers();

        node.flush(now);
    }

    /// The changes that other servers may have acknowledged to their clients, but that are not on
    /// this server's disk yet. A caller can wait until [`Self::durable`] covers them.
    ///
    /// The result is empty unless this server is ready, because otherwise its disk may be full or
    /// far behind, and the wait could be long.
    #[doc(hidden)]
    pub fn unapplied_changes(&self) -> Vector {
        match self.node.reported_state() {
            ServerState::Ready => self.node.confirmed_unapplied().clone(),
            _ => Vector::new(),
        }
    }

    /// Returns the next output for the driver.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.node.poll_output()
    }

    /// When [`Self::handle_timeout`] has something to do.
    pub fn next_deadline(&self) -> Option<Time> {
        let chat_deadline = self.chat.next_deadline(self.node.config.timing.grace);
        self.node.next_deadline().into_iter().chain(chat_deadline).min()
    }

    /// Checks whether a peer may link: it is or becomes the holder of its server name, and its
    /// version is new enough. Call this before the peer's new connection replaces an existing one.
    ///
    /// # Errors
    /// Why the peer may not link, and what its operator should do.
    pub fn admits(&self, peer: &Peer) -> Result<(), String> {
        self.node.admits(peer)
    }

    /// Reads what a peer says about the roster in its `Hello`, the first frame on a link, and then
    /// checks the peer as [`Self::admits`] does. Call this for every `Hello`, since it is how
    /// servers that were away learn of changes to the roster.
    ///
    /// # Errors
    /// Why the peer may not link, and what its operator should do.
    pub fn greet(&mut self, now: Now, peer: &Peer, greeting: &Greeting) -> Result<(), String> {
        let node = &mut self.node;
        node.membership.greet(&mut node.broadcast, now.time, peer, greeting)?;
        node.admits(peer)
    }

    /// Records another server's settings, such as its retention. They come from its `Hello`, or
    /// from what an earlier run of this server saved.
    pub fn set_peer_settings(&mut self, server: ServerName, settings: Settings) {
        self.node.settings.peers.insert(server, settings);
    }

    /// The settings that the other servers last announced.
    pub const fn peer_settings(&self) -> &PeerSettings {
        &self.node.settings.peers
    }

    /// Takes the next step towards a change of the roster. Call it repeatedly, until the result
    /// says that the change is done or refused.
    pub fn change_roster(&mut self, now: Now, change: &RosterChange) -> Progress {
        // A server can be assigned to a site only if all servers are new enough to know sites.
        if let RosterChange::SetSite(_, Some(_)) = change
            && let Err(reason) = self.check_sites_supported()
        {
            return Progress::Refused(reason);
        }

        // The roster protocol gets the wall time by which join links expire.
        let time = self.node.tick(now).time;
        let now = Now { time, wall_ms: self.time_ms(now) };
        self.node.membership.request(&mut self.node.broadcast, now, change)
    }

    /// Gives a server that has only a fixed list of servers in its configuration its first roster,
    /// with the same voters. Does nothing if there already is a roster. The adoption is complete
    /// once [`Membership::saved`] returns the roster.
    pub fn adopt(&mut self, now: Now, state: StoredRoster) {
        self.node.membership.adopt(&mut self.node.broadcast, now.time, state);
    }

    /// Whether this server is leaving the cluster, but its disk keeps it from finishing.
    pub fn is_departure_stuck(&self) -> bool {
        self.node.is_departure_stuck()
    }

    /// Read access to the roster protocol.
    pub const fn membership(&self) -> &Membership {
        &self.node.membership
    }

    /// The servers that are currently in the cluster.
    pub const fn members(&self) -> &Members {
        self.node.members()
    }

    /// Tells the chat if this server has not run for long although a timer was due. This has to
    /// come before anything that moves the timers.
    fn check_for_stall(&mut self, now: Time) {
        let Some(last_run) = self.chat.alert_posts.stalls.record_run(now) else { return };
        let Some(deadline) = self.next_deadline() else { return };
        self.chat.alert_posts.stalls.on_long_gap(&mut self.node, now, deadline.max(last_run));
    }

    fn on_link_up(&mut self, now: Now, link: LinkId, peer: &Peer) {
        let Self { node, chat } = self;
        let is_accepted = node.link_up(now, link, peer);
        if !is_accepted {
            return;
        }

        let peer_name = &peer.slot;
        chat.presence.link_up(peer_name, peer.origin);
        chat.servers_changed();

        // The peer's configuration may have changed. It announces its listeners next.
        chat.listeners.set(peer_name, Vec::new());

        // Tell the peer everything that is not in the logs, such as who is online here.
        for update in chat.presence.full_state() {
            node.broadcast.send_presence(vec![link], Frame::Presence(update));
        }
        chat.send_ephemeral_state(node, link);
        GatewayContext::new(chat, node, now).on_link_up(link, peer.origin);
    }

    fn on_link_down(&mut self, now: Now, link: LinkId) {
        if let Some(peer) = self.node.link_down(now, link) {
            self.forget_link(now, link, &peer);
        }
    }

    /// Tells the chat about the links that the node has closed by itself. This runs before anything
    /// else, because such a peer may reconnect in the same tick.
    fn forget_closed_links(&mut self, now: Now) {
        for (link, peer) in self.node.take_cut_off() {
            self.forget_link(now, link, &peer);
        }
    }

    /// Updates the parts of the chat that depend on a link that is down, such as the presence of
    /// the peer's users.
    fn forget_link(&mut self, now: Now, link: LinkId, peer: &Peer) {
        self.chat.balance.link_down(link);
        self.chat.calls.link_down(link);
        self.chat.alert_posts.stalls.on_link_down(link);
        self.chat.problems.forget(&peer.slot);
        self.chat.presence.link_down(now, &peer.slot);
        GatewayContext::new(&mut self.chat, &mut self.node, now).on_link_down(peer.origin);
        self.chat.servers_changed();
    }

    /// Passes presence, load and ephemeral events to the chat, and all other frames to the node.
    fn on_frame(&mut self, now: Now, link: LinkId, frame: Frame) {
        let Some(server_name) = self.node.record_traffic(now, link) else { return };
        match frame {
            Frame::Presence(update) => self.chat.presence.apply_remote(&server_name, update),
            Frame::Load(load) => self.chat.balance.record_load(link, load),
            Frame::Words(batch) if !Broadcast::handles(&batch) => {
                let EphemeralBatch { words: events } = batch;
                for event in events.into_iter().take(EPHEMERAL_BATCH_MAX) {
                    self.chat.on_ephemeral(&mut self.node, now, &server_name, event);
                }
            }
            frame => {
                if matches!(frame, Frame::Leaving(_)) {
                    GatewayContext::new(&mut self.chat, &mut self.node, now).on_leaving(link);
                }
                if let Err(error) = self.node.frame(now, link, frame) {
                    let message = format!("closed the link to {server_name}: it sent {error}");
                    self.node.log(Severity::Warn, message);
                    self.node.emit(Output::Close(link, error));
                    self.on_link_down(now, link);
                }
            }
        }
        self.node.check_progress(now);
    }

    /// Handles the completion of the disk write with this token. `committed` is what the write
    /// changed.
    fn on_persisted(&mut self, now: Now, token: PersistToken, committed: &Committed) {
        let Self { node, chat } = self;
        let Some(batch) = node.persisted(now, token) else { return };

        // Update the record of uploaded files, and let the chat apply and deliver the events.
        let own_log = node.own_log();
        let own_durable_seq = node.broadcast.durable().upto(own_log);
        node.broadcast.files.committed(&committed.files, own_durable_seq);
        for message in batch.entries.iter().filter_map(|entry| entry.event.noted_as_whole()) {
            node.broadcast.files.set_noted(&message, true);
        }
        chat.persisted(node, now, &batch, committed);

        // A server that is catching up may be ready now.
        node.catch_up.saved(&batch, own_log);
        node.check_progress(now);

        // Send the responses that were waiting for the disk.
        chat.release(node, now);
    }

    fn on_read_done(&mut self, now: Now, token: ReadToken, rows: Rows) {
        // The broadcast layer's reads have even tokens, and all others odd ones.
        if token.0.is_multiple_of(2) {
            self.node.broadcast.read_done(token, rows);
        } else {
            self.chat.read_done(&mut self.node, now, token, rows);
        }
    }

    /// A link's round-trip time, or zero if it is not known yet.
    pub fn round_trip(&self, link: LinkId) -> std::time::Duration {
        self.node.round_trip(link)
    }

    /// The state that this server reports to clients, peers and operators, such as ready or
    /// catching up.
    pub fn state(&self) -> ServerState {
        self.node.reported_state()
    }

    /// Whether this server sends its clients away, because it is much slower than the others. Its
    /// [state](Self::state) is then catching up.
    pub const fn is_withdrawn(&self) -> bool {
        self.node.is_withdrawn()
    }

    /// Whether this server has had no working majority for some seconds. It goes on serving.
    pub const fn is_cut_off(&self) -> bool {
        self.node.is_cut_off()
    }

    /// Whether this server refuses writes that another server of its site would accept.
    pub fn should_divert_writes(&self) -> bool {
        self.node.should_divert_writes()
    }

    /// Whether this server stores writes, while none of the peers that could take over does.
    #[doc(hidden)]
    pub fn is_only_writer(&self) -> bool {
        self.node.is_only_writer()
    }

    /// What a drain still waits for. This only reports: [`Input::Drain`] starts the drain. A peer
    /// counts as having an event only once it has confirmed that, not once the event was sent to
    /// it.
    pub fn drain(&self) -> DrainStatus {
        let node = &self.node;
        let required = node.drain_target();

        let mut missing = Vec::new();
        // These are all links, except those to servers at other sites that may be away.
        for (_, peer) in node.relied_links() {
            let missing_count = node.broadcast.missing_on(&peer.slot, &required);
            if missing_count > 0 {
                missing.push((peer.slot.clone(), missing_count));
            }
        }

        DrainStatus {
            sessions: self.chat.sessions.attached(),
            missing,
            not_replicated: node.broadcast.missing_on_quorum(&required),
            missing_files: node.undrained_files(),
            files_not_replicated: node.unreplicated_uploads().count() as u64,
            unreachable: node.unreachable(),
        }
    }

    /// Whether any feature has written a change. Servers of the first release cannot read those.
    pub const fn uses_changes(&self) -> bool {
        self.node.uses_changes()
    }

    /// The events that are synced to this server's disk.
    pub const fn durable(&self) -> &Arc<Vector> {
        self.node.broadcast.durable()
    }

    /// Read access to the broadcast layer.
    pub const fn broadcast(&self) -> &Broadcast {
        &self.node.broadcast
    }

    /// The name of the cluster's owner.
    pub fn owner(&self) -> Option<String> {
        self.chat.owner()
    }

    /// The address that links for browsers use, if any server has a web app.
    pub fn web_address(&self) -> Option<&str> {
        self.chat.listeners.main_web_address()
    }

    /// The chat's name, if it has one.
    pub fn chat_name(&self) -> Option<String> {
        chat_name::name(&self.chat.state)
    }

    /// What a user is shown before they use a link, such as an invitation. `secret` is the link's
    /// secret part.
    pub fn preview_link(&self, now: Now, secret: &Secret) -> LinkPreview {
        LinkPreview::of(&self.chat, &self.node.config, self.time_ms(now), secret)
    }

    /// The full name of the user who created the invitation with this secret. Returns `None` if the
    /// invitation is not valid, if its creator has no full name, or if that name could be mistaken
    /// for another user's.
    pub fn inviter_name(&self, now: Now, secret: &Secret) -> Option<String> {
        self.preview_link(now, secret).creator_name(&self.chat, &self.node.config, secret)
    }

    /// The cluster time in Unix milliseconds, as it is reported to clients. Invitations and similar
    /// links expire by this time.
    pub fn time_ms(&self, now: Now) -> u64 {
        self.node.clock.client_time_ms(self.node.cluster_time(now))
    }

    /// Makes a password reset link on behalf of this server's operator.
    ///
    /// # Errors
    /// There is no such account, it is suspended, or this server cannot write now.
    pub fn reset_link(&mut self, now: Now, nick: &str) -> Result<ResetLink, String> {
        let now = self.node.tick(now);
        operator_link(&mut self.chat, &mut self.node, now, nick)
            .map_err(|(_, reason)| reason.into())
    }

    /// Panics if an invariant is violated. The simulator calls this after every step.
    pub fn assert_invariants(&self) {
        self.node.assert_invariants();
        self.chat.assert_invariants(&self.node.config.limits);
    }
}

/// Sends the changes of presence at once on the links within this site, and batches them for the
/// other sites.
fn send_presence_changes(chat: &mut Chat, node: &mut Node, links_in_site: &[LinkId]) {
    for update in chat.presence.changes() {
        chat.site_batch.add_presence(node, &update);
        if !links_in_site.is_empty() {
            node.broadcast.send_presence(links_in_site.to_vec(), Frame::Presence(update));
        }
    }
}

#[cfg(test)]
mod tests;
