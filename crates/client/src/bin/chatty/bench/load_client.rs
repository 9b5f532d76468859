//! One client of the throughput and latency benchmark.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use chatty_client::driver::Driver;
use chatty_client::identity::{Found, IdentityFile, Kept, Minting};
use chatty_client::{Cluster, Level, Target, Ticket};
use chatty_protocol::client::{
    Answer, Client, ClientEvent, ClientRequest, Command, Config, Failure, Roam,
};
use chatty_protocol::id::RoomId;
use chatty_protocol::session::{Line, Mode};

use super::Shared;
use super::histogram::{Histogram, SeenNumbers};
use super::transport::Connector;
use crate::Trouble;

/// How many timeline entries per room a client remembers beyond its cursor.
const REMEMBERED: usize = 256;
/// After sending stops, a delivery that takes longer than this is late. The rest is lost once nothing has arrived for
/// this long.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(15);
/// How often a client then checks whether it has everything.
const DRAIN_POLL: Duration = Duration::from_millis(500);
/// If an open-loop sender is later than this, latency counts from the scheduled send time. The
/// runtime's timers are only accurate to a millisecond or two.
const LATE: Duration = Duration::from_millis(5);
/// An open-loop sender skips its turn while this many messages are unacknowledged. Its client holds only 1,024 requests.
const UNACKNOWLEDGED_MAX: usize = 1000;
const TIMEOUT: Duration = Duration::from_secs(60);
const QUIET_INTERVAL: Duration = Duration::from_secs(1);

/// The measurements of one client.
#[derive(Debug, Default)]
pub struct ClientReport {
    pub client: usize,
    pub stored: Histogram,
    pub replicated: Histogram,
    pub same: Histogram,
    pub other: Histogram,
    /// The quiet senders' messages on other servers.
    pub quiet: Histogram,
    /// The deliveries that came more than [`DRAIN_TIMEOUT`] after sending had stopped.
    pub late: u64,
    /// Acknowledgements and deliveries within the measured interval.
    pub acknowledged: u64,
    pub delivered: u64,
    /// Per room: how many messages the client sent, and which were never acknowledged.
    pub sent: BTreeMap<usize, u64>,
    pub unanswered: Vec<(usize, u64)>,
    /// The messages that were due but not sent, because too many were unacknowledged.
    pub skipped: u64,
    /// The message numbers received, by room and sender.
    pub received_numbers: BTreeMap<usize, BTreeMap<usize, SeenNumbers>>,
    pub repeated: u64,
    /// How often the client lost its server, by reason.
    pub lost_servers: BTreeMap<String, u64>,
}

/// A client that sends and receives benchmark messages.
pub struct LoadClient {
    n: usize,
    shared: Arc<Shared>,
    driver: Driver,
    file: IdentityFile,
    minting: Option<Minting>,
    rooms: Vec<usize>,
    open: BTreeMap<RoomId, usize>,
    server: String,
    report: ClientReport,
    received: BTreeMap<usize, u64>,
    /// Unacknowledged messages: their room, their number and how late they were sent.
    pending: BTreeMap<Ticket, (usize, u64, u64)>,
    last_ticket: u64,
    /// The next room to send to.
    next_room: usize,
    padding: String,
    /// The measured interval, in microseconds since the run started.
    measured: std::ops::Range<u64>,
    flow: Flow,
}

/// When a client sends.
#[derive(Clone, Copy)]
enum Pace {
    /// Whenever fewer than this many messages are unacknowledged.
    Window(usize),
    /// At this interval, after this delay.
    Every(Duration, Duration),
}

/// Whether an acknowledgement triggers a closed-loop sender's next message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Flow {
    Sending,
    Over,
}

