//! Drives a client in the simulated world: delivers its inputs and performs its outputs.

use chatty_core::chat::features::Tell as _;
use chatty_core::chat::features::mine::Mine;
use chatty_core::client::{Ask, Command, Conn, Input, Output};
use chatty_core::session::{Code, Item, Mode, Request};

use crate::luck::Stream;
use crate::network::take_out;
use crate::server::addr_of;
use crate::strike::bites::Cause;
use crate::world::{Action, World};

/// How long a second device waits before checking again for the account, in microseconds.
const SECOND_WAITS: u64 = 50_000;

impl World {
    /// Gives a client an input or a timeout, and performs its outputs.
    pub(crate) fn drive(&mut self, p: usize, input: Option<Input>) -> Result<(), String> {
        if !self.people[p].running {
            return Ok(());
        }
        let now = self.time;
        match input {
            Some(input) => self.people[p].face.handle(now, input),
            None => self.people[p].face.handle_timeout(now),
        }
        self.obey(p)
    }

    /// Performs the outputs of a client and its front end.
    pub(super) fn obey(&mut self, p: usize) -> Result<(), String> {
        let now = self.time;
        while let Some(output) = self.people[p].face.poll_output() {
            let output = match output {
                chatty_view::Output::Net(output) => output,
                chatty_view::Output::Keep(bytes) => {
                    self.people[p].habits.keep(bytes);
                    continue;
                }
                // Simulated users look at the screen on their own schedule.
                chatty_view::Output::Changed | chatty_view::Output::Notify(_) => continue,
            };
            match output {
                Output::Dial(conn, addr) => {
                    let conn = self.people[p].world_conn(conn);
                    let server = (0..self.swarm.servers).find(|n| addr_of(*n) == addr);
                    let delay = self.client_delay(p);
                    match server {
                        Some(server) => {
                            let conn = conn.0;
                            self.people[p].dials.insert(conn);
                            let dial = Action::Dial { person: p, conn, server, sent: now };
                            self.later(delay, dial);
                        }
                        None => return Err(format!("person{p} dialled {addr:?}, which is nobody")),
                    }
                }
                Output::Request(conn, request) => {
                    if let Request::Send(send) = &request {
                        self.people[p].sends.insert(send.request, send.mid);
                    }
                    let conn = self.people[p].world_conn(conn);
                    if let Some(line) = self.line_of(p, conn) {
                        self.send_request(line, request);
                    }
                }
                Output::Hangup(conn) => {
                    let conn = self.people[p].world_conn(conn);
                    self.people[p].dials.remove(&conn.0);
                    if let Some(line) = self.line_of(p, conn) {
                        self.client_hung_up(line);
                    }
                }
                Output::Keep(batch, notes) => self.write_down(p, batch, notes),
                // A bare client requested no updates, and a view consumes them itself.
                Output::Tell(_) => {}
                Output::Emit(event) => {
                    self.people[p].journey.note(now, &event);
                    let told = self.people[p].on_event(event);
                    self.note_dids(p);
                    told?;
                }
            }
        }
        if let Some(at) = self.people[p].face.next_deadline() {
            let at = at.max(now + std::time::Duration::from_micros(1));
            if self.people[p].timer_at != Some(at) {
                self.people[p].timer_at = Some(at);
                self.at(at, Action::Timer { person: p });
            }
        }
        Ok(())
    }

    pub(crate) fn on_timer(&mut self, p: usize) -> Result<(), String> {
        if self.people[p].timer_at.is_some_and(|at| at != self.time) || !self.people[p].running {
            return Ok(()); // another deadline took its place
        }
        if !self.people[p].asked {
            if !self.takes_account(p) {
                self.later(SECOND_WAITS, Action::Timer { person: p });
                return Ok(());
            }
            self.people[p].asked = true;
            let rooms: Vec<String> = self.people[p].rooms.iter().cloned().collect();
            for room in rooms {
                let ticket = self.people[p].ticket();
                self.people[p].opens.insert(ticket, room.clone());
                let mode = if self.luck.of(Stream::Client(p)).one_in(2) {
                    Mode::Join
                } else {
                    Mode::Watch
                };
                let ask = Ask::Open { room: room.clone(), last: 0, mode };
                self.drive(p, Some(Input::Command(Command::Ask { ticket, ask })))?;
                if mode == Mode::Join {
                    self.begin_in(p, room)?;
                }
            }
        }
        self.people[p].timer_at = None;
        self.drive(p, None)
    }

    /// Gives a second device the first device's account. Returns whether the client can start.
    fn takes_account(&mut self, p: usize) -> bool {
        let Some(first) = self.people[p].device_of else { return true };
        let token = self.people[first].client().token().to_vec();
        if token.is_empty() {
            return false; // the first has none yet
        }
        let seed = self.luck.of(Stream::Client(p)).bits();
        let person = &mut self.people[p];
        person.device_of = None;
        // It keeps the account's existing name.
        (person.config.token, person.config.nick) = (token, None);
        person.show_face(seed);
        true
    }

    pub(crate) fn connected(&mut self, p: usize, conn: Conn) {
        // The handshake's answer has a delay like everything else. A separate timer would only add
        // an action, so the client is notified now.
        let _ = self.client_delay(p);
        let Some(conn) = self.people[p].own_conn(conn.0) else { return };
        let result = self.drive(p, Some(Input::Connected(conn)));
        debug_assert!(result.is_ok(), "a connection breaks no promise");
    }

    pub(crate) fn told(&mut self, p: usize, conn: Conn, item: Item) -> Result<(), String> {
        let Some(conn) = self.people[p].own_conn(conn.0) else { return Ok(()) };
        match &item {
            Item::Refused(refused) if refused.code == Code::Kicked => {
                self.people[p].on_put_out(refused.request);
            }
            Item::Fact(fact) if fact.number == Mine::NUMBER => {
                self.people[p].habits.is_followed = true;
            }
            _ => {}
        }
        self.drive(p, Some(Input::Item(conn, item)))
    }

    pub(crate) fn on_disconnected(&mut self, p: usize, conn: u64) -> Result<(), String> {
        if let Some(line) = self.line_of(p, Conn(conn))
            && let Some(line) = self.lines.get_mut(&line)
        {
            line.up_at_client = false;
        }
        match self.people[p].own_conn(conn) {
            Some(conn) => self.drive(p, Some(Input::Disconnected(conn, "gone".into()))),
            None => Ok(()),
        }
    }

    pub(crate) fn on_client_hint(&mut self, p: usize, conn: u64) -> Result<(), String> {
        match self.people[p].own_conn(conn) {
            Some(conn) => self.drive(p, Some(Input::Hint(conn))),
            None => Ok(()),
        }
    }

    pub(crate) fn cut_client(&mut self, p: usize, cause: Cause) {
        self.people[p].cut.push(cause);
    }

    pub(crate) fn uncut_client(&mut self, p: usize, cause: Cause) {
        take_out(&mut self.people[p].cut, cause);
        if !self.people[p].is_cut() {
            self.release_lines(p);
        }
    }
}
