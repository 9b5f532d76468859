//! The session API for programs, such as bots and one-shot commands: async methods that return a
//! server's answer, and a stream of events.
//!
//! A [`Chat`] is only a handle. It sends *calls* over a channel to a background task
//! (`chat/task.rs`), which replies to each call and feeds [`Events`]. That task owns the
//! [`Driver`], which runs the protocol's client state machine over the network. A session is
//! *attached* while a server serves it. It outlives any one connection, because it fails over to
//! other servers.
//!
//! This file starts and ends a session, reports its state, and has the functions that send a
//! request. Most child modules use those to add the methods of one feature to `Chat`.

pub(crate) mod stored_account;
mod shared_restrictions;
mod account_deletion;
pub mod accounts;
pub mod logins;
mod connect;
mod identities;
mod invitations;
mod queries;
mod moderation;
mod rooms_and_nicks;
mod admin;
mod administrators;
mod pins;
mod profiles;
mod plans;
mod push;
mod paging;
mod user_groups;
mod api_tokens;
mod apps;
mod removals;
mod restrictions;
mod messages;
mod annotations;
mod email;
mod export;
mod files;
mod lookup;
mod search;
mod attention;
mod activities;
mod task;
mod updates;
mod webhooks;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use chatty_protocol::client::{
    Answer, ClientRequest, DRAFTS_MAX, Failure, Journal, LostWhy, PrivateNames, Refusals, Ticket,
    WINDOW_MAX,
};
use chatty_protocol::features::Feature;
use chatty_protocol::features::account::approval::AwaitApproval;
use chatty_protocol::features::account::reset::ResetPassword;
use chatty_protocol::id::{AccountId, ServerName};
use chatty_protocol::session::{Code, ErrorReason, Level, ServerAddr, Target};
use chatty_protocol::types::secret::Secret;
use chatty_view::connection::reason;
use tokio::sync::{Semaphore, mpsc, oneshot, watch};

use crate::activity::Activity;
use crate::cluster::Cluster;
use crate::driver::{Driver, Sockets};
use crate::events::Event;
use crate::identity::IdentityFile;
pub use annotations::parse_emoji;
pub use attention::{ActivityEntries, ActivityEntry};
pub use connect::{ConnectError, Options, Start, seed};
pub(crate) use connect::{Prepared, prepare};
pub use messages::{DetailedHistory, History};
use removals::Removals;
pub use search::{SearchMatch, SearchMatches};
use stored_account::Account;
use task::{Call, Task};

/// How many calls can wait for the session's task.
const CALL_CHANNEL_CAPACITY: usize = 64;
/// How many events can wait in the channel to the program. The task queues further ones itself.
const EVENT_CHANNEL_CAPACITY: usize = 256;

/// Who reads the messages that a session receives.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Audience {
    /// A person reads them.
    User,
    /// No person reads them: see [`Chat::start_unattended`].
    Program,
}

/// How the session authenticates.
enum SignIn {
    /// With the stored account, or as a new guest.
    Stored,
    /// With a name and password, ignoring any stored account.
    Login(logins::Credentials),
    /// By approval on another device. The user enters a code there that is derived from this random
    /// secret.
    Approval([u8; 32]),
    /// By setting a new password with a reset link.
    Reset { secret: Secret, password: Secret },
    /// With the secret of a link, which admits a guest even where guests are not allowed.
    Invited(Secret),
}

impl SignIn {
    const fn ignores_stored_account(&self) -> bool {
        matches!(self, Self::Login(_) | Self::Approval(_) | Self::Reset { .. })
    }

    /// Makes a new driver authenticate in this way. `identity` is the file that stores the account,
    /// if there is one. It determines the device name that a login gives.
    fn apply(self, mut driver: Driver, identity: Option<&IdentityFile>) -> Result<Driver, Failure> {
        let device = || accounts::device_name(identity);
        match self {
            Self::Stored => {}
            Self::Login(credentials) => {
                credentials.submit(&mut driver, device())?;
            }
            Self::Approval(secret) => {
                let request = AwaitApproval::new(secret, device());
                driver.log_in_with(&request)?;
            }
            Self::Reset { secret, password } => {
                let reset = ResetPassword { secret, password, device: device() };
                driver.log_in_with(&reset)?;
            }
            Self::Invited(secret) => driver = driver.invited(secret),
        }
        Ok(driver)
    }
}

