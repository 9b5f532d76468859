//! Connects the client's state machine to the network, the clock and the outbox file.
//!
//! The state machine is a [`Client`], or a wrapper around one (see [`Machine`]), and does no I/O. A
//! [`Driver`] performs its outputs, such as dials and requests. It then waits for a frame, a
//! finished write or a timer, and passes that back as an input. The state machine decides which
//! server to use, and identifies each dial and the resulting connection by a number, [`Conn`].
//!
//! The driver itself only chooses the transport. It dials over QUIC, and also over TCP if QUIC
//! hasn't answered within its *head start*. While connected over TCP, it keeps trying to *upgrade*
//! to QUIC.
//!
//! The *link* is the connection that carries the session. *Side connections* may be open beside it
//! while the state machine looks for a better server.
//!
//! While the link is over QUIC and otherwise idle, the driver sends a one-byte packet, the
//! *canary*, every 110 ms. If the server's process has died, its kernel answers that the port is
//! closed, and the client checks on the server immediately instead of waiting for a timeout.

mod quic_upgrade;
pub(crate) mod dial;
mod custom_transport;
mod outbox_writer;
mod connection;
mod listeners;
mod live_updates;
mod state_machine;
mod renewal;
mod side_connections;

use std::collections::VecDeque;
use std::future::Future;
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use bytes::BufMut as _;
use chatty_net::frame::FrameError;
use chatty_net::{Endpoint, RawFrame, Trust};
use chatty_protocol::client::{Client, Command, Config, Conn, Failure, Input, Output, Ticket};
use chatty_protocol::features::account::login::Login;
use chatty_protocol::features::{Feature, FeatureUpdate, Response};
use chatty_protocol::session::{Item, RawUpdate, Request};
use chatty_protocol::time::Time;
use chatty_protocol::types::secret::Secret;
use chatty_protocol::wire::{DecodeError, Wire as _};
use tokio::time::{Sleep, sleep_until};

use crate::cluster::LearnedServers;
use crate::identity::IdentityFile;
use crate::outbox::OutboxFile;
use crate::transfer::FileServers;
use connection::{ServerConnection, Tcp, Transport};
pub use custom_transport::{Door, Opening, Streams};
use dial::{DialFailure, DialTarget, HEAD_START, HEAD_START_OVER_TCP};
use listeners::Listeners;
pub(crate) use live_updates::{LiveUpdate, Received};
use outbox_writer::OutboxWriter;
use quic_upgrade::QuicUpgrade;
use renewal::Renewal;
use side_connections::SideConnections;
pub use state_machine::{Machine, Step};

/// How many frames are handled in a row before the deadlines are checked again.
const FRAMES_AT_ONCE: usize = 256;

/// The maximum number of updates queued for the program. Beyond it, the oldest are dropped.
const UPDATES_MAX: usize = 1024;

/// Which sockets a client dials with.
#[derive(Clone)]
pub enum Sockets {
    /// A new socket for each dial. Sharing one would slow a failover down: after a packet to a dead
    /// server's port, the kernel fails the next send on that socket, whatever its destination. If
    /// that send is the dial to another server, the dial has to wait for a retransmission.
    Own,
    /// One socket for many clients, which is cheaper for benchmarks. There is no TCP fallback.
    Shared(Endpoint),
}

