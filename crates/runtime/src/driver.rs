//! The event loop, which connects the *replica*, a server's pure state machine, to real I/O.
//!
//! One task runs the [`Driver`], which owns the replica. Other tasks and threads send it events
//! through its *inbox*. The loop never waits for a peer, a client or the disk: it hands the work
//! on, and the result comes back through the inbox. One iteration of the loop is a *tick*:
//!
//! 1. It passes the waiting events to the replica as inputs, up to 64 KiB or 5 ms of them.
//! 2. It runs the replica's timers, and *flushes* the replica, which turns its work into outputs.
//! 3. It executes the outputs: frames for peers, items for clients, and disk reads and writes.
//! 4. It publishes what other tasks need to know.
//!
//! At low load, a tick starts as soon as an event arrives. At high load, events first collect for a
//! few milliseconds (`pacing`), and so does the output for each client (`fanout_batch`, `release`).
//!
//! The loop ends on request, when the server is no longer a member, when the database is damaged,
//! or with a fatal error. Except in the last case, it first redirects its clients to other servers.
//! An operator can also *drain* the server, which redirects the clients but keeps the loop running.

mod fanout_batch;
mod disk;
mod activity;
mod links;
mod pacing;
mod release;

use std::collections::BTreeMap;
use std::pin::pin;
use std::time::{Duration, Instant, SystemTime};

use chatty_core::id::{LinkId, Origin, ServerName, SessionId};
use chatty_core::io::{DiskHealth, Input, Output, Severity};
use chatty_core::node::membership::MemberStatus;
use chatty_core::replica::Replica;
use chatty_core::store::Query;
use chatty_core::store::scrub::ScrubPosition;
use chatty_core::time::{Now, Time};
use chatty_core::wire::frame::{Class, Frame as CoreFrame};

use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::cluster_state::ClusterState;
use crate::files::Files;
use crate::heartbeat::{Activity, BEAT_INTERVAL, Heartbeat};
use crate::inbox::{Inbox, InboxEvent, InboxSender, ReplicaRequest};
use crate::links::{DuplicateChecks, Links};
use crate::measurements::Probe;
use crate::passwords::PasswordWorker;
use crate::system::wall_clock::unix_ms;
use crate::transport::close::{DONE, REFUSED};
use crate::transport::encode::{TooLong, encode};
use crate::transport::send_queue::{EncodedFrame, Hold};
use crate::transport::session_queue::SessionQueue;
use activity::{input_activity, output_activity};
pub use disk::Disk;
use fanout_batch::Bundle;
use pacing::Pacer;
pub use release::Releaser;
use release::SLICE_WRITERS;

/// The maximum bytes of input per tick.
const TICK_BYTES: usize = 64 * 1024;
/// The maximum time spent on inputs per tick.
const TICK_TIME: Duration = Duration::from_millis(5);
/// The longest time that the loop goes on after it has begun to stop, while it waits for the
/// sessions to close and for the last write.
const STOP_LIMIT: Duration = Duration::from_millis(1000);
/// How long sessions stay open after a stop or a drain has begun, so that their messages can still
/// be written and acknowledged. It counts towards [`STOP_LIMIT`].
const ACK_LIMIT: Duration = Duration::from_millis(250);
/// The same log message from the replica is logged at most once in this interval.
const LOG_INTERVAL: Duration = Duration::from_secs(60);
/// The maximum number of log messages that are remembered to suppress their repeats.
const LOGGED_MAX: usize = 64;
/// How often the links' traffic is counted.
const TRAFFIC_INTERVAL: Duration = Duration::from_secs(1);

/// Reads the monotonic and wall clocks in the replica's types. The field is the instant at which
/// the replica's monotonic time is zero.
#[derive(Clone, Copy, Debug)]
pub struct Clock(Instant);

impl Clock {
    /// Starts the monotonic clock at zero.
    pub fn start() -> Self {
        Self(Instant::now())
    }

    /// Returns the current time.
    pub fn now(self) -> Now {
        let micros = u64::try_from(self.0.elapsed().as_micros()).unwrap_or(u64::MAX);
        Now { time: Time::from_micros(micros), wall_ms: unix_ms(SystemTime::now()) }
    }

    /// Converts one of the replica's times to the timer's type.
    fn instant(self, time: Time) -> tokio::time::Instant {
        (self.0 + Duration::from_micros(time.as_micros())).into()
    }
}

