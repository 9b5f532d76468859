//! Converts between emoji and Slack's names for them, and finds `:name:` codes in text. Slack's
//! messages and reactions need this, and so do Mattermost's.
//!
//! Slack's names come from `emoji-names.txt`. GitHub's shortcodes and Unicode's names, which come
//! from the `emojis` crate, are accepted too, because the senders of webhooks use them.
//!
//! A name may end with a skin tone, which Slack numbers from 2 to 6: `+1::skin-tone-3` is 👍🏼.
//! An emoji of two people may have two tones, as in `handshake::skin-tone-2-5`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use emojis::Emoji;

/// The longest name of an emoji, in bytes.
const NAME_BYTES_MAX: usize = 100;
/// The most bytes in which an emoji's code points are written. The longest emoji needs about 60.
const CODE_POINTS_BYTES_MAX: usize = 100;
/// Separates an emoji's name from the numbers of its skin tones.
const TONE_PREFIX: &str = "::skin-tone-";
/// Slack's number for the first of [`SKIN_TONES`].
const FIRST_TONE_NUMBER: usize = 2;
/// Unicode's skin tone modifiers, from light to dark.
const SKIN_TONES: [char; 5] = ['🏻', '🏼', '🏽', '🏾', '🏿'];
/// The names of images that only Slack has, each with a standard emoji that resembles it.
const ALIASES: [(&str, &str); 2] = [("simple_smile", "🙂"), ("thumbsup_all", "👍")];

/// The emoji for each of Slack's names. A line of the file has an emoji and then all its names.
static BY_SLACK_NAME: LazyLock<BTreeMap<&str, &str>> = LazyLock::new(|| {
    let lines = include_str!("emoji-names.txt").lines().filter(|line| !line.starts_with("//"));
    let rows = lines.filter_map(|line| line.split_once(' '));
    let names = rows.flat_map(|(emoji, names)| names.split(' ').map(move |name| (name, emoji)));
    names.chain(ALIASES).collect()
});

/// The emoji for each of Unicode's names, in snake case.
static BY_UNICODE_NAME: LazyLock<BTreeMap<String, &Emoji>> =
    LazyLock::new(|| emojis::iter().map(|emoji| (snake_case(emoji.name()), emoji)).collect());

fn snake_case(name: &str) -> String {
    name.to_lowercase().replace([' ', '-'], "_")
}

/// The emoji with a name such as `tada`, `flag-jp`, `+1::skin-tone-3` or
/// `handshake::skin-tone-2-5`.
pub(crate) fn by_name(name: &str) -> Option<&'static str> {
    let (name, tones) = split_tones(name);
    let by_slack_name = BY_SLACK_NAME.get(name).copied();
    let emoji = by_slack_name
        .or_else(|| emojis::get_by_shortcode(name).map(Emoji::as_str))
        .or_else(|| emojis::get(&flag(name)?).map(Emoji::as_str))
        .or_else(|| BY_UNICODE_NAME.get(&snake_case(name)).map(|emoji| emoji.as_str()))?;
    // Skin tones that are invalid, or that this emoji can't have, are ignored.
    Some(with_tones(emoji, tones).unwrap_or(emoji))
}

/// The name of an emoji, with its skin tone if it has one. `None` if `text` is not an emoji.
pub(super) fn name_of(text: &str) -> Option<String> {
    let emoji = emojis::get(text)?;
    // The first variant is the one without a skin tone.
    let base = emoji.skin_tones().and_then(|mut variants| variants.next()).unwrap_or(emoji);

    // Skip any shortcode that Slack uses for a different emoji.
    let means_same_in_slack = |shortcode: &&str| {
        BY_SLACK_NAME.get(shortcode).is_none_or(|in_slack| emojis::get(in_slack) == Some(base))
    };
    let name = match base.shortcodes().find(means_same_in_slack) {
        Some(shortcode) => shortcode.to_owned(),
        None => snake_case(base.name()),
    };

    match SKIN_TONES.iter().position(|tone| text.contains(*tone)) {
        Some(index) => Some(format!("{name}{TONE_PREFIX}{}", index + FIRST_TONE_NUMBER)),
        None => Some(name),
    }
}

