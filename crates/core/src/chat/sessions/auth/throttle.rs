//! Throttles password guessing.
//!
//! The first limit is per address and account: ten attempts, then ten a minute. It slows nobody at
//! another address. An attacker with many addresses or many target accounts meets a second limit on
//! the total failures per account and per address. That one exempts recent logins from the same
//! address ([`crate::chat::lately`]), so that a stranger cannot lock a user out.
//!
//! A user may share an address with an attacker, as in a school. Both are told to wait, and the one
//! who retries constantly would take every attempt that becomes available. One attempt is therefore
//! reserved for clients that waited and return with the same password.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use crate::chat::sessions::auth::login_cache::PasswordProof;
use crate::chat::sessions::request::rate_limit::TokenBucket;
use crate::types::id::AccountId;
use crate::types::time::Time;
use crate::types::token::AddressHash;

/// The tokens that an attempt takes from each bucket.
const ATTEMPT_COST: u64 = 6;
/// The bucket per address and account. It refills in a minute, and holds one extra attempt for
/// clients that waited.
const PAIR_BUCKET: TokenBucket = TokenBucket::with_burst(1, 66);
/// The bucket per account, or per address: a burst of a hundred failures, then a hundred a minute.
const AGGREGATE_BUCKET: TokenBucket = TokenBucket::with_burst(10, 600);
/// A client that returns after this long counts as having waited. By then an attempt is available.
const WAITED: Duration = Duration::from_secs(6);
/// The maximum number of waiting attempts remembered: over two minutes' worth at 100 a second.
const WAITING_MAX: usize = 16_384;
/// The maximum number of buckets of each kind. Every failure costs a slow hash, so there are never
/// this many that are not full.
const BUCKETS_MAX: usize = 65_536;

/// The rate limits on password attempts.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct LoginThrottle {
    pairs: Buckets<(AccountId, AddressHash)>,
    accounts: Buckets<AccountId>,
    addresses: Buckets<AddressHash>,
    /// The attempts that were told to wait, and since when.
    waiting: BTreeMap<Waiting, Time>,
    /// The same attempts in order, possibly including some that have returned.
    order: VecDeque<Waiting>,
}

type Waiting = (AccountId, AddressHash, PasswordProof);
type Buckets<K> = BTreeMap<K, TokenBucket>;

/// Whether an account recently logged in from an address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Familiar {
    Yes,
    No,
}

impl LoginThrottle {
    /// Charges for a password attempt. Its proof, if any, identifies it when it is retried.
    ///
    /// # Errors
    /// The number of milliseconds to wait.
    pub(crate) fn attempt(
        &mut self,
        now: Time,
        account: AccountId,
        from: AddressHash,
        password: Option<PasswordProof>,
        familiar: Familiar,
    ) -> Result<(), u32> {
        if familiar == Familiar::No {
            // Only check that they are not exhausted.
            bucket(&mut self.accounts, now, account, AGGREGATE_BUCKET).check(now, 0)?;
            bucket(&mut self.addresses, now, from, AGGREGATE_BUCKET).check(now, 0)?;
        }

        let waiting = password.map(|password| (account, from, password));
        let since = waiting.and_then(|waiting| self.waiting.get(&waiting).copied());
        let has_waited = since.is_some_and(|since| now.since(since) >= WAITED);
        let left = if has_waited { ATTEMPT_COST } else { 2 * ATTEMPT_COST };
        let pair = bucket(&mut self.pairs, now, (account, from), PAIR_BUCKET);
        if let Err(ms) = pair.check(now, left) {
            if let Some(waiting) = waiting.filter(|_| since.is_none()) {
                self.record_waiting(now, waiting);
            }
            return Err(ms);
        }

        pair.force_take(now, ATTEMPT_COST);
        if let Some(waiting) = waiting {
            self.waiting.remove(&waiting);
        }
        Ok(())
    }

