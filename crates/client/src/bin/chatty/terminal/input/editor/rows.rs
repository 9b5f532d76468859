//! The editor's layout: wrapping into rows, the cursor's position, and masking passwords.
//!
//! Up, Down and the mouse depend on the rows, so they are handled here too. A row is a range of
//! byte offsets into the editor's text.

use std::ops::Range;

use unicode_segmentation::UnicodeSegmentation as _;
use unicode_width::UnicodeWidthStr as _;

use super::{Editor, LastEdit};

/// How many bytes before and after the cursor are wrapped. Twice this is the longest message.
const NEAR: usize = 8 * 1024;
/// How a tab is shown.
const TAB: &str = "    ";
/// How each character of a password is shown.
const DOT: &str = "•";

impl Editor {
    /// Moves the cursor to a mouse click, relative to the corner of the last view.
    pub fn click(&mut self, column: usize, row: usize) {
        let (columns, rows_max) = self.size.get();
        let rows = self.rows(columns);
        let (cursor_row, _) = self.cursor_position(&rows);
        let first = first_shown(cursor_row, rows.len(), rows_max);
        self.last = LastEdit::Other;
        self.move_to(&rows, first + row, column);
    }

    /// The rows to show in an area of this size, and the cursor's column and row within them. Long
    /// lines are wrapped at spaces where possible.
    pub fn view(&self, columns: usize, rows_max: usize) -> (Vec<String>, (usize, usize)) {
        self.size.set((columns, rows_max));
        let rows = self.rows(columns);
        let (cursor_row, cursor_column) = self.cursor_position(&rows);
        let first = first_shown(cursor_row, rows.len(), rows_max);
        let shown = rows.iter().skip(first).take(rows_max.max(1));
        let texts = shown.map(|row| self.displayed_row(row)).collect();
        (texts, (cursor_column, cursor_row - first))
    }

    fn displayed_row(&self, row: &Range<usize>) -> String {
        let graphemes = self.slice(row.start, row.end).grapheme_indices(true);
        graphemes.map(|(at, grapheme)| self.displayed(row.start + at, grapheme)).collect()
    }

    /// Wraps the text near the cursor into rows. One column stays free for the cursor after a full
    /// row. Where a line is wrapped, one row ends exactly where the next starts.
    pub(super) fn rows(&self, columns: usize) -> Vec<Range<usize>> {
        // Nothing is wrapped before the first view.
        let width_max = if columns == 0 { usize::MAX } else { columns.max(4) - 1 };

        // A very long line is wrapped from an offset that stays fixed while the user types.
        let start = self.text.floor_char_boundary((self.cursor / NEAR).saturating_sub(1) * NEAR);
        let end = self.text.floor_char_boundary(self.cursor + NEAR);

        let mut rows = Vec::new();
        let mut row_start = start;
        let mut width = 0;
        // The offset after the row's last space, and the width up to there.
        let mut last_space = None;
        for (at, grapheme) in self.slice(start, end).grapheme_indices(true) {
            let after = start + at + grapheme.len();
            let at = start + at;
            let grapheme = self.displayed(at, grapheme);
            let overflows = width + grapheme.width() > width_max;

            // A line break ends the row. So does a space that doesn't fit, which stays in the row.
            if grapheme == "\n" || (grapheme == " " && overflows) {
                let row_end = if grapheme == "\n" { at } else { after };
                rows.push(row_start..row_end);
                row_start = after;
                width = 0;
                last_space = None;
                continue;
            }

            // Wrap after the last space, or within the word if the row has no space.
            if overflows && at > row_start {
                let (row_end, wrapped_width) = last_space.take().unwrap_or((at, width));
                rows.push(row_start..row_end);
                row_start = row_end;
                width -= wrapped_width;
            }

            width += grapheme.width();
            if grapheme == " " {
                last_space = Some((after, width));
            }
        }
        rows.push(row_start..end);
        rows
    }

    /// The cursor's row and column.
    fn cursor_position(&self, rows: &[Range<usize>]) -> (usize, usize) {
        let index = rows.iter().rposition(|row| row.start <= self.cursor).unwrap_or(0);
        let start = rows.get(index).map_or(0, |row| row.start);
        let graphemes = self.slice(start, self.cursor).grapheme_indices(true);
        let column =
            graphemes.map(|(at, grapheme)| self.displayed(start + at, grapheme).width()).sum();
        (index, column)
    }

    /// How the grapheme at this offset is displayed. Terminals give a text the sum of its
    /// graphemes' widths, which can exceed the width of the whole string.
    fn displayed<'a>(&self, at: usize, grapheme: &'a str) -> &'a str {
        match grapheme {
            "\n" => grapheme,
            _ if self.password.is_some_and(|from| at + grapheme.len() > from) => DOT,
            "\t" => TAB,
            _ => grapheme,
        }
    }

    /// Moves the cursor to a row, as close to the column as possible.
    fn move_to(&mut self, rows: &[Range<usize>], to: usize, column: usize) {
        let Some(row) = rows.get(to) else { return };
        let text = self.slice(row.start, row.end);

        // The position after a wrapped row's last grapheme belongs to the next row.
        let is_wrapped = rows.get(to + 1).is_some_and(|next| next.start == row.end);
        let mut end = row.end;
        if is_wrapped && let Some(last) = text.graphemes(true).next_back() {
            end -= last.len();
        }

        let mut cursor = row.start;
        let mut width = 0;
        for grapheme in self.slice(row.start, end).graphemes(true) {
            width += self.displayed(cursor, grapheme).width();
            if width > column {
                break;
            }
            cursor += grapheme.len();
        }
        self.cursor = cursor;
    }

    /// Moves the cursor up or down by rows. Consecutive steps aim for the column where the first
    /// one started, even after passing a shorter row.
    pub(super) fn step(&mut self, last: LastEdit, by: isize) {
        let rows = self.rows(self.size.get().0);
        let (row, current_column) = self.cursor_position(&rows);
        let column = if let LastEdit::Row(column) = last { column } else { current_column };
        if let Some(to) = row.checked_add_signed(by).filter(|to| *to < rows.len()) {
            self.move_to(&rows, to, column);
            self.last = LastEdit::Row(column);
        }
    }
}

/// The first row to show, so that the cursor's row and its neighbours are visible.
fn first_shown(cursor: usize, rows: usize, rows_max: usize) -> usize {
    let rows_max = rows_max.max(1);
    cursor.saturating_sub(rows_max / 2).min(rows.saturating_sub(rows_max))
}
