//! The actors in each round's activity room. They send direct messages, change names, set the
//! topic, read history, leave and rejoin. The room's founder kicks them in turn.

use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use chatty_client::{
    Chat, Cluster, Direct, Events, IdentityAt, Level, Options, Start, Target, Ticket,
};
use chatty_core::id::{AccountId, RoomId};
use chatty_core::time::Key;
use chatty_simulations::history::{ClientOp, Subject};
use tokio::sync::watch;

use super::sender::{Phase, TIMEOUT, steady_interval};
use super::session_recorder::{Observation, SessionRecorder};
use crate::rounds::recorder::Recorder;

/// How often an actor takes a turn.
const TURN_EVERY: Duration = Duration::from_millis(200);
/// How long a kicked actor stays out.
const KICKED_FOR: Duration = Duration::from_millis(500);
/// The size of a page, and how many pages are read in a row.
const PAGE_LINES: u32 = 50;
const PAGES: usize = 2;

/// An actor's role.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ActorRole {
    /// Creates the room and kicks the others.
    Founder,
    /// Performs all other actions.
    Actor,
}

/// The configuration of an actor.
#[derive(Clone, Debug)]
pub struct ActorConfig {
    /// Its name in the history, and its first nick.
    pub name: String,
    /// Its role.
    pub role: ActorRole,
    /// The server that it starts at.
    pub server: String,
    /// The activity room.
    pub activity_room: String,
    /// The senders' rooms, which it reads.
    pub rooms: Vec<String>,
    /// The file that keeps its account.
    pub identity: PathBuf,
}

/// An actor as the others know it.
#[derive(Clone, Debug)]
pub struct Contact {
    /// Its account.
    pub account: AccountId,
    /// Its current name, as far as it knows.
    pub nick: String,
    /// The file that keeps its account.
    pub identity: PathBuf,
    /// Its session in the history.
    pub session: usize,
}

/// The actors that exchange direct messages, in order of arrival. Each writes to the next.
#[derive(Debug, Default)]
pub struct ContactBook(Mutex<Vec<Contact>>);

impl ContactBook {
    fn entries(&self) -> MutexGuard<'_, Vec<Contact>> {
        // Keep what a panicked actor has recorded.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn add(&self, entry: Contact) {
        self.entries().push(entry);
    }

    fn rename(&self, account: AccountId, nick: &str) {
        let mut entries = self.entries();
        if let Some(entry) = entries.iter_mut().find(|entry| entry.account == account) {
            nick.clone_into(&mut entry.nick);
        }
    }

    /// Who writes to whom: each to the next, the last to the first.
    pub fn pairs(&self) -> Vec<[Contact; 2]> {
        let entries = self.entries();
        let next = entries.iter().cycle().skip(1);
        entries.iter().zip(next).map(|(one, next)| [one.clone(), next.clone()]).collect()
    }

    /// The actors with whom an account has direct conversations.
    fn others(&self, account: AccountId) -> Vec<Contact> {
        let pairs = self.pairs().into_iter();
        let other = |[one, next]: [Contact; 2]| match account {
            of if of == one.account => Some(next),
            of if of == next.account => Some(one),
            _ => None,
        };
        pairs.filter_map(other).filter(|other| other.account != account).collect()
    }
}

/// Whether an actor is in the activity room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ActorPresence {
    Inside,
    /// It has asked to leave. Once this message is acknowledged, all of the room's earlier events
    /// have been delivered.
    Leaving(Ticket),
    /// It left or was kicked at this time.
    Outside(Instant),
}

/// A running actor.
pub struct Actor {
    comer: ActorConfig,
    chat: Chat,
    events: Events,
    recorder: SessionRecorder,
    account: AccountId,
    activity_room: RoomId,
    book: Arc<ContactBook>,
    presence: ActorPresence,
    /// Whether it has tried to send since it was kicked.
    tried: bool,
    turns: usize,
}

