//! Deduplicates delivered timeline entries.

use std::collections::VecDeque;

use crate::types::event::Kick;
use crate::types::id::{EventId, Log};
use crate::types::small_map::SmallMap;
use crate::types::vector::Vector;
use crate::wire::session::Line;

/// The maximum number of entries remembered, even if the cursor does not cover them. Beyond that,
/// duplicates are delivered. A server replays at most 10,000 entries before it asks for a refetch.
const SEEN_MAX: usize = 65_536;

/// The entries delivered in one room. A message or a kick, which can both be resent, is identified by its sender
/// and its ID, and another entry by its origin and its number.
#[derive(Clone, Debug, Default)]
pub(super) struct DeliveredSet {
    /// Each entry, its source and its ID. Newest last.
    order: VecDeque<(EventId, u128, u128)>,
    /// The sorted IDs of each source. They nearly always increase, so only the ends change. Accounts
    /// and origins are both random, so they can share a map.
    sources: SmallMap<u128, VecDeque<u128>>,
}

impl DeliveredSet {
    /// Records an entry and returns whether it is new. Entries beyond `remembered` are evicted if
    /// the cursor covers them, since no server sends those again.
    pub(super) fn insert(&mut self, entry: &Line, remembered: usize, cursor: &Vector) -> bool {
        let event = entry.event.id(Log::of(entry.origin));
        let (source, id) = match entry.identity() {
            Some(identity) => (identity.account.bits(), identity.mid.bits()),
            None if entry.event.kind == Kick::KIND => {
                (entry.event.actor.bits(), entry.event.mid.bits())
            }
            None => (entry.origin.bits(), event.seq.into()),
        };
        let ids = self.sources.get_or_default(source);
        let found = if ids.back() < Some(&id) { Err(ids.len()) } else { ids.binary_search(&id) };
        let Err(at) = found else { return false };
        ids.insert(at, id);
        self.order.push_back((event, source, id));

        while self.order.len() > remembered
            && let Some(&(event, source, id)) = self.order.front()
            && (cursor.covers(event) || self.order.len() > SEEN_MAX)
        {
            self.order.pop_front();
            let ids = self.sources.get_or_default(source);
            let found = if ids.front() == Some(&id) { Ok(0) } else { ids.binary_search(&id) };
            if let Ok(at) = found {
                ids.remove(at);
            }
            if ids.is_empty() {
                self.sources.remove(&source);
            }
        }
        true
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

    fn upto(upto: u64) -> Vector {
        [(Log::of(Origin::new(1)), upto)].into_iter().collect()
    }

    #[test]
    fn only_what_the_cursor_covers_is_forgotten() {
        let mut seen = DeliveredSet::default();
        for seq in 1..=10 {
            assert!(seen.insert(&timeline_entry(seq), 4, &upto(3)));
        }
        assert_eq!(seen.order.len(), 7, "lines 4 to 10 may come again after a fail-over");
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
