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

use crate::environment::randomness::RandomStream;
use crate::faults::Fault;
use crate::injection::effects::FaultSite;
use crate::injection::older_protocol::{translate_item, translate_request};
use crate::world::{Action, World};

/// A client's connection. Its number is the server's session ID.
#[derive(Clone, Debug)]
pub(crate) struct ClientConnection {
    pub(crate) user: usize,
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

/// A client waits eight response times for a silent server. Beyond this, that takes up most of the
/// time that a failover is promised in.
const SLOW_ROUND_TRIP: Duration = Duration::from_millis(500);

impl World {
    /// The one-way delay between a client and a server.
    pub(crate) fn client_delay(&mut self, user: usize) -> u64 {
        let (least, jitter) = self.swarm.delay_micros;
        least + self.randomness.of(RandomStream::Client(user)).below(jitter)
    }

    /// Records that the faults that cut this client off have delayed something.
    fn record_client_cut_effect(&mut self, user: usize) {
        for cause in self.users[user].cut.clone() {
            self.record_effect_of(cause);
        }
    }

    /// Whether a client's connection belongs to another server, as the original's connections do
    /// for a clone.
    pub(crate) fn is_of_another(&self, connection: u64, server: usize) -> bool {
        self.connections.get(&connection).is_some_and(|connection| connection.server != server)
    }

    /// Handles a client's connection attempt.
    pub(crate) fn on_dial(&mut self, user: usize, conn: u64, server: usize, sent: Time) {
        if self.is_current_edition() && !self.users[user].dials.contains(&conn) {
            return; // given up
        }

        let index = server;
        let server = self.responder_at(user, server);
        if self.users[user].is_cut() {
            self.record_client_cut_effect(user);
            return self.dial_again(user, conn, index, sent); // nothing answers
        }

        if self.users[user].only_server.is_some_and(|only| only != server) {
            return self.later(0, Action::Disconnected { user, conn });
        }

        let target = &self.servers[server];
        if target.is_paused(self.time) {
            self.record_effect(Fault::Pause, FaultSite::Server(server));
            return self.dial_again(user, conn, index, sent);
        }

        if !target.is_alive() {
            if self.randomness.of(RandomStream::Client(user)).one_in(2) {
                let delay = self.client_delay(user);
                return self.later(delay, Action::Disconnected { user, conn });
            }
            return self.dial_again(user, conn, index, sent);
        }

        self.users[user].dials.remove(&conn);
        if target.expired.is_some() {
            self.record_certificate_effect(server);
            let delay = 2 * self.client_delay(user);
            return self.later(delay, Action::Disconnected { user, conn });
        }

        let run = target.run;
        let id = self.next_id();
        let connection = ClientConnection {
            user,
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

        self.connections.insert(id, connection);
        self.send_input(server, Input::SessionUp(SessionId(id)));
        self.connected(user, Conn(conn));
    }

    /// Retransmits an unanswered handshake as QUIC does: after one second, then after two more, and
    /// so on, until the client gives up.
    fn dial_again(&mut self, user: usize, conn: u64, server: usize, sent: Time) {
        if self.is_current_edition() && self.users[user].dials.contains(&conn) {
            let next = self.time + self.time.since(sent) + Duration::from_secs(1);
            self.at(next, Action::Dial { user, conn, server, sent });
        }
    }

    /// The server that answers at this address: the original, or a running copy.
    fn responder_at(&mut self, user: usize, server: usize) -> usize {
        let copy = (self.swarm.servers..self.servers.len())
            .find(|n| self.servers[*n].index == server && self.servers[*n].is_alive());
        match copy {
            Some(copy) if self.randomness.of(RandomStream::Client(user)).one_in(2) => copy,
            _ => server,
        }
    }

    pub(crate) fn connection_of(&self, user: usize, conn: Conn) -> Option<u64> {
        let mut connections = self.connections.iter().rev();
        connections
            .find(|(_, connection)| connection.user == user && connection.conn == conn)
            .map(|(id, _)| *id)
    }

    pub(crate) fn send_request(&mut self, id: u64, request: Request) {
        let user = self.connections.get(&id).map_or(0, |connection| connection.user);
        let delay = self.client_delay(user);
        let sent = self.time;
        let Some(connection) = self.connections.get_mut(&id) else { return };
        connection.last_request = connection.last_request.max(sent + Duration::from_micros(delay));
        let at = connection.last_request;
        self.at(at, Action::Request { connection: id, request, sent });
    }

    pub(crate) fn on_request(&mut self, id: u64, request: Request, sent: Time) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        if self.users[connection.user].is_cut() || !connection.held_requests.is_empty() {
            connection.held_requests.push_back((request, sent));
            let user = connection.user;
            return self.record_client_cut_effect(user);
        }

        let user = connection.user;
        let server = connection.server;
        self.trace_request(user, server, sent, &request);
        let is_older = self.servers[server].has_older_protocol;
        let request = if is_older { translate_request(request) } else { request };
        self.session_input(id, |session| Input::Request(session, request));
        self.acknowledge_packet(id);
    }

