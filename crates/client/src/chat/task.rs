//! The background task of a session. It owns the [`Driver`], which connects the client state
//! machine to the network.
//!
//! The *program* is the code that uses this library. Its `Chat` handles send a [`Call`] to the task
//! for whatever needs the session, and its `Events` receive the task's events. Each request or
//! message has a ticket. The task remembers which caller waits for which ticket, and replies when
//! the client reports a result for it. Other events are queued for the program, as [`Activity`]
//! values.
//!
//! The task also publishes the session's [`State`] and a few other values on watch channels, which
//! `Chat` reads without a call, and it keeps the account's file up to date.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::client::{
    Answer, Attached, ClientEvent, ClientRequest, Command, Failure, LostWhy, MessageState,
    Refusals, Ticket,
};
use chatty_protocol::session::{Level, Target};
use chatty_protocol::types::message::Extras;
use tokio::sync::{Semaphore, mpsc, oneshot, watch};

use super::State;
use super::activities::ActivityDecoder;
use super::removals::Removals;
use super::stored_account::Account;
use crate::activity::Activity;
use crate::driver::{Driver, Received};
use crate::events::Event;
use crate::identity::supersedes;
use crate::transfer::FileServers;

/// The number of queued events at which the task stops reading from the server, unless a call
/// awaits its answer. The server later reports what the session has missed.
const EVENTS_MAX: usize = 8192;

/// How long to wait for the connection to close.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(200);

/// The ticket under which the refusal of the whole session is recorded. No request has it.
pub(super) const SESSION: Ticket = Ticket(0);

/// A closure that submits a request to the driver. It hides the type of the request.
type RequestFn = Box<dyn FnOnce(&mut Driver) + Send>;
/// A closure that runs when a query has completed or failed. It takes the query's updates from the
/// driver and replies to the caller.
type CompletionFn = Box<dyn FnOnce(&mut Driver, Result<Answer, Failure>) + Send>;

/// A call from the program to its session.
pub(super) enum Call {
    /// Sends a message. Without `reply`, the result is reported only as an event.
    Send {
        ticket: Ticket,
        to: Target,
        text: String,
        level: Level,
        extras: Extras,
        reply: Option<oneshot::Sender<Result<MessageState, Failure>>>,
    },
    /// Sends one of the client's built-in requests, as opposed to a feature's.
    Request {
        ticket: Ticket,
        request: ClientRequest,
        reply: oneshot::Sender<Result<Answer, Failure>>,
    },
    /// Sends a feature request. `request` must submit it under `ticket`.
    Feature { ticket: Ticket, request: RequestFn, reply: oneshot::Sender<Result<Answer, Failure>> },
    /// Like `Feature`, for a request whose result is the updates that the server sends for it.
    Query { ticket: Ticket, request: RequestFn, done: CompletionFn },
    /// Reports that the password has changed. Older tokens are then invalid, so the new token is
    /// saved in all of the account's files.
    Renewed,
    /// Makes each nickname stand for the first user that it leads to.
    KeepRecipients,
    /// Asks for the cluster time, in Unix milliseconds.
    Clock(oneshot::Sender<u64>),
    /// Waits until the session's changes, such as bans, are all replicated or one is overdue. The
    /// reply is [`Level::Replicated`] or [`Level::Stored`], respectively.
    ChangeLevel(oneshot::Sender<Level>),
    /// Asks for the servers to transfer files with.
    FileServers(oneshot::Sender<FileServers>),
    /// Ends the session. The reply comes once the connection is closed.
    Detach(oneshot::Sender<()>),
}

/// The state of a session's task.
pub(super) struct Task {
    driver: Driver,
    account: Account,
    state: watch::Sender<State>,
    /// The reasons for the refusals that were reported to the program.
    refusals: watch::Sender<Refusals>,
    /// The details of kicks and bans, which the program can look up after their events.
    removals: watch::Sender<Removals>,
    /// Whether the session's server is cut off, and the client has found no better one.
    is_cut_off: watch::Sender<bool>,
    /// Whether the session's server is cut off, even if the client may still find a better one.
    is_server_cut_off: watch::Sender<bool>,
    /// Whether a message that is only stored can be expected to be replicated soon.
    may_reach_majority: watch::Sender<bool>,
    /// The send window, which limits the number of unanswered messages. `Chat` takes a permit for
    /// each message, and the task returns it.
    window: Arc<Semaphore>,
    /// Events that the program has not taken yet.
    queued_events: VecDeque<Activity>,
    /// Turns the client's events and updates into the program's events.
    decoder: ActivityDecoder,
    /// The waiting callers of [`Call::Request`] and [`Call::Feature`].
    requests: BTreeMap<Ticket, oneshot::Sender<Result<Answer, Failure>>>,
    /// The completions of the pending [`Call::Query`] calls.
    queries: BTreeMap<Ticket, CompletionFn>,
    /// The waiting callers of [`Call::Send`].
    sends: BTreeMap<Ticket, oneshot::Sender<Result<MessageState, Failure>>>,
    /// The unanswered messages, each of which holds a permit of the send window.
    unanswered: BTreeSet<Ticket>,
    /// The waiting callers of [`Call::Detach`].
    detach_waiters: Vec<oneshot::Sender<()>>,
    /// The waiting callers of [`Call::ChangeLevel`].
    level_waiters: Vec<oneshot::Sender<Level>>,
}

