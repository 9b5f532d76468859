//! Converts what Mattermost adds to Markdown: `@user`, `~channel` and `:emoji:`.

use std::collections::{BTreeMap, BTreeSet};

use super::identity::channel_id;
use crate::markdown::code_ranges;
use crate::slack::emoji;

/// The longest name of a user or a channel, in bytes.
const NAME_BYTES_MAX: usize = 64;
/// The endings of emoji names, longest first, with Slack's numbers for them.
const SKIN_TONES: [(&str, u8); 5] = [
    ("_medium_light_skin_tone", 3),
    ("_medium_dark_skin_tone", 5),
    ("_medium_skin_tone", 4),
    ("_light_skin_tone", 2),
    ("_dark_skin_tone", 6),
];
/// Names that only Mattermost has, with Slack's.
const ALIASES: [(&str, &str); 5] = [
    ("blonde_man", "blond-haired-man"),
    ("doctor", "health_worker"),
    ("ca", "flag-ca"),
    ("pk", "flag-pk"),
    ("za", "flag-za"),
];

/// The users, channels and emoji that a message or a topic can refer to.
pub(super) struct Names {
    pub(super) users: BTreeSet<String>,
    /// The names of the channels that are public in their teams, by ID.
    pub(super) channels: BTreeMap<String, String>,
    /// The names of the custom emoji.
    pub(super) emoji: BTreeSet<String>,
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
        let mut copied = 0;
        let mut url_end = 0;
        for (at, mark) in text.match_indices(marks) {
            // Drop the code spans that end before this mark.
            while code.next_if(|range| range.end <= at).is_some() {}
            let is_in_code = code.peek().is_some_and(|range| range.contains(&at));
            if at < copied || at < url_end || is_in_code {
                continue;
            }

            let before = &text[copied..at];
            let rest = &text[at..];
            let replacement = match mark {
                ":" if rest.starts_with("://") => {
                    url_end = at + rest.find(char::is_whitespace).unwrap_or(rest.len());
                    None
                }
                ":" => self.emoji_at(before, rest),
                // This mark is inside a word, as in an email address, or is doubled, as in `~~`.
                _ if before.ends_with(|c: char| c.is_ascii_alphanumeric())
                    || before.ends_with(mark) =>
                {
                    None
                }
                "@" => self.mention_at(rest, mentions),
                _ => self.channel_at(rest, team),
            };

            if let Some((replacement, length)) = replacement {
                out.extend([before, &replacement]);
                copied = at + length;
            }
        }
        out + &text[copied..]
    }

    /// The mention at the start of a text, and its length there.
    fn mention_at(&self, text: &str, mentions: &mut Vec<String>) -> Option<(String, usize)> {
        let user = names_at(text).find(|name| self.users.contains(name))?;
        let mention = (format!("@{user}"), 1 + user.len());
        mentions.push(user);
        Some(mention)
    }

    /// The `~channel` at the start of a text as a `#room`, and its length there.
    fn channel_at(&self, text: &str, team: &str) -> Option<(String, usize)> {
        names_at(text).find_map(|name| {
            let room = self.channels.get(&channel_id(team, &name))?;
            Some((format!("#{room}"), 1 + name.len()))
        })
    }

    /// The emoji at the start of a text, and its length there.
    fn emoji_at(&self, before: &str, text: &str) -> Option<(String, usize)> {
        let name = emoji::name_at(text)?;
        let (code, after) = text.split_at(name.len() + 2);
        let found = self.emoji(name)?;
        if emoji::is_in_identifier(before, name, after) {
            return None;
        }
        Some((found, code.len()))
    }

    /// A standard emoji's characters, or a custom one's `:name:`. The standard names are Slack's,
    /// apart from skin tones.
    pub(super) fn emoji(&self, name: &str) -> Option<String> {
        let name = name.to_ascii_lowercase();
        if self.emoji.contains(&name) {
            return Some(format!(":{name}:"));
        }

        // An emoji of two people can end with two skin tones.
        let (base, tones) = match split_tone(&name) {
            Some((rest, last)) => {
                let (base, first) = split_tone(rest).unwrap_or((rest, last));
                (base, format!("::skin-tone-{first}-{last}"))
            }
            None => (name.as_str(), String::new()),
        };
        let base = ALIASES.iter().find(|(alias, _)| *alias == base).map_or(base, |(_, name)| *name);
        emoji::by_name(&format!("{base}{tones}")).map(str::to_owned)
    }
}

/// Splits the last skin tone off an emoji's name. Returns the rest, and Slack's number for the
/// tone.
fn split_tone(name: &str) -> Option<(&str, u8)> {
    SKIN_TONES.into_iter().find_map(|(ending, tone)| Some((name.strip_suffix(ending)?, tone)))
}

/// The names that may follow a text's first character, longest first. Punctuation at the end can
/// belong to the name or to the sentence.
fn names_at(text: &str) -> impl Iterator<Item = String> {
    let is_in_name = |byte: &u8| byte.is_ascii_alphanumeric() || b".-_".contains(byte);
    let length = text.bytes().skip(1).take(NAME_BYTES_MAX + 1).take_while(is_in_name).count();
    std::iter::successors(text.get(1..=length), |name| name.strip_suffix(['.', '-', '_']))
        .map(str::to_ascii_lowercase)
}
