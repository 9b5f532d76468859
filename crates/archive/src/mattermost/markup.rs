//! Converts what Mattermost adds to Markdown, in the posts and channel topics of an import:
//!
//! ```text
//! @Ann          @ann          a mention of a user
//! ~town-square  #town-square  a link to a channel, with the name of its room in chatty
//! :tada:        🎉            an emoji code
//! ```
//!
//! The character that starts each of these is called a *mark*. A name that is not known stays as it
//! was typed. Mattermost's names for emoji are mostly Slack's, so Slack's table is used for them.

use std::collections::{BTreeMap, BTreeSet};

use super::identity::channel_id;
use crate::markdown::code_ranges;
use crate::slack::emoji;

/// The longest name of a user or a channel, in bytes.
const NAME_BYTES_MAX: usize = 64;
/// The endings by which Mattermost's emoji names give a skin tone, each with Slack's number for the
/// tone. The longest come first, because they end with the shorter ones.
const SKIN_TONES: [(&str, u8); 5] = [
    ("_medium_light_skin_tone", 3),
    ("_medium_dark_skin_tone", 5),
    ("_medium_skin_tone", 4),
    ("_light_skin_tone", 2),
    ("_dark_skin_tone", 6),
];
/// The emoji names that only Mattermost has, each with Slack's name for the same emoji.
const ALIASES: [(&str, &str); 5] = [
    ("blonde_man", "blond-haired-man"),
    ("doctor", "health_worker"),
    ("ca", "flag-ca"),
    ("pk", "flag-pk"),
    ("za", "flag-za"),
];

/// The users, channels and emoji that a message or a topic can refer to.
pub(super) struct Names {
    /// The usernames, in lower case.
    pub(super) users: BTreeSet<String>,
    /// The room's name for each channel that is public in its team, by the channel's ID.
    pub(super) channels: BTreeMap<String, String>,
    /// The names of the custom emoji.
    pub(super) emoji: BTreeSet<String>,
}

/// The converted form of a mention, a channel link or an emoji code.
struct Replacement {
    text: String,
    /// How many bytes of the original it replaces, including the mark.
    replaced_bytes: usize,
}

impl Names {
    /// Converts a text that was written in `team`, and adds the users whom it mentions to
    /// `mentions`. Code and URLs stay as they are.
    pub(super) fn convert(&self, text: &str, team: &str, mentions: &mut Vec<String>) -> String {
        let marks = ['@', '~', ':'];
        if !text.contains(marks) {
            return text.to_owned();
        }

        let mut code = code_ranges(text).peekable();
        let mut out = String::with_capacity(text.len());
        // Everything before this offset of `text` is already in `out`.
        let mut copied_up_to = 0;
        // The offset at which the most recent URL ends.
        let mut url_end = 0;
        for (mark_start, mark) in text.match_indices(marks) {
            // Drop the code spans that end before this mark.
            while code.next_if(|range| range.end <= mark_start).is_some() {}
            let is_in_code = code.peek().is_some_and(|range| range.contains(&mark_start));
            if mark_start < copied_up_to || mark_start < url_end || is_in_code {
                continue;
            }

            let before = &text[copied_up_to..mark_start];
            let rest = &text[mark_start..];
            if rest.starts_with("://") {
                url_end = mark_start + rest.find(char::is_whitespace).unwrap_or(rest.len());
                continue;
            }

            // A mark may be inside a word, as in an email address, or doubled, as in `~~`.
            let is_in_word = before.ends_with(|c: char| c.is_ascii_alphanumeric());
            let can_start_name = !is_in_word && !before.ends_with(mark);
            let replacement = match mark {
                ":" => self.convert_emoji_code(before, rest),
                "@" if can_start_name => self.convert_mention(rest, mentions),
                "~" if can_start_name => self.convert_channel_link(rest, team),
                _ => None,
            };

            if let Some(replacement) = replacement {
                out.push_str(before);
                out.push_str(&replacement.text);
                copied_up_to = mark_start + replacement.replaced_bytes;
            }
        }
        out + &text[copied_up_to..]
    }

