//! A Bloom filter of the message IDs that have left the cache. With two bytes for each, it spares a message that has waited in
//! its sender's queue the lookup on disk.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use crate::types::event::Identity;

/// Four IDs share a word of 64 bits, in which each sets four. About one lookup in a hundred is then needless.
const IDS_PER_WORD: usize = 4;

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
    /// Remembers at least this many.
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
        (young.count >= self.words * IDS_PER_WORD)
            .then(|| std::mem::replace(&mut self.old, std::mem::take(young)).upto_ms)
    }

    /// Whether it may have been added.
    pub(super) fn may_contain(&self, identity: &Identity) -> bool {
        identity.mid.unix_ms() <= self.young.upto_ms.max(self.old.upto_ms)
            && self.position(identity).is_some_and(|(word, mask)| {
                let has = |half: &Half| half.bits.get(word).is_some_and(|bits| bits & mask == mask);
                has(&self.young) || has(&self.old)
            })
    }

    fn position(&self, identity: &Identity) -> Option<(usize, u64)> {
        let mut hasher = DefaultHasher::new();
        identity.hash(&mut hasher);
        let hash = hasher.finish();
        let mask = (0..4).fold(0, |mask, nth| mask | (1 << ((hash >> (6 * nth)) & 63)));
        Some((((hash >> 32) as usize).checked_rem(self.words)?, mask))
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
