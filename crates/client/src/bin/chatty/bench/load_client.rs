//! One client of the throughput and latency benchmark. It opens its rooms, sends messages if it is
//! a sender, and records the latency of every acknowledgement and delivery.
//!
//! The parent module explains open and closed loop. Times that are plain integers are microseconds.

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
/// After sending stops, a delivery that takes longer than this is late. Once nothing has arrived
/// for this long, the clients stop waiting, and what is still missing counts as lost.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(15);
/// How often a client checks whether it has everything, once sending has stopped.
const DRAIN_POLL: Duration = Duration::from_millis(500);
/// If an open-loop sender is later than this, latency counts from the scheduled send time. The
/// runtime's timers are only accurate to a millisecond or two.
const LATE: Duration = Duration::from_millis(5);
/// An open-loop sender skips its turn while this many messages are unacknowledged. Its client
/// holds only 1,024 requests.
const UNACKNOWLEDGED_MAX: usize = 1000;
/// The timeout for getting the identity file, and for each request.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The interval between a quiet sender's messages.
const QUIET_INTERVAL: Duration = Duration::from_secs(1);

/// The measurements of one client.
#[derive(Debug, Default)]
pub struct ClientReport {
    pub client: usize,
    /// The latency until the client's own messages were stored.
    pub stored: Histogram,
    /// The latency until the client's own messages were replicated.
    pub replicated: Histogram,
    /// The delivery latency of messages that were sent on this client's server.
    pub same: Histogram,
    /// The delivery latency of messages from other servers, except those of quiet senders.
    pub other: Histogram,
    /// The delivery latency of quiet senders' messages from other servers.
    pub quiet: Histogram,
    /// The deliveries that came more than [`DRAIN_TIMEOUT`] after sending had stopped.
    pub late: u64,
    /// Acknowledgements within the measured interval.
    pub acknowledged: u64,
    /// Deliveries within the measured interval.
    pub delivered: u64,
    /// How many messages the client sent, by room.
    pub sent: BTreeMap<usize, u64>,
    /// The room and number of each message that was never acknowledged.
    pub unanswered: Vec<(usize, u64)>,
    /// The messages that were due but not sent, because too many were unacknowledged.
    pub skipped: u64,
    /// The message numbers received, by room and sender.
    pub received_numbers: BTreeMap<usize, BTreeMap<usize, SeenNumbers>>,
    /// How many deliveries were duplicates.
    pub repeated: u64,
    /// How often the client lost its server, by reason.
    pub lost_servers: BTreeMap<String, u64>,
}

/// A client that sends and receives benchmark messages.
pub struct LoadClient {
    /// The client's number, counted from 0.
    client: usize,
    shared: Arc<Shared>,
    driver: Driver,
    file: IdentityFile,
    /// Present while a new account has yet to be saved in `file`.
    minting: Option<Minting>,
    rooms: Vec<usize>,
    /// The number of each open room, by its ID.
    open: BTreeMap<RoomId, usize>,
    /// The name of the current server. Empty until the client has attached.
    server: String,
    report: ClientReport,
    /// How many distinct messages have arrived, by room.
    received: BTreeMap<usize, u64>,
    pending: BTreeMap<Ticket, PendingMessage>,
    last_ticket: u64,
    /// The position in `rooms`, modulo its length, of the next room to send to.
    next_room: usize,
    padding: String,
    /// The measured interval, in microseconds since the run started.
    measured: std::ops::Range<u64>,
    flow: Flow,
}

/// A message that has been sent, but not acknowledged yet.
#[derive(Clone, Copy)]
struct PendingMessage {
    room: usize,
    /// The sequence number among this client's messages to the room.
    number: u64,
    /// How far behind schedule the message was sent.
    late_micros: u64,
}

/// When a client sends.
#[derive(Clone, Copy)]
enum Pace {
    /// Whenever fewer than this many messages are unacknowledged.
    Window(usize),
    /// At a fixed interval, beginning `offset` after the start.
    Every { interval: Duration, offset: Duration },
}

/// Whether an acknowledgement triggers a closed-loop sender's next message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Flow {
    Sending,
    Over,
}

impl LoadClient {
    pub async fn new(
        client: usize,
        file: IdentityFile,
        shared: Arc<Shared>,
        cluster: &Cluster,
        connector: &Connector,
        addrs: &[String],
    ) -> Result<Self, Trouble> {
        let nick = Shared::nick(client);
        let (token, minting) = match file.find(TIMEOUT).await? {
            Found::Account(stored) => (stored.token(), None),
            Found::None(minting) => (Vec::new(), Some(minting)),
        };
        let first = addrs.get(client % addrs.len().max(1)).cloned();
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
        let rooms = shared.plan.rooms_of(client);
        Ok(Self {
            client,
            driver: connector.drive(Client::new(config, seed)),
            file,
            minting,
            open: BTreeMap::new(),
            server: String::new(),
            report: ClientReport { client, ..ClientReport::default() },
            received: rooms.iter().map(|room| (*room, 0)).collect(),
            pending: BTreeMap::new(),
            last_ticket: 0,
            next_room: client,
            padding: "x".repeat(shared.plan.body),
            measured: 0..0,
            flow: Flow::Over,
            rooms,
            shared,
        })
    }

