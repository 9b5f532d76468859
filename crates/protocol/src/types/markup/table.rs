//! Tables, as in GitHub's Markdown: a header, a row of dashes, and the rows, with `|` between their cells.

use super::{Alignment, TextSpan};
use super::{Line, Tables, inline, mask};

/// Wider tables stay as typed.
const COLUMNS_MAX: usize = 32;

/// The table that starts these lines, and how many it takes.
pub(super) fn parse(lines: &[Line<'_>], tables: Tables) -> Option<(TextSpan, usize)> {
    match tables {
        Tables::None => None,
        Tables::Markdown => markdown(lines),
        Tables::Flattened => markdown(lines).or_else(|| flattened(lines)),
    }
}

/// Parses a Markdown table. It ends before a row with too many cells, so that no text is lost.
fn markdown(lines: &[Line<'_>]) -> Option<(TextSpan, usize)> {
    let [header, dashes, rest @ ..] = lines else { return None };
    let columns: Vec<Alignment> =
        inner_cells(dashes)?.into_iter().map(alignment).collect::<Option<_>>()?;
    let header = inner_cells(header).filter(|cells| cells.len() == columns.len())?;

    let mut rows = vec![header];
    rows.extend(rest.iter().map_while(inner_cells).take_while(|row| row.len() <= columns.len()));

    // The row of dashes takes a line too.
    Some((table(columns, &rows), rows.len() + 1))
}

/// Parses a table without a row of dashes: two or more lines with the same number of cells, and
/// with a space before each `|`.
fn flattened(lines: &[Line<'_>]) -> Option<(TextSpan, usize)> {
    let width = cells(lines.first()?)?.len();
    let is_row = |row: &Vec<&str>| {
        row.len() == width && row.iter().rev().skip(1).all(|cell| cell.ends_with(' '))
    };
    let rows: Vec<Vec<&str>> = lines.iter().map_while(cells).take_while(is_row).collect();
    if rows.len() < 2 {
        return None;
    }
    Some((table(vec![Alignment::Start; width], &rows), rows.len()))
}

fn table(columns: Vec<Alignment>, rows: &[Vec<&str>]) -> TextSpan {
    let mut parsed_rows = Vec::with_capacity(rows.len());
    for row in rows {
        parsed_rows.push(row.iter().copied().map(cell_spans).collect());
    }
    TextSpan::Table { columns, rows: parsed_rows }
}

/// Parses the emphasis and the links in one cell.
fn cell_spans(typed: &str) -> Vec<TextSpan> {
    let text = typed.trim().replace("\\|", "|");
    inline(&[Line { text: &text, mask: &mask::of(&text) }])
}

/// Splits a line at each `|` that is neither escaped nor in code. `None` if it can't be a row.
fn cells<'a>(line: &Line<'a>) -> Option<Vec<&'a str>> {
    let mut cells = Vec::new();
    let mut start = 0;
    for (at, _) in line.mask.match_indices('|') {
        if !line.text.get(..at)?.ends_with('\\') {
            cells.push(line.text.get(start..at)?);
            start = at + 1;
        }
    }
    cells.push(line.text.get(start..)?);

    // There may be an empty cell on either side.
    let has_valid_width = (2..=COLUMNS_MAX + 2).contains(&cells.len());
    let has_code_block = line.text.contains('\n');
    (has_valid_width && !has_code_block).then_some(cells)
}

/// The cells of a row that may start and end with `|`.
fn inner_cells<'a>(line: &Line<'a>) -> Option<Vec<&'a str>> {
    let mut cells = cells(line)?;
    cells.pop_if(|last| last.trim().is_empty());
    if cells.first()?.trim().is_empty() {
        cells.remove(0);
    }
    (!cells.is_empty()).then_some(cells)
}

/// Parses a cell in the row of dashes, such as `:--:`.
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
