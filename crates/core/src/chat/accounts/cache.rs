//! A map from accounts to timestamped values, which has a fixed capacity.
//!
//! A server uses it for what it remembers about users only in memory, such as their away status or
//! their last address. There may be a million accounts, so a full cache evicts the entry with the
//! oldest timestamp. The caller supplies the timestamps, and reading an entry doesn't renew it.

use std::collections::{BTreeMap, BTreeSet};

use crate::types::id::AccountId;

/// The most entries in a cache.
const ACCOUNTS_MAX: usize = 65_536;

/// A value per account, with a timestamp in Unix milliseconds.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct AccountCache<T> {
    /// Each account's timestamp and value.
    entries: BTreeMap<AccountId, (u64, T)>,
    /// The timestamp and account of every entry, oldest first, to find the entry to evict.
    by_time: BTreeSet<(u64, AccountId)>,
}

impl<T> Default for AccountCache<T> {
    fn default() -> Self {
        Self { entries: BTreeMap::new(), by_time: BTreeSet::new() }
    }
}

impl<T> AccountCache<T> {
    /// Inserts or replaces an account's value, with the timestamp `since_ms`. If there is no space
    /// for it, the oldest entry is evicted.
    pub(crate) fn set(&mut self, account: AccountId, since_ms: u64, value: T) {
        self.forget(account);
        if self.entries.len() >= ACCOUNTS_MAX {
            self.evict_oldest();
        }

        self.by_time.insert((since_ms, account));
        self.entries.insert(account, (since_ms, value));
    }

    fn evict_oldest(&mut self) {
        if let Some((_, oldest)) = self.by_time.pop_first() {
            self.entries.remove(&oldest);
        }
    }

    /// Removes an account's entry, if it has one.
    pub(crate) fn forget(&mut self, account: AccountId) {
        if let Some((since_ms, _)) = self.entries.remove(&account) {
            self.by_time.remove(&(since_ms, account));
        }
    }

    /// An account's timestamp and value.
    pub(crate) fn get(&self, account: AccountId) -> Option<(u64, &T)> {
        self.entries.get(&account).map(|(since_ms, value)| (*since_ms, value))
    }

    /// Every account with its timestamp and value, in the order of the account IDs.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (AccountId, u64, &T)> {
        self.entries.iter().map(|(account, (since_ms, value))| (*account, *since_ms, value))
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.entries.len() <= ACCOUNTS_MAX, "accounts remembered over their bound");
        // Every entry has exactly one timestamp in `by_time`.
        assert_eq!(self.entries.len(), self.by_time.len(), "each has its time once");
    }
}

#[cfg(test)]
impl<T> AccountCache<T> {
    /// A cache with a timestamp that belongs to no entry, which violates an invariant.
    pub(crate) fn broken() -> Self {
        Self { by_time: BTreeSet::from([(1, AccountId::new(1))]), ..Self::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn oldest_entry_is_evicted() {
        const LATER_MS: u64 = 1 << 20;

        let mut cache = AccountCache::default();
        let account = |n: usize| AccountId::new(n as u128);
        for n in 0..ACCOUNTS_MAX {
            cache.set(account(n), n as u64, ());
        }

        // Account 0 is renewed, so the new entry evicts account 1.
        cache.set(account(0), LATER_MS, ());
        cache.set(account(ACCOUNTS_MAX), LATER_MS, ());
        cache.assert_invariants();
        let timestamps = [0, 1, 2, ACCOUNTS_MAX].map(|n| cache.get(account(n)).map(|(ms, ())| ms));
        assert_eq!(timestamps, [Some(LATER_MS), None, Some(2), Some(LATER_MS)]);

        cache.forget(account(2));
        cache.assert_invariants();
        assert_eq!(cache.get(account(2)), None);
    }

    #[test]
    #[should_panic(expected = "each has its time once")]
    fn orphaned_timestamp_violates_invariant() {
        AccountCache::<()>::broken().assert_invariants();
    }
}
