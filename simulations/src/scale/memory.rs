//! Measures the memory of a complete server (broadcast, rooms and sessions) as events pass through
//! it.
//!
//! The servers form a full mesh with one user each, all in one room. Every user sends messages.
//! Users, links and servers can also go away and return. The disks discard their writes unless
//! servers are to restart, so only the core is measured. Its size is the number of bytes that its
//! `Hash` consumes. That is derived for every part of a [`Replica`](chatty_core::replica::Replica),
//! so no map or queue can be missed. Data behind an `Arc` counts for every server that holds it.
//! Allocator overhead is not included.

use std::hash::{Hash, Hasher};
use std::time::Duration;

use chatty_core::chat::features::Open;
use chatty_core::config::{Config, Feeds, Limits};
use chatty_core::id::{Mid, RequestId, SessionId};
use chatty_core::io::{Input, Output, Severity};
use chatty_core::kit::{self, Disk, Servers, Told};
use chatty_core::session::{
    Attach, Direct, Item, Level, Mode, Opened, Plain, Request, Send, Target,
};
use chatty_core::time::Hlc;
use serde::{Deserialize, Serialize};

/// One iteration of every server's loop.
const TURN: Duration = Duration::from_millis(20);
/// Messages per user and tick.
const BURST: u64 = 40;
const ROOM: &str = "scale";

/// How many times the servers' sizes are sampled.
const POINTS: u64 = 10;

/// A hasher that counts bytes.
struct Bytes(usize);

impl Hasher for Bytes {
    fn write(&mut self, bytes: &[u8]) {
        self.0 += bytes.len();
    }
    fn finish(&self) -> u64 {
        self.0 as u64
    }
}

/// The size of a state in bytes.
pub fn size(state: &impl Hash) -> usize {
    let mut bytes = Bytes(0);
    state.hash(&mut bytes);
    bytes.0
}

/// The user at a server.
#[derive(Clone, Debug)]
struct Person {
    session: SessionId,
    token: Vec<u8>,
}

/// The servers and their users.
pub struct Memory {
    servers: Servers,
    people: Vec<Person>,
    said: u64,
    heard: u64,
    refused: Vec<String>,
}

impl Memory {
    /// Creates up to 255 linked servers.
    pub fn new(servers: usize, feeds: Feeds, mut limits: Limits) -> Self {
        // These users exceed the normal rate limits.
        (limits.session_rate, limits.room_rate) = (u32::MAX, u32::MAX);
        let all = u8::try_from(servers).unwrap_or(u8::MAX);
        let config = |n| Config { feeds, limits: limits.clone(), ..kit::config(n, all) };
        let mut servers = Servers::new((1..=all).map(config).collect(), &Disk::default());
        servers.forgets = true;
        servers.link_all();
        let nobody = Person { session: SessionId(0), token: Vec::new() };
        let people = vec![nobody; all.into()];
        let mut memory = Self { servers, people, said: 0, heard: 0, refused: Vec::new() };
        memory.turn();
        memory
    }

    /// Makes the disks retain their writes.
    #[must_use]
    pub fn with_disks(mut self) -> Self {
        self.servers.forgets = false;
        self
    }

    /// Attaches all users and joins them to the room.
    #[must_use]
    pub fn with_people(mut self) -> Self {
        (0..self.people.len()).for_each(|n| self.come(n));
        self
    }

    /// Attaches a user, for the first time or again.
    fn come(&mut self, n: usize) {
        while !self.servers.is_ready(n) {
            self.turn();
        }
        let Person { session, token } = self.people[n].clone();
        let session = SessionId(session.0 + 1);
        self.people[n].session = session;
        let is_new = token.is_empty();
        let opened = Opened { room: ROOM.into(), since: Hlc::default() };
        let attach = Attach {
            minor: 0,
            token,
            nick: is_new.then(|| format!("p{n}")),
            cursor: Default::default(),
            rooms: if is_new { Vec::new() } else { vec![opened] },
            direct: Direct::Ignore,
        };
        let open = Open { request: RequestId(1), room: ROOM.into(), last: 0, mode: Mode::Join };
        self.servers.give(n, Input::SessionUp(session));
        for request in [Request::Attach(attach), Request::from(open)] {
            self.servers.give(n, Input::Request(session, request));
            self.turn();
        }
    }

    /// Disconnects all users, half of them without detaching, alternating between calls. Then drops
    /// and recreates all links, and reattaches the users.
    pub fn come_and_go(&mut self) {
        for n in 0..self.people.len() {
            let session = self.people[n].session;
            let goodbye = Request::Detach(Plain { request: RequestId(2) });
            let input = if (session.0 / 2 + n as u64).is_multiple_of(2) {
                Input::Request(session, goodbye)
            } else {
                Input::SessionDown(session)
            };
            self.people[n].session.0 += 1; // nobody
            self.servers.give(n, input);
            self.turn();
        }
        (0..self.people.len()).for_each(|n| self.servers.unlink(n));
        self.turn();
        self.servers.link_all();
        self.turn();
        (0..self.people.len()).for_each(|n| self.come(n));
    }

