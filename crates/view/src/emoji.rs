//! Finds emoji by name, for reactions, for completion and in outgoing text.
//!
//! A *shortcode* is a name between colons, such as `:tada:`, as on GitHub and Slack. An emoji is
//! *fully qualified* if it has all the variation selectors that Unicode prescribes: the heart is
//! then U+2764 U+FE0F, and not U+2764 alone.
//!
//! The WebAssembly build has no emoji data, so there these functions know no names. The web app
//! loads its own data on demand, and passes its lookup function to [`set_shortcodes`].

use std::cell::Cell;

/// The maximum number of completions.
const COMPLETIONS_MAX: usize = 20;

/// An emoji with one of its names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NamedEmoji {
    /// The emoji, fully qualified.
    pub emoji: &'static str,
    /// The name, without colons.
    pub name: &'static str,
}

/// The fully qualified form of an emoji that was typed as itself or by name. The colons around a
/// name are optional. `None` if there is no such emoji.
pub fn lookup(typed: &str) -> Option<&'static str> {
    let name = typed.trim_matches(':').to_lowercase();
    data::qualified(typed)
        .or_else(|| data::all().find(|named| named.name == name).map(|named| named.emoji))
        .or_else(|| data::by_unicode_name(&name.replace('_', " ")))
}

/// A function that returns the emoji with exactly this name, which has no colons.
pub type Shortcodes = fn(name: &str) -> Option<String>;

thread_local! {
    /// The function with which [`replace_shortcodes`] looks names up.
    static SHORTCODES: Cell<Shortcodes> = const { Cell::new(built_in_shortcode) };
}

fn built_in_shortcode(name: &str) -> Option<String> {
    data::all().find(|named| named.name == name).map(|named| named.emoji.to_owned())
}

/// Sets the function with which the views on this thread look up the shortcodes in outgoing text.
pub fn set_shortcodes(shortcodes: Shortcodes) {
    SHORTCODES.set(shortcodes);
}

/// Replaces each known shortcode with its emoji, unless the shortcode is in code, in a word or in a
/// web address, or follows a backslash.
pub(crate) fn replace_shortcodes(text: &str) -> String {
    let mut result = String::new();
    let mut rest = text;
    // A colon may start a shortcode, and a backtick starts code.
    while let Some(start) = rest.find([':', '`']) {
        result.push_str(&rest[..start]);
        rest = &rest[start..];

        let is_in_word_or_escaped =
            result.ends_with(|c: char| c.is_alphanumeric() || matches!(c, '/' | '=' | '\\'));
        if !is_in_word_or_escaped
            && let Some((emoji, after)) = leading_shortcode(rest)
            && !ends_in_address(&result)
        {
            result.push_str(&emoji);
            rest = after;
            continue;
        }

        // Copy the colon, or the whole piece of code, unchanged.
        let length = if rest.starts_with(':') { ':'.len_utf8() } else { leading_code_len(rest) };
        result.push_str(&rest[..length]);
        rest = &rest[length..];
    }
    result + rest
}

/// The length in bytes of the code at the start of a text, with its opening and closing backticks.
/// Code that is never closed runs to the end of the text.
fn leading_code_len(text: &str) -> usize {
    // The fence is the opening run of backticks. An equal run closes the code.
    let after_fence = text.trim_start_matches('`');
    let fence = &text[..text.len() - after_fence.len()];
    match after_fence.find(fence) {
        Some(content_len) => fence.len() + content_len + fence.len(),
        None => text.len(),
    }
}

/// Whether the last word of a text is a web address.
fn ends_in_address(text: &str) -> bool {
    text.rsplit(char::is_whitespace).next().is_some_and(|word| word.contains("://"))
}

