//! The client as a pure state machine: it tracks what the application sent and received, and finds
//! a server.
//!
//! It decides which server to attach to and when to leave it (a silent server after two seconds, a
//! dead one after a probe, a cut-off one once another has confirmed a majority).
//! It keeps every message until it is replicated and resends it under the
//! same [`Mid`] after a failover. It delivers each timeline entry once, deduplicating recent
//! entries by id and older ones by its cursor. The driver provides connections, the clock and
//! files, and the application decides what to show.
//!
//! The driver calls [`Client::handle`] for each input and [`Client::handle_timeout`] when
//! [`Client::next_deadline`] is reached (or at any time). After each call it drains
//! [`Client::poll_output`] and executes the outputs in order. The first `handle_timeout` dials.

mod request;
mod upgrade;
mod change_summary;
mod changes;
mod command;
mod config;
mod connect;
mod dial;
mod io;
mod journal;
mod delivery;
mod login;
mod majority;
mod message_updates;
mod room_ref;
mod nick;
mod rejection;
mod outbox;
mod reasons;
mod refetch;
mod restrictions;
mod rooms;
mod dedup;
mod session;
mod server_clock;
mod pending;
mod sites;
mod texts;

use std::collections::VecDeque;
use std::time::Duration;

use crate::features::FeatureUpdate as _;
use crate::features::cause::Cause;
use crate::features::majority::MajorityStatus;
use crate::features::refusal_detail::RefusalDetail;
use crate::types::id::{AccountId, Mid, RequestId, RoomId, ServerName};
use crate::types::rng::Rng;
use crate::types::secret::Secret;
use crate::types::time::{Key, Time};
use crate::types::translatable::Text;
use crate::types::vector::Vector;
use crate::wire::session::{Code, ErrorReason, Item, Request, ServerAddr};

pub use config::{Config, Roam, Timing};
pub use io::{
    Attached, ClientEvent, Command, Conn, Failure, Input, LostWhy, MessageState, Output, Ticket,
};
#[doc(hidden)]
pub use journal::JournalRecord as Note;
pub use journal::{Journal, JournalRecord, Waiting};
pub use outbox::{DRAFTS_MAX, WINDOW_MAX};
pub use reasons::Refusals;
#[doc(hidden)]
pub use request::ClientRequest as Ask;
pub use request::{Answer, ClientRequest};
pub use room_ref::named;

use changes::UnreplicatedChanges;
use dial::Dialer;
use message_updates::SeenUpdates;
use outbox::Outbox;
use pending::PendingRequests;
use refetch::Refetches;
use restrictions::Restrictions;
use rooms::Rooms;
use server_clock::ServerClock;
use session::Session;

/// The connection state.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Phase {
    /// There is no connection. The dialer decides when to dial next.
    Disconnected,
    /// Waiting for a connection. Earlier dials may continue in the background.
    Dialing { conn: Conn, addr: String, since: Time, probe_until: Option<Time> },
    /// Waiting for the response to the attach.
    Attaching { conn: Conn, addr: String, until: Time, probe_until: Option<Time> },
    /// A session is established.
    Attached(Session),
    /// Final: the client detached, or was rejected for a reason that applies at every server.
    Ended,
}

