//! Rate limits: token buckets, and the cost of each request.
//!
//! The unit is one message. More expensive work, such as a register on every server or a page from
//! disk, takes more from the same bucket. One rate per account thus bounds all the load it can
//! cause, on any number of connections.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::refuse::{RequestRejection, SESSION, busy};
use crate::chat::features::feature;
use crate::chat::sessions::auth::throttle::LoginThrottle;
use crate::chat::sessions::{Phase, Sessions};
use crate::config::Limits;
use crate::text;
use crate::types::id::{AccountId, RequestId, RoomId, SessionId};
use crate::types::time::{Now, Time};
use crate::types::translatable::Text;
use crate::wire::session::Request;

/// The maximum number of per-room buckets. At the limit, idle ones are dropped.
const ROOM_RATES_MAX: usize = 4096;

/// The maximum number of per-account buckets. At the limit, idle ones are dropped.
pub(crate) const ACCOUNT_RATES_MAX: usize = 65_536;

/// How many urgent messages a sender can send at once.
pub(crate) const URGENT_BURST: u32 = 10;
/// After those, they can send one in this many seconds.
const URGENT_INTERVAL_S: u32 = 60;

/// A token bucket: `rate` a second, `burst` at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct TokenBucket {
    rate: u32,
    burst: u32,
    /// When the bucket is full again if nothing is taken.
    full_at: Time,
}

impl TokenBucket {
    /// A bucket whose burst equals its rate per second.
    pub(crate) const fn new(rate: u32) -> Self {
        Self::with_burst(rate, rate)
    }

    pub(crate) const fn with_burst(rate: u32, burst: u32) -> Self {
        Self { rate, burst, full_at: Time::from_micros(0) }
    }

    fn span(&self, units: u64) -> Duration {
        Duration::from_micros(units.saturating_mul(1_000_000) / u64::from(self.rate.max(1)))
    }

    /// Takes this many tokens, or returns the milliseconds to wait. A cost above the capacity needs
    /// a full bucket, and leaves it in debt.
    pub(crate) fn take(&mut self, now: Time, units: u64) -> Result<(), u32> {
        self.check(now, units)?;
        self.force_take(now, units);
        Ok(())
    }

    /// Checks that this many tokens are available, or returns the milliseconds to wait.
    pub(crate) fn check(&self, now: Time, units: u64) -> Result<(), u32> {
        let depth = self.span(u64::from(self.burst.max(1)));
        let debt = self.full_at.since(now);
        let allowed = depth.saturating_sub(self.span(units).min(depth));

        // One token of slack, so that rounding does not refuse a client that keeps exactly to the
        // rate.
        if debt > allowed + self.span(1) {
            let wait = debt.saturating_sub(allowed);
            return Err(u32::try_from(wait.as_millis()).unwrap_or(u32::MAX).max(1));
        }
        Ok(())
    }

    /// Takes this many tokens even if that causes a debt, which delays later requests.
    pub(crate) fn force_take(&mut self, now: Time, units: u64) {
        self.full_at = self.full_at.max(now) + self.span(units);
    }

    /// Returns unused tokens.
    pub(crate) fn refund(&mut self, units: u64) {
        let micros = u64::try_from(self.span(units).as_micros()).unwrap_or(u64::MAX);
        self.full_at = Time::from_micros(self.full_at.as_micros().saturating_sub(micros));
    }

    pub(crate) fn is_full(&self, now: Time) -> bool {
        self.full_at <= now
    }
}

/// All rate limits of this server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct RateLimits {
    pub(crate) rooms: BTreeMap<RoomId, TokenBucket>,
    pub(crate) accounts: BTreeMap<AccountId, TokenBucket>,
    /// The limit on each sender's urgent messages, in seconds.
    urgent: BTreeMap<AccountId, TokenBucket>,
    /// The limit on new accounts.
    pub(crate) guests: TokenBucket,
    /// The limit on list entries scanned.
    pub(crate) lists: TokenBucket,
    /// The limit on password attempts.
    pub(crate) login_throttle: LoginThrottle,
    /// The direct conversations that each account started on this server since its startup.
    pub(crate) conversations_started: BTreeMap<AccountId, BTreeSet<RoomId>>,
}

impl RateLimits {
    pub(crate) fn new(limits: &Limits) -> Self {
        Self {
            rooms: BTreeMap::new(),
            accounts: BTreeMap::new(),
            urgent: BTreeMap::new(),
            guests: TokenBucket::with_burst(limits.guest_rate, limits.guest_burst),
            lists: TokenBucket::new(limits.list_rate),
            login_throttle: LoginThrottle::default(),
            conversations_started: BTreeMap::new(),
        }
    }

    /// The bucket for a room's messages.
    pub(crate) fn room(&mut self, now: Time, room: RoomId, rate: u32) -> &mut TokenBucket {
        if self.rooms.len() >= ROOM_RATES_MAX {
            self.rooms.retain(|_, bucket| !bucket.is_full(now));
        }
        self.rooms.entry(room).or_insert(TokenBucket::new(rate))
    }

    /// The bucket for an account's requests, which is `fresh` if the account has been idle.
    pub(crate) fn account(
        &mut self,
        now: Time,
        account: AccountId,
        fresh: TokenBucket,
    ) -> &mut TokenBucket {
        if self.accounts.len() >= ACCOUNT_RATES_MAX {
            self.accounts.retain(|_, bucket| !bucket.is_full(now));
        }
        self.accounts.entry(account).or_insert(fresh)
    }

