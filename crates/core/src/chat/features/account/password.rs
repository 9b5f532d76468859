//! Changes the password of a user who knows the current one. This invalidates the account's other
//! tokens, and ends its other sessions as each server receives the change.
//!
//! Hashing is slow, so it happens outside the event loop, and the request runs twice. The first run
//! asks for the old password to be verified and the new one hashed. The second stores the hash.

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

        let Some(current) = context.state().password(context.account()) else {
            let reason = text!(
                "no-password-yet",
                "you are a guest and have no password; register to set one"
            );
            return Err((ErrorReason::Forbidden, reason));
        };

        let work = PasswordWork::Change {
            hash: current.hash.to_string(),
            given: self.old.clone(),
            new: self.new.clone(),
        };
        let PasswordCheck::NewHash(new_hash) = context.check_password(work)? else {
            // The work has only begun. A wrong password is an error in the second run.
            return Ok(());
        };

        // The requesting device stays logged in, with a new token.
        let device_name = context.device_name();
        context.set_password(new_hash, &device_name)?;
        context.done();
        Ok(())
    }
}
