//! The event loop around the replica. One task owns the replica, and the loop never waits for a
//! peer, a client or the disk.
//!
//! A tick takes pending inputs, up to 64 KiB or 5 ms, passes them to the replica, flushes it, and
//! executes each output. At low load a tick starts with the first input; at high load inputs are
//! batched for a few milliseconds (see `pacing`). Results come back through the inbox.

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
use release::SLICE;

/// The maximum bytes of input per tick.
const TICK_BYTES: usize = 64 * 1024;
/// The maximum time spent on inputs per tick.
const TICK_TIME: Duration = Duration::from_millis(5);
/// The maximum time from a stop request until clients are redirected and everything is written.
const STOP_LIMIT: Duration = Duration::from_millis(1000);
/// The time for writing and acknowledging earlier sends, after a stop or a drain was requested. It is a part of
/// [`STOP_LIMIT`].
const ACK_LIMIT: Duration = Duration::from_millis(250);
/// The same log message from the replica is logged at most once in this interval.
const LOG_INTERVAL: Duration = Duration::from_secs(60);
/// The maximum number of log messages that are remembered to suppress their repeats.
const LOGGED_MAX: usize = 64;
/// How often the links' traffic is counted.
const TRAFFIC_INTERVAL: Duration = Duration::from_secs(1);

/// The monotonic and wall clocks, in the replica's types.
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

/// Starts sending the replica's new push notifications, and its requests to apps and for link previews.
type SendRequests = Box<dyn FnMut(&mut Replica) + Send + Sync>;

/// The parts of a server that its driver controls or reports to.
pub struct DriverServices {
    pub disk: Disk,
    pub attachments: Files,
    pub send_requests: SendRequests,
    pub links: Links,
    pub media: chatty_media::Media,
    pub cluster: watch::Sender<ClusterState>,
    pub file_ledger: watch::Sender<u64>,
    pub heartbeat: Heartbeat,
    pub probe: Probe,
    pub releaser: Releaser,
}

/// The replica and its I/O.
pub struct Driver {
    replica: Replica,
    clock: Clock,
    disk: Disk,
    attachments: Files,
    passwords: PasswordWorker,
    send_requests: SendRequests,
    links: Links,
    media: chatty_media::Media,
    /// What the other tasks know of the cluster, and what hellos announce.
    cluster: watch::Sender<ClusterState>,
    /// The version of the file ledger.
    file_ledger: watch::Sender<u64>,
    duplicate_checks: DuplicateChecks,
    sessions: BTreeMap<SessionId, SessionQueue>,
    pacer: Pacer,
    /// Items being batched, until the next item has other recipients.
    bundle: Bundle,
    releaser: Releaser,
    sender: InboxSender,
    inbox: Inbox,
    writing: Writing,
    stage: Stage,
    /// When to close the sessions that have not left after a drain redirected them.
    hand_over_at: Option<Instant>,
    /// When the links' traffic is counted next.
    traffic_due: Instant,
    heartbeat: Heartbeat,
    probe: Probe,
    /// The replica's recent log messages, and when each was logged.
    recent_logs: BTreeMap<String, Instant>,
    /// Runs whose last link was short-lived.
    short_lived: BTreeMap<ServerName, Origin>,
    /// The database damage that was found, if any.
    damage: Option<String>,
    /// Whether a stop was requested.
    is_stop_requested: bool,
}

/// Why a run ended without a shutdown request.
#[derive(Debug)]
pub enum DriverError {
    /// The database is damaged and must be repaired before the next run.
    Damaged(String),
    /// Damage was found while stopping, so there is no restart.
    DamagedAtEnd(String),
    /// A fatal error.
    Failed(String),
}

/// How much of the pending input a tick consumed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum InboxDrained {
    All,
    Some,
}

/// Whether a batch is being written.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Writing {
    Yes,
    No,
}

