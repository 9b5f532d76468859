//! Changing a password. This invalidates the account's other tokens, and ends its other sessions as
//! each server receives the change.

pub use chatty_protocol::features::account::password::ChangePassword;

use super::register::password_text;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::sessions::auth::credentials::PasswordCheck;
use crate::io::PasswordWork;
use crate::text;
use crate::types::audit::AuditAction;
use crate::wire::session::ErrorReason;

impl FeatureHandler for ChangePassword {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ACCOUNT,
        Needs::Rule("Without a second factor, an app password can too", |_, context| {
            context.require_own_password()
        }),
        Audit::One(&[AuditAction::PasswordSet]),
    );
    const COST: u64 = 2 * cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![password_text(&self.old), password_text(&self.new)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.new
            .check_new_with(context.limits().password_chars)
            .map_err(|error| (ErrorReason::Invalid, error))?;

        let hash =
            context.state().password(context.account()).map(|password| password.hash.to_string());
        let Some(hash) = hash else {
            let reason = text!(
                "no-password-yet",
                "you are a guest and have no password; register to set one"
            );
            return Err((ErrorReason::Forbidden, reason));
        };

        let given = self.old.clone();
        let new = self.new.clone();
        if let PasswordCheck::NewHash(hash) =
            context.check_password(PasswordWork::Change { given, hash, new })?
        {
            let device = context.device_name();
            context.set_password(hash, &device)?;
            context.done();
        }
        Ok(())
    }
}
