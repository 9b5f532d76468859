//! Derives the text of an app's or a webhook's message from the layout that clients draw.
//!
//! Notifications, search, reports, exports and clients without layouts all use this text. Deriving
//! it from the layout keeps a sender from showing words that those don't see. The labels of buttons
//! and menus are the exception, because they are stored with their controls.

use std::collections::BTreeSet;

use chatty_protocol::event::TEXT_BYTES_MAX;
use chatty_protocol::types::layout::{Block, Control, ControlKind, Part};
use serde_json::Value;

use super::blocks::{Drawing, Surface};
use super::budget::{OverBudget, check_budget};
use super::controls::Directory;
use super::layout::{UNKNOWN_ELEMENT, join, marked, with_status_sign};
use super::mention_bounds::WORD_JOINER;
use super::mrkdwn::{Converter, link, protect_unstyled};
use super::{converter_names, is_within};

/// The text of a message in chatty's Markdown. It may be empty, or too long for a message.
///
/// As in Slack, blocks replace the payload's `text`. But if that mentions someone whom the blocks
/// don't, it is kept above them, so that the user is notified.
///
/// # Errors
/// The payload is over budget.
pub fn message_text(payload: &Value, directory: &Directory) -> Result<String, OverBudget> {
    check_budget(payload)?;
    let names = converter_names(&directory.names);
    let fallback = Converter::new(&names).main_text(payload);

    let mut drawing = Drawing::new(&names, directory, Surface::Message);
    let parts = drawing.parts(payload).unwrap_or_default();
    drawing.converter.output.check()?;
    let has_lost_blocks = drawing.converter.notes.contains(UNKNOWN_ELEMENT);
    let mut shown = parts_text(&parts, &fallback, has_lost_blocks);

    // Blocks that are invalid are not drawn, but their words can still be shown.
    if shown.is_empty() {
        shown = Converter::new(&names).message_within_budget(payload)?;
    }
    Ok(with_mentions_of(fallback, shown).replace("\r\n", "\n"))
}

/// The text of a message's parts. The payload's own `text` is the `fallback`, which is added if its
/// blocks have no words, or if some of them could not be drawn.
fn parts_text(parts: &[Part], fallback: &str, has_lost_blocks: bool) -> String {
    let Some((main, attachments)) = parts.split_first() else { return String::new() };
    let mut body = part_text(main);
    if body.is_empty() || (has_lost_blocks && !is_within(fallback, &body)) {
        body = join([body, fallback.to_owned()], "\n");
    }
    join([body].into_iter().chain(attachments.iter().map(part_text)), "\n")
}

fn part_text(part: &Part) -> String {
    let is_attachment = part.bar.is_some();
    let text = join(part.blocks.iter().map(|block| block_text(block, is_attachment)), "\n");
    match part.bar {
        Some(colour) => with_status_sign(text, &format!("#{colour:06x}")),
        None => text,
    }
}

fn block_text(block: &Block, is_in_attachment: bool) -> String {
    // No pattern here has `..`, so that a new field can't be drawn without being considered.
    match block {
        Block::Header(title) => marked(&protect_unstyled(title), "**"),
        Block::Section { text, fields, accessory } => {
            let fields = fields
                .iter()
                .map(|field| if is_in_attachment { labelled_line(field) } else { field.clone() });
            let accessory = accessory.iter().map(control_text);
            join([text.clone()].into_iter().chain(fields).chain(accessory), "\n")
        }
        Block::Context(text) => text.clone(),
        Block::Actions(controls) => join(controls.iter().map(control_text), " · "),
        Block::Input { label, hint, control } => {
            join([protect_unstyled(label), control_text(control), protect_unstyled(hint)], "\n")
        }
        Block::Divider | Block::Unsupported(_) => String::new(),
    }
}

/// Puts a field that has a bold title above its value on one line, as in `**Count:** 3`.
fn labelled_line(field: &str) -> String {
    match field.strip_prefix("**").and_then(|rest| rest.split_once("**\n")) {
        Some((title, value)) if !title.contains(['\n', '*']) => {
            format!("**{}:** {value}", title.trim_end_matches(':'))
        }
        _ => field.to_owned(),
    }
}

