//! Emoji by their `:name:`, as on GitHub and Slack.
//!
//! The WebAssembly build has no emoji data, so there these functions know no names. The web app loads its own on demand.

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

/// The fully qualified form of an emoji, or the emoji with this name. The colons are optional.
pub fn lookup(typed: &str) -> Option<&'static str> {
    let name = typed.trim_matches(':').to_lowercase();
    data::qualified(typed)
        .or_else(|| data::all().find(|found| found.name == name).map(|found| found.emoji))
        .or_else(|| data::by_unicode_name(&name.replace('_', " ")))
}

/// Returns the emoji with exactly this name.
pub type Shortcodes = fn(name: &str) -> Option<String>;

thread_local! {
    static SHORTCODES: Cell<Shortcodes> = const { Cell::new(built_in) };
}

fn built_in(name: &str) -> Option<String> {
    data::all().find(|found| found.name == name).map(|found| found.emoji.to_owned())
}

/// Sets the names that the views on this thread replace in outgoing text.
pub fn set_shortcodes(shortcodes: Shortcodes) {
    SHORTCODES.set(shortcodes);
}

/// Replaces each known `:name:`, unless it is in code, a word or an address, or follows a backslash.
pub(crate) fn replace_shortcodes(text: &str) -> String {
    let mut result = String::new();
    let mut rest = text;
    while let Some(at) = rest.find([':', '`']) {
        result.push_str(&rest[..at]);
        rest = &rest[at..];
        let is_inside = result.ends_with(|c: char| c.is_alphanumeric() || "/=\\".contains(c));
        if !is_inside
            && let Some((emoji, after)) = leading_shortcode(rest)
            && !ends_in_address(&result)
        {
            result.push_str(&emoji);
            rest = after;
            continue;
        }

        let code = rest.trim_start_matches('`');
        let length = match &rest[..rest.len() - code.len()] {
            "" => 1,
            fence => code.find(fence).map_or(rest.len(), |end| end + 2 * fence.len()),
        };
        result.push_str(&rest[..length]);
        rest = &rest[length..];
    }
    result + rest
}

/// Whether the last word of a text is a web address.
fn ends_in_address(text: &str) -> bool {
    text.rsplit(char::is_whitespace).next().is_some_and(|word| word.contains("://"))
}

/// The emoji whose shortcode starts a text, and what follows it.
fn leading_shortcode(text: &str) -> Option<(String, &str)> {
    let text = text.strip_prefix(':')?;
    let (name, rest) =
        text.split_at(text.find(|c: char| !c.is_ascii_alphanumeric() && !"_+-".contains(c))?);
    let after = rest
        .strip_prefix(':')
        .filter(|after| !name.is_empty() && !after.starts_with(char::is_alphanumeric))?;
    Some((SHORTCODES.get()(name)?, after))
}

/// The emoji whose names contain this text, best match first, each once.
pub fn complete(typed: &str) -> Vec<NamedEmoji> {
    let typed = typed.trim_matches(':').to_lowercase();
    let mut found: Vec<NamedEmoji> =
        data::all().filter(|found| found.name.contains(&typed)).collect();
    found.sort_by_key(|found| (found.name != typed, !found.name.starts_with(&typed)));
    let mut seen = std::collections::BTreeSet::new();
    found.into_iter().filter(|found| seen.insert(found.emoji)).take(COMPLETIONS_MAX).collect()
}

#[cfg(not(target_arch = "wasm32"))]
mod data {
    use crate::emoji::NamedEmoji;

    pub(super) fn qualified(emoji: &str) -> Option<&'static str> {
        emojis::get(emoji).map(emojis::Emoji::as_str)
    }

    /// Many of Slack's names are Unicode's, such as `thinking face`.
    pub(super) fn by_unicode_name(name: &str) -> Option<&'static str> {
        emojis::iter().find(|emoji| emoji.name() == name).map(emojis::Emoji::as_str)
    }

    pub(super) fn all() -> impl Iterator<Item = NamedEmoji> {
        emojis::iter().flat_map(|emoji| {
            emoji.shortcodes().map(|name| NamedEmoji { emoji: emoji.as_str(), name })
        })
    }
}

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
