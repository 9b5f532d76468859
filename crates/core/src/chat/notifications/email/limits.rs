//! How many emails users can cause. Each server counts for itself, in memory.

use std::collections::BTreeMap;

use super::letters::LETTERS_MAX;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::request::rate_limit::TokenBucket;
use crate::chat::state::Refusal;
use crate::text;
use crate::types::id::AccountId;
use crate::types::token::AddressHash;
use crate::wire::session::ErrorReason;

/// The maximum number of buckets that are not full. Beyond it, requests are refused.
const BUCKETS_MAX: usize = 65_536;

pub(super) type Buckets = BTreeMap<Limit, TokenBucket>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Limit {
    /// Requests for reset links from one network address.
    Forgotten(AddressHash),
    /// Reset links to one account.
    Resets(AccountId),
    Confirmations(AccountId),
    /// From a user who can invite people to the chat.
    ChatInvitations(AccountId),
    /// From any other user.
    RoomInvitations(AccountId),
    PersonalInvitations,
    /// All that users without a role in the chat send to addresses of their choice. Anyone may be able to create accounts.
    Strangers,
}

impl Limit {
    /// How many emails it allows at once, and after how many seconds one more.
    const fn rate(self) -> (u32, u32) {
        match self {
            Self::Forgotten(_) => (20, 60),
            Self::Resets(_) => (3, 1200),
            Self::Confirmations(_) => (5, 3600),
            Self::ChatInvitations(_) => (500, 60),
            Self::RoomInvitations(_) => (40, 1800),
            Self::PersonalInvitations => (5000, 1),
            Self::Strangers => (1000, 60),
        }
    }
}

impl RequestContext<'_> {
    /// Counts emails against all of these limits, or against none.
    pub(crate) fn pay_emails(&mut self, limits: &[Limit], count: usize) -> Result<(), Refusal> {
        let now = self.now.time;
        let emails = self.emails_mut();
        if emails.buckets.len() >= BUCKETS_MAX {
            emails.buckets.retain(|_, bucket| !bucket.is_full(now));
        }

        let paid = limits.iter().map(|limit| {
            let (burst, seconds) = limit.rate();
            let full = TokenBucket::with_burst(1, burst * seconds);
            let mut bucket = emails.buckets.get(limit).copied().unwrap_or(full);
            bucket.take(now, u64::from(seconds) * count as u64).ok().map(|()| (*limit, bucket))
        });

        let has_room =
            emails.buckets.len() < BUCKETS_MAX && emails.letters.len() + count <= LETTERS_MAX;
        let paid = paid.collect::<Option<Vec<_>>>().filter(|_| has_room).ok_or_else(|| {
            (
                ErrorReason::Full,
                text!("mail-throttled", "Too many emails were requested. Try again later."),
            )
        })?;
        emails.buckets.extend(paid);
        Ok(())
    }
}
