//! An in-memory filter that recognizes new messages without reading the database.
//!
//! To detect a resent message, the writer looks up the *identity* of each message: its ID, author
//! and room. Nearly every message is new, so nearly every lookup would find nothing.
//!
//! A message ID contains the time at which it was made. The filter remembers every identity that
//! was looked up and whose time is at or after a *cutoff*. At startup, the cutoff is just after the
//! newest ID on disk. So an identity from the cutoff on that the filter doesn't remember is not on
//! disk. Any other identity needs a lookup.
//!
//! To bound its memory, the filter has two *generations* of identities. When the young one is full,
//! it replaces the old one. The cutoff then moves past the identities that are forgotten.

use std::collections::HashSet;
use std::hash::{BuildHasher as _, RandomState};
use std::mem;

use chatty_core::event::Identity;

/// The most identities in a generation. Each takes 8 bytes, so both generations together take about
/// 2 MiB, including the spare capacity of their sets.
const GENERATION_IDS: usize = 65_536;

/// The identities that the writer has looked up recently, and may therefore have written.
pub(super) struct RecentIds {
    /// Randomly seeded, so that nobody can craft collisions.
    hasher: RandomState,
    /// The Unix millisecond from which the two generations include every identity on disk.
    cutoff_ms: u64,
    young: Generation,
    old: Generation,
}

/// A set of identities that are forgotten together.
#[derive(Default)]
struct Generation {
    /// The hashes of the identities. A collision only costs a lookup on disk.
    hashes: HashSet<u64>,
    /// The Unix millisecond of the newest message ID among them.
    newest_ms: u64,
}

impl RecentIds {
    /// Creates an empty filter. `newest_on_disk_ms` is the Unix millisecond of the newest message
    /// ID on disk.
    pub(super) fn new(newest_on_disk_ms: u64) -> Self {
        let cutoff_ms = newest_on_disk_ms.saturating_add(1);
        let young = Generation::default();
        let old = Generation::default();
        Self { hasher: RandomState::new(), cutoff_ms, young, old }
    }

    /// Records that an identity may be on disk from now on. Returns `true` if it is certainly new,
    /// and `false` if only a lookup can tell.
    pub(super) fn insert(&mut self, identity: &Identity) -> bool {
        let mid_ms = identity.mid.unix_ms();

        // The ID of a scheduled message has the time at which it is to be sent. That may be a year
        // ahead, and must not move the cutoff there.
        if mid_ms < self.cutoff_ms || identity.mid.is_scheduled() {
            return false;
        }

        // `newest_ms` is raised even if the hash is known. The hash may be that of another, older
        // identity, and when it is forgotten, the cutoff must move past this identity too.
        let hash = self.hasher.hash_one(identity);
        if self.old.hashes.contains(&hash) {
            self.old.newest_ms = self.old.newest_ms.max(mid_ms);
            return false;
        }
        self.young.newest_ms = self.young.newest_ms.max(mid_ms);

        let is_new = self.young.hashes.insert(hash);
        if is_new && self.young.hashes.len() >= GENERATION_IDS {
            self.forget_old_generation();
        }
        is_new
    }

    /// Makes the young generation the old one, and moves the cutoff past what is forgotten.
    fn forget_old_generation(&mut self) {
        let young = mem::take(&mut self.young);
        let forgotten = mem::replace(&mut self.old, young);
        self.cutoff_ms = self.cutoff_ms.max(forgotten.newest_ms.saturating_add(1));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_core::id::{AccountId, Mid, RoomId};

    fn message_at(ms: u64, random: u128) -> Identity {
        Identity { room: RoomId::new(1), account: AccountId::new(1), mid: Mid::at(ms, random) }
    }

    #[test]
    fn only_unseen_ids_newer_than_the_disk_are_new() {
        let mut recent = RecentIds::new(100);
        assert!(!recent.insert(&message_at(100, 1)), "an ID before the cutoff may be on disk");
        assert!(recent.insert(&message_at(101, 1)));
        assert!(!recent.insert(&message_at(101, 1)));
        assert!(recent.insert(&message_at(101, 2)));
    }

    #[test]
    fn seen_id_is_never_new_again() {
        let mut recent = RecentIds::new(0);
        let count = 3 * GENERATION_IDS as u64;
        for n in 1..=count {
            assert!(recent.insert(&message_at(n, 1)));
            assert!(
                recent.young.hashes.len() <= GENERATION_IDS
                    && recent.old.hashes.len() <= GENERATION_IDS
            );
        }
        for n in 1..=count {
            assert!(!recent.insert(&message_at(n, 1)), "message {n}");
        }
        assert!(recent.insert(&message_at(count + 1, 1)));
    }

    #[test]
    fn colliding_id_is_not_new_after_eviction() {
        let mut recent = RecentIds::new(0);
        let colliding = message_at(900, 1);
        let other_times = 2..2 + GENERATION_IDS as u64;
        // Some older message has the same hash.
        recent.old.hashes.insert(recent.hasher.hash_one(colliding));
        assert!(!recent.insert(&colliding), "an ID with a known hash needs a lookup");

        // Fill a generation with IDs that are all older than the colliding one.
        for ms in other_times {
            recent.insert(&message_at(ms.min(800), ms.into()));
        }
        assert!(
            recent.old.hashes.len() == GENERATION_IDS,
            "the generation with that hash is forgotten"
        );
        assert!(!recent.insert(&colliding));
    }
}
