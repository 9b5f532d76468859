//! Fetches the files that this server lacks from linked servers, newest first.
//!
//! The same loop follows uploads to other servers, fills a new or wiped disk, and repairs damage.
//! It stores no progress of its own. The core's *ledger*, which tracks who holds which file, says
//! which files are wanted, and each stored file knows which parts it lacks. A file is *demanded*
//! when a user is waiting to read it.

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

/// How many files are fetched at once.
const FETCHES_MAX: usize = 4;
/// The higher limit for files that are demanded, or are still being uploaded.
const DEMANDED_FETCHES_MAX: usize = 12;
/// How many parts are requested before the first has arrived.
const PIPELINE_PARTS: usize = 4;
/// How many failed files are remembered. Further failures pause all fetching.
const RETRIES_MAX: usize = 1024;
/// The delay after a failure doubles between these limits.
const RETRY_MIN: Duration = Duration::from_millis(100);
const RETRY_MAX: Duration = Duration::from_secs(10);
const DIAL_LIMIT: Duration = Duration::from_secs(10);
/// How often the ledger is asked although it reports no change. It may have given up waiting for
/// another server to fetch a file.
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

/// A connection that all fetches from one server share. The first fetch dials it.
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

impl Attempt {
    /// Returns whether to keep this attempt, given what the ledger wants now. Aborts a running
    /// fetch that is not kept.
    fn keep_or_abort(
        &self,
        wanted: Option<&WantedFile>,
        linked: &BTreeMap<ServerName, SocketAddr>,
        now: Instant,
    ) -> bool {
        match &self.state {
            AttemptState::Running(task) => {
                let is_better_elsewhere =
                    wanted.is_some_and(|wanted| !wanted.sources.contains(&self.source));
                let is_useful = linked.contains_key(&self.source) && !is_better_elsewhere;
                if !is_useful {
                    task.abort();
                }
                is_useful
            }
            AttemptState::RetryAt(at) => match wanted {
                Some(wanted) => *wanted == self.wanted,
                None => *at > now,
            },
        }
    }

    fn is_retry_due(&self) -> bool {
        matches!(self.state, AttemptState::RetryAt(at) if at <= Instant::now())
    }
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

/// Fetches files until the server stops. `demands` names the messages whose files users wait for.
pub(super) async fn run(
    files: Files,
    endpoint: Endpoint,
    gates: Gates,
    mut demands: mpsc::Receiver<Identity>,
) {
    let mut ledger = files.0.services.ledger.clone();
    let mut fetcher = Fetcher {
        files,
        endpoint,
        gates,
        tasks: JoinSet::new(),
        attempts: BTreeMap::new(),
        connections: BTreeMap::new(),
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
    /// Stops the fetches that have become pointless, and starts those that are due. Returns `None`
    /// if the server is stopping.
    async fn schedule(&mut self, demanded: BTreeSet<Identity>) -> Option<()> {
        let known: Vec<Identity> = self.attempts.keys().copied().collect();
        let requested: Vec<Identity> = demanded.iter().copied().collect();

        // `current` has the attempted and demanded files that the ledger wants. `next` has the
        // newest of the other files that it wants.
        let (current, next, is_on_demand) = (self.files.0.services.inbox)
            .request(move |replica, now| {
                let ledger = replica.files();
                let look_up =
                    |message: &Identity| Some((*message, ledger.wanted(now.time, message)?));
                let current: BTreeMap<_, _> =
                    known.iter().chain(&requested).filter_map(look_up).collect();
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
        self.attempts
            .retain(|message, attempt| attempt.keep_or_abort(current.get(message), &linked, now));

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

    /// The number of running fetches of files that are still being uploaded to their source.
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
        if !last.is_none_or(Attempt::is_retry_due) || self.running().count() >= limit {
            return;
        }

        let failures = last.map_or(0, |last| last.failures);
        let Some((source, address)) = self.choose_source(wanted, last, linked) else { return };
        self.started += 1;

        self.forget_dead_connections(linked);
        let connection = self.connections.entry(*address).or_default().clone();
        let files = self.files.clone();
        let endpoint = self.endpoint.clone();
        let address = *address;
        let is_on_demand = wanted.is_remote && self.is_on_demand;
        let task = self.tasks.spawn(async move {
            let fetched = async {
                let dial = || endpoint.dial_peer_for_transfers(address, DIAL_LIMIT);
                let connection = connection.get_or_try_init(dial).await?;
                fetch(&files, connection, message, is_on_demand).await
            };
            (message, fetched.await)
        });

        let wanted = wanted.clone();
        let source = source.clone();
        let state = AttemptState::Running(task);
        self.attempts.insert(message, Attempt { wanted, source, failures, state });
    }

    /// Picks a linked source for a file. A retry moves on to the source after the one last tried.
    fn choose_source<'a>(
        &self,
        wanted: &WantedFile,
        last: Option<&Attempt>,
        linked: &'a BTreeMap<ServerName, SocketAddr>,
    ) -> Option<(&'a ServerName, &'a SocketAddr)> {
        let sources = &wanted.sources;
        let tried = last.and_then(|last| sources.iter().position(|source| *source == last.source));
        let first = match tried {
            Some(tried) => tried + 1,
            None => self.started % sources.len().max(1),
        };

        // Going through the list twice reaches every source, wherever the search starts.
        let mut candidates = sources.iter().chain(sources).skip(first);
        candidates.find_map(|source| linked.get_key_value(source))
    }

    /// Forgets the connections that have closed, or whose server is no longer linked.
    fn forget_dead_connections(&mut self, linked: &BTreeMap<ServerName, SocketAddr>) {
        self.connections.retain(|address, shared| {
            let is_open = shared.get().is_none_or(|connection| connection.close_reason().is_none());
            is_open && linked.values().any(|linked_address| linked_address == address)
        });
    }

    /// Records how a fetch ended, and when the file may be tried again.
    fn on_ended(&mut self, ended: Result<(task::Id, Fetched), task::JoinError>) {
        let Ok((id, (message, result))) = ended else { return };
        let Some(attempt) = self.attempts.get_mut(&message) else { return };
        if !matches!(&attempt.state, AttemptState::Running(task) if task.id() == id) {
            return;
        }
        if result.is_ok() && attempt.wanted.is_remote && self.is_on_demand {
            self.attempts.remove(&message);
            return;
        }

        let mut delay = RETRY_MIN.saturating_mul(1 << attempt.failures.min(16)).min(RETRY_MAX);
        match result {
            // The entry goes as soon as the ledger no longer wants the file.
            Ok(()) => {}
            // The upload is slow, which is no reason to fall behind it.
            Err(FetchError::Transfer(TransferError::Refused(_))) if !attempt.wanted.is_whole => {
                delay = delay.min(RETRY_MIN * 5);
            }
            // Warn when the delay reaches its maximum, and then on every 64th failure.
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

/// Fetches the missing parts of a file from one server, starting with those that the server has.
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
    let source_lacks: BTreeSet<_> = status.missing.into_iter().collect();

    let mut requested = VecDeque::new();
    loop {
        // Showing a thumbnail must not bring the whole file over a metered link.
        let wants_pieces = !is_on_demand || file.has_reader();
        while requested.len() < PIPELINE_PARTS
            && let Some(part) = file
                .next_to_fetch(|part| !requested.contains(part) && !source_lacks.contains(part))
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
