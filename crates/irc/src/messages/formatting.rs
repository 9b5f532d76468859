//! Converts between IRC text and the text that chatty stores.
//!
//! *IRC text* is formatted with control characters, called *codes*. For example, `\x02` turns bold
//! on or off. LF separates its lines, and [`CONCAT`] separates the parts of a line that a client
//! has sent in pieces. *Stored text* has Markdown instead of codes.
//!
//! - [`to_stored`] converts what an IRC client has sent: `\x02hot\x02 tea` becomes `**hot** tea`.
//! - [`from_stored`] makes stored text safe for an IRC client, and leaves its Markdown as it is.
//! - [`from_markdown`] then turns Markdown into codes. It is only used for webhooks' messages.
//! - [`sanitize`] makes one client's IRC text safe for other IRC clients.

use pulldown_cmark::{Event, LinkType, Options, Parser, Tag};

/// Separates two parts of one line in IRC text. It marks where the line was split, and is not
/// shown.
pub(super) const CONCAT: char = '\r';

/// The first UTF-8 byte of the control characters that are not ASCII, which are called C1.
const C1_LEAD: u8 = 0xc2;
/// The code that sets colors by their numbers, as in `\x0304,12`.
const COLOR: char = '\x03';
/// The code that sets colors by their hex values, as in `\x04ff0000`.
const HEX_COLOR: char = '\x04';
/// The code that turns all formatting off.
const RESET: char = '\x0f';

/// A style that both IRC and Markdown have.
struct Style {
    /// The code that turns the style on or off.
    code: char,
    /// What Markdown puts before and after text in this style.
    delimiter: &'static str,
}

// Indexes into `STYLES`.
const BOLD: usize = 0;
const ITALIC: usize = 1;
const STRIKETHROUGH: usize = 2;
const MONOSPACE: usize = 3;

/// The styles, in the order in which their delimiters nest, outermost first.
const STYLES: [Style; 4] = [
    Style { code: '\x02', delimiter: "**" },
    Style { code: '\x1d', delimiter: "*" },
    Style { code: '\x1e', delimiter: "~~" },
    Style { code: '\x11', delimiter: "`" },
];
/// The codes of reverse video and underline, which have no Markdown.
const OTHER_CODES: [char; 2] = ['\x16', '\x1f'];

/// Whether a character is plain text: a tab, or anything but a control character. Control
/// characters could end a client's line, or start a client-to-client (CTCP) request.
fn is_safe(c: char) -> bool {
    !c.is_control() || c == '\t'
}

/// Whether a character is one of IRC's formatting codes.
fn is_code(c: char) -> bool {
    [COLOR, HEX_COLOR, RESET].contains(&c)
        || OTHER_CODES.contains(&c)
        || STYLES.iter().any(|style| style.code == c)
}

/// Converts stored text to IRC text. Every line ending becomes LF, and other control characters
/// except tabs are removed.
pub(super) fn from_stored(text: &str) -> String {
    // Most texts have no control characters, which their bytes show quickly.
    if !text.bytes().any(|byte| byte.is_ascii_control() || byte == C1_LEAD) {
        return text.to_owned();
    }
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    text.chars().filter(|c| is_safe(*c) || *c == '\n').collect()
}

/// A replacement of some bytes in a text. Edits sort by their offset.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Edit {
    offset: usize,
    removed_bytes: usize,
    inserted: Option<char>,
}

/// Replaces Markdown's emphasis and code with IRC's codes, and simplifies its links. Any other
/// Markdown is left alone.
pub(super) fn from_markdown(text: &str) -> String {
    let mut edits = markdown_edits(text);
    edits.sort_unstable();

    let mut formatted = String::new();
    let mut copied_until = 0;
    for edit in edits {
        formatted.push_str(text.get(copied_until..edit.offset).unwrap_or_default());
        formatted.extend(edit.inserted);
        copied_until = edit.offset + edit.removed_bytes;
    }
    formatted + text.get(copied_until..).unwrap_or_default()
}

