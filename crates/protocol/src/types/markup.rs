//! Parses the Markdown-like formatting in a message's text into a tree of [`TextSpan`]s.
//!
//! Only the markup that is recognized is taken out, and everything else is copied from the text. So
//! HTML, headings, rules, entities and backslashes stay as typed. Parsing has four steps:
//!
//! - The text gets a *mask*: a copy of the same length, in which everything that must not count as
//!   markup, such as code, is overwritten (`markup/mask.rs`).
//! - Quotes, lists and tables, the *blocks*, are read line by line. A CommonMark parser would make
//!   the line after a quote part of the quote, but in a chat that line is the answer.
//! - `pulldown-cmark` finds the emphasis and the labelled links in the mask of each paragraph. The
//!   result so far is a [`Markup`], which clients keep with the message.
//! - Each time that the message is shown, the code, URLs and names in the tree's plain-text
//!   *leaves* are found. This comes last because the names to highlight change.
//!
//! A text with a table, or with a code block that names its language, also has a *rich* tree. Only
//! that tree has those two kinds of spans. In the ordinary tree, a table stays as typed.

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
/// The fewest spaces before a line that continues a list item.
const ITEM_INDENT_MIN: usize = 2;
/// How the target of a labelled link may start. `#message/` leads to a message in this chat,
/// whichever address the web app was opened at.
const LINK_PREFIXES: [&str; 4] = ["https://", "http://", "mailto:", "#message/"];
/// Put before a paragraph's mask, so that `pulldown-cmark` doesn't take its start for a heading, a
/// list or another block.
const PARAGRAPH_PREFIX: &str = "x ";

/// A parsed text that has markup. Code, bare URLs and names are still part of its
/// [`TextSpan::Text`] leaves. [`Self::spans`] finds them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Markup {
    /// The ordinary tree, in which tables stay as typed.
    spans: Vec<TextSpan>,
    /// The tree with tables recognized. `None` unless there is a table or code with a language.
    rich: Option<Vec<TextSpan>>,
}

/// Which tables to recognize.
#[derive(Clone, Copy)]
pub enum Tables {
    None,
    Markdown,
    /// Markdown tables, and also tables without a row of dashes. Webhooks and imports write Slack's
    /// table blocks in that form.
    Flattened,
}

impl Markup {
    /// Parses a text. `None` if it has no markup.
    pub fn parse(typed: &str, tables: Tables) -> Option<Self> {
        // Tables and code blocks both take several lines.
        let may_be_rich = typed.contains('\n') && typed.contains(['|', '`']);
        if !may_be_rich && !may_have_styles(typed) {
            return None;
        }

        // `text::plain` only removes or replaces control characters. It leaves the markup.
        let text = text::plain(typed);
        let mask = mask::of(&text);
        let lines = split_lines(&text, &mask)?;
        let spans = parse_blocks(&lines, 0, Tables::None);

        let mut rich = None;
        if may_be_rich {
            let with_tables = parse_blocks(&lines, 0, tables);
            let has_table = with_tables != spans;
            if has_table || names_a_language(&text) {
                rich = Some(with_tables);
            }
        }

        let has_styles = spans.iter().any(|span| !matches!(span, TextSpan::Text(_)));
        if has_styles {
            Some(Self { spans, rich })
        } else if rich.is_some() {
            // Only the rich tree has markup, so the ordinary one is the text exactly as typed.
            Some(Self { spans: vec![TextSpan::Text(typed.to_owned())], rich })
        } else {
            None
        }
    }

    /// Whether the text has emphasis, a labelled link, a quote or a list. If not, its only markup
    /// is in [`Self::rich_spans`].
    pub fn has_styles(&self) -> bool {
        !matches!(self.spans[..], [TextSpan::Text(_)])
    }

    /// The spans to show, with these names highlighted.
    pub fn spans(&self, names: &MentionMatcher) -> Vec<TextSpan> {
        parse_leaves(&self.spans, names, LeafMode::Plain)
    }

    /// Like [`Self::spans`], with tables and the languages of code. `None` if the text has neither.
    pub fn rich_spans(&self, names: &MentionMatcher) -> Option<Vec<TextSpan>> {
        Some(parse_leaves(self.rich.as_ref()?, names, LeafMode::WithLanguages))
    }
}

/// A quick check for anything that could start an emphasis, a link, a quote or a list.
fn may_have_styles(typed: &str) -> bool {
    typed.contains(['*', '_', '~', '[', '>', '-'])
        || typed.lines().any(|line| line.starts_with(|c: char| c.is_ascii_digit()))
}

