//! A cache of recent logins with their passwords and addresses, broadcast to all servers and never
//! persisted.
//!
//! When a server dies, thousands of clients reconnect at once, and each that has only a password
//! would wait for a slow hash. Servers therefore cache a fast hash for recent logins. It is keyed
//! with the cluster's key and includes the event that set the password, so it does not match a
//! later password. It never reaches a disk.
//!
//! The addresses exempt an account's owner from the login throttle ([`crate::chat::sessions`]).

use serde::{Deserialize, Serialize};

use crate::chat::accounts::cache::AccountCache;
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::secret::Secret;
use crate::types::token::{AddressHash, TokenKey};
use crate::wire::frame::RawEphemeral;

/// The number of the [`RawEphemeral`] that reports a login. Its payload is `(u64, RecentLogin)`,
/// starting with the time in Unix milliseconds.
pub(crate) const LOGIN_EVENT: u16 = 3;
/// The maximum number of addresses per account: home, work, a phone and one spare.
const ADDRESSES_MAX: usize = 4;

/// The recent logins of each account.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct LoginCache(AccountCache<RecentLogin>);

/// The cache entry of an account.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
struct RecentLogin {
    /// The password's fast hash, or `None` if only tokens were used.
    proof: Option<PasswordProof>,
    /// The addresses, most recent last.
    from: Vec<AddressHash>,
}

/// A fast hash of a password.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct PasswordProof(u128);

impl PasswordProof {
    /// Hashes an account's password, bound to the event that set it.
    pub(crate) fn of(key: &TokenKey, account: AccountId, event: Mid, password: &Secret) -> Self {
        let about = [account.to_bytes(), event.to_bytes()].concat();
        let bytes = [about.as_slice(), password.reveal().as_bytes()].concat();
        Self(key.sign("chatty password of somebody who got in lately", &bytes))
    }
}

impl std::fmt::Debug for PasswordProof {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Proof")
    }
}

impl LoginCache {
    /// Whether an account recently logged in with this password.
    pub(crate) fn has_proof(&self, account: AccountId, proof: PasswordProof) -> bool {
        self.0.get(account).is_some_and(|(_, seen)| seen.proof == Some(proof))
    }

    /// Whether an account recently logged in from this address.
    pub(crate) fn has_address(&self, account: AccountId, from: AddressHash) -> bool {
        self.0.get(account).is_some_and(|(_, seen)| seen.from.contains(&from))
    }

    /// Records a local login. Returns the event for the other servers if anything changed.
    pub(crate) fn record_local(
        &mut self,
        now_ms: u64,
        account: AccountId,
        proof: Option<PasswordProof>,
        from: AddressHash,
    ) -> Option<RawEphemeral> {
        let is_known = proof.is_none_or(|proof| self.has_proof(account, proof));
        if is_known && self.has_address(account, from) {
            return None;
        }
        self.add(now_ms, account, RecentLogin { proof, from: vec![from] });
        let (since_ms, seen) = self.0.get(account)?;
        Some(login_event(account, since_ms, seen))
    }

    /// Records a login that another server reported.
    pub(crate) fn record_remote(&mut self, now_ms: u64, event: &RawEphemeral) {
        let Ok((since_ms, mut seen)) = postcard::from_bytes::<(u64, RecentLogin)>(&event.what)
        else {
            return;
        };
        seen.from.truncate(ADDRESSES_MAX);
        self.add(since_ms.min(now_ms), event.account, seen);
    }

    pub(crate) fn forget(&mut self, account: AccountId) {
        self.0.forget(account);
    }