/// Whether the task continues.
#[derive(PartialEq, Eq)]
enum Flow {
    Continue,
    Stop,
}

impl Task {
    /// Creates the task. `unanswered` has the messages restored from the outbox for which permits
    /// have already been deducted from `window`.
    pub(super) fn new(
        driver: Driver,
        account: Account,
        state: watch::Sender<State>,
        refusals: watch::Sender<Refusals>,
        window: Arc<Semaphore>,
        unanswered: BTreeSet<Ticket>,
    ) -> Self {
        Self {
            driver,
            account,
            state,
            refusals,
            removals: watch::Sender::default(),
            is_cut_off: watch::Sender::new(false),
            is_server_cut_off: watch::Sender::new(false),
            may_reach_majority: watch::Sender::new(true),
            window,
            queued_events: VecDeque::new(),
            decoder: ActivityDecoder::default(),
            requests: BTreeMap::new(),
            queries: BTreeMap::new(),
            sends: BTreeMap::new(),
            unanswered,
            detach_waiters: Vec::new(),
            level_waiters: Vec::new(),
        }
    }

    pub(super) fn removals(&self) -> watch::Receiver<Removals> {
        self.removals.subscribe()
    }

    pub(super) fn watch_cut_off(&self) -> watch::Receiver<bool> {
        self.is_cut_off.subscribe()
    }

    pub(super) fn watch_server_cut_off(&self) -> watch::Receiver<bool> {
        self.is_server_cut_off.subscribe()
    }

    pub(super) fn watch_majority(&self) -> watch::Receiver<bool> {
        self.may_reach_majority.subscribe()
    }

    /// Runs the session until it ends, then closes the connection and delivers the remaining
    /// events.
    pub(super) async fn run(
        mut self,
        mut calls: mpsc::Receiver<Call>,
        events: mpsc::Sender<Activity>,
    ) {
        // False once the program has dropped its `Events`.
        let mut is_listening = true;
        // False once the program has dropped its last `Chat`.
        let mut has_callers = true;

        loop {
            // A waiting call's answer may be behind any number of events, so the limit doesn't
            // apply then.
            let may_read = self.queued_events.len() < EVENTS_MAX || self.has_waiting_calls();
            let has_events = is_listening && !self.queued_events.is_empty();

            tokio::select! {
                reserved = events.reserve(), if has_events => match reserved {
                    Ok(slot) => {
                        if let Some(event) = self.queued_events.pop_front() {
                            slot.send(event);
                        }
                    }
                    Err(_) => {
                        is_listening = false;
                        self.queued_events.clear();
                    }
                },
                call = calls.recv(), if has_callers => match call {
                    Some(call) => self.on_call(call),
                    None => {
                        has_callers = false;
                        self.driver.command(Command::Detach);
                    }
                },
                received = self.driver.receive(), if may_read => {
                    if self.on_received(received, is_listening) == Flow::Stop {
                        break;
                    }
                }
            }

            self.is_server_cut_off.send_replace(self.driver.client().is_server_cut_off());
            self.may_reach_majority.send_replace(self.driver.client().may_reach_majority());
            self.answer_level_waiters();
            if self.account.is_save_due() {
                self.save_account();
            }
        }

        self.save_account();
        // This fails the calls that wait for a permit of the send window.
        self.window.close();

        // Finish writing the outbox, and close the connection.
        self.driver.settle(CLOSE_TIMEOUT).await;
        // The last write to the outbox may have recreated a deleted account's file.
        self.account.remove_deleted_files();

        for done in self.detach_waiters {
            // An error means that the caller has stopped waiting.
            let _ = done.send(());
        }

        for event in self.queued_events {
            if events.send(event).await.is_err() {
                break;
            }
        }
    }

    /// Whether any call waits for an answer from the server.
    fn has_waiting_calls(&self) -> bool {
        !self.requests.is_empty()
            || !self.queries.is_empty()
            || !self.sends.is_empty()
            || !self.level_waiters.is_empty()
    }