/// A client connected to the network. One task owns it and calls [`Self::next`] in a loop.
pub struct Driver<M = Client> {
    machine: M,
    sockets: Sockets,
    /// The certificate authority that servers must be signed by, and the other connection settings.
    trust: Trust,
    /// A custom transport that replaces the built-in ones.
    custom_transport: Option<Door>,
    /// The QUIC endpoint of the last link that was hung up. [`Self::settle`] waits on it until the
    /// close frame has been sent.
    closed_endpoint: Option<Endpoint>,
    /// The zero point of the state machine's [`Time`].
    started: Instant,
    /// The timer of [`Self::wait`], which is cheaper to postpone than to create for each message.
    timer: Option<Pin<Box<Sleep>>>,
    /// The dials in progress.
    dials: Vec<PendingDial>,
    /// The connection that carries the session, if there is one.
    link: Option<Box<ServerConnection>>,
    /// The [`Conn`] number of the last dial that began while there was no link. The dials up to
    /// this one competed to become the link, so they are paused while there is a link. Later dials
    /// are for side connections.
    last_unconnected_dial: u64,
    side_connections: SideConnections,
    /// See [`Self::allow_background`].
    allows_background: bool,
    /// How long to wait for QUIC before also trying TCP.
    head_start: Duration,
    /// The attempts to replace a link over TCP with one over QUIC.
    quic_upgrade: QuicUpgrade,
    /// The additional TCP addresses that servers have announced.
    listeners: Listeners,
    /// Saves the cluster's list of servers for later sessions.
    learned: LearnedServers,
    /// The address of the current or last link, as it was dialled.
    link_addr: String,
    /// A reused buffer for encoding requests.
    scratch: Vec<u8>,
    /// `None` if there is no outbox, or once a write to it has failed.
    outbox_writer: Option<OutboxWriter>,
    /// When a server rejects the session's token, this holds the rejection back for a moment, in
    /// case another process saves a newer token in the account's file.
    renewal: Option<Renewal>,
    /// The feature updates that have arrived. The program takes those that belong to a request once
    /// the request has completed: see [`Driver::take_told`].
    updates: VecDeque<RawUpdate>,
}

/// The future of a dial, over any transport.
type DialFuture = Pin<Box<dyn Future<Output = Result<Box<ServerConnection>, DialFailure>> + Send>>;

/// A dial in progress.
struct PendingDial {
    conn: Conn,
    addr: String,
    future: DialFuture,
}

/// What ended a wait.
enum Wakeup {
    /// A dial has succeeded or failed.
    Dialed(Conn, Result<Box<ServerConnection>, DialFailure>),
    /// A frame on the link. Anything but `Ok(Some(_))` means that the link has ended.
    Frame(Result<Option<RawFrame>, FrameError>),
    /// A frame on a side connection, or why that connection has ended.
    SideFrame(Conn, Result<RawFrame, String>),
    /// The queued requests were written to the link, or the write failed.
    Flushed(Result<(), String>),
    /// The kernel reports that the server's port is closed.
    PortClosed,
    /// It is time to send a canary.
    Canary,
    /// The state machine's deadline has passed.
    Timer,
    /// The outbox has all batches up to this one on disk, or its write failed.
    OutboxWritten(Result<u64, String>),
    /// A QUIC connection is ready to replace the TCP one.
    QuicReady,
}

impl Driver {
    /// Creates a driver with a new [`Client`], whose random choices come from `seed`. Must be
    /// called inside a tokio runtime.
    pub fn new(sockets: Sockets, trust: Trust, config: Config, seed: u64) -> Self {
        Self::of(Client::new(config, seed), sockets, trust)
    }

    /// The same as [`Self::with_outbox`]. The file's journal must have been passed in the
    /// [`Config`].
    #[must_use]
    pub fn keeping(self, file: OutboxFile) -> Self {
        self.with_outbox(file)
    }

    /// Declares that no user reads the output: see [`Client::unattended`].
    #[must_use]
    pub fn unattended(self) -> Self {
        Self { machine: self.machine.unattended(), ..self }
    }

    /// Sets the secret of an invitation or owner link, with which a server admits a new guest: see
    /// [`Client::invited`].
    #[must_use]
    pub fn invited(self, secret: Secret) -> Self {
        Self { machine: self.machine.invited(secret), ..self }
    }

    /// Removes and returns the queued updates of type `T`.
    pub fn take_told<T: FeatureUpdate>(&mut self) -> Vec<T> {
        self.take_matching(|_| true)
    }

    /// Like [`Self::take_told`], but leaves the updates that don't match.
    pub(crate) fn take_matching<T: Response>(&mut self, matches: impl Fn(&T) -> bool) -> Vec<T> {
        let mut taken = Vec::new();
        self.updates.retain(|update| match T::from_update(update).filter(&matches) {
            Some(decoded) => {
                taken.push(decoded);
                false
            }
            None => true,
        });
        taken
    }

    /// The client state machine.
    pub const fn client(&self) -> &Client {
        &self.machine
    }

    /// Submits a command. Its results come from [`Self::next`].
    pub fn command(&mut self, command: Command) {
        self.machine.handle(self.now(), Input::Command(command));
    }

    /// Sends a feature request. The answer comes from [`Self::next`], like that of a command.
    pub fn ask<F: Feature>(&mut self, ticket: Ticket, feature: &F) {
        self.machine.ask(self.now(), ticket, feature);
    }