/// If a text starts with a known shortcode, returns its emoji and the text after the closing colon.
/// A shortcode that runs into a word, as in `:tada:b`, doesn't count.
fn leading_shortcode(text: &str) -> Option<(String, &str)> {
    let text = text.strip_prefix(':')?;
    let name_len = text.find(|c: char| !c.is_ascii_alphanumeric() && !"_+-".contains(c))?;
    let (name, rest) = text.split_at(name_len);
    let after = rest.strip_prefix(':')?;
    if name.is_empty() || after.starts_with(char::is_alphanumeric) {
        return None;
    }

    let find_emoji = SHORTCODES.get();
    Some((find_emoji(name)?, after))
}

/// The emoji whose names contain the typed text, best match first, each once.
pub fn complete(typed: &str) -> Vec<NamedEmoji> {
    let typed = typed.trim_matches(':').to_lowercase();
    let mut found: Vec<NamedEmoji> =
        data::all().filter(|named| named.name.contains(&typed)).collect();

    // `false` sorts first: the exact name, then the names that start with the text, then the rest.
    found.sort_by_key(|named| (named.name != typed, !named.name.starts_with(&typed)));

    // An emoji can have several names. Keep only its best match.
    let mut seen = std::collections::BTreeSet::new();
    found.into_iter().filter(|named| seen.insert(named.emoji)).take(COMPLETIONS_MAX).collect()
}

/// The built-in emoji data.
#[cfg(not(target_arch = "wasm32"))]
mod data {
    use crate::emoji::NamedEmoji;

    /// The fully qualified form of an emoji, or `None` if the text is not an emoji.
    pub(super) fn qualified(emoji: &str) -> Option<&'static str> {
        emojis::get(emoji).map(emojis::Emoji::as_str)
    }

    /// The emoji with this Unicode name, such as `thinking face`. Many of Slack's shortcodes are
    /// Unicode names with underscores.
    pub(super) fn by_unicode_name(name: &str) -> Option<&'static str> {
        emojis::iter().find(|emoji| emoji.name() == name).map(emojis::Emoji::as_str)
    }

    /// Every emoji, once for each of its shortcodes.
    pub(super) fn all() -> impl Iterator<Item = NamedEmoji> {
        emojis::iter().flat_map(|emoji| {
            emoji.shortcodes().map(|name| NamedEmoji { emoji: emoji.as_str(), name })
        })
    }
}

/// The same functions without any data.
#[cfg(target_arch = "wasm32")]
mod data {
    pub(super) const fn qualified(_: &str) -> Option<&'static str> {
        None
    }

    pub(super) const fn by_unicode_name(_: &str) -> Option<&'static str> {
        None
    }

    pub(super) const fn all() -> std::iter::Empty<crate::emoji::NamedEmoji> {
        std::iter::empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shortcodes_are_replaced_only_where_they_stand_alone() {
        assert_eq!(replace_shortcodes(":tada::+1: (:tada:) `x` :tada:"), "🎉👍 (🎉) `x` 🎉");
        for text in [
            "`:tada:`",
            "```\n:tada:",
            "\\:tada:",
            "a:tada:",
            ":tada:b",
            "https://a.org/:x:/",
            "https://a.org/wiki_:x:",
            "https://a.org/#:x:",
            "1:100:2",
            ":ahoy: :",
        ] {
            assert_eq!(replace_shortcodes(text), text);
        }
    }

    #[test]
    fn names_and_unqualified_emoji_give_the_qualified_form() {
        for typed in [":heart:", "Heart", "\u{2764}", "\u{2764}\u{fe0f}"] {
            assert_eq!(lookup(typed), Some("\u{2764}\u{fe0f}"), "{typed}");
        }
        assert_eq!(lookup(":thinking_face:"), Some("🤔"));
        assert_eq!(lookup(":no_such_emoji:"), None);
    }

    #[test]
    fn exact_name_completes_first() {
        assert_eq!(complete(":cat")[0].name, "cat");
        assert_eq!(complete(":thumbsu")[0].emoji, "👍");
        assert_eq!(complete("").len(), COMPLETIONS_MAX);
    }
}
