//! Decides whether an account is active, which means that it can act and receive messages.
//!
//! An account can be inactive for several reasons, which [`Inactivity`] lists. Whether a reason
//! stops the account depends on the [`Scope`], which is the kind of credential in use. For example,
//! an account that lacks a required second factor can't use its logins, but its API tokens and
//! webhooks still work.
//!
//! The gate calls [`check_active`] for sessions. Pushes, webhooks and links have no session, and
//! call it themselves. A [`Refusal`] is an error code with a message for the user.

#![deny(clippy::wildcard_enum_match_arm)]

use chatty_protocol::features::admin::suspend::Term;
use chatty_protocol::features::cause::Cause;

use super::Scope;
use crate::bugs::bug;
use crate::chat::registers;
use crate::chat::state::ownership::owner;
use crate::chat::state::{Refusal, ReplicatedState};
use crate::text;
use crate::types::id::AccountId;
use crate::types::translatable::Text;
use crate::wire::session::ErrorReason;

const HOUR_MS: u64 = 3_600_000;

/// Why an account is not active.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Inactivity {
    /// The account was deleted.
    Deleted,
    /// The account is suspended, or belongs to an external member whose access has ended.
    Suspended,
    /// The single sign-on provider no longer admits the account's user.
    RefusedByProvider,
    /// The chat requires a second factor, and the account has none.
    LacksFactor,
    /// The account's user has to log in at the single sign-on provider again.
    SignOnExpired,
}

impl Inactivity {
    /// All reasons. If several apply to an account, the first is reported.
    pub(crate) const ALL: [Self; 5] = [
        Self::Deleted,
        Self::Suspended,
        Self::RefusedByProvider,
        Self::LacksFactor,
        Self::SignOnExpired,
    ];

    /// Whether this reason stops credentials of a scope from acting and from receiving.
    pub(crate) const fn stops(self, scope: Scope) -> bool {
        match scope {
            Scope::Anonymous | Scope::Visitor | Scope::Guest | Scope::Login | Scope::Limited => {
                true
            }
            Scope::ApiToken | Scope::Bot | Scope::PostingBot => !matches!(self, Self::LacksFactor),
            // The account is the webhook's creator. A room's alerts must not stop because that
            // user has left or is on holiday.
            Scope::Webhook => matches!(self, Self::Suspended | Self::RefusedByProvider),
        }
    }

    /// The refusal for an account, or `None` if this reason does not apply to it.
    fn refusal(self, state: &ReplicatedState, now_ms: u64, account: AccountId) -> Option<Refusal> {
        let sign_on_expired = || {
            let reason = text!(
                "login-expired",
                "your single sign-on has expired; log in to the web app again, which also resumes your other devices"
            );
            (ErrorReason::LoginExpired, reason)
        };

        match self {
            Self::Deleted => state.account_deletion(account).map(|_| {
                // An erased account was deleted together with its messages.
                let is_erased = state.is_account_erased(account);
                let cause = if is_erased { Cause::AccountErased } else { Cause::AccountDeleted };
                (ErrorReason::BadToken, cause.text())
            }),
            Self::Suspended => {
                suspension(state, now_ms, account).map(|message| (ErrorReason::Forbidden, message))
            }
            Self::RefusedByProvider => state.is_refused_by_provider(account).then(sign_on_expired),
            Self::LacksFactor => state.lacks_required_factor(account).then(factor_required),
            Self::SignOnExpired => state.is_login_expired(account).then(sign_on_expired),
        }
    }

    /// Checks that this reason does not apply to an account.
    pub(crate) fn check(
        self,
        state: &ReplicatedState,
        now_ms: u64,
        account: AccountId,
    ) -> Result<(), Refusal> {
        match self.refusal(state, now_ms, account) {
            Some(refusal) => Err(refusal),
            None => Ok(()),
        }
    }
}

