//! Remembers which timeline entries were delivered to the application, to recognise duplicates.
//!
//! An entry can arrive twice in two ways. After a failover, the new server replays every event that
//! the client's cursor does not cover. And a sender who fails over resends their message, which can
//! then become a second event with the same message ID. `rooms.rs` checks each entry against a
//! [`DeliveredSet`] before it delivers the entry.

use std::collections::VecDeque;

use crate::types::event::Kick;
use crate::types::id::{EventId, Log};
use crate::types::small_map::SmallMap;
use crate::types::vector::Vector;
use crate::wire::session::Line;

/// The maximum number of entries in a [`DeliveredSet`]. Beyond that, entries are forgotten even if
/// the cursor does not cover them, so their duplicates would be delivered. The limit is well above
/// the 10,000 entries that a server replays at most.
const SEEN_MAX: usize = 65_536;

/// What an entry has in common with its duplicates.
///
/// A message or a kick can be resent, so it is identified by its sender and its message ID. Any
/// other entry is identified by its origin and its sequence number. Account IDs and origins are
/// both random, so the two kinds don't collide.
#[derive(Clone, Copy, Debug)]
struct EntryIdentity {
    /// The sender's account, or the origin.
    source: u128,
    /// The message ID, or the sequence number.
    id: u128,
}

impl EntryIdentity {
    fn of(entry: &Line) -> Self {
        let event = &entry.event;
        if let Some(message) = entry.identity() {
            Self { source: message.account.bits(), id: message.mid.bits() }
        } else if event.kind == Kick::KIND {
            Self { source: event.actor.bits(), id: event.mid.bits() }
        } else {
            Self { source: entry.origin.bits(), id: event.seq.into() }
        }
    }
}

/// The entries that were recently delivered, usually in one room.
#[derive(Clone, Debug, Default)]
pub(super) struct DeliveredSet {
    /// The event and the identity of each entry, in the order of delivery.
    order: VecDeque<(EventId, EntryIdentity)>,
    /// The same identities, for lookup: the sorted IDs of each source. A source's IDs nearly always
    /// arrive in increasing order, so they are added at the back and removed at the front.
    sources: SmallMap<u128, VecDeque<u128>>,
}

impl DeliveredSet {
    /// Records an entry, and returns whether it is new. The set keeps at least the newest
    /// `remembered` entries.
    pub(super) fn insert(&mut self, entry: &Line, remembered: usize, cursor: &Vector) -> bool {
        let event = entry.event.id(Log::of(entry.origin));
        let identity = EntryIdentity::of(entry);
        let EntryIdentity { source, id } = identity;

        // A new greatest ID needs no search. `Err` is the position at which a missing ID belongs.
        let ids = self.sources.get_or_default(source);
        let is_greatest = ids.back().is_none_or(|last| *last < id);
        let found = if is_greatest { Err(ids.len()) } else { ids.binary_search(&id) };
        let Err(position) = found else { return false };

        ids.insert(position, id);
        self.order.push_back((event, identity));
        self.evict_oldest(remembered, cursor);
        true
    }

    /// Forgets the oldest entries until `remembered` are left. Stops early at an entry that the
    /// cursor does not cover, because a server may replay it, unless the set is over [`SEEN_MAX`].
    fn evict_oldest(&mut self, remembered: usize, cursor: &Vector) {
        while self.order.len() > remembered
            && let Some(&(event, EntryIdentity { source, id })) = self.order.front()
            && (cursor.covers(event) || self.order.len() > SEEN_MAX)
        {
            self.order.pop_front();

            let ids = self.sources.get_or_default(source);
            let found = if ids.front() == Some(&id) { Ok(0) } else { ids.binary_search(&id) };
            if let Ok(position) = found {
                ids.remove(position);
            }
            if ids.is_empty() {
                self.sources.remove(&source);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::types::event::{Body, Event, Leave, Msg};
    use crate::types::id::{AccountId, Mid, Origin, RoomId};
    use crate::types::rng::Rng;
    use crate::types::time::Hlc;

    fn timeline_entry(seq: u64) -> Line {
        timeline_entry_of(seq, &Body::from(Msg { nick: "ann".into(), text: "hi".into() }))
    }

    fn timeline_entry_of(seq: u64, body: &Body) -> Line {
        let event = Event {
            seq,
            hlc: Hlc::at_ms(seq),
            wall_ms: seq,
            room: RoomId::new(1),
            actor: AccountId::new(2),
            mid: Mid::new(seq.into()),
            kind: body.kind(),
            body: body.encode(),
        };
        Line { origin: Origin::new(1), event: Arc::new(event) }
    }

    /// A cursor that covers the entries up to `last_seq`.
    fn upto(last_seq: u64) -> Vector {
        [(Log::of(Origin::new(1)), last_seq)].into_iter().collect()
    }

    #[test]
    fn only_what_the_cursor_covers_is_forgotten() {
        let mut seen = DeliveredSet::default();
        for seq in 1..=10 {
            assert!(seen.insert(&timeline_entry(seq), 4, &upto(3)));
        }
        assert_eq!(seen.order.len(), 7, "entries 4 to 10 may be replayed after a failover");
        seen.insert(&timeline_entry(11), 4, &upto(11));
        assert_eq!(seen.order.len(), 4);
        assert!(!seen.insert(&timeline_entry(9), 4, &upto(11)), "still remembered");
    }

    #[test]
    fn memory_is_bounded_also_when_no_token_ever_comes() {
        let mut seen = DeliveredSet::default();
        let left = Body::Leave(Leave { nick: "ann".into() });
        let count = u64::try_from(SEEN_MAX).unwrap() + 100;
        for seq in (1..=count).step_by(2) {
            seen.insert(&timeline_entry(seq), 4, &Vector::new());
            seen.insert(&timeline_entry_of(seq + 1, &left), 4, &Vector::new());
        }
        assert_eq!(seen.order.len(), SEEN_MAX);
        assert_eq!(seen.sources.values().map(VecDeque::len).collect::<Vec<_>>(), [SEEN_MAX / 2; 2]);
    }

    #[test]
    fn longest_refetch_delivers_exactly_the_gap() {
        let mut seen = DeliveredSet::default();
        let gap = 20_000..30_000;
        let mut insert = |seq| seen.insert(&timeline_entry(seq), 4, &Vector::new());
        assert!((1..=50_000).filter(|seq| !gap.contains(seq)).all(&mut insert));
        assert!((1..=50_000).all(|seq| insert(seq) == gap.contains(&seq)));
    }

    #[test]
    fn ids_in_any_order_are_remembered_until_they_are_evicted() {
        let mut seen = DeliveredSet::default();
        // The sequence numbers that `seen` should contain: the last 16 that were new.
        let mut model = VecDeque::new();
        let mut rng = Rng::new(1);
        for _ in 0..2000 {
            let seq = 1 + rng.below(40);
            let is_new = !model.contains(&seq);
            assert_eq!(seen.insert(&timeline_entry(seq), 16, &upto(40)), is_new);
            model.extend(is_new.then_some(seq));
            model.drain(..model.len().saturating_sub(16));
        }
    }
}
