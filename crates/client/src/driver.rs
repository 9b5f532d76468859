//! Drives one [`Client`], or a wrapper around one, over QUIC, or over TCP where UDP is blocked. It
//! manages the connection, deadlines and canary packets. The only decision it makes is the choice
//! of transport.
//!
//! While attached over QUIC and otherwise idle, it sends a one-byte canary every 110 ms. If the
//! server's process has died, its kernel answers that the port is closed, and the client probes
//! immediately.

mod back;
mod dial;
mod door;
mod keeper;
mod link;
mod listeners;
mod machine;
mod renewal;

use std::collections::VecDeque;
use std::future::Future;
use std::path::PathBuf;
use std::pin::Pin;
use std::task::Poll;
use std::time::{Duration, Instant};

use bytes::BufMut as _;
use chatty_core::chat::features::login::Login;
use chatty_core::chat::features::reset::ResetPassword;
use chatty_core::chat::features::{Feature, Tell};
use chatty_core::client::{Client, Command, Config, Conn, Failure, Input, Output, Ticket};
use chatty_core::session::{Fact, Item, Request};
use chatty_core::time::Time;
use chatty_core::types::secret::Secret;
use chatty_core::wire::{DecodeError, Wire as _};
use chatty_net::frame::FrameError;
use chatty_net::{Endpoint, RawFrame, Trust};

use crate::identity::IdentityFile;
use crate::outbox::OutboxFile;
use back::Back;
use dial::{HEAD_START, HEAD_START_OVER_TCP, NoLink, Whom};
pub use door::{Door, Opening, Streams};
use keeper::Keeper;
use link::{Link, Tcp, Way};
use listeners::Listeners;
pub use machine::{Machine, Step};
use renewal::Renewal;

/// How many items are handled from one read before the deadlines are checked again.
const ITEMS_AT_ONCE: usize = 256;

/// The maximum number of updates queued for the program. Beyond it, the oldest are dropped.
const TOLD_MAX: usize = 1024;

/// Which sockets a client dials with.
#[derive(Clone)]
pub enum Sockets {
    /// A new socket for each dial. The kernel's error for a dead server's port fails the next send
    /// on the same socket, whatever its destination. That could be the dial to another server, just
    /// when it must not wait for a retransmission.
    Own,
    /// One socket for many clients, which is cheaper for benchmarks. There is no TCP fallback.
    Shared(Endpoint),
}

/// A client connected to the network. One task owns it and calls [`Self::next`] in a loop.
pub struct Driver<M = Client> {
    machine: M,
    sockets: Sockets,
    trust: Trust,
    /// A custom transport that replaces the built-in ones.
    door: Option<Door>,
    /// The endpoint of the last connection, kept until its close frame has been sent.
    left: Option<Endpoint>,
    began: Instant,
    /// Dials in progress. They are not polled while there is a connection.
    dials: Vec<(Conn, Dial)>,
    link: Option<Box<Link>>,
    /// How long to wait for QUIC before also trying TCP.
    head_start: Duration,
    back: Back,
    listeners: Listeners,
    scratch: Vec<u8>,
    keeper: Option<Keeper>,
    renewal: Option<Renewal>,
    /// Updates for a program that collects them with an answer.
    told: VecDeque<Fact>,
}

type Dial = Pin<Box<dyn Future<Output = Result<Box<Link>, NoLink>> + Send>>;

/// What ended a wait.
enum Happened {
    Dialed(Conn, Result<Box<Link>, NoLink>),
    Frame(Result<Option<RawFrame>, FrameError>),
    Flushed(Result<(), String>),
    Hint,
    Canary,
    Timer,
    Kept(Result<u64, String>),
    /// A QUIC connection is ready to replace the TCP one.
    Found,
}

impl Driver {
    /// A client that dials with these sockets. Must be called inside a tokio runtime.
    pub fn new(sockets: Sockets, trust: Trust, config: Config, seed: u64) -> Self {
        Self::of(Client::new(config, seed), sockets, trust)
    }

    /// Persists sent messages in this file. The configuration must hold its journal.
    #[must_use]
    pub fn keeping(self, file: OutboxFile) -> Self {
        self.with_outbox(file)
    }

    /// Declares that no user reads the output: see [`Client::unattended`].
    #[must_use]
    pub fn unattended(self) -> Self {
        Self { machine: self.machine.unattended(), ..self }
    }

