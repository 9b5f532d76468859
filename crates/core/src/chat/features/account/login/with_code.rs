//! What follows a correct password: the second factor, and any change to how the account logs in.
//!
//! Those changes are logins because they need the same proofs, and because an account that lacks a required second
//! factor can't attach.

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

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.login.execute(context)
    }
}

/// Completes the login to the account whose stored password matched.
pub(crate) fn complete_login(
    login: &LoginWithCode,
    context: &mut RequestContext<'_>,
    account: AccountId,
) -> Result<(), Refusal> {
    let request = to_bytes(&(context.change_id(), &login.login.device, &login.code, &login.change));
    let id = Mid::new(context.token_key().sign("chatty 1 login attempts", &request));
    let changes = apply_login_change(login, context, Attempt { account, id })?;
    context.log_in_device(account, changes.generation(), &login.login.device)
}

/// Returns the account's credentials as they will be once the change is on disk.
fn apply_login_change(
    login: &LoginWithCode,
    context: &mut RequestContext<'_>,
    attempt: Attempt,
) -> Result<CredentialChanges, Refusal> {
    let account = attempt.account;
    let state = context.state();
    let current = state.credential_changes(account);
    if login.change.is_some() {
        Inactivity::Suspended.check(state, context.clock_ms(), account)?;
    }

    if let Some(LoginChange::LinkProvider { proof }) = &login.change {
        let proof = Proof::open(context, proof)?;
        proof.check_unrevoked(context, account)?;
        let found = accounts::resolve(context, proof.identity.subject);
        if found.is_linked_to(state, account) {
            return Ok(current);
        }

        accounts::check_linkable(context, &found, account)?;
        require_password_in_use(context, account)?;
        attempt.check_code(context, &login.code)?;
        let link = accounts::link(context, &found, account, &proof)?;
        return Ok(CredentialChanges { link, ..current });
    }

    require_password_in_use(context, account)?;
    let age_ms = context.clock_ms().saturating_sub(current.factor.since.ms());
    if current.factor.id == attempt.id && age_ms < RETRY_MS {
        return Ok(current);
    }

    let factor: Option<StoredFactor> = match &login.change {
        Some(LoginChange::Enrol { setup, code }) => {
            Some(attempt.confirm_setup(context, setup, code, &login.code)?)
        }
        Some(LoginChange::RemoveFactor) if state.requires_second_factor() => {
            let reason = text!(
                "second-factor-must-stay",
                "this chat requires a second factor; you can replace yours, but not turn it off"
            );
            return Err((ErrorReason::Forbidden, reason));
        }
        Some(LoginChange::RemoveFactor) if state.has_second_factor(account) => {
            attempt.check_code(context, &login.code)?;
            None
        }
        _ if state.lacks_required_factor(account) => return Err(factor_required()),
        _ => return attempt.check_code(context, &login.code).map(|()| current),
    };

    let register = registers::second_factor(account);
    let factor = context.change_credential(account, register, attempt.id, &(attempt.id, factor))?;
    Ok(CredentialChanges { factor, ..current })
}

fn require_password_in_use(
    context: &RequestContext<'_>,
    account: AccountId,
) -> Result<(), Refusal> {
    if context.state().is_provider_managed(account) {
        return Err(provider::password_refused());
    }
    let reason = text!(
        "password-replaced-by-provider",
        "single sign-on replaced this password; ask the owner for a reset link"
    );
    context.state().password(account).map(drop).ok_or((ErrorReason::Forbidden, reason))
}
