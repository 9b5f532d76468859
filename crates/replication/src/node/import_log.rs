//! Writes import logs: logs of messages that keep their original times.
//!
//! Timestamps increase within a log, so old messages can't enter a server's own. Each import has a
//! log of its own instead, which is stored and replicated like any other. Its
//! [origin](Origin::is_import) tells all servers that its events are not news.
//!
//! The *window* is the newest [`IMPORT_WINDOW_BYTES`] of an import log. The linked servers must have everything before
//! the window before more is written.

use std::collections::VecDeque;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::Event;
use chatty_protocol::types::id::{AccountId, Log, Origin};
use chatty_protocol::types::time::Hlc;
use chatty_protocol::types::vector::Vector;

use super::Node;

/// How far an import may be ahead of the slowest linked server. New messages queue behind this many
/// bytes, on the links and on the disks.
pub const IMPORT_WINDOW_BYTES: usize = 64 * 1024;

/// The file of an imported message that may not be on disk yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct ReservedFile {
    /// The sequence number of the message.
    seq: u64,
    author: AccountId,
    bytes: u64,
}

/// The writer of an import log. A log has only one writer, so it ends when the writer is dropped.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ImportLog {
    log: Log,
    /// The timestamp of the last event.
    last: Hlc,
    /// The number of events before the window.
    before_window: u64,
    /// The size of each event in the window, oldest first.
    window: VecDeque<usize>,
    /// The sum of those sizes.
    window_bytes: usize,
    /// The files of messages that may not be on disk yet. The window bounds their number.
    files: Vec<ReservedFile>,
    /// Whether all servers were linked when the import began, and their events had arrived.
    #[doc(hidden)]
    pub began_with_all: bool,
}

impl ImportLog {
    /// Begins a new import log with a random origin.
    #[doc(hidden)]
    pub fn new(node: &mut Node) -> Self {
        Self {
            log: Log::of(Origin::of_import(node.rng.bits128())),
            last: Hlc::default(),
            before_window: 0,
            window: VecDeque::new(),
            window_bytes: 0,
            files: Vec::new(),
            began_with_all: node.hears_all() && node.broadcast.missing() == 0,
        }
    }

    /// The events written so far.
    pub fn written(&self) -> Vector {
        Vector::from_iter([(self.log, self.before_window + self.window.len() as u64)])
    }

    /// The events that all linked servers must have before more are written.
    #[doc(hidden)]
    pub fn due(&self) -> Vector {
        Vector::from_iter([(self.log, self.before_window)])
    }

    /// Whether an event with this timestamp can follow and still sort in its own millisecond.
    #[doc(hidden)]
    pub const fn accepts(&self, stamp: Hlc) -> bool {
        stamp.ms() >= self.last.ms()
    }

    /// Counts the last message's file towards the storage limits, until the message is on disk and counted there.
    #[doc(hidden)]
    pub fn reserve_file(&mut self, node: &Node, author: AccountId, bytes: u64) {
        let durable = node.broadcast.durable().upto(self.log);
        self.files.retain(|file| file.seq > durable);

        let seq = node.broadcast.held_of(self.log);
        self.files.push(ReservedFile { seq, author, bytes });
    }

    /// The size of the files whose messages are not on disk yet: those of one account, or with `None` those of all.
    #[doc(hidden)]
    pub fn reserved_bytes(&self, node: &Node, of: Option<AccountId>) -> u64 {
        let durable = node.broadcast.durable().upto(self.log);
        self.files
            .iter()
            .filter(|file| file.seq > durable && of.is_none_or(|account| account == file.author))
            .map(|file| file.bytes)
            .sum()
    }

    /// Appends an event. It gets the next number, and a later timestamp if its own is not the newest.
    #[doc(hidden)]
    pub fn append(&mut self, node: &mut Node, event: Event) {
        self.last = event.hlc.max(self.last.next());
        self.window.push_back(event.cost());
        self.window_bytes += event.cost();

        while self.window_bytes > IMPORT_WINDOW_BYTES
            && !bug!(ImportUnpaced)
            && let Some(bytes) = self.window.pop_front()
        {
            self.window_bytes -= bytes;
            self.before_window += 1;
        }

        let seq = node.broadcast.held_of(self.log) + 1;
        node.broadcast.append_to(self.log, Event { seq, hlc: self.last, ..event });
    }
}

impl Node {
    /// Whether every other server is linked, and has said which events it has.
    #[doc(hidden)]
    pub fn hears_all(&self) -> bool {
        self.members().others().all(|server| self.is_linked(&server.name))
            && self.relied_links().all(|(link, _)| self.broadcast.has_announced(*link))
    }
}
