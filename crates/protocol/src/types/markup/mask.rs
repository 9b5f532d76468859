//! Hides from the Markdown parser what must not count as markup.
//!
//! The parser reads a *mask*: a copy of the text in which code, URLs and stray punctuation are
//! overwritten byte for byte. An offset that it reports is therefore valid in the text too.

use std::ops::Range;

use crate::types::text::{MentionMatcher, Span, spans};

/// Replaces each byte of code and URLs, which then count as words.
const WORD: u8 = b'x';
/// Replaces punctuation that would have a meaning.
const INERT: u8 = b',';

/// The mask of a sanitized text. It has the same length, and every byte that it keeps is at the same offset.
pub(super) fn of(text: &str) -> String {
    let mut mask = text.as_bytes().to_vec();
    for range in code_and_urls(text) {
        mask.get_mut(range).unwrap_or_default().fill(WORD);
    }

    // The mask is still valid UTF-8, because only whole characters were replaced.
    let text = String::from_utf8(mask.clone()).unwrap_or_default();
    let mut at = 0;
    while let Some(c) = text[at..].chars().next() {
        // Each step handles a whole run of one character, such as `**`.
        let end = text.len() - text[at..].trim_start_matches(c).len();
        let is_inert = match c {
            // HTML, entities, images and unmatched backticks.
            '<' | '&' | '!' | '`' => true,
            '*' | '_' | '~' => {
                let before = text[..at].chars().next_back();
                let after = text[end..].chars().next();
                !is_delimiter(&text[at..end], before, after)
            }
            _ => false,
        };

        if is_inert {
            mask[at..end].fill(INERT);
        }
        at = end;
    }
    String::from_utf8(mask).unwrap_or_default()
}

/// Whether a run of `*`, `_` or `~` between these characters may start or end emphasis.
fn is_delimiter(run: &str, before: Option<char>, after: Option<char>) -> bool {
    // `__init__` and `~/bin` are not formatting.
    if !matches!(run, "*" | "**" | "***" | "_" | "~~") {
        return false;
    }
    match (before, after) {
        // Paths, globs, escapes and `¯\_(ツ)_/¯`.
        (Some('/' | '\\'), _) | (_, Some('/' | '\\')) => false,
        // Arithmetic, as in `2*3`. Only ASCII counts, because scripts without spaces can only have
        // emphasis between letters.
        (Some(before), Some(after)) => {
            let follows_operand = before.is_ascii_alphanumeric() || before == ')';
            let precedes_operand = after.is_ascii_alphanumeric() || after == '(';
            !(follows_operand && precedes_operand)
        }
        _ => true,
    }
}

/// Each code block of a sanitized text: what follows its opening fence, and its other lines.
pub(super) fn code_blocks(text: &str) -> impl Iterator<Item = (&str, &str)> {
    code_and_urls(text).into_iter().filter_map(|range| {
        let (tag, rest) = text.get(range)?.trim_matches('`').split_once('\n')?;
        Some((tag.trim(), rest))
    })
}

/// Where [`spans`] finds code, with its backticks, and URLs.
fn code_and_urls(text: &str) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut at = 0;
    for span in spans(text, &MentionMatcher::default()) {
        match &span {
            Span::Text(part) | Span::Name(part) | Span::Me(part) => at += part.len(),
            Span::Link(url) => {
                ranges.push(at..at + url.len());
                at += url.len();
            }
            Span::Code(_) | Span::Block(_) => {
                let Some(code) = code_from(text, at) else { break };
                // The line break after a block is in no span.
                let has_break =
                    matches!(span, Span::Block(_)) && text[code.end..].starts_with('\n');
                at = code.end + usize::from(has_break);
                ranges.push(code);
            }
        }
    }
    ranges
}

/// The range of the first inline code or code block from `at` on, including its backticks.
fn code_from(text: &str, at: usize) -> Option<Range<usize>> {
    const FENCE: usize = 3;
    let opening = backticks_from(text, at)?;
    let mut closing = backticks_from(text, opening.end)?;
    // The two runs must be equally long, except that any fence closes any other.
    while closing.len().min(FENCE) != opening.len().min(FENCE) {
        closing = backticks_from(text, closing.end)?;
    }
    Some(opening.start..closing.end)
}

/// The range of the first run of backticks from `at` on.
fn backticks_from(text: &str, at: usize) -> Option<Range<usize>> {
    let start = at + text.get(at..)?.find('`')?;
    let end = text.len() - text[start..].trim_start_matches('`').len();
    Some(start..end)
}
