//! Rate limits: the token buckets of this server, and the cost of each request.
//!
//! Each account has a [`TokenBucket`], which all its sessions on this server share. A request takes
//! tokens from it, and is refused as busy if there are too few. A message costs one token. More
//! expensive work, such as writing a register on every server or reading a page from disk, costs
//! more. So one rate bounds all the load that an account can cause, on any number of connections.
//!
//! [`RateLimits`] holds those buckets, and the separate limits on rooms, urgent messages, new
//! accounts, lists, logins and new conversations.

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

/// At this number of per-room buckets, the full ones are dropped. That loses nothing, because a new
/// bucket starts full.
const ROOM_RATES_MAX: usize = 4096;

/// At this number of per-account buckets, the full ones are dropped.
pub(crate) const ACCOUNT_RATES_MAX: usize = 65_536;

/// How many urgent messages a sender can send at once.
pub(crate) const URGENT_BURST: u32 = 10;
/// After [`URGENT_BURST`] urgent messages, a sender can send one more per this many seconds.
const URGENT_INTERVAL_S: u32 = 60;

/// A bucket that holds up to `burst` tokens, and refills at `rate` tokens per second.
///
/// It stores no count of tokens, only the time at which it will be full again. Taking tokens moves
/// that time forward. A bucket is *in debt* if more tokens have been taken than it held.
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

    /// The time in which the bucket regains this many tokens.
    fn refill_time(&self, tokens: u64) -> Duration {
        Duration::from_micros(tokens.saturating_mul(1_000_000) / u64::from(self.rate.max(1)))
    }

    /// Takes this many tokens. If there are too few, takes none, and the error is the milliseconds
    /// to wait. A cost above the capacity needs a full bucket, and leaves it in debt.
    pub(crate) fn take(&mut self, now: Time, tokens: u64) -> Result<(), u32> {
        self.check(now, tokens)?;
        self.force_take(now, tokens);
        Ok(())
    }

    /// Checks that this many tokens are available. The error is the milliseconds to wait.
    pub(crate) fn check(&self, now: Time, tokens: u64) -> Result<(), u32> {
        // A cost above the capacity only needs a full bucket.
        let capacity = u64::from(self.burst.max(1));
        let needed = tokens.min(capacity);

        // The bucket holds enough if it is at most this far from being full.
        let until_full_max = self.refill_time(capacity).saturating_sub(self.refill_time(needed));
        let until_full = self.full_at.since(now);

        // One token of slack keeps rounding from refusing a client that keeps exactly to the rate.
        if until_full > until_full_max + self.refill_time(1) {
            let wait = until_full.saturating_sub(until_full_max);
            return Err(u32::try_from(wait.as_millis()).unwrap_or(u32::MAX).max(1));
        }
        Ok(())
    }

    /// Takes this many tokens even if that causes a debt, which delays later requests.
    pub(crate) fn force_take(&mut self, now: Time, tokens: u64) {
        self.full_at = self.full_at.max(now) + self.refill_time(tokens);
    }

    /// Puts back tokens that were taken but not used.
    pub(crate) fn refund(&mut self, tokens: u64) {
        let micros = u64::try_from(self.refill_time(tokens).as_micros()).unwrap_or(u64::MAX);
        self.full_at = Time::from_micros(self.full_at.as_micros().saturating_sub(micros));
    }

    pub(crate) fn is_full(&self, now: Time) -> bool {
        self.full_at <= now
    }
}

