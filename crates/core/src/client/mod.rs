//! A client as a pure state machine: it holds what its program said and saw, and finds a server.
//!
//! It decides which server to attach to and when to leave it (a silent one after two seconds, one
//! whose process is gone after a probe), keeps every message until it is replicated and sends it
//! again under the same [`Mid`] after a fail-over, and tells its program each line
//! once: by identity within what it remembers, by its cursor before that. It leaves to its driver
//! the connections, the clock and the files, and to its program what to show.
//!
//! The driver's contract: call [`Client::handle`] for what happened and [`Client::handle_timeout`]
//! when [`Client::next_deadline`] has come (or at any time); after each call drain
//! [`Client::poll_output`] and do what it says, in order. The first `handle_timeout` dials.

mod ask;
mod better;
mod command;
mod config;
mod connect;
mod dial;
mod io;
mod journal;
mod lines;
mod login;
mod meant;
mod nick;
mod on_refusal;
mod outbox;
mod reasons;
mod reread;
mod rooms;
mod seen;
mod session;
mod tip;
mod unanswered;

use std::collections::VecDeque;

use crate::chat::features::refused::RefusedFor;
use crate::types::id::{AccountId, Mid, RequestId, RoomId, Slot};
use crate::types::rng::Rng;
use crate::types::secret::Secret;
use crate::types::time::{Key, Time};
use crate::types::vector::Vector;
use crate::wire::session::{Asked, Code, Item, Request, ServerAddr};

pub use ask::{Answer, Ask};
pub use config::{Config, Roam, Timing};
pub use io::{
    Attached, ClientEvent, Command, Conn, Failure, Input, LostWhy, MessageState, Output, Ticket,
};
pub use journal::{Journal, Note, Waiting};
pub use meant::named;
pub use outbox::{DRAFTS_MAX, WINDOW_MAX};
pub use reasons::Refusals;

use dial::Dialer;
use outbox::Outbox;
use reread::Rereads;
use rooms::Rooms;
use session::Session;
use tip::Tip;
use unanswered::Asks;

/// Where the client stands with its server.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Phase {
    /// No connection: the next dial is the dialer's to time.
    Resting,
    /// Waits for a connection. Earlier dials may go on aside: see the dialer.
    Dialing { conn: Conn, addr: String, since: Time, probe_until: Option<Time> },
    /// Waits for the answer to the attach.
    Attaching { conn: Conn, addr: String, until: Time, probe_until: Option<Time> },
    /// Talking.
    Attached(Session),
    /// For good: detached, or refused for a reason that no server will see differently.
    Ended,
}

/// A client. See the module.
#[derive(Clone, Debug)]
pub struct Client {
    config: Config,
    /// Whether no person reads along.
    unattended: bool,
    /// Shown to the servers while there is no account.
    invitation: Option<Secret>,
    rng: Rng,
    phase: Phase,
    last_conn: u64,
    last_request: u64,
    dialer: Dialer,
    account: Option<AccountId>,
    token: Vec<u8>,
    /// The login or password reset to send before the next attach.
    login: Option<Asked>,
    /// Whether to ask if the name is free before making an account.
    checks_name: bool,
    nick: Option<String>,
    /// The newest change of that name seen.
    named_at: Option<Key>,
    /// The name that servers gave, as the program was told.
    called: String,
    /// Everything told in the open rooms, as far as lines and answers prove it: what a server must
    /// have before it takes this session over, and need not tell again.
    cursor: Vector,
    /// The same as far as tokens prove it. A line proves less when a slow client's lines are being
    /// dropped: those of its log in another room, dropped before it, are announced after it.
    base: Vector,
    /// What tokens proved when this server was asked to take the session over.
    attached_with: Vector,
    rooms: Rooms,
    outbox: Outbox,
    asks: Asks,
    rereads: Rereads,
    /// Why the next refusal comes.
    refused_for: Option<RefusedFor>,
    refusals: Refusals,
    tip: Tip,
    /// Whether the program knows that no server takes messages.
    holds: bool,
    /// Since when the program has been told that it is without a server.
    lost_at: Option<Time>,
    /// When the machine last ran: a long gap means that the whole client stood still.
    ran_at: Time,
    outputs: VecDeque<Output>,
}

impl Client {
    /// A client that knows these servers; `seed` drives its message ids and its jitter.
    pub fn new(config: Config, seed: u64) -> Self {
        let mut rng = Rng::new(seed);
        let dialer = Dialer::new(&config, &mut rng);
        let mut outbox = Outbox::new();
        let mut tip = Tip::default();
        if let Some(journal) = &config.journal {
            let newest = outbox.restore(Time::default(), journal);
            newest.into_iter().for_each(|mid| tip.used(mid));
        }
        Self {
            phase: Phase::Resting,
            last_conn: 0,
            last_request: 0,
            dialer,
            account: None,
            token: config.token.clone(),
            login: None,
            checks_name: false,
            nick: config.nick.clone(),
            named_at: None,
            called: String::new(),
            cursor: Vector::new(),
            base: Vector::new(),
            attached_with: Vector::new(),
            rooms: Rooms::new(config.remembered),
            outbox,
            asks: Asks::default(),
            rereads: Rereads::default(),
            refused_for: None,
            refusals: Refusals::default(),
            tip,
            holds: false,
            lost_at: None,
            ran_at: Time::default(),
            outputs: VecDeque::new(),
            rng,
            config,
            unattended: false,
            invitation: None,
        }
    }

