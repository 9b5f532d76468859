//! Message IDs derived from an idempotency key, so that a retry on any server posts nothing new.
//!
//! An ID must hold a recent time. It gets the start of the current ten-minute period and a hash of
//! the key, so a retry must also look for its message under the IDs of the adjacent periods.

use chatty_core::id::{AccountId, Mid};

/// A key is remembered for at least this many milliseconds.
const PERIOD_MS: u64 = Mid::KEYED_PERIOD_MS;

/// A key that a sender repeats with every attempt to post one message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct IdempotencyKey(u128);

impl IdempotencyKey {
    pub(super) fn new(author: AccountId, key: &[u8]) -> Self {
        let hash =
            blake3::derive_key("chatty idempotency key", &[&author.to_bytes(), key].concat());
        Self(u128::from_be_bytes(hash.first_chunk().copied().unwrap_or_default()))
    }

    /// The ID for a message that is first posted now.
    pub(super) const fn mid(self, now_ms: u64) -> Mid {
        Mid::at(now_ms - now_ms % PERIOD_MS, self.0)
    }

    /// The IDs that an earlier attempt may have used: that of the previous period, this one, and the
    /// next, because another server's clock may be slightly ahead.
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
        for first in [5 * PERIOD_MS, 6 * PERIOD_MS - 1] {
            for retry in [first - 1000, first, first + PERIOD_MS] {
                assert!(key.candidates(retry).contains(&key.mid(first)), "{first}, {retry}");
            }
            assert!(!key.candidates(first + 2 * PERIOD_MS).contains(&key.mid(first)));
        }
    }

    #[test]
    fn ids_depend_on_author_and_key() {
        let mid = |author, key| IdempotencyKey::new(AccountId::new(author), key).mid(PERIOD_MS);
        assert!(mid(1, b"a") != mid(1, b"b") && mid(1, b"a") != mid(2, b"a"));
    }
}