/// The client state machine. See the module documentation.
#[derive(Clone, Debug)]
pub struct Client {
    config: Config,
    /// Whether no user reads the output.
    unattended: bool,
    /// The invitation presented to servers while there is no account.
    invitation: Option<Secret>,
    rng: Rng,
    phase: Phase,
    last_conn: u64,
    last_request: u64,
    dialer: Dialer,
    sites: sites::Sites,
    /// The search for a better server, while the current one has no majority.
    search: Option<majority::Search>,
    /// The connection whose server has said before its `Welcome` that it has no majority.
    cut_off_conn: Option<Conn>,
    /// Whether the application was told that it has found none.
    is_cut_off: bool,
    /// Whether nobody is looking.
    is_background: bool,
    /// How long the last dial took, and when it connected.
    dialled: (Duration, Time),
    account: Option<AccountId>,
    token: Vec<u8>,
    /// The login or password reset to send before the next attach.
    login: Option<login::PendingLogin>,
    login_refusal: Option<ErrorReason>,
    end_reason: Option<ErrorReason>,
    /// Whether to ask if the name is free before making an account.
    checks_name: bool,
    nick: Option<String>,
    /// The key of the newest name change seen.
    named_at: Option<Key>,
    /// The name assigned by the servers, as last reported to the application.
    assigned_nick: String,
    /// Everything delivered in the open rooms, as far as entries and responses prove it. A server
    /// must have these events before it takes over the session, and need not deliver them again.
    cursor: Vector,
    /// Like `cursor`, but only as far as tokens prove it. An entry proves less while a slow
    /// client's entries are being dropped, because earlier drops from its log in another room are
    /// announced after it.
    base: Vector,
    /// The value of `base` when this server was asked to take over the session.
    attached_with: Vector,
    rooms: Rooms,
    outbox: Outbox,
    requests: PendingRequests,
    changes: UnreplicatedChanges,
    restrictions: Restrictions,
    rereads: Refetches,
    updates: SeenUpdates,
    /// The detailed reason for the next rejection.
    refused_for: Option<RefusalDetail>,
    refusals: Refusals,
    texts: texts::RecentTexts,
    tip: ServerClock,
    /// Whether the application knows that no server accepts messages.
    hold_reported: bool,
    /// When the application was notified that the server was lost.
    lost_at: Option<Time>,
    /// When the state machine last ran. A long gap means that the whole client was stalled.
    ran_at: Time,
    outputs: VecDeque<Output>,
}

impl Client {
    /// Creates a client. `seed` drives its message ids and jitter.
    pub fn new(config: Config, seed: u64) -> Self {
        let mut rng = Rng::new(seed);
        let dialer = Dialer::new(&config, &mut rng);
        let mut outbox = Outbox::new();
        let mut tip = ServerClock::default();
        let restrictions = config.journal.as_ref().map(Restrictions::restore).unwrap_or_default();
        if let Some(journal) = &config.journal {
            let newest = outbox.restore(Time::default(), journal);
            newest.into_iter().for_each(|mid| tip.used(mid));
        }

        Self {
            phase: Phase::Disconnected,
            last_conn: 0,
            last_request: 0,
            dialer,
            sites: sites::Sites::default(),
            search: None,
            cut_off_conn: None,
            is_cut_off: false,
            is_background: false,
            dialled: Default::default(),
            account: None,
            token: config.token.clone(),
            login: None,
            login_refusal: None,
            end_reason: None,
            checks_name: false,
            nick: config.nick.clone(),
            named_at: None,
            assigned_nick: String::new(),
            cursor: Vector::new(),
            base: Vector::new(),
            attached_with: Vector::new(),
            rooms: Rooms::new(config.remembered),
            outbox,
            requests: PendingRequests::default(),
            changes: UnreplicatedChanges::default(),
            restrictions,
            rereads: Refetches::default(),
            updates: SeenUpdates::default(),
            refused_for: None,
            refusals: Refusals::default(),
            texts: texts::RecentTexts::default(),
            tip,
            hold_reported: false,
            lost_at: None,
            ran_at: Time::default(),
            outputs: VecDeque::new(),
            rng,
            config,
            unattended: false,
            invitation: None,
        }
    }

    /// The code and arguments of an English text in a recent event or update. Older servers send no codes.
    pub fn text_of(&self, english: &str) -> Text {
        self.texts.find(english)
    }

    /// Recognises the reason in a recent event, if it is one that clients act on.
    pub fn cause_of(&self, reason: &str) -> Option<Cause> {
        Cause::of(&self.text_of(reason))
    }

