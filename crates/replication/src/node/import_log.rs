//! Writes import logs, which hold the messages that are imported from another chat.
//!
//! Imported messages keep their original times. Timestamps increase within a log, so such old
//! messages can't enter a server's own log. Each import has a log of its own instead, which is
//! stored and replicated like any other. Its [origin](Origin::is_import) tells all servers not to
//! deliver its events as new messages.
//!
//! An import must not crowd out live messages. The *window* is the newest [`IMPORT_WINDOW_BYTES`]
//! of its log, and only those events may still be in transit. Before each batch, the importer in
//! the core waits until the linked servers have all earlier events ([`ImportLog::due`]).
//!
//! A message's file counts towards the storage limits only once the message is on disk. Until then,
//! the [`ImportLog`] keeps a *reservation* of the file's size, which the importer adds when it
//! checks those limits.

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

/// The reservation for one imported message's file.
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
    last_stamp: Hlc,
    /// The number of events before the window.
    events_before_window: u64,
    /// The size in bytes of each event in the window, oldest first.
    window_sizes: VecDeque<usize>,
    /// The sum of those sizes.
    window_bytes: usize,
    /// The files of messages that may not be on disk yet. The window bounds their number.
    reserved_files: Vec<ReservedFile>,
    /// Whether all servers were linked when the import began, and their events had arrived. If not,
    /// a message may have been deleted on another server without the importer knowing.
    #[doc(hidden)]
    pub began_with_all: bool,
}

impl ImportLog {
    /// Begins a new import log with a random origin.
    #[doc(hidden)]
    pub fn new(node: &mut Node) -> Self {
        let has_all_peer_events = node.broadcast.missing() == 0;
        Self {
            log: Log::of(Origin::of_import(node.rng.bits128())),
            last_stamp: Hlc::default(),
            events_before_window: 0,
            window_sizes: VecDeque::new(),
            window_bytes: 0,
            reserved_files: Vec::new(),
            began_with_all: node.hears_all() && has_all_peer_events,
        }
    }

    /// The events written so far.
    pub fn written(&self) -> Vector {
        Vector::from_iter([(self.log, self.events_before_window + self.window_sizes.len() as u64)])
    }

    /// The events before the window. The linked servers must have them before more are written.
    #[doc(hidden)]
    pub fn due(&self) -> Vector {
        Vector::from_iter([(self.log, self.events_before_window)])
    }

    /// Whether an event with this timestamp can be appended and keep its time. That is so unless it
    /// is from an earlier millisecond than the last event. Within one millisecond, [`Self::append`]
    /// only raises the timestamp's counter.
    #[doc(hidden)]
    pub const fn accepts(&self, stamp: Hlc) -> bool {
        stamp.ms() >= self.last_stamp.ms()
    }

    /// Reserves the size of the file that belongs to the message just appended. Also drops the
    /// reservations of messages that have reached the disk.
    #[doc(hidden)]
    pub fn reserve_file(&mut self, node: &Node, author: AccountId, bytes: u64) {
        let durable_seq = node.broadcast.durable().upto(self.log);
        self.reserved_files.retain(|file| file.seq > durable_seq);

        let last_seq = node.broadcast.held_of(self.log);
        self.reserved_files.push(ReservedFile { seq: last_seq, author, bytes });
    }

    /// The size of the files whose messages are not on disk yet: those of one author, or with
    /// `None` those of all.
    #[doc(hidden)]
    pub fn reserved_bytes(&self, node: &Node, author: Option<AccountId>) -> u64 {
        let durable_seq = node.broadcast.durable().upto(self.log);
        self.reserved_files
            .iter()
            .filter(|file| file.seq > durable_seq)
            .filter(|file| author.is_none_or(|author| author == file.author))
            .map(|file| file.bytes)
            .sum()
    }

    /// Appends an event. It gets the next sequence number. It keeps its timestamp if that is later
    /// than the last event's, and otherwise gets the next possible one.
    #[doc(hidden)]
    pub fn append(&mut self, node: &mut Node, event: Event) {
        self.last_stamp = event.hlc.max(self.last_stamp.next());

        let event_bytes = event.cost();
        self.window_sizes.push_back(event_bytes);
        self.window_bytes += event_bytes;

        // Move the oldest events out of the window until the rest fit.
        while self.window_bytes > IMPORT_WINDOW_BYTES && !bug!(ImportUnpaced) {
            let Some(oldest_bytes) = self.window_sizes.pop_front() else { break };
            self.window_bytes -= oldest_bytes;
            self.events_before_window += 1;
        }

        let seq = node.broadcast.held_of(self.log) + 1;
        node.broadcast.append_to(self.log, Event { seq, hlc: self.last_stamp, ..event });
    }
}

impl Node {
    /// Whether every other server is linked, and has announced which events it has. The
    /// announcement is not required of servers at other sites that have no vote.
    #[doc(hidden)]
    pub fn hears_all(&self) -> bool {
        self.members().others().all(|server| self.is_linked(&server.name))
            && self.relied_links().all(|(link, _)| self.broadcast.has_announced(*link))
    }
}
