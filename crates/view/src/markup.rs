//! Formatting: turns a message's text into a tree of [`TextSpan`]s.
//!
//! Only the markup that is recognized is taken out, and everything else is copied from the text. So HTML, headings,
//! rules, entities and backslashes stay as typed.
//!
//! Quotes and lists are read line by line: in a chat, the line after a quote is the answer, whereas CommonMark would
//! make it part of the quote. `pulldown-cmark` finds the emphasis and the links within them. It reads a *mask* of the
//! text, in which everything that must not count as markup is replaced byte for byte.

mod mask;

use std::ops::Range;

use chatty_core::types::strings::invisible::is_invisible;
use pulldown_cmark::{Event, LinkType, Options, Parser, Tag};

use crate::model::TextSpan;
use crate::text::{self, MentionMatcher, Span};

/// How deep quotes and lists nest. Deeper ones stay as typed.
const BLOCK_DEPTH_MAX: usize = 4;
/// How deep emphasis and links nest.
const INLINE_DEPTH_MAX: usize = 3;
/// The schemes that a labelled link may have.
const SCHEMES: [&str; 3] = ["https://", "http://", "mailto:"];
/// Put before a paragraph, so that the parser finds no blocks in it.
const LEAD: &str = "x ";

/// A parsed text that has markup. Code, bare URLs and names are still part of its [`TextSpan::Text`] leaves, because
/// the names to highlight change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Markup(Vec<TextSpan>);

impl Markup {
    /// Parses a text. `None` if it has no markup.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let is_numbered = |line: &str| line.starts_with(|c: char| c.is_ascii_digit());
        if !text.contains(['*', '_', '~', '[', '>', '-']) && !text.lines().any(is_numbered) {
            return None;
        }
        let text = text::plain(text);
        let mask = mask::of(&text);
        let mut lines = Vec::new();
        let mut start = 0;
        for mask in mask.split('\n') {
            lines.push(Line { text: text.get(start..start + mask.len())?, mask });
            start += mask.len() + 1;
        }
        let spans = blocks(&lines, 0);
        spans.iter().any(|span| !matches!(span, TextSpan::Text(_))).then_some(Self(spans))
    }

    /// The spans to show, with these names highlighted.
    pub(crate) fn spans(&self, names: &MentionMatcher) -> Vec<TextSpan> {
        finish(&self.0, names, false)
    }
}

/// A text without its markup.
pub(crate) fn plain(text: &str) -> String {
    plain_of(text, Markup::parse(text).as_ref())
}

/// Like [`plain`], for a text that is already parsed.
pub(crate) fn plain_of(text: &str, markup: Option<&Markup>) -> String {
    let names = MentionMatcher::default();
    TextSpan::plain_text(&match markup {
        Some(markup) => markup.spans(&names),
        None => text::spans(text, &names).into_iter().map(Into::into).collect(),
    })
}

/// Finds the code, URLs and names in a tree's leaves.
fn finish(spans: &[TextSpan], names: &MentionMatcher, is_label: bool) -> Vec<TextSpan> {
    let inner = |spans: &Vec<TextSpan>| finish(spans, names, is_label);
    let leaf = |span| match span {
        Span::Link(text) if is_label => TextSpan::Text(text),
        span => span.into(),
    };
    let mut finished = Vec::new();
    for span in spans {
        finished.push(match span {
            TextSpan::Text(text) => {
                finished.extend(text::spans(text, names).into_iter().map(leaf));
                continue;
            }
            TextSpan::Bold(spans) => TextSpan::Bold(inner(spans)),
            TextSpan::Italic(spans) => TextSpan::Italic(inner(spans)),
            TextSpan::Strikethrough(spans) => TextSpan::Strikethrough(inner(spans)),
            TextSpan::BlockQuote(spans) => TextSpan::BlockQuote(inner(spans)),
            TextSpan::LabelledLink { label, url } => {
                TextSpan::LabelledLink { label: finish(label, names, true), url: url.clone() }
            }
            TextSpan::List { start, items } => {
                TextSpan::List { start: *start, items: items.iter().map(inner).collect() }
            }
            other => other.clone(),
        });
    }
    finished
}

/// A line and its mask. A code block counts as part of one line.
#[derive(Clone, Copy)]
struct Line<'a> {
    text: &'a str,
    mask: &'a str,
}

impl Line<'_> {
    /// The line without its first `bytes`, which are ASCII.
    fn skip(self, bytes: usize) -> Self {
        Self { text: &self.text[bytes..], mask: &self.mask[bytes..] }
    }

    /// The line without its quote mark, if it has one. `>_<` and `>5` have none.
    fn unquoted(self) -> Option<Self> {
        match self.text.strip_prefix('>')?.chars().next() {
            Some(' ') => Some(self.skip(2)),
            Some(next) if !next.is_alphabetic() => None,
            _ => Some(self.skip(1)),
        }
    }

    /// If it starts a list item: its number, if any, and the length of its mark.
    fn item(self) -> Option<(Option<u32>, usize)> {
        let (mark, rest) = self.text.split_once(' ')?;
        // `* * *` is a rule.
        if rest.trim_matches(['-', '*', ' ']).is_empty() {
            return None;
        }
        let number = match mark {
            "-" | "*" => None,
            _ if mark.starts_with(['0', '+']) => return None,
            _ => Some(mark.strip_suffix('.')?.parse().ok().filter(|number| *number < 1000)?),
        };
        Some((number, mark.len() + 1))
    }

    /// The line without up to `width` spaces, if it is indented enough to continue a list item.
    fn unindented(self, width: usize) -> Option<Self> {
        let spaces = self.text.len() - self.text.trim_start_matches(' ').len();
        (spaces >= 2).then(|| self.skip(spaces.min(width)))
    }
}

