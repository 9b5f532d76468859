//! Formatting: turns a message's text into a tree of [`TextSpan`]s.
//!
//! Only the markup that is recognized is taken out, and everything else is copied from the text. So HTML, headings,
//! rules, entities and backslashes stay as typed.
//!
//! Quotes and lists are read line by line: in a chat, the line after a quote is the answer, whereas CommonMark would
//! make it part of the quote. `pulldown-cmark` finds the emphasis and the links within them. It reads a *mask* of the
//! text, in which everything that must not count as markup is replaced byte for byte.

mod mask;
mod span;
mod table;

use std::ops::Range;

use crate::types::strings::invisible::is_invisible;
use pulldown_cmark::{Event, LinkType, Options, Parser, Tag};

use crate::types::text::{self, MentionMatcher, Span};
pub use span::{Alignment, TextSpan};

/// How deep quotes and lists nest. Deeper ones stay as typed.
const BLOCK_DEPTH_MAX: usize = 4;
/// How deep emphasis and links nest.
const INLINE_DEPTH_MAX: usize = 3;
/// The highest number that starts a list item.
const ITEM_NUMBER_MAX: u32 = 999;
/// How the target of a labelled link may start. The last leads to a message in this chat, at any of its addresses.
const SCHEMES: [&str; 4] = ["https://", "http://", "mailto:", "#message/"];
/// Put before a paragraph, so that the parser finds no blocks in it.
const LEAD: &str = "x ";

/// A parsed text that has markup. Code, bare URLs and names are still part of its [`TextSpan::Text`] leaves, because
/// the names to highlight change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Markup {
    spans: Vec<TextSpan>,
    /// The spans with tables recognized. `None` unless there is a table or code with a language.
    rich: Option<Vec<TextSpan>>,
}

/// Which tables to recognize.
#[derive(Clone, Copy)]
pub enum Tables {
    None,
    Markdown,
    /// Also those without a row of dashes, which webhooks and imports make of Slack's table blocks.
    Flattened,
}

impl Markup {
    /// Parses a text. `None` if it has no markup.
    pub fn parse(typed: &str, tables: Tables) -> Option<Self> {
        let may_be_rich = typed.contains('\n') && typed.contains(['|', '`']);
        if !may_be_rich && !may_have_styles(typed) {
            return None;
        }

        let text = text::plain(typed);
        let mask = mask::of(&text);
        let lines = split_lines(&text, &mask)?;
        let spans = blocks(&lines, 0, Tables::None);

        let mut rich = None;
        if may_be_rich {
            let with_tables = blocks(&lines, 0, tables);
            if with_tables != spans || names_a_language(&text) {
                rich = Some(with_tables);
            }
        }

        let has_styles = spans.iter().any(|span| !matches!(span, TextSpan::Text(_)));
        if has_styles {
            Some(Self { spans, rich })
        } else if rich.is_some() {
            Some(Self { spans: vec![TextSpan::Text(typed.to_owned())], rich })
        } else {
            None
        }
    }

    /// Whether [`Self::spans`] leaves out any markup.
    pub fn has_styles(&self) -> bool {
        !matches!(self.spans[..], [TextSpan::Text(_)])
    }

    /// The spans to show, with these names highlighted.
    pub fn spans(&self, names: &MentionMatcher) -> Vec<TextSpan> {
        finish(&self.spans, names, Leaves::Plain)
    }

    /// Like [`Self::spans`], with tables and the languages of code. `None` if the text has neither.
    pub fn rich_spans(&self, names: &MentionMatcher) -> Option<Vec<TextSpan>> {
        Some(finish(self.rich.as_ref()?, names, Leaves::WithLanguages))
    }
}

/// A quick check for anything that could start an emphasis, a link, a quote or a list.
fn may_have_styles(typed: &str) -> bool {
    typed.contains(['*', '_', '~', '[', '>', '-'])
        || typed.lines().any(|line| line.starts_with(|c: char| c.is_ascii_digit()))
}

/// Whether any code block has a tag after its opening fence.
fn names_a_language(text: &str) -> bool {
    mask::code_blocks(text).any(|(tag, _)| !tag.is_empty())
}

/// Splits a text and its mask at the mask's line breaks, which leaves code blocks whole.
fn split_lines<'a>(text: &'a str, mask: &'a str) -> Option<Vec<Line<'a>>> {
    let mut lines = Vec::new();
    let mut start = 0;
    for mask in mask.split('\n') {
        lines.push(Line { text: text.get(start..start + mask.len())?, mask });
        start += mask.len() + 1;
    }
    Some(lines)
}

