//! Keeps a mention by ID apart from the text that touches it.
//!
//! Slack's `cc<@U1>s` says where the mention starts and ends. chatty's `cc@bobs` doesn't, so an
//! invisible [`WORD_JOINER`] is put on each side that needs one. The neighbours are only known once
//! the whole text has been converted. Until then, each mention is [`enclosed`] in two markers, which
//! [`separate`] then replaces.

use chatty_protocol::types::strings::invisible::is_invisible;
use chatty_protocol::types::text::{MentionMatcher, Span, spans};

/// An invisible character that is not a letter. It separates mentions and Markdown's marks from what
/// they touch.
pub(super) const WORD_JOINER: char = '\u{2060}';

// The markers are noncharacters, which Unicode reserves for a program's internal use.
const START: char = '\u{fdd0}';
const END: char = '\u{fdd1}';

/// Stands for any mention, in order to ask the parser of messages about its neighbours.
const SAMPLE: &str = "@here";

/// Puts the markers around a mention such as `@bob`.
pub(super) fn enclosed(mention: &str) -> String {
    format!("{START}{mention}{END}")
}

/// Removes the markers, for code, which must stay as it was typed.
pub(super) fn without_markers(text: &str) -> String {
    text.replace([START, END], "")
}

/// Replaces each marker with a [`WORD_JOINER`] if the mention needs one there, or else removes it.
pub(super) fn separate(text: String) -> String {
    if !text.contains([START, END]) {
        return text;
    }

    let matcher = MentionMatcher::new("", [], [&SAMPLE[1..]]);
    let mut out = String::with_capacity(text.len());
    let mut copied_until = 0;
    for (at, marker) in text.match_indices([START, END]) {
        let before = &text[copied_until..at];
        copied_until = at + marker.len();
        let needs_joiner = if marker.starts_with(START) {
            hides_mention(before, &matcher)
        } else {
            extends_name(&text[copied_until..], &matcher)
        };
        out += before;
        out.extend(needs_joiner.then_some(WORD_JOINER));
    }
    out + &text[copied_until..]
}

/// Whether a mention directly after this text would be taken for part of a word or of a URL.
fn hides_mention(before: &str, matcher: &MentionMatcher) -> bool {
    let word = before.rsplit(|c: char| c.is_whitespace() || c == '`').next().unwrap_or_default();
    word.ends_with(char::is_alphanumeric)
        || !is_sample(spans(&format!("{word}{SAMPLE}"), matcher).last())
}

/// Whether this text could be taken for the rest of a name that comes directly before it. Names can
/// contain punctuation, as in `bob.smith`, so only punctuation that ends the word is left attached.
fn extends_name(after: &str, matcher: &MentionMatcher) -> bool {
    let mut word = after.chars().take_while(|c| !is_invisible(*c));
    let neighbours: String = after.chars().take(2).collect();
    word.any(|c| c.is_alphanumeric() || c == START || c == END)
        || !is_sample(spans(&format!("{SAMPLE}{neighbours}"), matcher).first())
}

fn is_sample(span: Option<&Span>) -> bool {
    matches!(span, Some(Span::Name(name)) if name == SAMPLE)
}