    fn record_waiting(&mut self, now: Time, waiting: Waiting) {
        self.waiting.insert(waiting, now);
        self.order.push_back(waiting);
        if self.order.len() > WAITING_MAX
            && let Some(first) = self.order.pop_front()
        {
            self.waiting.remove(&first);
        }
    }

    /// Records a wrong password.
    pub(crate) fn record_failure(&mut self, now: Time, account: AccountId, from: AddressHash) {
        bucket(&mut self.accounts, now, account, AGGREGATE_BUCKET).force_take(now, ATTEMPT_COST);
        bucket(&mut self.addresses, now, from, AGGREGATE_BUCKET).force_take(now, ATTEMPT_COST);
    }

    /// Records a correct password, which forgives earlier failures as typos.
    pub(crate) fn record_success(&mut self, account: AccountId, from: AddressHash) {
        self.pairs.remove(&(account, from));
    }

    /// Refunds an attempt that the server was too busy to check.
    pub(crate) fn refund_attempt(&mut self, account: AccountId, from: AddressHash) {
        if let Some(bucket) = self.pairs.get_mut(&(account, from)) {
            bucket.refund(ATTEMPT_COST);
        }
    }

    pub(crate) fn assert_invariants(&self) {
        let largest = self.pairs.len().max(self.accounts.len()).max(self.addresses.len());
        assert!(largest <= BUCKETS_MAX, "buckets of wrong passwords over their bound");
        let waiting = self.waiting.len().max(self.order.len());
        assert!(waiting <= WAITING_MAX, "passwords that wait over their bound");
    }
}

