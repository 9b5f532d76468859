//! An in-memory filter of recent message IDs. Nearly every incoming message is new, so this saves a
//! database lookup that would find nothing.

use std::collections::HashSet;
use std::hash::{BuildHasher as _, RandomState};
use std::mem;

use chatty_core::event::Identity;

/// Identities in each of the two halves: 8 bytes each, so 2 MiB in all with the room to grow.
const HALF: usize = 65_536;

/// The identities that were looked up recently. It covers all message IDs from `cutoff_ms` on, so
/// one that is absent is not on disk.
pub(super) struct RecentIds {
    /// Randomly seeded, so that nobody can craft collisions.
    hasher: RandomState,
    cutoff_ms: u64,
    young: Half,
    old: Half,
}

/// Hashes of identities. A collision only costs a disk lookup.
#[derive(Default)]
struct Half {
    hashes: HashSet<u64>,
    /// The newest of their message ids.
    upto_ms: u64,
}

impl RecentIds {
    /// Creates an empty filter for a disk whose message IDs go up to this unix millisecond.
    pub(super) fn after(upto_ms: u64) -> Self {
        let cutoff_ms = upto_ms.saturating_add(1);
        let young = Half::default();
        let old = Half::default();
        Self { hasher: RandomState::new(), cutoff_ms, young, old }
    }

    /// Whether the identity is certainly not on disk. Also records that it may be from now on.
    pub(super) fn is_new(&mut self, identity: &Identity) -> bool {
        let ms = identity.mid.unix_ms();
        // A scheduled ID may be a year ahead, and must not move the cutoff there.
        if ms < self.cutoff_ms || identity.mid.is_scheduled() {
            return false;
        }

        let hash = self.hasher.hash_one(identity);
        let in_old = self.old.hashes.contains(&hash);
        let half = if in_old { &mut self.old } else { &mut self.young };

        // Also on a collision: the identity is forgotten with this half, so the cutoff must cover
        // it.
        half.upto_ms = half.upto_ms.max(ms);
        if in_old || !half.hashes.insert(hash) {
            return false;
        }

        if self.young.hashes.len() >= HALF {
            let forgotten = mem::replace(&mut self.old, mem::take(&mut self.young));
            self.cutoff_ms = self.cutoff_ms.max(forgotten.upto_ms.saturating_add(1));
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_core::id::{AccountId, Mid, RoomId};

    fn of(ms: u64, n: u128) -> Identity {
        Identity { room: RoomId::new(1), account: AccountId::new(1), mid: Mid::at(ms, n) }
    }

    #[test]
    fn only_unseen_ids_newer_than_the_disk_are_new() {
        let mut newest = RecentIds::after(100);
        assert!(!newest.is_new(&of(100, 1)), "the disk may have it");
        assert!(newest.is_new(&of(101, 1)));
        assert!(!newest.is_new(&of(101, 1)));
        assert!(newest.is_new(&of(101, 2)));
    }

    #[test]
    fn seen_id_is_never_new_again() {
        let mut newest = RecentIds::after(0);
        let all = 3 * HALF as u64;
        for n in 1..=all {
            assert!(newest.is_new(&of(n, 1)));
            assert!(newest.young.hashes.len() <= HALF && newest.old.hashes.len() <= HALF);
        }
        for n in 1..=all {
            assert!(!newest.is_new(&of(n, 1)), "message {n}");
        }
        assert!(newest.is_new(&of(all + 1, 1)));
    }
    #[test]
    fn colliding_id_is_not_new_after_eviction() {
        let mut newest = RecentIds::after(0);
        let hidden = of(900, 1);
        let others = 2..2 + HALF as u64;
        // Some older message has the same hash.
        newest.old.hashes.insert(newest.hasher.hash_one(hidden));
        assert!(!newest.is_new(&hidden), "looked for, and written");
        for ms in others {
            newest.is_new(&of(ms.min(800), ms.into()));
        }
        assert!(newest.old.hashes.len() == HALF, "the half with that hash is forgotten");
        assert!(!newest.is_new(&hidden));
    }
}
