//! Parses tables in a message's text. A Markdown table is written as on GitHub:
//!
//! ```text
//! | Test  | Failed |
//! |-------|-------:|
//! | login |      3 |
//! ```
//!
//! A *flattened* table has only the rows, as in `login | 3`, and no row of dashes. Webhooks and
//! imports write Slack's table blocks in that form.
//!
//! Each [`Line`] comes with its mask, a copy in which code and URLs are overwritten. The `|`
//! between cells are looked for in the mask, so that one in code doesn't split a cell.

use super::{Alignment, TextSpan};
use super::{Line, ParsedBlock, Tables, mask, parse_paragraph};

/// Wider tables stay as typed.
const COLUMNS_MAX: usize = 32;

/// Parses the table at the start of these lines, if there is one in a form that `tables` allows.
pub(super) fn parse(lines: &[Line<'_>], tables: Tables) -> Option<ParsedBlock> {
    match tables {
        Tables::None => None,
        Tables::Markdown => parse_markdown(lines),
        Tables::Flattened => parse_markdown(lines).or_else(|| parse_flattened(lines)),
    }
}

/// Parses a Markdown table. It ends before a row with too many cells, so that no text is lost.
fn parse_markdown(lines: &[Line<'_>]) -> Option<ParsedBlock> {
    let [header, dashes, rest @ ..] = lines else { return None };
    let columns: Vec<Alignment> =
        inner_cells(dashes)?.into_iter().map(alignment).collect::<Option<_>>()?;
    let header = inner_cells(header).filter(|cells| cells.len() == columns.len())?;

    let mut rows = vec![header];
    rows.extend(rest.iter().map_while(inner_cells).take_while(|row| row.len() <= columns.len()));

    // The row of dashes takes a line too.
    let line_count = rows.len() + 1;
    Some(ParsedBlock { span: table_span(columns, &rows), line_count })
}

/// Parses a flattened table: two or more lines with the same number of cells, and with a space
/// before each `|`.
fn parse_flattened(lines: &[Line<'_>]) -> Option<ParsedBlock> {
    let column_count = split_cells(lines.first()?)?.len();
    let is_row = |row: &Vec<&str>| {
        let mut all_but_last = row.iter().rev().skip(1);
        row.len() == column_count && all_but_last.all(|cell| cell.ends_with(' '))
    };
    let rows: Vec<Vec<&str>> = lines.iter().map_while(split_cells).take_while(is_row).collect();
    if rows.len() < 2 {
        return None;
    }

    let columns = vec![Alignment::Start; column_count];
    Some(ParsedBlock { span: table_span(columns, &rows), line_count: rows.len() })
}

/// Builds a table from the text of its cells.
fn table_span(columns: Vec<Alignment>, rows: &[Vec<&str>]) -> TextSpan {
    let mut parsed_rows = Vec::with_capacity(rows.len());
    for row in rows {
        parsed_rows.push(row.iter().copied().map(cell_spans).collect());
    }
    TextSpan::Table { columns, rows: parsed_rows }
}

/// Parses the emphasis and the links in one cell.
fn cell_spans(typed: &str) -> Vec<TextSpan> {
    let text = typed.trim().replace("\\|", "|");
    parse_paragraph(&[Line { text: &text, mask: &mask::of(&text) }])
}

/// Splits a line at each `|` that is neither escaped nor in code. `None` if it can't be a row.
fn split_cells<'a>(line: &Line<'a>) -> Option<Vec<&'a str>> {
    let mut cells = Vec::new();
    let mut start = 0;
    for (at, _) in line.mask.match_indices('|') {
        let is_escaped = line.text.get(..at)?.ends_with('\\');
        if !is_escaped {
            cells.push(line.text.get(start..at)?);
            start = at + 1;
        }
    }
    cells.push(line.text.get(start..)?);

    // A `|` at the start or the end of the line adds an empty cell, hence the 2 extra ones.
    let has_valid_width = (2..=COLUMNS_MAX + 2).contains(&cells.len());
    // Only a code block can put a line break inside a `Line`.
    let has_code_block = line.text.contains('\n');
    (has_valid_width && !has_code_block).then_some(cells)
}

/// The cells of a Markdown row, without the blank ones before a leading and after a trailing `|`.
/// `None` if the line can't be a row.
fn inner_cells<'a>(line: &Line<'a>) -> Option<Vec<&'a str>> {
    let mut cells = split_cells(line)?;
    cells.pop_if(|last| last.trim().is_empty());
    if cells.first()?.trim().is_empty() {
        cells.remove(0);
    }
    (!cells.is_empty()).then_some(cells)
}

/// Parses a cell in the row of dashes, such as `:--:`. `None` if the cell is anything else.
fn alignment(cell: &str) -> Option<Alignment> {
    let cell = cell.trim();
    let dashes = cell.trim_matches(':');
    let alignment = match (cell.starts_with(':'), cell.ends_with(':')) {
        (true, true) => Alignment::Center,
        (false, true) => Alignment::End,
        (_, false) => Alignment::Start,
    };
    (!dashes.is_empty() && dashes.bytes().all(|byte| byte == b'-')).then_some(alignment)
}
