//! [`Secret`] wraps a text that must never appear in a log, such as a password or the secret of a
//! link. Its `Debug` output hides the text.
//!
//! Secrets that chatty generates are bytes, written in base 32 so that they are safe in a URL and
//! can be typed in either case. [`Secret::of`] encodes them, and [`Secret::bytes`] decodes them.
//!
//! This file also checks the length of new passwords.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::text;
use crate::types::translatable::Text;

/// The minimum length of a new password, in characters. Guessing is throttled, so a short password
/// suffices if it is not a word.
pub const PASSWORD_CHARS_MIN: usize = 8;
/// The maximum length of a password, in bytes.
pub const PASSWORD_BYTES_MAX: usize = 1024;
/// The alphabet of Crockford's base 32, which has no `i`, `l`, `o` or `u`.
const LETTERS: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";
const BITS_PER_LETTER: u32 = 5;

/// A password, the secret of a link, or a whole link. It is never shown in a log, an error or a
/// dump.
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
        // The lowest `pending_count` bits of `pending` have been read, but not written yet.
        let mut pending = 0_usize;
        let mut pending_count = 0_u32;
        for byte in bytes {
            pending = (pending << u8::BITS) | usize::from(*byte);
            pending_count += u8::BITS;
            while pending_count >= BITS_PER_LETTER {
                pending_count -= BITS_PER_LETTER;
                text.push(letter(pending >> pending_count));
            }
            pending = lowest_bits(pending, pending_count);
        }

        // Pad the remaining bits with zeros, to fill a last letter.
        if pending_count > 0 {
            text.push(letter(pending << (BITS_PER_LETTER - pending_count)));
        }
        Self(text)
    }

    /// Decodes the secret from base 32. Returns `None` if it is malformed.
    pub fn bytes(&self) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        // The lowest `pending_count` bits of `pending` have been read, but not written yet.
        let mut pending = 0_usize;
        let mut pending_count = 0_u32;
        for typed in self.0.bytes() {
            let typed = typed.to_ascii_lowercase();
            let value = LETTERS.iter().position(|letter| *letter == typed)?;
            pending = (pending << BITS_PER_LETTER) | value;
            pending_count += BITS_PER_LETTER;
            if pending_count >= u8::BITS {
                pending_count -= u8::BITS;
                bytes.push(u8::try_from(pending >> pending_count).ok()?);
                pending = lowest_bits(pending, pending_count);
            }
        }

        let is_only_padding_left = pending_count < BITS_PER_LETTER && pending == 0;
        is_only_padding_left.then_some(bytes)
    }

    /// The secret in groups of four characters, as in `4k7m-x2pq`, for a person to copy.
    pub(crate) fn in_groups(&self) -> String {
        self.0.as_bytes().chunks(4).map(String::from_utf8_lossy).collect::<Vec<_>>().join("-")
    }

    /// Normalises a code that a person has typed, so that it can be compared with the original.
    ///
    /// Separators and differences of case and width are removed. The letters `o`, `i` and `l`
    /// become the digits that they look like, so `4K7M-XOPL` becomes `4k7mx0p1`.
    #[doc(hidden)]
    pub fn as_typed_code(&self) -> Self {
        let folded = super::strings::name::fold(&self.0);
        let with_digits = folded.replace('o', "0").replace(['i', 'l'], "1");
        Self(with_digits.replace(|c: char| !c.is_alphanumeric(), ""))
    }

    /// Exposes the secret for hashing, sending or displaying it.
    pub fn reveal(&self) -> &str {
        &self.0
    }

    /// Checks that this secret is acceptable as a new password.
    ///
    /// # Errors
    /// The password is too short or too long. The error is an English sentence that gives the
    /// limit.
    pub fn check_new(&self) -> Result<(), String> {
        self.validate_new().map_err(String::from)
    }

    /// Like [`Self::check_new`], with an error that can be translated.
    pub fn validate_new(&self) -> Result<(), Text> {
        self.check_new_with(PASSWORD_CHARS_MIN)
    }

    /// Like [`Self::validate_new`], with a server's own minimum length in characters.
    #[doc(hidden)]
    pub fn check_new_with(&self, chars_min: usize) -> Result<(), Text> {
        // Characters are counted in the form that is hashed, where accents are composed.
        let normalized = super::password::normalize(self);
        if normalized.0.chars().count() < chars_min {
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

/// The letter that encodes the lowest five bits of `value`.
fn letter(value: usize) -> char {
    char::from(LETTERS[lowest_bits(value, BITS_PER_LETTER)])
}

/// The lowest `count` bits of `value`.
const fn lowest_bits(value: usize, count: u32) -> usize {
    value & ((1 << count) - 1)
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
        // An `ä` takes two bytes.
        let fits = |length| Secret::new("ä".repeat(length)).check_new().is_ok();
        assert_eq!([7, 8, 512, 513].map(fits), [false, true, true, false]);
    }
}
