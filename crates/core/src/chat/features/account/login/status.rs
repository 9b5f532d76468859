//! Tells users how their account logs in: with a password, a second factor, or a single sign-on
//! provider.
//!
//! A client can ask for the [`LoginStatus`]. Once the chat or the account has used more than
//! passwords, the status is also sent unasked, at the start and after each change.

use chatty_protocol::features::account::login::status::LoginStatusFields;
pub use chatty_protocol::features::account::login::status::{GetLoginStatus, LoginStatus};

use crate::chat::features::account::provider::{expiry, has_former_issuer};
use crate::chat::features::account::second_factor;
use crate::chat::features::{CommitContext, FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::chat::state::ReplicatedState;
use crate::node::setting_table::{
    REQUIRE_SECOND_FACTOR, SSO_ADMIN_GROUP, SSO_DAYS, SSO_ISSUER, SSO_NAME,
};
use crate::types::id::AccountId;

fn login_status(state: &ReplicatedState, account: AccountId) -> LoginStatus {
    let registered_name = state.registered_name(account).map(str::to_owned);
    let has_provider = state.cluster_setting(SSO_ISSUER).is_some();
    let provider_name = has_provider
        .then(|| state.cluster_setting(SSO_NAME).unwrap_or_else(|| SSO_NAME.default.to_owned()));
    // A link to a provider that the chat has since replaced doesn't count.
    let is_linked = has_provider && state.is_linked(account) && !has_former_issuer(state, account);
    let has_password = state.password(account).is_some();

    LoginStatusFields {
        name: registered_name.or_else(|| state.nick(account)).unwrap_or_default(),
        has_password,
        has_second_factor: has_password && state.has_second_factor(account),
        recovery_codes_left: second_factor::recovery_codes_left(state, account),
        requires_second_factor: state.requires_second_factor(),
        is_linked,
        provider: provider_name,
        renew_by_ms: expiry::renew_by_ms(state, account),
        confirmation_ms: expiry::validity_ms(state),
    }
    .build()
}

/// The status to send unasked. Returns `None` if only passwords were ever in use: the chat has
/// never had a provider or a rule about second factors, and the account has never had a factor.
pub(crate) fn login_status_if_in_use(
    state: &ReplicatedState,
    account: AccountId,
) -> Option<LoginStatus> {
    let is_in_use = state.was_ever_set(SSO_ISSUER)
        || state.was_ever_set(REQUIRE_SECOND_FACTOR)
        || state.has(registers::second_factor(account));
    is_in_use.then(|| login_status(state, account))
}

impl FeatureHandler for GetLoginStatus {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let status = login_status(context.state(), context.account());
        context.respond::<Self>(&status);
        Ok(())
    }
}

/// Runs on each server once a cluster setting has changed. If the setting is about logins, checks
/// the sessions against it and sends all users their new status.
pub(crate) fn setting_changed(context: &mut CommitContext<'_>) {
    let changed_subkey = context.change.about;
    let is_changed = |setting| registers::cluster_setting(setting).key.about == changed_subkey;

    // End the sessions of accounts that now lack a required second factor. The provider matters
    // too: without one, the passwords of its users count again, and may need a factor.
    if is_changed(REQUIRE_SECOND_FACTOR) || is_changed(SSO_ISSUER) {
        context.review_all_sessions();
    }

    let login_settings = [REQUIRE_SECOND_FACTOR, SSO_ISSUER, SSO_NAME, SSO_DAYS, SSO_ADMIN_GROUP];
    if login_settings.into_iter().any(is_changed) {
        context.changed_for_all_devices();
    }
}
