//! Converts between IRC's text and stored text.
//!
//! Stored text has Markdown instead of formatting codes. In IRC's text, LF separates lines and
//! [`CONCAT`] separates the parts of one line of a multiline batch.

use pulldown_cmark::{Event, LinkType, Options, Parser, Tag};

/// Separates two parts of one line.
pub(super) const CONCAT: char = '\r';

/// The first byte of the control characters that are not ASCII.
const C1_LEAD: u8 = 0xc2;
const COLOR: char = '\x03';
const HEX_COLOR: char = '\x04';
const RESET: char = '\x0f';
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

/// Stored text as IRC's text: every line ending becomes LF, and other control characters are removed.
pub(super) fn from_stored(text: &str) -> String {
    if !text.bytes().any(|byte| byte.is_ascii_control() || byte == C1_LEAD) {
        return text.to_owned();
    }
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    text.chars().filter(|c| is_safe(*c) || *c == '\n').collect()
}

/// Replaces Markdown's emphasis, code and links with IRC's formatting, and leaves the rest as it is.
pub(super) fn from_markdown(text: &str) -> String {
    let mut edits = Vec::new();
    for (event, range) in Parser::new_ext(text, Options::ENABLE_STRIKETHROUGH).into_offset_iter() {
        let source = &text[range.clone()];
        let (style, width) = match event {
            Event::Start(Tag::Strong) if source.starts_with('*') => (0, 2),
            Event::Start(Tag::Emphasis) => (1, 1),
            Event::Start(Tag::Strikethrough) if source.starts_with("~~") => (2, 2),
            Event::Code(_) => (MONOSPACE, source.bytes().take_while(|byte| *byte == b'`').count()),
            Event::Start(Tag::Link { link_type: LinkType::Inline, .. }) => {
                if let Some(at) = source.rfind("](").map(|at| range.start + at) {
                    edits.extend([(range.start, 1, None), (at, 1, Some(' '))]);
                }
                continue;
            }
            _ => continue,
        };

        // IRC's formatting ends with each line.
        if !source.contains('\n') {
            edits.extend(
                [range.start, range.end - width].map(|at| (at, width, Some(STYLES[style].0))),
            );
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

/// IRC's text as it is stored.
pub(super) fn to_stored(text: &str) -> String {
    if text.chars().all(is_safe) {
        return text.to_owned();
    }
    text.split('\n').map(line_to_markdown).collect::<Vec<_>>().join("\n")
}

fn line_to_markdown(mut rest: &str) -> String {
    let mut markdown = String::new();
    let mut run = String::new();
    let mut styles = [false; STYLES.len()];
    while let Some(c) = rest.chars().next() {
        rest = &rest[c.len_utf8()..];
        let style = STYLES.iter().position(|(code, _)| *code == c);
        if style.is_some() || c == RESET {
            push_styled(&mut markdown, &std::mem::take(&mut run), styles);
        }

        match (c, style) {
            (_, Some(style)) => styles[style] ^= true,
            (RESET, _) => styles = Default::default(),
            (COLOR, _) => rest = after_colors(rest, 1..=2, u8::is_ascii_digit),
            (HEX_COLOR, _) => rest = after_colors(rest, 6..=6, u8::is_ascii_hexdigit),
            _ => run.extend(is_safe(c).then_some(c)),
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

    styles[MONOSPACE] &= !words.contains('`');
    let marks = STYLES.iter().zip(styles).filter(|(_, is_on)| *is_on).map(|((_, mark), _)| *mark);
    markdown.push_str(&run[..run.len() - run.trim_start().len()]);
    markdown.extend(marks.clone().chain([words]).chain(marks.rev()));
    markdown.push_str(&run[run.trim_end().len()..]);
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
    let Some(rest) = color_length(text).map(|length| &text[length..]) else { return text };
    let background = rest.strip_prefix(',').and_then(color_length);
    background.map_or(rest, |length| &rest[1 + length..])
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
