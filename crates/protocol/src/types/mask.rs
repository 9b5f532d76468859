//! Masks: `nick!user@host` patterns, and the host names that they are matched against.

use super::id::AccountId;
use super::strings::name::fold;

/// The user part of everyone's mask.
pub const USER: &str = "~u";
/// The length of a host name.
pub const HOST_LETTERS: usize = 10;

/// A user's host name, which reveals no address.
pub fn host(account: AccountId) -> String {
    let hash = blake3::derive_key("chatty host name", &account.host_bits().to_be_bytes());
    hash.iter().take(HOST_LETTERS).map(|byte| char::from(b'a' + byte % 26)).collect()
}

/// Whether a text matches a pattern in which `*` is any text and `?` is any character. Case is ignored.
pub fn matches(pattern: &str, text: &str) -> bool {
    let [pattern, text] =
        [pattern, text].map(|original| fold(original).chars().collect::<Vec<_>>());
    let mut p = 0;
    let mut t = 0;
    let mut star = None;
    while t < text.len() {
        match (pattern.get(p), star) {
            (Some('*'), _) => (p, star) = (p + 1, Some((p + 1, t))),
            (Some(c), _) if *c == '?' || *c == text[t] => (p, t) = (p + 1, t + 1),
            // The last star takes one more character.
            (_, Some((after, from))) => (p, t, star) = (after, from + 1, Some((after, from + 1))),
            (_, None) => return false,
        }
    }
    pattern[p..].iter().all(|c| *c == '*')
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
