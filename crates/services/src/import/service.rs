//! Executes an import from another chat system in the running server.
//!
//! The command `chatty-server import` sends users, rooms, messages and files as [`Request`]s over a
//! Unix socket. A [`Session`] executes them one at a time. In a *dry run*, it only reports what it
//! would do.
//!
//! Most of the work is done by the *replica*, the server's state machine, which runs in another
//! task. A *step* is a closure that [`Session::run_step`] runs there. A step that is blocked, for
//! example because a disk is behind, is repeated until it succeeds. So the import proceeds at the
//! pace of the slowest linked server. Reads of the database run on blocking threads instead.
//!
//! An [`Identity`] identifies a message here, and also that message's file.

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
/// How often the server tells the command what it is waiting for. Sending that report also detects
/// that the command has exited.
const REPORT_INTERVAL: Duration = Duration::from_secs(1);
/// How long an import waits for a majority of the servers.
const QUORUM_LIMIT: Duration = Duration::from_secs(10);
/// How long an import waits for a search index that makes no progress.
const INDEX_STALL_LIMIT: Duration = Duration::from_secs(30);
/// How many files one step checks for being replicated.
const FILES_PER_CHECK: usize = 64;
/// How many parts of files may still be being written when the next request is read.
const PARTS_IN_FLIGHT_MAX: usize = 4;
/// How many stored messages are read for one response.
const MESSAGES_PER_PAGE: usize = 8192;
/// An import finishes once the search index lacks at most this many events. That is well below the
/// number of unindexed events that a search reads.
const INDEX_LAG_MAX: u64 = UNINDEXED_MAX / 4;

/// What imports need from the rest of the server.
#[derive(Clone)]
pub(crate) struct ImportService {
    /// The queue through which steps reach the replica.
    pub(crate) inbox: InboxSender,
    pub(crate) store: FjallReader,
    pub(crate) files: Files,
    pub(crate) search: SearchIndex,
}

/// The part of a session's state that its steps use in the replica's task.
#[derive(Default)]
struct StepState {
    /// The name of the other chat. The IDs of imported users and rooms are derived from it.
    source: String,
    /// The log that imported messages are written to, or `None` in a dry run.
    log: Option<ImportLog>,
    /// What a dry run would have written so far.
    preview: ImportPreview,
    /// The imported files that are not known to be replicated yet. The cluster's limit on the
    /// number of files bounds this queue.
    unreplicated_files: VecDeque<Identity>,
}

/// Why a step can't be taken yet, or at all.
enum Obstacle {
    /// The step has to wait for a disk or for other servers, or it is refused permanently.
    Blocked(ImportBlocked),
    /// The step has to wait for something else. The text says for what, and is sent to the command.
    WaitingFor(String),
}

impl From<ImportBlocked> for Obstacle {
    fn from(blocked: ImportBlocked) -> Self {
        Self::Blocked(blocked)
    }
}

impl From<ImportError> for Obstacle {
    fn from(error: ImportError) -> Self {
        match error {
            ImportError::Busy => Self::WaitingFor("the servers to store the rooms".into()),
            ImportError::Refused(reason) => Self::Blocked(ImportBlocked::Refused(reason)),
        }
    }
}

/// One connection from the import command.
struct Session<'a> {
    service: &'a ImportService,
    stream: &'a mut BufReader<UnixStream>,
    step_state: Arc<Mutex<StepState>>,
    /// The file that the following `Request::Part`s belong to.
    upload: Option<Transfer>,
    /// The parts of files that are being stored in the background.
    writes: JoinSet<io::Result<()>>,
    /// Whether stored messages that differ from the export are corrected.
    is_repair: bool,
    /// Whether this import has prepared the cluster for replies that show only in their threads.
    is_prepared_for_threads: bool,
    /// How many values, such as pins and emoji, are accepted but not on disk yet. The key is their
    /// [`ImportedState::scope`]: a feature's number and a room. Values with the same scope count
    /// towards the same limit.
    pending_values: HashMap<(u16, RoomId), usize>,
}

