//! Converts rich text, the blocks that Slack's editor writes, to Markdown. A paragraph of rich text
//! is a list of *spans*, each of which is a styled piece of text, a link, a mention or an emoji.

use serde_json::Value;

use super::layout::{UNKNOWN_ELEMENT, join, marked};
use super::mrkdwn::{Converter, link, unstyled};
use super::{emoji, first_text, letters, list, text};

/// Lists that nest more deeply are indented like this level.
const INDENT_MAX: u64 = 8;
const STYLES: [(&str, &str); 4] =
    [("code", "`"), ("italic", "_"), ("bold", "**"), ("strike", "~~")];

/// An invisible character that is not a letter. It separates Markdown's marks from what they touch.
const WORD_JOINER: char = '\u{2060}';

/// The Markdown marks for a span's styles.
fn styles_of(span: &Value) -> impl Iterator<Item = &'static str> {
    STYLES.into_iter().filter(|(style, _)| span["style"][style] == true).map(|(_, mark)| mark)
}

/// Whether a span has a style that starts or ends inside a word.
fn is_inside_word(spans: &[Value], at: usize) -> bool {
    let has_style = styles_of(&spans[at]).next().is_some();
    if !has_style {
        return false;
    }

    let own = text_at(spans, at);
    let previous = if at == 0 { "" } else { text_at(spans, at - 1) };
    let next = text_at(spans, at + 1);
    join_into_word(previous, own) || join_into_word(own, next)
}

/// The text of a span. Empty if there is no such span, or if it is of another type.
fn text_at(spans: &[Value], at: usize) -> &str {
    match spans.get(at) {
        Some(span) if span["type"] == "text" => text(span, "text"),
        _ => "",
    }
}

fn join_into_word(left: &str, right: &str) -> bool {
    left.ends_with(char::is_alphanumeric) && right.starts_with(char::is_alphanumeric)
}

/// Whether converting the message's `text` instead of this rich text would get the styles wrong.
/// That happens if a style starts or ends inside a word, or if unstyled text looks like markup.
pub(super) fn has_unclear_styles(element: &Value) -> bool {
    let spans =
        if element["type"] == "rich_text_preformatted" { &[] } else { list(element, "elements") };
    spans.iter().enumerate().any(|(at, span)| {
        let is_unstyled = span["type"] == "text" && styles_of(span).next().is_none();
        is_inside_word(spans, at)
            || (is_unstyled && unstyled(text(span, "text")) != text(span, "text"))
            || has_unclear_styles(span)
    })
}

impl Converter<'_> {
    /// Whether the message's `text` repeats everything in this rich text, as it does when a person
    /// typed the message. `typed` yields the letters of `text` that have not been matched yet.
    ///
    /// Also records which `:name:` codes the rich text declares to be emoji.
    pub(super) fn is_repeated_in(
        &mut self,
        element: &Value,
        typed: &mut impl Iterator<Item = char>,
    ) -> bool {
        if let Some(children) = element["elements"].as_array() {
            return children.iter().all(|child| self.is_repeated_in(child, typed));
        }

        let key = match text(element, "type") {
            "text" => "text",
            "link" | "message_mention" => "url",
            "user" => "user_id",
            "channel" => "channel_id",
            "usergroup" => "usergroup_id",
            "broadcast" => "range",
            "color" => "value",
            "date" => "fallback",
            "emoji" => {
                self.declare_emoji(element);
                "name"
            }
            _ => return false,
        };
        letters(text(element, key)).all(|letter| typed.any(|other| other == letter))
    }

    fn declare_emoji(&mut self, span: &Value) {
        let name = text(span, "name");
        let glyph = emoji::by_code_points(text(span, "unicode"));
        self.declared_emoji.insert(name.to_owned(), glyph);
        // Reports a missing image, also for a name that isn't ASCII.
        self.emoji(name);
    }

    pub(super) fn rich_list(&mut self, element: &Value) -> String {
        let number = |key: &str| element[key].as_u64().unwrap_or(0);
        let indent = "   ".repeat(number("indent").min(INDENT_MAX) as usize);
        let items = (1..).zip(list(element, "elements")).map(|(position, item)| {
            let mark = match text(element, "style") {
                "ordered" => format!("{}.", number("offset").saturating_add(position)),
                _ => "-".to_owned(),
            };
            format!("{indent}{mark} {}", self.spans(item))
        });
        join(items, "\n")
    }

    pub(super) fn preformatted(&mut self, element: &Value) -> String {
        let spans = list(element, "elements").iter();
        let code = spans.map(|span| match first_text(span, &["text", "url"]) {
            "" => self.span(span),
            typed => typed.to_owned(),
        });

        // chatty's Markdown has no escapes, and three backticks would end the block.
        let mut code: String = code.collect();
        while code.contains("```") {
            code = code.replace("```", &format!("`{WORD_JOINER}`{WORD_JOINER}`"));
        }
        format!("```{}\n{code}\n```", text(element, "language"))
    }

    /// Converts the spans of a paragraph.
    pub(super) fn spans(&mut self, paragraph: &Value) -> String {
        let spans = list(paragraph, "elements");
        (0..spans.len()).map(|at| self.styled_span(spans, at)).collect()
    }

    /// Converts one of a paragraph's spans, with the marks for its styles.
    fn styled_span(&mut self, spans: &[Value], at: usize) -> String {
        let span = &spans[at];
        if styles_of(span).next().is_none() && text(span, "type") == "text" {
            return unstyled(text(span, "text"));
        }

        let is_inside = is_inside_word(spans, at);
        let mut shown = self.span(span);
        for mark in styles_of(span) {
            // Underscores mark nothing inside a word.
            let mark = if is_inside && mark == "_" { "*" } else { mark };
            shown = marked(&shown, mark);
        }

        // Stars between Latin letters would be read as arithmetic.
        let is_latin = text(span, "text").contains(|c: char| c.is_ascii_alphanumeric());
        if is_inside && is_latin && !shown.starts_with('`') {
            return format!("{WORD_JOINER}{shown}{WORD_JOINER}");
        }
        shown
    }

    /// Converts a span without its styles.
    fn span(&mut self, span: &Value) -> String {
        let label = first_text(span, &["text", "fallback", "label", "value"]);
        match text(span, "type") {
            "text" => label.to_owned(),
            "user" => self.user(text(span, "user_id"), ""),
            "channel" => self.channel(text(span, "channel_id"), ""),
            "usergroup" => self.group(text(span, "usergroup_id"), ""),
            "broadcast" => format!("@{}", text(span, "range")),
            "date" if label.is_empty() => self.date(span["timestamp"].as_i64()),
            "emoji" => {
                self.declare_emoji(span);
                let name = text(span, "name");
                match span["skin_tone"].as_u64() {
                    Some(tone) => self.emoji(&format!("{name}::skin-tone-{tone}")),
                    None => self.emoji(name),
                }
            }
            _ if span["elements"].is_array() => self.spans(span),
            _ => match link(label, text(span, "url")) {
                shown if shown.is_empty() => self.leave_out(UNKNOWN_ELEMENT),
                shown => shown,
            },
        }
    }
}