fn blocks(lines: &[Line<'_>], depth: usize) -> Vec<TextSpan> {
    let mut spans = Vec::new();
    let (mut paragraph, mut at) = (0, 0);
    while at < lines.len() && depth < BLOCK_DEPTH_MAX {
        match quote(&lines[at..], depth).or_else(|| list(&lines[at..], depth)) {
            Some((block, length)) => {
                spans.extend(inline(&lines[paragraph..at]));
                spans.push(block);
                at += length;
                paragraph = at;
            }
            None => at += 1,
        }
    }
    spans.extend(inline(&lines[paragraph..]));
    spans
}

/// The quote that starts these lines, and how many it takes.
fn quote(lines: &[Line<'_>], depth: usize) -> Option<(TextSpan, usize)> {
    lines.first()?.unquoted().filter(|first| !first.text.trim().is_empty())?;
    let quoted: Vec<Line<'_>> = lines.iter().map_while(|line| line.unquoted()).collect();
    Some((TextSpan::BlockQuote(blocks(&quoted, depth + 1)), quoted.len()))
}

/// The list that starts these lines, and how many it takes. It ends where the numbers skip, so none is changed.
fn list(lines: &[Line<'_>], depth: usize) -> Option<(TextSpan, usize)> {
    let (start, _) = lines.first()?.item()?;
    let (mut items, mut at, mut next) = (Vec::new(), 0, start);
    while let Some(first) = lines.get(at)
        && let Some((_, width)) = first.item().filter(|(number, _)| *number == next)
    {
        let mut item = vec![first.skip(width)];
        item.extend(lines[at + 1..].iter().map_while(|line| line.unindented(width)));
        items.push(blocks(&item, depth + 1));
        at += item.len();
        next = next.map(|number| number + 1);
    }
    Some((TextSpan::List { start, items }, at))
}

/// An emphasis or a link in a paragraph.
struct Styled {
    /// Its text, with its markup.
    outer: Range<usize>,
    /// Its text, without its markup.
    inner: Range<usize>,
    style: Style,
}

enum Style {
    Bold,
    Italic,
    Strikethrough,
    Link(String),
}

fn inline(lines: &[Line<'_>]) -> Vec<TextSpan> {
    let text = Vec::from_iter(lines.iter().map(|line| line.text)).join("\n");
    let mask = LEAD.to_owned() + &Vec::from_iter(lines.iter().map(|line| line.mask)).join(" ");
    let events = Parser::new_ext(&mask, Options::ENABLE_STRIKETHROUGH).into_offset_iter();
    let styled = events.filter_map(|(event, range)| match event {
        Event::Start(tag) => {
            styled(&text, tag, range.start.checked_sub(LEAD.len())?..range.end - LEAD.len())
        }
        _ => None,
    });
    nest(&text, 0..text.len(), &mut styled.peekable(), 0)
}

fn styled(text: &str, tag: Tag<'_>, outer: Range<usize>) -> Option<Styled> {
    let typed = text.get(outer.clone())?;
    let (style, before, after) = match tag {
        Tag::Strong => (Style::Bold, 2, 2),
        Tag::Emphasis => (Style::Italic, 1, 1),
        Tag::Strikethrough => (Style::Strikethrough, 2, 2),
        Tag::Link { link_type: LinkType::Inline, dest_url, .. } => {
            // The parser saw the mask, so only the target's length is right.
            let rest = typed.strip_suffix(')')?;
            let (label, url) = rest.split_at_checked(rest.len().checked_sub(dest_url.len())?)?;
            let label = label.strip_prefix('[')?.strip_suffix("](")?;
            if label.chars().all(is_invisible) || !is_allowed(url) {
                return None;
            }
            (Style::Link(url.to_owned()), 1, url.len() + 3)
        }
        _ => return None,
    };
    let inner = outer.start + before..outer.end.checked_sub(after)?;
    let content = text.get(inner.clone())?;
    let has_block = content.contains("\n\n") || (content.contains("```") && content.contains('\n'));
    (!has_block).then_some(Styled { outer, inner, style })
}

fn is_allowed(url: &str) -> bool {
    let has = |scheme: &&str| {
        let parts = url.split_at_checked(scheme.len());
        parts.is_some_and(|(start, rest)| start.eq_ignore_ascii_case(scheme) && !rest.is_empty())
    };
    SCHEMES.iter().any(has) && !url.contains(is_invisible)
}

/// The spans of a range of the text. `all` yields the styled parts in order, each before those that it contains.
fn nest(
    text: &str,
    range: Range<usize>,
    all: &mut std::iter::Peekable<impl Iterator<Item = Styled>>,
    depth: usize,
) -> Vec<TextSpan> {
    let leaf = |range: Range<usize>| {
        text.get(range).filter(|text| !text.is_empty()).map(|text| TextSpan::Text(text.to_owned()))
    };
    let (mut spans, mut at) = (Vec::new(), range.start);
    while let Some(Styled { outer, inner, style }) =
        all.next_if(|next| next.outer.start < range.end)
    {
        if depth >= INLINE_DEPTH_MAX || outer.start < at || outer.end > range.end {
            continue;
        }
        spans.extend(leaf(at..outer.start));
        let inner = nest(text, inner, all, depth + 1);
        spans.push(match style {
            Style::Bold => TextSpan::Bold(inner),
            Style::Italic => TextSpan::Italic(inner),
            Style::Strikethrough => TextSpan::Strikethrough(inner),
            Style::Link(url) => TextSpan::LabelledLink { label: inner, url },
        });
        at = outer.end;
    }
    spans.extend(leaf(at..range.end));
    spans
}

#[cfg(test)]
mod tests;