impl ImportService {
    /// Executes requests until the import has ended or the command disconnects.
    pub(crate) async fn serve(&self, stream: &mut BufReader<UnixStream>) -> io::Result<()> {
        let mut session = Session {
            service: self,
            stream,
            step_state: Arc::default(),
            upload: None,
            writes: JoinSet::new(),
            is_repair: false,
            is_prepared_for_threads: false,
            pending_values: HashMap::new(),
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
    /// Executes one request, and returns its final response. An error ends the import.
    async fn execute(&mut self, request: Request) -> io::Result<Response> {
        let done = |()| Response::Done;
        match request {
            // This pattern matches only if the command's version equals the constant `VERSION`.
            Request::Begin { version: VERSION, source, is_dry_run } => {
                self.begin(source, is_dry_run).await.map(done)
            }
            Request::Begin { .. } => {
                let reason = "this chatty-server is a different version from the running one";
                Err(io::Error::other(reason))
            }
            Request::FindRooms(rooms) => self.find_rooms(rooms).await,
            Request::Options { source, is_repair } => {
                self.step_state.lock().unwrap_or_else(PoisonError::into_inner).source = source;
                self.is_repair = is_repair;
                Ok(Response::Done)
            }
            Request::User(user) => self.import_user(user).await,
            Request::Room(room) => self.import_room(room).await,
            Request::Sync => self.sync().await.map(done),
            Request::State(values) => self.import_values(values).await,
            Request::ListStored { after } => self.list_stored(after).await,
            Request::Messages(messages) => self.import_messages(messages).await,
            Request::File(message, file) => self.open_upload(message, &file).await,
            Request::Part(part, bytes) => self.store_part(part, bytes).await.map(done),
            Request::WebAddress => self.web_address().await,
            Request::Finish => self.finish().await.map(done),
        }
    }

    /// Runs a step in the replica's task, and repeats it while it is blocked. Meanwhile, it tells
    /// the command what the step is waiting for.
    ///
    /// Fails if the step is refused, if the server is stopping, or if the step has waited for a
    /// majority of the servers for [`QUORUM_LIMIT`].
    async fn run_step<T, Step>(&mut self, step: Step) -> io::Result<T>
    where
        T: Send + 'static,
        Step: Fn(&mut Replica, Now, &mut StepState) -> Result<T, Obstacle> + Send + Sync + 'static,
    {
        let step = Arc::new(step);
        let mut reported_at = Instant::now();
        let mut had_quorum_at = Instant::now();
        loop {
            let step = step.clone();
            let state = self.step_state.clone();
            let result = self.service.inbox.request(move |replica, now| {
                step(replica, now, &mut state.lock().unwrap_or_else(PoisonError::into_inner))
            });

            let obstacle = match result.await {
                Some(Ok(done)) => return Ok(done),
                Some(Err(obstacle)) => obstacle,
                None => return Err(io::Error::other("the server is stopping")),
            };

            // Only the wait for a majority has a time limit.
            let lacks_quorum = matches!(obstacle, Obstacle::Blocked(ImportBlocked::Quorum));
            if !lacks_quorum {
                had_quorum_at = Instant::now();
            } else if had_quorum_at.elapsed() >= QUORUM_LIMIT {
                return Err(io::Error::other("a majority of the servers must be running"));
            }

            // The text completes the phrase "waiting for".
            let awaited = match obstacle {
                Obstacle::Blocked(ImportBlocked::Refused(reason)) => {
                    return Err(io::Error::other(reason));
                }
                Obstacle::Blocked(ImportBlocked::Servers(names)) => {
                    names.iter().map(ServerName::as_str).collect::<Vec<_>>().join(" and ")
                }
                Obstacle::Blocked(ImportBlocked::Quorum) => "a majority of the servers".into(),
                Obstacle::Blocked(_) => "this server to catch up".into(),
                Obstacle::WaitingFor(what) => what,
            };

            if reported_at.elapsed() >= REPORT_INTERVAL {
                reported_at = Instant::now();
                Response::Waiting(awaited).send(self.stream).await?;
            }
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }

    async fn web_address(&mut self) -> io::Result<Response> {
        self.run_step(|replica, _, _| {
            let address = replica.web_address().unwrap_or_default().to_owned();
            Ok(Response::WebAddress(address))
        })
        .await
    }

    fn is_dry_run(&self) -> bool {
        self.step_state.lock().unwrap_or_else(PoisonError::into_inner).log.is_none()
    }

    /// Starts the import, once the cluster is able to take one. Unless it is a dry run, this
    /// creates the log for the imported messages.
    async fn begin(&mut self, source: String, is_dry_run: bool) -> io::Result<()> {
        self.run_step(move |replica, now, state| {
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

    async fn import_user(&mut self, user: ImportedUser) -> io::Result<Response> {
        self.run_step(move |replica, now, StepState { source, log, preview, .. }| {
            let is_new = match log {
                Some(_) => replica.import_user(now, source, &user)?,
                None => replica.preview_import_user(now, source, &user, preview)?,
            };
            Ok(Response::User { is_new, stores_profile: replica.can_import_profiles() })
        })
        .await
    }

    async fn import_room(&mut self, room: ImportedRoom) -> io::Result<Response> {
        self.run_step(move |replica, now, StepState { source, log, preview, .. }| {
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

    /// Waits until the events that this server holds now are replicated, and stored on all linked
    /// servers.
    async fn sync(&mut self) -> io::Result<()> {
        if self.is_dry_run() {
            return Ok(());
        }
        let events =
            self.run_step(|replica, _, state| Ok(replica.held_events(state.log.as_ref()))).await?;
        self.run_step(move |replica, _, _| Ok(replica.check_stored(&events)?)).await
    }

    /// Responds with those of the wanted rooms that exist or have existed here.
    async fn find_rooms(&mut self, wanted: Vec<RoomId>) -> io::Result<Response> {
        self.run_step(move |replica, _, _| {
            let is_known = |room: &RoomId| replica.has_had_room(*room);
            Ok(Response::Rooms(wanted.iter().copied().filter(is_known).collect()))
        })
        .await
    }

    /// Responds with one page of the stored messages that came from imports.
    async fn list_stored(&mut self, after: Option<Identity>) -> io::Result<Response> {
        let store = self.service.store.clone();
        let upto_ms = u64::MAX; // Messages of any date are listed.
        let reading = spawn_blocking(move || {
            store.with_view(|snapshot| {
                snapshot.identities(after.as_ref(), upto_ms, MESSAGES_PER_PAGE)
            })
        });
        let page = reading.await?.map_err(io::Error::other)?;

        // The page also has messages that were not imported. The next page starts after those too.
        let next = page.last().map(|(last, _keys)| *last);
        let messages = page.into_iter().map(|(message, _keys)| message);
        Ok(Response::Stored {
            messages: messages.filter(|message| message.account.is_imported()).collect(),
            next,
        })
    }

    /// Checks the stored messages for a reason not to write `value`: users have posted in a room to
    /// archive, or a message to pin is gone. Returns the outcome to report in that case, and `None`
    /// if the value may be written.
    async fn find_objection(&mut self, value: ImportedState) -> io::Result<Option<StateOutcome>> {
        let store = self.service.store.clone();
        let reading = spawn_blocking(move || {
            store.with_view(|snapshot| {
                Ok(match value {
                    ImportedState::Archived(room) => {
                        is_in_use(snapshot, room)?.then_some(StateOutcome::InUse)
                    }
                    ImportedState::Pin(message) => {
                        // `look_up` returns `None` for a message that was never imported. A message
                        // that is known but not stored has been deleted or has expired.
                        let is_gone =
                            look_up(snapshot, &message)?.is_some_and(|found| !found.is_stored());
                        // `Present` is also the outcome for a value whose subject was deleted.
                        is_gone.then_some(StateOutcome::Present)
                    }
                    _ => None,
                })
            })
        });
        reading.await?.map_err(io::Error::other)
    }

    /// Writes values such as pins and emoji, and responds with the outcome of each.
    ///
    /// All outcomes are decided before any value is written. Otherwise a value could count twice
    /// towards a limit: once as pending, and once as stored.
    async fn import_values(&mut self, values: Vec<ImportedState>) -> io::Result<Response> {
        let mut outcomes = Vec::new();
        for value in &values {
            outcomes.push(self.decide_outcome(value).await?);
        }

        if !self.is_dry_run() && outcomes.contains(&StateOutcome::Added) {
            for (value, outcome) in values.into_iter().zip(&outcomes) {
                if *outcome == StateOutcome::Added {
                    self.run_step(move |replica, now, _| Ok(replica.import_state(now, &value)?))
                        .await?;
                }
            }
            self.sync().await?;
            self.pending_values.clear();
        }
        Ok(Response::State(outcomes))
    }

    /// Decides whether `value` is to be added, and if so, counts it as pending.
    async fn decide_outcome(&mut self, value: &ImportedState) -> io::Result<StateOutcome> {
        let copy = value.clone();
        let scope = value.scope();
        let pending = self.pending_values.get(&scope).copied().unwrap_or(0);

        let preview =
            self.run_step(move |replica, _, _| Ok(replica.preview_import_state(&copy, pending)));
        let mut outcome = preview.await?;
        if outcome == StateOutcome::Added {
            outcome = self.find_objection(value.clone()).await?.unwrap_or(outcome);
        }

        let added = usize::from(outcome == StateOutcome::Added);
        self.pending_values.insert(scope, pending + added);
        Ok(outcome)
    }

    /// Writes a batch of messages, and responds with the result for each.
    async fn import_messages(&mut self, messages: Vec<ImportedMessage>) -> io::Result<Response> {
        // Before the first reply that shows only in its thread, the cluster must store a marker
        // that keeps servers without that feature away.
        if !self.is_prepared_for_threads
            && !self.is_dry_run()
            && messages.iter().any(|message| message.is_thread_only)
        {
            self.run_step(|replica, now, _| Ok(replica.begin_importing_threads(now)?)).await?;
            self.sync().await?;
            self.is_prepared_for_threads = true;
        }

        // Look each message up in the database, to plan what remains to be written for it.
        let store = self.service.store.clone();
        let is_repair = self.is_repair;
        let planning = spawn_blocking(move || {
            store.with_view(|snapshot| {
                messages
                    .into_iter()
                    .map(|message| MessagePlan::new(snapshot, message, is_repair))
                    .collect()
            })
        });

        let plans: Vec<MessagePlan> = planning.await?.map_err(io::Error::other)?;
        self.run_step(move |replica, now, state| {
            Ok(Response::Messages(replica.import_messages(now, state.log.as_mut(), &plans)?))
        })
        .await
    }

    /// Stores a part of the file whose upload is open. Most parts are stored in the background, so
    /// that the next file doesn't wait until this one is synced.
    async fn store_part(&mut self, part: Part, bytes: Vec<u8>) -> io::Result<()> {
        let upload = self.upload.clone().ok_or_else(|| io::Error::other("no file is open"))?;
        // An earlier version may have stored the message without a thumbnail.
        if part == Part::Thumbnail && upload.attachment().thumbnail.is_none() {
            return Ok(());
        }

        let write = async move {
            let stored = upload.store(part, bytes).await;
            unless_deleted(stored).map(|_| ())
        };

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
            // The task may have panicked, or its write may have failed.
            written??;
        }
        Ok(())
    }

    /// Opens the upload of a message's file, and responds whether its bytes are needed.
    async fn open_upload(&mut self, message: Identity, file: &Attachment) -> io::Result<Response> {
        // A server stores bytes only for a message that is on its disk, so wait until everything
        // in the import's log is.
        self.run_step(|replica, _, state| {
            replica.check_import()?;
            let written = state.log.as_ref().map(ImportLog::written);
            let is_on_disk = written.is_none_or(|events| replica.durable().covers_all(&events));
            if is_on_disk { Ok(()) } else { Err(Obstacle::Blocked(ImportBlocked::Disk)) }
        })
        .await?;

        // An earlier import may have stored the message without this file.
        let has_file =
            self.run_step(move |replica, _, _| Ok(replica.files().is_live(&message))).await?;
        if !has_file {
            return Ok(Response::Needed(false));
        }

        // Accept only the file that the stored message describes. A thumbnail that the stored
        // message lacks makes no difference, because `store_part` skips it.
        let upload = unless_deleted(self.service.files.open_for_import(message).await)?;
        self.upload = upload.filter(|upload| {
            let stored = upload.attachment();
            stored.hash == file.hash
                && (stored.thumbnail.is_none() || stored.thumbnail == file.thumbnail)
        });
        if self.upload.is_none() {
            return Ok(Response::Needed(false));
        }

        self.run_step(move |replica, now, state| {
            state.unreplicated_files.push_back(message);

            // Below `Stored`, no reachable server has the whole file.
            let progress = replica.file_state(now, &message);
            let is_needed =
                progress.is_some_and(|(file_state, _copies)| file_state < FileState::Stored);
            Ok(Response::Needed(is_needed))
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
        self.wait_for_replicated_files().await?;
        tracing::info!("an import has finished");
        self.wait_for_index().await
    }

    /// Waits until each imported file is replicated, or no longer exists.
    async fn wait_for_replicated_files(&mut self) -> io::Result<()> {
        self.run_step(|replica, now, state| {
            // Files are replicated in any order, so one that is not done goes to the back of the
            // queue and doesn't hold up the others.
            let queue = &mut state.unreplicated_files;
            for _ in 0..queue.len().min(FILES_PER_CHECK) {
                let Some(message) = queue.pop_front() else { break };
                if let Some((file_state, _copies)) = replica.file_state(now, &message)
                    && file_state != FileState::Replicated
                {
                    queue.push_back(message);
                }
            }

            match queue.len() {
                0 => Ok(()),
                _ if !replica.has_quorum() => Err(ImportBlocked::Quorum.into()),
                left => Err(Obstacle::WaitingFor(format!("copies of the files ({left} left)"))),
            }
        })
        .await
    }

    /// Waits until the search index is nearly complete, or stops making progress. While the index
    /// is far behind, a search only scans the newest messages.
    async fn wait_for_index(&mut self) -> io::Result<()> {
        let mut lowest_lag = u64::MAX;
        let mut progress_at = Instant::now();

        // The lag is the number of events that the index lacks, or `None` if search is turned off.
        while let Some(lag) = self.service.search.lag()
            && lag > INDEX_LAG_MAX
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