    /// Restarts each server in turn as a new run on its disk.
    pub fn start_again(&mut self) {
        for n in 0..self.people.len() {
            self.servers.unlink(n);
            self.turn();
            self.servers.restart(n);
            let others = (0..self.people.len()).filter(|other| *other != n);
            others.for_each(|other| self.servers.link(n, other));
            self.turn();
            self.come(n);
        }
    }

    /// Sends messages until the total reaches `upto`.
    pub fn talk(&mut self, upto: u64) {
        while self.said < upto {
            for n in 0..self.people.len() {
                for _ in 0..BURST {
                    self.said += 1;
                    let send = Send {
                        request: RequestId(self.said + 1),
                        to: Target::Room(ROOM.into()),
                        mid: Mid::at(self.servers.now.wall_ms, u128::from(self.said)),
                        text: "x".repeat(super::TEXT_BYTES),
                        level: Level::Stored,
                    };
                    let request = Input::Request(self.people[n].session, Request::Send(send));
                    self.servers.give(n, request);
                }
            }
            self.turn();
        }
        // Wait for delayed announcements.
        for _ in 0..20 {
            self.turn();
        }
    }

    /// Messages sent so far.
    pub const fn said(&self) -> u64 {
        self.said
    }

    /// Checks that every message was accepted and delivered to everyone.
    ///
    /// # Errors
    /// A description of what was not.
    pub fn check(&self) -> Result<(), String> {
        if let Some(refused) = self.refused.first() {
            return Err(format!("{refused}, and {} more", self.refused.len() - 1));
        }
        let people = self.people.len() as u64;
        if self.heard != self.said * people {
            let (said, heard) = (self.said, self.heard);
            return Err(format!("{said} messages were said, and {heard} shown to {people} people"));
        }
        Ok(())
    }

    /// The size of each server in bytes.
    pub fn sizes(&self) -> Vec<usize> {
        self.servers.replicas.iter().flatten().map(size).collect()
    }

    /// Advances time by one tick and processes all consequences.
    fn turn(&mut self) {
        self.servers.pass(TURN);
        for told in std::mem::take(&mut self.servers.told) {
            self.hear(&told);
        }
        for (n, output) in std::mem::take(&mut self.servers.others) {
            match output {
                Output::Log(Severity::Info, _) => {}
                Output::Log(_, what) | Output::Damaged(what) | Output::Close(_, what) => {
                    self.refused.push(what);
                }
                Output::CloseSession(session) if session != self.people[n].session => {
                    self.servers.give(n, Input::SessionDown(session));
                }
                _ => self.refused.push("something was cut off".into()),
            }
        }
    }

    fn hear(&mut self, Told { server, sessions, item }: &Told) {
        match &**item {
            Item::Event(shown) if shown.line.event.identity().is_some() => {
                self.heard += sessions.len() as u64;
            }
            Item::Refused(refused) => self.refused.push(format!("{refused:?}")),
            Item::Welcome(welcome) => self.people[*server].token.clone_from(&welcome.token),
            Item::Token(token) => self.people[*server].token.clone_from(&token.token),
            Item::Gap(_) => self.refused.push("a line was dropped".into()),
            _ => {}
        }
    }
}

/// The servers' memory over the course of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Growth {
    /// The number of servers.
    pub servers: usize,
    /// The total number of events.
    pub events: u64,
    /// The samples: the events so far, and the size of the largest server in bytes.
    pub points: Vec<(u64, usize)>,
}

impl Growth {
    /// Runs this many events and samples the memory.
    ///
    /// # Errors
    /// A message was refused or lost.
    pub fn measure(servers: usize, events: u64) -> Result<Self, String> {
        let mut memory = Memory::new(servers, Feeds::DEFAULT, Limits::default()).with_people();
        let mut points = Vec::new();
        for nth in 0..=POINTS {
            memory.talk(events * nth / POINTS);
            memory.check()?;
            points.push((memory.said(), memory.sizes().into_iter().max().unwrap_or(0)));
        }
        Ok(Self { servers, events, points })
    }

    /// A one-line summary.
    pub fn line(&self) -> String {
        let megabytes =
            |(events, bytes): &(u64, usize)| format!("{events}: {:.2}", *bytes as f64 / 1e6);
        let points: Vec<String> = self.points.iter().map(megabytes).collect();
        format!("{} servers, MB a server after events: {}", self.servers, points.join(", "))
    }
}
