//! A client of a round that sends messages, reads history and records everything that it receives.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use chatty_client::{
    Chat, Cluster, Direct, Events, Failure, IdentityAt, Level, Options, Start, Target,
};
use chatty_core::client::WINDOW_MAX;
use chatty_core::id::RoomId;
use chatty_core::session::Page;
use chatty_core::time::Time;
use chatty_simulations::history::ClientOp;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{Interval, MissedTickBehavior, interval};

use super::session_recorder::{Observation, SessionRecorder};
use crate::rounds::recorder::Recorder;

/// How long a long-lived client waits for a server. This is longer than any total outage in these
/// rounds.
pub const TIMEOUT: Duration = Duration::from_secs(60);
/// How long a short-lived client waits for a server or a response.
pub const VISIT_TIMEOUT: Duration = Duration::from_secs(5);
/// The size of the history pages that a sender reads periodically.
const PAGE_LINES: u32 = 50;
/// How often it reads a page.
const READ_EVERY: Duration = Duration::from_millis(250);

/// What the sessions of a round do now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    /// They listen and wait for acknowledgements.
    Quiet,
    /// The senders send messages.
    Sending,
    /// They disconnect.
    Over,
}

/// The configuration of a client.
#[derive(Clone, Debug)]
pub struct SenderConfig {
    /// Its name in the history, and its nick.
    pub name: String,
    /// The server that it starts at.
    pub server: String,
    /// The rooms that it opens.
    pub rooms: Vec<String>,
    /// The interval between messages, or `None` for a listener.
    pub send_interval: Option<Duration>,
    /// By how many bytes every eighth message is longer.
    pub padding: usize,
    /// How long it waits for a server.
    pub patience: Duration,
    /// The file that keeps its account across rounds.
    pub identity: PathBuf,
}

/// A running client.
pub struct RoundClient {
    who: SenderConfig,
    chat: Chat,
    events: Events,
    recorder: SessionRecorder,
    rooms: Vec<(String, RoomId)>,
    said: usize,
    pages: usize,
    reading: Option<JoinHandle<Reading>>,
}

/// A history request and its result.
struct Reading {
    room: RoomId,
    asked: Time,
    page: Result<Page, Failure>,
}

impl RoundClient {
    /// Attaches and opens its rooms.
    ///
    /// # Errors
    /// A description of the failure.
    pub async fn start(
        cluster: &Cluster,
        who: SenderConfig,
        recorder: Arc<Recorder>,
    ) -> Result<Self, String> {
        let options = Options {
            nick: Some(who.name.clone()),
            identity: IdentityAt::File(who.identity.clone()),
            start: Start::At(who.server.clone()),
            patience: who.patience,
            // Nobody sends it direct messages, so any that it receives were misdelivered.
            direct: Direct::Take,
            ..Options::default()
        };

        let failed = |error: &dyn std::fmt::Display| format!("{}: {error}", who.name);
        let (chat, events) = Chat::connect(cluster, options).await.map_err(|e| failed(&e))?;
        let session_recorder = SessionRecorder::new(recorder, &who.name);
        let mut talker = Self {
            chat,
            events,
            recorder: session_recorder,
            rooms: Vec::new(),
            said: 0,
            pages: 0,
            reading: None,
            who: who.clone(),
        };

        // Record the attach before anything that follows from it.
        while let Some(event) = talker.events.next_ready() {
            talker.recorder.on_event(event);
        }

        for room in &who.rooms {
            // Senders join the room and listeners only watch it.
            let opened = match who.send_interval {
                Some(_) => talker.chat.join(room, 0).await,
                None => talker.chat.watch(room, 0).await,
            };
            let opened = opened.map_err(|error| failed(&error))?;
            talker.rooms.push((room.clone(), opened.room.id));
            let room = opened.room.id;
            let since = opened.room.since;
            talker.recorder.did(ClientOp::Opened { room, since });
        }
        Ok(talker)
    }