    /// Switches to another account: see [`Client::log_in`].
    ///
    /// # Errors
    /// As [`Client::log_in`].
    pub fn log_in(&mut self, login: Login) -> Result<(), Failure> {
        self.machine.log_in(self.now(), login)
    }

    /// Like [`Self::log_in`], with another kind of login request: see [`Client::log_in_with`].
    pub(crate) fn log_in_with<F: Feature>(&mut self, login: &F) -> Result<(), Failure> {
        self.machine.log_in_with(self.now(), login)
    }
}

impl<M: Machine> Driver<M> {
    /// Creates a driver for an existing state machine. Must be called inside a tokio runtime.
    pub fn of(machine: M, sockets: Sockets, trust: Trust) -> Self {
        Self {
            machine,
            sockets,
            trust,
            custom_transport: None,
            closed_endpoint: None,
            started: Instant::now(),
            timer: None,
            dials: Vec::new(),
            link: None,
            last_unconnected_dial: 0,
            side_connections: SideConnections::default(),
            allows_background: false,
            head_start: HEAD_START,
            quic_upgrade: QuicUpgrade::new(),
            listeners: Listeners::default(),
            learned: LearnedServers::default(),
            link_addr: String::new(),
            scratch: Vec::new(),
            outbox_writer: None,
            renewal: None,
            updates: VecDeque::new(),
        }
    }

    /// Saves sent messages in this outbox file. The state machine must have started with the file's
    /// journal.
    #[must_use]
    pub fn with_outbox(mut self, file: OutboxFile) -> Self {
        self.outbox_writer = Some(OutboxWriter::new(file));
        self
    }

    /// Caches the TCP listeners that servers announce in this file, if one is given.
    #[must_use]
    pub fn with_listeners(self, file: Option<PathBuf>) -> Self {
        Self { listeners: file.map(Listeners::load).unwrap_or_default(), ..self }
    }

    /// Saves the server lists that the cluster announces.
    #[must_use]
    pub(crate) fn with_learned_servers(self, learned: LearnedServers) -> Self {
        Self { learned, ..self }
    }

    /// If the token is rejected, continues with a newer one that another process has saved in this
    /// file.
    #[must_use]
    pub(crate) fn with_identity(self, file: Option<IdentityFile>) -> Self {
        Self { renewal: file.map(Renewal::new), ..self }
    }

    /// Connects only through this custom transport, ignoring the sockets.
    #[must_use]
    pub fn through(mut self, transport: Door) -> Self {
        self.custom_transport = Some(transport);
        self
    }

    /// Turns off frequent keep-alive packets on later connections, so that the client can rest: see
    /// [`Self::can_rest`].
    pub fn allow_background(&mut self) {
        self.trust = self.trust.clone().quiet();
        self.allows_background = true;
    }

    /// Whether the client can *rest*, which means pinging its server only rarely while in the
    /// background ([`Client::set_background`]). That takes [`Self::allow_background`] and a link
    /// over QUIC. Over TCP, the server expects frequent pings.
    pub fn can_rest(&self) -> bool {
        let Some(link) = &self.link else { return false };
        self.allows_background && matches!(link.transport, Transport::Quic(_))
    }

    /// The state machine.
    pub const fn machine(&self) -> &M {
        &self.machine
    }

    /// Runs a closure on the state machine, with the current time. Any events that this causes come
    /// from [`Self::next`].
    pub fn with(&mut self, action: impl FnOnce(&mut M, Time)) {
        let now = self.now();
        action(&mut self.machine, now);
    }

    fn now(&self) -> Time {
        Time::from_micros(u64::try_from(self.started.elapsed().as_micros()).unwrap_or(u64::MAX))
    }

    /// Waits for the next event for the program. Cancel-safe. After
    /// [`Ended`](chatty_protocol::client::ClientEvent::Ended) it never returns.
    pub async fn next(&mut self) -> M::Told {
        loop {
            if let Some(output) = self.next_ready() {
                return output;
            }
            self.advance().await;
        }
    }

