//! Registration: a guest gets a permanent name and a password. The account, with its rooms and
//! direct messages, stays the same.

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

        let hash =
            context.state().password(context.account()).map(|password| password.hash.to_string());
        let work = match hash {
            Some(hash) => PasswordWork::Check { given: self.password.clone(), hashes: vec![hash] },
            None => {
                self.password
                    .check_new_with(context.limits().password_chars)
                    .map_err(|error| (ErrorReason::Invalid, error))?;
                PasswordWork::Hash(self.password.clone())
            }
        };

        let proved = context.check_password(work)?;
        if proved == PasswordCheck::Pending
            || context.register_name(&self.name, &proved)? == ClaimStatus::Pending
        {
            return Ok(());
        }

        if let PasswordCheck::NewHash(hash) = proved {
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

/// Validates a device name.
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

/// Updates where the user can post, and ends sessions that used old credentials.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    context.changed_everywhere(context.event.actor);
    context.review_sessions(context.event.actor);
    super::ntfy::on_login_changed(context);
    if login_status_if_in_use(context.state(), context.event.actor).is_some() {
        context.changed_for_own_devices();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn device_name_is_one_nonempty_line() {
        let is_good = ["bob's phone", "", "bob's\nphone"].map(|name| check_device(name).is_ok());
        assert_eq!(is_good, [true, false, false]);
    }
}