    /// Marks the client as unattended: direct messages delivered to it stay unread for the
    /// account's user. Older servers mark them as read.
    #[must_use]
    pub fn unattended(mut self) -> Self {
        self.unattended = true;
        self
    }

    /// Sets the secret of a link, for servers that admit no guests without one. An invitation is
    /// used when the account is created. To join the room that it is for, also send
    /// [`UseInvitation`]. An owner link admits whoever opens it.
    ///
    /// [`UseInvitation`]: crate::features::invite::UseInvitation
    #[must_use]
    pub fn invited(mut self, secret: Secret) -> Self {
        self.invitation = Some(secret);
        self
    }

    /// The newest token. Anyone who holds it can act as this account.
    pub fn token(&self) -> &[u8] {
        &self.token
    }

    /// The events delivered in the client's rooms.
    pub const fn cursor(&self) -> &Vector {
        &self.cursor
    }

    /// Whether entries that the server dropped are being refetched. They are delivered once all
    /// have arrived.
    pub fn is_rereading(&self) -> bool {
        !self.rereads.is_empty()
    }

    /// The account, once a server has reported it.
    pub const fn account(&self) -> Option<AccountId> {
        self.account
    }

    /// The account's name, as far as it is known.
    pub fn called(&self) -> &str {
        &self.assigned_nick
    }

    /// The servers' clock in Unix milliseconds, or 0 before the first server has answered.
    pub fn clock_ms(&self, now: Time) -> u64 {
        self.tip.clock_ms(now)
    }

    /// The ticket of one of this client's messages, until it is known to be replicated.
    pub fn ticket_of(&self, mid: Mid) -> Option<Ticket> {
        self.outbox.ticket_of(mid)
    }

    /// The id of a failed message that a server may still have accepted. If so, it will arrive with
    /// that id.
    pub fn given_up(&self, ticket: Ticket) -> Option<Mid> {
        self.outbox.given_up(ticket)
    }

    /// The server that the client is attached to.
    pub const fn server(&self) -> Option<&ServerName> {
        match &self.phase {
            Phase::Attached(session) => Some(&session.server),
            _ => None,
        }
    }

    /// The known servers with their names, including those of the last `Welcome`.
    pub fn servers(&self) -> Vec<ServerAddr> {
        self.dialer.named_servers()
    }

    /// A room's name by its id, while it is open.
    pub fn room_name(&self, room: RoomId) -> Option<&str> {
        self.rooms.name(room)
    }

    /// A room's name by its id, while it is open and for some time after.
    pub fn known_room_name(&self, room: RoomId) -> Option<&str> {
        self.rooms.known_name(room)
    }

    /// The detailed reasons for rejections that were reported as [`Failure`]s.
    pub const fn refusals(&self) -> &Refusals {
        &self.refusals
    }

    /// How many more messages fit in the window of unacknowledged messages. A [`Command::Send`] far
    /// beyond the window is rejected as busy.
    pub fn sends_free(&self) -> usize {
        WINDOW_MAX.saturating_sub(self.outbox.unanswered())
    }

    /// The number of unacknowledged messages, and the number not yet known to be replicated.
    pub fn outstanding(&self) -> (usize, usize) {
        (self.outbox.unanswered(), self.outbox.len())
    }

    /// Whether the client has ended permanently.
    pub const fn is_ended(&self) -> bool {
        matches!(self.phase, Phase::Ended)
    }

    /// Why the client has ended, if it was refused. After [`ErrorReason::LoginExpired`] and [`ErrorReason::SecondFactorRequired`], keep
    /// the token and the journal: the messages can be sent once the user has logged in again.
    pub const fn end_reason(&self) -> Option<ErrorReason> {
        self.end_reason
    }

