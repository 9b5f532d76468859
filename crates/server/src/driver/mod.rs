//! The event loop around the replica. One task owns the replica, and the loop never waits for a
//! peer, a client or the disk.
//!
//! A tick takes pending inputs, up to 64 KiB or 5 ms, passes them to the replica, flushes it, and
//! executes each output. At low load a tick starts with the first input; at high load inputs are
//! batched for a few milliseconds (see [`pacing`]). Results come back through the inbox.

mod bundle;
mod disk;
mod doing;
mod links;
mod pace;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use chatty_core::id::{Origin, SessionId, Slot};
use chatty_core::io::{Input, Output, Severity, Standing};
use chatty_core::replica::Replica;
use chatty_core::store::Store;
use chatty_core::time::{Now, Time};
use chatty_core::wire::frame::Frame as CoreFrame;

use tokio::sync::watch;

use crate::close::{DONE, REFUSED};
use crate::encode::{TooLong, encode};
use crate::inbox::{Ask, Doors, Event, Held, Inbox};
use crate::links::{Contests, Links};
use crate::passwords::Passwords;
use crate::queue::{Frame, Hold, Queue};
use crate::wall::unix_ms;
use crate::watchdog::{Doing, Pulse, TURN};
use bundle::Bundle;
use disk::Disk;
use doing::{doing_input, doing_output};
use pace::Pace;

/// The maximum bytes of input per tick.
const TICK_BYTES: usize = 64 * 1024;
/// The maximum time spent on inputs per tick.
const TICK_TIME: Duration = Duration::from_millis(5);
/// The maximum time from a stop request until clients are redirected and everything is written.
const STOP_LIMIT: Duration = Duration::from_millis(1000);
/// The part of that time for writing and acknowledging earlier sends.
const ACK_LIMIT: Duration = Duration::from_millis(250);
/// The same log message from the replica is logged at most once in this interval.
const SAME_LINE: Duration = Duration::from_secs(60);
/// The maximum number of messages remembered for that.
const LINES: usize = 64;

/// The monotonic and wall clocks, in the replica's types.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock(Instant);

impl Clock {
    /// Starts the monotonic clock at zero.
    pub(crate) fn start() -> Self {
        Self(Instant::now())
    }

    /// Returns the current time.
    pub(crate) fn now(self) -> Now {
        Now {
            time: Time::from_micros(
                u64::try_from(self.0.elapsed().as_micros()).unwrap_or(u64::MAX),
            ),
            wall_ms: unix_ms(SystemTime::now()),
        }
    }

    fn instant(self, time: Time) -> tokio::time::Instant {
        (self.0 + Duration::from_micros(time.as_micros())).into()
    }
}

/// The replica and its I/O.
pub(crate) struct Driver {
    replica: Replica,
    clock: Clock,
    disk: Disk,
    passwords: Passwords,
    links: Links,
    /// The disk health that this server announces in its hellos.
    standing: watch::Sender<Standing>,
    contests: Contests,
    sessions: BTreeMap<SessionId, Arc<Queue>>,
    pace: Pace,
    /// Items being batched, until the next item has other recipients.
    bundle: Bundle,
    /// Sessions whose output is held back for batching, ordered by deadline.
    held: VecDeque<(Instant, SessionId)>,
    doors: Doors,
    inbox: Inbox,
    writing: Writing,
    stage: Stage,
    /// When to close the sessions that have not left after a drain redirected them.
    hand_over_at: Option<Instant>,
    pulse: Pulse,
    lines: BTreeMap<String, Instant>,
    /// Runs whose last link was short-lived.
    brief: BTreeMap<Slot, Origin>,
    /// The database damage that was found, if any.
    damage: Option<String>,
    /// Whether a stop was requested.
    asked_to_stop: bool,
}

/// Why a run ended before it was told to stop.
#[derive(Debug)]
pub(crate) enum Ended {
    /// The database is damaged and must be repaired before the next run.
    Damaged(String),
    /// Damage was found while stopping, so there is no restart.
    DamagedAtEnd(String),
    /// A fatal error.
    Failed(String),
}

/// How much of the pending input a tick consumed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Taken {
    All,
    Some,
}

/// Whether a batch is being written.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Writing {
    Yes,
    No,
}

