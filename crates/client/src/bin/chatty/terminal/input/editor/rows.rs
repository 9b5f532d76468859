//! The editor's layout: wrapping into rows, the cursor's position, and masking passwords.
//!
//! Up, Down and the mouse depend on the rows, so they are handled here too.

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
        let first = first_shown(self.cursor_position(&rows).0, rows.len(), rows_max);
        self.last = LastEdit::Other;
        self.move_to(&rows, first + row, column);
    }

    /// The rows to show in an area of this size, and the cursor's column and row within them. Long
    /// lines are wrapped at spaces where possible.
    pub fn view(&self, columns: usize, rows_max: usize) -> (Vec<String>, (usize, usize)) {
        self.size.set((columns, rows_max));
        let rows = self.rows(columns);
        let (at, column) = self.cursor_position(&rows);
        let first = first_shown(at, rows.len(), rows_max);
        let shown = rows.iter().skip(first).take(rows_max.max(1));
        let text = |row: &Range<usize>| -> String {
            let signs = self.slice(row.start, row.end).grapheme_indices(true);
            signs.map(|(at, sign)| self.displayed(row.start + at, sign)).collect()
        };
        (shown.map(text).collect(), (column, at - first))
    }

    /// Wraps the text near the cursor into rows. One column stays free for the cursor after a full
    /// row. Where a line is wrapped, one row ends exactly where the next starts.
    pub(super) fn rows(&self, columns: usize) -> Vec<Range<usize>> {
        // Nothing is wrapped before the first view.
        let room = if columns == 0 { usize::MAX } else { columns.max(4) - 1 };

        // A very long line is wrapped from an offset that stays fixed while the user types.
        let start = self.text.floor_char_boundary((self.cursor / NEAR).saturating_sub(1) * NEAR);
        let end = self.text.floor_char_boundary(self.cursor + NEAR);
        let mut rows = Vec::new();
        let mut from = start;
        let mut used = 0;

        // The offset after the row's last space, and the width up to there.
        let mut blank = None;
        for (at, sign) in self.slice(start, end).grapheme_indices(true) {
            let after = start + at + sign.len();
            let at = start + at;
            let sign = self.displayed(at, sign);
            let is_over = used + sign.width() > room;
            if sign == "\n" || (sign == " " && is_over) {
                rows.push(from..if sign == "\n" { at } else { after });
                from = after;
                used = 0;
                blank = None;
                continue;
            }

            if is_over && at > from {
                let (cut, before) = blank.take().unwrap_or((at, used));
                rows.push(from..cut);
                from = cut;
                used -= before;
            }

            used += sign.width();
            if sign == " " {
                blank = Some((after, used));
            }
        }
        rows.push(from..end);
        rows
    }

    /// The cursor's row and column.
    fn cursor_position(&self, rows: &[Range<usize>]) -> (usize, usize) {
        let at = rows.iter().rposition(|row| row.start <= self.cursor).unwrap_or(0);
        let start = rows.get(at).map_or(0, |row| row.start);
        let signs = self.slice(start, self.cursor).grapheme_indices(true);
        (at, signs.map(|(at, sign)| self.displayed(start + at, sign).width()).sum())
    }

    /// How the grapheme at this offset is displayed. Terminals give a text the sum of its
    /// graphemes' widths, which can exceed the width of the whole string.
    fn displayed<'a>(&self, at: usize, sign: &'a str) -> &'a str {
        match sign {
            "\n" => sign,
            _ if self.password.is_some_and(|from| at + sign.len() > from) => DOT,
            "\t" => TAB,
            _ => sign,
        }
    }

    /// Moves the cursor to a row, as close to the column as possible.
    fn move_to(&mut self, rows: &[Range<usize>], to: usize, column: usize) {
        let Some(row) = rows.get(to) else { return };
        let text = self.slice(row.start, row.end);

        // The position after a wrapped row's last grapheme belongs to the next row.
        let is_broken = rows.get(to + 1).is_some_and(|next| next.start == row.end);
        let last = text.graphemes(true).next_back().filter(|_| is_broken).map_or(0, str::len);
        let mut cursor = row.start;
        let mut used = 0;
        for sign in self.slice(row.start, row.end - last).graphemes(true) {
            used += self.displayed(cursor, sign).width();
            if used > column {
                break;
            }
            cursor += sign.len();
        }
        self.cursor = cursor;
    }

    /// Moves a row up or down.
    pub(super) fn step(&mut self, last: LastEdit, by: isize) {
        let rows = self.rows(self.size.get().0);
        let (at, here) = self.cursor_position(&rows);
        let column = if let LastEdit::Row(column) = last { column } else { here };
        if let Some(to) = at.checked_add_signed(by).filter(|to| *to < rows.len()) {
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
