//! Whether an account is active, and what each reason for being inactive stops. That depends on the
//! [`Scope`], which is the kind of credential in use, such as a login, an API token or a webhook.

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
    Deleted,
    Suspended,
    /// The sign-on provider no longer admits its user.
    RefusedByProvider,
    /// The chat requires a second factor, and the account has none.
    LacksFactor,
    /// Its user has to log in at the sign-on provider again.
    SignOnExpired,
}

impl Inactivity {
    /// All reasons, in the order in which they are reported.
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
            // A room's alerts must not stop because someone has left or is on holiday.
            Scope::Webhook => matches!(self, Self::Suspended | Self::RefusedByProvider),
        }
    }

    /// The refusal for an account, or `None` if this reason does not apply to it.
    fn refusal(self, state: &ReplicatedState, now_ms: u64, account: AccountId) -> Option<Refusal> {
        let expired = || {
            let reason = text!(
                "login-expired",
                "your single sign-on has expired; log in to the web app again, which also resumes your other devices"
            );
            (ErrorReason::LoginExpired, reason)
        };

        match self {
            Self::Deleted => state.account_deletion(account).map(|_| {
                let is_erased = state.is_account_erased(account);
                let cause = if is_erased { Cause::AccountErased } else { Cause::AccountDeleted };
                (ErrorReason::BadToken, cause.text())
            }),
            Self::Suspended => Some((ErrorReason::Forbidden, suspension(state, now_ms, account)?)),
            Self::RefusedByProvider => state.is_refused_by_provider(account).then(expired),
            Self::LacksFactor => state.lacks_required_factor(account).then(factor_required),
            Self::SignOnExpired => state.is_login_expired(account).then(expired),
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
    replicated: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
    scope: Scope,
) -> Result<(), Refusal> {
    let is_ignored = |inactivity| match inactivity {
        Inactivity::Deleted => bug!(DeletedAccountAttaches),
        Inactivity::RefusedByProvider => bug!(RefusedUsersWebhookPosts),
        Inactivity::Suspended | Inactivity::LacksFactor | Inactivity::SignOnExpired => false,
    };

    // An app depends on its responsible user. That user can't be an external member, who could read
    // the app's rooms with its token.
    if let Some((user, _)) = replicated.app(account)
        && (check_active(replicated, now_ms, user, Scope::Webhook).is_err()
            || replicated.is_external(user))
    {
        let reason = text!(
            "app-paused",
            "this app is paused, because the account of its responsible user is not active"
        );
        return Err((ErrorReason::Forbidden, reason));
    }

    for inactivity in Inactivity::ALL {
        if inactivity.stops(scope) && !is_ignored(inactivity) {
            inactivity.check(replicated, now_ms, account)?;
        }
    }
    Ok(())
}

/// Whether an account is inactive for a reason that its user can't end. It then gets no roles and
/// no rooms.
pub(crate) fn is_removed(replicated: &ReplicatedState, now_ms: u64, account: AccountId) -> bool {
    [Inactivity::Deleted, Inactivity::Suspended, Inactivity::RefusedByProvider]
        .into_iter()
        .any(|inactivity| inactivity.check(replicated, now_ms, account).is_err())
        || replicated.is_replaced(account)
}

/// The refusal for an account that has to set up a second factor.
pub(crate) fn factor_required() -> Refusal {
    let reason = text!(
        "second-factor-required",
        "this chat requires a second factor; log in with the web app or `chatty login` to set one up"
    );
    (ErrorReason::SecondFactorRequired, reason)
}

/// The message for a user who is suspended now, or `None` if they are not. An external member whose
/// access has ended counts as suspended. A suspension never applies to the owner.
pub(crate) fn suspension(state: &ReplicatedState, now_ms: u64, account: AccountId) -> Option<Text> {
    let access_ends_ms = state.external(account).and_then(|external| external.ends_ms);
    if access_ends_ms.is_some_and(|ends_ms| ends_ms <= now_ms) {
        return Some(text!(
            "external-ended",
            "your access has ended; ask an administrator to extend it"
        ));
    }

    let (term, reason, _) = state.get(registers::suspension(account))?;
    let duration = match term {
        Term::Over => return None,
        Term::Until(until_ms) => {
            // The suspension is over if no time remains.
            let remaining_ms = until_ms.checked_sub(now_ms)?;
            Some(format_duration(remaining_ms)?)
        }
        Term::ForGood => None,
    };
    if owner(state) == Some(account) || bug!(SuspendedStays) {
        return None;
    }

    let reason = if reason.is_empty() { String::new() } else { format!(": {reason}") };
    Some(match duration {
        Some(duration) => text!(
            "account-suspended-for",
            "your account is suspended for {duration}{reason}",
            duration,
            reason
        ),
        None => text!("account-suspended", "your account is suspended{reason}", reason),
    })
}

/// Formats a remaining time, or returns `None` if it is zero.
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
        let texts = [0, 1, HOUR_MS, HOUR_MS + 1, 47 * HOUR_MS, 47 * HOUR_MS + 1, 72 * HOUR_MS];
        let texts = texts.map(|ms| format_duration(ms).unwrap_or_default());
        assert_eq!(texts, ["", "an hour", "an hour", "2 hours", "47 hours", "2 days", "3 days"]);
    }
}
