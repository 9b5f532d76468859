//! The session API for programs: async calls that return their answer, and a stream of events.
//!
//! A [`Chat`] is only a handle. It sends calls over a channel to a background task (`chat/task.rs`), which owns the
//! connection, replies to each call and feeds [`Events`]. Most child modules add the methods of one feature to `Chat`.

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
    Answer, ClientRequest, DRAFTS_MAX, Failure, Journal, LostWhy, Refusals, Ticket, WINDOW_MAX,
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
    User,
    Program,
}

/// How the session authenticates.
enum SignIn {
    /// With the stored account, or as a new guest.
    Stored,
    /// With a name and password, ignoring any stored account.
    Login(logins::Credentials),
    /// By approval on another device, with this secret.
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

    /// Makes a new driver authenticate in this way. `identity` is the account's file, if it has one.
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

/// A session. Clones share it. It ends on [`Chat::leave_cluster`] or when all clones are dropped.
///
/// Methods accept a room's name, or its ID as formatted by [`by_id`](chatty_protocol::session::by_id).
/// An ID keeps referring to the same room after a rename.
#[derive(Clone, Debug)]
pub struct Chat {
    calls: mpsc::Sender<Call>,
    /// The last ticket that was issued. A ticket ties a request or message to its answer.
    tickets: Arc<AtomicU64>,
    /// Limits the number of unanswered messages, each of which holds one permit.
    window: Arc<Semaphore>,
    state: watch::Receiver<State>,
    refusals: watch::Receiver<Refusals>,
    removals: watch::Receiver<Removals>,
    is_cut_off: watch::Receiver<bool>,
    may_reach_majority: watch::Receiver<bool>,
    /// The timeout of a call, including failovers.
    patience: Duration,
    /// The messages that an earlier process left in the outbox.
    left: Arc<Vec<Left>>,
    has_outbox: bool,
    /// The file in which the account is stored.
    identity: Option<IdentityFile>,
}

/// A message that an earlier process left in the outbox. It is resent, and events about it carry
/// this ticket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Left {
    /// Identifies the message. It is unique within the session.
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
    /// Why servers were unreachable or accepted no writes, newest last.
    pub troubles: Vec<(String, LostWhy)>,
    /// `None` while the session runs. Once it has ended, this holds the failure that ended it, if there was one.
    pub ended: Option<Option<Failure>>,
}

impl State {
    /// A description of each entry of `troubles`, with its server.
    pub fn reasons(&self) -> Vec<String> {
        self.troubles.iter().map(|(server, cause)| reason(server, cause)).collect()
    }

    /// Records the latest error of a server, identified by name or address.
    fn record_error(&mut self, server: &str, reason: &LostWhy) {
        self.troubles.retain(|(recorded, _)| recorded != server);
        self.troubles.push((server.to_owned(), reason.clone()));
    }
}