    /// Follows the phases until the last.
    pub async fn run(mut self, mut phase: watch::Receiver<Phase>) {
        let mut says = steady_interval(self.who.send_interval.unwrap_or(Duration::from_secs(3600)));
        let mut reads = steady_interval(READ_EVERY);
        loop {
            let now = *phase.borrow_and_update();
            if now == Phase::Over {
                break;
            }

            let talks = now == Phase::Sending && self.who.send_interval.is_some();
            tokio::select! {
                event = self.events.next() => match event.map(|event| self.recorder.on_event(event)) {
                    Some(Observation::Ended(reason)) => return self.recorder.ended(reason),
                    Some(_) => {}
                    None => return self.recorder.ended("ended".into()),
                },
                _ = says.tick(), if talks => self.send_message().await,
                _ = reads.tick(), if talks && self.reading.is_none() => self.request_page(),
                reading = answer(&mut self.reading) => self.on_page(reading),
                changed = phase.changed() => if changed.is_err() { break },
            }
        }
        self.chat.leave_cluster().await;
    }

    /// Sends a message to each room, waits briefly until they are replicated, and disconnects.
    pub async fn visit(mut self) {
        for _ in 0..self.rooms.len() {
            self.send_message().await;
        }

        let late = tokio::time::sleep(VISIT_TIMEOUT);
        tokio::pin!(late);
        while !self.recorder.is_settled() {
            tokio::select! {
                event = self.events.next() => match event.map(|event| self.recorder.on_event(event)) {
                    Some(Observation::Ended(_)) | None => break,
                    Some(_) => {}
                },
                () = &mut late => break,
            }
        }

        // It will never learn the outcome of messages that are still pending.
        self.recorder.left();
        self.chat.leave_cluster().await;
    }

    async fn send_message(&mut self) {
        // A full window would block it here instead of letting it receive.
        if self.recorder.unanswered() + 1 >= WINDOW_MAX {
            return;
        }
        let Some((name, room)) = self.rooms.get(self.said % self.rooms.len().max(1)) else {
            return;
        };

        self.said += 1;
        let mut text = format!("message {} of {} in {name}", self.said, self.who.name);
        if self.said.is_multiple_of(8) {
            text.extend(std::iter::repeat_n('.', self.who.padding));
        }

        // Most messages wait for a majority, and some for only one disk.
        let level = if self.said.is_multiple_of(4) { Level::Stored } else { Level::Replicated };
        let at = self.recorder.now();
        let room = *room;
        match self.chat.submit(Target::Room(name.clone()), &text, level).await {
            Ok(ticket) => self.recorder.on_sent(at, ticket, room),
            Err(failure) => self.recorder.ended(failure.to_string()),
        }
    }

    fn request_page(&mut self) {
        self.pages += 1;
        let Some((name, room)) = self.rooms.get(self.pages % self.rooms.len().max(1)) else {
            return;
        };

        let chat = self.chat.clone();
        let of = Target::Room(name.clone());
        let room = *room;
        let started = self.recorder.now();
        self.reading = Some(tokio::spawn(async move {
            Reading { room, asked: started, page: chat.page(of, None, PAGE_LINES).await }
        }));
    }

    fn on_page(&mut self, reading: Option<Reading>) {
        self.reading = None;
        // A page that timed out proves nothing.
        if let Some(Reading { room, asked: requested, page: Ok(page) }) = reading {
            // Record the attach first, which tells where the page was read and whether that server
            // is stale.
            while let Some(event) = self.events.next_ready() {
                self.recorder.on_event(event);
            }
            self.recorder.read(room, requested, None, &page);
        }
    }
}

/// An interval that does not catch up on missed ticks.
pub fn steady_interval(every: Duration) -> Interval {
    let mut interval = interval(every);
    interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
    interval
}

/// A task's result, or `None` if it failed. Never completes if there is no task.
async fn answer(reading: &mut Option<JoinHandle<Reading>>) -> Option<Reading> {
    match reading {
        Some(task) => task.await.ok(),
        None => std::future::pending().await,
    }
}
