//! Values that must never appear in a log: passwords and the secrets of links.
//!
//! A link's secret is bytes in a URL-safe, case-insensitive base-32 encoding.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::text;
use crate::types::translatable::Text;

/// The minimum length of a new password, in characters. Guessing is throttled, so a short password
/// suffices if it is not a word.
pub const PASSWORD_CHARS_MIN: usize = 8;
/// The maximum length of a password, in bytes.
pub const PASSWORD_BYTES_MAX: usize = 1024;
const LETTERS: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";

/// A password, the secret of a link, or a whole link. It is never shown in a log, an error or a dump.
#[derive(Clone, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct Secret(String);

impl Secret {
    /// Wraps text as it was typed or pasted.
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// Encodes bytes in base 32.
    pub fn of(bytes: &[u8]) -> Self {
        let mut text = String::new();
        let mut held = 0_usize;
        let mut bits = 0_u32;
        for byte in bytes {
            held = (held << 8) | usize::from(*byte);
            bits += 8;
            while bits >= 5 {
                bits -= 5;
                text.push(letter(held >> bits));
            }
            held &= (1 << bits) - 1;
        }

        if bits > 0 {
            text.push(letter(held << (5 - bits)));
        }
        Self(text)
    }

    /// Decodes the secret from base 32. Returns `None` if it is malformed.
    pub fn bytes(&self) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        let mut held = 0_usize;
        let mut bits = 0_u32;
        for typed in self.0.bytes() {
            let typed = typed.to_ascii_lowercase();
            held = (held << 5) | LETTERS.iter().position(|letter| *letter == typed)?;
            bits += 5;
            if bits >= 8 {
                bits -= 8;
                bytes.push(u8::try_from(held >> bits).ok()?);
                held &= (1 << bits) - 1;
            }
        }
        (bits < 5 && held == 0).then_some(bytes)
    }

    /// The secret in groups of four characters, for a person to copy.
    pub(crate) fn in_groups(&self) -> String {
        self.0.as_bytes().chunks(4).map(String::from_utf8_lossy).collect::<Vec<_>>().join("-")
    }

    /// A code that a person has copied, without separators, case and width, and with digits for look-alike letters.
    #[doc(hidden)]
    pub fn as_typed_code(&self) -> Self {
        let folded = super::strings::name::fold(&self.0).replace('o', "0").replace(['i', 'l'], "1");
        Self(folded.replace(|c: char| !c.is_alphanumeric(), ""))
    }

    /// Exposes the secret for hashing, sending or displaying it.
    pub fn reveal(&self) -> &str {
        &self.0
    }

    /// Checks that this is acceptable as a new password.
    ///
    /// # Errors
    /// What is wrong with it and how to fix it.
    pub fn check_new(&self) -> Result<(), String> {
        Ok(self.validate_new()?)
    }

    /// Like [`Self::check_new`], with an error that can be translated.
    pub fn validate_new(&self) -> Result<(), Text> {
        self.check_new_with(PASSWORD_CHARS_MIN)
    }

    /// Like [`Self::check_new`], with a server's own minimum length.
    #[doc(hidden)]
    pub fn check_new_with(&self, chars_min: usize) -> Result<(), Text> {
        if super::password::normalize(self).0.chars().count() < chars_min {
            return Err(text!(
                "password-too-short",
                "a password must have at least {min} characters",
                min = chars_min
            ));
        }

        if self.0.len() > PASSWORD_BYTES_MAX {
            return Err(text!(
                "password-too-long",
                "a password can have at most {max} bytes",
                max = PASSWORD_BYTES_MAX
            ));
        }
        Ok(())
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret")
    }
}

/// The letter for the last five of these bits.
fn letter(bits: usize) -> char {
    char::from(LETTERS[bits & 31])
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn bytes_round_trip_in_either_case(
            bytes in prop::collection::vec(any::<u8>(), 0..40),
        ) {
            let secret = Secret::of(&bytes);
            prop_assert_eq!(Secret::new(secret.reveal().to_uppercase()).bytes(), Some(bytes));
        }
    }

    #[test]
    fn the_secret_of_a_link_is_short() {
        assert_eq!(Secret::of(&[255; 16]).reveal(), "zzzzzzzzzzzzzzzzzzzzzzzzzw");
        for bad in ["u", "0", "zz!", "zzz"] {
            assert_eq!(Secret::new(bad).bytes(), None, "{bad}");
        }
    }

    #[test]
    fn debug_output_hides_the_secret() {
        assert_eq!(format!("{:?}", Secret::new("correct horse")), "Secret");
    }

    #[test]
    fn new_password_length_is_limited() {
        let fits = |length| Secret::new("ä".repeat(length)).check_new().is_ok();
        assert_eq!([7, 8, 512, 513].map(fits), [false, true, true, false]);
    }
}