/// Whether any code block has text on the line of its opening fence, as in `rust` or `sh`.
fn names_a_language(text: &str) -> bool {
    mask::code_blocks(text).any(|block| !block.tag.is_empty())
}

/// Splits a text and its mask at the mask's line breaks, which leaves code blocks whole.
fn split_lines<'a>(text: &'a str, mask: &'a str) -> Option<Vec<Line<'a>>> {
    let mut lines = Vec::new();
    let mut start = 0;
    for line_mask in mask.split('\n') {
        let end = start + line_mask.len();
        lines.push(Line { text: text.get(start..end)?, mask: line_mask });
        start = end + 1;
    }
    Some(lines)
}

/// Parses any text in one step, without tables or highlighted names.
pub fn parse(text: &str) -> Vec<TextSpan> {
    let names = MentionMatcher::default();
    match Markup::parse(text, Tables::None) {
        Some(markup) => markup.spans(&names),
        None => text::spans(text, &names).into_iter().map(Into::into).collect(),
    }
}

/// What to find in a tree's leaves.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LeafMode {
    /// Code, URLs and names.
    Plain,
    /// Only code and names, because the leaves are in a link's label.
    WithoutLinks,
    /// Code, URLs, names and the languages of code blocks.
    WithLanguages,
}

/// Splits one plain-text leaf into text, code, URLs and names.
fn parse_leaf(text: &str, names: &MentionMatcher, mode: LeafMode) -> Vec<TextSpan> {
    // A `Span::Block` doesn't say which language its fence named. `code_blocks` does, and yields
    // the same blocks in the same order.
    let mut code_blocks = (mode == LeafMode::WithLanguages).then(|| mask::code_blocks(text));
    let convert = |span| match span {
        Span::Link(url) if mode == LeafMode::WithoutLinks => TextSpan::Text(url),
        Span::Block(code) => {
            let typed_block = code_blocks.as_mut().and_then(Iterator::next);
            code_block_span(code, typed_block)
        }
        span => span.into(),
    };
    text::spans(text, names).into_iter().map(convert).collect()
}

/// The span for a code block in which [`text::spans`] found this `code`. The span has a language
/// only if `typed_block` is given and names a known one.
fn code_block_span(code: String, typed_block: Option<mask::CodeBlock<'_>>) -> TextSpan {
    match typed_block {
        // `text::spans` leaves the tag out of `code` only if it is a known language. Any other tag
        // is the first line of `code`, and then the block's body doesn't start with `code`.
        Some(block) if !block.tag.is_empty() && block.body.starts_with(&code) => {
            TextSpan::SourceCode { language: block.tag.to_ascii_lowercase(), code }
        }
        _ => TextSpan::CodeBlock(code),
    }
}