impl LoadClient {
    pub async fn new(
        n: usize,
        file: IdentityFile,
        shared: Arc<Shared>,
        cluster: &Cluster,
        connector: &Connector,
        addrs: &[String],
    ) -> Result<Self, Trouble> {
        let nick = Shared::nick(n);
        let (token, minting) = match file.find(TIMEOUT).await? {
            Found::Account(stored) => (stored.token(), None),
            Found::None(minting) => (Vec::new(), Some(minting)),
        };
        let first = addrs.get(n % addrs.len().max(1)).cloned();
        let config = Config {
            servers: cluster.servers.clone(),
            seeds: cluster.seeds.clone(),
            roam: first.map_or(Roam::Anywhere, Roam::First),
            token,
            nick: minting.is_some().then_some(nick),
            remembered: REMEMBERED,
            timing: shared.plan.through.timing(TIMEOUT),
            ..Config::default()
        };

        let seed = chatty_client::chat::seed()?;
        let rooms = shared.plan.rooms_of(n);
        Ok(Self {
            n,
            driver: connector.drive(Client::new(config, seed)),
            file,
            minting,
            open: BTreeMap::new(),
            server: String::new(),
            report: ClientReport { client: n, ..ClientReport::default() },
            received: rooms.iter().map(|room| (*room, 0)).collect(),
            pending: BTreeMap::new(),
            last_ticket: 0,
            next_room: n,
            padding: "x".repeat(shared.plan.body),
            measured: 0..0,
            flow: Flow::Over,
            rooms,
            shared,
        })
    }

    pub async fn run(mut self) -> Result<ClientReport, String> {
        let shared = self.shared.clone();
        let permit = shared.joining.acquire().await;
        self.open_rooms().await?;
        drop(permit);
        let mut start = self.shared.start.subscribe();
        self.shared.ready.fetch_add(1, Ordering::AcqRel);

        let start = loop {
            tokio::select! {
                event = self.driver.next() => self.on_event(event)?,
                changed = start.changed() => {
                    if changed.is_err() {
                        return Err("the measurement was aborted".into());
                    }
                    let at = *start.borrow();
                    if let Some(at) = at {
                        break at;
                    }
                }
            }
        };

        let plan = &self.shared.plan;
        let from = start.duration_since(self.shared.started) + plan.warmup;
        let micros = |span: Duration| u64::try_from(span.as_micros()).unwrap_or(u64::MAX);
        self.measured = micros(from)..micros(from + plan.seconds);
        let senders = f64::from(u32::try_from(plan.senders()).unwrap_or(u32::MAX));
        let every = Duration::from_secs_f64(senders / plan.rate);

        // Stagger the senders over the first interval, so that they don't all send at once.
        let offset =
            |index: usize| every.mul_f64(f64::from(u32::try_from(index).unwrap_or(0)) / senders);
        let pace = match (plan.sender_index(self.n), plan.window) {
            (Some(_), Some(window)) => Some(Pace::Window(window)),
            (Some(index), None) => Some(Pace::Every(every, offset(index))),
            (None, _) => {
                plan.is_quiet_sender(self.n).then_some(Pace::Every(QUIET_INTERVAL, Duration::ZERO))
            }
        };

        if let Some(pace) = pace {
            if !self.rooms.is_empty() {
                self.send(pace, start).await?;
            }
            self.shared.finished.fetch_add(1, Ordering::AcqRel);
        }

        self.drain(start).await?;
        self.report.unanswered = self.pending.values().map(|(room, n, _)| (*room, *n)).collect();
        Ok(self.report)
    }

    async fn open_rooms(&mut self) -> Result<(), String> {
        for room in self.rooms.clone() {
            let name = Shared::room(room);
            self.open.insert(RoomId::public(&name), room);
            let ticket = self.ticket();
            let request = ClientRequest::Open { room: name, last: 0, mode: Mode::Watch };
            self.driver.command(Command::Ask { ticket, ask: request });
        }

        let mut left = self.rooms.len();
        while left > 0 || self.server.is_empty() {
            match self.driver.next().await {
                ClientEvent::Answered { answer: Answer::Opened(_), .. } => left -= 1,
                ClientEvent::Failed { failure, .. } => return Err(self.describe_failure(&failure)),
                event => self.on_event(event)?,
            }
        }
        Ok(())
    }

    fn describe_failure(&self, failure: &Failure) -> String {
        format!("client {}: {failure}", self.n)
    }

    fn ticket(&mut self) -> Ticket {
        self.last_ticket += 1;
        Ticket(self.last_ticket)
    }

