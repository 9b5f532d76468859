//! Hides from the Markdown parser what must not count as markup.
//!
//! The parser reads a *mask*: a copy of the text in which code, URLs and stray punctuation are
//! overwritten byte for byte. An offset that it reports is therefore valid in the text too. For
//! example:
//!
//! ```text
//! text:  *see* `a_b` for 2*3
//! mask:  *see* xxxxx for 2,3
//! ```
//!
//! The texts here must be *sanitized* by `text::plain`. Otherwise [`spans`] would change their
//! control characters, and the lengths of its spans would not add up to offsets in the text.

use std::ops::Range;

use crate::types::text::{MentionMatcher, Span, spans};

/// Replaces each byte of code and URLs, so that the parser takes them for ordinary words.
const WORD: u8 = b'x';
/// Replaces punctuation that the parser would take for markup. A comma means nothing in Markdown.
const INERT: u8 = b',';
/// A run of at least this many backticks is a fence, which can open a code block.
const FENCE_LEN: usize = 3;

/// The mask of a sanitized text.
pub(super) fn of(text: &str) -> String {
    let mut mask = text.as_bytes().to_vec();
    for range in code_and_urls(text) {
        mask.get_mut(range).unwrap_or_default().fill(WORD);
    }

    // The punctuation is judged in a copy, in which only code and URLs are overwritten. That is
    // still valid UTF-8, because only whole characters were replaced.
    let prose = String::from_utf8(mask.clone()).unwrap_or_default();
    let mut run_start = 0;
    while let Some(c) = prose[run_start..].chars().next() {
        // Each step handles a whole run of one character, such as `**`.
        let after_run = prose[run_start..].trim_start_matches(c);
        let run_end = prose.len() - after_run.len();
        let must_hide = match c {
            // HTML, entities, images and unmatched backticks.
            '<' | '&' | '!' | '`' => true,
            '*' | '_' | '~' => {
                let before = prose[..run_start].chars().next_back();
                let after = after_run.chars().next();
                !is_delimiter(&prose[run_start..run_end], before, after)
            }
            _ => false,
        };

        if must_hide {
            mask[run_start..run_end].fill(INERT);
        }
        run_start = run_end;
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

/// A code block as it was typed, without its fences.
pub(super) struct CodeBlock<'a> {
    /// The rest of the opening fence's line, trimmed. It usually names a language, or is empty.
    pub(super) tag: &'a str,
    /// The lines after that.
    pub(super) body: &'a str,
}

/// The code blocks of a sanitized text, in order.
pub(super) fn code_blocks(text: &str) -> impl Iterator<Item = CodeBlock<'_>> {
    code_and_urls(text).into_iter().filter_map(|range| {
        // URLs and inline code have no line break, so this skips them.
        let (tag, body) = text.get(range)?.trim_matches('`').split_once('\n')?;
        Some(CodeBlock { tag: tag.trim(), body })
    })
}

/// The byte ranges of the code, including its backticks, and of the URLs that [`spans`] finds.
fn code_and_urls(text: &str) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    // Spans don't have offsets, so `at` follows them through the text.
    let mut at = 0;
    for span in spans(text, &MentionMatcher::default()) {
        match &span {
            Span::Text(part) | Span::Name(part) | Span::Me(part) => at += part.len(),
            Span::Link(url) => {
                ranges.push(at..at + url.len());
                at += url.len();
            }
            Span::Code(_) | Span::Block(_) => {
                // The span lacks the backticks, so its length doesn't say where the code ends.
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
    let opening = backticks_from(text, at)?;
    let mut closing = backticks_from(text, opening.end)?;
    // The two runs must be equally long, except that any fence closes any other.
    while closing.len().min(FENCE_LEN) != opening.len().min(FENCE_LEN) {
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