    /// Takes part in the benchmark from setup to the last delivery, and returns the measurements.
    pub async fn run(mut self) -> Result<ClientReport, String> {
        let shared = self.shared.clone();
        let permit = shared.joining.acquire().await;
        self.open_rooms().await?;
        drop(permit);

        let start = self.wait_for_start().await?;
        let plan = &self.shared.plan;
        let from = start.duration_since(self.shared.started) + plan.warmup;
        self.measured = micros(from)..micros(from + plan.seconds);

        if let Some(pace) = self.pace() {
            if !self.rooms.is_empty() {
                self.send(pace, start).await?;
            }
            self.shared.finished.fetch_add(1, Ordering::AcqRel);
        }

        self.drain(start).await?;
        self.report.unanswered =
            self.pending.values().map(|message| (message.room, message.number)).collect();
        Ok(self.report)
    }

    /// Reports that this client is ready, and waits to be told when sending starts.
    async fn wait_for_start(&mut self) -> Result<Instant, String> {
        let mut start = self.shared.start.subscribe();
        self.shared.ready.fetch_add(1, Ordering::AcqRel);

        loop {
            tokio::select! {
                event = self.driver.next() => self.on_event(event)?,
                changed = start.changed() => {
                    if changed.is_err() {
                        return Err("the measurement was aborted".into());
                    }
                    let at = *start.borrow();
                    if let Some(at) = at {
                        return Ok(at);
                    }
                }
            }
        }
    }

    /// When this client sends, or `None` if it only receives.
    fn pace(&self) -> Option<Pace> {
        let plan = &self.shared.plan;
        let senders = f64::from(u32::try_from(plan.senders()).unwrap_or(u32::MAX));
        let interval = Duration::from_secs_f64(senders / plan.rate);

        if plan.is_quiet_sender(self.client) {
            return Some(Pace::Every { interval: QUIET_INTERVAL, offset: Duration::ZERO });
        }
        let index = plan.sender_index(self.client)?;
        if let Some(window) = plan.window {
            return Some(Pace::Window(window));
        }

        // Stagger the senders over the first interval, so that they don't all send at once.
        let fraction = f64::from(u32::try_from(index).unwrap_or(0)) / senders;
        Some(Pace::Every { interval, offset: interval.mul_f64(fraction) })
    }

