//! How the text is shown: broken into rows, with the cursor among them, and a password as dots.
//!
//! Up, Down and the mouse go by these rows, so they are here, too.

use std::ops::Range;

use unicode_segmentation::UnicodeSegmentation as _;
use unicode_width::UnicodeWidthStr as _;

use super::{Editor, Last};

/// Bytes before and after the cursor that are broken into rows. Twice this is the longest message.
const NEAR: usize = 8 * 1024;
/// How a tab is shown.
const TAB: &str = "    ";
/// How each sign of a password is shown.
const DOT: &str = "•";

impl Editor {
    /// Puts the cursor where the mouse was clicked, counted from the corner of the last view.
    pub fn click(&mut self, column: usize, row: usize) {
        let (columns, rows_max) = self.size.get();
        let rows = self.rows(columns);
        let first = first_shown(self.place(&rows).0, rows.len(), rows_max);
        self.last = Last::Other;
        self.go(&rows, first + row, column);
    }

    /// The rows to show in a place of that size, and the column and row of the cursor among them. Long
    /// lines are broken at blanks where there are some.
    pub fn view(&self, columns: usize, rows_max: usize) -> (Vec<String>, (usize, usize)) {
        self.size.set((columns, rows_max));
        let rows = self.rows(columns);
        let (at, column) = self.place(&rows);
        let first = first_shown(at, rows.len(), rows_max);
        let shown = rows.iter().skip(first).take(rows_max.max(1));
        let text = |row: &Range<usize>| -> String {
            let signs = self.piece(row.start, row.end).grapheme_indices(true);
            signs.map(|(at, sign)| self.look(row.start + at, sign)).collect()
        };
        (shown.map(text).collect(), (column, at - first))
    }

    /// The text near the cursor in rows. One column stays free, so that the cursor can stand behind a
    /// full row. Where a long line is broken, one row ends where the next one begins.
    pub(super) fn rows(&self, columns: usize) -> Vec<Range<usize>> {
        // Before the first view nothing is broken.
        let room = if columns == 0 { usize::MAX } else { columns.max(4) - 1 };
        // A line without end is broken from a place that stays the same while somebody types.
        let start = self.text.floor_char_boundary((self.cursor / NEAR).saturating_sub(1) * NEAR);
        let end = self.text.floor_char_boundary(self.cursor + NEAR);
        let mut rows = Vec::new();
        let (mut from, mut used) = (start, 0);
        // Behind the row's last blank: the place, and the columns used up to there.
        let mut blank = None;
        for (at, sign) in self.piece(start, end).grapheme_indices(true) {
            let (at, after) = (start + at, start + at + sign.len());
            let sign = self.look(at, sign);
            let is_over = used + sign.width() > room;
            if sign == "\n" || (sign == " " && is_over) {
                rows.push(from..if sign == "\n" { at } else { after });
                (from, used, blank) = (after, 0, None);
                continue;
            }
            if is_over && at > from {
                let (cut, before) = blank.take().unwrap_or((at, used));
                rows.push(from..cut);
                (from, used) = (cut, used - before);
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
    fn place(&self, rows: &[Range<usize>]) -> (usize, usize) {
        let at = rows.iter().rposition(|row| row.start <= self.cursor).unwrap_or(0);
        let start = rows.get(at).map_or(0, |row| row.start);
        let signs = self.piece(start, self.cursor).grapheme_indices(true);
        (at, signs.map(|(at, sign)| self.look(start + at, sign).width()).sum())
    }

    /// How the sign at this place is shown. A text takes the columns of its signs, as terminals draw it; its own
    /// width can be less.
    fn look<'a>(&self, at: usize, sign: &'a str) -> &'a str {
        match sign {
            "\n" => sign,
            _ if self.password.is_some_and(|from| at + sign.len() > from) => DOT,
            "\t" => TAB,
            _ => sign,
        }
    }

    /// Puts the cursor into a row, as near to the column as the row allows.
    fn go(&mut self, rows: &[Range<usize>], to: usize, column: usize) {
        let Some(row) = rows.get(to) else { return };
        let text = self.piece(row.start, row.end);
        // Behind the last sign of a broken row the next row begins.
        let is_broken = rows.get(to + 1).is_some_and(|next| next.start == row.end);
        let last = text.graphemes(true).next_back().filter(|_| is_broken).map_or(0, str::len);
        let (mut cursor, mut used) = (row.start, 0);
        for sign in self.piece(row.start, row.end - last).graphemes(true) {
            used += self.look(cursor, sign).width();
            if used > column {
                break;
            }
            cursor += sign.len();
        }
        self.cursor = cursor;
    }

    /// A row up or down; at the edge, to an older or newer text.
    pub(super) fn step(&mut self, last: Last, by: isize) {
        let rows = self.rows(self.size.get().0);
        let (at, here) = self.place(&rows);
        let column = if let Last::Row(column) = last { column } else { here };
        match at.checked_add_signed(by).filter(|to| *to < rows.len()) {
            Some(to) => {
                self.go(&rows, to, column);
                self.last = Last::Row(column);
            }
            None => self.recall(self.at.saturating_add_signed(by)),
        }
    }
}

/// The first row to show, so that the cursor's row is seen with its neighbours.
fn first_shown(cursor: usize, rows: usize, rows_max: usize) -> usize {
    let rows_max = rows_max.max(1);
    cursor.saturating_sub(rows_max / 2).min(rows.saturating_sub(rows_max))
}