    /// A pong waits behind the answer to a message, and so for the disk. The transport still
    /// acknowledges packets, which keeps a client at a server whose disk is stalled. Elsewhere the pong
    /// follows soon, so this event is left out.
    fn acknowledge_packet(&mut self, id: u64) {
        let Some(connection) = self.connections.get(&id) else { return };
        let server = &self.servers[connection.server];
        let is_listening = connection.up_at_server && !server.is_paused(self.time);
        if is_listening && server.disk_stall(self.time).is_some() {
            let acked = Action::PacketAcked { user: connection.user, conn: connection.conn.0 };
            let delay = self.client_delay(connection.user);
            self.later(delay, acked);
        }
    }

    pub(crate) fn send_item(&mut self, id: u64, item: &Arc<Item>, cost: usize) {
        let user = self.connections.get(&id).map_or(0, |connection| connection.user);
        let delay = self.client_delay(user);
        let time = self.time;
        let Some(connection) = self.connections.get_mut(&id) else { return };

        let reader = &mut self.users[user];
        if connection.up_at_client
            && matches!(**item, Item::Sent(_))
            && let Some(injection) = reader.loses_answer.take()
        {
            let conn = connection.conn.0;
            self.later(0, Action::Disconnected { user, conn });
            self.later(0, Action::SessionDown { connection: id });
            self.record_injected(injection);
            return;
        }

        let takes = if reader.slow.1 > time { reader.slow.0 } else { 0 };
        connection.last_item = connection.last_item.max(time + Duration::from_micros(delay));
        connection.last_item = connection.last_item + Duration::from_micros(takes);
        let at = connection.last_item;
        if matches!(**item, Item::Welcome(_) | Item::Pong(_)) {
            reader.has_slow_round_trip = takes > 0 && at.since(time) > SLOW_ROUND_TRIP;
        }
        self.at(at, Action::Item { connection: id, item: item.clone(), cost, sent: time });
        if takes > 0 {
            self.record_effect(Fault::SlowClient, FaultSite::Client(user));
        }
    }

    pub(crate) fn on_item(
        &mut self,
        id: u64,
        item: &Arc<Item>,
        cost: usize,
        sent: Time,
    ) -> Result<(), String> {
        let Some(connection) = self.connections.get_mut(&id) else { return Ok(()) };
        if self.users[connection.user].is_cut() || !connection.held_items.is_empty() {
            connection.held_items.push_back((item.clone(), cost, sent));
            let user = connection.user;
            self.record_client_cut_effect(user);
            return Ok(());
        }
        let user = connection.user;
        let conn = connection.conn;
        let up = connection.up_at_client;
        let server = connection.server;
        self.trace_item(user, server, sent, item);
        self.session_input(id, |session| Input::Drained(session, cost));
        if !up {
            return Ok(());
        }

        let is_older = self.servers[server].has_older_protocol;
        let item = if is_older { translate_item(item) } else { (**item).clone() };
        self.deliver_item(user, conn, item)
    }

    /// Closes a session from the server's side, after its queued items.
    pub(crate) fn close_connection(&mut self, id: u64) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        connection.up_at_server = false;
        let user = connection.user;
        let conn = connection.conn.0;
        let at = connection.last_item;
        self.at(at.max(self.time), Action::Disconnected { user, conn });
        self.deliver_session_down(id);
    }

    fn deliver_session_down(&mut self, id: u64) {
        let Some(connection) = self.connections.get(&id) else { return };
        let server = connection.server;
        let run = connection.run;
        if self.servers[server].run == run {
            self.send_input(server, Input::SessionDown(SessionId(id)));
        }
    }

    /// Handles a client dropping its connection. The server is notified, or notices after the idle
    /// timeout.
    pub(crate) fn client_hung_up(&mut self, id: u64) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        connection.up_at_client = false;
        let user = connection.user;
        let cut = self.users[user].is_cut();
        let delay = if cut { 10_000_000 } else { self.client_delay(user) };
        self.later(delay, Action::SessionDown { connection: id });
    }

    pub(crate) fn on_session_down(&mut self, id: u64) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        if std::mem::replace(&mut connection.up_at_server, false) {
            self.deliver_session_down(id);
        }
        self.connections.remove(&id);
    }

    /// Delivers everything that was held, in order, once a client is reachable again.
    pub(crate) fn release_connections(&mut self, user: usize) {
        let ids: Vec<u64> =
            self.connections.iter().filter(|(_, l)| l.user == user).map(|(id, _)| *id).collect();
        for id in ids {
            let Some(connection) = self.connections.get_mut(&id) else { continue };
            let items = std::mem::take(&mut connection.held_items);
            let requests = std::mem::take(&mut connection.held_requests);
            for (item, cost, sent) in items {
                self.at(self.time, Action::Item { connection: id, item, cost, sent });
            }
            for (request, sent) in requests {
                self.at(self.time, Action::Request { connection: id, request, sent });
            }
        }
    }

    fn session_input(&mut self, connection: u64, input: impl FnOnce(SessionId) -> Input) {
        let Some(held) = self.connections.get(&connection) else { return };
        let server = held.server;
        let run = held.run;
        let up = held.up_at_server;
        if up && self.servers[server].run == run {
            self.send_input(server, input(SessionId(connection)));
        }
    }
}