/// A callback that takes the replica's new push notifications, and its requests to apps and for
/// link previews, and starts sending them. It is called once per tick.
type SendRequests = Box<dyn FnMut(&mut Replica) + Send + Sync>;

/// The parts of a server that its driver controls or reports to.
pub struct DriverServices {
    /// The threads that read and write the database.
    pub disk: Disk,
    /// The files that are attached to messages.
    pub attachments: Files,
    /// Starts the replica's requests to outside services, such as push notifications.
    pub send_requests: SendRequests,
    /// The connections to the other servers.
    pub links: Links,
    /// Forwards the audio and video of calls.
    pub media: chatty_media::Media,
    /// Publishes the cluster's state to the other tasks.
    pub cluster: watch::Sender<ClusterState>,
    /// Publishes the version of the replica's file ledger, its record of which server holds which
    /// file. A change wakes the tasks that fetch and delete files.
    pub file_ledger: watch::Sender<u64>,
    /// Shows the watchdog that the loop is running, and what it is doing.
    pub heartbeat: Heartbeat,
    /// Measures how long writing and replicating take.
    pub probe: Probe,
    /// Lets the sessions send output that was held back to be batched.
    pub releaser: Releaser,
}

/// The state of the event loop. [`DriverServices`] describes the fields that come from there.
pub struct Driver {
    replica: Replica,
    clock: Clock,
    disk: Disk,
    attachments: Files,
    /// Hashes and checks passwords outside the loop, because that is slow.
    passwords: PasswordWorker,
    send_requests: SendRequests,
    links: Links,
    media: chatty_media::Media,
    cluster: watch::Sender<ClusterState>,
    file_ledger: watch::Sender<u64>,
    /// New connections from servers that are already linked. Each waits until it is known whether
    /// the server has restarted or is running twice.
    duplicate_checks: DuplicateChecks,
    /// The send queue of each client session.
    sessions: BTreeMap<SessionId, SessionQueue>,
    /// Measures the load, and says how long input and output may wait to be batched.
    pacer: Pacer,
    /// This tick's latest items for one set of sessions, which are not in their queues yet.
    bundle: Bundle,
    releaser: Releaser,
    /// The sending side of `inbox`.
    sender: InboxSender,
    inbox: Inbox,
    /// Whether the disk has a batch that it has not reported as written yet.
    is_writing: bool,
    stage: Stage,
    /// When to close the sessions that have not left after a drain redirected them.
    drain_deadline: Option<Instant>,
    /// When the links' traffic is counted next.
    traffic_due: Instant,
    heartbeat: Heartbeat,
    probe: Probe,
    /// The recent messages of [`Self::log`], and when each was logged.
    recent_logs: BTreeMap<String, Instant>,
    /// The servers whose last link closed soon after it opened, each with its run at the time. The
    /// next link to that run is not logged.
    short_lived: BTreeMap<ServerName, Origin>,
    /// A description of the first damage that was found in the database, if any.
    damage: Option<String>,
    /// Whether the operator has asked the server to stop. The loop also stops for other reasons.
    is_stop_requested: bool,
}

/// Why the event loop ended abnormally. Each variant has a description for the operator.
#[derive(Debug)]
pub enum DriverError {
    /// The database is damaged and must be repaired before the next run.
    Damaged(String),
    /// The database is damaged, but the operator has also asked the server to stop, so there is no
    /// restart.
    DamagedAtEnd(String),
    /// A fatal error.
    Failed(String),
}

/// Why a tick stopped taking events from the inbox.
#[derive(Clone, Copy, PartialEq, Eq)]
enum InputEnd {
    InboxEmpty,
    /// The tick has used up [`TICK_BYTES`] or [`TICK_TIME`].
    LimitReached,
}

/// Whether the event loop goes on.
enum Stage {
    Running,
    /// The loop has been stopping since this time. Its sessions are redirected, and then closed.
    Stopping(Instant),
    /// A fatal error ends the loop after this tick.
    Failed(String),
}