/// A handle to a session. Clones share the session, which ends on [`Chat::leave_cluster`] or when
/// all clones are dropped.
///
/// Methods accept a room's name, or its ID as formatted by
/// [`by_id`](chatty_protocol::session::by_id). An ID keeps referring to the same room after a
/// rename.
#[derive(Clone, Debug)]
pub struct Chat {
    /// The channel to the session's task. It closes when the session ends.
    calls: mpsc::Sender<Call>,
    /// The last ticket that was issued. A ticket ties a request or message to its answer.
    last_ticket: Arc<AtomicU64>,
    /// Limits the number of unanswered messages, each of which holds one permit.
    window: Arc<Semaphore>,
    /// The session's state. The task publishes this value and the next five.
    state: watch::Receiver<State>,
    /// The detailed reasons for recent refusals, for [`Self::why`].
    refusals: watch::Receiver<Refusals>,
    /// The details of recent kicks and bans, which their events have no fields for.
    removals: watch::Receiver<Removals>,
    /// See [`Self::is_cut_off`].
    is_cut_off: watch::Receiver<bool>,
    /// See [`Self::is_server_cut_off`].
    is_server_cut_off: watch::Receiver<bool>,
    /// Whether a message that is only stored may be replicated within seconds.
    may_reach_majority: watch::Receiver<bool>,
    /// The timeout of a call, including failovers.
    patience: Duration,
    /// The messages that an earlier process left in the outbox.
    left: Arc<Vec<Left>>,
    /// Whether the outbox is stored in a file, rather than only in memory.
    has_outbox: bool,
    /// The file in which the account is stored, if there is one.
    identity: Option<IdentityFile>,
}

/// A message that an earlier process left in the outbox. This session resends it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Left {
    /// The ticket that events about the message carry. It is unique within the session.
    pub ticket: Ticket,
    /// The recipient.
    pub to: Target,
    /// The message text.
    pub text: String,
}

/// The current state of a session.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct State {
    /// The server, while connected.
    pub server: Option<ServerName>,
    /// The account, once known.
    pub account: Option<AccountId>,
    /// The account's current name.
    pub nick: String,
    /// The known servers.
    pub servers: Vec<ServerAddr>,
    /// The servers that were unreachable or accepted no writes, newest last. Each entry has the
    /// server's name or address, and its latest error.
    pub troubles: Vec<(String, LostWhy)>,
    /// `None` while the session runs, `Some(None)` after a normal end, and `Some(Some(failure))` if
    /// a failure ended it.
    pub ended: Option<Option<Failure>>,
}

impl State {
    /// A description of each entry of `troubles`, with its server.
    pub fn reasons(&self) -> Vec<String> {
        self.troubles.iter().map(|(server, error)| reason(server, error)).collect()
    }

    /// Records the latest error of a server, identified by name or address.
    fn record_error(&mut self, server: &str, error: &LostWhy) {
        self.troubles.retain(|(recorded_server, _)| recorded_server != server);
        self.troubles.push((server.to_owned(), error.clone()));
    }
}

/// The ordered stream of what happens in a session.
///
/// Read it either as [`Activity`] values, which have every detail, or as the simpler [`Event`]s,
/// which leave out edits, deletions, reactions and typing.
#[derive(Debug)]
pub struct Events(mpsc::Receiver<Activity>);

impl Events {
    /// Returns the next event, or `None` after [`Event::Ended`]. Cancel-safe.
    pub async fn next(&mut self) -> Option<Event> {
        loop {
            if let Some(event) = self.next_activity().await?.into_event() {
                return Some(event);
            }
        }
    }

