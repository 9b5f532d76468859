//! How much may be asked: token buckets, and what each request takes out of them.
//!
//! The unit is one message. Whatever costs a server more (a register on every server's disk and in
//! its memory, a page from the disk) takes more out of the same bucket, so that one rate an account
//! bounds all it can cause, on however many connections.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::brake::Brake;
use super::refuse::{No, busy};
use super::{Phase, Sessions};
use crate::chat::features::feature;
use crate::config::Limits;
use crate::types::id::{AccountId, RequestId, RoomId, SessionId};
use crate::types::time::{Now, Time};
use crate::wire::session::Request;

/// The most rooms with a rate of their own. Beyond that, the idle ones are forgotten.
const ROOM_RATES_MAX: usize = 4096;

/// The most accounts with a rate of their own. Beyond that, the idle ones are forgotten.
pub(super) const ACCOUNT_RATES_MAX: usize = 65_536;

/// A token bucket: `rate` a second, `burst` at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Bucket {
    rate: u32,
    burst: u32,
    /// When the bucket is full again if nothing is taken.
    full_at: Time,
}

impl Bucket {
    /// So much a second, and as much at once.
    pub(super) const fn new(rate: u32) -> Self {
        Self::with_burst(rate, rate)
    }

    pub(super) const fn with_burst(rate: u32, burst: u32) -> Self {
        Self { rate, burst, full_at: Time::from_micros(0) }
    }

    fn span(&self, units: u64) -> Duration {
        Duration::from_micros(units.saturating_mul(1_000_000) / u64::from(self.rate.max(1)))
    }

    /// Takes this many units, or says after how many milliseconds they are there. More than the whole bucket takes a
    /// full one, and leaves it as empty as it costs.
    pub(super) fn take(&mut self, now: Time, units: u64) -> Result<(), u32> {
        self.check(now, units)?;
        self.owe(now, units);
        Ok(())
    }

    /// Whether this many units are there. If not, says after how many milliseconds they are.
    pub(super) fn check(&self, now: Time, units: u64) -> Result<(), u32> {
        let depth = self.span(u64::from(self.burst.max(1)));
        let debt = self.full_at.since(now);
        let allowed = depth.saturating_sub(self.span(units).min(depth));
        // One unit of grace: rounding must not refuse somebody who keeps to the rate exactly.
        if debt > allowed + self.span(1) {
            let wait = debt.saturating_sub(allowed);
            return Err(u32::try_from(wait.as_millis()).unwrap_or(u32::MAX).max(1));
        }
        Ok(())
    }

    /// Takes this many units whether they are there or not. What comes next waits for them.
    pub(super) fn owe(&mut self, now: Time, units: u64) {
        self.full_at = self.full_at.max(now) + self.span(units);
    }

    /// Puts back what was taken for nothing.
    pub(super) fn put_back(&mut self, units: u64) {
        let micros = u64::try_from(self.span(units).as_micros()).unwrap_or(u64::MAX);
        self.full_at = Time::from_micros(self.full_at.as_micros().saturating_sub(micros));
    }

    pub(super) fn is_full(&self, now: Time) -> bool {
        self.full_at <= now
    }
}

/// How much may still be asked of this server, and by whom.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Rates {
    pub(super) rooms: BTreeMap<RoomId, Bucket>,
    pub(super) accounts: BTreeMap<AccountId, Bucket>,
    /// Accounts that may still be made.
    pub(super) guests: Bucket,
    /// Entries of lists that may still be gone through.
    pub(super) lists: Bucket,
    /// Passwords that may still be tried.
    pub(super) brake: Brake,
    /// Conversations that accounts began on this server since it started.
    pub(super) begun: BTreeMap<AccountId, BTreeSet<RoomId>>,
}

impl Rates {
    pub(super) fn new(limits: &Limits) -> Self {
        Self {
            rooms: BTreeMap::new(),
            accounts: BTreeMap::new(),
            guests: Bucket::with_burst(limits.guest_rate, limits.guest_burst),
            lists: Bucket::new(limits.list_rate),
            brake: Brake::default(),
            begun: BTreeMap::new(),
        }
    }

    /// What messages of a room are taken out of.
    pub(super) fn room(&mut self, now: Time, room: RoomId, rate: u32) -> &mut Bucket {
        if self.rooms.len() >= ROOM_RATES_MAX {
            self.rooms.retain(|_, bucket| !bucket.is_full(now));
        }
        self.rooms.entry(room).or_insert(Bucket::new(rate))
    }

