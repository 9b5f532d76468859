//! Converts between emoji and Slack's names for them, and finds `:name:` codes in text. GitHub's
//! shortcodes and Unicode's names are accepted too, because webhooks' senders use them.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use emojis::Emoji;

/// The longest name of an emoji, in bytes.
const NAME_BYTES_MAX: usize = 100;
const TONE_PREFIX: &str = "::skin-tone-";
/// Slack's number for the first of [`SKIN_TONES`].
const FIRST_TONE_NUMBER: usize = 2;
const SKIN_TONES: [char; 5] = ['🏻', '🏼', '🏽', '🏾', '🏿'];
/// Slack's own images that have a close equivalent.
const ALIASES: [(&str, &str); 2] = [("simple_smile", "🙂"), ("thumbsup_all", "👍")];

static BY_SLACK_NAME: LazyLock<BTreeMap<&str, &str>> = LazyLock::new(|| {
    let lines = include_str!("emoji-names.txt").lines().filter(|line| !line.starts_with("//"));
    let rows = lines.filter_map(|line| line.split_once(' '));
    let names = rows.flat_map(|(emoji, names)| names.split(' ').map(move |name| (name, emoji)));
    names.chain(ALIASES).collect()
});

static BY_UNICODE_NAME: LazyLock<BTreeMap<String, &Emoji>> =
    LazyLock::new(|| emojis::iter().map(|emoji| (snake_case(emoji.name()), emoji)).collect());

fn snake_case(name: &str) -> String {
    name.to_lowercase().replace([' ', '-'], "_")
}

/// The emoji with a name such as `tada`, `flag-jp`, `+1::skin-tone-3` or
/// `handshake::skin-tone-2-5`.
pub(crate) fn by_name(name: &str) -> Option<&'static str> {
    let (name, tones) = split_tones(name);
    let emoji = (BY_SLACK_NAME.get(name).copied())
        .or_else(|| emojis::get_by_shortcode(name).map(Emoji::as_str))
        .or_else(|| emojis::get(&flag(name)?).map(Emoji::as_str))
        .or_else(|| BY_UNICODE_NAME.get(&snake_case(name)).map(|emoji| emoji.as_str()))?;
    Some(with_tones(emoji, tones).unwrap_or(emoji))
}

/// An emoji's name, with any skin tone.
pub(super) fn name_of(text: &str) -> Option<String> {
    let emoji = emojis::get(text)?;
    let base = emoji.skin_tones().and_then(|mut all| all.next()).unwrap_or(emoji);

    // Skip any shortcode that Slack uses for a different emoji.
    let means_same_in_slack =
        |name: &&str| BY_SLACK_NAME.get(name).is_none_or(|emoji| emojis::get(emoji) == Some(base));
    let name = match base.shortcodes().find(means_same_in_slack) {
        Some(shortcode) => shortcode.to_owned(),
        None => snake_case(base.name()),
    };

    match SKIN_TONES.iter().position(|tone| text.contains(*tone)) {
        Some(index) => Some(format!("{name}{TONE_PREFIX}{}", index + FIRST_TONE_NUMBER)),
        None => Some(name),
    }
}

/// A name without its skin tones, and their numbers.
pub(super) fn split_tones(name: &str) -> (&str, &str) {
    name.split_once(TONE_PREFIX).unwrap_or((name, ""))
}

/// The skin tone with one of Slack's numbers.
fn tone(number: &str) -> Option<char> {
    let index = number.parse::<usize>().ok()?.checked_sub(FIRST_TONE_NUMBER)?;
    SKIN_TONES.get(index).copied()
}

/// The variant of an emoji with the skin tones in `numbers`, such as `3`, or `2-5` for two people.
fn with_tones(emoji: &str, numbers: &str) -> Option<&'static str> {
    let (first, last) = numbers.split_once('-').unwrap_or((numbers, numbers));
    let wanted = (Some(tone(first)?), Some(tone(last)?));
    emojis::get(emoji)?.skin_tones()?.map(Emoji::as_str).find(|variant| {
        let tones = || variant.chars().filter(|c| SKIN_TONES.contains(c));
        (tones().next(), tones().next_back()) == wanted
    })
}

/// The flag for a name such as `flag-jp`, which Unicode spells in regional indicator letters.
fn flag(name: &str) -> Option<String> {
    const INDICATOR_A: u32 = 0x1f1e6;
    let letter = |c: u8| char::from_u32(INDICATOR_A + u32::from(c.checked_sub(b'a')?));
    name.strip_prefix("flag-")?.bytes().map(letter).collect()
}

/// Reads code points such as `1f44d-1f3fc`, which rich text has beside an emoji's name.
pub(super) fn by_code_points(hex: &str) -> Option<String> {
    hex.split('-').map(|point| char::from_u32(u32::from_str_radix(point, 16).ok()?)).collect()
}

/// The name, with its skin tones, in the `:name:` that starts a text.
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

/// Whether a `:name:` between these texts belongs to an address, a time or a path, as in
/// `2001:db8:a::1`, `12:100:30`, `main.rs:100:` and `std::thread::spawn`.
pub(crate) fn is_in_identifier(before: &str, name: &str, after: &str) -> bool {
    let is_word = |c: char| c.is_ascii_alphanumeric();
    let is_hex = name.bytes().all(|byte| byte.is_ascii_hexdigit());
    let before_word = before.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let is_position = is_hex && before_word.ends_with(|c: char| c.is_ascii_graphic());
    let continues = after.starts_with(is_word)
        || (after.starts_with(':') && (is_hex || name_at(after).is_none()));
    before.ends_with(':') || (before.ends_with(is_word) && (continues || is_position))
}
