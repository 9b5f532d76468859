//! A session as a program uses it: calls that wait for their answer, and a stream of events.

pub(crate) mod account;
pub mod accounts;
mod begin;
mod invitations;
mod look;
mod moderation;
mod names;
mod owner;
mod pins;
mod removals;
mod talk;
mod task;
mod told;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use chatty_core::chat::features::Feature;
use chatty_core::chat::features::login::Login;
use chatty_core::chat::features::reset::ResetPassword;
use chatty_core::client::{
    Answer, Ask, DRAFTS_MAX, Failure, Journal, LostWhy, Refusals, Ticket, WINDOW_MAX, Waiting,
};
use chatty_core::id::{AccountId, Slot};
use chatty_core::session::{Code, ServerAddr, Target, Why};
use chatty_core::types::secret::Secret;
use chatty_view::trouble::reason;
use tokio::sync::{Semaphore, mpsc, oneshot, watch};

use crate::cluster::Cluster;
use crate::driver::{Driver, Sockets};
use crate::identity::IdentityFile;
use crate::view::Event;
pub use begin::{ConnectError, Options, Start, seed};
pub(crate) use begin::{Prepared, prepare};
use removals::Removals;
pub use talk::History;
use task::{Call, Task};

/// Who reads what a session is shown.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reader {
    Person,
    Program,
}

/// How somebody comes in.
enum Entry {
    /// With the account that is kept, or as a new guest.
    Kept,
    /// By name and password, whoever was kept before.
    Login { name: String, password: Secret },
    /// By setting a new password with a reset link.
    Reset { secret: Secret, password: Secret },
    /// With the secret of a link, which counts where no other guests are let in.
    Invited(Secret),
}

/// A session. Clones share it; it ends with [`Chat::leave_cluster`] or when all are dropped.
///
/// Its calls take a room's name, or what [`by_id`](chatty_core::session::by_id) makes of its id. That always means the
/// same room, whatever its name is by now.
#[derive(Clone, Debug)]
pub struct Chat {
    calls: mpsc::Sender<Call>,
    tickets: Arc<AtomicU64>,
    window: Arc<Semaphore>,
    state: watch::Receiver<State>,
    refusals: watch::Receiver<Refusals>,
    removals: watch::Receiver<Removals>,
    patience: Duration,
    left: Arc<Vec<Left>>,
    keeps: bool,
    /// The file in which the account is stored.
    identity: Option<IdentityFile>,
}

/// A message that an earlier process left in the outbox. It is sent again, and events about it have this ticket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Left {
    /// Which message, for the program: no other has this ticket in one session.
    pub ticket: Ticket,
    /// To whom.
    pub to: Target,
    /// What.
    pub text: String,
}

/// Where the session stands.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct State {
    /// The server, while there is one.
    pub server: Option<Slot>,
    /// The account, once known.
    pub account: Option<AccountId>,
    /// The name it goes by.
    pub nick: String,
    /// The servers known.
    pub servers: Vec<ServerAddr>,
    /// Why servers could not be reached, or took no writes, newest last.
    pub troubles: Vec<(String, LostWhy)>,
    /// Whether the session is over, and why.
    pub ended: Option<Option<Failure>>,
}

impl State {
    /// The troubles in words, each with its server.
    pub fn reasons(&self) -> Vec<String> {
        self.troubles.iter().map(|(server, why)| reason(server, why)).collect()
    }

    /// Remembers the newest trouble with a server, by its name or address.
    fn trouble(&mut self, server: &str, why: &LostWhy) {
        self.troubles.retain(|(other, _)| other != server);
        self.troubles.push((server.to_owned(), why.clone()));
    }
}

/// What a session's program is told, in order.
#[derive(Debug)]
pub struct Events(mpsc::Receiver<Event>);

impl Events {
    /// The next event; `None` after [`Event::Ended`]. Cancelling loses nothing.
    pub async fn next(&mut self) -> Option<Event> {
        self.0.recv().await
    }

    /// The next event, if it is there already.
    pub fn next_ready(&mut self) -> Option<Event> {
        self.0.try_recv().ok()
    }
}

impl Chat {
    /// Attaches; returns once a server has answered.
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

    /// Begins to attach; the session can be used at once, and what it is asked waits for a server.
    ///
    /// # Errors
    /// See [`ConnectError`]; but for [`ConnectError::NoServer`].
    pub async fn start(
        cluster: &Cluster,
        options: Options,
    ) -> Result<(Self, Events), ConnectError> {
        Self::begin(cluster, options, Reader::Person, Entry::Kept).await
    }

