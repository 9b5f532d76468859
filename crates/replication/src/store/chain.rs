//! Computes and verifies a log's hash chain, one event after another from the first.
//!
//! An event's *chain value* is a hash of the event and of the previous chain value. A store keeps
//! it with each event, so recomputing it reveals a damaged or missing event. Scrubbing, repair,
//! backup and backup verification all use a [`ChainVerifier`] when they read whole logs.

use std::sync::Arc;

use chatty_protocol::types::event::{CHAIN_START, Event};
use chatty_protocol::types::id::Log;

use super::Entry;

/// A position in a log, with the hash chain up to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ChainVerifier {
    /// The sequence number of the next event.
    pub next: u64,
    /// The chain value of all events before `next`.
    pub chain: u64,
}

impl ChainVerifier {
    /// The position before a log's first event.
    pub const START: Self = Self { next: 1, chain: CHAIN_START };

    /// The position after `event`, or `None` if it is not the next one.
    fn after(self, event: &Event) -> Option<Self> {
        let is_next = event.seq == self.next;
        is_next.then(|| Self { next: self.next + 1, chain: event.chain(self.chain) })
    }

    /// Advances past `event`, and returns it with its computed chain value. If its sequence number
    /// is not the next one, returns `None` and does not advance.
    pub fn follow(&mut self, log: Log, event: Arc<Event>) -> Option<Entry> {
        *self = self.after(&event)?;
        Some(Entry { log, event, chain: self.chain })
    }

    /// Advances past `entry` and returns `true`, if it has the next sequence number and the correct
    /// chain value. Otherwise returns `false` and does not advance.
    pub fn verify(&mut self, entry: &Entry) -> bool {
        let Some(after) = self.after(&entry.event) else { return false };
        if after.chain != entry.chain {
            return false;
        }

        *self = after;
        true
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
        let mut writer = ChainVerifier::START;
        assert_eq!(writer.follow(log, event(2)), None);
        let entries = [1, 2].map(|seq| writer.follow(log, event(seq)).unwrap());
        let wrong_chain = Entry { chain: 5, ..entries[0].clone() };

        let mut verifier = ChainVerifier::START;
        let passed = [&entries[1], &wrong_chain, &entries[0], &entries[1]]
            .map(|entry| verifier.verify(entry));
        assert_eq!((passed, verifier), ([false, false, true, true], writer));
    }
}
