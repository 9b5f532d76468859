//! IRC-style masks: patterns such as `ann*!*@*`, which select users, for example to ban them.
//!
//! A mask is matched against a user's `nick!user@host`. chatty reveals no addresses, so the user
//! part is always [`USER`], and the host part is made up by [`host`].

use super::id::AccountId;
use super::strings::name::fold;

/// The middle part of every user's `nick!user@host`.
pub const USER: &str = "~u";
/// The length of a host name.
pub const HOST_LETTERS: usize = 10;

/// A user's host name: lower-case letters derived from their account's ID. It reveals no address.
pub fn host(account: AccountId) -> String {
    let hash = blake3::derive_key("chatty host name", &account.host_bits().to_be_bytes());
    hash.iter().take(HOST_LETTERS).map(|byte| char::from(b'a' + byte % 26)).collect()
}

/// Whether a text matches a pattern in which `*` is any text and `?` is any one character. Case is
/// ignored.
pub fn matches(pattern: &str, text: &str) -> bool {
    let pattern: Vec<char> = fold(pattern).chars().collect();
    let text: Vec<char> = fold(text).chars().collect();

    // A `*` first matches nothing. After each mismatch, the latest `*` matches one more character,
    // and the rest of the pattern is tried again from there.
    let mut pattern_at = 0;
    let mut text_at = 0;
    let mut latest_star: Option<Star> = None;
    while text_at < text.len() {
        match pattern.get(pattern_at) {
            Some('*') => {
                pattern_at += 1;
                latest_star = Some(Star { pattern_end: pattern_at, text_end: text_at });
            }
            Some(&wanted) if wanted == '?' || wanted == text[text_at] => {
                pattern_at += 1;
                text_at += 1;
            }
            _ => {
                let Some(star) = &mut latest_star else { return false };
                star.text_end += 1;
                pattern_at = star.pattern_end;
                text_at = star.text_end;
            }
        }
    }

    // The text is used up, so the rest of the pattern must be able to match nothing.
    pattern[pattern_at..].iter().all(|c| *c == '*')
}

/// A `*` in a pattern, and how much of the text it matches so far.
struct Star {
    /// The index in the pattern just after the `*`.
    pattern_end: usize,
    /// The index in the text just after the characters that the `*` matches.
    text_end: usize,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wildcards_match_without_regard_to_case() {
        for (pattern, text, is_match) in [
            ("*", "", true),
            ("?", "", false),
            ("ANN!*@*", "ann!~u@x", true),
            ("a*n", "an", true),
            ("a*n", "anna", false),
            ("*an?", "ananä", true),
            ("ann", "anna", false),
        ] {
            assert_eq!(matches(pattern, text), is_match, "{pattern} {text}");
        }
    }
}