impl Driver {
    /// Creates the driver and starts its password worker. [`Self::spawn`] starts the loop.
    pub fn start(
        replica: Replica,
        clock: Clock,
        sender: InboxSender,
        inbox: Inbox,
        services: DriverServices,
    ) -> std::io::Result<Self> {
        let DriverServices {
            disk,
            attachments,
            send_requests,
            links,
            media,
            cluster,
            file_ledger,
            heartbeat,
            probe,
            releaser,
        } = services;

        let passwords = PasswordWorker::start(&sender)?;
        Ok(Self {
            replica,
            clock,
            disk,
            attachments,
            passwords,
            send_requests,
            links,
            media,
            cluster,
            file_ledger,
            duplicate_checks: DuplicateChecks::default(),
            sessions: BTreeMap::new(),
            pacer: Pacer::start(Instant::now()),
            bundle: Bundle::default(),
            releaser,
            sender,
            inbox,
            is_writing: false,
            stage: Stage::Running,
            drain_deadline: None,
            traffic_due: Instant::now(),
            heartbeat,
            probe,
            recent_logs: BTreeMap::new(),
            short_lived: BTreeMap::new(),
            damage: None,
            is_stop_requested: false,
        })
    }

    /// Starts the loop in a new task. The task ends once the server has stopped, or with a fatal
    /// error.
    pub fn spawn(self) -> JoinHandle<Result<(), DriverError>> {
        tokio::spawn(self.run())
    }

    /// Runs ticks until the server has stopped or failed.
    async fn run(mut self) -> Result<(), DriverError> {
        let mut earliest_tick = Instant::now();
        // One timer is reused, because postponing a timer is cheap, whereas a new one can cost a
        // system call to wake the runtime.
        let mut timer = pin!(tokio::time::sleep_until(self.next_wakeup()));
        self.stop_if_no_member();

        loop {
            self.heartbeat.beat();
            self.heartbeat.set_activity(Activity::Waiting);

            // Under load, let events collect between ticks.
            if earliest_tick > Instant::now() {
                tokio::time::sleep_until(earliest_tick.into()).await;
            }

            timer.as_mut().reset(self.next_wakeup());
            let first = tokio::select! { biased;
                event = self.inbox.next() => Some(event),
                () = &mut timer => None,
            };
            let began = Instant::now();
            earliest_tick = match self.tick(first) {
                InputEnd::InboxEmpty => began + self.pacer.gap(),
                // More input may be waiting already, so there is no reason to wait for it.
                InputEnd::LimitReached => began,
            };

            match &self.stage {
                Stage::Running => {}
                Stage::Failed(reason) => return Err(DriverError::Failed(reason.clone())),
                Stage::Stopping(since) => {
                    let is_idle = self.sessions.is_empty() && !self.is_writing;
                    if is_idle || since.elapsed() >= STOP_LIMIT {
                        break;
                    }
                }
            }
        }

        // Stopping the disk waits for the current write. Skip that if a write is still unfinished,
        // because it may fail for ever. Its events were never acknowledged.
        if !self.is_writing {
            self.disk.stop();
        }

        match self.damage {
            Some(reason) if self.is_stop_requested => Err(DriverError::DamagedAtEnd(reason)),
            Some(reason) => Err(DriverError::Damaged(reason)),
            None => Ok(()),
        }
    }

    /// When the loop must run a tick even without an event. That is at most [`BEAT_INTERVAL`] from
    /// now, so that the watchdog sees the loop running.
    fn next_wakeup(&self) -> tokio::time::Instant {
        let replica_timer = self.replica.next_deadline().map(|time| self.clock.instant(time));
        let stop = match self.stage {
            Stage::Stopping(since) if since.elapsed() < ACK_LIMIT => {
                Some((since + ACK_LIMIT).into())
            }
            Stage::Stopping(since) => Some((since + STOP_LIMIT).into()),
            Stage::Running | Stage::Failed(_) => None,
        };
        let duplicate_check = self.duplicate_checks.next_deadline(&self.links).map(Into::into);
        let drain = self.drain_deadline.map(Into::into);
        let next_beat = tokio::time::Instant::now() + BEAT_INTERVAL;
        [replica_timer, stop, duplicate_check, drain]
            .into_iter()
            .flatten()
            .fold(next_beat, Ord::min)
    }

    /// Runs one iteration of the loop. `first` is the event that woke the loop, with its size in
    /// bytes, or `None` if the timer did.
    fn tick(&mut self, first: Option<(InboxEvent, usize)>) -> InputEnd {
        let input_end = self.handle_inbox(first);

        // Link the restarted servers whose previous run has turned out to be dead.
        while let Some(pending) = self.duplicate_checks.take_accepted(&self.links) {
            self.admit_link(pending);
        }

        self.flush_replica();
        self.execute_outputs();
        self.end_tick();
        input_end
    }

