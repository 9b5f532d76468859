//! A bounded map of timestamped per-account values. It keeps only the most recent, because there
//! may be a million accounts.

use std::collections::{BTreeMap, BTreeSet};

use crate::types::id::AccountId;

/// The capacity. When it is reached, the oldest entry is evicted.
const ACCOUNTS_MAX: usize = 65_536;

/// A value per account, with a timestamp in Unix milliseconds.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct AccountCache<T> {
    of: BTreeMap<AccountId, (u64, T)>,
    /// The same accounts by time.
    times: BTreeSet<(u64, AccountId)>,
}

impl<T> Default for AccountCache<T> {
    fn default() -> Self {
        Self { of: BTreeMap::new(), times: BTreeSet::new() }
    }
}

impl<T> AccountCache<T> {
    /// Inserts or replaces an account's value.
    pub(crate) fn set(&mut self, account: AccountId, since_ms: u64, value: T) {
        self.forget(account);
        if self.of.len() >= ACCOUNTS_MAX
            && let Some((_, oldest)) = self.times.pop_first()
        {
            self.of.remove(&oldest);
        }
        self.times.insert((since_ms, account));
        self.of.insert(account, (since_ms, value));
    }

    pub(crate) fn forget(&mut self, account: AccountId) {
        if let Some((since_ms, _)) = self.of.remove(&account) {
            self.times.remove(&(since_ms, account));
        }
    }

    pub(crate) fn get(&self, account: AccountId) -> Option<(u64, &T)> {
        self.of.get(&account).map(|(since_ms, value)| (*since_ms, value))
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (AccountId, u64, &T)> {
        self.of.iter().map(|(account, (since_ms, value))| (*account, *since_ms, value))
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.of.len() <= ACCOUNTS_MAX, "accounts remembered over their bound");
        assert_eq!(self.of.len(), self.times.len(), "each has its time once");
    }
}

#[cfg(test)]
impl<T> AccountCache<T> {
    /// A cache with an orphaned timestamp, which violates an invariant.
    pub(crate) fn broken() -> Self {
        Self { times: BTreeSet::from([(1, AccountId::new(1))]), ..Self::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn oldest_entry_is_evicted() {
        let mut latest = AccountCache::default();
        let account = |n: usize| AccountId::new(n as u128);
        for n in 0..ACCOUNTS_MAX {
            latest.set(account(n), n as u64, ());
        }
        // The first is no longer the oldest.
        latest.set(account(0), 1 << 20, ());
        latest.set(account(ACCOUNTS_MAX), 1 << 20, ());
        latest.assert_invariants();
        let known = [0, 1, 2, ACCOUNTS_MAX].map(|n| latest.get(account(n)).map(|(at, ())| at));
        assert_eq!(known, [Some(1 << 20), None, Some(2), Some(1 << 20)]);
        latest.forget(account(2));
        latest.assert_invariants();
        assert_eq!(latest.get(account(2)), None);
    }

    #[test]
    #[should_panic(expected = "each has its time once")]
    fn orphaned_timestamp_violates_invariant() {
        AccountCache::<()>::broken().assert_invariants();
    }
}