    /// Waits for one input or timer, and passes it to the state machine. Cancel-safe.
    async fn advance(&mut self) {
        // If the rejection of a token is being held back, nothing else is read until that is
        // resolved. The state machine then gets either a newer token or the rejection.
        if let Some(renewal) = &mut self.renewal
            && let Some((conn, items)) = renewal.resolve().await
        {
            let now = self.now();
            for item in items {
                self.machine.handle(now, Input::Item(conn, item));
            }
            return;
        }

        let wakeup = self.wait().await;

        // `wait` reports these wakeups before it checks for incoming frames. An answer from the
        // server may already have arrived, and must not be timed out. So timeouts wait for the next
        // call.
        let may_have_unread_frames =
            matches!(wakeup, Wakeup::Flushed(_) | Wakeup::OutboxWritten(_) | Wakeup::SideFrame(..));
        self.handle_wakeup(wakeup);
        self.offer_quic_upgrade();

        let now = self.now();
        if !may_have_unread_frames && self.machine.next_deadline().is_some_and(|at| at <= now) {
            // A sign of life must come first, or the state machine may give up on a slow server.
            self.report_sign_of_life();
            self.machine.handle_timeout(now);
        }
    }

    /// Tells the state machine if the link's transport has shown that the server is alive, even
    /// though no complete item has arrived.
    fn report_sign_of_life(&mut self) {
        let now = self.now();
        if let Some(sign) = self.link.as_mut().and_then(|link| link.take_sign_of_life()) {
            self.machine.handle(now, sign);
        }
    }

    /// Tells the state machine if a QUIC connection is ready to replace the link. The state machine
    /// accepts by dialling the same server again, but only while the session is idle. So the offer
    /// is repeated on every wakeup.
    fn offer_quic_upgrade(&mut self) {
        let now = self.now();
        if let Some(link) = &self.link
            && self.quic_upgrade.is_ready()
        {
            self.machine.handle(now, Input::Better(link.conn));
        }
    }

    /// Returns the next event for the program if one is ready.
    pub fn next_ready(&mut self) -> Option<M::Told> {
        loop {
            match self.machine.poll()? {
                Step::Tell(event) => return Some(event),
                Step::Do(output) => self.perform(output),
            }
        }
    }

    /// Shuts the driver down: finishes writing the outbox, closes the link, and then waits at most
    /// `limit` for the close frame to be sent.
    pub async fn settle(mut self, limit: Duration) {
        // Record completed messages, so that they are not resent next time.
        if let Some(writer) = self.outbox_writer.take() {
            writer.finish().await;
        }

        // The empty strings are the reasons in the close frames.
        let link_endpoint = self.link.and_then(|link| link.close(""));
        let last_endpoint = link_endpoint.or(self.closed_endpoint);

        // A shared endpoint stays open for the other clients.
        if let (Some(endpoint), Sockets::Own) = (last_endpoint, &self.sockets) {
            endpoint.close("");
            // A server that misses the close frame times out instead.
            let _ = endpoint.wait_idle(limit).await;
        }
    }

    /// Executes an output of the state machine.
    fn perform(&mut self, output: Output) {
        match output {
            // Callers return these events to the program instead of passing them here.
            Output::Emit(_) => {}
            // A feature update for the program.
            Output::Tell(update) => {
                if self.updates.len() >= UPDATES_MAX {
                    self.updates.pop_front();
                }
                self.updates.push_back(update);
            }
            Output::Dial(conn, addr) => self.start_dial(conn, addr),
            Output::Request(conn, request) => self.queue_request(conn, &request),
            // A numbered batch of records for the outbox.
            Output::Keep(batch, records) => {
                if let Some(writer) = &mut self.outbox_writer {
                    writer.enqueue(batch, records);
                }
            }
            Output::Hangup(conn) => {
                self.dials.retain(|dial| dial.conn != conn);
                if let Some(link) = self.link.take_if(|link| link.conn == conn) {
                    self.closed_endpoint = link.close("left");
                }
                self.side_connections.close(conn, "left");
            }
        }
    }

    /// Starts connecting to `addr`. If a QUIC upgrade to that server is ready, its connection is
    /// used.
    fn start_dial(&mut self, conn: Conn, addr: String) {
        let mut upgrade = None;
        if self.link.is_none() {
            self.last_unconnected_dial = conn.0;
            upgrade = self.quic_upgrade.stop(&addr);
        }

        let future: DialFuture = match (&self.custom_transport, upgrade) {
            (Some(transport), _) => Box::pin(dial::dial_custom(conn, transport(addr.clone()))),
            (None, Some(quic)) => Box::pin(dial::open_stream(conn, quic)),
            (None, None) => {
                Box::pin(dial::dial(self.dial_target(addr.clone()), conn, self.head_start))
            }
        };
        self.dials.push(PendingDial { conn, addr, future });
    }