    /// Handles `first` and the events after it, until the inbox is empty or the tick has used up
    /// its bytes or its time.
    fn handle_inbox(&mut self, first: Option<(InboxEvent, usize)>) -> InputEnd {
        let began = Instant::now();

        // Reports that a few bytes were sent don't wake the loop. They have waited for this tick.
        while let Some(report) = self.inbox.next_report() {
            self.handle(report);
        }

        let mut bytes_left = TICK_BYTES;
        let mut next = first;
        while let Some((event, bytes)) = next {
            self.on_event(event);
            bytes_left = bytes_left.saturating_sub(bytes);
            if bytes_left == 0 || began.elapsed() >= TICK_TIME {
                return InputEnd::LimitReached;
            }
            next = self.inbox.next_ready();
        }
        InputEnd::InboxEmpty
    }

    /// Runs the replica's timers that are due, and has it turn what has accumulated into outputs.
    fn flush_replica(&mut self) {
        let now = self.clock.now();
        if self.replica.next_deadline().is_some_and(|due| due <= now.time) {
            self.heartbeat.set_activity(Activity::Timeout);
            self.replica.handle_timeout(now);
        }

        self.heartbeat.set_activity(Activity::Flush);
        self.replica.flush(now);
    }

    /// Executes everything that the replica has asked for.
    fn execute_outputs(&mut self) {
        while let Some(output) = self.replica.poll_output() {
            self.heartbeat.set_activity(output_activity(&output));
            self.on_output(output);
        }

        self.deliver_bundle();
        (self.send_requests)(&mut self.replica);

        // Notify the media forwarder if the calls have changed.
        if let Some((plan, offers)) = self.replica.poll_media() {
            self.media.set_plan(plan, offers);
        }
    }

    /// Updates the measurements and what other tasks know, and closes the sessions of a server that
    /// drains or stops.
    fn end_tick(&mut self) {
        let now = Instant::now();
        self.pacer.end_tick(now);
        if now >= self.traffic_due {
            self.traffic_due = now + TRAFFIC_INTERVAL;
            self.links.count_traffic(&mut self.replica.link_records().traffic);
        }
        self.probe.tick_ended(&self.replica, now);

        if self.drain_deadline.is_some_and(|deadline| deadline <= now) {
            self.drain_deadline = None;
            self.finish_sessions();
        }

        self.publish_cluster_state();
        self.publish_file_ledger_version();
        self.stop_if_departure_is_stuck();

        // A stopping server has redirected its sessions. They stay open for the last write, so that
        // they learn the outcome of their messages, but only until `ACK_LIMIT`.
        if let Stage::Stopping(since) = self.stage
            && (!self.is_writing || since.elapsed() >= ACK_LIMIT)
        {
            self.finish_sessions();
        }
    }

    /// Closes every session once its queued output has been sent.
    fn finish_sessions(&self) {
        for queue in self.sessions.values() {
            queue.finish();
        }
    }

    /// Moves the bundle's items to its sessions' queues. They are either sent at once, or *held*
    /// there until the releaser lets them go, so that later items can share their packet.
    fn deliver_bundle(&mut self) {
        let bundle = std::mem::take(&mut self.bundle);
        let item_count = u32::try_from(bundle.items.len()).unwrap_or(u32::MAX);

        // Output for many sessions is held even at low load, so that the releaser wakes the tasks
        // that write to them a few at a time.
        let hold_time = self.pacer.hold();
        let is_held = !hold_time.is_zero() || bundle.sessions.len() > SLICE_WRITERS;

        // Each form of the bundle is made when the first session needs it, and is then shared.
        let mut encoded = None;
        let mut for_irc = None;
        let mut queues_to_release = Vec::new();
        for &id in &bundle.sessions {
            let Some(queue) = self.sessions.get(&id) else { continue };
            self.pacer.count_frames(item_count);
            let hold = match queue {
                SessionQueue::Encoded(queue) => {
                    let shared = encoded.get_or_insert_with(|| bundle.encode());
                    queue.add(shared.clone(), is_held)
                }
                SessionQueue::Irc(queue) => {
                    let shared = for_irc.get_or_insert_with(|| bundle.for_irc(&self.replica));
                    queue.add(shared.clone(), is_held)
                }
            };

            // One release frees all that a queue holds, so only its first held output needs one.
            if hold == Hold::First {
                queues_to_release.push(queue.clone());
            }
        }
        self.releaser.release_after(hold_time, queues_to_release);
    }

    /// Publishes the version of the file ledger. The receivers are woken only if it has changed.
    fn publish_file_ledger_version(&self) {
        let version = self.replica.files().version();
        self.file_ledger.send_if_modified(|published| {
            let has_changed = *published != version;
            *published = version;
            has_changed
        });
    }

