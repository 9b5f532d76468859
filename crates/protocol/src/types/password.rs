//! Password normalisation: the same password typed on two keyboards must give the same hash.
//!
//! This applies the mappings of the `OpaqueString` profile (RFC 8265, section 4.2): non-ASCII spaces become U+0020, and
//! the result is put in NFC. Case and width are kept, and so are leading and trailing spaces. The profile's list of
//! disallowed characters is not enforced, because existing passwords may contain them.

use unicode_normalization::UnicodeNormalization as _;

use super::secret::Secret;

/// Whether a character is in the Unicode category Zs.
const fn is_space(c: char) -> bool {
    matches!(
        c,
        ' ' | '\u{a0}' | '\u{1680}' | '\u{2000}'
            ..='\u{200a}' | '\u{202f}' | '\u{205f}' | '\u{3000}'
    )
}

/// Returns the form in which a new password is hashed.
pub fn normalize(password: &Secret) -> Secret {
    let mapped: String =
        password.reveal().chars().map(|c| if is_space(c) { ' ' } else { c }).collect();
    Secret::new(mapped.as_str().nfc().collect::<String>())
}

/// Returns the distinct forms to compare with a stored hash, normalised first. Older hashes are of the password as it
/// was typed then: most likely as it is typed now, or with decomposed accents. An ASCII password has one form.
pub fn spellings(password: &Secret) -> Vec<Secret> {
    let mut forms = vec![normalize(password)];
    for form in [password.clone(), Secret::new(password.reveal().nfd().collect::<String>())] {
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
