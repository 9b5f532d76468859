//! Lays out the [`Editor`]'s text for display: wraps it into rows, finds the cursor's place in
//! them, and shows passwords as dots. Up, Down and clicks depend on the rows, so they are handled
//! here too.
//!
//! A *row* is a range of byte offsets into the text. A line break belongs to no row, so it leaves a
//! gap between two ranges. Where a long line is wrapped, one row ends exactly where the next
//! starts. Widths and columns are measured in terminal cells.
//!
//! The rows are computed anew each time. To keep that fast after a huge paste, only the text near
//! the cursor is wrapped.

use std::ops::Range;

use unicode_segmentation::UnicodeSegmentation as _;
use unicode_width::UnicodeWidthStr as _;

use super::{Editor, LastEdit, ViewSize};

/// How many bytes on each side of the cursor are wrapped, at least. The longest message is twice as
/// long.
const NEAR_CURSOR_BYTES: usize = 8 * 1024;
/// A narrower area is treated as having this many columns.
const COLUMNS_MIN: usize = 4;
/// How a tab is shown.
const TAB: &str = "    ";
/// How each character of a password is shown.
const DOT: &str = "•";

/// The cursor's place in the wrapped text.
struct CursorPosition {
    /// The index of its row.
    row: usize,
    column: usize,
}

/// A place at which a row can be wrapped.
struct WrapPoint {
    /// The offset at which the next row would start.
    offset: usize,
    /// The row's width up to that offset.
    width: usize,
}

impl Editor {
    /// Moves the cursor to a mouse click. The position is relative to the top left corner of the
    /// rows that [`Self::view`] last returned.
    pub fn click(&mut self, column: usize, row: usize) {
        let ViewSize { columns, rows_max } = self.view_size.get();
        let rows = self.rows(columns);
        let cursor = self.cursor_position(&rows);
        let first_row = first_shown_row(cursor.row, rows.len(), rows_max);

        self.last_edit = LastEdit::Other;
        self.move_to(&rows, first_row + row, column);
    }

    /// Returns the rows to show in an area of this size, and the cursor's column and row within
    /// them. The editor remembers the size for Up, Down and clicks.
    pub fn view(&self, columns: usize, rows_max: usize) -> (Vec<String>, (usize, usize)) {
        self.view_size.set(ViewSize { columns, rows_max });
        let rows = self.rows(columns);
        let cursor = self.cursor_position(&rows);
        let first_row = first_shown_row(cursor.row, rows.len(), rows_max);

        let shown = rows.iter().skip(first_row).take(rows_max.max(1));
        let texts = shown.map(|row| self.displayed_row(row)).collect();
        (texts, (cursor.column, cursor.row - first_row))
    }

    /// A row's text as it is displayed.
    fn displayed_row(&self, row: &Range<usize>) -> String {
        let graphemes = self.slice(row.start, row.end).grapheme_indices(true);
        graphemes.map(|(offset, grapheme)| self.displayed(row.start + offset, grapheme)).collect()
    }

    /// The part of the text that is wrapped into rows.
    fn range_near_cursor(&self) -> Range<usize> {
        // Start at the block of `NEAR_CURSOR_BYTES` before the cursor's block. If the start moved
        // with the cursor, a very long line would be wrapped differently after every key.
        let cursor_block = self.cursor / NEAR_CURSOR_BYTES;
        let start = cursor_block.saturating_sub(1) * NEAR_CURSOR_BYTES;
        let end = self.cursor + NEAR_CURSOR_BYTES;
        self.text.floor_char_boundary(start)..self.text.floor_char_boundary(end)
    }

