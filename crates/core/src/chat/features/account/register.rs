//! Registration, which gives a guest a permanent name and a password. The account, with its rooms
//! and direct messages, stays the same. A user who already has a password can give it to register
//! another name.
//!
//! The request runs up to three times, because it waits twice: for the password to be hashed or
//! verified, and for the other servers to answer its claim to the name.
//!
//! This file also has the checks of passwords and device names that the other account features
//! share, and the reaction to any change of an account's credentials.

pub use chatty_protocol::features::account::register::{DEVICE_BYTES_MAX, RegisterAccount};

use crate::chat::features::account::login::status::login_status_if_in_use;
use crate::chat::features::{
    CommitContext, FeatureHandler, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::sessions::auth::credentials::PasswordCheck;
use crate::chat::sessions::auth::nick_claims::ClaimStatus;
use crate::io::PasswordWork;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::secret::{PASSWORD_BYTES_MAX, Secret};
use crate::wire::session::{ErrorReason, validate_nick};

impl FeatureHandler for RegisterAccount {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::Rule("Without a second factor, an app password can too", |_, context| {
            context.require_own_password()
        }),
        Audit::One(&[AuditAction::PasswordSet]),
    );
    const COST: u64 = 4 * cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.name), password_text(&self.password), device_text(&self.device)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        validate_nick(&self.name).map_err(|error| (ErrorReason::Invalid, error))?;
        check_device(&self.device)?;
        context.require_free_nick(&self.name)?;

        // Verify the account's password if it has one. Otherwise hash the new one.
        let stored_hash =
            context.state().password(context.account()).map(|password| password.hash.to_string());
        let work = match stored_hash {
            Some(hash) => PasswordWork::Check { given: self.password.clone(), hashes: vec![hash] },
            None => {
                self.password
                    .check_new_with(context.limits().password_chars)
                    .map_err(|error| (ErrorReason::Invalid, error))?;
                PasswordWork::Hash(self.password.clone())
            }
        };

        // After either `Pending`, the request runs again.
        let password_check = context.check_password(work)?;
        if password_check == PasswordCheck::Pending {
            return Ok(());
        }
        let claim = context.register_name(&self.name, &password_check)?;
        if claim == ClaimStatus::Pending {
            return Ok(());
        }

        if let PasswordCheck::NewHash(hash) = password_check {
            context.set_password(hash, &self.device)?;
        }
        context.done();
        Ok(())
    }
}

/// A password as a text field, for the length check.
pub(crate) fn password_text(password: &Secret) -> TextField<'_> {
    TextField { what: "password", text: password.reveal(), max: PASSWORD_BYTES_MAX }
}

/// A device name as a text field, for the length check.
pub(crate) fn device_text(device: &str) -> TextField<'_> {
    TextField { what: "device name", text: device, max: DEVICE_BYTES_MAX }
}

/// Checks that a device name is not empty and has no control characters.
pub(crate) fn check_device(device: &str) -> Result<(), Refusal> {
    if device.is_empty() || device.contains(char::is_control) {
        let reason = text!(
            "device-name-invalid",
            "the device name can't be empty or contain control characters"
        );
        return Err((ErrorReason::Invalid, reason));
    }
    Ok(())
}

/// Runs on each server once a change to an account is on its disk, such as a new registered name,
/// password, second factor or link to the sign-on provider.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    let account = context.event.actor;
    // Where the user can post may have changed, so send them their rooms again.
    context.changed_everywhere(account);
    // End the sessions that used the old credentials.
    context.review_sessions(account);
    super::ntfy::on_login_changed(context);

    let is_login_status_sent = login_status_if_in_use(context.state(), account).is_some();
    if is_login_status_sent {
        context.changed_for_own_devices();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn device_name_is_one_nonempty_line() {
        let is_valid = ["bob's phone", "", "bob's\nphone"].map(|name| check_device(name).is_ok());
        assert_eq!(is_valid, [true, false, false]);
    }
}
