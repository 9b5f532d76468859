//! The task that owns a session's driver. It receives calls and produces answers and events.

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

/// The maximum number of events queued for the program. At this limit the client stops reading,
/// unless a call awaits its answer, and the server later reports the gap.
const EVENTS_MAX: usize = 8192;

/// The ticket under which the refusal of the whole session is recorded. No request has it.
pub(super) const SESSION: Ticket = Ticket(0);

/// Submits a request to the driver.
type RequestFn = Box<dyn FnOnce(&mut Driver) + Send>;
/// Handles the request's success or failure.
type CompletionFn = Box<dyn FnOnce(&mut Driver, Result<Answer, Failure>) + Send>;

/// A call from the program to its session.
pub(super) enum Call {
    Send {
        ticket: Ticket,
        to: Target,
        text: String,
        level: Level,
        extras: Extras,
        reply: Option<oneshot::Sender<Result<MessageState, Failure>>>,
    },
    Request {
        ticket: Ticket,
        request: ClientRequest,
        reply: oneshot::Sender<Result<Answer, Failure>>,
    },
    /// A feature request with this ticket.
    Feature {
        ticket: Ticket,
        request: RequestFn,
        reply: oneshot::Sender<Result<Answer, Failure>>,
    },
    /// A feature request whose result is the updates that the server sends for it.
    Query {
        ticket: Ticket,
        request: RequestFn,
        done: CompletionFn,
    },
    /// The password has changed, so older tokens are invalid.
    Renewed,
    /// Asks for the servers' current time.
    Clock(oneshot::Sender<u64>),
    /// Waits until the durability of the session's changes is known.
    ChangeLevel(oneshot::Sender<Level>),
    FileServers(oneshot::Sender<FileServers>),
    Detach(oneshot::Sender<()>),
}

/// The task that owns the driver.
pub(super) struct Task {
    driver: Driver,
    account: Account,
    state: watch::Sender<State>,
    /// The reasons for the refusals that were reported to the program.
    refusals: watch::Sender<Refusals>,
    removals: watch::Sender<Removals>,
    is_cut_off: watch::Sender<bool>,
    may_reach_majority: watch::Sender<bool>,
    window: Arc<Semaphore>,
    /// Events that the program has not taken yet.
    waiting: VecDeque<Activity>,
    decoder: ActivityDecoder,
    requests: BTreeMap<Ticket, oneshot::Sender<Result<Answer, Failure>>>,
    queries: BTreeMap<Ticket, CompletionFn>,
    sends: BTreeMap<Ticket, oneshot::Sender<Result<MessageState, Failure>>>,
    /// Messages that hold a permit of the send window.
    unanswered: BTreeSet<Ticket>,
    detach_waiters: Vec<oneshot::Sender<()>>,
    level_waiters: Vec<oneshot::Sender<Level>>,
}

/// Whether the task continues.
#[derive(PartialEq, Eq)]
enum Flow {
    Continue,
    Stop,
}

impl Task {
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
            may_reach_majority: watch::Sender::new(true),
            window,
            waiting: VecDeque::new(),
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

    pub(super) fn watch_majority(&self) -> watch::Receiver<bool> {
        self.may_reach_majority.subscribe()
    }

    pub(super) async fn run(
        mut self,
        mut calls: mpsc::Receiver<Call>,
        events: mpsc::Sender<Activity>,
    ) {
        let mut listening = true;
        let mut calling = true;
        loop {
            let awaits = !(self.requests.is_empty()
                && self.queries.is_empty()
                && self.sends.is_empty()
                && self.level_waiters.is_empty());
            let reads = self.waiting.len() < EVENTS_MAX || awaits;

            let waits = listening && !self.waiting.is_empty();
            tokio::select! {
                permit = events.reserve(), if waits => match permit {
                    Ok(permit) => {
                        if let Some(event) = self.waiting.pop_front() {
                            permit.send(event);
                        }
                    }
                    Err(_) => {
                        listening = false;
                        self.waiting.clear();
                    }
                },
                call = calls.recv(), if calling => match call {
                    Some(call) => self.on_call(call),
                    None => {
                        calling = false;
                        self.driver.command(Command::Detach);
                    }
                },
                received = self.driver.receive(), if reads => match received {
                    Received::Event(event) => {
                        if self.on_event(event, listening) == Flow::Stop {
                            break;
                        }
                    }
                    Received::Update(update) if listening => {
                        self.waiting.push_back(self.decoder.update(update, self.driver.client()));
                    }
                    Received::Majority(status) => {
                        self.is_cut_off.send_replace(!status.has_majority);
                    }
                    Received::Update(_) | Received::ChangeLevel => {}
                },
            }
            self.may_reach_majority.send_replace(self.driver.client().may_reach_majority());

            if !self.level_waiters.is_empty()
                && let Some(level) = self.driver.client().change_level()
            {
                // A caller may have given up.
                self.level_waiters.drain(..).for_each(|reply| _ = reply.send(level));
            }

            if self.account.is_save_due() {
                self.save();
            }
        }

        self.save();
        self.window.close();
        self.driver.settle(Duration::from_millis(200)).await;
        self.account.remove_deleted_files();
        for done in self.detach_waiters {
            // An error means that the caller has stopped waiting.
            let _ = done.send(());
        }

        for event in self.waiting {
            if events.send(event).await.is_err() {
                break;
            }
        }
    }

