//! Records when each message was sent and shown, and derives each user's waits from that.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use super::HEALTHY;

/// Each message is one word that starts with this, so that it can be found on a screen.
pub const TEXT_PREFIX: &str = "msg-";

/// The nick of the witness on a healthy server.
pub fn witness_on(server: &str) -> String {
    format!("witness-{server}")
}

/// What a client shows at one moment.
#[derive(Clone, Debug, Default)]
pub struct View {
    /// The texts of the messages.
    pub messages: Vec<String>,
    /// The user's own messages that the client marks as not yet replicated.
    pub pending: BTreeSet<String>,
}

#[derive(Debug)]
struct Message {
    text: String,
    /// Its room, which has the name of its user.
    room: String,
    author: String,
    sent: Instant,
}

/// What one client has shown so far.
#[derive(Debug, Default)]
struct Sightings {
    first_shown: BTreeMap<String, Instant>,
    pending: BTreeSet<String>,
    /// When each message lost its mark.
    confirmed: BTreeMap<String, Instant>,
    /// The messages that were twice in the latest view.
    repeated: BTreeSet<String>,
    doubled: BTreeSet<String>,
}

impl Sightings {
    fn record(&mut self, view: View, now: Instant) {
        for text in self.pending.difference(&view.pending) {
            self.confirmed.insert(text.clone(), now);
        }
        self.pending = view.pending;

        let mut shown = BTreeSet::new();
        let mut repeated = BTreeSet::new();
        for text in view.messages {
            self.first_shown.entry(text.clone()).or_insert(now);
            if !shown.insert(text.clone()) {
                repeated.insert(text);
            }
        }

        // A screen that is only half redrawn can have a row twice, but not in two views in a row.
        self.doubled.extend(repeated.intersection(&self.repeated).cloned());
        self.repeated = repeated;
    }
}

/// One user's results.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Outcome {
    pub user: String,
    /// The longest time from a witness sending a message until the user saw it.
    pub wait_to_see: Duration,
    /// The same for the user's own messages, until they were replicated. A reader has none.
    pub wait_to_replicate: Option<Duration>,
    pub messages: usize,
    pub lost: usize,
    pub doubled: usize,
    /// A description of each lost or doubled message.
    pub problems: Vec<String>,
}

impl Outcome {
    pub fn longest_wait(&self) -> Duration {
        self.wait_to_see.max(self.wait_to_replicate.unwrap_or_default())
    }
}

/// All messages of a round, and what each client has shown.
#[derive(Debug, Default)]
pub struct Ledger {
    messages: Vec<Message>,
    clients: BTreeMap<String, Sightings>,
}

impl Ledger {
    /// Records a message that is about to be sent, and returns its text.
    pub fn new_message(&mut self, author: &str, room: &str, now: Instant) -> String {
        let text = format!("{TEXT_PREFIX}{}", self.messages.len());
        let message =
            Message { text: text.clone(), room: room.into(), author: author.into(), sent: now };
        self.messages.push(message);
        text
    }

    pub fn record_view(&mut self, nick: &str, view: View, now: Instant) {
        self.clients.entry(nick.into()).or_default().record(view, now);
    }

    pub fn count_in(&self, room: &str) -> usize {
        self.messages.iter().filter(|message| message.room == room).count()
    }

    pub fn has_all_arrived(&self) -> bool {
        self.messages.iter().all(|message| self.arrival(message).is_some())
    }

    /// When a message had arrived, if it has.
    ///
    /// A witness's message has arrived when the user sees it. A user's message is replicated when
    /// both healthy servers have delivered it, and their own client no longer marks it. The marks
    /// alone would not do: the terminal shows them only after a delay, and IRC has none.
    fn arrival(&self, message: &Message) -> Option<Instant> {
        let text = &message.text;
        let user = self.clients.get(&message.room)?;
        if message.author != message.room {
            return user.first_shown.get(text).copied();
        }

        if user.pending.contains(text) {
            return None;
        }
        let mut latest = user.confirmed.get(text).copied();
        for server in HEALTHY {
            let witness = self.clients.get(&witness_on(server))?;
            latest = latest.max(Some(*witness.first_shown.get(text)?));
        }
        latest
    }

    /// A user's results, given the final texts of their room on each server.
    pub fn outcome(&self, user: &str, histories: &[Vec<String>]) -> Outcome {
        let mut outcome = Outcome { user: user.into(), ..Outcome::default() };
        for message in self.messages.iter().filter(|message| message.room == user) {
            let Message { text, author, sent, .. } = message;
            outcome.messages += 1;

            let arrival = self.arrival(message);
            let wait = arrival.map(|arrival| arrival.saturating_duration_since(*sent));
            if author == user {
                outcome.wait_to_replicate = outcome.wait_to_replicate.max(wait);
            } else {
                outcome.wait_to_see = outcome.wait_to_see.max(wait.unwrap_or_default());
            }

            let copies: Vec<_> = histories
                .iter()
                .map(|history| history.iter().filter(|stored| *stored == text).count())
                .collect();
            let details =
                format!("{text} of {author}, of which the servers have {copies:?} copies");

            if arrival.is_none() || copies.contains(&0) {
                outcome.lost += 1;
                outcome.problems.push(format!("lost: {details}"));
            }

            let is_shown_twice = self.clients.values().any(|client| client.doubled.contains(text));
            if is_shown_twice || copies.iter().any(|count| *count > 1) {
                outcome.doubled += 1;
                outcome.problems.push(format!("doubled: {details}"));
            }
        }
        outcome
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn showing(texts: &[&String]) -> View {
        View { messages: texts.iter().copied().cloned().collect(), ..View::default() }
    }

    #[test]
    fn own_message_waits_for_both_witnesses_and_for_its_mark_to_go() {
        let start = Instant::now();
        let mut ledger = Ledger::default();
        let text = ledger.new_message("ann", "ann", start);
        let marked = View { pending: [text.clone()].into(), ..showing(&[&text]) };

        ledger.record_view("ann", showing(&[&text]), start);
        ledger.record_view("witness-s2", showing(&[&text]), start + SECOND);
        assert!(!ledger.has_all_arrived());

        ledger.record_view("ann", marked, start + 2 * SECOND);
        ledger.record_view("witness-s3", showing(&[&text]), start + 3 * SECOND);
        assert!(!ledger.has_all_arrived());

        ledger.record_view("ann", showing(&[&text]), start + 4 * SECOND);
        let outcome = ledger.outcome("ann", &[vec![text]]);
        assert_eq!(outcome.wait_to_replicate, Some(4 * SECOND));
        assert_eq!([outcome.lost, outcome.doubled], [0, 0]);
    }

    #[test]
    fn losses_and_doubles_count_on_screens_and_on_servers() {
        let start = Instant::now();
        let mut ledger = Ledger::default();
        let [unseen, unstored, shown_twice, stored_twice, redrawn] =
            [(); 5].map(|()| ledger.new_message("witness-s2", "ann", start));

        let lasting = [&unstored, &shown_twice, &shown_twice, &stored_twice, &redrawn];
        ledger.record_view("ann", showing(&[&lasting[..], &[&redrawn]].concat()), start + SECOND);
        ledger.record_view("ann", showing(&lasting), start + 2 * SECOND);

        let history = vec![unseen, shown_twice, stored_twice.clone(), stored_twice, redrawn];
        let outcome = ledger.outcome("ann", &[history]);
        assert_eq!(outcome.wait_to_see, SECOND);
        assert_eq!([outcome.lost, outcome.doubled], [2, 2]);
    }
}
