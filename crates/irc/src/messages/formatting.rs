//! Converts between IRC's text and stored text.
//!
//! Stored text has Markdown instead of formatting codes. In IRC's text, LF separates lines and
//! [`CONCAT`] separates the parts of one line of a multiline batch.

use pulldown_cmark::{Event, LinkType, Options, Parser, Tag};

/// Separates two parts of one line.
pub(super) const CONCAT: char = '\r';

/// The first UTF-8 byte of the control characters that are not ASCII.
const C1_LEAD: u8 = 0xc2;
const COLOR: char = '\x03';
const HEX_COLOR: char = '\x04';
const RESET: char = '\x0f';

// Indexes into `STYLES`.
const BOLD: usize = 0;
const ITALIC: usize = 1;
const STRIKETHROUGH: usize = 2;
const MONOSPACE: usize = 3;

/// The codes of bold, italic, strikethrough and monospace, and their Markdown, outermost first.
const STYLES: [(char, &str); 4] = [('\x02', "**"), ('\x1d', "*"), ('\x1e', "~~"), ('\x11', "`")];
/// The codes of reverse video and underline, which have no Markdown.
const OTHER_CODES: [char; 2] = ['\x16', '\x1f'];

/// Whether a character can be in a line that a client gets. That excludes CTCP's delimiter.
fn is_safe(c: char) -> bool {
    !c.is_control() || c == '\t'
}

fn is_code(c: char) -> bool {
    [COLOR, HEX_COLOR, RESET].contains(&c)
        || OTHER_CODES.contains(&c)
        || STYLES.iter().any(|(code, _)| *code == c)
}

/// Converts stored text to IRC's text. Every line ending becomes LF, and other control characters
/// except tabs are removed.
pub(super) fn from_stored(text: &str) -> String {
    if !text.bytes().any(|byte| byte.is_ascii_control() || byte == C1_LEAD) {
        return text.to_owned();
    }
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    text.chars().filter(|c| is_safe(*c) || *c == '\n').collect()
}

/// Replaces Markdown's emphasis, code and links with IRC's formatting, and leaves the rest alone.
pub(super) fn from_markdown(text: &str) -> String {
    // Each edit has an offset, the number of bytes to remove there, and what to insert instead.
    let mut edits = Vec::new();
    for (event, range) in Parser::new_ext(text, Options::ENABLE_STRIKETHROUGH).into_offset_iter() {
        let source = &text[range.clone()];
        let (style, width) = match event {
            Event::Start(Tag::Strong) if source.starts_with('*') => (BOLD, 2),
            Event::Start(Tag::Emphasis) => (ITALIC, 1),
            Event::Start(Tag::Strikethrough) if source.starts_with("~~") => (STRIKETHROUGH, 2),
            Event::Code(_) => (MONOSPACE, source.bytes().take_while(|byte| *byte == b'`').count()),
            Event::Start(Tag::Link { link_type: LinkType::Inline, .. }) => {
                // `[text](url)` becomes `text (url)`.
                if let Some(at) = source.rfind("](").map(|at| range.start + at) {
                    edits.extend([(range.start, 1, None), (at, 1, Some(' '))]);
                }
                continue;
            }
            _ => continue,
        };

        // IRC's formatting ends with each line.
        if !source.contains('\n') {
            let (code, _) = STYLES[style];
            edits.push((range.start, width, Some(code)));
            edits.push((range.end - width, width, Some(code)));
        }
    }

    edits.sort_unstable();
    let mut formatted = String::new();
    let mut copied = 0;
    for (at, width, replacement) in edits {
        formatted.push_str(text.get(copied..at).unwrap_or_default());
        formatted.extend(replacement);
        copied = at + width;
    }
    formatted + text.get(copied..).unwrap_or_default()
}

/// IRC's text without the control characters that are neither separators nor formatting codes.
pub(super) fn sanitize(text: &str) -> String {
    text.chars().filter(|c| is_safe(*c) || is_code(*c) || ['\n', CONCAT].contains(c)).collect()
}

/// Converts IRC's text to stored text.
pub(super) fn to_stored(text: &str) -> String {
    if text.chars().all(is_safe) {
        return text.to_owned();
    }
    text.split('\n').map(line_to_markdown).collect::<Vec<_>>().join("\n")
}

