//! Normalises passwords, because the same password typed on two keyboards must give the same hash.
//!
//! The mappings are those of the `OpaqueString` profile (RFC 8265, section 4.2): non-ASCII spaces
//! become U+0020, and the result is put in NFC, the Unicode form with composed accents. Case and
//! width are kept, and so are leading and trailing spaces. The profile's list of disallowed
//! characters is not enforced, because existing passwords may contain them.

use unicode_normalization::UnicodeNormalization as _;

use super::secret::Secret;

/// Whether a character is a space separator (the Unicode category Zs).
const fn is_space(c: char) -> bool {
    matches!(
        c,
        ' ' | '\u{a0}' | '\u{1680}' | '\u{2000}'
            ..='\u{200a}' | '\u{202f}' | '\u{205f}' | '\u{3000}'
    )
}

/// Returns the form in which a new password is hashed.
pub fn normalize(password: &Secret) -> Secret {
    let with_ascii_spaces: String =
        password.reveal().chars().map(|c| if is_space(c) { ' ' } else { c }).collect();
    Secret::new(with_ascii_spaces.as_str().nfc().collect::<String>())
}

/// Returns the forms of a typed password to compare with a stored hash, without duplicates.
///
/// The normalised form comes first. The other two serve hashes from releases that did not
/// normalise: such a password was most likely typed as it is now, or with decomposed accents. For
/// an ASCII password, all three are the same.
pub fn spellings(password: &Secret) -> Vec<Secret> {
    let mut forms = vec![normalize(password)];
    let as_typed = password.clone();
    let decomposed = Secret::new(password.reveal().nfd().collect::<String>());
    for form in [as_typed, decomposed] {
        if !forms.contains(&form) {
            forms.push(form);
        }
    }
    forms
}

#[cfg(test)]
mod tests {
    use super::*;

    fn normalized(typed: &str) -> String {
        normalize(&Secret::new(typed)).reveal().to_owned()
    }

    #[test]
    fn accents_are_composed_and_other_spaces_become_ascii_spaces() {
        assert_eq!(normalized("cafe\u{301}\u{a0}au\u{3000}lait"), "caf\u{e9} au lait");
        // Example 16 of RFC 8265, section 4.3.
        assert_eq!(normalized("foo\u{1680}bar"), "foo bar");
    }

    #[test]
    fn case_width_and_outer_spaces_are_kept() {
        for typed in ["Correct Horse", " horse ", "\u{ff28}orse \u{2163}", "tab\there"] {
            assert_eq!(normalized(typed), typed);
        }
    }
}
