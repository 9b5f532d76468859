//! Simulated client connections. Traffic is delayed with jitter, held while the client is cut off,
//! and lost when the connection ends.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use chatty_core::client::Conn;
use chatty_core::id::SessionId;
use chatty_core::io::Input;
use chatty_core::session::{Item, Request};
use chatty_core::time::Time;

use crate::faults::Fault;
use crate::luck::Stream;
use crate::strike::bites::Place;
use crate::world::{Action, World};

/// A client's connection. Its number is the server's session ID.
#[derive(Clone, Debug)]
pub(crate) struct Line {
    pub(crate) person: usize,
    pub(crate) conn: Conn,
    pub(crate) server: usize,
    pub(crate) run: u64,
    pub(crate) up_at_server: bool,
    pub(crate) up_at_client: bool,
    last_request: Time,
    last_item: Time,
    held_items: VecDeque<(Arc<Item>, usize, Time)>,
    held_requests: VecDeque<(Request, Time)>,
}

impl World {
    /// The one-way delay between a client and a server.
    pub(crate) fn client_delay(&mut self, person: usize) -> u64 {
        let (least, jitter) = self.swarm.delay_micros;
        least + self.luck.of(Stream::Client(person)).below(jitter)
    }

    /// Records that the faults that cut this client off have delayed something.
    fn bite_by_client_cut(&mut self, person: usize) {
        for cause in self.people[person].cut.clone() {
            self.bite_by(cause);
        }
    }

    /// Whether a client's connection belongs to another server, as the original's connections do
    /// for a clone.
    pub(crate) fn is_of_another(&self, line: u64, server: usize) -> bool {
        self.lines.get(&line).is_some_and(|line| line.server != server)
    }

    /// Handles a client's connection attempt.
    pub(crate) fn on_dial(&mut self, person: usize, conn: u64, server: usize, sent: Time) {
        if self.is_many() && !self.people[person].dials.contains(&conn) {
            return; // given up
        }
        let place = server;
        let server = self.answers_at(person, server);
        if self.people[person].is_cut() {
            self.bite_by_client_cut(person);
            return self.dial_again(person, conn, place, sent); // nothing answers
        }
        let target = &self.servers[server];
        if target.is_paused(self.time) {
            self.bite(Fault::Pause, Place::Server(server));
            return self.dial_again(person, conn, place, sent);
        }
        if !target.is_alive() {
            if self.luck.of(Stream::Client(person)).one_in(2) {
                let delay = self.client_delay(person);
                return self.later(delay, Action::Disconnected { person, conn });
            }
            return self.dial_again(person, conn, place, sent);
        }
        self.people[person].dials.remove(&conn);
        if target.expired.is_some() {
            self.bite_by_certificate(server);
            let delay = 2 * self.client_delay(person);
            return self.later(delay, Action::Disconnected { person, conn });
        }
        let run = target.run;
        let id = self.next_id();
        let line = Line {
            person,
            conn: Conn(conn),
            server,
            run,
            up_at_server: true,
            up_at_client: true,
            last_request: self.time,
            last_item: self.time,
            held_items: VecDeque::new(),
            held_requests: VecDeque::new(),
        };
        self.lines.insert(id, line);
        self.give(server, Input::SessionUp(SessionId(id)));
        self.connected(person, Conn(conn));
    }

    /// Retransmits an unanswered handshake as QUIC does: after one second, then after two more, and
    /// so on, until the client gives up.
    fn dial_again(&mut self, person: usize, conn: u64, server: usize, sent: Time) {
        if self.is_many() && self.people[person].dials.contains(&conn) {
            let next = self.time + self.time.since(sent) + Duration::from_secs(1);
            self.at(next, Action::Dial { person, conn, server, sent });
        }
    }

    /// The server that answers at this address: the original, or a running copy.
    fn answers_at(&mut self, person: usize, server: usize) -> usize {
        let copy = (self.swarm.servers..self.servers.len())
            .find(|n| self.servers[*n].place == server && self.servers[*n].is_alive());
        match copy {
            Some(copy) if self.luck.of(Stream::Client(person)).one_in(2) => copy,
            _ => server,
        }
    }

    pub(crate) fn line_of(&self, person: usize, conn: Conn) -> Option<u64> {
        let mut lines = self.lines.iter().rev();
        lines.find(|(_, line)| line.person == person && line.conn == conn).map(|(id, _)| *id)
    }

    pub(crate) fn send_request(&mut self, id: u64, request: Request) {
        let person = self.lines.get(&id).map_or(0, |line| line.person);
        let delay = self.client_delay(person);
        let sent = self.time;
        let Some(line) = self.lines.get_mut(&id) else { return };
        line.last_request = line.last_request.max(sent + Duration::from_micros(delay));
        let at = line.last_request;
        self.at(at, Action::Request { line: id, request, sent });
    }