    /// Opens the client's rooms, and waits until it is attached and all of them are open.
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
        format!("client {}: {failure}", self.client)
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
                self.handle_events_until(start).await?;
                for _ in 0..window {
                    self.send_message(Duration::ZERO);
                }
                self.handle_events_until(end).await?;
            }
            Pace::Every { interval, offset } => {
                let mut next = start + offset;
                while next < end {
                    self.handle_events_until(next).await?;
                    while next <= Instant::now() && next < end {
                        let late = next.elapsed();
                        if self.pending.len() < UNACKNOWLEDGED_MAX {
                            self.send_message(if late > LATE { late } else { Duration::ZERO });
                        } else {
                            self.report.skipped += 1;
                        }
                        next += interval;
                    }
                }
                self.handle_events_until(end).await?;
            }
        }
        self.flow = Flow::Over;
        Ok(())
    }

    async fn handle_events_until(&mut self, at: Instant) -> Result<(), String> {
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

    /// Sends one message to the next room. `late` is how far behind schedule it is.
    fn send_message(&mut self, late: Duration) {
        let Some(room) = self.rooms.get(self.next_room % self.rooms.len().max(1)).copied() else {
            return;
        };

        self.next_room += 1;
        let late_micros = u64::try_from(late.as_micros()).unwrap_or(0);
        let sent_to_room = self.report.sent.entry(room).or_insert(0);
        let number = *sent_to_room;
        *sent_to_room += 1;
        if let Some(total) = self.shared.sent.get(room) {
            total.fetch_add(1, Ordering::Relaxed);
        }

        // Receivers read these fields with `parse`.
        let at = self.shared.micros().saturating_sub(late_micros);
        let mut text =
            format!("{:08x} {} {number} {at} {} ", self.shared.run, self.client, self.server);
        let padding = self.shared.plan.body.saturating_sub(text.len());
        text.push_str(self.padding.get(..padding).unwrap_or_default());

        let ticket = self.ticket();
        self.pending.insert(ticket, PendingMessage { room, number, late_micros });
        let to = Target::Room(Shared::room(room));
        self.driver.command(Command::Send { ticket, to, text, level: Level::Stored });
    }

    fn on_event(&mut self, event: ClientEvent) -> Result<(), String> {
        match event {
            ClientEvent::Line { line: message, .. } => self.on_message(&message),
            ClientEvent::Message(state) => {
                self.on_state(state.ticket, state.level, micros(state.elapsed));
            }
            ClientEvent::Failed { ticket, failure } => {
                if self.pending.contains_key(&ticket) {
                    crate::output::printer::print_error(&self.describe_failure(&failure));
                }
            }
            ClientEvent::Attached(attached) => {
                self.server = attached.server.to_string();
                if let Some(minting) = self.minting.take()
                    && let Some(account) = self.driver.client().account()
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

    /// Records that one of this client's messages has reached `level`, `elapsed` after it was sent.
    fn on_state(&mut self, ticket: Ticket, level: Level, elapsed: u64) {
        let wanted = Level::from(self.shared.plan.level);
        let Some(message) = self.pending.get(&ticket).copied() else { return };
        let now = self.shared.micros();
        self.note_progress(now);

        let latency = elapsed.saturating_add(message.late_micros);
        let sent_at = now.saturating_sub(latency);
        if self.measured.contains(&sent_at) {
            match level {
                Level::Stored => self.report.stored.add(latency),
                Level::Replicated => self.report.replicated.add(latency),
            }
        }

        let is_acknowledged =
            level == wanted || (level == Level::Replicated && wanted == Level::Stored);
        if is_acknowledged {
            self.pending.remove(&ticket);
            if self.measured.contains(&now) {
                self.report.acknowledged += 1;
            }
            if self.flow == Flow::Sending {
                self.send_message(Duration::ZERO);
            }
        }
    }

    /// Records the delivery of a message.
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
        let has_started = self.measured.end > 0;
        if has_started && overdue > DRAIN_TIMEOUT {
            self.report.late += 1;
        }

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

    /// Tells all clients that something has arrived after sending ended, so that they keep waiting.
    fn note_progress(&self, now: u64) {
        if now > self.measured.end {
            self.shared.progress_at.fetch_max(now, Ordering::Relaxed);
        }
    }

    /// Whether nothing has arrived at any client for [`DRAIN_TIMEOUT`] since sending ended.
    fn has_given_up(&self) -> bool {
        let last = self.shared.progress_at.load(Ordering::Relaxed).max(self.measured.end);
        Duration::from_micros(self.shared.micros().saturating_sub(last)) >= DRAIN_TIMEOUT
    }

    /// Waits for all acknowledgements and all other clients' messages.
    async fn drain(&mut self, start: Instant) -> Result<(), String> {
        let plan = &self.shared.plan;
        let end = start + plan.warmup + plan.seconds;
        let senders = plan.all_senders();

        // Start polling only after the measurement, because thousands of polling clients would take
        // CPU time from it.
        self.handle_events_until(end).await?;
        while !self.has_given_up() {
            let all_sent = self.shared.finished.load(Ordering::Acquire) >= senders;
            let has_all = self.received.iter().all(|(room, received)| {
                let count = self.shared.sent.get(*room);
                count.is_none_or(|count| count.load(Ordering::Relaxed) == *received)
            });
            if all_sent && has_all && self.pending.is_empty() {
                break;
            }
            self.handle_events_until(Instant::now() + DRAIN_POLL).await?;
        }
        Ok(())
    }
}

fn micros(span: Duration) -> u64 {
    u64::try_from(span.as_micros()).unwrap_or(u64::MAX)
}

/// Parses the sender, number, send time and server from a message of this run.
fn parse(text: &str, run: u32) -> Option<(usize, u64, u64, &[u8])> {
    let mut words = text.as_bytes().split(|byte| *byte == b' ');
    let run_of_message = parse_number(words.next()?, 16)?;
    let sender = parse_number(words.next()?, 10)?.try_into().ok()?;
    let sequence = parse_number(words.next()?, 10)?;
    let at = parse_number(words.next()?, 10)?;
    let server = words.next()?;

    if run_of_message == u64::from(run) { Some((sender, sequence, at, server)) } else { None }
}

/// Parses an unsigned number. Returns `None` if a byte is not a digit, or the number overflows.
fn parse_number(digits: &[u8], radix: u32) -> Option<u64> {
    let mut number = 0_u64;
    for byte in digits {
        let digit = char::from(*byte).to_digit(radix)?;
        number = number.checked_mul(u64::from(radix))?.checked_add(u64::from(digit))?;
    }
    Some(number)
}
