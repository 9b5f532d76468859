//! Derives message IDs from an idempotency key, so that a retry on any server posts nothing new.
//! The HTTP API and webhooks use this when a sender repeats the same key with every attempt.
//!
//! A message ID (`Mid`) consists of a time, which must be recent, and of bits that are normally
//! random. A derived ID has the start of the current ten-minute period and a hash of the key. So
//! attempts at 12:03 and 12:08 get the same ID. An attempt at 12:11 gets a different one, which is
//! why a retry also looks for its message under the IDs of the adjacent periods.

use chatty_core::id::{AccountId, Mid};

/// The length of a period. A retry is recognized for at least this long after the first attempt.
const PERIOD_MS: u64 = Mid::KEYED_PERIOD_MS;

/// The hash of a message's author and of the key that they send with every attempt to post it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct IdempotencyKey(u128);

impl IdempotencyKey {
    pub(super) fn new(author: AccountId, key: &[u8]) -> Self {
        // This is a BLAKE3 hash whose first argument separates it from hashes for other purposes.
        let hash =
            blake3::derive_key("chatty idempotency key", &[&author.to_bytes(), key].concat());
        Self(u128::from_be_bytes(hash.first_chunk().copied().unwrap_or_default()))
    }

    /// The ID for a message that is first posted now.
    pub(super) const fn mid(self, now_ms: u64) -> Mid {
        let period_start_ms = now_ms - now_ms % PERIOD_MS;
        Mid::at(period_start_ms, self.0)
    }

    /// The IDs that an earlier attempt may have used: those of the previous, the current and the
    /// next period. The next is included because another server's clock may be slightly ahead.
    pub(super) const fn candidates(self, now_ms: u64) -> [Mid; 3] {
        [self.mid(now_ms.saturating_sub(PERIOD_MS)), self.mid(now_ms), self.mid(now_ms + PERIOD_MS)]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_finds_the_first_attempt_across_a_period_boundary() {
        let key = IdempotencyKey::new(AccountId::new(1), b"deploy-7");
        for first_ms in [5 * PERIOD_MS, 6 * PERIOD_MS - 1] {
            for retry_ms in [first_ms - 1000, first_ms, first_ms + PERIOD_MS] {
                assert!(
                    key.candidates(retry_ms).contains(&key.mid(first_ms)),
                    "{first_ms}, {retry_ms}"
                );
            }
            assert!(!key.candidates(first_ms + 2 * PERIOD_MS).contains(&key.mid(first_ms)));
        }
    }

    #[test]
    fn ids_depend_on_author_and_key() {
        let mid = |author, key| IdempotencyKey::new(AccountId::new(author), key).mid(PERIOD_MS);
        assert!(mid(1, b"a") != mid(1, b"b") && mid(1, b"a") != mid(2, b"a"));
    }
}