impl Actor {
    /// Attaches and joins the room.
    ///
    /// # Errors
    /// A description of the failure.
    pub async fn start(
        cluster: &Cluster,
        actor: ActorConfig,
        recorder: Arc<Recorder>,
        book: Arc<ContactBook>,
    ) -> Result<Self, String> {
        let options = Options {
            nick: Some(actor.name.clone()),
            identity: IdentityAt::File(actor.identity.clone()),
            start: Start::At(actor.server.clone()),
            patience: TIMEOUT,
            direct: Direct::Take,
            ..Options::default()
        };
        let failed = |error: &dyn std::fmt::Display| format!("{}: {error}", actor.name);
        let (chat, mut events) = Chat::connect(cluster, options).await.map_err(|e| failed(&e))?;
        let mut session_recorder = SessionRecorder::new(recorder, &actor.name);

        // Record the attach before anything that follows from it.
        while let Some(event) = events.next_ready() {
            session_recorder.on_event(event);
        }

        let state = chat.state();
        let account = state.account.ok_or_else(|| failed(&"it has no account"))?;
        let opened = chat.join(&actor.activity_room, 0).await.map_err(|error| failed(&error))?;
        let square = opened.room.id;
        let since = opened.room.since;
        session_recorder.did(ClientOp::Opened { room: square, since });
        if actor.role == ActorRole::Actor {
            let identity = actor.identity.clone();
            let session = session_recorder.session();
            book.add(Contact { account, nick: state.nick, identity, session });
        }

        let stands = ActorPresence::Inside;
        let tried = false;
        let turns = 0;
        Ok(Self {
            comer: actor,
            chat,
            events,
            recorder: session_recorder,
            account,
            activity_room: square,
            book,
            presence: stands,
            tried,
            turns,
        })
    }

    /// Takes turns during the sending phase. It is counted in `busy` during a turn, and `turns_had`
    /// counts its turns.
    pub async fn run(
        mut self,
        mut phase: watch::Receiver<Phase>,
        busy: Arc<AtomicUsize>,
        turns_had: Arc<AtomicUsize>,
    ) {
        let mut turns = steady_interval(TURN_EVERY);
        loop {
            let now = *phase.borrow_and_update();
            if now == Phase::Over {
                break;
            }

            tokio::select! {
                event = self.events.next() => match event.map(|event| self.recorder.on_event(event)) {
                    Some(Observation::Ended(reason)) => return self.recorder.ended(reason),
                    Some(observation) => self.on_observation(&observation),
                    None => return self.recorder.ended("ended".into()),
                },
                _ = turns.tick(), if now == Phase::Sending => {
                    // Count before reading the phase, as the reconnecting clients do.
                    busy.fetch_add(1, Ordering::SeqCst);
                    if *phase.borrow() == Phase::Sending {
                        self.turn().await;
                        turns_had.fetch_add(1, Ordering::SeqCst);
                    }
                    busy.fetch_sub(1, Ordering::SeqCst);
                }
                changed = phase.changed() => if changed.is_err() { break },
            }
        }
        self.chat.leave_cluster().await;
    }

    fn on_observation(&mut self, observation: &Observation) {
        match observation {
            Observation::RemovedFrom(room) if *room == self.activity_room => {
                self.tried = false;
                self.presence = ActorPresence::Outside(Instant::now());
            }
            Observation::Settled(ticket) if self.presence == ActorPresence::Leaving(*ticket) => {
                self.recorder.did(ClientOp::Closed(self.activity_room));
                self.tried = true;
                self.presence = ActorPresence::Outside(Instant::now());
            }
            _ => {}
        }
    }

    async fn turn(&mut self) {
        self.turns += 1;
        match (self.presence, self.comer.role) {
            (ActorPresence::Leaving(_), _) => {}
            (ActorPresence::Outside(_), _) if !self.tried => {
                self.tried = true;
                self.send_message().await;
            }
            (ActorPresence::Outside(since), _) if since.elapsed() < KICKED_FOR => {
                self.read_back().await
            }
            (ActorPresence::Outside(_), _) => self.enter().await,
            (ActorPresence::Inside, ActorRole::Founder) => match self.turns % 4 {
                2 => self.kick_next().await,
                3 if self.turns % 8 == 3 => self.set_topic().await,
                _ => self.send_message().await,
            },
            (ActorPresence::Inside, ActorRole::Actor) => match self.turns % 12 {
                1 | 5 | 9 => self.send_message().await,
                3 => self.set_topic().await,
                0 | 6 => self.read_back().await,
                7 => self.rename().await,
                11 => self.leave().await,
                _ => drop(self.send_direct().await),
            },
        }
    }

    async fn submit(&mut self, to: Target, room: RoomId, text: &str) -> Option<Ticket> {
        let at = self.recorder.now();
        match self.chat.submit(to, text, Level::Replicated).await {
            Ok(ticket) => {
                self.recorder.on_sent(at, ticket, room);
                Some(ticket)
            }
            Err(failure) => {
                self.recorder.ended(failure.to_string());
                None
            }
        }
    }

    async fn send_message(&mut self) {
        let text = format!("word {} of {}", self.turns, self.comer.name);
        let to = Target::Room(self.comer.activity_room.clone());
        self.submit(to, self.activity_room, &text).await;
    }