/// Checks that an account can act, and receive, with credentials of this scope.
pub(crate) fn check_active(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
    scope: Scope,
) -> Result<(), Refusal> {
    let is_skipped_by_bug = |inactivity| match inactivity {
        Inactivity::Deleted => bug!(DeletedAccountAttaches),
        Inactivity::RefusedByProvider => bug!(RefusedUsersWebhookPosts),
        Inactivity::Suspended | Inactivity::LacksFactor | Inactivity::SignOnExpired => false,
    };

    // An app is paused by the same reasons that stop a webhook of its responsible user. That user
    // also must not be an external member, who could read the app's rooms with its token.
    if let Some((responsible_user, _setup)) = state.app(account)
        && (check_active(state, now_ms, responsible_user, Scope::Webhook).is_err()
            || state.is_external(responsible_user))
    {
        let reason = text!(
            "app-paused",
            "this app is paused, because the account of its responsible user is not active"
        );
        return Err((ErrorReason::Forbidden, reason));
    }

    for inactivity in Inactivity::ALL {
        if inactivity.stops(scope) && !is_skipped_by_bug(inactivity) {
            inactivity.check(state, now_ms, account)?;
        }
    }
    Ok(())
}

/// Whether an account is inactive for a reason that its user can't remedy, unlike an expired
/// sign-on or a missing second factor. Such an account is given no roles and no rooms.
pub(crate) fn is_removed(state: &ReplicatedState, now_ms: u64, account: AccountId) -> bool {
    let reasons = [Inactivity::Deleted, Inactivity::Suspended, Inactivity::RefusedByProvider];
    let is_inactive =
        reasons.into_iter().any(|reason| reason.check(state, now_ms, account).is_err());

    // An account is replaced when its user links another account to their single sign-on.
    is_inactive || state.is_replaced(account)
}

/// The refusal for an account that has to set up a second factor.
pub(crate) fn factor_required() -> Refusal {
    let reason = text!(
        "second-factor-required",
        "this chat requires a second factor; log in with the web app or `chatty login` to set one up"
    );
    (ErrorReason::SecondFactorRequired, reason)
}

/// The message for a user who is suspended at `now_ms`, or `None` if they are not. An external
/// member whose access has ended counts as suspended. A suspension never applies to the owner.
pub(crate) fn suspension(state: &ReplicatedState, now_ms: u64, account: AccountId) -> Option<Text> {
    let access_ends_ms = state.external(account).and_then(|external| external.ends_ms);
    if access_ends_ms.is_some_and(|ends_ms| ends_ms <= now_ms) {
        return Some(text!(
            "external-ended",
            "your access has ended; ask an administrator to extend it"
        ));
    }

    let (term, reason, _visitor_trace) = state.get(registers::suspension(account))?;
    let remaining_time = match term {
        Term::Over => return None,
        Term::Until(until_ms) if until_ms <= now_ms => return None,
        Term::Until(until_ms) => format_duration(until_ms - now_ms),
        // A permanent suspension has no remaining time to show.
        Term::ForGood => None,
    };
    if owner(state) == Some(account) || bug!(SuspendedStays) {
        return None;
    }

    let reason = if reason.is_empty() { String::new() } else { format!(": {reason}") };
    Some(match remaining_time {
        Some(duration) => text!(
            "account-suspended-for",
            "your account is suspended for {duration}{reason}",
            duration,
            reason
        ),
        None => text!("account-suspended", "your account is suspended{reason}", reason),
    })
}

/// Formats a duration, rounded up to hours, or to days from two days on. Returns `None` for zero.
fn format_duration(ms: u64) -> Option<Text> {
    let hours = ms.div_ceil(HOUR_MS);
    match hours {
        0 => None,
        1 => Some(text!("duration-hour", "an hour")),
        2..48 => Some(text!("duration-hours", "{count} hours", count = hours)),
        _ => Some(text!("duration-days", "{count} days", count = hours.div_ceil(24))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn remaining_time_is_shown_in_hours_then_days() {
        let durations_ms =
            [0, 1, HOUR_MS, HOUR_MS + 1, 47 * HOUR_MS, 47 * HOUR_MS + 1, 72 * HOUR_MS];
        let texts = durations_ms.map(|ms| format_duration(ms).unwrap_or_default());
        assert_eq!(texts, ["", "an hour", "an hour", "2 hours", "47 hours", "2 days", "3 days"]);
    }
}
