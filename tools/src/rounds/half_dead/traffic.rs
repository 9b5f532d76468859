//! Makes clients send at a steady pace, and records what they show.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use super::ledger::{Ledger, View};

/// The time between a sender's messages to a room.
const SEND_EVERY: Duration = Duration::from_millis(500);
/// The time between two views of a client, by which a wait can be overstated.
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// Messages are sent this much after each beat. The fault starts on a beat, so one message comes
/// just after it, and has the longest wait that is possible.
const SEND_OFFSET: Duration = Duration::from_millis(20);

/// A running front end.
pub trait Client {
    /// Sends a message without waiting for a server. A client with one room may ignore `room`.
    fn send(&mut self, room: &str, text: &str) -> Result<(), String>;

    /// What it shows now. A client without a screen shows all that it has received.
    fn look(&mut self) -> Result<View, String>;
}

/// A user or a witness, with their client.
pub struct Participant<'a> {
    pub nick: String,
    /// The rooms in which they post.
    pub posts_in: Vec<String>,
    pub client: Box<dyn Client + 'a>,
}

/// What the threads of a round share.
#[derive(Debug, Default)]
pub struct Traffic {
    /// How long messages are sent.
    duration: Duration,
    began: OnceLock<Instant>,
    clients_ready: AtomicUsize,
    /// How many clients have sent their last message.
    clients_done: AtomicUsize,
    is_stopped: AtomicBool,
    ledger: Mutex<Ledger>,
}

impl Traffic {
    pub fn new(duration: Duration) -> Self {
        Self { duration, ..Self::default() }
    }

    pub fn clients_ready(&self) -> usize {
        self.clients_ready.load(Ordering::SeqCst)
    }

    /// Lets the clients send, and returns the time of the first beat.
    pub fn start(&self) -> Instant {
        *self.began.get_or_init(Instant::now)
    }

    /// Whether every message has been sent and has arrived.
    pub fn is_settled(&self) -> bool {
        let are_all_sent = self.clients_done.load(Ordering::SeqCst) == self.clients_ready();
        are_all_sent && self.ledger().has_all_arrived()
    }

    /// Returns a guard that ends [`Self::drive`], so that a panic doesn't leave threads running.
    pub fn stop_on_drop(&self) -> StopGuard<'_> {
        StopGuard(self)
    }

    pub fn into_ledger(self) -> Ledger {
        self.ledger.into_inner().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sends and looks for these participants until the round is stopped.
    pub fn drive(&self, mut participants: Vec<Participant<'_>>) -> Result<(), String> {
        self.clients_ready.fetch_add(participants.len(), Ordering::SeqCst);
        let mut beat = Duration::ZERO;

        while !self.is_stopped.load(Ordering::SeqCst) {
            let began = self.began.get().filter(|_| beat < self.duration);
            let next_send = began.map(|began| *began + beat + SEND_OFFSET);
            let until_send = next_send.map(|time| time.saturating_duration_since(Instant::now()));
            thread::sleep(until_send.unwrap_or(LOOK_EVERY).min(LOOK_EVERY));

            if next_send.is_some_and(|time| time <= Instant::now()) {
                for participant in &mut participants {
                    self.send(participant)?;
                }

                beat += SEND_EVERY;
                if beat >= self.duration {
                    self.clients_done.fetch_add(participants.len(), Ordering::SeqCst);
                }
            }

            for Participant { nick, client, .. } in &mut participants {
                let view = client.look().map_err(|error| format!("{nick}: {error}"))?;
                self.ledger().record_view(nick, view, Instant::now());
            }
        }
        Ok(())
    }

    fn send(&self, participant: &mut Participant<'_>) -> Result<(), String> {
        let Participant { nick, posts_in, client } = participant;
        for room in posts_in {
            let text = self.ledger().new_message(nick, room, Instant::now());
            client.send(room, &text).map_err(|error| format!("{nick}: {error}"))?;
        }
        Ok(())
    }

    fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// See [`Traffic::stop_on_drop`].
pub struct StopGuard<'a>(&'a Traffic);

impl Drop for StopGuard<'_> {
    fn drop(&mut self) {
        self.0.is_stopped.store(true, Ordering::SeqCst);
    }
}