/// Whether the event loop goes on.
enum Stage {
    Running,
    /// Stopping since this time. Sessions are notified and then closed.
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
            writing: Writing::No,
            stage: Stage::Running,
            hand_over_at: None,
            traffic_due: Instant::now(),
            heartbeat,
            probe,
            recent_logs: BTreeMap::new(),
            short_lived: BTreeMap::new(),
            damage: None,
            is_stop_requested: false,
        })
    }

    /// Starts the loop. It runs until a requested shutdown has been announced to clients, or ends
    /// with a fatal error.
    pub fn spawn(self) -> JoinHandle<Result<(), DriverError>> {
        tokio::spawn(self.run())
    }

    async fn run(mut self) -> Result<(), DriverError> {
        let mut next_tick = Instant::now();
        // Postponing a timer is cheap, whereas a new one can cost a system call to wake the runtime.
        let mut timer = pin!(tokio::time::sleep_until(self.next_wakeup()));
        self.stop_if_no_member();

        loop {
            self.heartbeat.beat();
            self.heartbeat.set_activity(Activity::Waiting);
            if next_tick > Instant::now() {
                tokio::time::sleep_until(next_tick.into()).await;
            }

            timer.as_mut().reset(self.next_wakeup());
            let first = tokio::select! { biased;
                event = self.inbox.next() => Some(event),
                () = &mut timer => None,
            };
            let began = Instant::now();
            next_tick = match self.tick(first) {
                InboxDrained::All => began + self.pacer.gap(),
                // More input may be waiting already, so there is no reason to wait for it.
                InboxDrained::Some => began,
            };

            match &self.stage {
                Stage::Running => {}
                Stage::Failed(reason) => return Err(DriverError::Failed(reason.clone())),
                Stage::Stopping(since) => {
                    let is_idle = self.sessions.is_empty() && self.writing == Writing::No;
                    if is_idle || since.elapsed() >= STOP_LIMIT {
                        break;
                    }
                }
            }
        }

        // Don't wait for a write that keeps failing; it was never acknowledged.
        if self.writing == Writing::No {
            self.disk.stop();
        }

        match self.damage {
            Some(reason) if self.is_stop_requested => Err(DriverError::DamagedAtEnd(reason)),
            Some(reason) => Err(DriverError::Damaged(reason)),
            None => Ok(()),
        }
    }

    /// Returns the next deadline. It is never far off, so that the watchdog sees the loop running.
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
        let hand_over = self.hand_over_at.map(Into::into);
        let next_beat = tokio::time::Instant::now() + BEAT_INTERVAL;
        [replica_timer, stop, duplicate_check, hand_over]
            .into_iter()
            .flatten()
            .fold(next_beat, Ord::min)
    }

    /// Runs one iteration of the loop. `first` is the event that woke it, with its size in bytes, or `None` for the timer.
    fn tick(&mut self, first: Option<(InboxEvent, usize)>) -> InboxDrained {
        let drained = self.handle_inbox(first);
        while let Some(ready) = self.duplicate_checks.take_accepted(&self.links) {
            self.link(ready);
        }

        self.flush_replica();
        self.execute_outputs();
        self.end_tick();
        drained
    }

    /// Handles `first` and the events after it, until the inbox is empty or the tick has used up its bytes or its time.
    fn handle_inbox(&mut self, first: Option<(InboxEvent, usize)>) -> InboxDrained {
        let began = Instant::now();
        while let Some(report) = self.inbox.next_report() {
            self.handle(report);
        }

        let mut bytes_left = TICK_BYTES;
        let mut next = first;
        while let Some((event, bytes)) = next {
            self.on_event(event);
            bytes_left = bytes_left.saturating_sub(bytes);
            if bytes_left == 0 || began.elapsed() >= TICK_TIME {
                return InboxDrained::Some;
            }
            next = self.inbox.next_ready();
        }
        InboxDrained::All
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

        self.deliver();
        (self.send_requests)(&mut self.replica);
        if let Some((plan, offers)) = self.replica.poll_media() {
            self.media.set_plan(plan, offers);
        }
    }

    /// Updates the measurements and what other tasks know, and closes the sessions of a server that drains or stops.
    fn end_tick(&mut self) {
        let now = Instant::now();
        self.pacer.end_tick(now);
        if now >= self.traffic_due {
            self.traffic_due = now + TRAFFIC_INTERVAL;
            self.links.count_traffic(&mut self.replica.link_records().traffic);
        }
        self.probe.tick_ended(&self.replica, now);

        if self.hand_over_at.is_some_and(|deadline| deadline <= now) {
            self.hand_over_at = None;
            self.finish_sessions();
        }

        self.publish_state();
        let version = self.replica.files().version();
        self.file_ledger.send_if_modified(|known| std::mem::replace(known, version) != version);

        if let Stage::Stopping(since) = self.stage
            && (self.writing == Writing::No || since.elapsed() >= ACK_LIMIT)
        {
            // The remaining sessions have been redirected and know the outcome of their sends.
            self.finish_sessions();
        }
    }

    /// Closes every session once its queued output has been sent.
    fn finish_sessions(&self) {
        for queue in self.sessions.values() {
            queue.finish();
        }
    }

    /// Passes the bundle to its sessions' queues, either for immediate sending or to be batched
    /// with what follows.
    fn deliver(&mut self) {
        let bundle = std::mem::take(&mut self.bundle);
        let item_count = u32::try_from(bundle.items.len()).unwrap_or(u32::MAX);

        // Output for many sessions is held even at low load, so that the releaser wakes their writers a few at a time.
        let hold = self.pacer.hold();
        let is_held = !hold.is_zero() || bundle.sessions.len() > SLICE;

        // Each form of the bundle is made when the first session needs it, and is then shared.
        let mut encoded = None;
        let mut deliveries = None;
        let mut held = Vec::new();
        for &id in &bundle.sessions {
            let Some(queue) = self.sessions.get(&id) else { continue };
            self.pacer.add(item_count);
            let added = match queue {
                SessionQueue::Encoded(queue) => {
                    let encoded = encoded.get_or_insert_with(|| bundle.encode());
                    queue.add(encoded.clone(), is_held)
                }
                SessionQueue::Irc(queue) => {
                    let shared = deliveries.get_or_insert_with(|| bundle.deliveries(&self.replica));
                    queue.add(shared.clone(), is_held)
                }
            };

            if added == Hold::First {
                held.push(queue.clone());
            }
        }
        self.releaser.release_after(hold, held);
    }

    /// Publishes the members and the disk health if they changed, and stops a server that is no
    /// longer a member.
    fn publish_state(&mut self) {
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

    fn stop_if_no_member(&mut self) {
        let status = self.replica.membership().status();
        if matches!(status, MemberStatus::Removed | MemberStatus::Excluded)
            && let Stage::Running = self.stage
        {
            self.stop();
        }
    }

    /// Peers use the disk health from the hello that opened their link. A rollback that one peer
    /// detected must reach all of them, so the links are reopened.
    fn announce_rollback(&mut self) {
        for link in self.links.ids() {
            let reason = "this server's disk was rolled back: reconnecting to announce it";
            self.log_link_end(link, "closed", reason);
            self.links.close(link, DONE, reason);
            self.handle(Input::LinkDown(link));
        }
    }

    fn on_event(&mut self, event: InboxEvent) {
        match event {
            InboxEvent::Input(input) => {
                self.observe_input(&input);
                self.handle(input);
            }
            InboxEvent::LinkReady(ready) => self.on_link_ready(*ready),
            InboxEvent::LinkLost(link, lost) => self.on_link_lost(link, &lost),
            InboxEvent::SessionUp(id, queue, source) => {
                self.sessions.insert(id, queue);
                self.handle(Input::SessionUp(id));
                self.handle(Input::ClientSource(id, source));
            }
            InboxEvent::Hint(address) => {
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
                self.writing = Writing::No;
                self.on_damage(reason);
            }
            InboxEvent::Fatal(reason) => self.stage = Stage::Failed(reason),
        }
    }

    /// Updates the driver's own state for an input that is about to reach the replica.
    fn observe_input(&mut self, input: &Input) {
        if matches!(input, Input::Request(..) | Input::Frame(..)) {
            self.pacer.add(1);
        }

        match input {
            Input::Persisted(..) => {
                self.writing = Writing::No;
                self.probe.write_ended();
            }
            Input::SessionDown(id) => {
                self.sessions.remove(id);
            }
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

    /// Stops the run cleanly, so that the damage can be repaired.
    fn on_damage(&mut self, reason: String) {
        if self.damage.is_none() {
            tracing::error!("DAMAGED: the database in the data folder: {reason}");
            self.damage = Some(reason);
        }
        if let Stage::Running = self.stage {
            self.stop();
        }
    }

    fn on_request(&mut self, request: ReplicaRequest) {
        self.heartbeat.set_activity(Activity::Operator);
        match request {
            ReplicaRequest::Drain => {
                self.handle(Input::Drain);
                self.hand_over_at = Some(Instant::now() + ACK_LIMIT);
            }
            ReplicaRequest::Resume => {
                self.hand_over_at = None;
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
                self.writing = Writing::Yes;
                self.probe.write_began(&batch, self.replica.own_log());
                if self.disk.write(token, batch).is_err() {
                    self.fail("the disk writer thread exited");
                }
            }
            Output::Read(token, Query::Scrub { at: ScrubPosition::File(message, from), .. }) => {
                self.attachments.scrub(token, message, from);
            }
            Output::Read(token, query) => {
                if self.disk.read(token, query).is_err() {
                    self.fail("the disk reader threads exited");
                }
            }
            Output::Password(token, work) => self.passwords.submit(token, work),
            Output::Deliver { sessions, item, cost } => {
                if !self.bundle.accepts(&sessions) {
                    self.deliver();
                    self.bundle = Bundle::to(sessions);
                }
                self.bundle.add(item, cost);
            }
            Output::CloseSession(id) => {
                // The bundle may contain the session's last items.
                self.deliver();
                if let Some(queue) = self.sessions.get(&id) {
                    queue.finish();
                }
            }
            Output::DropSession(id) => {
                self.deliver();
                if let Some(queue) = self.sessions.get(&id) {
                    queue.abort();
                }
            }
            Output::Damaged(reason) => self.on_damage(reason),
            Output::Log(severity, line) => self.log(severity, line),
        }
    }

    /// Encodes a frame once, and queues it on each of these links.
    fn send_frame(&mut self, links: &[LinkId], class: Class, frame: &CoreFrame, cost: usize) {
        match encode(frame) {
            Ok(bytes) => {
                for &link in links {
                    self.links.send(link, class, EncodedFrame { bytes: bytes.clone(), cost });
                }
            }
            Err(TooLong(bytes)) => {
                tracing::error!(bytes, "a frame to other servers is too large to send");
                // The replica counts the frame's cost against each link until it is reported as written.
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
