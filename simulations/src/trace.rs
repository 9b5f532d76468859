//! The trace that the HTML report shows. It is only collected when a report is requested.

use chatty_core::session::{Item, Request};
use chatty_core::time::Time;

use crate::environment::server_links::Payload;
use crate::history::ClientOp;
use crate::world::World;

/// The maximum number of arrows in a report. The earliest are dropped, to keep it readable.
const ARROWS_MAX: usize = 60_000;

/// Everything that the report draws.
#[derive(Debug, Default)]
pub struct RunTrace {
    /// The messages between participants.
    pub arrows: Vec<Arrow>,
    /// The number of arrows that were dropped.
    pub left_out: usize,
    /// The events at a single participant.
    pub marks: Vec<Mark>,
}

/// A server or a client in the trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Participant {
    /// A server, or a copy of one.
    Server(usize),
    /// A client.
    Client(usize),
}

/// A message from one participant to another.
#[derive(Debug)]
pub struct Arrow {
    /// The sender.
    pub from: Participant,
    /// The receiver.
    pub to: Participant,
    /// When it was sent.
    pub sent: Time,
    /// When it arrived.
    pub arrived: Time,
    /// Its kind.
    pub kind: String,
    /// Its full debug output.
    pub what: String,
}

/// An event at a single participant.
#[derive(Debug)]
pub struct Mark {
    /// The participant.
    pub who: Participant,
    /// Its time.
    pub at: Time,
    /// Its description.
    pub what: String,
}

/// The first word of the debug output: the name of the variant.
fn kind(text: &str) -> String {
    text.chars().take_while(char::is_ascii_alphanumeric).collect()
}

impl World {
    fn trace_arrow(
        &mut self,
        from: Participant,
        to: Participant,
        sent: Time,
        what: impl FnOnce() -> String,
    ) {
        let arrived = self.time;
        let Some(tape) = &mut self.trace else { return };
        if tape.arrows.len() >= ARROWS_MAX {
            tape.arrows.drain(..ARROWS_MAX / 4);
            tape.left_out += ARROWS_MAX / 4;
        }
        let what = what();
        tape.arrows.push(Arrow { from, to, sent, arrived, kind: kind(&what), what });
    }

    fn trace_mark(&mut self, who: Participant, what: impl FnOnce() -> String) {
        let at = self.time;
        if let Some(tape) = &mut self.trace {
            tape.marks.push(Mark { who, at, what: what() });
        }
    }

    pub(crate) fn trace_payload(&mut self, from: usize, to: usize, sent: Time, payload: &Payload) {
        let what = || match payload {
            Payload::Frame(frame) => format!("{frame:?}"),
            Payload::Unknown(kind, body, _) => format!("Unknown({kind}, {body:?})"),
        };
        self.trace_arrow(Participant::Server(from), Participant::Server(to), sent, what);
    }

    pub(crate) fn trace_request(
        &mut self,
        user: usize,
        server: usize,
        sent: Time,
        request: &Request,
    ) {
        let what = || format!("{request:?}");
        self.trace_arrow(Participant::Client(user), Participant::Server(server), sent, what);
    }

    pub(crate) fn trace_item(&mut self, user: usize, server: usize, sent: Time, item: &Item) {
        let what = || format!("{item:?}");
        self.trace_arrow(Participant::Server(server), Participant::Client(user), sent, what);
    }

    pub(crate) fn trace_client_op(&mut self, user: usize, op: &ClientOp) {
        if self.trace.is_some() {
            let description = self.history.describe(op);
            self.trace_mark(Participant::Client(user), || description);
        }
    }

    pub(crate) fn trace_server(&mut self, n: usize, what: &str) {
        self.trace_mark(Participant::Server(n), || what.to_string());
    }
}