    /// What requests of an account are taken out of: `fresh`, if it has not asked for long.
    fn account(&mut self, now: Time, account: AccountId, fresh: Bucket) -> &mut Bucket {
        if self.accounts.len() >= ACCOUNT_RATES_MAX {
            self.accounts.retain(|_, bucket| !bucket.is_full(now));
        }
        self.accounts.entry(account).or_insert(fresh)
    }
}

impl Sessions {
    /// What a session's asking is taken out of: one bucket for all sessions of an account, which a
    /// new connection does not fill again.
    fn bucket(&mut self, now: Time, id: SessionId) -> Option<&mut Bucket> {
        let session = self.all.get_mut(&id)?;
        if session.phase == Phase::New {
            return Some(&mut session.asks.rate);
        }
        let (account, fresh) = (session.account, session.asks.rate);
        Some(self.rates.account(now, account, fresh))
    }

    /// Takes what a session does out of its account's bucket.
    pub(super) fn pay(
        &mut self,
        now: Now,
        id: SessionId,
        request: RequestId,
        cost: u64,
    ) -> Result<(), No> {
        let Some(bucket) = self.bucket(now.time, id) else { return Ok(()) };
        bucket.take(now.time, cost).map_err(|ms| busy(request, "too many requests; slow down", ms))
    }

    /// Takes what a request turned out to cost when it was carried out. It is no longer refused for that, but what
    /// comes next waits longer.
    pub(super) fn owe(&mut self, now: Now, id: SessionId, cost: u64) {
        if let Some(bucket) = self.bucket(now.time, id) {
            bucket.owe(now.time, cost);
        }
    }
}

/// The first message from one account to another makes a register on every server.
pub(super) const NEW_CONVERSATION: u64 = 20;
/// So does a new room, which everybody is shown.
pub(super) const NEW_ROOM: u64 = 20;

/// What a request takes out of its account's bucket.
pub(super) fn cost(request: &Request) -> u64 {
    match request {
        Request::Attach(_) => 5,
        Request::Status(_) => 20,
        // One at a time, a small piece after the other.
        Request::Verify(_) => 100,
        request => feature(request).map_or(1, |ask| ask.cost()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn ms(ms: u64) -> Time {
        Time::from_micros(ms * 1000)
    }

    /// How much is taken in ten seconds by one who always wants more.
    fn taken(mut bucket: Bucket, units: u64) -> u64 {
        (0..10_000)
            .map(|at| (0..100).filter(|_| bucket.take(ms(at), units).is_ok()).count())
            .sum::<usize>() as u64
            * units
    }

    #[test]
    fn a_bucket_gives_its_rate_and_its_burst_whatever_the_pieces() {
        for units in [1, 7, 50] {
            let all = taken(Bucket::new(1000), units);
            assert!((10_900..=11_100).contains(&all), "{all} in pieces of {units}");
            let all = taken(Bucket::with_burst(10, 500), units);
            assert!((550..=700).contains(&all), "{all} in pieces of {units}");
        }
    }

    #[test]
    fn who_is_refused_is_told_when_it_works() {
        let mut bucket = Bucket::new(10);
        while bucket.take(ms(0), 1).is_ok() {}
        let wait = bucket.take(ms(0), 5).unwrap_err();
        assert!(bucket.take(ms(u64::from(wait) - 200), 5).is_err());
        assert_eq!(bucket.take(ms(u64::from(wait)), 5), Ok(()));
    }

    #[test]
    fn what_is_larger_than_the_bucket_takes_a_full_one_and_pays_for_it() {
        let mut bucket = Bucket::new(10);
        assert_eq!(bucket.take(ms(0), 100), Ok(()));
        assert!(bucket.take(ms(9_000), 10).is_err(), "it owes ten seconds");
        assert_eq!(bucket.take(ms(10_000), 10), Ok(()));
    }

    #[test]
    fn a_bucket_is_full_when_all_it_gave_is_back() {
        let mut bucket = Bucket::new(10);
        assert!(bucket.is_full(ms(0)));
        assert_eq!(bucket.take(ms(1000), 5), Ok(()));
        assert!(!bucket.is_full(ms(1499)));
        assert!(bucket.is_full(ms(1500)));
    }
}