    /// Sends a direct message to one of its contacts.
    async fn send_direct(&mut self) -> Option<Ticket> {
        let others = self.book.others(self.account);
        let other = others.get(self.turns / 2 % others.len().max(1))?;
        let text = format!("to {} alone: {} of {}", other.nick, self.turns, self.comer.name);
        let room = RoomId::direct(self.account, other.account);
        self.submit(Target::Nick(other.nick.clone()), room, &text).await
    }

    async fn set_topic(&mut self) {
        let value = format!("topic {} of {}", self.turns, self.comer.name);
        let subject = Subject::Topic(self.activity_room);
        self.recorder.did(ClientOp::Sets { subject, value: value.clone() });
        // A change that is rejected or unanswered is checked as possibly applied.
        let _ = self.chat.topic(&self.comer.activity_room, Some(&value)).await;
    }

    async fn rename(&mut self) {
        let value = format!("{}-{}", self.comer.name, self.turns);
        let subject = Subject::Nick(self.account);
        self.recorder.did(ClientOp::Sets { subject, value: value.clone() });
        if let Ok(named) = self.chat.nick(&value).await {
            self.book.rename(self.account, &named.nick);
        }
    }

    /// Reads the newest pages of a timeline, one after the other.
    async fn read_back(&mut self) {
        let mut timelines: Vec<(Target, RoomId)> =
            vec![(Target::Room(self.comer.activity_room.clone()), self.activity_room)];
        timelines.extend(self.book.others(self.account).into_iter().map(|other| {
            (Target::Account(other.account), RoomId::direct(self.account, other.account))
        }));
        let rooms = self.comer.rooms.iter();
        timelines.extend(rooms.map(|name| (Target::Room(name.clone()), RoomId::public(name))));

        let nth = self.turns / 6 % timelines.len();
        for (of, room) in timelines.into_iter().cycle().skip(nth).take(2) {
            let mut before: Option<Key> = None;
            for _ in 0..PAGES {
                let started = self.recorder.now();
                // A page that timed out proves nothing.
                let Ok(page) = self.chat.page(of.clone(), before, PAGE_LINES).await else { break };

                // Record the attach first, which tells where the page was read and whether that
                // server is stale.
                while let Some(event) = self.events.next_ready() {
                    let observation = self.recorder.on_event(event);
                    self.on_observation(&observation);
                }

                self.recorder.read(room, started, before, &page);
                before = page.lines.first().map(|line| line.key());
                if !page.more {
                    break;
                }
            }
        }
    }

    async fn leave(&mut self) {
        // A rejection means that it is already out, which an event will report.
        if self.chat.leave(&self.comer.activity_room).await.is_err() {
            return;
        }
        if let Some(ticket) = self.send_direct().await {
            self.presence = ActorPresence::Leaving(ticket);
        }
    }

    async fn enter(&mut self) {
        if let Ok(opened) = self.chat.join(&self.comer.activity_room, 0).await {
            self.recorder
                .did(ClientOp::Opened { room: self.activity_room, since: opened.room.since });
            self.presence = ActorPresence::Inside;
        }
    }

    /// Kicks another actor by the name that this server knows, then sends a message.
    async fn kick_next(&mut self) {
        let Ok(people) = self.chat.who(&self.comer.activity_room).await else { return };
        let others: Vec<_> =
            people.into_iter().filter(|other| other.account != self.account).collect();
        let Some(other) = others.get(self.turns / 4 % others.len().max(1)) else { return };
        // The kick fails if the actor has left or been renamed.
        let _ = self.chat.kick(&self.comer.activity_room, &other.nick, "in turn").await;
        self.send_message().await;
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn entry(n: u128) -> Contact {
        let account = AccountId::new(n);
        let nick = format!("r{n}");
        Contact { account, nick, identity: PathBuf::new(), session: 0 }
    }

    #[test]
    fn contacts_form_a_ring_and_follow_renames() {
        let book = ContactBook::default();
        (1..=3).for_each(|n| book.add(entry(n)));
        let pairs: BTreeMap<_, _> =
            book.pairs().into_iter().map(|[one, next]| (one.nick, next.nick)).collect();
        let of = |one: &str| pairs.get(one).map(String::as_str);
        assert_eq!([of("r1"), of("r2"), of("r3")], [Some("r2"), Some("r3"), Some("r1")]);
        book.rename(AccountId::new(2), "other");
        let others: Vec<_> =
            book.others(AccountId::new(1)).into_iter().map(|other| other.nick).collect();
        assert_eq!(others, ["other", "r3"]);
        assert_eq!(book.others(AccountId::new(9)).len(), 0);
    }
}
