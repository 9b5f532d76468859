//! Puts text into cells, and remembers what can be clicked there.
//!
//! ratatui counts a cluster's columns as a whole, and moves the cursor after each wide one. Three things it leaves
//! to us:
//! - **A terminal that joins no signs** draws a family of four as four people, over what stands beside them. So
//!   the cells that it could reach are written again each time.
//! - **Text from right to left** drags along whatever follows it on the row: numbers, the name in the next column.
//!   A left-to-right mark behind each text stops that. ratatui drops clusters without columns, so the mark goes
//!   into the last cell beside what is there.
//! - **Addresses** are told to the terminal (OSC 8) in one cell that takes the columns of all. The cells below it
//!   hold the same characters, underlined like it: so ratatui sees when anything else comes there.

use std::fmt::Write as _;
use std::num::NonZeroU16;

use ratatui::buffer::{Buffer, CellDiffOption};
use ratatui::layout::Rect;
use ratatui::style::Style;
use unicode_width::UnicodeWidthChar as _;

use crate::terminal::own::{Drawn, Hit};
use crate::terminal::theme::{Links, Theme, sum};
use crate::terminal::wrap::{BREAK, Piece, clusters, columns, cut};

/// Longest address that terminals are told; some take no more.
const LINK_MAX: usize = 2000;
/// Characters behind it are read from left to right. It takes no column.
const LEFT_TO_RIGHT: char = '\u{200e}';

/// What is drawn on.
pub struct Sheet<'a> {
    buffer: &'a mut Buffer,
    /// How things look.
    pub theme: &'a Theme,
    /// Where they stand.
    pub drawn: Drawn,
}

impl<'a> Sheet<'a> {
    /// A sheet on which nothing stands.
    pub fn new(buffer: &'a mut Buffer, theme: &'a Theme) -> Self {
        Self { buffer, theme, drawn: Drawn::default() }
    }

    /// Writes pieces side by side, as far as there is room. Gives the columns they take.
    pub fn put(&mut self, x: u16, y: u16, room: u16, pieces: &[Piece<'_>]) -> u16 {
        let mut end = x.saturating_add(room).min(self.buffer.area.right());
        let (mut at, mut last, mut turns) = (x, None, false);
        for piece in pieces {
            let (from, mut shown) = (at, String::new());
            for (cluster, width) in clusters(&piece.text) {
                let (cluster, width) = if cluster == BREAK { (" ", 1) } else { (cluster, width) };
                if width > end.saturating_sub(at) {
                    end = at;
                    break;
                }
                self.cell(at, y, cluster, width, piece.style);
                turns |= cluster.chars().any(is_right_to_left);
                shown.push_str(cluster);
                last = Some(at);
                at += width;
            }
            if let Some(hit) = &piece.hit
                && at > from
            {
                let area = Rect::new(from, y, at - from, 1);
                if let Hit::Link(link) = hit
                    && self.tell_link(area, link, &shown)
                {
                    last = Some(from);
                }
                self.drawn.hits.push((area, hit.clone()));
            }
        }
        if turns
            && let Some(last) = last
            && let Some(cell) = self.buffer.cell_mut((last, y))
        {
            let closed = format!("{}{LEFT_TO_RIGHT}", cell.symbol());
            cell.set_symbol(&closed);
        }
        at.saturating_sub(x)
    }

    /// Writes a text, cut if there is too little room. Gives the columns it takes.
    pub fn text(&mut self, x: u16, y: u16, room: u16, text: &str, style: Style) -> u16 {
        self.put(x, y, room, &[Piece::new(cut(text, room), style)])
    }

    /// The same at the right edge of the room.
    pub fn text_right(&mut self, x: u16, y: u16, room: u16, text: &str, style: Style) -> u16 {
        let text = cut(text, room);
        let free = room.saturating_sub(columns(&text));
        self.put(x.saturating_add(free), y, room - free, &[Piece::new(text, style)])
    }

    /// A line from top to bottom.
    pub fn wall(&mut self, x: u16, y: u16, rows: u16) {
        for y in y..y.saturating_add(rows) {
            self.text(x, y, 1, "│", self.theme.soft);
        }
    }

    /// Changes how an area looks, and leaves what stands there.
    pub fn tint(&mut self, area: Rect, style: Style) {
        self.buffer.set_style(area, style);
    }

    /// Takes all off an area, and with it what could be clicked there.
    pub fn clear(&mut self, area: Rect) {
        let area = area.intersection(self.buffer.area);
        for position in area.positions() {
            if let Some(cell) = self.buffer.cell_mut(position) {
                cell.reset();
            }
        }
        self.drawn.hits.retain(|(hit, _)| !hit.intersects(area));
    }

    fn cell(&mut self, x: u16, y: u16, cluster: &str, width: u16, style: Style) {
        let Some(cell) = self.buffer.cell_mut((x, y)) else { return };
        cell.set_symbol(cluster).set_style(style);
        let end = x.saturating_add(width);
        for below in x.saturating_add(1)..end {
            if let Some(cell) = self.buffer.cell_mut((below, y)) {
                cell.reset();
                if cluster.chars().nth(1).is_some() {
                    // A terminal may show part of the cluster here. Differing from a blank gets the cell erased.
                    cell.set_diff_option(CellDiffOption::AlwaysUpdate);
                }
            }
        }
        let apart = cluster.chars().map(|c| c.width().unwrap_or_default()).sum::<usize>();
        let apart = u16::try_from(apart).unwrap_or(u16::MAX);
        for reached in end..x.saturating_add(apart) {
            if let Some(cell) = self.buffer.cell_mut((reached, y)) {
                cell.set_diff_option(CellDiffOption::AlwaysUpdate);
            }
        }
    }

    /// Tells the terminal where the text of these cells leads, if it wants to know.
    fn tell_link(&mut self, area: Rect, link: &str, shown: &str) -> bool {
        if self.theme.links == Links::Plain || link.len() > LINK_MAX {
            return false;
        }
        let (Some(width), Some(cell)) =
            (NonZeroU16::new(area.width), self.buffer.cell_mut((area.x, area.y)))
        else {
            return false;
        };
        // By the number a terminal knows the rows of one address.
        let (number, address) = (sum(link), address(link));
        cell.set_symbol(&format!("\x1b]8;id={number:x};{address}\x1b\\{shown}\x1b]8;;\x1b\\"));
        cell.set_diff_option(CellDiffOption::ForcedWidth(width));
        true
    }
}

/// An address in plain letters: nothing in it can end the sequence that it stands in.
fn address(link: &str) -> String {
    let mut plain = String::with_capacity(link.len());
    for byte in link.bytes() {
        if byte.is_ascii_graphic() {
            plain.push(char::from(byte));
        } else {
            // Writing to a string never fails.
            let _ = write!(plain, "%{byte:02X}");
        }
    }
    plain
}

/// Whether it is a letter of a script that is written from right to left: Hebrew, Arabic and their kin.
const fn is_right_to_left(c: char) -> bool {
    matches!(c,
        '\u{590}'..='\u{8ff}' | '\u{fb1d}'..='\u{fdff}' | '\u{fe70}'..='\u{fefe}'
        | '\u{10800}'..='\u{10fff}' | '\u{1e800}'..='\u{1efff}')
}

#[cfg(test)]
mod tests {
    use super::*;
    use ratatui::buffer::Cell;