/// The spans of a text, without highlighted names.
pub fn parse(text: &str) -> Vec<TextSpan> {
    let names = MentionMatcher::default();
    match Markup::parse(text, Tables::None) {
        Some(markup) => markup.spans(&names),
        None => text::spans(text, &names).into_iter().map(Into::into).collect(),
    }
}

/// What to find in a tree's leaves.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Leaves {
    /// Code, URLs and names.
    Plain,
    /// Only code and names, because the leaves are in a link's label.
    WithoutLinks,
    /// Code, URLs, names and the languages of code blocks.
    WithLanguages,
}

/// The code, URLs and names in a text.
fn leaf_spans(text: &str, names: &MentionMatcher, leaves: Leaves) -> Vec<TextSpan> {
    let mut blocks = (leaves == Leaves::WithLanguages).then(|| mask::code_blocks(text));
    let convert = |span| match span {
        Span::Link(text) if leaves == Leaves::WithoutLinks => TextSpan::Text(text),
        Span::Block(code) => match blocks.as_mut().and_then(Iterator::next) {
            // A first line that names no known language is part of the code.
            Some((tag, rest)) if !tag.is_empty() && rest.starts_with(&code) => {
                TextSpan::SourceCode { language: tag.to_ascii_lowercase(), code }
            }
            _ => TextSpan::CodeBlock(code),
        },
        span => span.into(),
    };
    text::spans(text, names).into_iter().map(convert).collect()
}