/// A link for a button that opens one, a line for each checkbox or radio button, or the initial
/// value of a field for typing. Other controls have no text.
fn control_text(control: &Control) -> String {
    match control.kind {
        ControlKind::Button if !control.url.is_empty() => link(&control.label, &control.url),
        ControlKind::Checkboxes | ControlKind::Radio => {
            let lines = control.choices.iter().flat_map(|choice| {
                let checkbox = if control.initial.contains(&choice.value) { '☑' } else { '☐' };
                [format!("{checkbox} {}", choice.label), choice.description.clone()]
            });
            join(lines, "\n")
        }
        ControlKind::Text
        | ControlKind::Multiline
        | ControlKind::Integer
        | ControlKind::Decimal
        | ControlKind::Email
        | ControlKind::Url => protect_unstyled(&control.initial.join("\n")),
        _ => String::new(),
    }
}

/// Puts `fallback` above `shown` if it has a mention that `shown` lacks. If both don't fit into a
/// message, only the missing mentions are added.
fn with_mentions_of(fallback: String, shown: String) -> String {
    let missing: Vec<String> = mentions(&fallback).difference(&mentions(&shown)).cloned().collect();
    if missing.is_empty() {
        return shown;
    }

    let both_fit = fallback.len() + shown.len() < TEXT_BYTES_MAX;
    let first_line = if both_fit { fallback } else { missing.join(" ") };
    join([first_line, shown], "\n")
}

/// Each `@name` in some Markdown, in lower case. One in code mentions nobody.
fn mentions(markdown: &str) -> BTreeSet<String> {
    // A backtick without a partner starts no code, so the last piece always counts.
    let (closed, last_piece) = markdown.rsplit_once('`').unwrap_or(("", markdown));
    let outside_code = closed.split('`').step_by(2).chain([last_piece]);
    let words =
        outside_code.flat_map(|piece| piece.split(|c: char| c.is_whitespace() || c == WORD_JOINER));
    words.filter_map(mention_in).collect()
}

