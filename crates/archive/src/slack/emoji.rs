//! Slack's names for emoji. Most are GitHub's shortcodes or Unicode's names.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use emojis::{Emoji, SkinTone};

/// Common names that are neither.
const ALIASES: [(&str, &str); 14] = [
    ("simple_smile", "🙂"),
    ("face_palm", "🤦"),
    ("hugging_face", "🤗"),
    ("robot_face", "🤖"),
    ("unicorn_face", "🦄"),
    ("the_horns", "🤘"),
    ("white_frowning_face", "☹️"),
    ("spock-hand", "🖖"),
    ("thumbsup_all", "👍"),
    ("large_green_circle", "🟢"),
    ("large_yellow_circle", "🟡"),
    ("large_orange_circle", "🟠"),
    ("heavy_heart_exclamation_mark_ornament", "❣️"),
    ("face_with_hand_over_mouth", "🤭"),
];

/// Slack numbers these from 2.
const SKIN_TONES: [SkinTone; 5] = [
    SkinTone::Light,
    SkinTone::MediumLight,
    SkinTone::Medium,
    SkinTone::MediumDark,
    SkinTone::Dark,
];

static BY_UNICODE_NAME: LazyLock<BTreeMap<String, &Emoji>> =
    LazyLock::new(|| emojis::iter().map(|emoji| (snake_case(emoji.name()), emoji)).collect());

fn snake_case(name: &str) -> String {
    name.to_lowercase().replace([' ', '-'], "_")
}

/// The emoji with a name such as `tada`, `flag-jp` or `+1::skin-tone-3`.
pub(super) fn by_name(name: &str) -> Option<&'static str> {
    let (name, tone) = name.split_once("::skin-tone-").unwrap_or((name, ""));
    let alias = || ALIASES.iter().find(|(alias, _)| *alias == name);
    let emoji = emojis::get_by_shortcode(name)
        .or_else(|| emojis::get(alias()?.1))
        .or_else(|| emojis::get(&flag(name)?))
        .or_else(|| BY_UNICODE_NAME.get(&snake_case(name)).copied())?;
    let tone = tone.parse::<usize>().ok().and_then(|tone| SKIN_TONES.get(tone.checked_sub(2)?));
    Some(tone.and_then(|tone| emoji.with_skin_tone(*tone)).unwrap_or(emoji).as_str())
}

fn flag(name: &str) -> Option<String> {
    let letter = |c: u8| char::from_u32(0x1f1e6 + u32::from(c.checked_sub(b'a')?));
    name.strip_prefix("flag-")?.bytes().map(letter).collect()
}