    /// Like [`Self::next`], but messages have their details, and edits, deletions, reactions and
    /// typing are reported in order with them. Both read the same stream. Cancel-safe.
    pub async fn next_activity(&mut self) -> Option<Activity> {
        self.0.recv().await
    }

    /// Like [`Self::next`], but returns `None` instead of waiting if no event is ready.
    pub fn next_ready(&mut self) -> Option<Event> {
        std::iter::from_fn(|| self.0.try_recv().ok()).find_map(Activity::into_event)
    }
}

impl Chat {
    /// Connects, and returns once a server has answered.
    ///
    /// # Errors
    /// See [`ConnectError`].
    pub async fn connect(
        cluster: &Cluster,
        options: Options,
    ) -> Result<(Self, Events), ConnectError> {
        let (chat, events) = Self::start(cluster, options).await?;
        chat.attached().await?;
        Ok((chat, events))
    }

    /// Starts a session without waiting for a server. The session can be used immediately, and its
    /// requests wait until it is attached.
    ///
    /// # Errors
    /// Any [`ConnectError`] except [`ConnectError::NoServer`].
    pub async fn start(
        cluster: &Cluster,
        options: Options,
    ) -> Result<(Self, Events), ConnectError> {
        Self::start_with(cluster, options, Audience::User, SignIn::Stored).await
    }

    /// Like [`Self::start`], with the secret of a link, for a user without an account where guests
    /// are not allowed. Redeem the link afterwards: an invitation with [`Self::accept`], or an
    /// owner's link with [`Self::own`].
    ///
    /// # Errors
    /// As [`Self::start`].
    pub async fn start_invited(
        cluster: &Cluster,
        options: Options,
        secret: Secret,
    ) -> Result<(Self, Events), ConnectError> {
        Self::start_with(cluster, options, Audience::User, SignIn::Invited(secret)).await
    }