    /// The servers that `client` knows, for transferring files. The session's server comes first.
    pub(crate) fn file_servers(&self, client: &Client) -> FileServers {
        let mut servers = client.servers();
        let current = servers.iter().position(|server| Some(&server.name) == client.server());
        servers.rotate_left(current.unwrap_or_default());
        let targets =
            servers.into_iter().map(|server| (server.name, self.dial_target(server.addr)));
        FileServers::new(targets.collect(), self.head_start)
    }

    fn dial_target(&self, addr: String) -> DialTarget {
        let listeners = self.listeners.of(&addr);
        DialTarget { sockets: self.sockets.clone(), trust: self.trust.clone(), addr, listeners }
    }

    /// Queues a request on a connection, for [`Self::wait`] to write. The request is dropped if the
    /// connection has closed.
    fn queue_request(&mut self, conn: Conn, request: &Request) {
        // Attaching on a side connection is how the state machine moves the session there.
        if matches!(request, Request::Attach(_)) {
            self.move_session_to(conn);
        }

        let link = self.link.as_deref_mut().filter(|link| link.conn == conn);
        let Some(connection) = link.or_else(|| self.side_connections.get_mut(conn)) else { return };
        if let (Some(renewal), Request::Attach(attach)) = (&mut self.renewal, request) {
            renewal.note_token(&attach.token);
        }

        self.scratch.clear();
        request.encode_body(&mut self.scratch);
        let scratch = &self.scratch;
        let pushed = connection.writer.push(request.kind(), |body| body.put_slice(scratch));
        if let Err(too_long) = pushed {
            // Texts and lists are limited to far less than a frame, so only a corrupt token can be
            // this long.
            self.disconnect(conn, too_long.to_string());
        }
    }

    /// Makes a side connection the link. Does nothing if `conn` is not a side connection.
    fn move_session_to(&mut self, conn: Conn) {
        let Some((link, addr)) = self.side_connections.take(conn) else { return };

        // The previous link becomes a side connection. Only the state machine hangs up, and it may
        // still want that connection.
        if let Some(previous) = self.link.take() {
            self.side_connections.add(previous, std::mem::take(&mut self.link_addr));
        }

        // Any upgrade that is under way leads to the previous server, so discard it.
        self.quic_upgrade.stop(&addr);
        self.link_addr = addr;
        self.set_link(link);
    }

    /// Closes a connection that has failed, and tells the state machine why.
    fn disconnect(&mut self, conn: Conn, reason: String) {
        if let Some(link) = self.link.take_if(|link| link.conn == conn) {
            link.close(&reason);
        }
        self.side_connections.close(conn, &reason);
        self.machine.handle(self.now(), Input::Disconnected(conn, reason));
    }

    /// Waits for whatever happens next, and writes the queued requests meanwhile.
    async fn wait(&mut self) -> Wakeup {
        let deadline = self.machine.next_deadline();
        let deadline = deadline.map(|at| self.started + Duration::from_micros(at.as_micros()));

        let dials = &mut self.dials;
        // See `last_unconnected_dial`. Without a link, all dials are polled.
        let first_polled = if self.link.is_some() { self.last_unconnected_dial + 1 } else { 0 };
        let dialing = std::future::poll_fn(|context| poll_dials(dials, first_polled, context));

        let outbox_written = async {
            match &mut self.outbox_writer {
                Some(writer) => writer.written().await,
                None => std::future::pending().await,
            }
        };

        let side_frame = self.side_connections.next_frame();
        let Some(link) = &mut self.link else {
            return tokio::select! {
                (conn, frame) = side_frame => Wakeup::SideFrame(conn, frame),
                dialed = dialing => dialed,
                result = outbox_written => Wakeup::OutboxWritten(result),
                () = wait_until(&mut self.timer, deadline) => Wakeup::Timer,
            };
        };

        let quic_ready = self.quic_upgrade.wait_ready();
        let ServerConnection { reader, writer, transport, .. } = &mut **link;
        let flush = async {
            if writer.waiting() == 0 {
                std::future::pending::<()>().await;
            }
            writer.flush().await.map_err(|error| error.to_string())
        };

        // One timer serves both the state machine's deadline and the canary.
        let canary_at = if self.machine.is_resting() { None } else { transport.canary_at() };
        let wake_at = [deadline, canary_at].into_iter().flatten().min();
        let is_canary_next = canary_at.is_some() && wake_at == canary_at;

        // `advance` relies on which branches come before the one for incoming frames.
        tokio::select! { biased;
            flushed = flush => Wakeup::Flushed(flushed),
            result = outbox_written => Wakeup::OutboxWritten(result),
            (conn, frame) = side_frame => Wakeup::SideFrame(conn, frame),
            frame = reader.next() => Wakeup::Frame(frame),
            () = transport.port_closed() => Wakeup::PortClosed,
            dialed = dialing => dialed,
            () = quic_ready => Wakeup::QuicReady,
            () = wait_until(&mut self.timer, wake_at) => {
                if is_canary_next { Wakeup::Canary } else { Wakeup::Timer }
            }
        }
    }

