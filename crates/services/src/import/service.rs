//! The server's side of an import from another chat system.
//!
//! The import command sends users, rooms, messages and files as [`Request`]s over a Unix socket.
//! Most requests become steps that run in the replica's task. A step is retried for as long as it
//! is blocked, so the import proceeds at the pace of the slowest linked server.

use std::collections::{HashMap, VecDeque};
use std::io;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use chatty_core::chat::imported_messages::{ImportedMessage, MessagePlan};
use chatty_core::chat::room_import::{ImportError, ImportPreview, ImportedRoom, ImportedUser};
use chatty_core::event::Identity;
use chatty_core::id::{RoomId, ServerName};
use chatty_core::node::import_log::ImportLog;
use chatty_core::replica::{ImportBlocked, ImportedState, Replica, StateOutcome};
use chatty_core::store::StoreReader as _;
use chatty_core::store::imports::{is_in_use, look_up};
use chatty_core::time::Now;
use chatty_core::types::file::{Attachment, FileState, Part};
use chatty_core::wire::transfer::{RefusalCode, TransferRefusal};
use chatty_runtime::files::{Files, Transfer};
use chatty_runtime::inbox::InboxSender;
use chatty_runtime::store::FjallReader;
use tokio::io::BufReader;
use tokio::net::UnixStream;
use tokio::task::{JoinSet, spawn_blocking};

use super::protocol::{Request, Response, VERSION};
use crate::search::{SearchIndex, UNINDEXED_MAX};

/// How often a blocked step is tried again.
const RETRY_INTERVAL: Duration = Duration::from_millis(4);
/// How often the server reports what it waits for. This also detects that the command has exited.
const REPORT_INTERVAL: Duration = Duration::from_secs(1);
/// How long an import waits for a majority of the servers.
const QUORUM_LIMIT: Duration = Duration::from_secs(10);
/// How long an import waits for a search index that makes no progress.
const INDEX_STALL_LIMIT: Duration = Duration::from_secs(30);
/// How many files are checked in one call to the replica.
const FILES_PER_CHECK: usize = 64;
/// How many parts of files are being written at once.
const PARTS_IN_FLIGHT_MAX: usize = 4;
/// How many stored messages are read for one response.
const MESSAGES_PER_PAGE: usize = 8192;

/// What imports need from the rest of the server.
#[derive(Clone)]
pub(crate) struct ImportService {
    pub(crate) inbox: InboxSender,
    pub(crate) store: FjallReader,
    pub(crate) files: Files,
    pub(crate) search: SearchIndex,
}

/// The part of an import's state that calls to the replica use.
#[derive(Default)]
struct ImportState {
    source: String,
    /// The log that imported messages are written to, or `None` in a dry run.
    log: Option<ImportLog>,
    preview: ImportPreview,
    /// The files that are not known to be replicated. The cluster's limit on files bounds them.
    files: VecDeque<Identity>,
}

/// Why a step can't be taken yet, or at all.
enum Obstacle {
    Blocked(ImportBlocked),
    /// The step has to wait. The text says for what, and is reported to the command.
    Other(String),
}

impl From<ImportBlocked> for Obstacle {
    fn from(blocked: ImportBlocked) -> Self {
        Self::Blocked(blocked)
    }
}

impl From<ImportError> for Obstacle {
    fn from(error: ImportError) -> Self {
        match error {
            ImportError::Busy => Self::Other("the servers to store the rooms".into()),
            ImportError::Refused(reason) => Self::Blocked(ImportBlocked::Refused(reason)),
        }
    }
}

/// One connection from the import command.
struct Session<'a> {
    service: &'a ImportService,
    stream: &'a mut BufReader<UnixStream>,
    state: Arc<Mutex<ImportState>>,
    /// The file that the following `Request::Part`s belong to.
    upload: Option<Transfer>,
    /// The parts of files that are being stored in the background.
    writes: JoinSet<io::Result<()>>,
    is_repair: bool,
    /// Whether the cluster was prepared for replies that stay in their threads.
    has_threads: bool,
    /// How many pins and emoji are accepted but not on disk, by [`ImportedState::scope`].
    pending: HashMap<(u16, RoomId), usize>,
}

impl ImportService {
    /// Executes requests until the import has ended or the command disconnects.
    pub(crate) async fn serve(&self, stream: &mut BufReader<UnixStream>) -> io::Result<()> {
        let mut session = Session {
            service: self,
            stream,
            state: Arc::default(),
            upload: None,
            writes: JoinSet::new(),
            is_repair: false,
            has_threads: false,
            pending: HashMap::new(),
        };
        loop {
            let request = Request::receive(session.stream).await?;
            let is_last = matches!(request, Request::Finish);
            match session.execute(request).await {
                Ok(response) => response.send(session.stream).await?,
                Err(error) => {
                    tracing::warn!("an import has stopped: {error}");
                    return Response::Failed(error.to_string()).send(session.stream).await;
                }
            }

            if is_last {
                return Ok(());
            }
        }
    }
}

