//! Creates app passwords. An app password is a generated password with limited rights, for a client
//! that can neither ask for a second factor nor open a sign-on provider's page, such as on IRC.
//!
//! An app password is stored as one of the account's devices, whose ID is the password's hash. So
//! it is listed and revoked like any other device, and ends with the login that created it.
//! `sessions/auth/login.rs` recognises it at a login.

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

/// The ID of the device under which `password` is stored, if it is an app password. An app password
/// has 128 random bits, so a fast hash is enough.
pub(crate) fn device_of(password: &Secret) -> DeviceId {
    let hash = blake3::derive_key("chatty 1 app passwords", password.reveal().as_bytes());
    DeviceId::new(first_sixteen(&hash.into()))
}

/// Derives the password that this request creates. A retry by the same login derives the same
/// password on any server.
fn derive_password(context: &RequestContext<'_>, login: LoginClaims) -> Secret {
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

        let device_name = format!("{APP_PASSWORD_PREFIX}{}", self.name.trim());
        if context.state().devices(account).iter().any(|(.., device)| device.name == device_name) {
            let reason = text!(
                "app-password-exists",
                "you already have an app password with that name; revoke it, or choose another name"
            );
            return Err((ErrorReason::Conflict, reason));
        }

        // The requesting device becomes a source: revoking it revokes the app password too.
        let mut origin = DeviceOrigin::inherited(context.state(), account, login.device);
        origin.sources.insert(login.device);

        let device = device_of(&derive_password(context, login));
        context.add_device(login, device, device_name, origin)?;
        respond_with_password(self, context)
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        respond_with_password(self, context)
    }
}

fn respond_with_password(
    request: &CreateAppPassword,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    let password = derive_password(context, context.require_login()?);
    context.answer(AppPassword::new(request.name.trim().into(), password).to_item());
    context.done();
    Ok(())
}