    pub(crate) fn on_request(&mut self, id: u64, request: Request, sent: Time) {
        let Some(line) = self.lines.get_mut(&id) else { return };
        if self.people[line.person].is_cut() || !line.held_requests.is_empty() {
            line.held_requests.push_back((request, sent));
            let person = line.person;
            return self.bite_by_client_cut(person);
        }
        let (person, server) = (line.person, line.server);
        self.tape_request(person, server, sent, &request);
        self.session_input(id, |session| Input::Request(session, request));
    }

    pub(crate) fn send_item(&mut self, id: u64, item: &Arc<Item>, cost: usize) {
        let person = self.lines.get(&id).map_or(0, |line| line.person);
        let delay = self.client_delay(person);
        let time = self.time;
        let Some(line) = self.lines.get_mut(&id) else { return };
        let reader = &mut self.people[person];
        if line.up_at_client
            && matches!(**item, Item::Sent(_))
            && let Some(strike) = reader.loses_answer.take()
        {
            let conn = line.conn.0;
            self.later(0, Action::Disconnected { person, conn });
            self.later(0, Action::SessionDown { line: id });
            self.struck(strike);
            return;
        }
        let takes = if reader.slow.1 > time { reader.slow.0 } else { 0 };
        line.last_item = line.last_item.max(time + Duration::from_micros(delay));
        line.last_item = line.last_item + Duration::from_micros(takes);
        let at = line.last_item;
        self.at(at, Action::Item { line: id, item: item.clone(), cost, sent: time });
        if takes > 0 {
            self.bite(Fault::SlowClient, Place::Client(person));
        }
    }

    pub(crate) fn on_item(
        &mut self,
        id: u64,
        item: &Arc<Item>,
        cost: usize,
        sent: Time,
    ) -> Result<(), String> {
        let Some(line) = self.lines.get_mut(&id) else { return Ok(()) };
        if self.people[line.person].is_cut() || !line.held_items.is_empty() {
            line.held_items.push_back((item.clone(), cost, sent));
            let person = line.person;
            self.bite_by_client_cut(person);
            return Ok(());
        }
        let (person, conn, up) = (line.person, line.conn, line.up_at_client);
        let server = line.server;
        self.tape_item(person, server, sent, item);
        self.session_input(id, |session| Input::Drained(session, cost));
        if up { self.told(person, conn, (**item).clone()) } else { Ok(()) }
    }

    /// Closes a session from the server's side, after its queued items.
    pub(crate) fn close_line(&mut self, id: u64) {
        let Some(line) = self.lines.get_mut(&id) else { return };
        line.up_at_server = false;
        let (person, conn, at) = (line.person, line.conn.0, line.last_item);
        self.at(at.max(self.time), Action::Disconnected { person, conn });
        self.give_down(id);
    }

    fn give_down(&mut self, id: u64) {
        let Some(line) = self.lines.get(&id) else { return };
        let (server, run) = (line.server, line.run);
        if self.servers[server].run == run {
            self.give(server, Input::SessionDown(SessionId(id)));
        }
    }

    /// Handles a client dropping its connection. The server is notified, or notices after the idle
    /// timeout.
    pub(crate) fn client_hung_up(&mut self, id: u64) {
        let Some(line) = self.lines.get_mut(&id) else { return };
        line.up_at_client = false;
        let person = line.person;
        let cut = self.people[person].is_cut();
        let delay = if cut { 10_000_000 } else { self.client_delay(person) };
        self.later(delay, Action::SessionDown { line: id });
    }

    pub(crate) fn on_session_down(&mut self, id: u64) {
        let Some(line) = self.lines.get_mut(&id) else { return };
        if std::mem::replace(&mut line.up_at_server, false) {
            self.give_down(id);
        }
        self.lines.remove(&id);
    }

    /// Delivers everything that was held, in order, once a client is reachable again.
    pub(crate) fn release_lines(&mut self, person: usize) {
        let ids: Vec<u64> =
            self.lines.iter().filter(|(_, l)| l.person == person).map(|(id, _)| *id).collect();
        for id in ids {
            let Some(line) = self.lines.get_mut(&id) else { continue };
            let items = std::mem::take(&mut line.held_items);
            let requests = std::mem::take(&mut line.held_requests);
            for (item, cost, sent) in items {
                self.at(self.time, Action::Item { line: id, item, cost, sent });
            }
            for (request, sent) in requests {
                self.at(self.time, Action::Request { line: id, request, sent });
            }
        }
    }

    fn session_input(&mut self, line: u64, input: impl FnOnce(SessionId) -> Input) {
        let Some(held) = self.lines.get(&line) else { return };
        let (server, run, up) = (held.server, held.run, held.up_at_server);
        if up && self.servers[server].run == run {
            self.give(server, input(SessionId(line)));
        }
    }
}
