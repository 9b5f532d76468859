//! An account's second factor: time-based one-time passwords (RFC 6238) and recovery codes. The
//! authenticator app's key and the recovery codes are all derived from one random [`FactorSetup`].

use std::fmt;

use chatty_derive::{New, update};
use serde::{Deserialize, Serialize};
use totp_rs::{Builder, Totp};

use crate::text;
use crate::types::secret::Secret;
use crate::types::translatable::{Arg, Text};

#[doc(hidden)]
pub const RECOVERY_CODES: u8 = 10;
const RECOVERY_CODE_BYTES: usize = 10;
const KEY_BYTES: usize = 20;

/// A new second factor. The client makes it, so that no server keeps state before the user has confirmed it.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct FactorSetup([u8; 32]);

impl FactorSetup {
    /// Creates a second factor from the output of a cryptographic random number generator.
    pub const fn new(random: [u8; 32]) -> Self {
        Self(random)
    }

    #[doc(hidden)]
    pub fn key_bytes(&self) -> Vec<u8> {
        blake3::derive_key("chatty 1 TOTP key", &self.0)[..KEY_BYTES].to_vec()
    }

    /// The key in base 32, to type into an authenticator app.
    pub fn key(&self) -> String {
        totp_rs::Secret::from(self.key_bytes()).to_base32()
    }

    /// The `otpauth://` address for a QR code.
    pub fn uri(&self, chat_name: &str, user: &str) -> String {
        let issuer = escape_label(chat_name);
        let user = escape_label(user);
        format!("otpauth://totp/{issuer}:{user}?secret={}&issuer={issuer}", self.key())
    }

    /// The recovery codes. Each can be used once in place of a code from the authenticator app.
    pub fn recovery_codes(&self) -> Vec<String> {
        let key = blake3::derive_key("chatty 1 recovery codes", &self.0);
        let mut codes = Vec::with_capacity(usize::from(RECOVERY_CODES));
        for index in 0..RECOVERY_CODES {
            let hash = blake3::keyed_hash(&key, &[index]);
            codes.push(Secret::of(&hash.as_bytes()[..RECOVERY_CODE_BYTES]).in_groups());
        }
        codes
    }

    /// The code that an authenticator app shows at a time.
    pub fn code_at(&self, unix_ms: u64) -> Secret {
        Secret::new(totp(self.key_bytes()).generate(unix_ms / 1000).to_string())
    }
}

impl fmt::Debug for FactorSetup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("FactorSetup")
    }
}

/// Percent-encodes the chat's name or the user's name for an `otpauth://` address.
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

/// The generator of codes for a key. It uses SHA-1, six digits and steps of 30 seconds, and also
/// accepts the codes of the previous and the next step.
#[doc(hidden)]
pub fn totp(key: Vec<u8>) -> Totp {
    Builder::new().with_secret(key).with_skew(1).build_noncompliant()
}

/// Someone gave the account's password with a wrong code. Sent to sessions that follow their account, and with the list
/// of devices, for a week or until the password is changed.
#[update(118)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct WrongCodes {
    /// The last time, in Unix milliseconds.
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
