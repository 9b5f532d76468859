//! The event queue, and the execution of each step.

use std::hash::Hash as _;
use std::sync::Arc;
use std::time::Duration;

use chatty_core::id::{LinkId, PersistToken, ReadToken};
use chatty_core::io::Input;
use chatty_core::session::{Item, Level, Request, Target};
use chatty_core::store::{Query, Rows};
use chatty_core::time::Time;
use chatty_core::wire::frame::Class;

use super::{Failure, World};
use crate::environment::server_links::Payload;
use crate::faults::Fault;
use crate::injection::FaultStep;
use crate::schedule::UserAction;
use crate::user::room_name;

/// A scheduled event.
#[derive(Clone, Debug)]
pub(crate) enum Action {
    /// A server's loop runs.
    Tick { server: usize, run: u64 },
    /// A disk write completes or fails.
    Persisted { server: usize, run: u64, token: PersistToken },
    /// A disk read completes.
    Read { server: usize, run: u64, token: ReadToken, query: Query },
    /// The result of an earlier disk read reaches the server's loop.
    ReadDone { server: usize, run: u64, token: ReadToken, rows: Rows },
    /// A stopped server starts.
    Start { server: usize },
    /// A frame arrives.
    Frame { link: u64, to: usize, class: Class, payload: Payload, cost: usize, sent: Time },
    /// One end of a link between servers comes up.
    LinkUp { link: u64, to: usize },
    /// One end learns that the other closed the link.
    LinkDown { link: u64, to: usize },
    /// The kernel signals to a server that its peer's process is gone.
    LinkHint { link: u64, to: usize },
    /// Servers dial the peers that they have no link to.
    Redial,
    /// A client's dial reaches the server's address.
    Dial { user: usize, conn: u64, server: usize, sent: Time },
    /// A client's request arrives.
    Request { connection: u64, request: Request, sent: Time },
    /// A client learns that its server's process has received a packet.
    PacketAcked { user: usize, conn: u64 },
    /// A server's item arrives.
    Item { connection: u64, item: Arc<Item>, cost: usize, sent: Time },
    /// A client learns that its dial failed or its connection is gone.
    Disconnected { user: usize, conn: u64 },
    /// A server learns that a client's connection is gone.
    SessionDown { connection: u64 },
    /// The kernel signals to a client that its server's process is gone.
    ClientHint { user: usize, conn: u64 },
    /// A client's timer fires.
    Timer { user: usize },
    /// A client's journal write completes.
    JournalWritten { user: usize, life: u64, batch: u64 },
    /// A user performs an action.
    Act { user: usize, action: UserAction },
    /// A user performs a random action, as in the first edition.
    ActFirst { user: usize },
    /// A user sends a message to the first room.
    Send { user: usize },
    /// The injection with this index starts.
    Inject(usize),
    /// A fault starts, with its targets chosen only now, as in the first edition.
    LateInject(Fault),
    /// This injection crashes a server during a write.
    Tear { server: usize, run: u64, injection: usize },
    /// A fault ends or takes its next step.
    FaultStep(FaultStep),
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
                | Action::ReadDone { server, .. }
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
    pub(crate) fn run_until(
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
            self.run_to(next)?;
        }
        Ok(holds(self))
    }

    pub(crate) fn run_to(&mut self, end: Time) -> Result<(), Failure> {
        while let Some(entry) = self.queue.first_entry() {
            let (time, _) = *entry.key();
            if time > end {
                break;
            }

            let action = entry.remove();
            self.time = time;
            self.steps += 1;
            self.record_step(&action);
            self.step(action).map_err(|what| self.failure(what))?;
        }
        self.time = end;
        Ok(())
    }

    /// Adds an action to the trace hash, and prints it if narration is on.
    fn record_step(&mut self, action: &Action) {
        (self.time, std::mem::discriminant(action)).hash(&mut self.step_hasher);
        match action {
            Action::Frame { link, to, payload, .. } => {
                (link, to, payload).hash(&mut self.step_hasher)
            }
            Action::Item { connection, item, .. } => (connection, item).hash(&mut self.step_hasher),
            Action::Request { connection, request, .. } => {
                (connection, request).hash(&mut self.step_hasher)
            }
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
            Action::ReadDone { server, run, token, rows } => {
                if self.servers[server].run == run {
                    self.send_input(server, Input::ReadDone(token, rows));
                }
            }
            Action::Start { server } => self.start_server(server),
            Action::Frame { link, to, class, payload, cost, sent } => {
                return self.on_frame(link, to, class, payload, cost, sent);
            }
            Action::LinkUp { link, to } => self.on_link_up(link, to),
            Action::LinkDown { link, to } => self.on_link_down(link, to),
            Action::LinkHint { link, to } => self.notify_link(link, to, Input::Hint(LinkId(link))),
            Action::Redial => {
                self.redial();
                if self.is_current_edition() {
                    self.run_operator();
                    self.operate_roster();
                }
                self.move_files()?;
                return self.check_liveness();
            }
            Action::Dial { user, conn, server, sent } => {
                self.on_dial(user, conn, server, sent);
            }
            Action::Request { connection, request, sent } => {
                self.on_request(connection, request, sent)
            }
            Action::PacketAcked { user, conn } => return self.on_packet_acked(user, conn),
            Action::Item { connection, item, cost, sent } => {
                return self.on_item(connection, &item, cost, sent);
            }
            Action::Disconnected { user, conn } => {
                return self.on_disconnected(user, conn);
            }
            Action::SessionDown { connection } => self.on_session_down(connection),
            Action::ClientHint { user, conn } => return self.on_client_hint(user, conn),
            Action::Timer { user } => return self.on_timer(user),
            Action::JournalWritten { user, life, batch } => {
                return self.on_journal_written(user, life, batch);
            }
            Action::Act { user, action: user_action } => return self.act(user, &user_action),
            Action::ActFirst { user } => return self.act_first(user),
            Action::Send { user } => {
                return self.send_message(user, Target::Room(room_name(0)), Level::Replicated);
            }
            Action::Inject(nth) => self.on_injection(nth),
            Action::LateInject(fault) => self.on_late_injection(fault),
            Action::Tear { server, run, injection } => self.on_tear(server, run, injection),
            Action::FaultStep(relent) => return self.advance_fault(relent),
        }
        Ok(())
    }
}