    /// Returns the next output for the driver.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// Handles an input.
    pub fn handle(&mut self, now: Time, input: Input) {
        self.account_for_stall(now);
        match input {
            Input::Command(command) => self.on_command(now, command),
            Input::Connected(conn) if self.is_majority_probe(conn) => {
                self.on_probe_connected(now, conn);
            }
            Input::Disconnected(conn, _) | Input::Stranger(conn, _)
                if self.is_majority_probe(conn) =>
            {
                self.drop_probe(now, conn);
            }
            Input::Item(conn, item) if self.is_majority_probe(conn) => {
                self.on_probe_item(now, conn, &item);
            }
            Input::Connected(conn) => self.on_connected(now, conn),
            Input::Disconnected(conn, reason) => self.on_disconnected(now, conn, reason),
            Input::Stranger(conn, reason) => self.on_untrusted_server(now, conn, reason),
            Input::Heard(conn) => {
                self.on_progress(now, conn);
                if let Some(session) = self.session(conn) {
                    session.record_traffic(now);
                }
            }
            Input::Acknowledged(conn) => {
                if let Some(session) = self.session(conn) {
                    session.on_packet_acked(now);
                }
            }
            Input::Item(conn, item) => self.on_item(now, conn, item),
            Input::Hint(conn) => self.on_hint(now, conn),
            Input::Better(conn) => self.on_upgrade_available(now, conn),
            Input::Kept(batch) => {
                let safe = self.outbox.on_persisted(batch);
                if !safe.is_empty() {
                    self.emit(ClientEvent::Kept(safe));
                }
                self.pump(now);
            }
            Input::Unkept(reason) => {
                self.outbox.on_journal_failed();
                self.emit(ClientEvent::Unkept(reason));
                self.pump(now);
            }
        }

        self.advance_search(now);
        self.update_resting(now);
        self.flush_journal();
    }

    /// Sets whether nobody is looking. An idle client then checks its server only every 25 seconds, and so notices a failure later.
    pub fn set_background(&mut self, now: Time, is_background: bool) {
        self.is_background = is_background;
        if let Some(search) = self.search.as_mut().filter(|_| !is_background) {
            search.hurry(now);
        }
        self.update_resting(now);
    }

    /// Whether the client is in the background and waits for nothing.
    pub const fn is_resting(&self) -> bool {
        matches!(&self.phase, Phase::Attached(session) if session.is_resting)
    }

    fn update_resting(&mut self, now: Time) {
        let is_resting = self.is_background
            && self.outbox.unanswered() == 0
            && self.requests.is_empty()
            && self.rereads.is_empty();
        if let Phase::Attached(session) = &mut self.phase
            && std::mem::replace(&mut session.is_resting, is_resting)
            && !is_resting
        {
            session.record_traffic(now);
            self.ran_at = now;
        }
    }

    /// The request timeout, which is longer on a slow link.
    fn patience(&self) -> Duration {
        let response = if let Phase::Attached(session) = &self.phase {
            session.response_time()
        } else {
            self.dialled.0
        };
        self.config.timing.patience.max((response * 30).min(dial::PROGRESS_LIMIT))
    }

    /// Emits the pending journal records.
    fn flush_journal(&mut self) {
        self.journal_restrictions();
        if let Some((batch, notes)) = self.outbox.take_notes() {
            self.outputs.push_back(Output::Keep(batch, notes));
        }
    }