fn bucket<K: Ord + Copy>(
    all: &mut Buckets<K>,
    now: Time,
    key: K,
    new: TokenBucket,
) -> &mut TokenBucket {
    if all.len() >= BUCKETS_MAX && !all.contains_key(&key) {
        all.retain(|_, bucket| !bucket.is_full(now));
        if all.len() >= BUCKETS_MAX {
            all.pop_first();
        }
    }
    all.entry(key).or_insert(new)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::id::Mid;
    use crate::types::secret::Secret;
    use crate::types::token::TokenKey;

    const ANN: AccountId = AccountId::new(1);

    fn at(address: u16) -> AddressHash {
        let [high, low] = address.to_be_bytes();
        TokenKey::new([1; 32]).address([10, 0, high, low].into())
    }

    const fn ms(ms: u64) -> Time {
        Time::from_micros(ms * 1000)
    }

    /// Guesses a hundred times a second for this long, and returns how many guesses were checked.
    fn guess(throttle: &mut LoginThrottle, from: AddressHash, seconds: u64) -> usize {
        let mut looked_at = 0;
        for now in (0..seconds * 100).map(|nth| ms(nth * 10)) {
            if throttle.attempt(now, ANN, from, None, Familiar::No).is_ok() {
                throttle.record_failure(now, ANN, from);
                looked_at += 1;
            }
        }
        looked_at
    }

    #[test]
    fn guessing_is_throttled_only_at_its_address() {
        let mut throttle = LoginThrottle::default();
        let looked_at = guess(&mut throttle, at(1), 600);
        assert!((100..=120).contains(&looked_at), "{looked_at} in ten minutes");
        let now = ms(600_000);
        assert_eq!(throttle.attempt(now, ANN, at(2), None, Familiar::No), Ok(()));
        let wait = throttle.attempt(now, ANN, at(1), None, Familiar::Yes).unwrap_err();
        assert!(wait <= 60_000, "{wait} ms");
        assert_eq!(throttle.attempt(now, AccountId::new(2), at(1), None, Familiar::No), Ok(()));
    }

    fn proof(password: u64) -> PasswordProof {
        let password = Secret::new(password.to_string());
        PasswordProof::of(&TokenKey::new([1; 32]), ANN, Mid::default(), &password)
    }

    #[test]
    fn user_sharing_attackers_address_gets_in_within_a_minute() {
        let mut throttle = LoginThrottle::default();
        let mut arrival_ms = 30_000;
        for now in (0..9_000).map(|nth| nth * 10) {
            let _ = throttle.attempt(ms(now), ANN, at(1), Some(proof(now)), Familiar::Yes);
            if now < arrival_ms {
                continue;
            }
            match throttle.attempt(ms(now), ANN, at(1), Some(proof(1)), Familiar::Yes) {
                Ok(()) => return,
                Err(wait) => arrival_ms = now + u64::from(wait),
            }
        }
        panic!("the user is throttled while another client guesses");
    }

    #[test]
    fn distributed_guessing_spares_recent_logins() {
        let mut throttle = LoginThrottle::default();
        for address in 1..=100 {
            guess(&mut throttle, at(address), 1);
        }
        assert!(throttle.attempt(ms(500), ANN, at(101), None, Familiar::No).is_err());
        assert_eq!(throttle.attempt(ms(500), ANN, at(101), None, Familiar::Yes), Ok(()));
        throttle.assert_invariants();
    }

    #[test]
    fn correct_password_resets_failures() {
        let mut throttle = LoginThrottle::default();
        while throttle.attempt(ms(0), ANN, at(1), None, Familiar::Yes).is_ok() {}
        throttle.record_success(ANN, at(1));
        assert_eq!(throttle.attempt(ms(0), ANN, at(1), None, Familiar::Yes), Ok(()));
    }

    #[test]
    fn client_that_waited_always_finds_an_attempt() {
        let tries = |throttle: &mut LoginThrottle, now: u64, password: Option<PasswordProof>| {
            throttle.attempt(ms(now), ANN, at(1), password, Familiar::Yes)
        };
        let password = Some(proof(1));
        for arrival_ms in (6_000..30_000).step_by(500) {
            let mut throttle = LoginThrottle::default();
            while tries(&mut throttle, 0, None).is_ok() {}
            assert!(tries(&mut throttle, 0, password).is_err());
            // The attacker keeps guessing.
            for now in (0..=arrival_ms).step_by(10) {
                let _ = tries(&mut throttle, now, None);
            }
            assert_eq!(tries(&mut throttle, arrival_ms, password), Ok(()), "after {arrival_ms} ms");
        }
    }

    #[test]
    fn eviction_prefers_full_buckets() {
        let max = u32::try_from(BUCKETS_MAX).unwrap();
        let mut idle: Buckets<u32> = (0..max).map(|key| (key, PAIR_BUCKET)).collect();
        bucket(&mut idle, ms(0), 7, PAIR_BUCKET).force_take(ms(0), ATTEMPT_COST);
        bucket(&mut idle, ms(0), max, PAIR_BUCKET);
        assert_eq!(idle.into_keys().collect::<Vec<_>>(), [7, max]);
        let mut tried = PAIR_BUCKET;
        tried.force_take(ms(0), ATTEMPT_COST);
        let mut held: Buckets<u32> = (0..max).map(|key| (key, tried)).collect();
        let firsts = [7, max].map(|key| {
            bucket(&mut held, ms(0), key, PAIR_BUCKET);
            (held.len(), held.keys().next().copied())
        });
        assert_eq!(firsts, [(BUCKETS_MAX, Some(0)), (BUCKETS_MAX, Some(1))]);
    }

    #[test]
    fn waiting_list_is_bounded() {
        let mut throttle = LoginThrottle::default();
        let from = at(1);
        let password = proof(1);
        for account in 0..=WAITING_MAX as u128 {
            throttle.record_waiting(ms(0), (AccountId::new(account), from, password));
        }
        assert_eq!((throttle.waiting.len(), throttle.order.len()), (WAITING_MAX, WAITING_MAX));
    }

    #[test]
    #[should_panic(expected = "passwords that wait over their bound")]
    fn oversized_waiting_list_violates_invariant() {
        let order = vec![(ANN, at(1), proof(1)); WAITING_MAX + 1].into();
        LoginThrottle { order, ..LoginThrottle::default() }.assert_invariants();
    }
}
