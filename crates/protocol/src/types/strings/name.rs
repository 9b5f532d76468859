//! Decides when two spellings are the same user name or room name, and checks that a new name reads
//! in one direction.
//!
//! Names are compared in their *folded* form. So `café` is one name whether it is in upper or lower
//! case, in full-width letters, or has its accent as a separate character.
//!
//! The rules come from PRECIS, the IETF's framework for comparing names. Room names follow its
//! `UsernameCaseMapped` profile (RFC 8265), which ignores width, case and composition. User names
//! follow `Nickname` (RFC 8266), which also ignores compatibility forms, such as `ﬁ` for `fi`. One
//! function serves both: the Unicode normal form NFKC, which `Nickname` uses, also maps widths, and
//! changes nothing else in the names that RFC 8265 allows.
//!
//! No PRECIS crate is used, because those also reject characters that existing names contain, such
//! as 😀.

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

use crate::text;
use crate::types::translatable::Text;

/// The folded form of a name, which is used for comparison and never displayed.
pub fn fold(name: &str) -> String {
    if name.is_ascii() {
        return name.to_ascii_lowercase();
    }
    // Some symbols contain capitals (㎐) and lowercasing decomposes some letters (İ), so normalize
    // both before and after.
    name.nfkc().collect::<String>().to_lowercase().nfkc().collect()
}

/// The name with its accents joined to their letters (NFC). macOS types them as separate
/// characters.
pub fn composed(name: &str) -> String {
    name.nfc().collect()
}

/// Whether a character is in a range that Unicode reserves for right-to-left scripts.
const fn is_rtl(c: char) -> bool {
    matches!(c,
        '\u{590}'..='\u{8ff}' | '\u{fb1d}'..='\u{fdff}' | '\u{fe70}'..='\u{feff}'
            | '\u{10800}'..='\u{10fff}' | '\u{1e800}'..='\u{1efff}')
}

fn is_rtl_letter(c: char) -> bool {
    c.is_alphabetic() && is_rtl(c)
}

/// Checks that a new name has a single direction. Otherwise its parts could be reordered with the
/// surrounding text and two names could look the same. This is the Bidi Rule of RFC 5893, as used
/// by RFC 8265. Existing names are not affected.
///
/// # Errors
/// The name has right-to-left letters, and breaks the rule. The error explains the rule.
pub fn check_direction(name: &str) -> Result<(), Text> {
    if !name.chars().any(is_rtl_letter) {
        return Ok(());
    }

    let has_ltr_letter = name.chars().any(|c| c.is_alphabetic() && !is_rtl(c));
    // The Bidi Rule allows either of these two kinds of digits, but not both.
    let has_ascii_digit = name.chars().any(|c| c.is_ascii_digit());
    let has_arabic_indic_digit = name.chars().any(|c| matches!(c, '\u{660}'..='\u{669}'));
    let is_mixed = has_ltr_letter || (has_ascii_digit && has_arabic_indic_digit);

    // Combining marks, such as vowel signs, may follow the last letter or digit.
    let last = name.chars().rev().find(|c| !is_combining_mark(*c));
    let has_valid_start = name.starts_with(is_rtl_letter);
    let has_valid_end = last.is_some_and(|c| is_rtl_letter(c) || c.is_numeric());

    if is_mixed || !has_valid_start || !has_valid_end {
        return Err(text!(
            "name-mixed-directions",
            "{name:?} mixes text directions; a right-to-left name must start with a letter, end \
             with a letter or digit, and not mix scripts or kinds of digits",
            name
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Converts a name to full-width letters.
    fn wide(name: &str) -> String {
        // The full-width forms of visible ASCII are at a fixed offset from it.
        let widen = |c: char| match c {
            '!'..='~' => char::from_u32(u32::from(c) + 0xfee0).unwrap(),
            c => c,
        };
        name.chars().map(widen).collect()
    }

    proptest! {
        #[test]
        fn all_spellings_of_a_name_are_one(name in "[a-zà-öø-ýα-ρа-я가-힣]{1,12}") {
            let decomposed: String = name.nfd().collect();
            let spellings =
                [name.to_uppercase(), decomposed.to_uppercase(), wide(&name), decomposed];
            for spelling in spellings {
                prop_assert_eq!(fold(&spelling), fold(&name));
            }
        }

        #[test]
        fn folding_is_idempotent(name in ".{0,12}") {
            let folded = fold(&name);
            prop_assert_eq!(fold(&folded), folded);
        }
    }

    #[test]
    fn other_letters_are_other_names() {
        let folded = ["tea", "tee", "teå", "теа", "茶", "te", "😀"].map(fold);
        let different: std::collections::BTreeSet<&String> = folded.iter().collect();
        assert_eq!(different.len(), folded.len());
    }

    #[test]
    fn composing_preserves_case_and_width() {
        assert_eq!(composed("Cafe\u{301}"), "Caf\u{e9}");
        assert_eq!(composed("Ｔｅａ"), "Ｔｅａ");
    }

    #[test]
    fn a_name_reads_in_one_direction() {
        for name in ["ann", "Zoë-2", "שלום", "שלום-2", "مرحبا", "بيت٢", "سَلَامٌ", "😀", "王芳"]
        {
            assert_eq!(check_direction(name), Ok(()));
        }
        for name in ["שלוםann", "annשלום", "2שלום", "שלום!", "بيت1٢"] {
            assert!(check_direction(name).is_err(), "{name}");
        }
    }
}