    /// Like [`Self::start`], for a program whose output no user reads. Direct messages that it has
    /// received and marked ([`Self::mark`]) are not delivered to programs again, but stay pending
    /// for the account's user.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub async fn start_unattended(
        cluster: &Cluster,
        options: Options,
    ) -> Result<(Self, Events), ConnectError> {
        Self::start_with(cluster, options, Audience::Program, SignIn::Stored).await
    }

    /// Starts any kind of session: loads the account and its outbox, builds the driver, and spawns
    /// the task.
    async fn start_with(
        cluster: &Cluster,
        options: Options,
        audience: Audience,
        sign_in: SignIn,
    ) -> Result<(Self, Events), ConnectError> {
        let Prepared { trust, mut account, mut config, outbox, learned } =
            prepare(cluster, &options).await?;
        if sign_in.ignores_stored_account() {
            // The previously stored account is not used, even if the password is rejected.
            config.token = Vec::new();
            config.nick = None;
        }

        // The journal is the content of the outbox's file.
        let left = config.journal.as_ref().map(restored_messages).unwrap_or_default();
        let draft_tickets = config.journal.as_ref().map(drafts).unwrap_or_default();
        let has_outbox = outbox.is_some();

        let mut driver = Driver::new(Sockets::Own, trust, config, seed()?)
            .with_listeners(account.listeners_path())
            .with_learned_servers(learned)
            .with_identity(account.file());

        if sign_in.ignores_stored_account() {
            account.private_names = PrivateNames::default();
        } else {
            let earlier_writes = std::mem::take(&mut account.earlier_writes);
            driver.with(|client, _now| client.expect_writes(earlier_writes));
        }
        let private_names = account.private_names.clone();
        driver.with(|client, _now| client.protect_private_names(account.id, private_names));

        // The account's other programs may have left restrictions that are not replicated yet. This
        // session takes them along to its server. Their journal has no messages, hence no tickets.
        if let Some(restrictions) = account.take_new_restrictions() {
            driver.with(|client, now| drop(client.adopt_journal(now, &restrictions)));
        }
        if audience == Audience::Program {
            driver = driver.unattended();
        }
        if let Some(outbox) = outbox {
            driver = driver.keeping(outbox); // Stores sent messages in the outbox's file.
        }

        let driver =
            sign_in.apply(driver, account.file().as_ref()).map_err(ConnectError::Refused)?;
        Ok(Self::spawn_task(driver, account, left, draft_tickets, has_outbox, options.patience))
    }

    /// Spawns the task that owns the driver, and returns the program's ends of its channels.
    /// `draft_tickets` identifies those of the `left` messages that are [`drafts`].
    fn spawn_task(
        driver: Driver,
        account: Account,
        left: Vec<Left>,
        draft_tickets: BTreeSet<Ticket>,
        has_outbox: bool,
        patience: Duration,
    ) -> (Self, Events) {
        let (call_sender, call_receiver) = mpsc::channel(CALL_CHANNEL_CAPACITY);
        let (event_sender, event_receiver) = mpsc::channel(EVENT_CHANNEL_CAPACITY);
        let (state_sender, state) = watch::channel(State::default());
        let (refusal_sender, refusals) = watch::channel(Refusals::default());

        // With an outbox file, the program may submit more messages than the client sends at once.
        // The others wait as drafts. Restored drafts already hold their permits.
        let window_size = if has_outbox { DRAFTS_MAX } else { WINDOW_MAX };
        let window = Arc::new(Semaphore::new(window_size.saturating_sub(draft_tickets.len())));

        let identity = account.file();
        let task =
            Task::new(driver, account, state_sender, refusal_sender, window.clone(), draft_tickets);
        let chat = Self {
            calls: call_sender,
            last_ticket: Arc::new(AtomicU64::new(0)),
            window,
            state,
            refusals,
            removals: task.removals(),
            is_cut_off: task.watch_cut_off(),
            is_server_cut_off: task.watch_server_cut_off(),
            may_reach_majority: task.watch_majority(),
            patience,
            left: Arc::new(left),
            has_outbox,
            identity,
        };
        tokio::spawn(task.run(call_receiver, event_sender));
        (chat, Events(event_receiver))
    }

    /// The messages that an earlier process left in the outbox, in the order they were sent.
    pub fn left(&self) -> &[Left] {
        &self.left
    }

    /// Whether the outbox is stored in a file, so that pending messages outlive this process.
    pub const fn keeps(&self) -> bool {
        self.has_outbox
    }

    /// Waits until a server has answered.
    ///
    /// # Errors
    /// [`ConnectError::Refused`], or [`ConnectError::NoServer`] on timeout.
    pub async fn attached(&self) -> Result<(), ConnectError> {
        let mut state = self.state.clone();
        let attached_or_ended =
            state.wait_for(|state| state.server.is_some() || state.ended.is_some());
        let ended = match tokio::time::timeout(self.patience, attached_or_ended).await {
            Ok(Ok(state)) => state.ended.clone(),
            // The time is up, or the task is gone.
            _ => return Err(ConnectError::NoServer(self.troubles())),
        };

        match ended {
            None => Ok(()),
            Some(failure) => Err(ConnectError::Refused(failure.unwrap_or(Failure::Ended))),
        }
    }

    /// Waits until the session is disconnected or has ended. Returns immediately if it already is.
    pub async fn lost(&self) {
        let mut state = self.state.clone();
        // An error means that the session has ended.
        let _ = state.wait_for(|state| state.server.is_none() || state.ended.is_some()).await;
    }

    /// Whether the session's server is not part of a working majority, and the session has found no
    /// better server. Messages are still stored, but users of other servers only get them later.
    /// The session keeps looking, and moves by itself.
    pub fn is_cut_off(&self) -> bool {
        *self.is_cut_off.borrow()
    }

    /// Like [`Self::is_cut_off`], but also true during the first seconds of the search for a better
    /// server. Use this to judge an answer that has just arrived.
    #[doc(hidden)]
    pub fn is_server_cut_off(&self) -> bool {
        *self.is_server_cut_off.borrow()
    }

    /// Waits until [`Self::is_cut_off`] differs from `known`, and returns its new value. Returns
    /// `None` if the session ends first. Cancel-safe.
    pub async fn cut_off_changed(&self, known: bool) -> Option<bool> {
        let mut watched = self.is_cut_off.clone();
        let changed = watched.wait_for(|is_cut_off| *is_cut_off != known).await;
        changed.ok().map(|is_cut_off| *is_cut_off)
    }

    /// Waits until it is no longer worth waiting for a stored message to be replicated, for example
    /// because the server is cut off. Cancel-safe.
    #[doc(hidden)]
    pub async fn majority_ruled_out(&self) {
        // An error means that the session has ended, which rules it out too.
        let _ = self.may_reach_majority.clone().wait_for(|may_reach| !may_reach).await;
    }

    /// A human-readable description of why no server was reached. It is empty, or starts with a
    /// colon so that it can be appended to an error message.
    pub fn troubles(&self) -> String {
        let reasons = self.state.borrow().reasons();
        if reasons.is_empty() { String::new() } else { format!(": {}", reasons.join("; ")) }
    }

    /// The session's current state.
    pub fn state(&self) -> State {
        self.state.borrow().clone()
    }

    /// The servers' clock in Unix milliseconds. Waits until a server has answered. Expiry times are
    /// checked against this clock, so compute them from it rather than from the local clock, which
    /// may be wrong.
    ///
    /// # Errors
    /// As [`Self::attached`].
    pub async fn clock_ms(&self) -> Result<u64, ConnectError> {
        self.attached().await?;
        let ended = || ConnectError::Refused(Failure::Ended);
        let (reply, clock) = oneshot::channel();
        self.calls.send(Call::Clock(reply)).await.map_err(|_| ended())?;
        clock.await.map_err(|_| ended())
    }

    /// Waits until this session's changes, such as bans and deletions, are replicated, and returns
    /// the level that they have reached. After about two seconds it gives up and returns
    /// [`Level::Stored`], which means that a change can still be lost with its server. Servers
    /// before 0.3.0 don't report when a change is replicated.
    ///
    /// # Errors
    /// [`Failure::Ended`] if the session has ended.
    pub async fn change_level(&self) -> Result<Level, Failure> {
        let (reply, level) = oneshot::channel();
        self.calls.send(Call::ChangeLevel(reply)).await.map_err(|_| Failure::Ended)?;
        match tokio::time::timeout(self.patience, level).await {
            Ok(level) => level.map_err(|_| Failure::Ended),
            Err(_timed_out) => Ok(Level::Stored),
        }
    }

    /// Why a message was refused, in more detail than its [`Code`]. Pass the `ticket` and `failure`
    /// of an [`Event::Failed`]. Returns `None` if the failure is not a refusal. Details are only
    /// remembered for recent refusals, so the reason for an older one says no more than its code.
    pub fn why(&self, ticket: Ticket, failure: &Failure) -> Option<ErrorReason> {
        self.refusals.borrow().why(ticket, failure)
    }

    /// Issues a new ticket. They start at 1, because 0 stands for the session as a whole.
    fn ticket(&self) -> Ticket {
        Ticket(self.last_ticket.fetch_add(1, Ordering::Relaxed) + 1)
    }

    /// Sends one of the requests that the first release had, and waits for its answer.
    async fn request(&self, request: ClientRequest) -> Result<Answer, Failure> {
        let (reply, answer) = oneshot::channel();
        let call = Call::Request { ticket: self.ticket(), request, reply };
        self.calls.send(call).await.map_err(|_| Failure::Ended)?;
        answer.await.unwrap_or(Err(Failure::Ended))
    }

    /// Sends a feature's request, and waits for its answer. Every request that was added after the
    /// first release is a feature. To get the data that a request returns, use `query` instead.
    #[doc(hidden)]
    pub async fn request_feature<F: Feature + Send + 'static>(
        &self,
        feature: F,
    ) -> Result<Answer, Failure> {
        let (reply, answer) = oneshot::channel();
        let ticket = self.ticket();
        let request = Box::new(move |driver: &mut Driver| driver.ask(ticket, &feature));
        let call = Call::Feature { ticket, request, reply };
        self.calls.send(call).await.map_err(|_| Failure::Ended)?;
        answer.await.unwrap_or(Err(Failure::Ended))
    }

    /// Ends the session, and waits until its connection is closed. Unanswered requests are
    /// abandoned. Despite the name, the account and its memberships remain.
    pub async fn leave_cluster(&self) {
        let (done, ended) = oneshot::channel();
        if self.calls.send(Call::Detach(done)).await.is_ok() {
            // An error means that the session has ended already.
            let _ = ended.await;
        }
    }
}