enum Stage {
    Running,
    /// Stopping since this time. Sessions are notified and then closed.
    Stopping(Instant),
    Failed(String),
}

impl Driver {
    /// Starts the disk's threads.
    pub(crate) fn start<S: Store + Send + 'static>(
        replica: Replica,
        clock: Clock,
        store: S,
        (links, standing): (Links, watch::Sender<Standing>),
        (doors, inbox): (Doors, Inbox),
        pulse: Pulse,
    ) -> std::io::Result<Self> {
        let disk = Disk::start(store, &doors)?;
        let passwords = Passwords::start(&doors)?;
        Ok(Self {
            replica,
            clock,
            disk,
            passwords,
            links,
            standing,
            contests: Contests::default(),
            sessions: BTreeMap::new(),
            pace: Pace::start(Instant::now()),
            bundle: Bundle::default(),
            held: VecDeque::new(),
            doors,
            inbox,
            writing: Writing::No,
            stage: Stage::Running,
            hand_over_at: None,
            pulse,
            lines: BTreeMap::new(),
            brief: BTreeMap::new(),
            damage: None,
            asked_to_stop: false,
        })
    }

    /// Runs until the server is told to stop and has told its clients, or cannot go on.
    ///
    /// # Errors
    /// Why it cannot go on.
    pub(crate) async fn run(mut self) -> Result<(), Ended> {
        let mut next_tick = Instant::now();
        loop {
            self.pulse.turn();
            self.pulse.doing(Doing::Waiting);
            if next_tick > Instant::now() {
                tokio::time::sleep_until(next_tick.into()).await;
            }
            let due = self.due();
            let first = tokio::select! { biased;
                event = self.inbox.next() => Some(event),
                () = tokio::time::sleep_until(due) => None,
            };
            let began = Instant::now();
            next_tick = match self.tick(first) {
                Taken::All => began + self.pace.gap(),
                Taken::Some => began,
            };
            match std::mem::replace(&mut self.stage, Stage::Running) {
                Stage::Running => {}
                Stage::Failed(why) => return Err(Ended::Failed(why)),
                Stage::Stopping(since) => {
                    self.stage = Stage::Stopping(since);
                    let done = self.sessions.is_empty() && self.writing == Writing::No;
                    if done || since.elapsed() >= STOP_LIMIT {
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
            Some(why) if self.asked_to_stop => Err(Ended::DamagedAtEnd(why)),
            Some(why) => Err(Ended::Damaged(why)),
            None => Ok(()),
        }
    }

    /// Returns the next deadline. It is never far off, so that the watchdog sees the loop running.
    fn due(&self) -> tokio::time::Instant {
        let due = self.replica.next_deadline().map(|time| self.clock.instant(time));
        let stop = match self.stage {
            Stage::Stopping(since) if since.elapsed() < ACK_LIMIT => {
                Some((since + ACK_LIMIT).into())
            }
            Stage::Stopping(since) => Some((since + STOP_LIMIT).into()),
            Stage::Running | Stage::Failed(_) => None,
        };
        let contest = self.contests.next_deadline(&self.links).map(Into::into);
        let hand_over = self.hand_over_at.map(Into::into);
        let held = self.held.front().map(|(until, _)| (*until).into());
        let turn = tokio::time::Instant::now() + TURN;
        [due, stop, contest, hand_over, held].into_iter().flatten().fold(turn, Ord::min)
    }

    fn tick(&mut self, first: Option<(Event, usize)>) -> Taken {
        let began = Instant::now();
        let mut left = TICK_BYTES;
        let mut next = first;
        let mut taken = Taken::All;
        while let Some((event, bytes)) = next.take() {
            self.on_event(event);
            left = left.saturating_sub(bytes);
            if left > 0 && began.elapsed() < TICK_TIME {
                next = self.inbox.next_ready();
            } else {
                taken = Taken::Some;
            }
        }
        while let Some(ready) = self.contests.won(&self.links) {
            self.link(ready);
        }
        let now = self.clock.now();
        if self.replica.next_deadline().is_some_and(|due| due <= now.time) {
            self.pulse.doing(Doing::Timeout);
            self.replica.handle_timeout(now);
        }
        self.pulse.doing(Doing::Flush);
        self.replica.flush(now);
        while let Some(output) = self.replica.poll_output() {
            self.pulse.doing(doing_output(&output));
            self.on_output(output);
        }
        self.deliver();
        let now = Instant::now();
        self.pace.count(now);
        self.ring(now);
        if self.hand_over_at.take_if(|at| *at <= now).is_some() {
            self.sessions.values().for_each(|queue| queue.finish());
        }
        self.tell_standing();
        if let Stage::Stopping(since) = self.stage
            && (self.writing == Writing::No || since.elapsed() >= ACK_LIMIT)
        {
            // The remaining sessions have been redirected and know the outcome of their sends.
            self.sessions.values().for_each(|queue| queue.finish());
        }
        taken
    }

    /// Releases output that has been held back long enough.
    fn ring(&mut self, now: Instant) {
        while let Some((_, session)) = self.held.pop_front_if(|(until, _)| *until <= now) {
            if let Some(queue) = self.sessions.get(&session) {
                queue.ring();
            }
        }
    }

    /// Passes the bundle to its sessions' queues, either for immediate sending or to be batched
    /// with what follows.
    fn deliver(&mut self) {
        let Bundle { sessions, items, bytes, cost } = std::mem::take(&mut self.bundle);
        let frames = Frame { bytes: bytes.into(), cost };
        let hold = self.pace.hold();
        for id in sessions {
            let Some(queue) = self.sessions.get(&id) else { continue };
            self.pace.add(items);
            if hold.is_zero() {
                queue.push(frames.clone());
            } else if queue.hold(frames.clone()) == Hold::First {
                self.held.push_back((Instant::now() + hold, id));
            }
        }
    }

    /// Publishes the disk health for future hellos. Peers use the value from the hello that opened
    /// their link. A rollback that one peer detected must reach all of them, so the links are
    /// reopened.
    fn tell_standing(&mut self) {
        let standing = self.replica.broadcast().standing();
        if self.standing.send_replace(standing) == standing || standing != Standing::RolledBack {
            return;
        }
        for link in self.links.ids() {
            let why = "this server's disk was rolled back: reconnecting to announce it";
            self.tell_end(link, "closed", why);
            self.links.close(link, DONE, why);
            self.handle(Input::LinkDown(link));
        }
    }

    fn on_event(&mut self, event: Event) {
        match event {
            Event::Input(input) => {
                if matches!(input, Input::Request(..) | Input::Frame(..)) {
                    self.pace.add(1);
                }
                match &input {
                    Input::Persisted(..) => self.writing = Writing::No,
                    Input::SessionDown(id) => drop(self.sessions.remove(id)),
                    Input::Frame(link, CoreFrame::Pong(pong)) => self.on_pong(*link, *pong),
                    _ => {}
                }
                self.handle(input);
            }
            Event::LinkReady(ready) => self.on_link_ready(*ready),
            Event::LinkLost(link, lost) => self.on_link_lost(link, &lost),
            Event::SessionUp(id, queue, came) => {
                self.sessions.insert(id, queue);
                self.handle(Input::SessionUp(id));
                self.handle(Input::Came(id, came));
            }
            Event::Hint(address) => {
                if let Some(link) = self.links.at(address) {
                    self.handle(Input::Hint(link));
                }
            }
            Event::Ask(ask) => self.on_ask(ask),
            Event::Stop => {
                self.asked_to_stop = true;
                if let Stage::Running = self.stage {
                    tracing::info!("stopping");
                    self.stop();
                }
            }
            Event::Damaged(why) => self.on_damage(why),
            Event::WriterEnded(why) => {
                self.writing = Writing::No;
                self.on_damage(why);
            }
            Event::Fatal(why) => self.stage = Stage::Failed(why),
        }
    }

    fn stop(&mut self) {
        self.stage = Stage::Stopping(Instant::now());
        self.handle(Input::Stop);
    }

    /// Stops the run cleanly, so that the damage can be repaired.
    fn on_damage(&mut self, why: String) {
        if self.damage.is_none() {
            tracing::error!("DAMAGED: the database in the data folder: {why}");
            self.damage = Some(why);
        }
        if let Stage::Running = self.stage {
            self.stop();
        }
    }

    fn on_ask(&mut self, ask: Ask) {
        self.pulse.doing(Doing::Operator);
        match ask {
            Ask::Drain => {
                self.handle(Input::Drain);
                self.hand_over_at = Some(Instant::now() + ACK_LIMIT);
            }
            // The requester may be gone.
            Ask::Drained(answer) => drop(answer.send(self.replica.drain())),
            Ask::Resume => {
                self.hand_over_at = None;
                self.handle(Input::Resume);
            }
            Ask::Held(answer) => drop(answer.send(Held {
                vector: self.replica.durable().clone(),
                holders: self.replica.broadcast().holders().cloned().collect(),
                uses_changes: self.replica.uses_changes(),
            })),
            Ask::State(answer) => drop(answer.send(self.replica.state())),
            Ask::ResetLink(nick, answer) => {
                drop(answer.send(self.replica.reset_link(self.clock.now(), &nick)));
            }
            Ask::Time(answer) => drop(answer.send(self.replica.time_ms(self.clock.now()))),
            Ask::Owner(answer) => drop(answer.send(self.replica.owner())),
            Ask::WebAddress(answer) => {
                drop(answer.send(self.replica.web_address().map(str::to_owned)));
            }
            Ask::PreviewLink(secret, answer) => {
                drop(answer.send(self.replica.preview_link(self.clock.now(), &secret)));
            }
        }
    }

    fn handle(&mut self, input: Input) {
        self.pulse.doing(doing_input(&input));
        self.replica.handle(self.clock.now(), input);
    }

    fn on_output(&mut self, output: Output) {
        match output {
            Output::Send { links, class, frame, cost } => match encode(&*frame) {
                Ok(bytes) => {
                    for link in links {
                        self.links.send(link, class, Frame { bytes: bytes.clone(), cost });
                    }
                }
                Err(TooLong(bytes)) => {
                    tracing::error!(bytes, "a frame to other servers is too large to send");
                    for link in links {
                        self.doors.tell(Event::Input(Input::Wrote(link, class, cost)));
                    }
                }
            },
            Output::DropQueue(link, class) => self.links.drop_queue(link, class),
            Output::Close(link, why) => {
                self.tell_end(link, "closed", &why);
                self.links.close(link, REFUSED, &why);
            }
            Output::Persist(token, batch) => {
                if self.damage.is_some() {
                    return; // nothing more is promised by this run
                }
                self.writing = Writing::Yes;
                if self.disk.write(token, batch).is_err() {
                    self.fail("the disk writer thread exited");
                }
            }
            Output::Read(token, query) => {
                if self.disk.read(token, query).is_err() {
                    self.fail("the disk reader threads exited");
                }
            }
            Output::Password(token, work) => self.passwords.look_at(token, work),
            Output::Deliver { sessions, item, cost } => {
                if !self.bundle.takes(&sessions) {
                    self.deliver();
                    self.bundle = Bundle::to(sessions);
                }
                self.bundle.add(&item, cost);
            }
            Output::CloseSession(id) => {
                self.deliver();
                if let Some(queue) = self.sessions.get(&id) {
                    queue.finish();
                }
            }
            Output::DropSession(id) => {
                self.deliver();
                if let Some(queue) = self.sessions.get(&id) {
                    queue.cut();
                }
            }
            Output::Damaged(why) => self.on_damage(why),
            Output::Log(severity, line) => self.log(severity, line),
        }
    }

    fn fail(&mut self, why: &str) {
        if self.damage.is_none() && !matches!(self.stage, Stage::Failed(_)) {
            self.stage = Stage::Failed(why.into());
        }
    }

    /// Logs a message, suppressing repeats so that retries do not flood the log.
    fn log(&mut self, severity: Severity, line: String) {
        self.lines.retain(|_, at| at.elapsed() < SAME_LINE);
        if self.lines.contains_key(&line) {
            return;
        }
        match severity {
            Severity::Info => tracing::info!("{line}"),
            Severity::Warn => tracing::warn!("{line}"),
            Severity::Error => tracing::error!("{line}"),
        }
        if self.lines.len() < LINES {
            self.lines.insert(line, Instant::now());
        }
    }
}