    /// The same client where no person reads along: the direct messages that it is told still wait
    /// for the account's person. Servers that do not know of that take it for read.
    #[must_use]
    pub fn unattended(mut self) -> Self {
        self.unattended = true;
        self
    }

    /// The same client with a link, for servers that let no guests in without one. An invitation is used when the
    /// account is made; to come into the room that it is for, ask [`UseInvitation`] besides. A link that makes an
    /// owner lets in whoever is to open it.
    ///
    /// [`UseInvitation`]: crate::chat::features::invite::UseInvitation
    #[must_use]
    pub fn invited(mut self, secret: Secret) -> Self {
        self.invitation = Some(secret);
        self
    }

    /// The newest token: whoever keeps it is this account.
    pub fn token(&self) -> &[u8] {
        &self.token
    }

    /// What was shown of the client's rooms.
    pub const fn cursor(&self) -> &Vector {
        &self.cursor
    }

    /// Whether lines that the server dropped are being read again: they are told when all of them are
    /// there.
    pub fn is_rereading(&self) -> bool {
        !self.rereads.is_empty()
    }

    /// The account, once a server has said it.
    pub const fn account(&self) -> Option<AccountId> {
        self.account
    }

    /// The name the account goes by, as far as it is known.
    pub fn called(&self) -> &str {
        &self.called
    }

    /// The servers' clock, unix milliseconds; 0 before the first of them answered.
    pub fn clock_ms(&self, now: Time) -> u64 {
        self.tip.clock_ms(now)
    }

    /// Which of this client's own messages that is, while it is not known to be replicated.
    pub fn ticket_of(&self, mid: Mid) -> Option<Ticket> {
        self.outbox.ticket_of(mid)
    }

    /// The id of a message that failed and that a server may have taken all the same: it comes with that id then.
    pub fn given_up(&self, ticket: Ticket) -> Option<Mid> {
        self.outbox.given_up(ticket)
    }

    /// The server attached to.
    pub const fn server(&self) -> Option<&Slot> {
        match &self.phase {
            Phase::Attached(session) => Some(&session.server),
            _ => None,
        }
    }

    /// The servers known, those of the last `Welcome` with their names.
    pub fn servers(&self) -> Vec<ServerAddr> {
        self.dialer.named()
    }

    /// A room's name by its id, while it is open.
    pub fn room_name(&self, room: RoomId) -> Option<&str> {
        self.rooms.name(room)
    }

    /// A room's name by its id, while it is open and for some time after.
    pub fn known_room_name(&self, room: RoomId) -> Option<&str> {
        self.rooms.known_name(room)
    }

    /// Why things were refused that the program was told of as [`Failure`]s.
    pub const fn refusals(&self) -> &Refusals {
        &self.refusals
    }

    /// How many more messages fit the window of unanswered ones; a [`Command::Send`] beyond a
    /// window more is refused as busy.
    pub fn sends_free(&self) -> usize {
        WINDOW_MAX.saturating_sub(self.outbox.unanswered())
    }

    /// Messages not answered yet, and messages not known to be replicated yet.
    pub fn outstanding(&self) -> (usize, usize) {
        (self.outbox.unanswered(), self.outbox.len())
    }

    /// Whether the client has ended for good.
    pub const fn is_ended(&self) -> bool {
        matches!(self.phase, Phase::Ended)
    }

    /// The next thing to do.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// Takes in what has happened.
    pub fn handle(&mut self, now: Time, input: Input) {
        self.woke(now);
        match input {
            Input::Command(command) => self.on_command(now, command),
            Input::Connected(conn) => self.on_connected(now, conn),
            Input::Disconnected(conn, why) => self.on_disconnected(now, conn, why),
            Input::Stranger(conn, why) => self.on_stranger(now, conn, why),
            Input::Heard(conn) => {
                if let Some(session) = self.session(conn) {
                    session.hear(now);
                }
            }
            Input::Acknowledged(conn) => {
                if let Some(session) = self.session(conn) {
                    session.lives(now);
                }
            }
            Input::Item(conn, item) => self.on_item(now, conn, item),
            Input::Hint(conn) => self.on_hint(now, conn),
            Input::Better(conn) => self.on_better(now, conn),
            Input::Kept(batch) => {
                let safe = self.outbox.on_kept(batch);
                if !safe.is_empty() {
                    self.emit(ClientEvent::Kept(safe));
                }
                self.pump(now);
            }
            Input::Unkept(why) => {
                self.outbox.on_unkept();
                self.emit(ClientEvent::Unkept(why));
                self.pump(now);
            }
        }
        self.write_down();
    }

