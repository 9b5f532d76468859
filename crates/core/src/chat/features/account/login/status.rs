//! Tells users how their account logs in.

use chatty_protocol::features::account::login::status::LoginStatusFields;
pub use chatty_protocol::features::account::login::status::{GetLoginStatus, LoginStatus};

use crate::chat::features::account::provider::{expiry, has_former_issuer};
use crate::chat::features::account::second_factor;
use crate::chat::features::{
    CommitContext, FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::chat::rooms::Rooms;
use crate::node::setting_table::{
    REQUIRE_SECOND_FACTOR, SSO_ADMIN_GROUP, SSO_DAYS, SSO_ISSUER, SSO_NAME,
};
use crate::types::id::AccountId;
use crate::wire::session::Item;

fn login_status(rooms: &Rooms, account: AccountId) -> LoginStatus {
    let name = rooms.registered_name(account).map(str::to_owned);
    let provider = rooms
        .cluster_setting(SSO_ISSUER)
        .map(|_| rooms.cluster_setting(SSO_NAME).unwrap_or_else(|| SSO_NAME.default.to_owned()));
    let has_password = rooms.password(account).is_some();
    LoginStatusFields {
        name: name.or_else(|| rooms.nick(account)).unwrap_or_default(),
        has_password,
        has_second_factor: has_password && rooms.has_second_factor(account),
        recovery_codes_left: second_factor::recovery_codes_left(rooms, account),
        requires_second_factor: rooms.requires_second_factor(),
        is_linked: provider.is_some()
            && rooms.is_linked(account)
            && !has_former_issuer(rooms, account),
        provider,
        renew_by_ms: expiry::renew_by_ms(rooms, account),
        confirmation_ms: expiry::validity_ms(rooms),
    }
    .build()
}

/// The status, if more than a password has ever applied to the account.
pub(crate) fn login_status_if_in_use(rooms: &Rooms, account: AccountId) -> Option<LoginStatus> {
    let is_in_use = rooms.was_ever_set(SSO_ISSUER)
        || rooms.was_ever_set(REQUIRE_SECOND_FACTOR)
        || rooms.has(registers::second_factor(account));
    is_in_use.then(|| login_status(rooms, account))
}

impl FeatureHandler for GetLoginStatus {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);

    fn cost(&self) -> u64 {
        cost::LOOKUP
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let status = login_status(context.rooms(), context.account());
        context.answer(status.to_item());
        context.done();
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
    if [REQUIRE_SECOND_FACTOR, SSO_ISSUER, SSO_NAME, SSO_DAYS, SSO_ADMIN_GROUP]
        .into_iter()
        .any(is_changed)
    {
        context.changed_for_all_devices();
    }
}