/// Splits a name such as `+1::skin-tone-3` into its base name and its tones' numbers: `+1` and `3`.
/// The second part is empty if the name has no skin tone.
pub(super) fn split_tones(name: &str) -> (&str, &str) {
    name.split_once(TONE_PREFIX).unwrap_or((name, ""))
}

/// The skin tone modifier for one of Slack's numbers.
fn tone(number: &str) -> Option<char> {
    let index = number.parse::<usize>().ok()?.checked_sub(FIRST_TONE_NUMBER)?;
    SKIN_TONES.get(index).copied()
}

/// The variant of an emoji with the skin tones in `numbers`, such as `3`, or `2-5` for two people.
fn with_tones(emoji: &str, numbers: &str) -> Option<&'static str> {
    let (first, last) = numbers.split_once('-').unwrap_or((numbers, numbers));
    let first_tone = tone(first)?;
    let last_tone = tone(last)?;

    // In a variant with a single modifier, that modifier is both the first and the last.
    let mut variants = emojis::get(emoji)?.skin_tones()?.map(Emoji::as_str);
    variants.find(|variant| {
        let tones = || variant.chars().filter(|c| SKIN_TONES.contains(c));
        tones().next() == Some(first_tone) && tones().next_back() == Some(last_tone)
    })
}

/// The flag for a name such as `flag-jp`, which Unicode spells in regional indicator letters.
fn flag(name: &str) -> Option<String> {
    const INDICATOR_A: u32 = 0x1f1e6;
    let to_indicator =
        |letter: u8| char::from_u32(INDICATOR_A + u32::from(letter.checked_sub(b'a')?));
    name.strip_prefix("flag-")?.bytes().map(to_indicator).collect()
}

/// The emoji for code points such as `1f44d-1f3fc`, which Slack's editor writes beside its name.
pub(super) fn by_code_points(hex: &str) -> Option<String> {
    if hex.len() > CODE_POINTS_BYTES_MAX {
        return None;
    }
    hex.split('-').map(|point| char::from_u32(u32::from_str_radix(point, 16).ok()?)).collect()
}

/// If a text starts with a `:name:` code, returns the name, including any skin tones. The name need
/// not be that of a known emoji.
pub(crate) fn name_at(text: &str) -> Option<&str> {
    let text = text.strip_prefix(':')?;
    let mut end = name_length(text);
    if end == 0 {
        return None;
    }

    if let Some(tones) = text[end..].strip_prefix(TONE_PREFIX) {
        end += TONE_PREFIX.len() + name_length(tones);
    }
    text[end..].starts_with(':').then(|| &text[..end])
}

/// How many bytes at the start of a text can belong to an emoji's name.
fn name_length(text: &str) -> usize {
    let is_in_name = |byte: &u8| byte.is_ascii_alphanumeric() || b"_+-".contains(byte);
    text.bytes().take(NAME_BYTES_MAX).take_while(is_in_name).count()
}

/// Whether the colons around `name` belong to an address, a time or a path rather than to an emoji.
/// `before` and `after` are the texts on either side of the `:name:`.
pub(crate) fn is_in_identifier(before: &str, name: &str, after: &str) -> bool {
    // A double colon, as in `std::thread::spawn`.
    if before.ends_with(':') {
        return true;
    }

    // Any other identifier has a letter or a digit directly before the colon.
    let is_word_character = |c: char| c.is_ascii_alphanumeric();
    if !before.ends_with(is_word_character) {
        return false;
    }

    // The identifier goes on after the name, as in `12:100:30` or `2001:db8:a::1`. Another emoji
    // may follow directly, as in `ok:tada::tada:`, but not after a name that could be a number.
    let is_number = name.bytes().all(|byte| byte.is_ascii_hexdigit());
    let continues_with_colon = after.starts_with(':') && (is_number || name_at(after).is_none());
    if after.starts_with(is_word_character) || continues_with_colon {
        return true;
    }

    // A number that follows more than a plain word is a position, as in `main.rs:100:`. After a
    // plain word, as in `nice:100:`, it is an emoji.
    let before_last_letters = before.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    is_number && before_last_letters.ends_with(|c: char| c.is_ascii_graphic())
}