    fn written(theme: Theme, text: &str, hit: Option<Hit>) -> Buffer {
        let mut buffer = Buffer::empty(Rect::new(0, 0, 8, 1));
        let piece = Piece { hit, ..Piece::new(text, theme.link) };
        Sheet::new(&mut buffer, &theme).put(0, 0, 8, &[piece]);
        buffer
    }

    fn symbols(buffer: &Buffer) -> Vec<&str> {
        buffer.content.iter().map(Cell::symbol).collect()
    }

    #[test]
    fn text_from_right_to_left_ends_with_a_mark_that_holds_its_neighbours() {
        let buffer = written(Theme::DARK, "שלום 7", None);
        assert_eq!(symbols(&buffer), ["ש", "ל", "ו", "ם", " ", "7\u{200e}", " ", " "]);
    }

    #[test]
    fn cells_that_an_unjoined_sign_would_reach_are_written_again() {
        let buffer = written(Theme::DARK, "a👍🏽b", None);
        let again = buffer.content.iter().map(|cell| cell.diff_option != CellDiffOption::None);
        assert_eq!(symbols(&buffer), ["a", "👍🏽", " ", "b", " ", " ", " ", " "]);
        assert_eq!(
            again.collect::<Vec<_>>(),
            [false, false, true, true, true, false, false, false]
        );
    }

    #[test]
    fn both_cells_of_a_flag_are_erased_and_neither_is_rewritten_while_it_stays() {
        let flags = written(Theme::DARK, "🇩🇪🇩🇪", None);
        let changed = |next: &Buffer| flags.diff_iter(next).map(|(x, ..)| x).collect::<Vec<u16>>();
        assert_eq!(changed(&Buffer::empty(flags.area)), [0, 1, 2, 3]);
        assert_eq!(changed(&written(Theme::DARK, "a", None)), [0, 1, 2, 3]);
        assert!(changed(&flags).is_empty());
    }

    #[test]
    fn a_terminal_is_told_the_whole_address_of_each_row() {
        let link = Some(Hit::Link("http://a/é\x1b".into()));
        let told = written(Theme::DARK, "a/é", link.clone());
        let number = sum("http://a/é\x1b");
        let all = format!("\x1b]8;id={number:x};http://a/%C3%A9%1B\x1b\\a/é\x1b]8;;\x1b\\");
        assert_eq!(symbols(&told), [all.as_str(), "/", "é", " ", " ", " ", " ", " "]);
        let plain = written(Theme { links: Links::Plain, ..Theme::DARK }, "a/é", link);
        assert_eq!(symbols(&plain), ["a", "/", "é", " ", " ", " ", " ", " "]);
    }

    #[test]
    fn what_replaces_an_address_is_written_over_all_of_it() {
        let told = written(Theme::DARK, "abcdef", Some(Hit::Link("http://a".into())));
        let mut next = Buffer::empty(told.area);
        next.set_string(0, 0, "abc", Style::new());
        let changed: Vec<u16> = told.diff_iter(&next).map(|(x, _, _)| x).collect();
        assert_eq!(changed, [0, 1, 2, 3, 4, 5]);
    }
}
