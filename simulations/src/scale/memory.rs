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
use chatty_core::kit::{self, DeliveredItem, Disk, Servers};
use chatty_core::session::{
    Attach, Direct, Item, Level, Mode, Opened, Plain, Request, Send, Target,
};
use chatty_core::time::Hlc;
use serde::{Deserialize, Serialize};

/// One iteration of every server's loop.
const TICK: Duration = Duration::from_millis(20);
/// Messages per user and tick.
const BURST: u64 = 40;
const ROOM: &str = "scale";

/// How many times the servers' sizes are sampled.
const POINTS: u64 = 10;

/// A hasher that counts bytes.
struct ByteCounter(usize);

impl Hasher for ByteCounter {
    fn write(&mut self, bytes: &[u8]) {
        self.0 += bytes.len();
    }
    fn finish(&self) -> u64 {
        self.0 as u64
    }
}

/// The size of a state in bytes.
pub fn size(state: &impl Hash) -> usize {
    let mut bytes = ByteCounter(0);
    state.hash(&mut bytes);
    bytes.0
}

/// The user at a server.
#[derive(Clone, Debug)]
struct UserSession {
    session: SessionId,
    token: Vec<u8>,
}

/// The servers and their users.
pub struct MemoryCluster {
    servers: Servers,
    users: Vec<UserSession>,
    sent: u64,
    delivered: u64,
    refused: Vec<String>,
}

impl MemoryCluster {
    /// Creates up to 255 linked servers.
    pub fn new(servers: usize, feeds: Feeds, mut limits: Limits) -> Self {
        // These users exceed the normal rate limits.
        limits.session_rate = u32::MAX;
        limits.room_rate = u32::MAX;
        let all = u8::try_from(servers).unwrap_or(u8::MAX);
        let config = |n| Config { feeds, limits: limits.clone(), ..kit::config(n, all) };
        let mut servers = Servers::new((1..=all).map(config).collect(), &Disk::default());
        servers.discards_writes = true;
        servers.link_all();

        let nobody = UserSession { session: SessionId(0), token: Vec::new() };
        let users = vec![nobody; all.into()];
        let mut memory = Self { servers, users, sent: 0, delivered: 0, refused: Vec::new() };
        memory.tick();
        memory
    }

    /// Makes the disks retain their writes.
    #[must_use]
    pub fn with_disks(mut self) -> Self {
        self.servers.discards_writes = false;
        self
    }

    /// Attaches all users and joins them to the room.
    #[must_use]
    pub fn with_users(mut self) -> Self {
        (0..self.users.len()).for_each(|n| self.attach(n));
        self
    }

    /// Attaches a user, for the first time or again.
    fn attach(&mut self, n: usize) {
        while !self.servers.is_ready(n) {
            self.tick();
        }

        let UserSession { session, token } = self.users[n].clone();
        let session = SessionId(session.0 + 1);
        self.users[n].session = session;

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
        self.servers.input(n, Input::SessionUp(session));

        for request in [Request::Attach(attach), Request::from(open)] {
            self.servers.input(n, Input::Request(session, request));
            self.tick();
        }
    }

    /// Disconnects all users, half of them without detaching, alternating between calls. Then drops
    /// and recreates all links, and reattaches the users.
    pub fn reconnect_all(&mut self) {
        for n in 0..self.users.len() {
            let session = self.users[n].session;
            let goodbye = Request::Detach(Plain { request: RequestId(2) });
            let input = if (session.0 / 2 + n as u64).is_multiple_of(2) {
                Input::Request(session, goodbye)
            } else {
                Input::SessionDown(session)
            };
            self.users[n].session.0 += 1; // nobody
            self.servers.input(n, input);
            self.tick();
        }

        (0..self.users.len()).for_each(|n| self.servers.unlink(n));
        self.tick();
        self.servers.link_all();
        self.tick();
        (0..self.users.len()).for_each(|n| self.attach(n));
    }

    /// Restarts each server in turn as a new run on its disk.
    pub fn restart_all(&mut self) {
        for n in 0..self.users.len() {
            self.servers.unlink(n);
            self.tick();
            self.servers.restart(n);
            let others = (0..self.users.len()).filter(|other| *other != n);
            others.for_each(|other| self.servers.link(n, other));
            self.tick();
            self.attach(n);
        }
    }

    /// Sends messages until the total reaches `upto`.
    pub fn send_until(&mut self, upto: u64) {
        while self.sent < upto {
            for n in 0..self.users.len() {
                for _ in 0..BURST {
                    self.sent += 1;
                    let send = Send {
                        request: RequestId(self.sent + 1),
                        to: Target::Room(ROOM.into()),
                        mid: Mid::at(self.servers.now.wall_ms, u128::from(self.sent)),
                        text: "x".repeat(super::TEXT_BYTES),
                        level: Level::Stored,
                    };
                    let request = Input::Request(self.users[n].session, Request::Send(send));
                    self.servers.input(n, request);
                }
            }
            self.tick();
        }
        // Wait for delayed announcements.
        for _ in 0..20 {
            self.tick();
        }
    }

    /// Messages sent so far.
    pub const fn sent(&self) -> u64 {
        self.sent
    }

    /// Checks that every message was accepted and delivered to everyone.
    ///
    /// # Errors
    /// A description of what was not.
    pub fn check(&self) -> Result<(), String> {
        if let Some(refused) = self.refused.first() {
            return Err(format!("{refused}, and {} more", self.refused.len() - 1));
        }

        let users = self.users.len() as u64;
        if self.delivered != self.sent * users {
            let sent = self.sent;
            let delivered = self.delivered;
            return Err(format!(
                "{sent} messages were said, and {delivered} shown to {users} people"
            ));
        }
        Ok(())
    }

    /// The size of each server in bytes.
    pub fn sizes(&self) -> Vec<usize> {
        self.servers.replicas.iter().flatten().map(size).collect()
    }

    /// Advances time by one tick and processes all consequences.
    fn tick(&mut self) {
        self.servers.advance(TICK);
        for delivery in std::mem::take(&mut self.servers.delivered) {
            self.on_item(&delivery);
        }

        for (n, output) in std::mem::take(&mut self.servers.others) {
            match output {
                Output::Log(Severity::Info, _) => {}
                Output::Log(_, what) | Output::Damaged(what) | Output::Close(_, what) => {
                    self.refused.push(what);
                }
                Output::CloseSession(session) if session != self.users[n].session => {
                    self.servers.input(n, Input::SessionDown(session));
                }
                _ => self.refused.push("something was cut off".into()),
            }
        }
    }

    fn on_item(&mut self, DeliveredItem { server, sessions, item }: &DeliveredItem) {
        match &**item {
            Item::Event(shown) if shown.line.event.identity().is_some() => {
                self.delivered += sessions.len() as u64;
            }
            Item::Refused(refused) => self.refused.push(format!("{refused:?}")),
            Item::Welcome(welcome) => self.users[*server].token.clone_from(&welcome.token),
            Item::Token(token) => self.users[*server].token.clone_from(&token.token),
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
        let mut memory =
            MemoryCluster::new(servers, Feeds::DEFAULT, Limits::default()).with_users();
        let mut points = Vec::new();
        for nth in 0..=POINTS {
            memory.send_until(events * nth / POINTS);
            memory.check()?;
            points.push((memory.sent(), memory.sizes().into_iter().max().unwrap_or(0)));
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
