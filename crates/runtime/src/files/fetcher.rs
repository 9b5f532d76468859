//! Fetches the files that this server lacks from linked servers, newest first.
//!
//! The same loop follows uploads to other servers, fills a new or wiped disk, and repairs damage. It
//! keeps no record of its own: the ledger says what is wanted, and each file which parts it lacks.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use chatty_core::event::Identity;
use chatty_core::id::ServerName;
use chatty_core::node::files::WantedFile;
use chatty_core::store::files::FileLookup;
use chatty_core::types::file::{Attachment, Part};
use chatty_core::types::file_ticket::{Bearer, FileTicket};
use chatty_net::transfer::{Requester, TransferError};
use chatty_net::{Connection, DialError, Endpoint};
use tokio::sync::{OnceCell, mpsc};
use tokio::task::{self, AbortHandle, JoinSet};
use tokio::time::{Instant, sleep_until};

use super::stored_file::WriteError;
use super::{Files, OpenError};
use crate::links::Gates;
use crate::system::wall_clock::unix_ms;

/// How many files are fetched at once, and how many if readers wait for them.
const FETCHES_MAX: usize = 4;
const DEMANDED_FETCHES_MAX: usize = 12;
/// How many parts are requested before the first has arrived.
const PIPELINE_PARTS: usize = 4;
/// How many failed files are remembered. Further failures pause all fetching.
const RETRIES_MAX: usize = 1024;
/// The delay after a failure doubles between these.
const RETRY_MIN: Duration = Duration::from_millis(100);
const RETRY_MAX: Duration = Duration::from_secs(10);
const DIAL_LIMIT: Duration = Duration::from_secs(10);
/// How often the ledger is asked without a change, since it may have given up on another server's fetch.
const RECHECK: Duration = Duration::from_secs(60);