    /// Hands over what is to be kept.
    fn write_down(&mut self) {
        if let Some((batch, notes)) = self.outbox.take_notes() {
            self.outputs.push_back(Output::Keep(batch, notes));
        }
    }

    /// Fires every timer due at `now`. Calling early does nothing.
    pub fn handle_timeout(&mut self, now: Time) {
        self.woke(now);
        match &self.phase {
            Phase::Resting => self.dial(now),
            Phase::Dialing { probe_until, .. } | Phase::Attaching { probe_until, .. }
                if probe_until.is_some_and(|until| until <= now) =>
            {
                self.fail_over(now, LostWhy::Dead);
            }
            Phase::Dialing { since, .. } if *since + self.config.timing.beside <= now => {
                self.fail_over(now, LostWhy::Silent);
            }
            Phase::Attaching { until, .. } if *until <= now => {
                self.fail_over(now, LostWhy::Silent);
            }
            Phase::Dialing { .. } | Phase::Attaching { .. } => {}
            Phase::Attached(_) => self.on_session_timeout(now),
            Phase::Ended => {}
        }
        for ticket in self.asks.expire(now) {
            self.emit(ClientEvent::Failed { ticket, failure: Failure::TimedOut });
        }
        self.pump(now);
        self.write_down();
    }

    /// When [`Self::handle_timeout`] is due.
    pub fn next_deadline(&self) -> Option<Time> {
        let phase = match &self.phase {
            Phase::Resting => self.dialer.next_at(),
            Phase::Dialing { since, probe_until, .. } => {
                [Some(*since + self.config.timing.beside), *probe_until].into_iter().flatten().min()
            }
            Phase::Attaching { until, probe_until, .. } => {
                [Some(*until), *probe_until].into_iter().flatten().min()
            }
            Phase::Attached(session) => [
                Some(session.next_deadline(&self.config.timing)),
                self.outbox.next_deadline(),
                self.asks.retry_at(),
                self.rereads.retry_at(),
            ]
            .into_iter()
            .flatten()
            .min(),
            Phase::Ended => return None,
        };
        [phase, self.asks.deadline()].into_iter().flatten().min()
    }

    fn emit(&mut self, event: ClientEvent) {
        self.outputs.push_back(Output::Emit(event));
    }

    fn request_id(&mut self) -> RequestId {
        self.last_request += 1;
        RequestId(self.last_request)
    }

    /// A name for something that is said or changed.
    fn new_mid(&mut self, now: Time) -> Mid {
        let mid = self.tip.next_mid(now, &mut self.rng);
        // Before a server has told the time it is of no time, and what comes next need not be above it.
        if self.tip.clock_ms(now) > 0 {
            self.tip.used(mid);
        }
        mid
    }

    /// The session, if `conn` is it and not an older one whose last inputs are still coming.
    fn session(&mut self, conn: Conn) -> Option<&mut Session> {
        match &mut self.phase {
            Phase::Attached(session) if session.conn == conn => Some(session),
            _ => None,
        }
    }

    /// Silence is not held against a server while this whole process stood still (suspended, or
    /// its program was slow), nor as much of it as this process is late: the machine runs at least
    /// every ping while it is attached.
    fn woke(&mut self, now: Time) {
        let ran_at = std::mem::replace(&mut self.ran_at, now);
        let timing = &self.config.timing;
        let Phase::Attached(session) = &mut self.phase else { return };
        session.excuse(now, timing, ran_at);
        if now.since(ran_at) > timing.silence / 2 {
            session.hear(now);
            self.ping(now);
        }
    }

    fn send(&mut self, conn: Conn, request: Request) {
        self.outputs.push_back(Output::Request(conn, request));
    }

    fn on_item(&mut self, now: Time, conn: Conn, item: Item) {
        if let Phase::Attaching { conn: attaching, probe_until, .. } = &mut self.phase {
            if *attaching == conn {
                // Whatever it says, it is there.
                *probe_until = None;
                match item {
                    Item::Welcome(welcome) => self.on_welcome(now, conn, welcome),
                    Item::Refused(refused) if self.login.is_some() => {
                        self.on_login_refused(now, conn, refused);
                    }
                    // This server predates the name check.
                    Item::Refused(refused)
                        if self.checks_name && refused.code == Code::Protocol =>
                    {
                        self.checks_name = false;
                        self.fail_over(now, LostWhy::Leaving);
                    }
                    Item::Refused(refused) => self.on_attach_refused(now, refused),
                    Item::Done(_) if self.checks_name => {
                        self.checks_name = false;
                        self.attach_now(now, conn);
                    }
                    Item::Token(token) => self.token = token.token,
                    Item::Fact(fact) => {
                        self.rooms.heard(&fact);
                        self.on_fact_before(now, conn, &fact);
                    }
                    Item::Leaving(moving) => self.on_leaving(now, &moving),
                    _ => {}
                }
            }
            return;
        }
        let Some(session) = self.session(conn) else { return };
        session.hear(now);
        self.on_session_item(now, item);
    }
}

#[cfg(test)]
mod tests;
