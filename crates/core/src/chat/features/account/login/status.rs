//! Tells users how their account logs in: with a password, a second factor, or a single sign-on
//! provider.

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
    let name = state.registered_name(account).map(str::to_owned);
    let has_provider = state.cluster_setting(SSO_ISSUER).is_some();
    let provider = has_provider
        .then(|| state.cluster_setting(SSO_NAME).unwrap_or_else(|| SSO_NAME.default.to_owned()));
    let has_password = state.password(account).is_some();

    LoginStatusFields {
        name: name.or_else(|| state.nick(account)).unwrap_or_default(),
        has_password,
        has_second_factor: has_password && state.has_second_factor(account),
        recovery_codes_left: second_factor::recovery_codes_left(state, account),
        requires_second_factor: state.requires_second_factor(),
        is_linked: has_provider && state.is_linked(account) && !has_former_issuer(state, account),
        provider,
        renew_by_ms: expiry::renew_by_ms(state, account),
        confirmation_ms: expiry::validity_ms(state),
    }
    .build()
}

/// The status, if more than a password has ever applied to the account.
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

/// Applies a changed cluster setting, if it is about logins.
pub(crate) fn setting_changed(context: &mut CommitContext<'_>) {
    let about = context.change.about;
    let is_changed = |setting| registers::cluster_setting(setting).key.about == about;

    // Without a provider, passwords count again.
    if is_changed(REQUIRE_SECOND_FACTOR) || is_changed(SSO_ISSUER) {
        context.review_all_sessions();
    }

    let login_settings = [REQUIRE_SECOND_FACTOR, SSO_ISSUER, SSO_NAME, SSO_DAYS, SSO_ADMIN_GROUP];
    if login_settings.into_iter().any(is_changed) {
        context.changed_for_all_devices();
    }
}