/// Finds the code, URLs and names in a tree's leaves.
fn finish(spans: &[TextSpan], names: &MentionMatcher, leaves: Leaves) -> Vec<TextSpan> {
    let inner = |spans: &Vec<TextSpan>| finish(spans, names, leaves);
    let mut finished = Vec::new();
    for span in spans {
        finished.push(match span {
            TextSpan::Text(text) => {
                finished.extend(leaf_spans(text, names, leaves));
                continue;
            }
            TextSpan::Bold(spans) => TextSpan::Bold(inner(spans)),
            TextSpan::Italic(spans) => TextSpan::Italic(inner(spans)),
            TextSpan::Strikethrough(spans) => TextSpan::Strikethrough(inner(spans)),
            TextSpan::BlockQuote(spans) => TextSpan::BlockQuote(inner(spans)),
            TextSpan::LabelledLink { label, url } => TextSpan::LabelledLink {
                label: finish(label, names, Leaves::WithoutLinks),
                url: url.clone(),
            },
            TextSpan::List { start, items } => {
                TextSpan::List { start: *start, items: items.iter().map(inner).collect() }
            }
            TextSpan::Table { columns, rows } => TextSpan::Table {
                columns: columns.clone(),
                rows: rows.iter().map(|row| row.iter().map(inner).collect()).collect(),
            },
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

/// The bullet or number that starts a list item.
struct ItemMark {
    /// `None` for a bullet.
    number: Option<u32>,
    /// The length of the mark and the space after it, in bytes.
    width: usize,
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

    /// Parses the bullet or number that starts a list item.
    fn item(self) -> Option<ItemMark> {
        let (mark, rest) = self.text.split_once(' ')?;
        // `* * *` is a rule.
        if rest.trim_matches(['-', '*', ' ']).is_empty() {
            return None;
        }

        let number = match mark {
            "-" | "*" => None,
            _ if mark.starts_with(['0', '+']) => return None,
            _ => {
                let number: u32 = mark.strip_suffix('.')?.parse().ok()?;
                if number > ITEM_NUMBER_MAX {
                    return None;
                }
                Some(number)
            }
        };
        Some(ItemMark { number, width: mark.len() + 1 })
    }

    /// The line without up to `width` spaces, if it is indented enough to continue a list item.
    fn unindented(self, width: usize) -> Option<Self> {
        let spaces = self.text.len() - self.text.trim_start_matches(' ').len();
        (spaces >= 2).then(|| self.skip(spaces.min(width)))
    }
}

/// Parses lines into quotes, lists, tables and the paragraphs between them. `depth` is the number
/// of blocks around these lines.
fn blocks(lines: &[Line<'_>], depth: usize, tables: Tables) -> Vec<TextSpan> {
    let mut spans = Vec::new();
    let mut paragraph_start = 0;
    let mut at = 0;
    while at < lines.len() && depth < BLOCK_DEPTH_MAX {
        let rest = &lines[at..];
        let block = quote(rest, depth, tables)
            .or_else(|| list(rest, depth, tables))
            .or_else(|| table::parse(rest, tables));
        let Some((block, line_count)) = block else {
            at += 1;
            continue;
        };

        spans.extend(inline(&lines[paragraph_start..at]));
        spans.push(block);
        at += line_count;
        paragraph_start = at;
    }
    spans.extend(inline(&lines[paragraph_start..]));
    spans
}

/// The quote that starts these lines, and how many it takes.
fn quote(lines: &[Line<'_>], depth: usize, tables: Tables) -> Option<(TextSpan, usize)> {
    let first = lines.first()?.unquoted()?;
    if first.text.trim().is_empty() {
        return None;
    }

    let quoted: Vec<Line<'_>> = lines.iter().map_while(|line| line.unquoted()).collect();
    Some((TextSpan::BlockQuote(blocks(&quoted, depth + 1, tables)), quoted.len()))
}

/// The list that starts these lines, and how many it takes. A list ends where its numbers skip, so
/// that every item is shown with the number that was typed.
fn list(lines: &[Line<'_>], depth: usize, tables: Tables) -> Option<(TextSpan, usize)> {
    let start = lines.first()?.item()?.number;
    let mut items = Vec::new();
    let mut at = 0;
    let mut next_number = start;
    while let Some(first) = lines.get(at)
        && let Some(ItemMark { number, width }) = first.item()
        && number == next_number
    {
        let mut item = vec![first.skip(width)];
        item.extend(lines[at + 1..].iter().map_while(|line| line.unindented(width)));
        items.push(blocks(&item, depth + 1, tables));
        at += item.len();
        next_number = number.map(|number| number + 1);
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

/// Parses the emphasis and the links in the lines of one paragraph.
fn inline(lines: &[Line<'_>]) -> Vec<TextSpan> {
    let text = lines.iter().map(|line| line.text).collect::<Vec<_>>().join("\n");
    let mask = LEAD.to_owned() + &lines.iter().map(|line| line.mask).collect::<Vec<_>>().join(" ");

    let events = Parser::new_ext(&mask, Options::ENABLE_STRIKETHROUGH).into_offset_iter();
    let styled_parts = events.filter_map(|(event, range)| {
        let Event::Start(tag) = event else { return None };
        // The parser's offsets include the lead, which the text doesn't have.
        let start = range.start.checked_sub(LEAD.len())?;
        styled(&text, tag, start..range.end - LEAD.len())
    });
    nest(&text, 0..text.len(), &mut styled_parts.peekable(), 0)
}

/// The emphasis or link that the parser found at `outer`, or `None` if it must stay as typed.
fn styled(text: &str, tag: Tag<'_>, outer: Range<usize>) -> Option<Styled> {
    let typed = text.get(outer.clone())?;
    let (style, opening_len, closing_len) = match tag {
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
            (Style::Link(url.to_owned()), "[".len(), "](".len() + url.len() + ")".len())
        }
        _ => return None,
    };

    let inner = outer.start + opening_len..outer.end.checked_sub(closing_len)?;
    let content = text.get(inner.clone())?;
    let has_block = content.contains("\n\n") || (content.contains("```") && content.contains('\n'));
    (!has_block).then_some(Styled { outer, inner, style })
}

/// Whether a labelled link may have this target.
fn is_allowed(url: &str) -> bool {
    SCHEMES.iter().any(|scheme| has_scheme(url, scheme)) && !url.contains(is_invisible)
}

/// Whether a URL starts with this scheme, in either case, and has something after it.
fn has_scheme(url: &str, scheme: &str) -> bool {
    let Some((start, rest)) = url.split_at_checked(scheme.len()) else { return false };
    start.eq_ignore_ascii_case(scheme) && !rest.is_empty()
}

/// A range of the text as a plain span, unless the range is empty.
fn plain_span(text: &str, range: Range<usize>) -> Option<TextSpan> {
    let part = text.get(range)?;
    (!part.is_empty()).then(|| TextSpan::Text(part.to_owned()))
}

/// The spans of a range of the text. `all` yields the styled parts in order, each before those that it contains.
fn nest(
    text: &str,
    range: Range<usize>,
    all: &mut std::iter::Peekable<impl Iterator<Item = Styled>>,
    depth: usize,
) -> Vec<TextSpan> {
    let mut spans = Vec::new();
    let mut at = range.start;
    while let Some(Styled { outer, inner, style }) =
        all.next_if(|next| next.outer.start < range.end)
    {
        if depth >= INLINE_DEPTH_MAX || outer.start < at || outer.end > range.end {
            continue;
        }

        spans.extend(plain_span(text, at..outer.start));
        let inner = nest(text, inner, all, depth + 1);
        spans.push(match style {
            Style::Bold => TextSpan::Bold(inner),
            Style::Italic => TextSpan::Italic(inner),
            Style::Strikethrough => TextSpan::Strikethrough(inner),
            Style::Link(url) => TextSpan::LabelledLink { label: inner, url },
        });
        at = outer.end;
    }
    spans.extend(plain_span(text, at..range.end));
    spans
}

#[cfg(test)]
mod tests;