#[derive(Debug, thiserror::Error)]
enum FetchError {
    #[error(transparent)]
    Open(#[from] OpenError),
    #[error(transparent)]
    Dial(#[from] DialError),
    #[error(transparent)]
    Transfer(#[from] TransferError),
    #[error(transparent)]
    Write(#[from] WriteError),
}

/// How a message's fetch ended.
type Fetched = (Identity, Result<(), FetchError>);

/// A connection that all fetches from one server share. The first dials it.
type SharedConnection = Arc<OnceCell<Connection>>;

/// A file that is being fetched, or whose last attempt failed.
struct Attempt {
    /// What the ledger said at the start. A change makes it worth trying again at once.
    wanted: WantedFile,
    source: ServerName,
    failures: u32,
    state: AttemptState,
}

enum AttemptState {
    Running(AbortHandle),
    RetryAt(Instant),
}

struct Fetcher {
    files: Files,
    endpoint: Endpoint,
    gates: Gates,
    tasks: JoinSet<Fetched>,
    attempts: BTreeMap<Identity, Attempt>,
    connections: BTreeMap<SocketAddr, SharedConnection>,
    /// The number of attempts so far, which spreads them over the sources.
    started: usize,
    /// Whether files are fetched from other sites only for readers.
    is_on_demand: bool,
}

pub(super) async fn run(
    files: Files,
    endpoint: Endpoint,
    gates: Gates,
    mut demands: mpsc::Receiver<Identity>,
) {
    let mut ledger = files.0.services.ledger.clone();
    let tasks = JoinSet::new();
    let attempts = BTreeMap::new();
    let connections = BTreeMap::new();
    let mut fetcher = Fetcher {
        files,
        endpoint,
        gates,
        tasks,
        attempts,
        connections,
        started: 0,
        is_on_demand: false,
    };

    let mut demanded = Vec::new();
    loop {
        ledger.mark_unchanged();
        if fetcher.schedule(demanded.drain(..).collect()).await.is_none() {
            return;
        }

        let retry_at = fetcher.next_retry();
        tokio::select! {
            Ok(()) = ledger.changed() => {}
            1.. = demands.recv_many(&mut demanded, DEMANDED_FETCHES_MAX) => {}
            Some(ended) = fetcher.tasks.join_next_with_id() => fetcher.on_ended(ended),
            () = sleep_until(retry_at.unwrap_or_else(|| Instant::now() + RECHECK)) => {}
        }
    }
}

impl Fetcher {
    /// Stops the fetches that have become pointless, and starts those that are due. Returns `None` if
    /// the server is stopping.
    async fn schedule(&mut self, demanded: BTreeSet<Identity>) -> Option<()> {
        let known: Vec<Identity> = self.attempts.keys().copied().collect();
        let requested: Vec<Identity> = demanded.iter().copied().collect();
        let (current, next, is_on_demand) = (self.files.0.services.inbox)
            .request(move |replica, now| {
                let ledger = replica.files();
                let of = |message: &Identity| Some((*message, ledger.wanted(now.time, message)?));
                let current: BTreeMap<_, _> =
                    known.iter().chain(&requested).filter_map(of).collect();
                let new = ledger
                    .all_wanted(now.time)
                    .filter(|wanted| !current.contains_key(&wanted.message));
                let next: Vec<WantedFile> = new.take(FETCHES_MAX).collect();
                (current, next, ledger.is_on_demand())
            })
            .await?;
        self.is_on_demand = is_on_demand;

        let now = Instant::now();
        let linked = self.gates.linked();
        self.attempts.retain(|message, attempt| match (&attempt.state, current.get(message)) {
            (AttemptState::Running(task), wanted) => {
                let is_better_elsewhere =
                    wanted.is_some_and(|wanted| !wanted.sources.contains(&attempt.source));
                let is_useful = linked.contains_key(&attempt.source) && !is_better_elsewhere;
                if !is_useful {
                    task.abort();
                }
                is_useful
            }
            (AttemptState::RetryAt(_), Some(wanted)) => *wanted == attempt.wanted,
            (AttemptState::RetryAt(at), None) => *at > now,
        });

        for message in demanded {
            // If no server has all of a file, each may still have the part that a reader needs.
            let members = self.files.0.services.cluster.borrow().members.clone();
            let sources = linked.keys().filter(|name| !members.is_remote(name)).cloned().collect();
            let anywhere = WantedFile { message, sources, is_whole: false, is_remote: false };
            self.start(current.get(&message).unwrap_or(&anywhere), &linked, DEMANDED_FETCHES_MAX);
        }

        let new = next.iter().take(RETRIES_MAX.saturating_sub(self.attempts.len()));
        for wanted in new.chain(current.values()) {
            // An upload lasts as long as its sender takes, so it must not hold up other files.
            let limit = if wanted.is_whole {
                FETCHES_MAX + self.uploads_followed()
            } else {
                DEMANDED_FETCHES_MAX
            };
            self.start(wanted, &linked, limit);
        }

        if self.tasks.is_empty() {
            self.connections.clear();
        }
        Some(())
    }

    fn running(&self) -> impl Iterator<Item = &Attempt> {
        self.attempts.values().filter(|attempt| matches!(attempt.state, AttemptState::Running(_)))
    }

    fn uploads_followed(&self) -> usize {
        self.running().filter(|attempt| !attempt.wanted.is_whole).count()
    }

    /// Starts a fetch if it is due, and fewer than `limit` are running.
    fn start(
        &mut self,
        wanted: &WantedFile,
        linked: &BTreeMap<ServerName, SocketAddr>,
        limit: usize,
    ) {
        let message = wanted.message;
        let last = self.attempts.get(&wanted.message);
        let is_due = |last: &Attempt| matches!(last.state, AttemptState::RetryAt(at) if at <= Instant::now());
        if !last.is_none_or(is_due) || self.running().count() >= limit {
            return;
        }

        let failures = last.map_or(0, |last| last.failures);
        let tried =
            last.and_then(|last| wanted.sources.iter().position(|source| *source == last.source));
        let sources = wanted.sources.iter().cycle().take(2 * wanted.sources.len());
        let first = tried.map_or(self.started % wanted.sources.len().max(1), |tried| tried + 1);
        let Some((source, address)) =
            sources.skip(first).find_map(|source| linked.get_key_value(source))
        else {
            return;
        };

        self.started += 1;
        let is_open = |shared: &SharedConnection| {
            shared.get().is_none_or(|connection| connection.close_reason().is_none())
        };
        self.connections
            .retain(|at, connection| is_open(connection) && linked.values().any(|link| link == at));

        let connection = self.connections.entry(*address).or_default().clone();
        let files = self.files.clone();
        let endpoint = self.endpoint.clone();
        let address = *address;
        let is_on_demand = wanted.is_remote && self.is_on_demand;
        let task = self.tasks.spawn(async move {
            let fetched = async {
                let dial = || endpoint.dial_peer_for_transfers(address, DIAL_LIMIT);
                fetch(&files, connection.get_or_try_init(dial).await?, message, is_on_demand).await
            };
            (message, fetched.await)
        });

        let wanted = wanted.clone();
        let source = source.clone();
        let state = AttemptState::Running(task);
        self.attempts.insert(message, Attempt { wanted, source, failures, state });
    }

    fn on_ended(&mut self, ended: Result<(task::Id, Fetched), task::JoinError>) {
        let Ok((id, (message, result))) = ended else { return };
        let Some(attempt) = self.attempts.get_mut(&message) else { return };
        if !matches!(&attempt.state, AttemptState::Running(task) if task.id() == id) {
            return;
        }
        if result.is_ok() && attempt.wanted.is_remote && self.is_on_demand {
            return drop(self.attempts.remove(&message));
        }

        let mut delay = RETRY_MIN.saturating_mul(1 << attempt.failures.min(16)).min(RETRY_MAX);
        match result {
            // The entry goes as soon as the ledger no longer wants the file.
            Ok(()) => {}
            // The upload is slow, which is no reason to fall behind it.
            Err(FetchError::Transfer(TransferError::Refused(_))) if !attempt.wanted.is_whole => {
                delay = delay.min(RETRY_MIN * 5);
            }
            Err(error) if delay == RETRY_MAX && attempt.failures % 64 == 7 => {
                let mid = message.mid;
                let source = &attempt.source;
                tracing::warn!("cannot fetch the file of message {mid} from {source}: {error}");
            }
            Err(error) => tracing::debug!("fetching the file of message {}: {error}", message.mid),
        }
        attempt.failures += 1;
        attempt.state = AttemptState::RetryAt(Instant::now() + delay);
    }

    /// When the next retry is due. One that is overdue waits for another fetch to end.
    fn next_retry(&self) -> Option<Instant> {
        let retries = self.attempts.values().filter_map(|attempt| match attempt.state {
            AttemptState::RetryAt(at) => Some(at),
            AttemptState::Running(_) => None,
        });
        let now = Instant::now();
        retries.map(|at| if at > now { at } else { now + RETRY_MIN }).min()
    }
}

/// Fetches the missing parts of a file from one server, starting with those that it already has.
async fn fetch(
    files: &Files,
    connection: &Connection,
    message: Identity,
    is_on_demand: bool,
) -> Result<(), FetchError> {
    let (FileLookup::Live(_, attachment), file) = files.open(message).await? else { return Ok(()) };
    let attachment = Arc::<Attachment>::from(attachment);
    let ticket = FileTicket::new(Bearer::Server, message, unix_ms(SystemTime::now()));
    let mut stream = Requester::over_quic(connection).await?;
    let status = stream.open(&ticket.seal(&files.0.services.token_key)).await?;
    let lacking: BTreeSet<_> = status.missing.into_iter().collect();

    let mut requested = VecDeque::new();
    loop {
        // Showing a thumbnail must not bring the whole file over a metered link.
        let wants_pieces = !is_on_demand || file.has_reader();
        while requested.len() < PIPELINE_PARTS
            && let Some(part) = file
                .next_to_fetch(|part| !requested.contains(part) && !lacking.contains(part))
                .or_else(|| file.next_to_fetch(|part| !requested.contains(part)))
            && (wants_pieces || !matches!(part, Part::Piece(_)))
        {
            stream.request_part(part).await?;
            requested.push_back(part);
        }

        let Some(part) = requested.pop_front() else { return Ok(()) };
        let data = stream.next_part().await?;
        let bytes = data.bytes.len() as u64;
        files.store(file.clone(), attachment.clone(), part, data.bytes).await?;
        files.0.services.inbox.submit(move |replica, _| replica.on_file_fetch(&message, bytes));
    }
}
