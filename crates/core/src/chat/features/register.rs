//! Registration: a guest gets a permanent name and a password. The account, with its rooms and
//! direct messages, stays the same.

use serde::{Deserialize, Serialize};

use super::{After, Ask, Effect, Feature, Refusal, Text, Turn, cost};
use crate::chat::sessions::accounts::Proved;
use crate::chat::sessions::claims::Taken;
use crate::io::PasswordWork;
use crate::types::secret::{PASSWORD_BYTES_MAX, Secret};
use crate::wire::session::{Why, check_nick};

/// The maximum length of a device name, in bytes.
pub const DEVICE_BYTES_MAX: usize = 100;

/// Gives the requester's account a permanent name and a password. All other sessions end and older
/// tokens become invalid. An already registered user gives their current password to register a
/// different name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Register {
    /// The name, which must be the requester's or free.
    pub name: String,
    /// The password.
    pub password: Secret,
    /// The name of the requesting device; see `devices.rs`.
    pub device: String,
}

impl Feature for Register {
    const EFFECT: Effect = Effect::Changes;
}

impl Ask for Register {
    fn cost(&self) -> u64 {
        4 * cost::WRITE
    }

    fn texts(&self) -> Vec<Text<'_>> {
        vec![Text::name(&self.name), password_text(&self.password), device_text(&self.device)]
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        check_nick(&self.name).map_err(|why| (Why::Invalid, why))?;
        check_device(&self.device)?;
        turn.must_be_free(&self.name)?;
        let hash = turn.rooms().password(turn.account()).map(|password| password.hash.to_string());
        let work = match hash {
            Some(hash) => PasswordWork::Check { given: self.password.clone(), hashes: vec![hash] },
            None => {
                self.password.check_new().map_err(|why| (Why::Invalid, why))?;
                PasswordWork::Hash(self.password.clone())
            }
        };
        let proved = turn.prove(work)?;
        if proved == Proved::Later || turn.register_name(&self.name, &proved)? == Taken::Later {
            return Ok(());
        }
        if let Proved::New(hash) = proved {
            turn.set_password(hash, &self.device)?;
        }
        turn.done();
        Ok(())
    }
}

/// A password as a text field, for the length check.
pub(super) fn password_text(password: &Secret) -> Text<'_> {
    Text { what: "password", text: password.reveal(), max: PASSWORD_BYTES_MAX }
}

/// A device name as a text field, for the length check.
pub(super) fn device_text(device: &str) -> Text<'_> {
    Text { what: "device name", text: device, max: DEVICE_BYTES_MAX }
}

/// Validates a device name.
pub(crate) fn check_device(device: &str) -> Result<(), Refusal> {
    if device.is_empty() || device.contains(char::is_control) {
        let why = "the device name can't be empty or contain control characters";
        return Err((Why::Invalid, why.into()));
    }
    Ok(())
}

/// Updates where the user can post, and ends sessions that used an old password.
pub(super) fn changed(after: &mut After<'_>) {
    after.changed_everywhere(after.event.actor);
    after.end_old_logins();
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