    /// Merges a login into the account's entry. The later password wins, and the addresses are
    /// combined.
    fn add(&mut self, at_ms: u64, account: AccountId, seen: RecentLogin) {
        let Some((cached_ms, cached)) = self.0.get(account) else {
            return self.0.set(account, at_ms, seen);
        };

        let (older, newer) = if at_ms < cached_ms { (&seen, cached) } else { (cached, &seen) };
        let only_older = older.from.iter().filter(|address| !newer.from.contains(address));
        let mut from: Vec<AddressHash> = only_older.chain(&newer.from).copied().collect();
        let excess = from.len().saturating_sub(ADDRESSES_MAX);
        from.drain(..excess);

        let seen = RecentLogin { proof: newer.proof.or(older.proof), from };
        self.0.set(account, at_ms.max(cached_ms), seen);
    }

    /// The events to send to a new link.
    pub(crate) fn events_for_new_link(&self) -> impl Iterator<Item = RawEphemeral> + '_ {
        self.0.iter().map(|(account, since_ms, seen)| login_event(account, since_ms, seen))
    }

    pub(crate) fn assert_invariants(&self) {
        self.0.assert_invariants();
        let is_bounded = |seen: &RecentLogin| seen.from.len() <= ADDRESSES_MAX;
        assert!(self.0.iter().all(|(_, _, seen)| is_bounded(seen)), "addresses over their bound");
    }
}

fn login_event(account: AccountId, since_ms: u64, seen: &RecentLogin) -> RawEphemeral {
    let payload = crate::types::to_bytes(&(since_ms, seen));
    RawEphemeral { account, room: RoomId::new(0), number: LOGIN_EVENT, what: payload }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANN: AccountId = AccountId::new(1);
    const KEY: TokenKey = TokenKey::new([1; 32]);

    fn proof(event: u128, password: &str) -> PasswordProof {
        PasswordProof::of(&KEY, ANN, Mid::new(event), &Secret::new(password))
    }

    fn home(n: u8) -> AddressHash {
        KEY.address([10, 0, 0, n].into())
    }

    #[test]
    fn login_is_cached_on_all_servers_until_password_changes() {
        let mut one = LoginCache::default();
        let mut two = LoginCache::default();
        let event = one.record_local(5, ANN, Some(proof(1, "tea")), home(1)).unwrap();
        two.record_remote(9, &event);
        assert!(two.has_proof(ANN, proof(1, "tea")) && two.has_address(ANN, home(1)));
        assert!(!two.has_proof(ANN, proof(2, "tea")) && !two.has_proof(ANN, proof(1, "Tea")));
        assert!(!two.has_address(ANN, home(2)));
        assert_eq!(one.record_local(6, ANN, None, home(1)), None, "no news");
        let events: Vec<RawEphemeral> = two.events_for_new_link().collect();
        assert_eq!(events, [event], "it goes on knowing when the first one is gone");
    }

    #[test]
    fn cache_keeps_latest_addresses_and_password() {
        let mut lately = LoginCache::default();
        for n in 1..=5 {
            let password = if n == 3 { Some(proof(1, "tea")) } else { None };
            lately.record_local(n.into(), ANN, password, home(n));
            lately.assert_invariants();
        }
        let known = [1, 2, 5].map(|n| lately.has_address(ANN, home(n)));
        assert_eq!((known, lately.has_proof(ANN, proof(1, "tea"))), ([false, true, true], true));
        let mut older = LoginCache::default();
        let event = older.record_local(2, ANN, Some(proof(1, "old")), home(9)).unwrap();
        lately.record_remote(9, &event);
        assert!(lately.has_proof(ANN, proof(1, "tea")), "an old word comes late");
    }

    #[test]
    #[should_panic(expected = "each has its time once")]
    fn login_without_timestamp_violates_invariant() {
        LoginCache(AccountCache::broken()).assert_invariants();
    }

    #[test]
    fn latest_addresses_win_within_one_millisecond() {
        let mut lately = LoginCache::default();
        for n in 1..=5 {
            lately.record_local(5, ANN, None, home(n));
        }
        assert_eq!([1, 5].map(|n| lately.has_address(ANN, home(n))), [false, true]);
    }
}