    fn save(&mut self) {
        if let Err(error) = self.account.save(self.driver.client()) {
            self.waiting.push_back(Activity::Event(Event::Notice(error.to_string())));
            // Report the error only once.
            self.account.stop_saving();
        }
    }

    fn on_call(&mut self, call: Call) {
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
                self.save();
                self.account.renew_copies();
            }
            Call::Clock(reply) => self.driver.with(|client, now| {
                // The caller may have given up.
                let _ = reply.send(client.clock_ms(now));
            }),
            Call::ChangeLevel(reply) => {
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

    fn on_event(&mut self, event: ClientEvent, listening: bool) -> Flow {
        let flow = match &event {
            ClientEvent::Ended(_) => Flow::Stop,
            _ => Flow::Continue,
        };
        self.account.forget_if_deleted(&event, self.driver.client());

        // A missing restriction refuses only one message, also if the program then exits at once.
        if matches!(event, ClientEvent::Failed { .. }) {
            self.account.save_restrictions(self.driver.client());
        }
        if let Some(reason) = self.driver.client().end_reason() {
            self.refusals.send_modify(|refusals| refusals.note(SESSION, reason));
        }

        self.update_state(&event);
        if Removals::concerns(&event) {
            self.removals.send_modify(|removals| removals.note(&event, self.driver.client()));
        }

        let event = match event {
            ClientEvent::Answered { ticket, answer } => {
                if let Answer::Named(named) = &answer {
                    self.set_nick(&named.nick, named.taken.is_none());
                }
                if let Some(done) = self.queries.remove(&ticket) {
                    done(&mut self.driver, Ok(answer));
                    return flow;
                }

                if let Some(reply) = self.requests.remove(&ticket) {
                    // The caller may have given up.
                    let _ = reply.send(Ok(answer));
                }
                return flow;
            }
            ClientEvent::Message(state) => {
                self.release_permit(state.ticket);
                if let Some(reply) = self.sends.remove(&state.ticket) {
                    let _ = reply.send(Ok(state.clone()));
                }
                ClientEvent::Message(state)
            }
            ClientEvent::Failed { ticket, failure } => {
                self.release_permit(ticket);
                if let Some(reply) = self.sends.remove(&ticket) {
                    let _ = reply.send(Err(failure));
                    return flow;
                }

                if let Some(reply) = self.requests.remove(&ticket) {
                    let _ = reply.send(Err(failure));
                    return flow;
                }
                if let Some(done) = self.queries.remove(&ticket) {
                    done(&mut self.driver, Err(failure));
                    return flow;
                }

                if let Some(reason) = self.driver.client().refusals().why(ticket, &failure) {
                    self.refusals.send_modify(|refusals| refusals.note(ticket, reason));
                }
                ClientEvent::Failed { ticket, failure }
            }
            event => event,
        };

        if listening && let Some(event) = self.decoder.event(event, self.driver.client()) {
            self.waiting.push_back(event);
        }
        flow
    }

    /// Frees an answered message's slot in the send window.
    fn release_permit(&mut self, ticket: Ticket) {
        if self.unanswered.remove(&ticket) {
            self.window.add_permits(1);
        }
    }

    fn set_nick(&mut self, nick: &str, is_wish: bool) {
        self.state.send_modify(|state| nick.clone_into(&mut state.nick));
        if is_wish {
            self.account.renamed(nick);
        }
    }

    fn update_state(&mut self, event: &ClientEvent) {
        match event {
            ClientEvent::Attached(Attached { server, account, nick, .. }) => {
                let servers = self.driver.client().servers();
                self.state.send_modify(|state| {
                    state.server = Some(server.clone());
                    state.account = Some(*account);
                    state.nick.clone_from(nick);
                    state.servers = servers;
                    // The client may be attached to a server that accepts no messages.
                    state.troubles.retain(|(_, reason)| matches!(reason, LostWhy::Unable(..)));
                });

                let is_renewed = supersedes(self.driver.client().token(), &self.account.token);
                self.save();
                if is_renewed {
                    self.account.renew_copies();
                }
            }
            ClientEvent::Held { server, why: reason } => self.state.send_modify(|state| {
                state.record_error(server.as_str(), reason);
            }),
            ClientEvent::Lost { server, why: reason } => self.state.send_modify(|state| {
                state.server = None;
                if *reason != LostWhy::Looking {
                    state.record_error(server.as_str(), reason);
                }
            }),
            ClientEvent::Unreachable { addr, why: reason } => self.state.send_modify(|state| {
                state.record_error(addr, reason);
            }),
            ClientEvent::Message(_) => {
                self.state
                    .send_if_modified(|state| !std::mem::take(&mut state.troubles).is_empty());
            }
            ClientEvent::Named { nick, taken } => self.set_nick(nick, taken.is_none()),
            ClientEvent::Ended(reason) => self.state.send_modify(|state| {
                state.server = None;
                state.ended = Some(reason.clone());
            }),
            _ => {}
        }
    }
}
