//! The event queue, and the execution of each step.

use std::hash::Hash as _;
use std::sync::Arc;
use std::time::Duration;

use chatty_core::id::{LinkId, PersistToken, ReadToken};
use chatty_core::io::Input;
use chatty_core::session::{Item, Level, Request, Target};
use chatty_core::store::Query;
use chatty_core::time::Time;
use chatty_core::wire::frame::Class;

use super::{Failure, World};
use crate::faults::Fault;
use crate::network::Said;
use crate::person::room_name;
use crate::schedule::Does;
use crate::strike::Relent;

/// A scheduled event.
#[derive(Clone, Debug)]
pub(crate) enum Action {
    /// A server's loop runs.
    Tick { server: usize, run: u64 },
    /// A disk write completes or fails.
    Persisted { server: usize, run: u64, token: PersistToken },
    /// A disk read completes.
    Read { server: usize, run: u64, token: ReadToken, query: Query },
    /// A stopped server starts.
    Start { server: usize },
    /// A frame arrives.
    Frame { cable: u64, to: usize, class: Class, said: Said, cost: usize, sent: Time },
    /// One end of a link between servers comes up.
    CableUp { cable: u64, to: usize },
    /// One end learns that the other closed the link.
    CableDown { cable: u64, to: usize },
    /// The kernel signals to a server that its peer's process is gone.
    LinkHint { cable: u64, to: usize },
    /// Servers dial the peers that they have no link to.
    Redial,
    /// A client's dial reaches the server's address.
    Dial { person: usize, conn: u64, server: usize, sent: Time },
    /// A client's request arrives.
    Request { line: u64, request: Request, sent: Time },
    /// A server's item arrives.
    Item { line: u64, item: Arc<Item>, cost: usize, sent: Time },
    /// A client learns that its dial failed or its connection is gone.
    Disconnected { person: usize, conn: u64 },
    /// A server learns that a client's connection is gone.
    SessionDown { line: u64 },
    /// The kernel signals to a client that its server's process is gone.
    ClientHint { person: usize, conn: u64 },
    /// A client's timer fires.
    Timer { person: usize },
    /// A client's journal write completes.
    Kept { person: usize, life: u64, batch: u64 },
    /// A user performs an action.
    Act { person: usize, does: Does },
    /// A user performs a random action, as in the first edition.
    ActFirst { person: usize },
    /// A user sends a message to the first room.
    Say { person: usize },
    /// The injection with this index starts.
    Strike(usize),
    /// A fault starts, with its targets chosen only now, as in the first edition.
    LateStrike(Fault),
    /// This injection crashes a server during a write.
    Tear { server: usize, run: u64, strike: usize },
    /// A fault ends or takes its next step.
    Relent(Relent),
}

impl World {
    pub(crate) fn later(&mut self, micros: u64, action: Action) {
        self.at(self.time + Duration::from_micros(micros), action);
    }

    pub(crate) fn at(&mut self, time: Time, action: Action) {
        self.order += 1;
        self.queue.insert((time, self.order), action);
    }

    /// Duplicates a server's pending loop and disk events for its clone.
    pub(crate) fn repeat_for(&mut self, n: usize, clone: usize) {
        let of = |action: &Action| {
            let mut action = action.clone();
            match &mut action {
                Action::Tick { server, .. }
                | Action::Persisted { server, .. }
                | Action::Read { server, .. }
                    if *server == n =>
                {
                    *server = clone;
                    Some(action)
                }
                _ => None,
            }
        };
        let waiting = self.queue.iter();
        let waiting: Vec<(Time, Action)> =
            waiting.filter_map(|((at, _), action)| Some((*at, of(action)?))).collect();
        waiting.into_iter().for_each(|(at, action)| self.at(at, action));
    }

    /// Runs until a condition holds, checking every 50 simulated milliseconds. Returns `false` on
    /// timeout.
    pub(crate) fn go_until(
        &mut self,
        limit: Duration,
        holds: impl Fn(&Self) -> bool,
    ) -> Result<bool, Failure> {
        let end = self.time + limit;
        while self.time < end {
            if holds(self) {
                return Ok(true);
            }
            let next = self.time + Duration::from_millis(50);
            self.go_to(next)?;
        }
        Ok(holds(self))
    }

    pub(crate) fn go_to(&mut self, end: Time) -> Result<(), Failure> {
        while let Some(entry) = self.queue.first_entry() {
            let (time, _) = *entry.key();
            if time > end {
                break;
            }
            let action = entry.remove();
            self.time = time;
            self.steps += 1;
            self.note(&action);
            self.step(action).map_err(|what| self.failure(what))?;
        }
        self.time = end;
        Ok(())
    }

    /// Adds an action to the trace hash, and prints it if narration is on.
    fn note(&mut self, action: &Action) {
        (self.time, std::mem::discriminant(action)).hash(&mut self.trace);
        match action {
            Action::Frame { cable, to, said, .. } => (cable, to, said).hash(&mut self.trace),
            Action::Item { line, item, .. } => (line, item).hash(&mut self.trace),
            Action::Request { line, request, .. } => (line, request).hash(&mut self.trace),
            _ => {}
        }
        if self.narrate && !matches!(action, Action::Tick { .. } | Action::Redial) {
            eprintln!("{:>10} {action:?}", self.time.as_micros());
        }
    }

    fn step(&mut self, action: Action) -> Result<(), String> {
        match action {
            Action::Tick { server, run } => return self.tick(server, run),
            Action::Persisted { server, run, token } => {
                return self.on_persisted(server, run, token);
            }
            Action::Read { server, run, token, query } => {
                return self.on_read(server, run, token, &query);
            }
            Action::Start { server } => self.start_server(server),
            Action::Frame { cable, to, class, said, cost, sent } => {
                return self.on_frame(cable, to, class, said, cost, sent);
            }
            Action::CableUp { cable, to } => self.on_cable_up(cable, to),
            Action::CableDown { cable, to } => self.on_cable_down(cable, to),
            Action::LinkHint { cable, to } => self.tell_link(cable, to, Input::Hint(LinkId(cable))),
            Action::Redial => {
                self.redial();
                if self.is_many() {
                    self.operate();
                }
                return self.watch_liveness();
            }
            Action::Dial { person, conn, server, sent } => {
                self.on_dial(person, conn, server, sent);
            }
            Action::Request { line, request, sent } => self.on_request(line, request, sent),
            Action::Item { line, item, cost, sent } => {
                return self.on_item(line, &item, cost, sent);
            }
            Action::Disconnected { person, conn } => return self.on_disconnected(person, conn),
            Action::SessionDown { line } => self.on_session_down(line),
            Action::ClientHint { person, conn } => return self.on_client_hint(person, conn),
            Action::Timer { person } => return self.on_timer(person),
            Action::Kept { person, life, batch } => return self.on_kept(person, life, batch),
            Action::Act { person, does } => return self.act(person, &does),
            Action::ActFirst { person } => return self.act_first(person),
            Action::Say { person } => {
                return self.say(person, Target::Room(room_name(0)), Level::Replicated);
            }
            Action::Strike(nth) => self.on_strike(nth),
            Action::LateStrike(fault) => self.on_late_strike(fault),
            Action::Tear { server, run, strike } => self.on_tear(server, run, strike),
            Action::Relent(relent) => return self.relent(relent),
        }
        Ok(())
    }
}
