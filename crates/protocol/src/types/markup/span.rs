//! [`TextSpan`], the tree that the markup parser produces and that clients display.
//!
//! For example, `**hi** all` becomes a `Bold` span that contains the `Text` "hi", followed by the
//! `Text` " all". This file also turns a tree back into plain text, and converts to and from
//! [`Span`]. That is the flat type without styles, which the released API uses.

use serde::Serialize;

use crate::types::text::{Span, url_of};

/// A part of a formatted text. Front ends display it and never interpret it as markup.
///
/// Code blocks, quotes, lists and tables are blocks: each starts and ends a line, and no span holds those line breaks.
/// All other line breaks are in [`Self::Text`]. Blocks occur only at the top and inside other blocks, and spans nest at
/// most 8 deep.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum TextSpan {
    /// Plain text.
    Text(String),
    /// A web address as written. It starts with `http://`, `https://` or `www.`; [`url_of`] gives the URL.
    Link(String),
    /// Another user's nickname as written, including any `@`.
    Mention(String),
    /// The user's own nickname, or one of their highlight words.
    Highlight(String),
    /// Inline code, without the backticks.
    Code(String),
    /// A code block, without the fences or the line breaks around it.
    CodeBlock(String),
    /// `**Bold**` text.
    Bold(Vec<TextSpan>),
    /// `*Italic*` or `_italic_` text.
    Italic(Vec<TextSpan>),
    /// `~~Struck out~~` text.
    Strikethrough(Vec<TextSpan>),
    /// `[label](url)`. The label can be misleading, so let the user see the URL.
    LabelledLink {
        /// What to show. It contains no links.
        label: Vec<TextSpan>,
        /// The complete target. It starts with `http://`, `https://` or `mailto:`, or is `#` and a `TimelineEntry::link`.
        url: String,
    },
    /// Lines that start with `>`, without that mark.
    BlockQuote(Vec<TextSpan>),
    /// A list.
    List {
        /// The number of the first item. Absent for bullets.
        start: Option<u32>,
        /// The items, without their bullets or numbers.
        items: Vec<Vec<TextSpan>>,
    },
    /// A code block whose fence names a language. Only in `TimelineEntry::rich_text`.
    SourceCode {
        /// The name after the fence, in lower case.
        language: String,
        /// The code.
        code: String,
    },
    /// A table. Only in `TimelineEntry::rich_text`.
    Table {
        /// How each column is aligned.
        columns: Vec<Alignment>,
        /// The cells of the header and of each row. A row may lack its last cells.
        rows: Vec<Vec<Vec<TextSpan>>>,
    },
}

/// Where the text stands in a table's column.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Alignment {
    /// Where a line starts.
    Start,
    /// In the middle.
    Center,
    /// Where a line ends.
    End,
}

impl TextSpan {
    /// Whether the span is a block, which stands on lines of its own.
    pub const fn is_block(&self) -> bool {
        matches!(
            self,
            Self::CodeBlock(_)
                | Self::BlockQuote(_)
                | Self::List { .. }
                | Self::SourceCode { .. }
                | Self::Table { .. }
        )
    }

    /// The text of these spans without styles. Quotes and lists keep their `>`, bullets and
    /// numbers, and a link's target follows its label in parentheses.
    pub fn plain_text(spans: &[Self]) -> String {
        let mut plain = String::new();
        let mut is_after_block = false;
        for span in spans {
            // No span holds the line breaks around a block, so they are added here.
            if (span.is_block() || is_after_block) && !plain.is_empty() {
                plain.push('\n');
            }
            plain.push_str(&span.to_plain());
            is_after_block = span.is_block();
        }
        plain
    }

    /// The text of this one span without styles, as in [`Self::plain_text`]. A front end can show
    /// it if it doesn't know this kind of span.
    pub fn to_plain(&self) -> String {
        match self {
            Self::Text(text) | Self::Link(text) | Self::Mention(text) => text.clone(),
            Self::Highlight(text) | Self::Code(text) | Self::CodeBlock(text) => text.clone(),
            Self::Bold(inner) | Self::Italic(inner) | Self::Strikethrough(inner) => {
                Self::plain_text(inner)
            }
            Self::LabelledLink { label, url } => format!("{} ({url})", Self::plain_text(label)),
            Self::BlockQuote(inner) => {
                format!("> {}", Self::plain_text(inner).replace('\n', "\n> "))
            }
            Self::SourceCode { code, .. } => code.clone(),
            Self::Table { rows, .. } => plain_table(rows),
            Self::List { start, items } => plain_list(*start, items),
        }
    }
}

/// A table as plain text, with a line for each row and `|` between the cells.
fn plain_table(rows: &[Vec<Vec<TextSpan>>]) -> String {
    let mut lines = Vec::with_capacity(rows.len());
    for row in rows {
        let cells: Vec<String> = row.iter().map(|cell| TextSpan::plain_text(cell)).collect();
        lines.push(cells.join(" | "));
    }
    lines.join("\n")
}

/// A list as plain text. Its items are numbered from `start`, or have bullets if that is `None`.
fn plain_list(start: Option<u32>, items: &[Vec<TextSpan>]) -> String {
    let mut lines = Vec::with_capacity(items.len());
    for (index, item) in (0_u64..).zip(items) {
        // An item's further lines are indented.
        let text = TextSpan::plain_text(item).replace('\n', "\n  ");
        lines.push(match start {
            Some(start) => format!("{}. {text}", u64::from(start) + index),
            None => format!("- {text}"),
        });
    }
    lines.join("\n")
}

impl From<Span> for TextSpan {
    fn from(span: Span) -> Self {
        match span {
            Span::Text(text) => Self::Text(text),
            Span::Link(text) => Self::Link(text),
            Span::Name(text) => Self::Mention(text),
            Span::Me(text) => Self::Highlight(text),
            Span::Code(text) => Self::Code(text),
            Span::Block(text) => Self::CodeBlock(text),
        }
    }
}

impl From<TextSpan> for Span {
    fn from(span: TextSpan) -> Self {
        match span {
            TextSpan::Text(text) => Self::Text(text),
            // Released programs open a link as it stands. One without a scheme, such as
            // `www.example.org`, therefore becomes plain text.
            TextSpan::Link(text) if url_of(&text) != text => Self::Text(text),
            TextSpan::Link(text) => Self::Link(text),
            TextSpan::Mention(text) => Self::Name(text),
            TextSpan::Highlight(text) => Self::Me(text),
            TextSpan::Code(text) => Self::Code(text),
            TextSpan::CodeBlock(text) => Self::Block(text),
            formatted => Self::Text(formatted.to_plain()),
        }
    }
}