impl Session<'_> {
    async fn execute(&mut self, request: Request) -> io::Result<Response> {
        match request {
            Request::Begin { version: VERSION, source, is_dry_run } => {
                self.begin(source, is_dry_run).await?;
            }
            Request::Begin { .. } => {
                let reason = "this chatty-server is a different version from the running one";
                return Err(io::Error::other(reason));
            }
            Request::FindRooms(rooms) => return self.find_rooms(rooms).await,
            Request::Options { source, is_repair } => {
                self.state.lock().unwrap_or_else(PoisonError::into_inner).source = source;
                self.is_repair = is_repair;
            }
            Request::User(user) => return self.user(user).await,
            Request::Room(room) => return self.room(room).await,
            Request::Sync => self.sync().await?,
            Request::State(all) => return self.write_state(all).await,
            Request::ListStored { after } => return self.list_stored(after).await,
            Request::Messages(messages) => return self.messages(messages).await,
            Request::File(message, file) => return self.file(message, &file).await,
            Request::Part(part, bytes) => self.part(part, bytes).await?,
            Request::WebAddress => return self.web_address().await,
            Request::Finish => self.finish().await?,
        }
        Ok(Response::Done)
    }

    /// Runs a step in the replica's task, and repeats it while it is blocked.
    async fn retry<T: Send + 'static>(
        &mut self,
        step: impl Fn(&mut Replica, Now, &mut ImportState) -> Result<T, Obstacle>
        + Send
        + Sync
        + 'static,
    ) -> io::Result<T> {
        let step = Arc::new(step);
        let mut reported_at = Instant::now();
        let mut had_quorum_at = Instant::now();
        loop {
            let step = step.clone();
            let state = self.state.clone();
            let result = self.service.inbox.request(move |replica, now| {
                step(replica, now, &mut state.lock().unwrap_or_else(PoisonError::into_inner))
            });

            let obstacle = match result.await {
                Some(Ok(done)) => return Ok(done),
                Some(Err(obstacle)) => obstacle,
                None => return Err(io::Error::other("the server is stopping")),
            };

            if !matches!(obstacle, Obstacle::Blocked(ImportBlocked::Quorum)) {
                had_quorum_at = Instant::now();
            } else if had_quorum_at.elapsed() >= QUORUM_LIMIT {
                return Err(io::Error::other("a majority of the servers must be running"));
            }

            let awaited = match obstacle {
                Obstacle::Blocked(ImportBlocked::Refused(reason)) => {
                    return Err(io::Error::other(reason));
                }
                Obstacle::Blocked(ImportBlocked::Servers(names)) => {
                    names.iter().map(ServerName::as_str).collect::<Vec<_>>().join(" and ")
                }
                Obstacle::Blocked(ImportBlocked::Quorum) => "a majority of the servers".into(),
                Obstacle::Blocked(_) => "this server to catch up".into(),
                Obstacle::Other(what) => what,
            };

            if reported_at.elapsed() >= REPORT_INTERVAL {
                reported_at = Instant::now();
                Response::Waiting(awaited).send(self.stream).await?;
            }
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }

    async fn web_address(&mut self) -> io::Result<Response> {
        self.retry(|replica, _, _| {
            let address = replica.web_address().unwrap_or_default().to_owned();
            Ok(Response::WebAddress(address))
        })
        .await
    }

    fn is_dry_run(&self) -> bool {
        self.state.lock().unwrap_or_else(PoisonError::into_inner).log.is_none()
    }

    async fn begin(&mut self, source: String, is_dry_run: bool) -> io::Result<()> {
        self.retry(move |replica, now, state| {
            replica.check_import()?;
            state.source.clone_from(&source);
            state.log = if is_dry_run { None } else { Some(replica.begin_import(now)?) };
            Ok(())
        })
        .await?;
        if !is_dry_run {
            tracing::info!("an import has started");
        }
        self.sync().await
    }

    async fn user(&mut self, user: ImportedUser) -> io::Result<Response> {
        self.retry(move |replica, now, ImportState { source, log, preview, .. }| {
            let is_new = match log {
                Some(_) => replica.import_user(now, source, &user)?,
                None => replica.preview_import_user(now, source, &user, preview)?,
            };
            Ok(Response::User { is_new, stores_profile: replica.can_import_profiles() })
        })
        .await
    }

    async fn room(&mut self, room: ImportedRoom) -> io::Result<Response> {
        self.retry(move |replica, now, ImportState { source, log, preview, .. }| {
            let outcome = if log.is_some() {
                replica.check_import()?;
                replica.import_room(now, source, &room)?
            } else {
                replica.preview_import_room(now, source, &room, preview)?
            };
            let capacity = replica.retention_capacity(RoomId::imported(source, &room.id));
            Ok(Response::Room { outcome, capacity })
        })
        .await
    }

    /// Waits until the events that this server holds now have been stored.
    async fn sync(&mut self) -> io::Result<()> {
        if self.is_dry_run() {
            return Ok(());
        }
        let events = self.retry(|replica, _, state| Ok(replica.held_events(state.log.as_ref())));
        let events = events.await?;
        self.retry(move |replica, _, _| Ok(replica.check_stored(&events)?)).await
    }

    /// Responds with those of the wanted rooms that exist or have existed here.
    async fn find_rooms(&mut self, wanted: Vec<RoomId>) -> io::Result<Response> {
        self.retry(move |replica, _, _| {
            let is_known = |room: &RoomId| replica.has_had_room(*room);
            Ok(Response::Rooms(wanted.iter().copied().filter(is_known).collect()))
        })
        .await
    }

    /// Responds with one page of the stored messages that came from imports.
    async fn list_stored(&mut self, after: Option<Identity>) -> io::Result<Response> {
        let store = self.service.store.clone();
        let page = spawn_blocking(move || {
            store.with_view(|snapshot| {
                snapshot.identities(after.as_ref(), u64::MAX, MESSAGES_PER_PAGE)
            })
        });
        let page = page.await?.map_err(io::Error::other)?;

        let next = page.last().map(|(last, _)| *last);
        let messages = page.into_iter().map(|(message, _)| message);
        Ok(Response::Stored {
            messages: messages.filter(|message| message.account.is_imported()).collect(),
            next,
        })
    }

    /// Checks the stored messages for a reason not to write `state`: a room to archive is in use,
    /// or a message to pin is gone. Returns the outcome to report in that case.
    async fn objection(&mut self, state: ImportedState) -> io::Result<Option<StateOutcome>> {
        let store = self.service.store.clone();
        let objection = spawn_blocking(move || {
            store.with_view(|snapshot| {
                Ok(match state {
                    ImportedState::Archived(room) => {
                        is_in_use(snapshot, room)?.then_some(StateOutcome::InUse)
                    }
                    ImportedState::Pin(message) => {
                        let is_gone =
                            look_up(snapshot, &message)?.is_some_and(|found| !found.is_stored());
                        is_gone.then_some(StateOutcome::Present)
                    }
                    _ => None,
                })
            })
        });
        objection.await?.map_err(io::Error::other)
    }

    /// Writes values such as pins and emoji, and responds with the outcome of each. All outcomes
    /// are decided before any value is written, so that no value counts twice towards a limit.
    async fn write_state(&mut self, all: Vec<ImportedState>) -> io::Result<Response> {
        let mut outcomes = Vec::new();
        for state in &all {
            outcomes.push(self.decide_outcome(state).await?);
        }

        if !self.is_dry_run() && outcomes.contains(&StateOutcome::Added) {
            for (state, outcome) in all.into_iter().zip(&outcomes) {
                if *outcome == StateOutcome::Added {
                    self.retry(move |replica, now, _| Ok(replica.import_state(now, &state)?))
                        .await?;
                }
            }
            self.sync().await?;
            self.pending.clear();
        }
        Ok(Response::State(outcomes))
    }

    /// Decides whether `state` is to be added, and if so, counts it as pending.
    async fn decide_outcome(&mut self, state: &ImportedState) -> io::Result<StateOutcome> {
        let copy = state.clone();
        let scope = state.scope();
        let pending = self.pending.get(&scope).copied().unwrap_or(0);

        let preview =
            self.retry(move |replica, _, _| Ok(replica.preview_import_state(&copy, pending)));
        let mut outcome = preview.await?;
        if outcome == StateOutcome::Added {
            outcome = self.objection(state.clone()).await?.unwrap_or(outcome);
        }

        let added = usize::from(outcome == StateOutcome::Added);
        self.pending.insert(scope, pending + added);
        Ok(outcome)
    }

    async fn messages(&mut self, messages: Vec<ImportedMessage>) -> io::Result<Response> {
        if !self.has_threads
            && !self.is_dry_run()
            && messages.iter().any(|message| message.is_thread_only)
        {
            self.retry(|replica, now, _| Ok(replica.begin_importing_threads(now)?)).await?;
            self.sync().await?;
            self.has_threads = true;
        }

        let store = self.service.store.clone();
        let is_repair = self.is_repair;
        let plans = spawn_blocking(move || {
            store.with_view(|snapshot| {
                messages
                    .into_iter()
                    .map(|message| MessagePlan::new(snapshot, message, is_repair))
                    .collect()
            })
        });

        let plans: Vec<MessagePlan> = plans.await?.map_err(io::Error::other)?;
        self.retry(move |replica, now, state| {
            Ok(Response::Messages(replica.import_messages(now, state.log.as_mut(), &plans)?))
        })
        .await
    }

    /// Stores a part of the open file in the background, so that the next file doesn't wait until
    /// this one is synced.
    async fn part(&mut self, part: Part, bytes: Vec<u8>) -> io::Result<()> {
        let upload = self.upload.clone().ok_or_else(|| io::Error::other("no file is open"))?;
        // An earlier version may have stored the message without a thumbnail.
        if part == Part::Thumbnail && upload.attachment().thumbnail.is_none() {
            return Ok(());
        }
        let write = async move { unless_deleted(upload.store(part, bytes).await).map(drop) };

        // The other parts are checked against the hashes, so those must be stored first.
        if part == Part::Hashes {
            return write.await;
        }
        self.writes.spawn(write);
        self.wait_for_writes(PARTS_IN_FLIGHT_MAX).await
    }

    /// Waits until at most `in_flight_max` parts are still being stored.
    async fn wait_for_writes(&mut self, in_flight_max: usize) -> io::Result<()> {
        while self.writes.len() > in_flight_max
            && let Some(written) = self.writes.join_next().await
        {
            written??;
        }
        Ok(())
    }

    /// Opens the upload of a message's file, and responds whether its bytes are needed.
    async fn file(&mut self, message: Identity, file: &Attachment) -> io::Result<Response> {
        // A server stores bytes only for a message that is on its disk.
        self.retry(|replica, _, state| {
            replica.check_import()?;
            let mut written = state.log.iter().map(ImportLog::written);
            let is_durable = written.all(|events| replica.durable().covers_all(&events));
            if is_durable { Ok(()) } else { Err(Obstacle::Blocked(ImportBlocked::Disk)) }
        })
        .await?;

        // An earlier import may have stored the message without this file.
        let is_live =
            self.retry(move |replica, _, _| Ok(replica.files().is_live(&message))).await?;
        if !is_live {
            return Ok(Response::Needed(false));
        }

        let upload = unless_deleted(self.service.files.open_for_import(message).await)?;
        self.upload = upload.filter(|upload| {
            let stored = upload.attachment();
            stored.hash == file.hash
                && (stored.thumbnail.is_none() || stored.thumbnail == file.thumbnail)
        });
        if self.upload.is_none() {
            return Ok(Response::Needed(false));
        }

        self.retry(move |replica, now, state| {
            state.files.push_back(message);
            let stored = replica.file_state(now, &message);
            Ok(Response::Needed(stored.is_some_and(|(state, _)| state < FileState::Stored)))
        })
        .await
    }

    /// Waits until everything is stored, the files are replicated and the search index is ready.
    async fn finish(&mut self) -> io::Result<()> {
        if self.is_dry_run() {
            return Ok(());
        }

        self.wait_for_writes(0).await?;
        self.sync().await?;
        self.retry(|replica, now, ImportState { files, .. }| {
            // Files are replicated in any order, so one that is not done goes to the back of the
            // queue and doesn't hold up the others.
            for _ in 0..files.len().min(FILES_PER_CHECK) {
                let waiting = files.pop_front().filter(|message| {
                    let stored = replica.file_state(now, message);
                    stored.is_some_and(|(state, _)| state != FileState::Replicated)
                });
                files.extend(waiting);
            }
            match files.len() {
                0 => Ok(()),
                _ if !replica.has_quorum() => Err(ImportBlocked::Quorum.into()),
                left => Err(Obstacle::Other(format!("copies of the files ({left} left)"))),
            }
        })
        .await?;
        tracing::info!("an import has finished");
        self.wait_for_index().await
    }

    /// Waits until the search index is nearly complete, or stops making progress. Before that, a
    /// search only scans the newest messages.
    async fn wait_for_index(&mut self) -> io::Result<()> {
        let mut lowest_lag = u64::MAX;
        let mut progress_at = Instant::now();
        while let Some(lag) = self.service.search.lag().filter(|lag| *lag > UNINDEXED_MAX / 4)
            && progress_at.elapsed() < INDEX_STALL_LIMIT
        {
            if lag < lowest_lag {
                lowest_lag = lag;
                progress_at = Instant::now();
            }
            Response::Waiting("the search index".into()).send(self.stream).await?;
            tokio::time::sleep(REPORT_INTERVAL).await;
        }
        Ok(())
    }
}

/// Turns the refusal for a deleted message into `None`. A message may be deleted while its file is
/// imported, which is no reason to stop.
fn unless_deleted<T>(result: Result<T, TransferRefusal>) -> io::Result<Option<T>> {
    match result {
        Ok(done) => Ok(Some(done)),
        Err(refusal) if refusal.code == RefusalCode::Deleted => Ok(None),
        Err(refusal) => Err(io::Error::other(refusal.to_string())),
    }
}
