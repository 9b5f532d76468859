//! Turns a message's formatted text into styled rows for the terminal.
//!
//! The text arrives already parsed, as a tree of [`TextSpan`]s. There are two kinds. An *inline*
//! span, such as bold text or a link, flows with the text around it. A *block*, which is a code
//! block, a quote or a list, takes whole rows and is indented. Quotes and lists contain further
//! spans, so the layout is recursive.
//!
//! The result consists of [`StyledSpan`]s, which are flat runs of text in one style. The timeline
//! uses [`TextLayout::rows`] for whole messages. Excerpts have no blocks, and use only [`inline`].

use chatty_view::TextSpan;
use chatty_view::text::url_of;
use ratatui::style::{Modifier, Style};

use crate::terminal::state::ClickTarget;
use crate::terminal::theme::Theme;
use crate::terminal::wrap::{Row, StyledSpan, text_width, wrap, wrap_code};

const CODE_INDENT: &str = "  ";
const QUOTE_MARK: &str = "> ";
const BULLET: &str = "• ";
/// A block is not indented if fewer columns than this would remain.
const BLOCK_MIN_WIDTH: u16 = 8;

/// The style and the width that a text is laid out with.
#[derive(Clone, Copy)]
pub struct TextLayout<'t> {
    pub theme: &'t Theme,
    /// The style of unformatted text. Formatting is added to it.
    pub style: Style,
    /// The columns that a row may take.
    pub width: u16,
}

impl TextLayout<'_> {
    /// Wraps the text `spans` into at least one row. `lead`, such as a file's label, goes before
    /// the text. `notes`, such as `(edited)`, go after it.
    pub fn rows<'l>(self, lead: Row<'l>, spans: &'l [TextSpan], notes: Row<'l>) -> Vec<Row<'l>> {
        let mut rows = Vec::new();
        // Inline spans collect here until a block or the end of the text, and are wrapped together.
        let mut paragraph = lead;
        for span in spans {
            let Some(block) = self.block(span) else {
                paragraph.extend(inline(self.theme, span, self.style));
                continue;
            };

            if has_text(&paragraph) {
                rows.extend(wrap(&paragraph, self.width));
            }
            paragraph.clear();
            rows.extend(block);
        }

        for note in notes {
            if has_text(&paragraph) {
                paragraph.push(StyledSpan::new("  ", self.style));
            }
            paragraph.push(note);
        }

        if has_text(&paragraph) || rows.is_empty() {
            rows.extend(wrap(&paragraph, self.width));
        }
        rows
    }

    /// The rows of a code block, a quote or a list. Returns `None` for an inline span.
    fn block(self, span: &TextSpan) -> Option<Vec<Row<'_>>> {
        Some(match span {
            TextSpan::CodeBlock(code) => self.indented(CODE_INDENT, CODE_INDENT, |inner| {
                let rows = wrap_code(code.trim_end_matches('\n'), inner.width);
                rows.into_iter().map(|row| vec![StyledSpan::new(row, self.style)]).collect()
            }),
            TextSpan::BlockQuote(spans) => {
                self.indented(QUOTE_MARK, QUOTE_MARK, |inner| inner.nested_rows(spans))
            }
            TextSpan::List { start, items } => self.list(*start, items),
            _ => return None,
        })
    }

    /// The rows of a list. Its items are numbered from `start`, or have bullets if that is `None`.
    fn list(self, start: Option<u32>, items: &[Vec<TextSpan>]) -> Vec<Row<'_>> {
        let mut rows = Vec::new();
        for (index, item) in (0u64..).zip(items) {
            let number = start.map(|start| format!("{}. ", u64::from(start) + index));
            let mark = number.as_deref().unwrap_or(BULLET);
            let blank = " ".repeat(text_width(mark).into());
            rows.extend(self.indented(mark, &blank, |inner| inner.nested_rows(item)));
        }
        rows
    }

    /// The rows of the text in a quote or a list item, which has no lead or notes.
    fn nested_rows(self, spans: &[TextSpan]) -> Vec<Row<'_>> {
        self.rows(Vec::new(), spans, Vec::new())
    }

    /// Indents a block. `first_mark` goes before its first row, and the equally wide `later_mark`
    /// before the others. `lay_out` builds the rows, given a layout with the width that remains.
    fn indented<'l>(
        self,
        first_mark: &str,
        later_mark: &str,
        lay_out: impl FnOnce(Self) -> Vec<Row<'l>>,
    ) -> Vec<Row<'l>> {
        let width = self.width.saturating_sub(text_width(first_mark));
        if width < BLOCK_MIN_WIDTH {
            return lay_out(self);
        }

        let mut rows = lay_out(Self { width, ..self });
        for (index, row) in rows.iter_mut().enumerate() {
            let mark = if index == 0 { first_mark } else { later_mark };
            row.insert(0, StyledSpan::new(mark.to_owned(), self.theme.dim));
        }
        rows
    }
}

/// Flattens an inline span into styled runs, which are not wrapped yet. Its formatting is added to
/// `style`. Any other kind of span becomes plain text.
pub fn inline<'l>(theme: &Theme, span: &'l TextSpan, style: Style) -> Row<'l> {
    let nested = |spans: &'l [TextSpan], style: Style| -> Row<'l> {
        spans.iter().flat_map(|span| inline(theme, span, style)).collect()
    };
    let link_style = style.patch(theme.link);
    match span {
        TextSpan::Text(text) => vec![StyledSpan::new(text, style)],
        TextSpan::Bold(spans) => nested(spans, style.add_modifier(Modifier::BOLD)),
        TextSpan::Italic(spans) => nested(spans, style.add_modifier(Modifier::ITALIC)),
        TextSpan::Strikethrough(spans) => nested(spans, style.add_modifier(Modifier::CROSSED_OUT)),
        TextSpan::Link(text) => {
            vec![StyledSpan::new(text, link_style).clickable(ClickTarget::Link(url_of(text)))]
        }
        // A label can be misleading, so the target is always shown, and only the target is the
        // link.
        TextSpan::LabelledLink { label, url } => {
            let mut row = nested(label, style);
            row.push(StyledSpan::new(" (", style));
            row.push(StyledSpan::new(url, link_style).clickable(ClickTarget::Link(url.clone())));
            row.push(StyledSpan::new(")", style));
            row
        }
        TextSpan::Mention(name) => {
            let nick_colour = theme.name(name.trim_start_matches('@'));
            vec![StyledSpan::new(name, style.patch(nick_colour))]
        }
        // The user's own nickname, one of their highlight words, or a match of a search.
        TextSpan::Highlight(word) => vec![StyledSpan::new(word, style.patch(theme.alert))],
        // Without colours, only the backticks distinguish code from the surrounding text.
        TextSpan::Code(code) => {
            let mark = StyledSpan::new("`", theme.dim);
            vec![mark.clone(), StyledSpan::new(code, style), mark]
        }
        other => vec![StyledSpan::new(other.to_plain(), style)],
    }
}

/// Whether the spans contain anything but whitespace.
fn has_text(spans: &[StyledSpan<'_>]) -> bool {
    spans.iter().any(|span| !span.text.trim().is_empty())
}
