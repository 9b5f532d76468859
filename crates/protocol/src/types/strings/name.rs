//! Name folding: `café` is one name whether it is composed or decomposed, uppercase or full-width.
//!
//! PRECIS defines equivalence: width, case and composition for room names (RFC 8265,
//! `UsernameCaseMapped`), and compatibility forms for user names (RFC 8266, `Nickname`). One
//! function serves both, because NFKC also maps widths and changes nothing else in names that RFC
//! 8265 allows.
//!
//! No PRECIS crate is used. Their character rules are stricter than those of the first release and
//! would reject existing names such as 😀. The tables of `unicode-normalization` are all that the
//! standard library lacks.

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

use crate::text;
use crate::types::translatable::Text;

/// The canonical form of a name, used for comparison and never displayed.
pub fn fold(name: &str) -> String {
    if name.is_ascii() {
        return name.to_ascii_lowercase();
    }
    // Some symbols contain capitals (㎐) and lowercasing decomposes some letters (İ), so normalize
    // both before and after.
    name.nfkc().collect::<String>().to_lowercase().nfkc().collect()
}

/// The name in NFC, which composes the separate accents that macOS types.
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
/// What is wrong with the name and how to fix it.
pub fn check_direction(name: &str) -> Result<(), Text> {
    if !name.chars().any(is_rtl_letter) {
        return Ok(());
    }

    let has_ltr_letter = name.chars().any(|c| c.is_alphabetic() && !is_rtl(c));
    let has_ascii_digit = name.chars().any(|c| c.is_ascii_digit());
    let has_arabic_indic_digit = name.chars().any(|c| matches!(c, '\u{660}'..='\u{669}'));
    let is_mixed = has_ltr_letter || (has_ascii_digit && has_arabic_indic_digit);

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
        let wide = |c: char| match c {
            '!'..='~' => char::from_u32(u32::from(c) + 0xfee0).unwrap(),
            c => c,
        };
        name.chars().map(wide).collect()
    }

    proptest! {
        #[test]
        fn all_spellings_of_a_name_are_one(name in "[a-zà-öø-ýα-ρа-я가-힣]{1,12}") {
            let apart: String = name.nfd().collect();
            for spelling in [name.to_uppercase(), apart.to_uppercase(), wide(&name), apart] {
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