/// The messages that an earlier process left in the outbox's journal.
fn restored_messages(journal: &Journal) -> Vec<Left> {
    let messages = journal.messages().iter().map(|(number, message)| Left {
        ticket: Ticket::restored(*number),
        to: message.to.clone(),
        text: message.text.clone(),
    });
    messages.collect()
}

/// The tickets of the journal's drafts. A draft is a message that waits to be sent for the first
/// time, and so has no ID yet. Only drafts count against the client's limit on new messages. The
/// journal can hold many more messages that do have an ID.
fn drafts(journal: &Journal) -> BTreeSet<Ticket> {
    let without_id = journal.messages().iter().filter(|(_, message)| message.mid.is_none());
    without_id.map(|(number, _)| Ticket::restored(*number)).collect()
}

/// The error for an argument that is rejected here, without asking a server.
fn invalid(reason: String) -> Failure {
    Failure::Refused(Code::Invalid, reason)
}

/// The error for an answer that doesn't match the request.
fn unexpected_answer() -> Failure {
    Failure::Refused(Code::Protocol, "unexpected response from the server".into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_protocol::client::JournalRecord;
    use chatty_protocol::id::Mid;
    use chatty_protocol::session::Level;

    #[test]
    fn restored_messages_with_id_do_not_count_against_window() {
        let message = |nth| {
            let to = Target::Nick("bob".into());
            let text = "hello".into();
            JournalRecord::Said { nth, to, text, level: Level::Stored }
        };
        let first_gets_id = JournalRecord::Named { nth: 1, mid: Mid::new(1) };
        let journal: Journal = [message(1), first_gets_id, message(2)].into_iter().collect();
        assert_eq!(drafts(&journal), BTreeSet::from([Ticket::restored(2)]));
    }

    /// A handle without a task, whose cut-off state the test sets.
    fn chat_with_cut_off_state(is_cut_off: watch::Receiver<bool>) -> Chat {
        Chat {
            calls: mpsc::channel(1).0,
            last_ticket: Arc::default(),
            window: Arc::new(Semaphore::new(0)),
            state: watch::channel(State::default()).1,
            refusals: watch::channel(Refusals::default()).1,
            removals: watch::channel(Removals::default()).1,
            is_cut_off,
            is_server_cut_off: watch::channel(false).1,
            may_reach_majority: watch::channel(true).1,
            patience: Duration::ZERO,
            left: Arc::default(),
            has_outbox: false,
            identity: None,
        }
    }

    #[tokio::test]
    async fn cut_off_changed_waits_for_another_state_or_the_end_of_the_session() {
        let (state, watched) = watch::channel(false);
        let chat = chat_with_cut_off_state(watched);

        // A server repeats its status whenever its candidates change.
        let repeat_and_change = async {
            state.send_replace(false);
            tokio::task::yield_now().await;
            state.send_replace(true);
        };
        let (changed, ()) = tokio::join!(chat.cut_off_changed(false), repeat_and_change);
        assert_eq!(changed, Some(true));

        // A change between two calls is not missed.
        state.send_replace(false);
        assert_eq!(chat.cut_off_changed(true).await, Some(false));

        drop(state);
        assert_eq!(chat.cut_off_changed(false).await, None);
    }
}
