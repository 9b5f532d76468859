//! Rate limits on the emails that requests can cause, such as invitations and password resets.
//!
//! A request handler calls `pay_emails` with the [`Limit`]s that apply, before it queues its
//! emails. Each limit has a token bucket. Every server counts for itself, in memory.

use std::collections::BTreeMap;

use super::letters::LETTERS_MAX;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::request::rate_limit::TokenBucket;
use crate::chat::state::Refusal;
use crate::text;
use crate::types::id::AccountId;
use crate::types::token::AddressHash;
use crate::wire::session::ErrorReason;

/// The maximum number of buckets that are not full. At this number, requests are refused.
const BUCKETS_MAX: usize = 65_536;

/// The bucket of each limit that has been used. A limit without an entry has a full bucket.
pub(super) type Buckets = BTreeMap<Limit, TokenBucket>;

/// One rate limit. Each account or address in a variant is counted separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Limit {
    /// "Forgot my password" requests from one network address.
    Forgotten(AddressHash),
    /// Password reset links that are sent to one account.
    Resets(AccountId),
    /// Emails in which one account is asked to confirm a new address.
    Confirmations(AccountId),
    /// Invitations from one user who can invite people to the chat.
    ChatInvitations(AccountId),
    /// Invitations from one user who lacks that permission.
    RoomInvitations(AccountId),
    /// Invitations that the owner sends to imported identities.
    PersonalInvitations,
    /// All confirmations, and all invitations that count as `RoomInvitations`. These go to
    /// addresses that ordinary users choose. Anyone may be able to create accounts, so limits for
    /// each account are not enough.
    Strangers,
}

/// How many emails a [`Limit`] allows.
struct Rate {
    /// How many can be sent at once.
    burst: u32,
    /// After the burst, one more is allowed each time that this many seconds have passed.
    interval_s: u32,
}

impl Limit {
    const fn rate(self) -> Rate {
        match self {
            Self::Forgotten(_) => Rate { burst: 20, interval_s: 60 },
            Self::Resets(_) => Rate { burst: 3, interval_s: 1200 },
            Self::Confirmations(_) => Rate { burst: 5, interval_s: 3600 },
            Self::ChatInvitations(_) => Rate { burst: 500, interval_s: 60 },
            Self::RoomInvitations(_) => Rate { burst: 40, interval_s: 1800 },
            Self::PersonalInvitations => Rate { burst: 5000, interval_s: 1 },
            Self::Strangers => Rate { burst: 1000, interval_s: 60 },
        }
    }
}

impl RequestContext<'_> {
    /// Counts `count` emails against all of these limits. If a limit would be exceeded, or too many
    /// emails are waiting to be sent, it counts nothing and refuses the request.
    pub(crate) fn pay_emails(&mut self, limits: &[Limit], count: usize) -> Result<(), Refusal> {
        let now = self.now.time;
        let emails = self.emails_mut();
        if emails.buckets.len() >= BUCKETS_MAX {
            emails.buckets.retain(|_, bucket| !bucket.is_full(now));
        }

        let has_space =
            emails.buckets.len() < BUCKETS_MAX && emails.letters.len() + count <= LETTERS_MAX;
        if !has_space {
            return Err(throttled());
        }

        // Charge copies of the buckets, and store them only if every limit allows the emails.
        let mut charged = Vec::new();
        for limit in limits {
            // A bucket can't gain less than one token a second, so an email costs as many tokens
            // as its interval has seconds.
            let Rate { burst, interval_s } = limit.rate();
            let full_bucket = TokenBucket::with_burst(1, burst * interval_s);
            let cost = u64::from(interval_s) * count as u64;

            let mut bucket = emails.buckets.get(limit).copied().unwrap_or(full_bucket);
            bucket.take(now, cost).map_err(|_wait_ms| throttled())?;
            charged.push((*limit, bucket));
        }
        emails.buckets.extend(charged);
        Ok(())
    }
}

fn throttled() -> Refusal {
    (ErrorReason::Full, text!("mail-throttled", "Too many emails were requested. Try again later."))
}