    /// Converts the `@user` at the start of a text, and adds the user to `mentions`.
    fn convert_mention(&self, text: &str, mentions: &mut Vec<String>) -> Option<Replacement> {
        let user = possible_names(text).find(|name| self.users.contains(name))?;
        let mention =
            Replacement { text: format!("@{user}"), replaced_bytes: "@".len() + user.len() };
        mentions.push(user);
        Some(mention)
    }

    /// Converts the `~channel` at the start of a text to a `#room`.
    fn convert_channel_link(&self, text: &str, team: &str) -> Option<Replacement> {
        possible_names(text).find_map(|name| {
            let room = self.channels.get(&channel_id(team, &name))?;
            Some(Replacement { text: format!("#{room}"), replaced_bytes: "~".len() + name.len() })
        })
    }

    /// Converts the `:name:` at the start of a text. `before` is what precedes that text.
    fn convert_emoji_code(&self, before: &str, text: &str) -> Option<Replacement> {
        let name = emoji::name_at(text)?;
        let (code, after) = text.split_at(":".len() + name.len() + ":".len());
        let converted = self.emoji_named(name)?;
        // The `:a:` in the address `2001:db8:a::1`, for example, is not an emoji.
        if emoji::is_in_identifier(before, name, after) {
            return None;
        }
        Some(Replacement { text: converted, replaced_bytes: code.len() })
    }

    /// Looks up one of Mattermost's emoji names. Returns a standard emoji's characters, a custom
    /// one's `:name:`, or `None` if the name is unknown.
    pub(super) fn emoji_named(&self, name: &str) -> Option<String> {
        let name = name.to_ascii_lowercase();
        if self.emoji.contains(&name) {
            return Some(format!(":{name}:"));
        }
        emoji::by_name(&to_slack_name(&name)).map(str::to_owned)
    }
}

/// Translates an emoji's name to Slack's form. For example, `+1_dark_skin_tone` becomes
/// `+1::skin-tone-6-6`.
fn to_slack_name(name: &str) -> String {
    // An emoji of two people can end with two skin tones. A single tone is used twice.
    let (base, tones) = match split_tone(name) {
        Some((rest, last_tone)) => {
            let (base, first_tone) = split_tone(rest).unwrap_or((rest, last_tone));
            (base, format!("::skin-tone-{first_tone}-{last_tone}"))
        }
        None => (name, String::new()),
    };

    let alias = ALIASES.into_iter().find(|(mattermost_name, _)| *mattermost_name == base);
    let slack_base = alias.map_or(base, |(_, slack_name)| slack_name);
    format!("{slack_base}{tones}")
}

/// Splits the last skin tone off an emoji's name. Returns the rest, and Slack's number for the
/// tone.
fn split_tone(name: &str) -> Option<(&str, u8)> {
    SKIN_TONES.into_iter().find_map(|(ending, tone)| Some((name.strip_suffix(ending)?, tone)))
}

/// The names that may follow the mark at the start of a text, in lower case and longest first.
/// Punctuation at the end can belong to the name or to the sentence, so `@Cleo.M.` gives `cleo.m.`
/// and then `cleo.m`.
fn possible_names(text: &str) -> impl Iterator<Item = String> {
    let is_in_name = |byte: &u8| byte.is_ascii_alphanumeric() || b".-_".contains(byte);
    // The extra byte keeps the start of an overlong word from being taken for a name.
    let length = text.bytes().skip(1).take(NAME_BYTES_MAX + 1).take_while(is_in_name).count();
    let longest = text.get(1..=length);
    std::iter::successors(longest, |name| name.strip_suffix(['.', '-', '_']))
        .map(str::to_ascii_lowercase)
}