    fn handle_wakeup(&mut self, wakeup: Wakeup) {
        match wakeup {
            Wakeup::Dialed(conn, result) => self.on_dialed(conn, result),
            Wakeup::Frame(Ok(Some(frame))) => {
                if let Some(link) = &mut self.link {
                    link.transport.postpone_canary();
                }
                self.on_frames(frame);
            }
            Wakeup::Frame(end_or_error) => {
                let Some(link) = &self.link else { return };
                let conn = link.conn;
                let reason = link.describe_close(end_or_error);
                self.disconnect(conn, reason);
            }
            Wakeup::SideFrame(conn, Ok(frame)) => self.on_side_frame(conn, &frame),
            Wakeup::SideFrame(conn, Err(reason)) => self.disconnect(conn, reason),
            Wakeup::Flushed(flushed) => {
                let Some(link) = &mut self.link else { return };
                link.transport.postpone_canary();
                let conn = link.conn;
                if let Err(reason) = flushed {
                    self.disconnect(conn, reason);
                }
            }
            Wakeup::PortClosed => {
                let Some(link) = &self.link else { return };
                let conn = link.conn;
                self.machine.handle(self.now(), Input::Hint(conn));
            }
            Wakeup::Canary => {
                if let Some(link) = &mut self.link {
                    link.transport.send_canary();
                }
                self.report_sign_of_life();
            }
            Wakeup::OutboxWritten(result) => self.on_outbox_written(result),
            // `advance` fires the timers and offers the upgrade afterwards.
            Wakeup::Timer | Wakeup::QuicReady => {}
        }
    }

    /// Reports the result of a dial. A new connection becomes the link, or a side connection if
    /// there is a link already.
    fn on_dialed(&mut self, conn: Conn, result: Result<Box<ServerConnection>, DialFailure>) {
        let finished = self.dials.extract_if(.., |dial| dial.conn == conn).next();
        let input = match result {
            Ok(connection) => {
                let addr = finished.map(|dial| dial.addr).unwrap_or_default();
                if self.link.is_some() {
                    self.side_connections.add(connection, addr);
                } else {
                    self.link_addr = addr;
                    self.set_link(connection);
                }
                Input::Connected(conn)
            }
            Err(DialFailure::WrongCluster(reason)) => Input::Stranger(conn, reason),
            Err(DialFailure::Refused(reason) | DialFailure::NoAnswer(reason)) => {
                Input::Disconnected(conn, reason)
            }
        };
        self.machine.handle(self.now(), input);
    }

    /// Reports the result of a write to the outbox, and starts the next. After a failure, the
    /// outbox is no longer used.
    fn on_outbox_written(&mut self, result: Result<u64, String>) {
        // `Kept` means written to disk, and `Unkept` that nothing will be written any more.
        let input = match result {
            Ok(last_batch) => Input::Kept(last_batch),
            Err(reason) => {
                self.outbox_writer = None;
                Input::Unkept(reason)
            }
        };
        self.machine.handle(self.now(), input);

        if let Some(writer) = &mut self.outbox_writer {
            writer.start_write();
        }
    }

