//! A Bloom filter of the message IDs that have left the cache of recent IDs.
//!
//! A message that has waited in its sender's queue may be older than the cache. To tell whether it
//! is a duplicate, the server would have to read the disk. This filter rules out most such reads,
//! and takes two bytes for each ID.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use crate::types::event::Identity;

/// How many IDs share a word of 64 bits. About one lookup in a hundred is then a false positive.
const IDS_PER_WORD: usize = 4;
/// How many bits each ID sets in its word.
const BITS_PER_ID: u32 = 4;

/// New IDs go into the young half. When that is full it replaces the old half, whose IDs are
/// forgotten.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct EvictedIds {
    /// The size of each half, in words.
    words: usize,
    young: Half,
    old: Half,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Half {
    /// Empty until the first ID.
    bits: Vec<u64>,
    count: usize,
    /// The time of its newest ID.
    upto_ms: u64,
}

impl EvictedIds {
    /// Creates a filter that remembers at least this many IDs.
    pub(super) fn new(ids: usize) -> Self {
        Self { words: ids / IDS_PER_WORD, young: Half::default(), old: Half::default() }
    }

    /// Adds an ID. If that forgets some, returns the time of the newest of them.
    pub(super) fn insert(&mut self, identity: &Identity) -> Option<u64> {
        let Some((word, mask)) = self.position(identity) else {
            return Some(identity.mid.unix_ms());
        };

        self.old.bits.resize(self.words, 0);
        let young = &mut self.young;
        young.bits.resize(self.words, 0);
        young.bits[word] |= mask;
        young.count += 1;
        young.upto_ms = young.upto_ms.max(identity.mid.unix_ms());
        if young.count < self.words * IDS_PER_WORD {
            return None;
        }

        let full = std::mem::take(young);
        let forgotten = std::mem::replace(&mut self.old, full);
        Some(forgotten.upto_ms)
    }

    /// Whether an ID may have been added.
    pub(super) fn may_contain(&self, identity: &Identity) -> bool {
        let newest_ms = self.young.upto_ms.max(self.old.upto_ms);
        if identity.mid.unix_ms() > newest_ms {
            return false;
        }

        let Some((word, mask)) = self.position(identity) else { return false };
        self.young.has_bits(word, mask) || self.old.has_bits(word, mask)
    }

    /// The index of an ID's word, and the mask of its bits. `None` if the filter has no words.
    fn position(&self, identity: &Identity) -> Option<(usize, u64)> {
        let mut hasher = DefaultHasher::new();
        identity.hash(&mut hasher);
        let hash = hasher.finish();

        // The hash's low half chooses the bits, six hash bits for each. Its high half chooses the
        // word.
        let mut mask = 0_u64;
        for nth in 0..BITS_PER_ID {
            let bit = (hash >> (6 * nth)) & 63;
            mask |= 1_u64 << bit;
        }
        let word = ((hash >> 32) as usize).checked_rem(self.words)?;
        Some((word, mask))
    }
}

impl Half {
    fn has_bits(&self, word: usize, mask: u64) -> bool {
        self.bits.get(word).is_some_and(|bits| bits & mask == mask)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::id::{AccountId, Mid, RoomId};

    #[test]
    fn an_id_is_found_until_it_is_reported_as_forgotten_and_few_others_are() {
        let of = |ms: u64, random: u128| Identity {
            room: RoomId::new(1),
            account: AccountId::new(1),
            mid: Mid::at(ms, random),
        };
        let mut ids = EvictedIds::new(4000);
        let forgotten = (1..=11_000).filter_map(|ms| ids.insert(&of(ms, 1))).max();
        assert_eq!(forgotten, Some(4000));
        assert!((4001..=11_000).all(|ms| ids.may_contain(&of(ms, 1))));
        assert!((4001..=11_000).filter(|ms| ids.may_contain(&of(*ms, 2))).count() < 140);
    }
}