    /// Wraps the text near the cursor into rows, at spaces where possible. `columns` is 0 before
    /// the first [`Self::view`], and then only line breaks end a row.
    pub(super) fn rows(&self, columns: usize) -> Vec<Range<usize>> {
        // One column stays free for the cursor after a full row.
        let width_max = if columns == 0 { usize::MAX } else { columns.max(COLUMNS_MIN) - 1 };
        let Range { start, end } = self.range_near_cursor();

        let mut rows = Vec::new();
        let mut row_start = start;
        let mut row_width = 0;
        let mut after_last_space: Option<WrapPoint> = None;
        for (relative_offset, grapheme) in self.slice(start, end).grapheme_indices(true) {
            let grapheme_start = start + relative_offset;
            let grapheme_end = grapheme_start + grapheme.len();
            let displayed = self.displayed(grapheme_start, grapheme);
            let overflows = row_width + displayed.width() > width_max;

            // A line break ends the row. So does a space that doesn't fit, which stays in the row.
            if displayed == "\n" || (displayed == " " && overflows) {
                let row_end = if displayed == "\n" { grapheme_start } else { grapheme_end };
                rows.push(row_start..row_end);
                row_start = grapheme_end;
                row_width = 0;
                after_last_space = None;
                continue;
            }

            // Wrap after the last space, or within the word if the row has no space. What follows
            // the wrap point moves to the next row.
            if overflows && grapheme_start > row_start {
                let within_word = WrapPoint { offset: grapheme_start, width: row_width };
                let wrap_point = after_last_space.take().unwrap_or(within_word);
                rows.push(row_start..wrap_point.offset);
                row_start = wrap_point.offset;
                row_width -= wrap_point.width;
            }

            row_width += displayed.width();
            if displayed == " " {
                after_last_space = Some(WrapPoint { offset: grapheme_end, width: row_width });
            }
        }
        rows.push(row_start..end);
        rows
    }

    /// Finds the cursor in these rows. Where a line is wrapped, it belongs to the later row.
    fn cursor_position(&self, rows: &[Range<usize>]) -> CursorPosition {
        let row_index = rows.iter().rposition(|row| row.start <= self.cursor).unwrap_or(0);
        let row_start = rows.get(row_index).map_or(0, |row| row.start);

        // Terminals give a text the sum of its graphemes' widths, which can exceed the `width` of
        // the whole string.
        let mut column = 0;
        for (offset, grapheme) in self.slice(row_start, self.cursor).grapheme_indices(true) {
            column += self.displayed(row_start + offset, grapheme).width();
        }
        CursorPosition { row: row_index, column }
    }

    /// The text that is shown for the grapheme that starts at `offset`.
    fn displayed<'a>(&self, offset: usize, grapheme: &'a str) -> &'a str {
        let grapheme_end = offset + grapheme.len();
        let is_in_password = self.password_start.is_some_and(|start| grapheme_end > start);
        match grapheme {
            "\n" => grapheme,
            _ if is_in_password => DOT,
            "\t" => TAB,
            _ => grapheme,
        }
    }

    /// Moves the cursor to a row, as close to the column as possible. Does nothing if there is no
    /// such row.
    fn move_to(&mut self, rows: &[Range<usize>], row_index: usize, column: usize) {
        let Some(row) = rows.get(row_index) else { return };
        let row_text = self.slice(row.start, row.end);

        // The position after a wrapped row's last grapheme belongs to the next row, so the cursor
        // must stop before that grapheme.
        let is_wrapped = rows.get(row_index + 1).is_some_and(|next| next.start == row.end);
        let mut cursor_max = row.end;
        if is_wrapped && let Some(last_grapheme) = row_text.graphemes(true).next_back() {
            cursor_max -= last_grapheme.len();
        }

        let mut cursor = row.start;
        let mut width = 0;
        for grapheme in self.slice(row.start, cursor_max).graphemes(true) {
            width += self.displayed(cursor, grapheme).width();
            if width > column {
                break;
            }
            cursor += grapheme.len();
        }
        self.cursor = cursor;
    }

    /// Moves the cursor down by `row_delta` rows, or up if that is negative. Consecutive moves aim
    /// for the column where the first one started, even after passing a shorter row.
    pub(super) fn move_vertically(&mut self, last_edit: LastEdit, row_delta: isize) {
        let rows = self.rows(self.view_size.get().columns);
        let cursor = self.cursor_position(&rows);
        let column = match last_edit {
            LastEdit::MovedVertically { column } => column,
            _ => cursor.column,
        };

        if let Some(target_row) = cursor.row.checked_add_signed(row_delta)
            && target_row < rows.len()
        {
            self.move_to(&rows, target_row, column);
            self.last_edit = LastEdit::MovedVertically { column };
        }
    }
}

/// The index of the first row to show, if at most `rows_max` rows fit. The cursor's row is centred,
/// as far as that is possible without showing space beyond the first or the last row.
fn first_shown_row(cursor_row: usize, row_count: usize, rows_max: usize) -> usize {
    let rows_max = rows_max.max(1);
    let first_if_centred = cursor_row.saturating_sub(rows_max / 2);
    let first_of_last_page = row_count.saturating_sub(rows_max);
    first_if_centred.min(first_of_last_page)
}