/// Converts one line. Styles become Markdown, and colors and other codes are dropped.
fn line_to_markdown(mut rest: &str) -> String {
    let mut markdown = String::new();
    // The text since the last change of style.
    let mut run = String::new();
    let mut styles = [false; STYLES.len()];
    while let Some(c) = rest.chars().next() {
        rest = &rest[c.len_utf8()..];
        let style = STYLES.iter().position(|(code, _)| *code == c);
        if style.is_some() || c == RESET {
            push_styled(&mut markdown, &std::mem::take(&mut run), styles);
        }

        match (c, style) {
            (_, Some(style)) => styles[style] = !styles[style],
            (RESET, _) => styles = Default::default(),
            (COLOR, _) => rest = after_colors(rest, 1..=2, u8::is_ascii_digit),
            (HEX_COLOR, _) => rest = after_colors(rest, 6..=6, u8::is_ascii_hexdigit),
            _ if is_safe(c) => run.push(c),
            _ => {}
        }
    }
    push_styled(&mut markdown, &run, styles);
    markdown
}

/// Appends a run of text. Markdown's delimiters only count next to a word, so spaces stay outside.
fn push_styled(markdown: &mut String, run: &str, mut styles: [bool; STYLES.len()]) {
    let words = run.trim();
    if words.is_empty() {
        return markdown.push_str(run);
    }

    // A backtick in the text would end the code span.
    styles[MONOSPACE] &= !words.contains('`');
    let marks = STYLES.iter().zip(styles).filter(|(_, is_on)| *is_on).map(|((_, mark), _)| *mark);
    let leading_space = &run[..run.len() - run.trim_start().len()];
    let trailing_space = &run[run.trim_end().len()..];

    markdown.push_str(leading_space);
    markdown.extend(marks.clone());
    markdown.push_str(words);
    markdown.extend(marks.rev());
    markdown.push_str(trailing_space);
}

/// Skips a foreground color and an optional background color, each of this many digits.
fn after_colors(
    text: &str,
    digits: std::ops::RangeInclusive<usize>,
    is_digit: fn(&u8) -> bool,
) -> &str {
    let color_length = |text: &str| {
        let length = text.bytes().take(*digits.end()).take_while(is_digit).count();
        digits.contains(&length).then_some(length)
    };

    let Some(foreground) = color_length(text) else { return text };
    let rest = &text[foreground..];
    match rest.strip_prefix(',').and_then(color_length) {
        Some(background) => &rest[1 + background..],
        None => rest,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_become_markdown_or_disappear() {
        for (irc, stored) in [
            ("plain, 12", "plain, 12"),
            ("a \x02bold \x02word", "a **bold** word"),
            ("\x02\x1dboth\x0f \x11code", "***both*** `code`"),
            ("\x0304,12red\x03, \x034,x \x03123", "red, ,x 3"),
            ("\x04ff0000,00ff00hex \x04fg", "hex fg"),
            ("\x1funder\x16 \x01VERSION\x01\x1b", "under VERSION"),
            ("\x02one\ntwo \rparts", "**one**\ntwo parts"),
            ("\x02\x03\x02", ""),
        ] {
            assert_eq!(to_stored(irc), stored, "{irc:?}");
        }
    }

    #[test]
    fn stored_text_keeps_no_control_characters_but_line_feeds() {
        assert_eq!(from_stored("a\r\nb\rc\0\x01d\x03\te\u{85}"), "a\nb\ncd\te");
        assert_eq!(sanitize("\x01\x02a\0\rb\x1b"), "\x02a\rb");
    }

    #[test]
    fn markdown_becomes_formatting_codes() {
        let alert = "**[Disk füll](https://example.org/a_b_c)** on `db*1*`\n> _since_ ~~noon~~";
        assert_eq!(
            from_markdown(alert),
            "\x02Disk füll (https://example.org/a_b_c)\x02 on \x11db*1*\x11\n> \x1dsince\x1d \x1enoon\x1e"
        );
        let plain = "# 2 * 3 * 4 in __init__ and a_b_c\n```\n**x**\n```";
        assert_eq!(from_markdown(plain), plain);
    }
}
