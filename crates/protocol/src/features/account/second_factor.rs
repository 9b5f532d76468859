//! An account's second factor: time-based one-time passwords (TOTP, RFC 6238) and recovery codes.
//!
//! The authenticator app's key and the recovery codes are all derived from one random
//! [`FactorSetup`]. The client shows them to its user, who confirms the setup with a code from the
//! app. Servers derive the same values from the setup to check codes.
//!
//! [`WrongCodes`] warns a user that someone knows their password but not their second factor.

use std::fmt;

use chatty_derive::{New, update};
use serde::{Deserialize, Serialize};
use totp_rs::{Builder, Totp};

use crate::text;
use crate::types::secret::Secret;
use crate::types::translatable::{Arg, Text};

/// The number of recovery codes of a second factor.
#[doc(hidden)]
pub const RECOVERY_CODES: u8 = 10;
/// The length of a recovery code, before it is encoded as text.
const RECOVERY_CODE_BYTES: usize = 10;
/// The length of the authenticator app's key: 160 bits, as RFC 4226 recommends.
const KEY_BYTES: usize = 20;

/// The random seed of a new second factor. The client generates it, so that no server has to store
/// anything before the user has confirmed the setup.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct FactorSetup([u8; 32]);

impl FactorSetup {
    /// Creates a second factor from the output of a cryptographic random number generator.
    pub const fn new(random: [u8; 32]) -> Self {
        Self(random)
    }

    /// The key from which the authenticator app computes its codes.
    #[doc(hidden)]
    pub fn key_bytes(&self) -> Vec<u8> {
        blake3::derive_key("chatty 1 TOTP key", &self.0)[..KEY_BYTES].to_vec()
    }

    /// The key in base 32, to type into an authenticator app.
    pub fn key(&self) -> String {
        totp_rs::Secret::from(self.key_bytes()).to_base32()
    }

    /// The `otpauth://` URI that an authenticator app reads from a QR code. The app lists the key
    /// under the chat's name and the user's name.
    pub fn uri(&self, chat_name: &str, user: &str) -> String {
        let issuer = escape_label(chat_name);
        let user = escape_label(user);
        format!("otpauth://totp/{issuer}:{user}?secret={}&issuer={issuer}", self.key())
    }

    /// The recovery codes. Each can be used once in place of a code from the authenticator app.
    pub fn recovery_codes(&self) -> Vec<String> {
        let recovery_key = blake3::derive_key("chatty 1 recovery codes", &self.0);
        let mut codes = Vec::with_capacity(usize::from(RECOVERY_CODES));
        for index in 0..RECOVERY_CODES {
            let hash = blake3::keyed_hash(&recovery_key, &[index]);
            let code = Secret::of(&hash.as_bytes()[..RECOVERY_CODE_BYTES]);
            // Groups of four characters are easier for a person to copy.
            codes.push(code.in_groups());
        }
        codes
    }

    /// The code that an authenticator app shows at the given time.
    pub fn code_at(&self, unix_ms: u64) -> Secret {
        let unix_seconds = unix_ms / 1000;
        Secret::new(totp(self.key_bytes()).generate(unix_seconds).to_string())
    }
}

/// Leaves out the seed, which is secret.
impl fmt::Debug for FactorSetup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("FactorSetup")
    }
}

/// Percent-encodes the chat's name or the user's name for the label of an `otpauth://` URI. The
/// label has the form `CHAT:USER`.
fn escape_label(text: &str) -> String {
    let mut escaped = String::new();
    for byte in text.bytes() {
        match byte {
            b'0'..=b'9' | b'a'..=b'z' | b'A'..=b'Z' | b'.' | b'-' => escaped.push(char::from(byte)),
            // Apps split the label at a colon, even an escaped one.
            b':' => escaped.push('_'),
            _ => escaped.push_str(&format!("%{byte:02X}")),
        }
    }
    escaped
}

/// Builds the generator that computes and checks the codes for a key. It uses SHA-1, six digits and
/// steps of 30 seconds, and also accepts the codes of the previous and the next step.
#[doc(hidden)]
pub fn totp(key: Vec<u8>) -> Totp {
    // The skew is the number of steps by which a code may be early or late. The other parameters
    // are the library's defaults. `build_noncompliant` skips their validation, so it can't fail.
    Builder::new().with_secret(key).with_skew(1).build_noncompliant()
}

/// Warns that someone tried to log in with the account's correct password and a wrong second-factor
/// code. Sent to sessions that follow their account, and with the device list. The warning ends
/// after a week, or when the password is changed.
#[update(118)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct WrongCodes {
    /// When the latest wrong code was given, in Unix milliseconds.
    pub at_ms: u64,
}

impl WrongCodes {
    /// The warning for the user.
    pub fn to_text(self) -> Text {
        text!(
            "wrong-codes-warning",
            "On {at}, someone gave your password with a wrong code. If that wasn't you, change your password.",
            at = Arg::Time(self.at_ms)
        )
    }
}