/// The ordered stream of a session's events.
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

    /// Returns the next event if one is ready.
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

    /// Starts attaching. The session can be used immediately, and its requests wait for a server.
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
    /// are not allowed. Redeem the link afterwards with [`Self::accept`] or [`Self::own`].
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

        let left = config.journal.as_ref().map(restored_messages).unwrap_or_default();
        let drafts = config.journal.as_ref().map(drafts).unwrap_or_default();
        let has_outbox = outbox.is_some();

        let mut driver = Driver::new(Sockets::Own, trust, config, seed()?)
            .with_listeners(account.listeners_path())
            .with_learned_servers(learned)
            .with_identity(account.file());
        if let Some(restrictions) = account.take_new_restrictions() {
            driver.with(|client, now| drop(client.adopt_journal(now, &restrictions)));
        }
        if audience == Audience::Program {
            driver = driver.unattended();
        }
        if let Some(outbox) = outbox {
            driver = driver.keeping(outbox);
        }

        let driver =
            sign_in.apply(driver, account.file().as_ref()).map_err(ConnectError::Refused)?;
        Ok(Self::spawn_task(driver, account, left, drafts, has_outbox, options.patience))
    }

    /// Spawns the task that owns the driver, and returns the program's ends of its channels.
    fn spawn_task(
        driver: Driver,
        account: Account,
        left: Vec<Left>,
        drafts: BTreeSet<Ticket>,
        has_outbox: bool,
        patience: Duration,
    ) -> (Self, Events) {
        let (call_sender, call_receiver) = mpsc::channel(CALL_CHANNEL_CAPACITY);
        let (event_sender, event_receiver) = mpsc::channel(EVENT_CHANNEL_CAPACITY);
        let (state_sender, state) = watch::channel(State::default());
        let (refusal_sender, refusals) = watch::channel(Refusals::default());

        // The restored drafts already hold their permits.
        let window_size = if has_outbox { DRAFTS_MAX } else { WINDOW_MAX };
        let window = Arc::new(Semaphore::new(window_size.saturating_sub(drafts.len())));

        let identity = account.file();
        let task = Task::new(driver, account, state_sender, refusal_sender, window.clone(), drafts);
        let chat = Self {
            calls: call_sender,
            tickets: Arc::new(AtomicU64::new(0)),
            window,
            state,
            refusals,
            removals: task.removals(),
            is_cut_off: task.watch_cut_off(),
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

    /// Whether there is an outbox, so that pending messages outlive this process.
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

    /// Whether the server has lost contact with the others, and the session has found no better one. Messages are still
    /// stored, but users of other servers only get them later. The session keeps looking, and moves by itself.
    pub fn is_cut_off(&self) -> bool {
        *self.is_cut_off.borrow()
    }

    /// Waits until [`Self::is_cut_off`] differs from `known`, and returns its new value. Returns `None` if the session
    /// ends first. Cancel-safe.
    pub async fn cut_off_changed(&self, known: bool) -> Option<bool> {
        let mut watched = self.is_cut_off.clone();
        let changed = watched.wait_for(|is_cut_off| *is_cut_off != known).await;
        changed.ok().map(|is_cut_off| *is_cut_off)
    }

    /// Waits until a message that is only stored can't be expected to be replicated soon. Cancel-safe.
    #[doc(hidden)]
    pub async fn majority_ruled_out(&self) {
        // An error means that the session has ended, which rules it out too.
        let _ = self.may_reach_majority.clone().wait_for(|may_reach| !may_reach).await;
    }

    /// A human-readable description of why no server was reached. It is empty, or starts with a colon so that it can
    /// be appended to an error message.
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

    /// Waits until this session's changes, such as bans and deletions, are replicated. If that takes
    /// more than about two seconds, it returns [`Level::Stored`]: a change can still be lost with its
    /// server. Servers before 0.3.0 don't report when a change is replicated.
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

    /// Why a message was refused, in more detail than its [`Code`]. Available once
    /// [`Event::Failed`] has reported it. Returns `None` if it failed for another reason. For old
    /// refusals only the code is known.
    pub fn why(&self, ticket: Ticket, failure: &Failure) -> Option<ErrorReason> {
        self.refusals.borrow().why(ticket, failure)
    }

    /// Issues a new ticket. They start at 1, because 0 stands for the session as a whole.
    fn ticket(&self) -> Ticket {
        Ticket(self.tickets.fetch_add(1, Ordering::Relaxed) + 1)
    }

    async fn request(&self, request: ClientRequest) -> Result<Answer, Failure> {
        let (reply, answer) = oneshot::channel();
        let call = Call::Request { ticket: self.ticket(), request, reply };
        self.calls.send(call).await.map_err(|_| Failure::Ended)?;
        answer.await.unwrap_or(Err(Failure::Ended))
    }

    /// Sends the request of a feature that was added after the first release.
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

    /// Detaches and ends the session. Unanswered requests are abandoned.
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
    let messages = journal.messages().iter().map(|(nth, message)| Left {
        ticket: Ticket::restored(*nth),
        to: message.to.clone(),
        text: message.text.clone(),
    });
    messages.collect()
}

/// The tickets of the drafts: the restored messages that have no ID yet. They count against the client's limit on new
/// messages. Restored messages that do have an ID don't count, and there can be many more of them.
fn drafts(journal: &Journal) -> BTreeSet<Ticket> {
    let drafts = journal.messages().iter().filter(|(_, message)| message.mid.is_none());
    drafts.map(|(nth, _)| Ticket::restored(*nth)).collect()
}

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
        let named = JournalRecord::Named { nth: 1, mid: Mid::new(1) };
        let journal: Journal = [message(1), named, message(2)].into_iter().collect();
        assert_eq!(drafts(&journal), BTreeSet::from([Ticket::restored(2)]));
    }
}