/// Copies a tree, and splits each of its plain-text leaves into text, code, URLs and names.
fn parse_leaves(spans: &[TextSpan], names: &MentionMatcher, mode: LeafMode) -> Vec<TextSpan> {
    let recurse = |children: &Vec<TextSpan>| parse_leaves(children, names, mode);
    let mut parsed = Vec::new();
    for span in spans {
        let copy = match span {
            TextSpan::Text(text) => {
                parsed.extend(parse_leaf(text, names, mode));
                continue;
            }
            TextSpan::Bold(children) => TextSpan::Bold(recurse(children)),
            TextSpan::Italic(children) => TextSpan::Italic(recurse(children)),
            TextSpan::Strikethrough(children) => TextSpan::Strikethrough(recurse(children)),
            TextSpan::BlockQuote(children) => TextSpan::BlockQuote(recurse(children)),
            TextSpan::LabelledLink { label, url } => TextSpan::LabelledLink {
                label: parse_leaves(label, names, LeafMode::WithoutLinks),
                url: url.clone(),
            },
            TextSpan::List { start, items } => {
                TextSpan::List { start: *start, items: items.iter().map(recurse).collect() }
            }
            TextSpan::Table { columns, rows } => TextSpan::Table {
                columns: columns.clone(),
                rows: rows.iter().map(|row| row.iter().map(recurse).collect()).collect(),
            },
            other => other.clone(),
        };
        parsed.push(copy);
    }
    parsed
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
    /// The line without its first `bytes` bytes, which must be ASCII.
    fn skip(self, bytes: usize) -> Self {
        Self { text: &self.text[bytes..], mask: &self.mask[bytes..] }
    }

    /// The line without its leading `>`, or `None` if the line is not a quote. The `>` must be
    /// followed by a space, a letter or nothing, so `>_<` and `>5` are not quotes.
    fn unquoted(self) -> Option<Self> {
        match self.text.strip_prefix('>')?.chars().next() {
            Some(' ') => Some(self.skip(2)),
            Some(next) if !next.is_alphabetic() => None,
            _ => Some(self.skip(1)),
        }
    }

    /// The bullet or number at the start of the line. `None` if the line doesn't start a list item.
    fn item_mark(self) -> Option<ItemMark> {
        let (mark, rest) = self.text.split_once(' ')?;
        // An item needs some text. In particular, `* * *` is a horizontal rule.
        if rest.trim_matches(['-', '*', ' ']).is_empty() {
            return None;
        }

        let number = match mark {
            "-" | "*" => None,
            // `parse` accepts `007` and `+7`, but they would not be shown as typed.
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

    /// The line without up to `width` leading spaces. `None` if it is not indented enough to
    /// continue a list item.
    fn unindented(self, width: usize) -> Option<Self> {
        let spaces = self.text.len() - self.text.trim_start_matches(' ').len();
        (spaces >= ITEM_INDENT_MIN).then(|| self.skip(spaces.min(width)))
    }
}

/// A quote, a list or a table that was found at the start of some lines.
struct ParsedBlock {
    span: TextSpan,
    /// How many of the lines belong to the block.
    line_count: usize,
}

/// Parses lines into quotes, lists, tables and the paragraphs between them. `depth` is the number
/// of blocks around these lines.
fn parse_blocks(lines: &[Line<'_>], depth: usize, tables: Tables) -> Vec<TextSpan> {
    let mut spans = Vec::new();
    let mut paragraph_start = 0;
    let mut at = 0;
    while at < lines.len() && depth < BLOCK_DEPTH_MAX {
        let rest = &lines[at..];
        let block = parse_quote(rest, depth, tables)
            .or_else(|| parse_list(rest, depth, tables))
            .or_else(|| table::parse(rest, tables));
        let Some(ParsedBlock { span, line_count }) = block else {
            at += 1;
            continue;
        };

        spans.extend(parse_paragraph(&lines[paragraph_start..at]));
        spans.push(span);
        at += line_count;
        paragraph_start = at;
    }
    spans.extend(parse_paragraph(&lines[paragraph_start..]));
    spans
}

/// Parses the quote at the start of these lines, if there is one.
fn parse_quote(lines: &[Line<'_>], depth: usize, tables: Tables) -> Option<ParsedBlock> {
    let first = lines.first()?.unquoted()?;
    if first.text.trim().is_empty() {
        return None;
    }

    let quoted: Vec<Line<'_>> = lines.iter().map_while(|line| line.unquoted()).collect();
    let span = TextSpan::BlockQuote(parse_blocks(&quoted, depth + 1, tables));
    Some(ParsedBlock { span, line_count: quoted.len() })
}

/// Parses the list at the start of these lines, if there is one. A list ends where its numbers
/// skip, so that every item is shown with the number that was typed.
fn parse_list(lines: &[Line<'_>], depth: usize, tables: Tables) -> Option<ParsedBlock> {
    let start = lines.first()?.item_mark()?.number;
    let mut items = Vec::new();
    let mut at = 0;
    // In a list with bullets, this stays `None`.
    let mut next_number = start;
    while let Some(first) = lines.get(at)
        && let Some(ItemMark { number, width }) = first.item_mark()
        && number == next_number
    {
        // An item is the rest of its first line, and the indented lines after that.
        let mut item_lines = vec![first.skip(width)];
        item_lines.extend(lines[at + 1..].iter().map_while(|line| line.unindented(width)));
        items.push(parse_blocks(&item_lines, depth + 1, tables));

        at += item_lines.len();
        next_number = number.map(|number| number + 1);
    }
    Some(ParsedBlock { span: TextSpan::List { start, items }, line_count: at })
}

/// An emphasis or a link in a paragraph.
struct Styled {
    /// Its byte range in the paragraph, including its markup, such as all of `**bold**`.
    outer: Range<usize>,
    /// The byte range of its content, such as `bold`, or a link's label.
    inner: Range<usize>,
    style: Style,
}

enum Style {
    Bold,
    Italic,
    Strikethrough,
    /// A labelled link to this URL.
    Link(String),
}

/// Parses the emphasis and the links in the lines of one paragraph.
fn parse_paragraph(lines: &[Line<'_>]) -> Vec<TextSpan> {
    let text = lines.iter().map(|line| line.text).collect::<Vec<_>>().join("\n");
    // The parser sees a single line. A space is as long as a line break, so the offsets agree.
    let joined_masks = lines.iter().map(|line| line.mask).collect::<Vec<_>>().join(" ");
    let mask = PARAGRAPH_PREFIX.to_owned() + &joined_masks;

    let events = Parser::new_ext(&mask, Options::ENABLE_STRIKETHROUGH).into_offset_iter();
    let styled_parts = events.filter_map(|(event, range)| {
        let Event::Start(tag) = event else { return None };
        // The parser's offsets include the prefix, which the text doesn't have.
        let start = range.start.checked_sub(PARAGRAPH_PREFIX.len())?;
        let end = range.end - PARAGRAPH_PREFIX.len();
        styled_part(&text, tag, start..end)
    });
    build_tree(&text, 0..text.len(), &mut styled_parts.peekable(), 0)
}

/// The emphasis or link that the parser found at `outer`, or `None` if it must stay as typed.
fn styled_part(text: &str, tag: Tag<'_>, outer: Range<usize>) -> Option<Styled> {
    let typed = text.get(outer.clone())?;
    let (style, opening_len, closing_len) = match tag {
        Tag::Strong => (Style::Bold, 2, 2),
        Tag::Emphasis => (Style::Italic, 1, 1),
        Tag::Strikethrough => (Style::Strikethrough, 2, 2),
        Tag::Link { link_type: LinkType::Inline, dest_url, .. } => {
            // `typed` is `[label](url)`. The parser saw the mask, in which the URL is overwritten.
            // So only the length of `dest_url` is right, and the URL is taken from the text.
            let up_to_url_end = typed.strip_suffix(')')?;
            let url_start = up_to_url_end.len().checked_sub(dest_url.len())?;
            let (before_url, url) = up_to_url_end.split_at_checked(url_start)?;
            let label = before_url.strip_prefix('[')?.strip_suffix("](")?;
            if label.chars().all(is_invisible) || !is_allowed_target(url) {
                return None;
            }
            (Style::Link(url.to_owned()), "[".len(), "](".len() + url.len() + ")".len())
        }
        _ => return None,
    };

    let inner = outer.start + opening_len..outer.end.checked_sub(closing_len)?;
    let content = text.get(inner.clone())?;

    // A style must not reach across a blank line or around a code block.
    let has_blank_line = content.contains("\n\n");
    let has_code_block = content.contains("```") && content.contains('\n');
    if has_blank_line || has_code_block {
        return None;
    }
    Some(Styled { outer, inner, style })
}

/// Whether a labelled link may have this target.
fn is_allowed_target(url: &str) -> bool {
    LINK_PREFIXES.iter().any(|prefix| has_prefix(url, prefix)) && !url.contains(is_invisible)
}

/// Whether a URL starts with this prefix, in either case, and has something after it.
fn has_prefix(url: &str, prefix: &str) -> bool {
    let Some((start, rest)) = url.split_at_checked(prefix.len()) else { return false };
    start.eq_ignore_ascii_case(prefix) && !rest.is_empty()
}

/// A range of the text as a plain span, unless the range is empty.
fn plain_span(text: &str, range: Range<usize>) -> Option<TextSpan> {
    let part = text.get(range)?;
    (!part.is_empty()).then(|| TextSpan::Text(part.to_owned()))
}

/// Builds the spans for `range` of the text, and takes the parts that start in that range from
/// `styled_parts`. Those come in the order of the text, each before the parts that it contains.
/// `depth` is the number of styles around the range.
fn build_tree(
    text: &str,
    range: Range<usize>,
    styled_parts: &mut std::iter::Peekable<impl Iterator<Item = Styled>>,
    depth: usize,
) -> Vec<TextSpan> {
    let mut spans = Vec::new();
    let mut at = range.start;
    while let Some(Styled { outer, inner, style }) =
        styled_parts.next_if(|next| next.outer.start < range.end)
    {
        // A part that is skipped stays in the text as typed.
        let fits_in_rest_of_range = at <= outer.start && outer.end <= range.end;
        if depth >= INLINE_DEPTH_MAX || !fits_in_rest_of_range {
            continue;
        }

        spans.extend(plain_span(text, at..outer.start));
        let children = build_tree(text, inner, styled_parts, depth + 1);
        spans.push(match style {
            Style::Bold => TextSpan::Bold(children),
            Style::Italic => TextSpan::Italic(children),
            Style::Strikethrough => TextSpan::Strikethrough(children),
            Style::Link(url) => TextSpan::LabelledLink { label: children, url },
        });
        at = outer.end;
    }
    spans.extend(plain_span(text, at..range.end));
    spans
}

#[cfg(test)]
mod tests;

#[cfg(test)]
mod growth_tests;