    /// Replies to [`Call::ChangeLevel`], if the durability of the session's changes is known by
    /// now.
    fn answer_level_waiters(&mut self) {
        if !self.level_waiters.is_empty()
            && let Some(level) = self.driver.client().change_level()
        {
            for reply in self.level_waiters.drain(..) {
                // The caller may have given up.
                let _ = reply.send(level);
            }
        }
    }

    /// Saves the account's newest token. A failure is reported to the program as a notice.
    fn save_account(&mut self) {
        if let Err(error) = self.account.save(self.driver.client()) {
            self.queued_events.push_back(Activity::Event(Event::Notice(error.to_string())));
            // Report the error only once.
            self.account.stop_saving();
        }
    }

    /// Executes a call, and remembers its caller if the reply has to wait.
    fn on_call(&mut self, call: Call) {
        // The account's other programs on this computer may have left unreplicated restrictions,
        // such as bans. The client must adopt them before it sends anything else. They come as a
        // journal without messages, so there are no tickets to keep.
        if let Some(restrictions) = self.account.take_new_restrictions() {
            self.driver.with(|client, now| drop(client.adopt_journal(now, &restrictions)));
        }

        match call {
            Call::Send { ticket, to, text, level, extras, reply } => {
                self.unanswered.insert(ticket);
                if let Some(reply) = reply {
                    self.sends.insert(ticket, reply);
                }
                self.driver.with(|client, now| {
                    client.send_with(now, ticket, (to, text, level), extras);
                });
            }
            Call::Request { ticket, request, reply } => {
                self.requests.insert(ticket, reply);
                self.driver.command(Command::Ask { ticket, ask: request });
            }
            Call::Feature { ticket, request, reply } => {
                self.requests.insert(ticket, reply);
                request(&mut self.driver);
            }
            Call::Query { ticket, request, done } => {
                self.queries.insert(ticket, done);
                request(&mut self.driver);
            }
            Call::Renewed => {
                self.save_account();
                self.account.renew_copies();
            }
            Call::KeepRecipients => self.driver.with(|client, _now| client.keep_recipients()),
            Call::Clock(reply) => self.driver.with(|client, now| {
                // The caller may have given up.
                let _ = reply.send(client.clock_ms(now));
            }),
            Call::ChangeLevel(reply) => {
                // Forget the callers that have given up, so that the list stays short.
                self.level_waiters.retain(|earlier| !earlier.is_closed());
                self.level_waiters.push(reply);
            }
            Call::FileServers(reply) => {
                // The caller may have given up.
                let _ = reply.send(self.driver.file_servers(self.driver.client()));
            }
            Call::Detach(done) => {
                self.detach_waiters.push(done);
                self.driver.command(Command::Detach);
            }
        }
    }

    /// Handles what the driver has received. Events are queued only if the program `is_listening`.
    fn on_received(&mut self, received: Received, is_listening: bool) -> Flow {
        match received {
            Received::Event(event) => return self.on_event(event, is_listening),
            Received::Update(update) if is_listening => {
                let activity = self.decoder.update(update, self.driver.client());
                self.queued_events.push_back(activity);
            }
            Received::Majority(status) => {
                self.is_cut_off.send_replace(!status.has_majority);
            }
            Received::Update(_) => {}
            // This only wakes the loop in `run`, which then calls `answer_level_waiters`.
            Received::ChangeLevel => {}
        }
        Flow::Continue
    }

    /// Records an event of the client in the account's files and the published values. Then passes
    /// it to the caller that waits for it, or queues it for the program.
    fn on_event(&mut self, event: ClientEvent, is_listening: bool) -> Flow {
        let flow = match &event {
            ClientEvent::Ended(_) => Flow::Stop,
            _ => Flow::Continue,
        };
        self.account.forget_if_deleted(&event, self.driver.client());

        // If the client has moved to a server that lacks a restriction, such as a ban, it fails one
        // message to warn the user, and may then drop the restriction. Save that change now,
        // because the program may exit at once.
        if matches!(event, ClientEvent::Failed { .. }) {
            self.account.save_restrictions(self.driver.client());
        }

        // A server has refused the whole session.
        if let Some(reason) = self.driver.client().end_reason() {
            self.refusals.send_modify(|refusals| refusals.note(SESSION, reason));
        }

        self.update_state(&event);
        if Removals::concerns(&event) {
            self.removals.send_modify(|removals| removals.note(&event, self.driver.client()));
        }

        let Some(event) = self.reply_to_caller(event) else { return flow };
        if is_listening && let Some(activity) = self.decoder.event(event, self.driver.client()) {
            self.queued_events.push_back(activity);
        }
        flow
    }

