//! Lays out a message's formatted text in rows: styles, links, code blocks, quotes and lists.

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
    pub style: Style,
    pub width: u16,
}

impl TextLayout<'_> {
    /// Wraps a text into at least one row. `lead` goes before the text, and `notes` after it.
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

    /// The rows of a code block, a quote or a list. Returns `None` for a span within a line.
    fn block(self, span: &TextSpan) -> Option<Vec<Row<'_>>> {
        Some(match span {
            TextSpan::CodeBlock(code) => self.indented(CODE_INDENT, CODE_INDENT, |inner| {
                let rows = wrap_code(code.trim_end_matches('\n'), inner.width);
                rows.into_iter().map(|row| vec![StyledSpan::new(row, self.style)]).collect()
            }),
            TextSpan::BlockQuote(spans) => self.indented(QUOTE_MARK, QUOTE_MARK, |inner| {
                inner.rows(Vec::new(), spans, Vec::new())
            }),
            TextSpan::List { start, items } => {
                let mut rows = Vec::new();
                for (index, item) in (0..).zip(items) {
                    let number = start.map(|start| format!("{}. ", u64::from(start) + index));
                    let mark = number.as_deref().unwrap_or(BULLET);
                    let blank = " ".repeat(text_width(mark).into());
                    let text = |inner: Self| inner.rows(Vec::new(), item, Vec::new());
                    rows.extend(self.indented(mark, &blank, text));
                }
                rows
            }
            _ => return None,
        })
    }

    /// Puts `first` before the first row of a block, and the equally wide `rest` before the others.
    /// `block` lays the block out in the width that remains.
    fn indented<'l>(
        self,
        first: &str,
        rest: &str,
        block: impl FnOnce(Self) -> Vec<Row<'l>>,
    ) -> Vec<Row<'l>> {
        let width = self.width.saturating_sub(text_width(first));
        if width < BLOCK_MIN_WIDTH {
            return block(self);
        }

        let mut rows = block(Self { width, ..self });
        for (index, row) in rows.iter_mut().enumerate() {
            let mark = if index == 0 { first } else { rest };
            row.insert(0, StyledSpan::new(mark.to_owned(), self.theme.dim));
        }
        rows
    }
}

/// Styles a span within a line.
pub fn inline<'l>(theme: &Theme, span: &'l TextSpan, style: Style) -> Row<'l> {
    let nested = |spans: &'l [TextSpan], style: Style| -> Row<'l> {
        spans.iter().flat_map(|span| inline(theme, span, style)).collect()
    };
    let link = style.patch(theme.link);
    match span {
        TextSpan::Text(text) => vec![StyledSpan::new(text, style)],
        TextSpan::Bold(spans) => nested(spans, style.add_modifier(Modifier::BOLD)),
        TextSpan::Italic(spans) => nested(spans, style.add_modifier(Modifier::ITALIC)),
        TextSpan::Strikethrough(spans) => nested(spans, style.add_modifier(Modifier::CROSSED_OUT)),
        TextSpan::Link(text) => {
            vec![StyledSpan::new(text, link).clickable(ClickTarget::Link(url_of(text)))]
        }
        // A label can be misleading, so the target is always shown, and only the target is the
        // link.
        TextSpan::LabelledLink { label, url } => {
            let mut row = nested(label, style);
            row.push(StyledSpan::new(" (", style));
            row.push(StyledSpan::new(url, link).clickable(ClickTarget::Link(url.clone())));
            row.push(StyledSpan::new(")", style));
            row
        }
        TextSpan::Mention(name) => {
            vec![StyledSpan::new(name, style.patch(theme.name(name.trim_start_matches('@'))))]
        }
        TextSpan::Highlight(name) => vec![StyledSpan::new(name, style.patch(theme.alert))],
        // Without colours, only the backticks distinguish code from the surrounding text.
        TextSpan::Code(code) => {
            let mark = StyledSpan::new("`", theme.dim);
            vec![mark.clone(), StyledSpan::new(code, style), mark]
        }
        other => vec![StyledSpan::new(other.to_plain(), style)],
    }
}

fn has_text(row: &[StyledSpan<'_>]) -> bool {
    row.iter().any(|piece| !piece.text.trim().is_empty())
}
