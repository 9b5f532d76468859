//! Version vectors, which describe a set of events, such as those that a server has on disk or that
//! a client has seen.
//!
//! Events are replicated in log order, without gaps, so one number per log is enough. A vector
//! *covers* that many events from the start of each log. For example, the vector `{a: 3, b: 1}`
//! covers events 1 to 3 of log `a`, event 1 of log `b`, and nothing of any other log. The number
//! for a log is called `upto`, because it is also the sequence number of the last covered event.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::types::id::{EventId, Log};

/// A version vector: for each log, the number of events that are covered. It never has an entry of
/// 0, so vectors that cover the same events are equal. Decoding drops such entries too.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
#[serde(from = "BTreeMap<Log, u64>")]
pub struct Vector(BTreeMap<Log, u64>);

impl From<BTreeMap<Log, u64>> for Vector {
    fn from(mut entries: BTreeMap<Log, u64>) -> Self {
        entries.retain(|_, upto| *upto > 0);
        Self(entries)
    }
}

impl Vector {
    /// Creates a vector that covers nothing.
    pub const fn new() -> Self {
        Self(BTreeMap::new())
    }

    /// How many events of `log` are covered.
    pub fn upto(&self, log: Log) -> u64 {
        self.0.get(&log).copied().unwrap_or(0)
    }

    /// Whether this vector covers the event.
    pub fn covers(&self, event: EventId) -> bool {
        event.seq <= self.upto(event.log)
    }

    /// Whether this vector covers every event that `other` covers.
    pub fn covers_all(&self, other: &Self) -> bool {
        other.0.iter().all(|(log, upto)| *upto <= self.upto(*log))
    }

    /// Makes this vector cover at least the first `upto` events of `log`. Returns whether the
    /// vector changed.
    pub fn raise(&mut self, log: Log, upto: u64) -> bool {
        if upto == 0 {
            return false; // An entry of 0 must not be created.
        }

        let covered = self.0.entry(log).or_default();
        let has_grown = upto > *covered;
        *covered = upto.max(*covered);
        has_grown
    }

    /// Extends this vector to cover the events of `other` too. The result is the least upper bound
    /// of the two.
    pub fn join(&mut self, other: &Self) {
        for (log, upto) in &other.0 {
            self.raise(*log, *upto);
        }
    }

    /// The logs in ascending order, each with the number of its covered events.
    pub fn iter(&self) -> impl Iterator<Item = (Log, u64)> + '_ {
        self.0.iter().map(|(log, upto)| (*log, *upto))
    }

    /// A copy of this vector without the import logs, which hold history imported from another
    /// chat.
    #[must_use]
    pub fn without_imports(&self) -> Self {
        self.iter().filter(|(log, _)| !log.origin.is_import()).collect()
    }

    /// The number of logs of which any events are covered.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether this vector covers no events.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The number of events that this vector covers and `other` does not.
    pub fn ahead_of(&self, other: &Self) -> u64 {
        let lead_per_log = self.0.iter().map(|(log, upto)| upto.saturating_sub(other.upto(*log)));
        lead_per_log.fold(0, u64::saturating_add)
    }
}

/// Collects pairs of a log and its `upto`. If a log occurs more than once, the highest number wins.
impl FromIterator<(Log, u64)> for Vector {
    fn from_iter<I: IntoIterator<Item = (Log, u64)>>(entries: I) -> Self {
        let mut vector = Self::new();
        for (log, upto) in entries {
            vector.raise(log, upto);
        }
        vector
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::id::Origin;
    use proptest::prelude::*;

    fn vector() -> impl Strategy<Value = Vector> {
        prop::collection::vec((0u128..6, 0u64..9), 0..8).prop_map(|entries| {
            entries.into_iter().map(|(origin, upto)| (Log::of(Origin::new(origin)), upto)).collect()
        })
    }

    fn joined(mut a: Vector, b: &Vector) -> Vector {
        a.join(b);
        a
    }

    proptest! {
        #[test]
        fn join_is_the_least_upper_bound(a in vector(), b in vector(), c in vector()) {
            let ab = joined(a.clone(), &b);
            prop_assert!(ab.covers_all(&a) && ab.covers_all(&b));
            prop_assert_eq!(&ab, &joined(b.clone(), &a));
            prop_assert_eq!(joined(ab.clone(), &c), joined(a.clone(), &joined(b.clone(), &c)));
            prop_assert_eq!(&joined(ab.clone(), &ab), &ab);
            if c.covers_all(&a) && c.covers_all(&b) {
                prop_assert!(c.covers_all(&ab));
            }
        }

        #[test]
        fn ahead_of_is_zero_exactly_when_covered(a in vector(), b in vector()) {
            prop_assert_eq!(a.ahead_of(&b) == 0, b.covers_all(&a));
        }

        #[test]
        fn entries_that_cover_nothing_do_not_survive_the_wire(a in vector(), origin in 0u128..9) {
            let mut padded = a.clone();
            padded.0.entry(Log::of(Origin::new(origin))).or_insert(0);
            let bytes = postcard::to_allocvec(&padded).unwrap();
            prop_assert_eq!(postcard::from_bytes::<Vector>(&bytes).unwrap(), a);
        }

        #[test]
        fn vector_lists_exactly_what_it_covers(a in vector(), seq in 0u64..12) {
            prop_assert_eq!(a.len(), a.iter().count());
            prop_assert_eq!(a.is_empty(), a.iter().next().is_none());
            for (log, upto) in a.iter() {
                prop_assert!(upto > 0);
                prop_assert_eq!(a.covers(EventId { log, seq }), seq <= upto);
            }
        }

        #[test]
        fn a_vector_survives_the_wire(a in vector()) {
            let bytes = postcard::to_allocvec(&a).unwrap();
            prop_assert_eq!(postcard::from_bytes::<Vector>(&bytes).unwrap(), a);
        }
    }
}