    /// Fires every timer due at `now`. Calling early does nothing.
    pub fn handle_timeout(&mut self, now: Time) {
        self.account_for_stall(now);
        self.on_login_timeout(now);
        match &self.phase {
            Phase::Disconnected => self.dial(now),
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

        for ticket in self.requests.expire(now) {
            self.emit(ClientEvent::Failed { ticket, failure: Failure::TimedOut });
        }
        if let Phase::Attached(session) = &mut self.phase {
            session.looks_until.take_if(|until| *until <= now);
        }

        self.look_for_nearer(now);
        self.advance_search(now);
        self.pump(now);
        self.update_resting(now);
        self.flush_journal();
    }

    /// When [`Self::handle_timeout`] is due.
    pub fn next_deadline(&self) -> Option<Time> {
        let phase = match &self.phase {
            Phase::Disconnected => self.dialer.next_at(),
            Phase::Dialing { since, probe_until, .. } => {
                [Some(*since + self.config.timing.beside), *probe_until].into_iter().flatten().min()
            }
            Phase::Attaching { until, probe_until, .. } => {
                [Some(*until), *probe_until].into_iter().flatten().min()
            }
            // Nothing is sent meanwhile.
            Phase::Attached(session @ Session { looks_until: Some(until), .. }) => {
                let search = self.search.as_ref().map(|search| search.due);
                search.into_iter().chain([session.next_deadline(&self.config.timing), *until]).min()
            }
            Phase::Attached(session) => [
                Some(session.next_deadline(&self.config.timing)),
                self.outbox.next_deadline().filter(|_| !self.restrictions.is_arriving()),
                self.requests.retry_at(),
                self.rereads.retry_at(),
                self.sites.next_deadline(),
                self.search.as_ref().map(|search| search.due),
            ]
            .into_iter()
            .flatten()
            .min(),
            Phase::Ended => return None,
        };
        let login = self.login.as_ref().and_then(login::PendingLogin::next_deadline);
        [phase, login, self.requests.deadline()].into_iter().flatten().min()
    }

    fn emit(&mut self, event: ClientEvent) {
        self.outputs.push_back(Output::Emit(event));
    }

    fn request_id(&mut self) -> RequestId {
        self.last_request += 1;
        RequestId(self.last_request)
    }

    /// Creates an id for a message or a change.
    fn new_mid(&mut self, now: Time) -> Mid {
        let mid = self.tip.next_mid(now, &mut self.rng);
        // Until a server has reported the time, the id has no valid timestamp, so later ids need
        // not exceed it.
        if self.tip.clock_ms(now) > 0 {
            self.tip.used(mid);
        }
        mid
    }

    /// The session, if `conn` is its connection and not an older one whose last inputs are still
    /// arriving.
    fn session(&mut self, conn: Conn) -> Option<&mut Session> {
        match &mut self.phase {
            Phase::Attached(session) if session.conn == conn => Some(session),
            _ => None,
        }
    }

    /// Avoids blaming the server for silence while this process was stalled (suspended, or blocked
    /// by its application) or late. While attached, the state machine normally runs at least once
    /// per ping interval.
    fn account_for_stall(&mut self, now: Time) {
        let ran_at = std::mem::replace(&mut self.ran_at, now);
        if now == ran_at {
            return; // another item of the same read
        }

        let timing = &self.config.timing;
        let Phase::Attached(session) = &mut self.phase else { return };
        session.add_grace(now, timing, ran_at);
        if now.since(ran_at) > timing.silence / 2 + (session.ping_period(timing) - timing.ping) {
            session.record_traffic(now);
            self.ping(now);
        }
    }

    fn send(&mut self, conn: Conn, request: Request) {
        self.outputs.push_back(Output::Request(conn, request));
    }

    fn on_item(&mut self, now: Time, conn: Conn, item: Item) {
        if let Phase::Attaching { conn: attaching, probe_until, .. } = &mut self.phase {
            if *attaching == conn {
                // Any item proves that the server is alive.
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
                    Item::Fact(update) if self.texts.on_update(&update) => {}
                    Item::Fact(update) if update.number == MajorityStatus::NUMBER => {
                        self.cut_off_conn = Some(conn);
                    }
                    Item::Fact(update) => {
                        self.rooms.on_update(&update);
                        self.on_update_before_attach(now, conn, &update);
                    }
                    Item::Leaving(moving) => self.on_leaving(now, &moving),
                    _ => {}
                }
            }
            return;
        }

        let Some(session) = self.session(conn) else { return };
        session.record_traffic(now);
        self.on_session_item(now, item);
    }
}

#[cfg(test)]
mod tests;
