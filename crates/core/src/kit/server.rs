//! A single test server whose clients and peers the test plays. Its outputs are recorded, and its
//! disk responds when the test chooses. For several connected servers, see
//! [`Servers`](super::Servers).

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use super::{Disk, START, commit_to_empty_disk, later, password};
use crate::config::Config;
use crate::io::{Input, Output, PasswordDone, PasswordWork};
use crate::replica::Replica;
use crate::store::{Batch, LoadedState, Query};
use crate::types::event::Event;
use crate::types::id::{LinkId, PersistToken, ReadToken, RequestId, SessionId};
use crate::types::time::Now;
use crate::wire::frame::{Frame, Settle, Settled};
use crate::wire::session::Item;

/// More rounds than any test needs to become idle.
const ROUNDS_MAX: usize = 100_000;

/// Which operations wait until the test completes them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fsync {
    /// None.
    Immediate,
    /// Writes.
    Manual,
    /// Writes, reads and password operations.
    Stuck,
}

/// A test server and its recorded outputs.
pub struct Server {
    /// The state machine under test.
    pub replica: Replica,
    /// Its current time.
    pub now: Now,
    /// Whether writes and reads complete immediately.
    pub fsync: Fsync,
    /// The disk, if any, that stores writes and answers reads.
    pub disk: Option<Disk>,
    /// Pending writes.
    pub writes: VecDeque<(PersistToken, Arc<Batch>)>,
    /// Pending reads.
    pub reads: VecDeque<(ReadToken, Query)>,
    passwords: VecDeque<(ReadToken, PasswordWork)>,
    /// How many of the next password operations fail as busy.
    pub passwords_to_reject: usize,
    /// How many password operations were run.
    pub passwords_checked: usize,
    /// Whether peers answer `Settle` immediately and report no events of their own.
    pub settles: bool,
    /// Everything ever written.
    pub written: Vec<Arc<Event>>,
    /// The items delivered to sessions, with their cost.
    pub delivered: Vec<(SessionId, Arc<Item>, usize)>,
    /// The sessions that it closed.
    pub closed: Vec<SessionId>,
    /// The frames sent on links.
    pub sent: Vec<(Vec<LinkId>, Arc<Frame>)>,
    /// Its log messages.
    pub logged: Vec<String>,
    /// All other outputs. None of them was executed.
    pub others: Vec<Output>,
    last_session: u64,
    last_request: u64,
}

impl Server {
    /// Creates a server from loaded state, without a disk. `seed` drives its randomness.
    pub fn new(config: Config, loaded: &LoadedState, seed: u64) -> Self {
        Self {
            replica: Replica::new(config, loaded, seed, START),
            now: START,
            fsync: Fsync::Immediate,
            disk: None,
            writes: VecDeque::new(),
            reads: VecDeque::new(),
            passwords: VecDeque::new(),
            passwords_to_reject: 0,
            passwords_checked: 0,
            settles: true,
            written: Vec::new(),
            delivered: Vec::new(),
            closed: Vec::new(),
            sent: Vec::new(),
            logged: Vec::new(),
            others: Vec::new(),
            last_session: 0,
            last_request: 0,
        }
    }

    /// Starts a new run from its disk.
    pub fn restart(&mut self, config: Config) {
        let loaded = self.disk.as_ref().map(Disk::load).unwrap_or_default();
        self.replica = Replica::new(config, &loaded, 1, self.now);
        self.writes.clear();
        self.reads.clear();
        self.passwords.clear();
    }

    /// Handles an input and all its consequences.
    pub fn input(&mut self, input: Input) {
        self.replica.handle(self.now, input);
        self.run_until_idle();
    }

    /// Advances the clock and fires the timers that are due.
    pub fn advance(&mut self, time: Duration) {
        self.now = later(self.now, time);
        self.replica.handle_timeout(self.now);
        self.run_until_idle();
    }

    /// A client connects.
    pub fn session(&mut self) -> SessionId {
        self.last_session += 1;
        let id = SessionId(self.last_session);
        self.input(Input::SessionUp(id));
        id
    }

    /// The number of the next request.
    pub const fn request(&mut self) -> RequestId {
        self.last_request += 1;
        RequestId(self.last_request)
    }

    /// Processes outputs until only operations that wait for the test remain.
    ///
    /// # Panics
    /// If an invariant of the core is violated or the server never becomes idle.
    pub fn run_until_idle(&mut self) {
        for _ in 0..ROUNDS_MAX {
            let mut requested = Vec::new();
            self.replica.flush(self.now);
            while let Some(output) = self.replica.poll_output() {
                match output {
                    Output::Persist(token, batch) => self.writes.push_back((token, batch)),
                    Output::Read(token, query) => self.reads.push_back((token, query)),
                    Output::Password(token, work) => self.passwords.push_back((token, work)),
                    Output::Deliver { sessions, item, cost } => {
                        self.delivered
                            .extend(sessions.into_iter().map(|s| (s, item.clone(), cost)));
                    }
                    Output::CloseSession(id) | Output::DropSession(id) => self.closed.push(id),
                    Output::Log(_, message) => self.logged.push(message),
                    Output::Send { links, frame, .. } => {
                        if let Frame::Settle(Settle { event }) = *frame
                            && self.settles
                        {
                            requested.extend(links.iter().map(|link| (*link, event)));
                        }
                        self.sent.push((links, frame));
                    }
                    other => self.others.push(other),
                }
            }

            self.replica.assert_invariants();
            for (link, event) in &requested {
                let settled = Frame::Settled(Settled { event: *event, own: 0 });
                self.replica.handle(self.now, Input::Frame(*link, settled));
            }

            if requested.is_empty() && !self.answer() {
                return;
            }
        }
        panic!("it never comes to rest");
    }

    /// Completes one operation that does not wait for the test. Returns whether there was one.
    fn answer(&mut self) -> bool {
        match self.fsync {
            Fsync::Immediate => self.read() || self.process_password() || self.persist(),
            Fsync::Manual => self.read() || self.process_password(),
            Fsync::Stuck => false,
        }
    }

    /// Completes the oldest write. Returns whether there was one.
    pub fn persist(&mut self) -> bool {
        let Some((token, batch)) = self.writes.pop_front() else { return false };
        self.written.extend(batch.entries.iter().map(|entry| entry.event.clone()));
        let committed = match &mut self.disk {
            Some(disk) => disk.commit(&batch),
            None => commit_to_empty_disk(&batch),
        };
        self.replica.handle(self.now, Input::Persisted(token, committed));
        true
    }

    /// Answers the oldest read from the disk, if there is a disk. Returns whether it did.
    pub fn read(&mut self) -> bool {
        let Some(disk) = &self.disk else { return false };
        let Some((token, query)) = self.reads.pop_front() else { return false };
        let rows = disk.read(&query);
        self.replica.handle(self.now, Input::ReadDone(token, rows));
        true
    }

    fn process_password(&mut self) -> bool {
        let Some((token, work)) = self.passwords.pop_front() else { return false };
        let done = if self.passwords_to_reject > 0 {
            self.passwords_to_reject -= 1;
            PasswordDone::Busy
        } else {
            self.passwords_checked += 1;
            password(&work)
        };
        self.replica.handle(self.now, Input::PasswordDone(token, done));
        true
    }
}
