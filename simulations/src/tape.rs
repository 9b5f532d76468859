//! The trace that the HTML report shows. It is only collected when a report is requested.

use chatty_core::session::{Item, Request};
use chatty_core::time::Time;

use crate::history::Did;
use crate::network::Said;
use crate::world::World;

/// The maximum number of arrows in a report. The earliest are dropped, to keep it readable.
const ARROWS_MAX: usize = 60_000;

/// Everything that the report draws.
#[derive(Debug, Default)]
pub struct Tape {
    /// The messages between participants.
    pub arrows: Vec<Arrow>,
    /// The number of arrows that were dropped.
    pub left_out: usize,
    /// The events at a single participant.
    pub marks: Vec<Mark>,
}

/// A server or a client in the trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Who {
    /// A server, or a copy of one.
    Server(usize),
    /// A client.
    Client(usize),
}

/// A message from one participant to another.
#[derive(Debug)]
pub struct Arrow {
    /// The sender.
    pub from: Who,
    /// The receiver.
    pub to: Who,
    /// When it was sent.
    pub sent: Time,
    /// When it arrived.
    pub came: Time,
    /// Its kind.
    pub kind: String,
    /// Its full debug output.
    pub what: String,
}

/// An event at a single participant.
#[derive(Debug)]
pub struct Mark {
    /// The participant.
    pub who: Who,
    /// Its time.
    pub at: Time,
    /// Its description.
    pub what: String,
}

/// The first word of the debug output: the name of the variant.
fn kind(words: &str) -> String {
    words.chars().take_while(char::is_ascii_alphanumeric).collect()
}

impl World {
    fn tape_arrow(&mut self, from: Who, to: Who, sent: Time, what: impl FnOnce() -> String) {
        let came = self.time;
        let Some(tape) = &mut self.tape else { return };
        if tape.arrows.len() >= ARROWS_MAX {
            tape.arrows.drain(..ARROWS_MAX / 4);
            tape.left_out += ARROWS_MAX / 4;
        }
        let what = what();
        tape.arrows.push(Arrow { from, to, sent, came, kind: kind(&what), what });
    }

    fn tape_mark(&mut self, who: Who, what: impl FnOnce() -> String) {
        let at = self.time;
        if let Some(tape) = &mut self.tape {
            tape.marks.push(Mark { who, at, what: what() });
        }
    }

    pub(crate) fn tape_said(&mut self, from: usize, to: usize, sent: Time, said: &Said) {
        let what = || match said {
            Said::Frame(frame) => format!("{frame:?}"),
            Said::Unknown(kind, body, _) => format!("Unknown({kind}, {body:?})"),
        };
        self.tape_arrow(Who::Server(from), Who::Server(to), sent, what);
    }

    pub(crate) fn tape_request(
        &mut self,
        person: usize,
        server: usize,
        sent: Time,
        request: &Request,
    ) {
        let what = || format!("{request:?}");
        self.tape_arrow(Who::Client(person), Who::Server(server), sent, what);
    }

    pub(crate) fn tape_item(&mut self, person: usize, server: usize, sent: Time, item: &Item) {
        let what = || format!("{item:?}");
        self.tape_arrow(Who::Server(server), Who::Client(person), sent, what);
    }

    pub(crate) fn tape_did(&mut self, person: usize, did: &Did) {
        if self.tape.is_some() {
            let words = self.history.words(did);
            self.tape_mark(Who::Client(person), || words);
        }
    }

    pub(crate) fn tape_server(&mut self, n: usize, what: &str) {
        self.tape_mark(Who::Server(n), || what.to_string());
    }
}