    /// Checks that an account can send an urgent message, or returns the milliseconds to wait.
    pub(crate) fn check_urgent(&self, now: Time, account: AccountId) -> Result<(), u32> {
        self.urgent
            .get(&account)
            .map_or(Ok(()), |bucket| bucket.check(now, URGENT_INTERVAL_S.into()))
    }

    /// Counts an urgent message.
    pub(crate) fn count_urgent(&mut self, now: Time, account: AccountId) {
        if self.urgent.len() >= ACCOUNT_RATES_MAX {
            self.urgent.retain(|_, bucket| !bucket.is_full(now));
        }
        let fresh = TokenBucket::with_burst(1, URGENT_BURST * URGENT_INTERVAL_S);
        self.urgent.entry(account).or_insert(fresh).force_take(now, URGENT_INTERVAL_S.into());
    }

    /// Charges an attach to an account that has this rate.
    pub(crate) fn pay_as(
        &mut self,
        now: Time,
        account: AccountId,
        rate: u32,
        cost: u64,
    ) -> Result<(), RequestRejection> {
        let bucket = self.account(now, account, TokenBucket::new(rate));
        bucket.take(now, cost).map_err(|ms| busy(SESSION, too_fast(), ms))
    }
}

impl Sessions {
    /// Starts all buckets afresh with new rates.
    pub(crate) fn reset_rates(&mut self, limits: &Limits) {
        let old = std::mem::replace(&mut self.rates, RateLimits::new(limits));
        self.rates.urgent = old.urgent;
        self.rates.login_throttle = old.login_throttle;
        self.rates.conversations_started = old.conversations_started;
        self.all
            .values_mut()
            .for_each(|session| session.requests.rate = TokenBucket::new(limits.session_rate));
    }

    /// The bucket for a session's requests. All sessions of an account share one, so reconnecting
    /// does not refill it.
    fn bucket(&mut self, now: Time, id: SessionId) -> Option<&mut TokenBucket> {
        let session = self.all.get_mut(&id)?;
        if session.phase == Phase::New {
            return Some(&mut session.requests.rate);
        }
        let account = session.account;
        let fresh = session.requests.rate;
        Some(self.rates.account(now, account, fresh))
    }

    /// Charges a request to the session's bucket.
    pub(crate) fn pay(
        &mut self,
        now: Now,
        id: SessionId,
        request: RequestId,
        cost: u64,
    ) -> Result<(), RequestRejection> {
        let Some(bucket) = self.bucket(now.time, id) else { return Ok(()) };
        bucket.take(now.time, cost).map_err(|ms| busy(request, too_fast(), ms))
    }

    /// Charges a cost that was found during execution. The request is not refused for it, but later
    /// ones wait longer.
    pub(crate) fn charge_extra(&mut self, now: Now, id: SessionId, cost: u64) {
        if let Some(bucket) = self.bucket(now.time, id) {
            bucket.force_take(now.time, cost);
        }
    }
}

/// The cost of the first direct message between two accounts, which creates a register on every
/// server.
pub(crate) const NEW_CONVERSATION: u64 = 20;
/// The cost of a new room, which also creates a register and is listed for everyone.
pub(crate) const NEW_ROOM: u64 = 20;
/// The cost of mentioning a whole room, for which every server considers each member.
pub(crate) const ROOM_MENTION: u64 = 20;

/// The rate-limit cost of a request.
pub(crate) fn cost(request: &Request) -> u64 {
    match request {
        Request::Attach(_) => 5,
        Request::Status(_) => 20,
        // Only one runs at a time, in small steps.
        Request::Verify(_) => 100,
        request => feature(request).map_or(1, |handler| handler.cost()),
    }
}

fn too_fast() -> Text {
    text!("too-fast", "too many requests; slow down")
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn ms(ms: u64) -> Time {
        Time::from_micros(ms * 1000)
    }

    /// The tokens that a greedy client gets in ten seconds.
    fn taken(mut bucket: TokenBucket, units: u64) -> u64 {
        (0..10_000)
            .map(|at| (0..100).filter(|_| bucket.take(ms(at), units).is_ok()).count())
            .sum::<usize>() as u64
            * units
    }

    #[test]
    fn bucket_yields_rate_and_burst_for_any_cost() {
        for units in [1, 7, 50] {
            let all = taken(TokenBucket::new(1000), units);
            assert!((10_900..=11_100).contains(&all), "{all} in pieces of {units}");
            let all = taken(TokenBucket::with_burst(10, 500), units);
            assert!((550..=700).contains(&all), "{all} in pieces of {units}");
        }
    }

    #[test]
    fn refusal_gives_retry_delay() {
        let mut bucket = TokenBucket::new(10);
        while bucket.take(ms(0), 1).is_ok() {}
        let wait = bucket.take(ms(0), 5).unwrap_err();
        assert!(bucket.take(ms(u64::from(wait) - 200), 5).is_err());
        assert_eq!(bucket.take(ms(u64::from(wait)), 5), Ok(()));
    }

    #[test]
    fn oversized_cost_needs_full_bucket_and_leaves_debt() {
        let mut bucket = TokenBucket::new(10);
        assert_eq!(bucket.take(ms(0), 100), Ok(()));
        assert!(bucket.take(ms(9_000), 10).is_err(), "it owes ten seconds");
        assert_eq!(bucket.take(ms(10_000), 10), Ok(()));
    }

    #[test]
    fn bucket_is_full_after_refilling() {
        let mut bucket = TokenBucket::new(10);
        assert!(bucket.is_full(ms(0)));
        assert_eq!(bucket.take(ms(1000), 5), Ok(()));
        assert!(!bucket.is_full(ms(1499)));
        assert!(bucket.is_full(ms(1500)));
    }
}