    /// Publishes the cluster's state if it has changed. Also reacts if this server's disk has
    /// turned out to be rolled back to an older copy, or if the server is no longer a member.
    fn publish_cluster_state(&mut self) {
        if self.cluster.borrow().is_current(&self.replica) {
            return;
        }

        let old = self.cluster.send_replace(ClusterState::of(&self.replica));
        let health = self.replica.broadcast().disk_health();
        if health == DiskHealth::RolledBack && old.disk_health != health {
            self.announce_rollback();
        }
        self.stop_if_no_member();
    }

    /// Begins to stop if this server has been removed or excluded from the cluster.
    fn stop_if_no_member(&mut self) {
        let status = self.replica.membership().status();
        if matches!(status, MemberStatus::Removed | MemberStatus::Excluded)
            && let Stage::Running = self.stage
        {
            self.stop();
        }
    }

    /// Begins to stop if this server can't store its own removal. It would otherwise go on answering
    /// under a name that its replacement may take.
    fn stop_if_departure_is_stuck(&mut self) {
        if self.replica.is_departure_stuck()
            && let Stage::Running = self.stage
        {
            tracing::warn!("stopping: this server is being removed, and its disk doesn't work");
            self.stop();
        }
    }

    /// Closes all links, so that every peer learns that this server's disk was rolled back. Peers
    /// take the disk health from the *hello*, the first frame of a link, so they need a new link.
    fn announce_rollback(&mut self) {
        for link in self.links.ids() {
            let reason = "this server's disk was rolled back: reconnecting to announce it";
            self.log_link_end(link, "closed", reason);
            self.links.close(link, DONE, reason);
            self.handle(Input::LinkDown(link));
        }
    }

    /// Handles one event from the inbox.
    fn on_event(&mut self, event: InboxEvent) {
        match event {
            InboxEvent::Input(input) => {
                self.observe_input(&input);
                self.handle(input);
            }
            InboxEvent::LinkReady(pending) => self.on_link_ready(*pending),
            InboxEvent::LinkLost(link, lost) => self.on_link_lost(link, &lost),
            InboxEvent::SessionUp(id, queue, source) => {
                self.sessions.insert(id, queue);
                self.handle(Input::SessionUp(id));
                self.handle(Input::ClientSource(id, source));
            }
            InboxEvent::Hint(address) => {
                // The kernel says that nothing listens there, so the peer may have crashed.
                if let Some(link) = self.links.at(address) {
                    self.handle(Input::Hint(link));
                }
            }
            InboxEvent::Request(request) => self.on_request(request),
            InboxEvent::Stop => {
                self.is_stop_requested = true;
                if let Stage::Running = self.stage {
                    tracing::info!("stopping");
                    self.stop();
                }
            }
            InboxEvent::Damaged(reason) => self.on_damage(reason),
            InboxEvent::WriterEnded(reason) => {
                self.is_writing = false;
                self.on_damage(reason);
            }
            InboxEvent::Fatal(reason) => self.stage = Stage::Failed(reason),
        }
    }

    /// Updates the driver's own state for an input that is about to reach the replica.
    fn observe_input(&mut self, input: &Input) {
        if matches!(input, Input::Request(..) | Input::Frame(..)) {
            self.pacer.count_frames(1);
        }

        match input {
            Input::Persisted(..) => {
                self.is_writing = false;
                self.probe.write_ended();
            }
            Input::SessionDown(id) => {
                self.sessions.remove(id);
            }
            // Any kind of pong shows that its sender is alive, which a duplicate check may wait
            // for.
            Input::Frame(link, CoreFrame::Pong(pong)) => self.on_pong(*link, *pong),
            Input::Frame(link, CoreFrame::TimePong(answer)) => self.on_pong(*link, answer.pong),
            Input::Frame(link, CoreFrame::OffsetPong(answer)) => {
                self.on_pong(*link, answer.time.pong)
            }
            _ => {}
        }
    }

    /// Begins to stop. The loop goes on until the sessions have closed and the last write is done.
    fn stop(&mut self) {
        self.stage = Stage::Stopping(Instant::now());
        self.handle(Input::Stop);
    }

    /// Records damage to the database, and begins to stop so that it can be repaired.
    fn on_damage(&mut self, reason: String) {
        if self.damage.is_none() {
            tracing::error!("DAMAGED: the database in the data folder: {reason}");
            self.damage = Some(reason);
        }
        if let Stage::Running = self.stage {
            self.stop();
        }
    }

