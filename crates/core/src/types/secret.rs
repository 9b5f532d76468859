//! What nobody must read in a log: passwords, and the secrets of links.
//!
//! The secret of a link is bytes written in letters. They may stand in any address, and small and capital ones mean the
//! same.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The fewest characters that a new password may have. Guesses are slowed down, so a short one is good enough if it is
/// not a word.
pub const PASSWORD_CHARS_MIN: usize = 8;
/// The most bytes that a password may have.
pub const PASSWORD_BYTES_MAX: usize = 1024;
const LETTERS: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";

/// A password, the secret of a link, or a whole link. It is never shown in a log, an error or a dump.
#[derive(Clone, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct Secret(String);

impl Secret {
    /// As it was typed or pasted.
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// These bytes in letters.
    pub fn of(bytes: &[u8]) -> Self {
        let (mut text, mut held, mut bits) = (String::new(), 0_usize, 0_u32);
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

    /// The bytes; `None` if these are no such letters.
    pub fn bytes(&self) -> Option<Vec<u8>> {
        let (mut bytes, mut held, mut bits) = (Vec::new(), 0_usize, 0_u32);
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

    /// The secret itself: for whoever hashes or sends it, or is to be shown it.
    pub fn reveal(&self) -> &str {
        &self.0
    }

    /// Whether it can be a new password.
    ///
    /// # Errors
    /// What is wrong with it and what to do.
    pub fn check_new(&self) -> Result<(), String> {
        if super::password::normalize(self).0.chars().count() < PASSWORD_CHARS_MIN {
            return Err(format!("a password must have at least {PASSWORD_CHARS_MIN} characters"));
        }
        if self.0.len() > PASSWORD_BYTES_MAX {
            return Err(format!("a password can have at most {PASSWORD_BYTES_MAX} bytes"));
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
        fn bytes_are_read_as_they_were_written_in_either_case(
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
    fn a_secret_does_not_show_itself() {
        assert_eq!(format!("{:?}", Secret::new("correct horse")), "Secret");
    }

    #[test]
    fn a_new_password_is_neither_short_nor_endless() {
        let fits = |length| Secret::new("ä".repeat(length)).check_new().is_ok();
        assert_eq!([7, 8, 512, 513].map(fits), [false, true, true, false]);
    }
}