/// The `@name` in a word, without the punctuation around it. An email address or a URL has none.
fn mention_in(word: &str) -> Option<String> {
    let (start, _) = word
        .match_indices('@')
        .find(|(at, _)| !word[..*at].ends_with(|c: char| c.is_ascii_alphanumeric() || c == '/'))?;
    let mention = word[start..].trim_end_matches(|c: char| !c.is_alphanumeric());
    (!mention.is_empty()).then(|| mention.to_lowercase())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use serde_json::json;

    use super::*;
    use crate::slack::draw;

    fn text_of(payload: &Value) -> String {
        message_text(payload, &Directory::default()).unwrap()
    }

    #[test]
    fn text_is_kept_beside_blocks_only_for_its_mentions() {
        for (text, block, expected) in [
            ("Alert", "Down", "Down"),
            ("@bob look", "Down", "@bob look\nDown"),
            ("<!here>", "Down", "@here\nDown"),
            ("@bob look", "Down, *@Bob*!", "Down, **@Bob**!"),
            ("@bob", "@bobby", "@bob\n@bobby"),
            ("@bob", "`@bob`", "@bob\n`@bob`"),
            ("bob@a.test", "Down", "Down"),
        ] {
            let blocks =
                json!([{ "type": "section", "text": { "type": "mrkdwn", "text": block } }]);
            assert_eq!(text_of(&json!({ "text": text, "blocks": blocks })), expected);
        }
    }

    #[test]
    fn attachments_keep_their_signs_and_invalid_blocks_their_words() {
        for (colour, sign) in [("danger", "❌ "), ("warning", "⚠️ "), ("good", "✅ "), ("", "")]
        {
            let card = json!({ "color": colour, "fields": [{ "title": "Count", "value": 3 }] });
            assert_eq!(text_of(&json!({ "attachments": [card] })), format!("{sign}**Count:** 3"));
        }

        let blocks = json!([{ "type": "header", "text": "Title" }, { "type": "section" }]);
        assert_eq!(text_of(&json!({ "blocks": blocks })), "**Title**");
    }

    #[test]
    fn the_initial_value_of_an_input_is_in_the_text() {
        for (kind, value) in [
            ("plain_text_input", "draft"),
            ("number_input", "42"),
            ("email_text_input", "bob@a.test"),
            ("url_text_input", "https://a.test"),
        ] {
            let label = json!({ "type": "plain_text", "text": "Label" });
            let element = json!({ "type": kind, "initial_value": value });
            let blocks = json!([{ "type": "input", "label": label, "element": element }]);
            assert_eq!(text_of(&json!({ "blocks": blocks })), format!("Label\n{value}"));
        }
    }

    /// Blocks in which each `WORD` is replaced with a different word.
    fn blocks() -> impl Strategy<Value = Vec<Value>> {
        let plain = json!({ "type": "plain_text", "text": "WORD" });
        let options = json!([{ "text": plain, "description": plain, "value": "a" }]);
        let boxes = json!({ "type": "checkboxes", "options": options });
        let button = json!({ "type": "button", "text": plain, "url": "https://a.test/WORD" });
        let image = json!({ "type": "image", "alt_text": "WORD", "image_url": "https://WORD" });
        let span = json!({ "type": "rich_text_section", "elements": [{ "type": "text", "text": "WORD" }] });
        let samples = vec![
            json!({ "type": "header", "text": plain }),
            json!({ "type": "section", "text": plain, "fields": [plain], "accessory": image }),
            json!({ "type": "section", "text": plain, "accessory": button }),
            json!({ "type": "section", "text": plain, "rows": [] }),
            json!({ "type": "context", "elements": [plain, image] }),
            json!({ "type": "actions", "elements": [button, boxes] }),
            json!({ "type": "input", "label": plain, "hint": plain, "element": boxes }),
            json!({ "type": "input", "label": plain, "element": { "type": "plain_text_input", "initial_value": "WORD" } }),
            json!({ "type": "rich_text", "elements": [span] }),
            json!({ "type": "table", "rows": [[plain, plain]] }),
            json!({ "type": "future" }),
        ];
        prop::collection::vec(prop::sample::select(samples), 0..4)
    }

    fn attachment() -> impl Strategy<Value = Value> {
        let keys = vec![
            "pretext",
            "author_name",
            "title",
            "title_link",
            "text",
            "from_url",
            "original_url",
            "image_url",
            "footer",
            "fallback",
        ];
        let keys = prop::collection::vec(prop::sample::select(keys), 0..6);
        (keys, blocks(), 0..3_usize).prop_map(|(keys, blocks, field_count)| {
            let fields = vec![json!({ "title": "WORD", "value": "WORD" }); field_count];
            let mut attachment = json!({ "blocks": blocks, "fields": fields });
            for key in keys {
                attachment[key] = "WORD".into();
            }
            attachment
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            rng_seed: RngSeed::Fixed(105),
            failure_persistence: None,
            ..ProptestConfig::default()
        })]

        #[test]
        fn whatever_is_drawn_is_in_the_text(
            blocks in blocks(),
            attachments in prop::collection::vec(attachment(), 0..3),
        ) {
            let template = json!({ "text": "WORD", "blocks": blocks, "attachments": attachments });
            let mut numbered = template.to_string();
            let words: Vec<_> =
                (0..numbered.matches("WORD").count()).map(|number| format!("w{number}w")).collect();
            for word in &words {
                numbered = numbered.replacen("WORD", word, 1);
            }

            let payload: Value = serde_json::from_str(&numbered).unwrap();
            let parts = draw(&payload, Surface::Message, &Directory::default()).unwrap();
            let drawn = format!("{parts:?}");
            let text = text_of(&payload);
            for word in words.iter().filter(|word| drawn.contains(word.as_str())) {
                prop_assert!(text.contains(word.as_str()), "{} is not in {:?}", word, text);
            }
        }
    }
}