    /// Presents a link's secret: see [`Client::invited`].
    #[must_use]
    pub fn invited(self, secret: Secret) -> Self {
        Self { machine: self.machine.invited(secret), ..self }
    }

    /// Removes and returns the queued updates of one kind.
    pub fn take_told<T: Tell>(&mut self) -> Vec<T> {
        let mut taken = Vec::new();
        self.told.retain(|fact| match T::read(fact) {
            Some(told) => {
                taken.push(told);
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

    /// See [`Client::reset_password`].
    pub(crate) fn reset_password(&mut self, reset: &ResetPassword) -> Result<(), Failure> {
        self.machine.reset_password(self.now(), reset)
    }
}

impl<M: Machine> Driver<M> {
    /// Drives this state machine. Must be called inside a tokio runtime.
    pub fn of(machine: M, sockets: Sockets, trust: Trust) -> Self {
        Self {
            machine,
            sockets,
            trust,
            door: None,
            left: None,
            began: Instant::now(),
            dials: Vec::new(),
            link: None,
            head_start: HEAD_START,
            back: Back::new(),
            listeners: Listeners::default(),
            scratch: Vec::new(),
            keeper: None,
            renewal: None,
            told: VecDeque::new(),
        }
    }

    /// Persists sent messages in this file. The state machine must have started with its journal.
    #[must_use]
    pub fn with_outbox(mut self, file: OutboxFile) -> Self {
        self.keeper = Some(Keeper::new(file));
        self
    }

    /// Caches the TCP listeners that servers announce in this file, if one is given.
    #[must_use]
    pub fn with_listeners(self, file: Option<PathBuf>) -> Self {
        Self { listeners: file.map(Listeners::kept_in).unwrap_or_default(), ..self }
    }

    /// If the token is rejected, continues with a newer one that another process has saved in this file.
    #[must_use]
    pub(crate) fn with_identity(self, file: Option<IdentityFile>) -> Self {
        Self { renewal: file.map(Renewal::new), ..self }
    }

    /// Connects only through this custom transport, ignoring the sockets.
    #[must_use]
    pub fn through(mut self, door: Door) -> Self {
        self.door = Some(door);
        self
    }

    /// The state machine.
    pub const fn machine(&self) -> &M {
        &self.machine
    }

    /// Runs a closure on the state machine. Its results come from [`Self::next`].
    pub fn with(&mut self, does: impl FnOnce(&mut M, Time)) {
        let now = self.now();
        does(&mut self.machine, now);
    }

    fn now(&self) -> Time {
        Time::from_micros(u64::try_from(self.began.elapsed().as_micros()).unwrap_or(u64::MAX))
    }

    /// Waits for the next event for the program. Cancel-safe. After
    /// [`Ended`](chatty_core::client::ClientEvent::Ended) it never returns.
    pub async fn next(&mut self) -> M::Told {
        loop {
            if let Some(told) = self.next_ready() {
                return told;
            }
            if let Some(renewal) = &mut self.renewal
                && let Some((conn, items)) = renewal.resolve().await
            {
                let now = self.now();
                items
                    .into_iter()
                    .for_each(|item| self.machine.handle(now, Input::Item(conn, item)));
                continue;
            }
            let happened = self.wait().await;
            // These wakeups come before the check for incoming frames, so timeouts wait for the
            // next iteration.
            let looked = !matches!(happened, Happened::Flushed(_) | Happened::Kept(_));
            self.take_in(happened);
            self.offer_way_back();
            let now = self.now();
            if looked && self.machine.next_deadline().is_some_and(|at| at <= now) {
                self.hear_signs_of_life();
                self.machine.handle_timeout(now);
            }
        }
    }

    /// Reports transport-level signs of life, before the silence timeout is checked.
    fn hear_signs_of_life(&mut self) {
        let now = self.now();
        if let Some(sign) = self.link.as_mut().and_then(|link| link.sign_of_life()) {
            self.machine.handle(now, sign);
        }
    }

    /// Only the state machine knows when the session is idle, so the upgrade is offered on every
    /// wakeup.
    fn offer_way_back(&mut self) {
        let now = self.now();
        if let Some(link) = &self.link
            && self.back.is_ready()
        {
            self.machine.handle(now, Input::Better(link.conn));
        }
    }

    /// Returns the next event for the program if one is ready.
    pub fn next_ready(&mut self) -> Option<M::Told> {
        loop {
            match self.machine.poll()? {
                Step::Tell(told) => return Some(told),
                Step::Do(output) => self.perform(output),
            }
        }
    }

    /// Waits at most `limit` for the close frame to be sent to the last server.
    pub async fn settle(mut self, limit: Duration) {
        // Record completed messages, so that they are not resent next time.
        if let Some(keeper) = self.keeper.take() {
            keeper.finish().await;
        }
        let left = self.link.and_then(|link| link.close("")).or(self.left);
        if let (Some(endpoint), Sockets::Own) = (left, &self.sockets) {
            endpoint.close("");
            // A server that misses the close frame times out instead.
            let _ = endpoint.wait_idle(limit).await;
        }
    }

    fn perform(&mut self, output: Output) {
        match output {
            // Handled by the caller.
            Output::Emit(_) => {}
            Output::Tell(fact) => {
                if self.told.len() >= TOLD_MAX {
                    self.told.pop_front();
                }
                self.told.push_back(fact);
            }
            Output::Dial(conn, addr) => {
                let dial: Dial = match (&self.door, self.back.take(&addr)) {
                    (Some(door), _) => Box::pin(dial::by_door(conn, door(addr))),
                    (None, Some(quic)) => Box::pin(dial::open(conn, quic)),
                    (None, None) => Box::pin(dial::dial(self.whom(addr), conn, self.head_start)),
                };
                self.dials.push((conn, dial));
            }
            Output::Request(conn, request) => self.push(conn, &request),
            Output::Keep(batch, notes) => {
                if let Some(keeper) = &mut self.keeper {
                    keeper.keep(batch, notes);
                }
            }
            Output::Hangup(conn) => {
                self.dials.retain(|(dialing, _)| *dialing != conn);
                if let Some(link) = self.link.take_if(|link| link.conn == conn) {
                    self.left = link.close("left");
                }
            }
        }
    }

    fn whom(&self, addr: String) -> Whom {
        let listeners = self.listeners.of(&addr);
        Whom { sockets: self.sockets.clone(), trust: self.trust.clone(), addr, listeners }
    }

    fn push(&mut self, conn: Conn, request: &Request) {
        let Some(link) = self.link.as_mut().filter(|link| link.conn == conn) else { return };
        if let (Some(renewal), Request::Attach(attach)) = (&mut self.renewal, request) {
            renewal.note_token(&attach.token);
        }
        self.scratch.clear();
        request.encode_body(&mut self.scratch);
        let scratch = &self.scratch;
        let pushed = link.writer.push(request.kind(), |body| body.put_slice(scratch));
        if let Err(too_long) = pushed {
            // Texts and lists are limited to far less than a frame, so only a corrupt token can be
            // this long.
            self.lose(conn, too_long.to_string());
        }
    }

    fn lose(&mut self, conn: Conn, why: String) {
        if let Some(link) = self.link.take_if(|link| link.conn == conn) {
            link.close(&why);
        }
        self.machine.handle(self.now(), Input::Disconnected(conn, why));
    }

    async fn wait(&mut self) -> Happened {
        let deadline = self.machine.next_deadline();
        let deadline = deadline.map(|at| self.began + Duration::from_micros(at.as_micros()));
        let dials = &mut self.dials;
        let dialing = std::future::poll_fn(|context| {
            let done =
                dials.iter_mut().find_map(|(conn, dial)| match dial.as_mut().poll(context) {
                    Poll::Ready(dialed) => Some(Happened::Dialed(*conn, dialed)),
                    Poll::Pending => None,
                });
            done.map_or(Poll::Pending, Poll::Ready)
        });
        let written = async {
            match &mut self.keeper {
                Some(keeper) => keeper.written().await,
                None => std::future::pending().await,
            }
        };
        let Some(link) = &mut self.link else {
            return tokio::select! {
                dialed = dialing => dialed,
                kept = written => Happened::Kept(kept),
                () = until(deadline) => Happened::Timer,
            };
        };
        let found = self.back.found();
        let Link { reader, writer, way, .. } = &mut **link;
        let canary_at = way.canary_at();
        let flush = async {
            if writer.waiting() == 0 {
                std::future::pending::<()>().await;
            }
            writer.flush().await.map_err(|error| error.to_string())
        };
        let wake = [deadline, canary_at].into_iter().flatten().min();
        let canary = canary_at.is_some() && wake == canary_at;
        tokio::select! { biased;
            flushed = flush => Happened::Flushed(flushed),
            kept = written => Happened::Kept(kept),
            frame = reader.next() => Happened::Frame(frame),
            () = way.hint() => Happened::Hint,
            () = found => Happened::Found,
            () = until(wake) => if canary { Happened::Canary } else { Happened::Timer },
        }
    }

    fn take_in(&mut self, happened: Happened) {
        match happened {
            Happened::Dialed(conn, dialed) => {
                self.dials.retain(|(dialing, _)| *dialing != conn);
                let input = match dialed {
                    Ok(link) => {
                        self.has_connected(link);
                        Input::Connected(conn)
                    }
                    Err(NoLink::Stranger(why)) => Input::Stranger(conn, why),
                    Err(NoLink::Refused(why) | NoLink::Silent(why)) => {
                        Input::Disconnected(conn, why)
                    }
                };
                self.machine.handle(self.now(), input);
            }
            Happened::Frame(Ok(Some(frame))) => {
                if let Some(link) = &mut self.link {
                    link.way.put_canary_off();
                }
                self.on_frames(frame);
            }
            Happened::Frame(none) => {
                let Some(link) = &self.link else { return };
                let (conn, why) = (link.conn, link.end_in_words(none));
                self.lose(conn, why);
            }
            Happened::Flushed(flushed) => {
                let Some(link) = &mut self.link else { return };
                link.way.put_canary_off();
                let conn = link.conn;
                if let Err(why) = flushed {
                    self.lose(conn, why);
                }
            }
            Happened::Hint => {
                let Some(link) = &self.link else { return };
                let conn = link.conn;
                self.machine.handle(self.now(), Input::Hint(conn));
            }
            Happened::Canary => {
                if let Some(link) = &mut self.link {
                    link.way.send_canary();
                }
                self.hear_signs_of_life();
            }
            Happened::Timer | Happened::Found => {}
            Happened::Kept(kept) => {
                let input = match kept {
                    Ok(upto) => Input::Kept(upto),
                    Err(why) => {
                        self.keeper = None;
                        Input::Unkept(why)
                    }
                };
                self.machine.handle(self.now(), input);
                if let Some(keeper) = &mut self.keeper {
                    keeper.begin();
                }
            }
        }
    }

    fn has_connected(&mut self, link: Box<Link>) {
        self.head_start = match &link.way {
            Way::Tcp(Tcp { addr: Some(addr), .. }) => {
                let whom = self.whom(addr.clone());
                self.back.seek(whom);
                HEAD_START_OVER_TCP
            }
            Way::Quic(_) | Way::Tcp(_) => HEAD_START,
        };
        self.link = Some(link);
    }

    /// Handles a frame and those that arrived with it.
    fn on_frames(&mut self, first: RawFrame) {
        let now = self.now();
        let mut next = Some(first);
        for left in (0..ITEMS_AT_ONCE).rev() {
            let (Some(frame), Some(link)) = (next.take(), &mut self.link) else { return };
            let conn = link.conn;
            match Item::decode(frame.kind, &frame.body) {
                // Only the next dial needs this.
                Ok(item) if self.listeners.hear(&item) => {
                    self.machine.handle(now, Input::Heard(conn));
                }
                Ok(item) if self.renewal.as_mut().is_some_and(|it| it.holds(conn, &item)) => return,
                Ok(item) => self.machine.handle(now, Input::Item(conn, item)),
                // An item from a newer version is still a sign of life.
                Err(DecodeError::Unknown(_)) => self.machine.handle(now, Input::Heard(conn)),
                Err(error @ DecodeError::Malformed(_)) => {
                    return self.lose(conn, error.to_string());
                }
            }
            // The last iteration must not take a frame that it won't handle.
            if left > 0 {
                match link.reader.next_ready() {
                    Ok(frame) => next = frame,
                    Err(error) => return self.lose(conn, error.to_string()),
                }
            }
        }
    }
}

async fn until(deadline: Option<Instant>) {
    match deadline {
        Some(at) => tokio::time::sleep_until(at.into()).await,
        None => std::future::pending().await,
    }
}

#[cfg(test)]
mod tests;
