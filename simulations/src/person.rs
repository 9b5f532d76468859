//! A simulated user: the real client state machine, what its program sends (`actions.rs`) and
//! receives (`events.rs`), and the guarantees that a program relies on (`guarantees.rs`).
//!
//! In the current edition, the user also has a front end. The real [`chatty_view::View`] owns the
//! client, the program makes requests alongside it, and `ui_actions.rs` simulates the user's
//! interaction. `snapshot_checks.rs` compares what the view shows with what it received.

mod acts;
mod drive;
mod face;
mod habits;
mod lives;
mod promises;
mod screens;
mod told;

use std::collections::{BTreeMap, BTreeSet};

use chatty_core::client::{Client, Config, Conn, Journal, Note, Roam, Ticket};
use chatty_core::event::Identity;
use chatty_core::id::{AccountId, Mid, RequestId, RoomId};
use chatty_core::rng::Rng;
use chatty_core::session::{Direct, Level, ServerAddr};
use chatty_core::time::{Key, Time};

use crate::balance::Journey;
use crate::faults::Swarm;
use crate::history::Did;
use crate::server::{addr_of, slot_of};
use crate::strike::bites::Cause;
use crate::world::Edition;

use face::Face;
use habits::Habits;

/// The name of a room where users only chat, so every member receives everything.
pub(crate) fn room_name(n: usize) -> String {
    format!("room{n}")
}

/// The room where users join, leave, kick and rename. Its shared state must converge.
pub(crate) const BUSY_ROOM: &str = "square";

/// In one of this many worlds with more than two clients, the last client is a second device of the
/// first.
const TWO_DEVICES_ONE_IN: u64 = 3;

/// A message that the user sent.
#[derive(Clone, Debug)]
struct Said {
    text: String,
    direct: bool,
    account: Option<AccountId>,
    mid: Option<Mid>,
    room: Option<RoomId>,
    level: Option<Level>,
    refused: Option<String>,
    /// Whether its sender had been kicked when they resent it.
    put_out: bool,
    /// What is known about it since its client crashed.
    left: Left,
    words: Words,
}

/// Whether a message's text is unique.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Words {
    /// No other message has this text.
    Own,
    /// Another device of the account sends the same text.
    Both,
}

/// What is known about a message whose client crashed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Left {
    /// The client has not crashed.
    Lives,
    /// Its outcome was final before the crash.
    Settled,
    /// It may have been posted.
    Perhaps,
    /// It was not in the journal, so it cannot have been sent.
    Never,
}

/// What a crashing client loses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Loses {
    /// Only its memory. It restarts from its journal.
    Memory,
    /// Everything.
    All,
}

/// A simulated user and their client.
pub(crate) struct Person {
    n: usize,
    edition: Edition,
    face: Face,
    habits: Habits,
    /// The user whose account this device will share, until it has the token.
    device_of: Option<usize>,
    config: Config,
    rng: Rng,
    timer_at: Option<Time>,
    /// The dials that are neither answered nor abandoned.
    pub(crate) dials: BTreeSet<u64>,
    /// The faults that cut the client off from its server.
    pub(crate) cut: Vec<Cause>,
    rooms: BTreeSet<String>,
    opened: BTreeSet<String>,
    asked: bool,
    last_ticket: u64,
    opens: BTreeMap<Ticket, String>,
    reads: BTreeMap<Ticket, (RoomId, Time)>,
    said: BTreeMap<Ticket, Said>,
    /// Which message each request sent.
    sends: BTreeMap<RequestId, Mid>,
    /// The messages sent before earlier crashes.
    past: Vec<Said>,
    /// The received messages, by identity.
    told: BTreeMap<RoomId, BTreeMap<Identity, Key>>,
    kicked: u64,
    /// How many times the client has crashed.
    lives: u64,
    running: bool,
    /// The persisted journal, and the batches being written.
    journal: Option<Journal>,
    writing: Vec<(u64, Vec<Note>)>,
    /// How long the client takes per item, and until when.
    pub(crate) slow: (u64, Time),
    /// The injection that will drop its next acknowledgement.
    pub(crate) loses_answer: Option<usize>,
    /// Its operations since they were last collected for the history.
    pub(crate) dids: Vec<Did>,
    /// Its session index in the history.
    pub(crate) session: usize,
    /// The servers that it was attached to.
    pub(crate) journey: Journey,
}

