//! A Bloom filter of the message IDs that were evicted from the cache of recent IDs in `recent.rs`.
//!
//! A message that has waited in its sender's queue may be older than everything in that cache. To
//! tell whether it is a duplicate, the server would have to read the disk. This filter rules out
//! most such reads, and takes only two bytes for each ID.
//!
//! An "ID" here is a message's whole [`Identity`]: its room, its author and its `Mid`. The time of
//! an ID is the one with which its `Mid` begins. Each ID sets a few bits in one 64-bit word.
//!
//! Single IDs can't be removed from a Bloom filter, so this one has two halves. New IDs go into the
//! young half. When that is full, it replaces the old half, whose IDs are forgotten.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use crate::types::event::Identity;

/// How many IDs share a word, on average, in a full half. About one lookup in a hundred is then a
/// false positive.
const IDS_PER_WORD: usize = 4;
/// How many bits each ID sets in its word.
const BITS_PER_ID: u32 = 4;

/// The most recently evicted message IDs.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct EvictedIds {
    /// The size of each half, in words. If it is 0, the filter remembers nothing.
    words: usize,
    young: Half,
    old: Half,
}

/// One half of the filter, which is a Bloom filter by itself.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Half {
    /// The words. They are allocated only once the filter is in use.
    bits: Vec<u64>,
    /// How many IDs were added to this half.
    count: usize,
    /// The time of the newest ID in this half, in Unix milliseconds, or 0 if the half is empty.
    newest_ms: u64,
}

impl EvictedIds {
    /// Creates a filter that remembers at least the last `capacity` IDs.
    pub(super) fn new(capacity: usize) -> Self {
        Self { words: capacity / IDS_PER_WORD, young: Half::default(), old: Half::default() }
    }

    /// Adds an ID. If the young half fills up and so replaces the old one, returns the time of the
    /// newest ID that is thereby forgotten, or 0 if the old half was empty.
    pub(super) fn insert(&mut self, identity: &Identity) -> Option<u64> {
        let Some((word, mask)) = self.position(identity) else {
            // A filter without words forgets each ID at once.
            return Some(identity.mid.unix_ms());
        };

        // Allocate the words of any half that has none yet.
        self.old.bits.resize(self.words, 0);
        let young = &mut self.young;
        young.bits.resize(self.words, 0);
        young.bits[word] |= mask;
        young.count += 1;
        young.newest_ms = young.newest_ms.max(identity.mid.unix_ms());
        if young.count < self.words * IDS_PER_WORD {
            return None;
        }

        let full = std::mem::take(young);
        let forgotten = std::mem::replace(&mut self.old, full);
        Some(forgotten.newest_ms)
    }

    /// Whether the filter may hold an ID. `false` is certain, but `true` can be a false positive.
    pub(super) fn may_contain(&self, identity: &Identity) -> bool {
        let newest_ms = self.young.newest_ms.max(self.old.newest_ms);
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

        // The hash's low 32 bits choose the bits of the mask. Each choice uses six of them, which
        // give a number from 0 to 63.
        let mut mask = 0_u64;
        for nth in 0..BITS_PER_ID {
            let bit = (hash >> (6 * nth)) & 63;
            mask |= 1_u64 << bit;
        }

        // The high 32 bits choose the word.
        let word = ((hash >> 32) as usize).checked_rem(self.words)?;
        Some((word, mask))
    }
}

impl Half {
    /// Whether all bits of `mask` are set in the word with the index `word`.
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
        let identity = |ms: u64, random: u128| Identity {
            room: RoomId::new(1),
            account: AccountId::new(1),
            mid: Mid::at(ms, random),
        };
        let mut ids = EvictedIds::new(4000);
        let forgotten = (1..=11_000).filter_map(|ms| ids.insert(&identity(ms, 1))).max();
        assert_eq!(forgotten, Some(4000));
        assert!((4001..=11_000).all(|ms| ids.may_contain(&identity(ms, 1))));
        assert!((4001..=11_000).filter(|ms| ids.may_contain(&identity(*ms, 2))).count() < 140);
    }
}