    /// Sends until the time is up.
    async fn send(&mut self, pace: Pace, start: Instant) -> Result<(), String> {
        let plan = self.shared.plan.clone();
        let end = start + plan.warmup + plan.seconds;
        match pace {
            Pace::Window(window) => {
                self.flow = Flow::Sending;
                self.until(start).await?;
                for _ in 0..window {
                    self.send_message(Duration::ZERO);
                }
                self.until(end).await?;
            }
            Pace::Every(every, offset) => {
                let mut next = start + offset;
                while next < end {
                    self.until(next).await?;
                    while next <= Instant::now() && next < end {
                        let late = next.elapsed();
                        if self.pending.len() < UNACKNOWLEDGED_MAX {
                            self.send_message(if late > LATE { late } else { Duration::ZERO });
                        } else {
                            self.report.skipped += 1;
                        }
                        next += every;
                    }
                }
                self.until(end).await?;
            }
        }
        self.flow = Flow::Over;
        Ok(())
    }

    async fn until(&mut self, at: Instant) -> Result<(), String> {
        let sleep = tokio::time::sleep_until(at.into());
        tokio::pin!(sleep);
        loop {
            tokio::select! { biased;
                () = &mut sleep => return Ok(()),
                event = self.driver.next() => {
                    self.on_event(event)?;
                    while let Some(event) = self.driver.next_ready() {
                        self.on_event(event)?;
                    }
                }
            }
        }
    }

    fn send_message(&mut self, late: Duration) {
        let Some(room) = self.rooms.get(self.next_room % self.rooms.len().max(1)).copied() else {
            return;
        };

        self.next_room += 1;
        let late = u64::try_from(late.as_micros()).unwrap_or(0);
        let number = self.report.sent.entry(room).or_insert(0);
        let n = *number;
        *number += 1;
        self.shared.sent.get(room).map(|count| count.fetch_add(1, Ordering::Relaxed));

        let at = self.shared.micros().saturating_sub(late);
        let mut text = format!("{:08x} {} {n} {at} {} ", self.shared.run, self.n, self.server);
        let padding = self.shared.plan.body.saturating_sub(text.len());
        text.push_str(self.padding.get(..padding).unwrap_or_default());
        let ticket = self.ticket();
        self.pending.insert(ticket, (room, n, late));
        let to = Target::Room(Shared::room(room));
        self.driver.command(Command::Send { ticket, to, text, level: Level::Stored });
    }

    fn on_event(&mut self, event: ClientEvent) -> Result<(), String> {
        match event {
            ClientEvent::Line { line: message, .. } => self.on_message(&message),
            ClientEvent::Message(state) => {
                let elapsed = u64::try_from(state.elapsed.as_micros()).unwrap_or(u64::MAX);
                self.on_state(state.ticket, state.level, elapsed);
            }
            ClientEvent::Failed { ticket, failure } => {
                if self.pending.contains_key(&ticket) {
                    crate::output::printer::print_error(&self.describe_failure(&failure));
                }
            }
            ClientEvent::Attached(attached) => {
                self.server = attached.server.to_string();
                if let (Some(minting), Some(account)) =
                    (self.minting.take(), self.driver.client().account())
                {
                    let stored = Kept::new(account, self.driver.client().token());
                    self.file.save(&stored).map_err(|error| error.to_string())?;
                    drop(minting);
                }
            }
            ClientEvent::Lost { why: reason, .. } => {
                *self.report.lost_servers.entry(reason.to_string()).or_insert(0) += 1;
            }
            ClientEvent::Ended(reason) => {
                let reason = reason.unwrap_or(Failure::Ended);
                return Err(self.describe_failure(&reason));
            }
            ClientEvent::Unreachable { .. }
            | ClientEvent::Held { .. }
            | ClientEvent::Direct { .. }
            | ClientEvent::Answered { .. }
            | ClientEvent::RoomClosed(_)
            | ClientEvent::Named { .. }
            | ClientEvent::Kept(_)
            | ClientEvent::Unkept(_)
            | ClientEvent::Notice(_) => {}
        }
        Ok(())
    }

