//! Deduplicates delivered timeline entries.

use std::collections::{BTreeSet, VecDeque};

use crate::types::id::{AccountId, EventId, Log, Mid};
use crate::types::vector::Vector;
use crate::wire::session::Line;

/// The maximum number of entries remembered, even if the cursor does not cover them. Beyond that,
/// duplicates are delivered. A server replays at most 10,000 entries before it asks for a refetch.
const SEEN_MAX: usize = 65_536;

/// Identifies a message independently of its position.
type MessageIdentity = (Mid, AccountId);

/// The entries delivered in one room. Messages are tracked by identity, other entries by event id.
#[derive(Clone, Debug, Default)]
pub(super) struct DeliveredSet {
    /// Newest last.
    order: VecDeque<(EventId, Option<MessageIdentity>)>,
    messages: BTreeSet<MessageIdentity>,
    others: BTreeSet<EventId>,
}

impl DeliveredSet {
    /// Records an entry and returns whether it is new. Entries beyond `remembered` are evicted if
    /// the cursor covers them, since no server sends those again.
    pub(super) fn insert(&mut self, line: &Line, remembered: usize, cursor: &Vector) -> bool {
        let event = line.event.id(Log::of(line.origin));
        let said = line.identity().map(|identity| (identity.mid, identity.account));
        let is_new = match said {
            Some(said) => self.messages.insert(said),
            None => self.others.insert(event),
        };
        if !is_new {
            return false;
        }
        self.order.push_back((event, said));
        while self.order.len() > remembered {
            let covered = self.order.front().is_some_and(|(event, _)| cursor.covers(*event));
            if !covered && self.order.len() <= SEEN_MAX {
                break;
            }
            match self.order.pop_front() {
                Some((_, Some(said))) => self.messages.remove(&said),
                Some((event, None)) => self.others.remove(&event),
                None => break,
            };
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::types::event::{Body, Event, Leave, Msg};
    use crate::types::id::{Origin, RoomId};
    use crate::types::time::Hlc;

    fn line(seq: u64) -> Line {
        line_of(seq, &Body::from(Msg { nick: "ann".into(), text: "hi".into() }))
    }

    fn line_of(seq: u64, body: &Body) -> Line {
        let event = Event {
            seq,
            hlc: Hlc::at_ms(seq),
            wall_ms: seq,
            room: RoomId::new(1),
            actor: AccountId::new(1),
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
            assert!(seen.insert(&line(seq), 4, &upto(3)));
        }
        assert_eq!(seen.order.len(), 7, "lines 4 to 10 may come again after a fail-over");
        seen.insert(&line(11), 4, &upto(11));
        assert_eq!(seen.order.len(), 4);
        assert!(!seen.insert(&line(9), 4, &upto(11)), "still remembered");
    }

    #[test]
    fn memory_is_bounded_also_when_no_token_ever_comes() {
        let mut seen = DeliveredSet::default();
        let left = Body::Leave(Leave { nick: "ann".into() });
        let lines = u64::try_from(SEEN_MAX).unwrap() + 100;
        for seq in (1..=lines).step_by(2) {
            seen.insert(&line(seq), 4, &Vector::new());
            seen.insert(&line_of(seq + 1, &left), 4, &Vector::new());
        }
        let held = [seen.order.len(), seen.messages.len(), seen.others.len()];
        assert_eq!(held, [SEEN_MAX, SEEN_MAX / 2, SEEN_MAX / 2]);
    }
}
