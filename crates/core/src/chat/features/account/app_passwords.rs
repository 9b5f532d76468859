//! App passwords, for clients that can neither ask for a code nor open a provider's page.
//!
//! Like a certificate, each is stored as a device, whose ID is its hash. So it is listed and revoked like any other, and
//! ends with the login that created it.

pub use chatty_protocol::features::account::app_passwords::{
    APP_PASSWORD_PREFIX, AppPassword, CreateAppPassword,
};

use super::register::{check_device, device_text};
use crate::chat::accounts::DeviceOrigin;
use crate::chat::features::{
    FeatureHandler, FeatureUpdate, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::DeviceId;
use crate::types::secret::Secret;
use crate::types::token::LoginClaims;
use crate::types::{first_sixteen, to_bytes};
use crate::wire::session::ErrorReason;

/// The device that a password would be. It has 128 random bits, so a fast hash is enough.
pub(crate) fn device_of(password: &Secret) -> DeviceId {
    let hash = blake3::derive_key("chatty 1 app passwords", password.reveal().as_bytes());
    DeviceId::new(first_sixteen(&hash.into()))
}

/// A retry by the same login gets the same password at any server.
fn new_password(context: &RequestContext<'_>, login: LoginClaims) -> Secret {
    let seed = to_bytes(&(context.new_secret(), login));
    Secret::of(&context.token_key().sign("chatty 1 new app passwords", &seed).to_be_bytes())
}

impl FeatureHandler for CreateAppPassword {
    const ACCESS: Access<Self> =
        Access::new(Scopes::LOGIN, Needs::Nothing, Audit::One(&[AuditAction::AppPasswordCreated]));
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![device_text(&self.name)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let login = context.require_login()?;
        let account = context.account();
        check_device(self.name.trim())?;
        context.require_login_features()?;

        let name = format!("{APP_PASSWORD_PREFIX}{}", self.name.trim());
        if context.state().devices(account).iter().any(|(.., device)| device.name == name) {
            let reason = text!(
                "app-password-exists",
                "you already have an app password with that name; revoke it, or choose another name"
            );
            return Err((ErrorReason::Conflict, reason));
        }

        let mut origin = DeviceOrigin::inherited(context.state(), account, login.device);
        origin.sources.insert(login.device);
        context.add_device(login, device_of(&new_password(context, login)), name, origin)?;
        self.execute_retry(context)
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let password = new_password(context, context.require_login()?);
        context.answer(AppPassword::new(self.name.trim().into(), password).to_item());
        context.done();
        Ok(())
    }
}