    fn on_state(&mut self, ticket: Ticket, level: Level, elapsed: u64) {
        let wanted = Level::from(self.shared.plan.level);
        let Some((_, _, late)) = self.pending.get(&ticket).copied() else { return };
        let now = self.shared.micros();
        self.note_progress(now);
        let latency = elapsed.saturating_add(late);
        if self.measured.contains(&now.saturating_sub(latency)) {
            match level {
                Level::Stored => self.report.stored.add(latency),
                Level::Replicated => self.report.replicated.add(latency),
            }
        }

        let counts = level == wanted || (level == Level::Replicated && wanted == Level::Stored);
        if counts {
            self.pending.remove(&ticket);
            if self.measured.contains(&now) {
                self.report.acknowledged += 1;
            }
            if self.flow == Flow::Sending {
                self.send_message(Duration::ZERO);
            }
        }
    }

    fn on_message(&mut self, message: &Line) {
        let Some(room) = self.open.get(&message.event.room).copied() else { return };
        let Some(text) = message.event.text() else { return };

        // Messages from an earlier run may still arrive.
        let Some((sender, number, at, server)) = parse(text, self.shared.run) else { return };
        let numbers =
            self.report.received_numbers.entry(room).or_default().entry(sender).or_default();
        if !numbers.insert(number) {
            self.report.repeated += 1;
            return;
        }

        *self.received.entry(room).or_insert(0) += 1;
        let now = self.shared.micros();
        if self.measured.contains(&now) {
            self.report.delivered += 1;
        }

        self.note_progress(now);
        let overdue = Duration::from_micros(now.saturating_sub(self.measured.end));
        self.report.late += u64::from(self.measured.end > 0 && overdue > DRAIN_TIMEOUT);

        if self.measured.contains(&at) {
            let latency = now.saturating_sub(at);
            if server == self.server.as_bytes() {
                self.report.same.add(latency);
            } else if self.shared.plan.is_quiet_sender(sender) {
                self.report.quiet.add(latency);
            } else {
                self.report.other.add(latency);
            }
        }
    }

    fn note_progress(&self, now: u64) {
        if now > self.measured.end {
            self.shared.progress_at.fetch_max(now, Ordering::Relaxed);
        }
    }

    fn has_given_up(&self) -> bool {
        let last = self.shared.progress_at.load(Ordering::Relaxed).max(self.measured.end);
        Duration::from_micros(self.shared.micros().saturating_sub(last)) >= DRAIN_TIMEOUT
    }

    /// Waits for all acknowledgements and all other clients' messages.
    async fn drain(&mut self, start: Instant) -> Result<(), String> {
        let plan = &self.shared.plan;
        let end = start + plan.warmup + plan.seconds;
        let senders = plan.all_senders();

        // Polling in thousands of clients would take CPU time from the measurement.
        self.until(end).await?;
        while !self.has_given_up() {
            let all_sent = self.shared.finished.load(Ordering::Acquire) >= senders;
            let has_all = self.received.iter().all(|(room, received)| {
                let count = self.shared.sent.get(*room);
                count.is_none_or(|count| count.load(Ordering::Relaxed) == *received)
            });
            if all_sent && has_all && self.pending.is_empty() {
                break;
            }
            self.until(Instant::now() + DRAIN_POLL).await?;
        }
        Ok(())
    }
}

/// Parses the sender, number, send time and server from a message of this run.
fn parse(text: &str, run: u32) -> Option<(usize, u64, u64, &[u8])> {
    let mut words = text.as_bytes().split(|byte| *byte == b' ');
    let mut number = |radix: u32| {
        words.next()?.iter().try_fold(0_u64, |sum, byte| {
            let digit = char::from(*byte).to_digit(radix)?;
            sum.checked_mul(radix.into())?.checked_add(digit.into())
        })
    };
    let is_ours = number(16)? == u64::from(run);
    let sender = number(10)?.try_into().ok()?;
    let sequence = number(10)?;
    let at = number(10)?;
    is_ours.then_some((sender, sequence, at, words.next()?))
}
