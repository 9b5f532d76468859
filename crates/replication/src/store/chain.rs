//! Reads a log from its first event and verifies each against the hash chain.
//!
//! Everything that reads whole logs uses this: scrubbing, repair, backup and backup verification.

use std::sync::Arc;

use chatty_protocol::types::event::{CHAIN_START, Event};
use chatty_protocol::types::id::Log;

use super::Entry;

/// A position in a log, with the hash chain up to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ChainVerifier {
    /// The number of the next event.
    pub next: u64,
    /// The chain before it.
    pub chain: u64,
}

impl ChainVerifier {
    /// Before the first event.
    pub const START: Self = Self { next: 1, chain: CHAIN_START };

    /// The position after `event`, or `None` if it is not the next one.
    fn after(self, event: &Event) -> Option<Self> {
        let is_next = event.seq == self.next;
        is_next.then(|| Self { next: self.next + 1, chain: event.chain(self.chain) })
    }

    /// Advances past the next event and returns it with its chain value. Returns `None` for any
    /// other event.
    pub fn follow(&mut self, log: Log, event: Arc<Event>) -> Option<Entry> {
        *self = self.after(&event)?;
        Some(Entry { log, event, chain: self.chain })
    }

    /// Advances past the next entry if its number and chain value are correct, and returns whether
    /// they are.
    pub fn verify(&mut self, entry: &Entry) -> bool {
        let after = self.after(&entry.event).filter(|after| after.chain == entry.chain);
        *self = after.unwrap_or(*self);
        after.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_protocol::types::id::{AccountId, Mid, Origin, RoomId};
    use chatty_protocol::types::time::Hlc;

    fn event(seq: u64) -> Arc<Event> {
        Arc::new(Event {
            seq,
            hlc: Hlc::from_bits(seq),
            wall_ms: 0,
            room: RoomId::new(1),
            actor: AccountId::new(2),
            mid: Mid::new(3),
            kind: 77,
            body: Vec::new(),
        })
    }

    #[test]
    fn verifier_accepts_only_intact_entries_in_order() {
        let log = Log::of(Origin::new(9));
        let mut written = ChainVerifier::START;
        assert_eq!(written.follow(log, event(2)), None);
        let entries = [1, 2].map(|seq| written.follow(log, event(seq)).unwrap());
        let other = Entry { chain: 5, ..entries[0].clone() };

        let mut walk = ChainVerifier::START;
        let passed =
            [&entries[1], &other, &entries[0], &entries[1]].map(|entry| walk.verify(entry));
        assert_eq!((passed, walk), ([false, false, true, true], written));
    }
}