    /// Makes a connection the link. If it is over TCP, then UDP is probably blocked: the next dial
    /// gives QUIC a shorter head start, and the attempts to upgrade to QUIC begin.
    fn set_link(&mut self, link: Box<ServerConnection>) {
        // A custom transport also counts as `Tcp`, but has no address.
        if let Transport::Tcp(Tcp { addr: Some(addr), .. }) = &link.transport {
            let target = self.dial_target(addr.clone());
            self.quic_upgrade.start(target);
            self.head_start = HEAD_START_OVER_TCP;
        } else {
            self.head_start = HEAD_START;
        }
        self.link = Some(link);
    }

    /// Passes a frame from a side connection to the state machine. Such a connection has no
    /// session, so the driver has no interest in its items.
    fn on_side_frame(&mut self, conn: Conn, frame: &RawFrame) {
        let input = match Item::decode(frame.kind, &frame.body) {
            Ok(item) => Input::Item(conn, item),
            // An item from a newer version is still a sign of life.
            Err(DecodeError::Unknown(_)) => Input::Heard(conn),
            Err(error @ DecodeError::Malformed(_)) => {
                self.disconnect(conn, error.to_string());
                return;
            }
        };
        self.machine.handle(self.now(), input);
    }

    /// Handles a frame from the link and those that arrived with it, up to [`FRAMES_AT_ONCE`].
    fn on_frames(&mut self, first: RawFrame) {
        let now = self.now();
        let mut next = Some(first);
        for count in 1..=FRAMES_AT_ONCE {
            let Some(frame) = next.take() else { return };
            let Some(link) = &self.link else { return };
            let conn = link.conn;

            match Item::decode(frame.kind, &frame.body) {
                Ok(item) => {
                    let flow = self.on_item(now, conn, item);
                    if flow.is_break() {
                        return;
                    }
                }
                // An item from a newer version is still a sign of life.
                Err(DecodeError::Unknown(_)) => self.machine.handle(now, Input::Heard(conn)),
                Err(error @ DecodeError::Malformed(_)) => {
                    self.disconnect(conn, error.to_string());
                    return;
                }
            }

            // The last iteration must not take a frame that it won't handle.
            if count < FRAMES_AT_ONCE
                && let Some(link) = &mut self.link
            {
                match link.reader.next_ready() {
                    Ok(frame) => next = frame,
                    Err(error) => {
                        self.disconnect(conn, error.to_string());
                        return;
                    }
                }
            }
        }
    }

    /// Handles an item from the link. Returns `Break` if no further frame may be handled for now.
    fn on_item(&mut self, now: Time, conn: Conn, item: Item) -> ControlFlow<()> {
        // An announcement of TCP listeners matters only to the next dial. For the state machine, it
        // is just a sign of life.
        let announces_listeners = self.listeners.handle_item(&item);
        if announces_listeners {
            self.machine.handle(now, Input::Heard(conn));
            return ControlFlow::Continue(());
        }

        // `renewal` follows the session's token through all items, and holds back a rejection of
        // that token. `advance` must resolve the rejection before any further frame is handled.
        if let Some(renewal) = &mut self.renewal {
            let is_rejection_held = renewal.holds(conn, &item);
            if is_rejection_held {
                return ControlFlow::Break(());
            }
        }

        if let Item::Welcome(welcome) = &item {
            self.learned.update(&welcome.servers, &self.link_addr);
        }
        self.machine.handle(now, Input::Item(conn, item));
        ControlFlow::Continue(())
    }
}

/// Polls the dials whose [`Conn`] numbers are at least `first_polled`, and returns the result of
/// the first one that has finished.
fn poll_dials(
    dials: &mut [PendingDial],
    first_polled: u64,
    context: &mut Context<'_>,
) -> Poll<Wakeup> {
    for dial in dials {
        if dial.conn.0 >= first_polled
            && let Poll::Ready(result) = dial.future.as_mut().poll(context)
        {
            return Poll::Ready(Wakeup::Dialed(dial.conn, result));
        }
    }
    Poll::Pending
}

/// Sleeps until `deadline`, or forever if there is none. It reuses `timer`.
async fn wait_until(timer: &mut Option<Pin<Box<Sleep>>>, deadline: Option<Instant>) {
    let Some(at) = deadline else { return std::future::pending().await };
    let timer = timer.get_or_insert_with(|| Box::pin(sleep_until(at.into())));
    timer.as_mut().reset(at.into());
    timer.await;
}

#[cfg(test)]
mod tests;