    /// Handles an operator's command, or another task's call to the replica.
    fn on_request(&mut self, request: ReplicaRequest) {
        self.heartbeat.set_activity(Activity::Operator);
        match request {
            ReplicaRequest::Drain => {
                self.handle(Input::Drain);
                self.drain_deadline = Some(Instant::now() + ACK_LIMIT);
            }
            ReplicaRequest::Resume => {
                self.drain_deadline = None;
                self.handle(Input::Resume);
            }
            ReplicaRequest::Call(call) => call(&mut self.replica, self.clock.now()),
        }
    }

    /// Passes an input to the replica.
    fn handle(&mut self, input: Input) {
        self.heartbeat.set_activity(input_activity(&input));
        self.replica.handle(self.clock.now(), input);
    }

    /// Executes one output of the replica.
    fn on_output(&mut self, output: Output) {
        match output {
            Output::Send { links, class, frame, cost } => {
                self.send_frame(&links, class, &frame, cost)
            }
            Output::DropQueue(link, class) => self.links.drop_queue(link, class),
            Output::Close(link, reason) => {
                self.log_link_end(link, "closed", &reason);
                self.links.close(link, REFUSED, &reason);
            }
            // Once damage has been found, this run acknowledges no more writes.
            Output::Persist(..) if self.damage.is_some() => {}
            Output::Persist(token, batch) => {
                self.is_writing = true;
                self.probe.write_began(&batch, self.replica.own_log());
                if self.disk.write(token, batch).is_err() {
                    self.fail("the disk writer thread exited");
                }
            }
            // Attached files are outside the database, so the file service checks them for damage.
            Output::Read(token, Query::Scrub { at: ScrubPosition::File(message, part), .. }) => {
                self.attachments.scrub(token, message, part);
            }
            Output::Read(token, query) => {
                if self.disk.read(token, query).is_err() {
                    self.fail("the disk reader threads exited");
                }
            }
            Output::Password(token, work) => self.passwords.submit(token, work),
            Output::Deliver { sessions, item, cost } => {
                if !self.bundle.accepts(&sessions) {
                    self.deliver_bundle();
                    self.bundle = Bundle::new(sessions);
                }
                self.bundle.add(item, cost);
            }
            Output::CloseSession(id) => {
                // The bundle may contain the session's last items.
                self.deliver_bundle();
                if let Some(queue) = self.sessions.get(&id) {
                    queue.finish();
                }
            }
            Output::DropSession(id) => {
                self.deliver_bundle();
                if let Some(queue) = self.sessions.get(&id) {
                    queue.abort();
                }
            }
            Output::Damaged(reason) => self.on_damage(reason),
            Output::Log(severity, line) => self.log(severity, line),
        }
    }

    /// Encodes a frame once, and queues it on each of these links. `class` selects the link's
    /// stream, and `cost` is the frame's size for flow control.
    fn send_frame(&mut self, links: &[LinkId], class: Class, frame: &CoreFrame, cost: usize) {
        match encode(frame) {
            Ok(bytes) => {
                for &link in links {
                    self.links.send(link, class, EncodedFrame { bytes: bytes.clone(), cost });
                }
            }
            Err(TooLong(bytes)) => {
                tracing::error!(bytes, "a frame to other servers is too large to send");
                // Report the frame as written, or the replica would count its cost against each
                // link for ever.
                for &link in links {
                    self.sender.send(InboxEvent::Input(Input::Wrote(link, class, cost)));
                }
            }
        }
    }

    /// Ends the run with a fatal error, unless damage or another error is already ending it.
    fn fail(&mut self, reason: &str) {
        if self.damage.is_none() && !matches!(self.stage, Stage::Failed(_)) {
            self.stage = Stage::Failed(reason.into());
        }
    }

    /// Logs a message, suppressing repeats so that retries do not flood the log.
    fn log(&mut self, severity: Severity, line: String) {
        self.recent_logs.retain(|_, at| at.elapsed() < LOG_INTERVAL);
        if self.recent_logs.contains_key(&line) {
            return;
        }

        match severity {
            Severity::Info => tracing::info!("{line}"),
            Severity::Warn => tracing::warn!("{line}"),
            Severity::Error => tracing::error!("{line}"),
        }

        if self.recent_logs.len() < LOGGED_MAX {
            self.recent_logs.insert(line, Instant::now());
        }
    }
}