/// The edits that [`from_markdown`] makes to a text, in no particular order.
fn markdown_edits(text: &str) -> Vec<Edit> {
    let mut edits = Vec::new();
    for (event, range) in Parser::new_ext(text, Options::ENABLE_STRIKETHROUGH).into_offset_iter() {
        // The Markdown of the whole element, including its delimiters.
        let source = &text[range.clone()];
        let (style, delimiter_bytes) = match event {
            // Double underscores, as in `__init__`, are left alone.
            Event::Start(Tag::Strong) if source.starts_with('*') => (BOLD, 2),
            Event::Start(Tag::Emphasis) => (ITALIC, 1),
            Event::Start(Tag::Strikethrough) if source.starts_with("~~") => (STRIKETHROUGH, 2),
            Event::Code(_) => (MONOSPACE, source.bytes().take_while(|byte| *byte == b'`').count()),
            Event::Start(Tag::Link { link_type: LinkType::Inline, .. }) => {
                // `[text](url)` becomes `text (url)`: the `[` goes, and the `]` becomes a space.
                if let Some(closing_bracket) = source.rfind("](").map(|at| range.start + at) {
                    edits.push(Edit { offset: range.start, removed_bytes: 1, inserted: None });
                    edits.push(Edit {
                        offset: closing_bracket,
                        removed_bytes: 1,
                        inserted: Some(' '),
                    });
                }
                continue;
            }
            _ => continue,
        };

        // IRC's formatting ends with each line, so an element of several lines keeps its Markdown.
        if !source.contains('\n') {
            let inserted = Some(STYLES[style].code);
            for offset in [range.start, range.end - delimiter_bytes] {
                edits.push(Edit { offset, removed_bytes: delimiter_bytes, inserted });
            }
        }
    }
    edits
}

/// Removes the control characters from IRC text, except for tabs, codes and the two separators.
pub(super) fn sanitize(text: &str) -> String {
    text.chars().filter(|c| is_safe(*c) || is_code(*c) || ['\n', CONCAT].contains(c)).collect()
}

/// Converts IRC text to stored text.
pub(super) fn to_stored(text: &str) -> String {
    if text.chars().all(is_safe) {
        return text.to_owned();
    }
    text.split('\n').map(line_to_markdown).collect::<Vec<_>>().join("\n")
}

/// Converts one line of IRC text. Styles become Markdown. Colors, other codes and [`CONCAT`] are
/// dropped.
fn line_to_markdown(mut rest: &str) -> String {
    let mut markdown = String::new();
    // The text since the last change of style.
    let mut run = String::new();
    // Whether each of the `STYLES` is on.
    let mut active = [false; STYLES.len()];

    while let Some(c) = rest.chars().next() {
        rest = &rest[c.len_utf8()..];
        let toggled_style = STYLES.iter().position(|style| style.code == c);
        if toggled_style.is_some() || c == RESET {
            push_styled(&mut markdown, &std::mem::take(&mut run), active);
        }

        match (c, toggled_style) {
            (_, Some(index)) => active[index] = !active[index],
            (RESET, _) => active = Default::default(),
            (COLOR, _) => rest = after_colors(rest, 1..=2, u8::is_ascii_digit),
            (HEX_COLOR, _) => rest = after_colors(rest, 6..=6, u8::is_ascii_hexdigit),
            _ if is_safe(c) => run.push(c),
            _ => {}
        }
    }
    push_styled(&mut markdown, &run, active);
    markdown
}

/// Appends a run of text between the delimiters of the `active` styles. Markdown's delimiters only
/// count next to a word, so the run's leading and trailing spaces stay outside them.
fn push_styled(markdown: &mut String, run: &str, mut active: [bool; STYLES.len()]) {
    let words = run.trim();
    if words.is_empty() {
        return markdown.push_str(run);
    }

    // A backtick in the text would end the code span.
    active[MONOSPACE] &= !words.contains('`');
    let active_styles = STYLES.iter().zip(active).filter(|(_, is_on)| *is_on);
    let delimiters = active_styles.map(|(style, _)| style.delimiter);
    let leading_space = &run[..run.len() - run.trim_start().len()];
    let trailing_space = &run[run.trim_end().len()..];

    markdown.push_str(leading_space);
    markdown.extend(delimiters.clone());
    markdown.push_str(words);
    markdown.extend(delimiters.rev());
    markdown.push_str(trailing_space);
}

/// Returns the rest of `text` after the parameters of a color code, which are `FOREGROUND` or
/// `FOREGROUND,BACKGROUND`, or are missing. `digit_count` is how many digits a color can have.
fn after_colors(
    text: &str,
    digit_count: std::ops::RangeInclusive<usize>,
    is_digit: fn(&u8) -> bool,
) -> &str {
    // The length of the color at the start of a text, if there is one.
    let color_length = |text: &str| {
        let length = text.bytes().take(*digit_count.end()).take_while(is_digit).count();
        digit_count.contains(&length).then_some(length)
    };

    let Some(foreground) = color_length(text) else { return text };
    let rest = &text[foreground..];
    match rest.strip_prefix(',').and_then(color_length) {
        Some(background) => &rest[",".len() + background..],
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