impl Person {
    pub(crate) fn new(n: usize, swarm: &Swarm, rng: &mut Rng, edition: Edition) -> Self {
        let servers: Vec<ServerAddr> =
            (0..swarm.servers).map(|n| ServerAddr { name: slot_of(n), addr: addr_of(n) }).collect();
        let first = addr_of(rng.below(swarm.servers as u64) as usize);
        let mut config = Config {
            servers,
            roam: if rng.one_in(2) { Roam::Anywhere } else { Roam::First(first) },
            nick: Some(format!("person{n}")),
            direct: Direct::Take,
            ..Config::default()
        };
        let all = swarm.rooms as u64;
        let mut rooms: BTreeSet<String> =
            (0..1 + rng.below(all)).map(|_| room_name(rng.below(all) as usize)).collect();
        if rng.one_in(2) {
            rooms.insert(BUSY_ROOM.into());
        }
        let (seed, own) = (rng.bits(), Rng::new(rng.bits()));
        if edition == Edition::Now && rng.one_in(2) {
            config.journal = Some(Journal::default());
        }
        let is_second = edition == Edition::Now
            && n > 1
            && n + 1 == swarm.clients
            && Rng::new(!seed).one_in(TWO_DEVICES_ONE_IN);
        Self {
            n,
            edition,
            face: Face::new(edition, config.clone(), seed, landing(&rooms), Vec::new()),
            // Use a copy of the generator, so that all other values stay as they were before front
            // ends were added.
            habits: Habits::new(own.clone().bits()),
            device_of: is_second.then_some(0),
            journal: config.journal.clone(),
            config,
            rng: own,
            timer_at: None,
            dials: BTreeSet::new(),
            cut: Vec::new(),
            rooms,
            opened: BTreeSet::new(),
            asked: false,
            last_ticket: 0,
            opens: BTreeMap::new(),
            reads: BTreeMap::new(),
            said: BTreeMap::new(),
            sends: BTreeMap::new(),
            past: Vec::new(),
            told: BTreeMap::new(),
            kicked: 0,
            lives: 0,
            running: true,
            writing: Vec::new(),
            slow: (0, Time::default()),
            loses_answer: None,
            dids: Vec::new(),
            session: n,
            journey: Journey::default(),
        }
    }

    pub(crate) const fn is_running(&self) -> bool {
        self.running
    }

    /// A connection's ID in the world, which is unique across restarts.
    const fn world_conn(&self, conn: Conn) -> Conn {
        Conn(self.lives << 32 | conn.0)
    }

    /// The client's own ID for a connection, if it belongs to the current process.
    fn own_conn(&self, conn: u64) -> Option<Conn> {
        (self.running && conn >> 32 == self.lives).then_some(Conn(conn & 0xffff_ffff))
    }

    /// The client state machine.
    pub(crate) fn client(&self) -> &Client {
        self.face.client()
    }

    pub(crate) fn account(&self) -> Option<AccountId> {
        self.client().account()
    }

    /// How often the user looked at the front end, and how many messages they typed.
    pub(crate) const fn used_face(&self) -> (u64, u64) {
        (self.habits.looks, self.habits.said)
    }

    pub(crate) fn is_cut(&self) -> bool {
        !self.cut.is_empty()
    }

    /// Restarts the front end with its saved state.
    fn show_face(&mut self, seed: u64) {
        let (client, kept) = (self.config.clone(), self.habits.kept());
        self.face = Face::new(self.edition, client, seed, landing(&self.rooms), kept);
    }

    /// Whether all its rooms are open.
    pub(crate) fn is_ready(&self) -> bool {
        self.asked && self.opened == self.rooms && self.habits.has_begun()
    }

    pub(crate) fn said(&self) -> u64 {
        let all = self.said.values().chain(&self.past);
        all.filter(|said| said.refused.is_none()).count() as u64
    }

    /// Whether all its messages are replicated.
    pub(crate) fn is_settled(&self) -> bool {
        self.running && self.client().outstanding().1 == 0 && self.client().server().is_some()
    }

    pub(crate) fn ticket(&mut self) -> Ticket {
        self.last_ticket += 1;
        Ticket(self.last_ticket)
    }

    /// Records a message. Call this before anything that the message causes.
    fn says(&mut self, ticket: Ticket, text: String, room: Option<RoomId>, words: Words) {
        if let Some(room) = room {
            self.dids.push(Did::Sent { ticket: ticket.0, room });
        }
        let said = Said {
            text,
            direct: room.is_none(),
            account: None,
            mid: None,
            room: None,
            level: None,
            refused: None,
            put_out: false,
            left: Left::Lives,
            words,
        };
        self.said.insert(ticket, said);
    }
}

/// The room for a user who is in none.
fn landing(rooms: &BTreeSet<String>) -> String {
    rooms.first().cloned().unwrap_or_else(|| room_name(0))
}