    /// As [`Self::start`], with the secret of a link: for somebody without an account, where guests are not let in.
    /// Open the link after that: see [`Self::accept`] and [`Self::own`].
    ///
    /// # Errors
    /// As [`Self::start`].
    pub async fn start_invited(
        cluster: &Cluster,
        options: Options,
        secret: Secret,
    ) -> Result<(Self, Events), ConnectError> {
        Self::begin(cluster, options, Reader::Person, Entry::Invited(secret)).await
    }

    /// As [`Self::start`], for a program that no person reads. Direct messages that it was shown and has marked
    /// ([`Self::mark`]) are not shown to programs again, but still wait for the account's person.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub async fn start_unattended(
        cluster: &Cluster,
        options: Options,
    ) -> Result<(Self, Events), ConnectError> {
        Self::begin(cluster, options, Reader::Program, Entry::Kept).await
    }

    async fn begin(
        cluster: &Cluster,
        options: Options,
        reader: Reader,
        entry: Entry,
    ) -> Result<(Self, Events), ConnectError> {
        let Prepared { trust, account, mut config, outbox } = prepare(cluster, &options).await?;
        if matches!(entry, Entry::Login { .. } | Entry::Reset { .. }) {
            // The account that was kept here before is not used, whatever becomes of the password.
            (config.token, config.nick) = (Vec::new(), None);
        }
        let left: Vec<Left> = config.journal.iter().flat_map(Journal::messages).map(left).collect();
        let drafts = config.journal.as_ref().map(drafts).unwrap_or_default();
        let keeps = outbox.is_some();
        let mut driver = Driver::new(Sockets::Own, trust, config, seed()?)
            .with_listeners(account.listeners_path())
            .with_identity(account.file());
        if reader == Reader::Program {
            driver = driver.unattended();
        }
        if let Some(outbox) = outbox {
            driver = driver.keeping(outbox);
        }
        let identity = account.file();
        let device = || accounts::device_name(identity.as_ref());
        match entry {
            Entry::Kept => {}
            Entry::Login { name, password } => {
                let login = Login { name, password, device: device() };
                driver.log_in(login).map_err(ConnectError::Refused)?;
            }
            Entry::Reset { secret, password } => {
                let reset = ResetPassword { secret, password, device: device() };
                driver.reset_password(&reset).map_err(ConnectError::Refused)?;
            }
            Entry::Invited(secret) => driver = driver.invited(secret),
        }
        let (calls, called) = mpsc::channel(64);
        let (events, told) = mpsc::channel(256);
        let (state, watched) = watch::channel(State::default());
        let (refused, refusals) = watch::channel(Refusals::default());
        let window = if keeps { DRAFTS_MAX } else { WINDOW_MAX };
        let window = Arc::new(Semaphore::new(window.saturating_sub(drafts.len())));
        let task = Task::new(driver, account, (state, refused), window.clone(), drafts);
        let removals = task.removals();
        tokio::spawn(task.run(called, events));
        let tickets = Arc::new(AtomicU64::new(0));
        let patience = options.patience;
        let left = Arc::new(left);
        let state = watched;
        let chat = Self {
            calls,
            tickets,
            window,
            state,
            refusals,
            removals,
            patience,
            left,
            keeps,
            identity,
        };
        Ok((chat, Events(told)))
    }

    /// What an earlier process left in the outbox, in the order it was said.
    pub fn left(&self) -> &[Left] {
        &self.left
    }

    /// Whether what is said outlives this process.
    pub const fn keeps(&self) -> bool {
        self.keeps
    }

    /// Waits until a server has answered.
    ///
    /// # Errors
    /// [`ConnectError::Refused`], or [`ConnectError::NoServer`] when the patience is over.
    pub async fn attached(&self) -> Result<(), ConnectError> {
        let mut state = self.state.clone();
        let reached = state.wait_for(|state| state.server.is_some() || state.ended.is_some());
        let reached = tokio::time::timeout(self.patience, reached).await;
        let reached = reached.ok().and_then(Result::ok).map(|state| state.ended.clone());
        match reached {
            Some(None) => Ok(()),
            Some(Some(Some(failure))) => Err(ConnectError::Refused(failure)),
            Some(Some(None)) => Err(ConnectError::Refused(Failure::Ended)),
            None => Err(ConnectError::NoServer(self.troubles())),
        }
    }

    /// Waits until there is no server, or the session is over; does not wait if that is so.
    pub async fn lost(&self) {
        let mut state = self.state.clone();
        // An error means that it is over.
        let _ = state.wait_for(|state| state.server.is_none() || state.ended.is_some()).await;
    }

    /// Why no server was reached, for a person.
    pub fn troubles(&self) -> String {
        let reasons = self.state.borrow().reasons();
        if reasons.is_empty() { String::new() } else { format!(": {}", reasons.join("; ")) }
    }

    /// Where the session stands now.
    pub fn state(&self) -> State {
        self.state.borrow().clone()
    }

    /// The servers' clock, in unix milliseconds; waits until one of them has answered. Whatever ends at a certain time
    /// ends by this clock, so count from it, not from this machine's clock, which may be wrong.
    ///
    /// # Errors
    /// As [`Self::attached`].
    pub async fn clock_ms(&self) -> Result<u64, ConnectError> {
        self.attached().await?;
        let over = || ConnectError::Refused(Failure::Ended);
        let (reply, clock) = oneshot::channel();
        self.calls.send(Call::Clock(reply)).await.map_err(|_| over())?;
        clock.await.map_err(|_| over())
    }

    /// Why a message was refused, once [`Event::Failed`] has told of it: more exact than its [`Code`]. `None` if it
    /// failed for another reason. For refusals long ago only the code is known.
    pub fn why(&self, ticket: Ticket, failure: &Failure) -> Option<Why> {
        self.refusals.borrow().why(ticket, failure)
    }

    fn ticket(&self) -> Ticket {
        Ticket(self.tickets.fetch_add(1, Ordering::Relaxed) + 1)
    }

    async fn ask(&self, ask: Ask) -> Result<Answer, Failure> {
        let (reply, answer) = oneshot::channel();
        let call = Call::Ask { ticket: self.ticket(), ask, reply };
        self.calls.send(call).await.map_err(|_| Failure::Ended)?;
        answer.await.unwrap_or(Err(Failure::Ended))
    }

    /// Asks a feature that came after the first release.
    async fn ask_feature<F: Feature + Send + 'static>(
        &self,
        feature: F,
    ) -> Result<Answer, Failure> {
        let (reply, answer) = oneshot::channel();
        let ticket = self.ticket();
        let ask = Box::new(move |driver: &mut Driver| driver.ask(ticket, &feature));
        let call = Call::Feature { ticket, ask, reply };
        self.calls.send(call).await.map_err(|_| Failure::Ended)?;
        answer.await.unwrap_or(Err(Failure::Ended))
    }

    /// Says goodbye and ends the session; what is still unanswered is given up.
    pub async fn leave_cluster(&self) {
        let (done, ended) = oneshot::channel();
        if self.calls.send(Call::Detach(done)).await.is_ok() {
            // An error means that the session has ended already.
            let _ = ended.await;
        }
    }
}

