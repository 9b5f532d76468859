//! Completes a login whose password was correct: checks the second factor, makes any requested
//! change to how the account logs in, and issues the token. `chat/sessions/auth/login.rs` calls
//! this for every password login, and treats a plain [`Login`] as one without a code or a change.
//!
//! A [`LoginChange`] sets up or removes the second factor, or links the account to a user of the
//! single sign-on provider. Such a change is part of a login because it needs the same password and
//! code, and because an account that lacks a required second factor can't attach.

pub use chatty_protocol::features::account::login::with_code::{LoginChange, LoginWithCode};

use super::Login;
use crate::chat::access::{Inactivity, factor_required};
use crate::chat::features::account::provider;
use crate::chat::features::account::provider::{Proof, accounts};
use crate::chat::features::account::second_factor::{Attempt, RETRY_MS};
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::chat::state::logins::{CredentialChanges, StoredFactor};
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::{AccountId, Mid};
use crate::types::to_bytes;
use crate::wire::session::ErrorReason;

impl FeatureHandler for LoginWithCode {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ANONYMOUS,
        Needs::Secret,
        Audit::Each(&[
            AuditAction::SecondFactorAdded,
            AuditAction::SecondFactorRemoved,
            AuditAction::ProviderLinked,
            AuditAction::AdministratorGroupJoined,
            AuditAction::AdministratorGroupLeft,
        ]),
    );
    const COST: u64 = Login::COST;

    fn texts(&self) -> Vec<TextField<'_>> {
        self.login.texts()
    }

    /// Always refuses, as `Login` does. A login before the attach goes to `complete_login` instead.
    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.login.execute(context)
    }
}

/// Completes the login to the account whose stored password matched, and responds with a token.
pub(crate) fn complete_login(
    request: &LoginWithCode,
    context: &mut RequestContext<'_>,
    account: AccountId,
) -> Result<(), Refusal> {
    let device_name = &request.login.device;

    // The attempt's ID is derived from the request, so that a retry has the same ID on any server.
    let signed = to_bytes(&(context.change_id(), device_name, &request.code, &request.change));
    let id = Mid::new(context.token_key().sign("chatty 1 login attempts", &signed));

    let credentials = check_code_and_apply_change(request, context, Attempt { account, id })?;
    context.log_in_device(account, credentials.generation(), device_name)
}

/// Checks the request's code, and writes its change if it has one.
///
/// Returns the last change to each of the account's credentials, including the one just written.
/// The new token must name them all, and the state shows that write only once it is on disk.
fn check_code_and_apply_change(
    request: &LoginWithCode,
    context: &mut RequestContext<'_>,
    attempt: Attempt,
) -> Result<CredentialChanges, Refusal> {
    let account = attempt.account;
    let state = context.state();
    let current = state.credential_changes(account);

    // A suspended account can't change how it logs in.
    if request.change.is_some() {
        Inactivity::Suspended.check(state, context.clock_ms(), account)?;
    }

    if let Some(LoginChange::LinkProvider { proof }) = &request.change {
        let proof = Proof::open(context, proof)?;
        proof.check_unrevoked(context, account)?;
        let resolution = accounts::resolve(context, proof.identity.subject);
        // The link already exists, as it does in a retry.
        if resolution.is_linked_to(state, account) {
            return Ok(current);
        }

        accounts::check_linkable(context, &resolution, account)?;
        require_password_in_use(context, account)?;
        attempt.check_code(context, &request.code)?;
        let link = accounts::link(context, &resolution, account, &proof)?;
        return Ok(CredentialChanges { link, ..current });
    }

    require_password_in_use(context, account)?;

    // If this attempt has just changed the factor, this is a retry. Its code was for the old factor
    // and can't be checked again.
    let factor_age_ms = context.clock_ms().saturating_sub(current.factor.since.ms());
    if current.factor.id == attempt.id && factor_age_ms < RETRY_MS {
        return Ok(current);
    }

    // `None` removes the factor.
    let new_factor: Option<StoredFactor> = match &request.change {
        Some(LoginChange::Enrol { setup, code: new_code }) => {
            Some(attempt.confirm_setup(context, setup, new_code, &request.code)?)
        }
        Some(LoginChange::RemoveFactor) if state.requires_second_factor() => {
            let reason = text!(
                "second-factor-must-stay",
                "this chat requires a second factor; you can replace yours, but not turn it off"
            );
            return Err((ErrorReason::Forbidden, reason));
        }
        Some(LoginChange::RemoveFactor) if state.has_second_factor(account) => {
            attempt.check_code(context, &request.code)?;
            None
        }
        // An ordinary login, or one that asks to remove a factor that the account doesn't have.
        _ => {
            if state.lacks_required_factor(account) {
                return Err(factor_required());
            }
            attempt.check_code(context, &request.code)?;
            return Ok(current);
        }
    };

    let register = registers::second_factor(account);
    let value = (attempt.id, new_factor);
    let factor = context.change_credential(account, register, attempt.id, &value)?;
    Ok(CredentialChanges { factor, ..current })
}

/// Checks that single sign-on has not replaced the account's password. The old password stays
/// stored in that case, so it can still match.
fn require_password_in_use(
    context: &RequestContext<'_>,
    account: AccountId,
) -> Result<(), Refusal> {
    if context.state().is_provider_managed(account) {
        return Err(provider::password_refused());
    }
    if context.state().password(account).is_some() {
        return Ok(());
    }

    let reason = text!(
        "password-replaced-by-provider",
        "single sign-on replaced this password; ask the owner for a reset link"
    );
    Err((ErrorReason::Forbidden, reason))
}