    /// Passes a result to the call that waits for it. Returns the event if it also belongs in the
    /// program's stream.
    fn reply_to_caller(&mut self, event: ClientEvent) -> Option<ClientEvent> {
        match event {
            ClientEvent::Answered { ticket, answer } => {
                self.on_answer(ticket, answer);
                None
            }
            // One of the session's own messages has reached a durability level, such as stored.
            ClientEvent::Message(progress) => {
                self.release_permit(progress.ticket);
                if let Some(reply) = self.sends.remove(&progress.ticket) {
                    let _ = reply.send(Ok(progress.clone()));
                }
                Some(ClientEvent::Message(progress))
            }
            ClientEvent::Failed { ticket, failure } => self.on_failure(ticket, failure),
            event => Some(event),
        }
    }

    /// Passes the answer to a request or query to the call that waits for it.
    fn on_answer(&mut self, ticket: Ticket, answer: Answer) {
        if let Answer::Named(named) = &answer {
            self.set_nick(&named.nick, named.taken.as_deref());
        }

        if let Some(done) = self.queries.remove(&ticket) {
            done(&mut self.driver, Ok(answer));
        } else if let Some(reply) = self.requests.remove(&ticket) {
            // The caller may have given up.
            let _ = reply.send(Ok(answer));
        }
    }

    /// Passes a failure to the call that waits for it. If there is none, returns it as an event for
    /// the program.
    fn on_failure(&mut self, ticket: Ticket, failure: Failure) -> Option<ClientEvent> {
        self.release_permit(ticket);

        if let Some(reply) = self.requests.remove(&ticket) {
            let _ = reply.send(Err(failure));
            return None;
        }
        if let Some(done) = self.queries.remove(&ticket) {
            done(&mut self.driver, Err(failure));
            return None;
        }

        // The program can ask for the detailed reason with `Chat::why`.
        if let Some(reason) = self.driver.client().refusals().why(ticket, &failure) {
            self.refusals.send_modify(|refusals| refusals.note(ticket, reason));
        }
        if let Some(reply) = self.sends.remove(&ticket) {
            let _ = reply.send(Err(failure));
            return None;
        }

        Some(ClientEvent::Failed { ticket, failure })
    }

    /// Returns a message's permit to the send window. Does nothing if the ticket holds no permit.
    fn release_permit(&mut self, ticket: Ticket) {
        if self.unanswered.remove(&ticket) {
            self.window.add_permits(1);
        }
    }

    /// Publishes the account's new nickname. If another user holds the nickname that was requested,
    /// `taken` is that nickname and `nick` is a substitute, under which the account is not stored.
    fn set_nick(&mut self, nick: &str, taken: Option<&str>) {
        self.state.send_modify(|state| nick.clone_into(&mut state.nick));
        if taken.is_none() {
            self.account.renamed(nick);
        }
    }

    /// Updates the published [`State`], and saves the account on attaching.
    fn update_state(&mut self, event: &ClientEvent) {
        match event {
            ClientEvent::Attached(Attached { server, account, nick, .. }) => {
                let servers = self.driver.client().servers();
                self.state.send_modify(|state| {
                    state.server = Some(server.clone());
                    state.account = Some(*account);
                    state.nick.clone_from(nick);
                    state.servers = servers;
                    // Connection errors no longer matter. But `Unable` errors remain, because the
                    // client may now be attached to a server that accepts no messages.
                    state.troubles.retain(|(_, reason)| matches!(reason, LostWhy::Unable(..)));
                });

                // A token from a later login or password than the saved one must reach the copies
                // of the account's file too. Compare first, because saving updates `account.token`.
                let is_renewed = supersedes(self.driver.client().token(), &self.account.token);
                self.save_account();
                if is_renewed {
                    self.account.renew_copies();
                }
            }
            // No server accepts writes, so the client holds its messages back.
            ClientEvent::Held { server, why: reason } => self.state.send_modify(|state| {
                state.record_error(server.as_str(), reason);
            }),
            ClientEvent::Lost { server, why: reason } => self.state.send_modify(|state| {
                state.server = None;
                // `Looking` means that the client left to try other servers. `Held` has recorded
                // the real error.
                if *reason != LostWhy::Looking {
                    state.record_error(server.as_str(), reason);
                }
            }),
            ClientEvent::Unreachable { addr, why: reason } => self.state.send_modify(|state| {
                state.record_error(addr, reason);
            }),
            // A server has accepted a message, so earlier errors no longer matter.
            ClientEvent::Message(_) => {
                // The closure returns whether it has changed the state.
                self.state.send_if_modified(|state| {
                    let had_errors = !state.troubles.is_empty();
                    state.troubles.clear();
                    had_errors
                });
            }
            ClientEvent::Named { nick, taken } => self.set_nick(nick, taken.as_deref()),
            ClientEvent::Ended(reason) => self.state.send_modify(|state| {
                state.server = None;
                state.ended = Some(reason.clone());
            }),
            _ => {}
        }
    }
}