/// All rate limits of this server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct RateLimits {
    /// The limit on the messages in each room.
    pub(crate) rooms: BTreeMap<RoomId, TokenBucket>,
    /// The limit on each account's requests.
    pub(crate) accounts: BTreeMap<AccountId, TokenBucket>,
    /// The limit on each sender's urgent messages. A bucket can't refill more slowly than one token
    /// per second, so an urgent message costs [`URGENT_INTERVAL_S`] tokens.
    urgent: BTreeMap<AccountId, TokenBucket>,
    /// The server-wide limit on new accounts.
    pub(crate) guests: TokenBucket,
    /// The server-wide limit on scanning lists. Each entry costs one token.
    pub(crate) lists: TokenBucket,
    /// The limit on password attempts.
    pub(crate) login_throttle: LoginThrottle,
    /// The direct and group conversations that each account has started on this server since the
    /// server started. Their number is limited.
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

    /// The bucket for a room's messages. If the room has none, one is created with this rate.
    pub(crate) fn room(&mut self, now: Time, room: RoomId, rate: u32) -> &mut TokenBucket {
        if self.rooms.len() >= ROOM_RATES_MAX {
            self.rooms.retain(|_, bucket| !bucket.is_full(now));
        }
        self.rooms.entry(room).or_insert(TokenBucket::new(rate))
    }

    /// The bucket for an account's requests. If the account has none, it gets `initial`.
    pub(crate) fn account(
        &mut self,
        now: Time,
        account: AccountId,
        initial: TokenBucket,
    ) -> &mut TokenBucket {
        if self.accounts.len() >= ACCOUNT_RATES_MAX {
            self.accounts.retain(|_, bucket| !bucket.is_full(now));
        }
        self.accounts.entry(account).or_insert(initial)
    }

    /// Checks that an account can send an urgent message. The error is the milliseconds to wait.
    pub(crate) fn check_urgent(&self, now: Time, account: AccountId) -> Result<(), u32> {
        self.urgent
            .get(&account)
            .map_or(Ok(()), |bucket| bucket.check(now, URGENT_INTERVAL_S.into()))
    }

    /// Charges an urgent message to its sender's limit.
    pub(crate) fn count_urgent(&mut self, now: Time, account: AccountId) {
        if self.urgent.len() >= ACCOUNT_RATES_MAX {
            self.urgent.retain(|_, bucket| !bucket.is_full(now));
        }

        let tokens_per_second = 1;
        let initial = TokenBucket::with_burst(tokens_per_second, URGENT_BURST * URGENT_INTERVAL_S);
        self.urgent.entry(account).or_insert(initial).force_take(now, URGENT_INTERVAL_S.into());
    }

    /// Charges the cost of an attach directly to an account. `rate` is used if the account has no
    /// bucket yet. A rejection applies to the whole session.
    pub(crate) fn pay_as(
        &mut self,
        now: Time,
        account: AccountId,
        rate: u32,
        cost: u64,
    ) -> Result<(), RequestRejection> {
        let bucket = self.account(now, account, TokenBucket::new(rate));
        bucket.take(now, cost).map_err(|wait_ms| busy(SESSION, too_fast(), wait_ms))
    }
}

impl Sessions {
    /// Replaces the buckets with full ones that have these new limits. What has been counted of
    /// urgent messages, logins and conversations is kept.
    pub(crate) fn reset_rates(&mut self, limits: &Limits) {
        let old = std::mem::replace(&mut self.rates, RateLimits::new(limits));
        self.rates.urgent = old.urgent;
        self.rates.login_throttle = old.login_throttle;
        self.rates.conversations_started = old.conversations_started;
        self.all
            .values_mut()
            .for_each(|session| session.requests.rate = TokenBucket::new(limits.session_rate));
    }

    /// The bucket for a session's requests, or `None` if the session has ended. A session that has
    /// not attached has its own. All sessions of an account share one, so reconnecting does not
    /// refill it.
    fn bucket(&mut self, now: Time, id: SessionId) -> Option<&mut TokenBucket> {
        let session = self.all.get_mut(&id)?;
        if session.phase == Phase::New {
            return Some(&mut session.requests.rate);
        }
        let account = session.account;
        let initial = session.requests.rate;
        Some(self.rates.account(now, account, initial))
    }

    /// Charges a request to the session's bucket, or rejects it as busy.
    pub(crate) fn pay(
        &mut self,
        now: Now,
        id: SessionId,
        request: RequestId,
        cost: u64,
    ) -> Result<(), RequestRejection> {
        let Some(bucket) = self.bucket(now.time, id) else { return Ok(()) };
        bucket.take(now.time, cost).map_err(|wait_ms| busy(request, too_fast(), wait_ms))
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

/// The number of tokens that a request costs before it is executed.
pub(crate) fn cost(request: &Request) -> u64 {
    match request {
        Request::Attach(_) => 5,
        Request::Status(_) => 20,
        // A verification reads the whole disk, but in small steps, and only one runs at a time.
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

    /// The tokens that a client gets in ten seconds, if it sends 100 requests of this cost in every
    /// millisecond.
    fn tokens_in_ten_seconds(mut bucket: TokenBucket, cost: u64) -> u64 {
        let mut granted = 0;
        for now_ms in 0..10_000 {
            for _ in 0..100 {
                if bucket.take(ms(now_ms), cost).is_ok() {
                    granted += cost;
                }
            }
        }
        granted
    }

    #[test]
    fn bucket_yields_rate_and_burst_for_any_cost() {
        for cost in [1, 7, 50] {
            let granted = tokens_in_ten_seconds(TokenBucket::new(1000), cost);
            assert!((10_900..=11_100).contains(&granted), "{granted} tokens at a cost of {cost}");
            let granted = tokens_in_ten_seconds(TokenBucket::with_burst(10, 500), cost);
            assert!((550..=700).contains(&granted), "{granted} tokens at a cost of {cost}");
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
        assert!(bucket.take(ms(9_000), 10).is_err(), "100 tokens take ten seconds to refill");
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