fn left((nth, message): (&u64, &Waiting)) -> Left {
    let (to, text) = (message.to.clone(), message.text.clone());
    Left { ticket: Ticket::restored(*nth), to, text }
}

/// The messages of last time that have no id yet. They take places of new ones, and the client refuses more than there
/// are places. Of the others there can be many more.
fn drafts(journal: &Journal) -> BTreeSet<Ticket> {
    let drafts = journal.messages().iter().filter(|(_, message)| message.mid.is_none());
    drafts.map(|(nth, _)| Ticket::restored(*nth)).collect()
}

fn invalid(reason: String) -> Failure {
    Failure::Refused(Code::Invalid, reason)
}

/// A server gave the answer to another question.
fn confused() -> Failure {
    Failure::Refused(Code::Protocol, "unexpected response from the server".into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_core::client::Note;
    use chatty_core::id::Mid;
    use chatty_core::session::Level;

    #[test]
    fn what_a_server_may_have_since_last_time_takes_no_place_from_new_messages() {
        let said = |nth| {
            let (to, text) = (Target::Nick("bob".into()), "hello".into());
            Note::Said { nth, to, text, level: Level::Stored }
        };
        let named = Note::Named { nth: 1, mid: Mid::new(1) };
        let journal: Journal = [said(1), named, said(2)].into_iter().collect();
        assert_eq!(drafts(&journal), BTreeSet::from([Ticket::restored(2)]));
    }
}
