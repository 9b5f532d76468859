//! Writes text into cells and records the clickable areas.
//!
//! ratatui measures a grapheme cluster as a whole and repositions the cursor after each wide one.
//! It leaves three things to us:
//!
//! - **A terminal that doesn't join emoji sequences** draws a family of four as four people, over
//!   the neighbouring cells. So the cells that it could reach are redrawn in every frame.
//! - **Right-to-left text** reorders whatever follows it on the row, such as numbers or the name in
//!   the next column. A left-to-right mark after each text prevents that. ratatui drops zero-width
//!   clusters, so the mark is appended to the last cell.
//! - **Hyperlinks** (OSC 8) are emitted in one cell that spans the link's whole width. The cells
//!   that it covers hold the same underlined characters, so that ratatui notices when something
//!   else replaces them.

use std::fmt::Write as _;
use std::num::NonZeroU16;

use ratatui::buffer::{Buffer, CellDiffOption};
use ratatui::layout::Rect;
use ratatui::style::Style;
use unicode_width::UnicodeWidthChar as _;

use crate::terminal::state::{ClickTarget, FrameLayout};
use crate::terminal::theme::{HyperlinkMode, Theme, stable_hash};
use crate::terminal::wrap::{BREAK, StyledSpan, clusters, text_width, truncate};

/// The longest URL that is emitted as a hyperlink. Some terminals accept no more.
const LINK_MAX: usize = 2000;
/// The zero-width left-to-right mark.
const LEFT_TO_RIGHT: char = '\u{200e}';

/// The drawing surface.
pub struct Canvas<'a> {
    buffer: &'a mut Buffer,
    /// The styles.
    pub theme: &'a Theme,
    /// The layout of what has been drawn.
    pub drawn: FrameLayout,
}

impl<'a> Canvas<'a> {
    /// Creates an empty canvas.
    pub fn new(buffer: &'a mut Buffer, theme: &'a Theme) -> Self {
        Self { buffer, theme, drawn: FrameLayout::default() }
    }

    /// Writes spans side by side, as far as they fit. Returns their width.
    pub fn put(&mut self, x: u16, y: u16, room: u16, spans: &[StyledSpan<'_>]) -> u16 {
        let mut end = x.saturating_add(room).min(self.buffer.area.right());
        let mut at = x;
        let mut last = None;
        let mut turns = false;
        for piece in spans {
            let from = at;
            let mut shown = String::new();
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
                if let ClickTarget::Link(link) = hit
                    && self.emit_hyperlink(area, link, &shown)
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

    /// Writes a text, truncated if it doesn't fit. Returns its width.
    pub fn text(&mut self, x: u16, y: u16, room: u16, text: &str, style: Style) -> u16 {
        self.put(x, y, room, &[StyledSpan::new(truncate(text, room), style)])
    }

    /// Like [`Self::text`], but right-aligned.
    pub fn text_right(&mut self, x: u16, y: u16, room: u16, text: &str, style: Style) -> u16 {
        let text = truncate(text, room);
        let free = room.saturating_sub(text_width(&text));
        self.put(x.saturating_add(free), y, room - free, &[StyledSpan::new(text, style)])
    }

    /// Draws a vertical separator.
    pub fn vertical_line(&mut self, x: u16, y: u16, rows: u16) {
        for y in y..y.saturating_add(rows) {
            self.text(x, y, 1, "│", self.theme.dim);
        }
    }

    /// Restyles an area without changing its text.
    pub fn tint(&mut self, area: Rect, style: Style) {
        self.buffer.set_style(area, style);
    }

    /// Erases an area and its click targets.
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

    /// Marks these cells as a hyperlink, if hyperlinks are enabled.
    fn emit_hyperlink(&mut self, area: Rect, link: &str, shown: &str) -> bool {
        if self.theme.links == HyperlinkMode::Plain || link.len() > LINK_MAX {
            return false;
        }
        let (Some(width), Some(cell)) =
            (NonZeroU16::new(area.width), self.buffer.cell_mut((area.x, area.y)))
        else {
            return false;
        };

        // The ID lets the terminal group the rows of one link.
        let number = stable_hash(link);
        let address = percent_encode(link);
        cell.set_symbol(&format!("\x1b]8;id={number:x};{address}\x1b\\{shown}\x1b]8;;\x1b\\"));
        cell.set_diff_option(CellDiffOption::ForcedWidth(width));
        true
    }
}

/// Percent-encodes a URL, so that nothing in it can terminate the surrounding escape sequence.
fn percent_encode(link: &str) -> String {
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

/// Whether the character belongs to a right-to-left script, such as Hebrew or Arabic.
const fn is_right_to_left(c: char) -> bool {
    matches!(c,
        '\u{590}'..='\u{8ff}' | '\u{fb1d}'..='\u{fdff}' | '\u{fe70}'..='\u{fefe}'
        | '\u{10800}'..='\u{10fff}' | '\u{1e800}'..='\u{1efff}')
}

#[cfg(test)]
mod tests {
    use super::*;
    use ratatui::buffer::Cell;

    fn written(theme: Theme, text: &str, hit: Option<ClickTarget>) -> Buffer {
        let mut buffer = Buffer::empty(Rect::new(0, 0, 8, 1));
        let span = StyledSpan { hit, ..StyledSpan::new(text, theme.link) };
        Canvas::new(&mut buffer, &theme).put(0, 0, 8, &[span]);
        buffer
    }

    fn symbols(buffer: &Buffer) -> Vec<&str> {
        buffer.content.iter().map(Cell::symbol).collect()
    }

    #[test]
    fn right_to_left_text_ends_with_direction_mark() {
        let buffer = written(Theme::DARK, "שלום 7", None);
        assert_eq!(symbols(&buffer), ["ש", "ל", "ו", "ם", " ", "7\u{200e}", " ", " "]);
    }

    #[test]
    fn cells_covered_by_unjoined_emoji_are_redrawn() {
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
    fn hyperlink_carries_full_url_on_each_row() {
        let link = Some(ClickTarget::Link("http://a/é\x1b".into()));
        let output = written(Theme::DARK, "a/é", link.clone());
        let number = stable_hash("http://a/é\x1b");
        let all = format!("\x1b]8;id={number:x};http://a/%C3%A9%1B\x1b\\a/é\x1b]8;;\x1b\\");
        assert_eq!(symbols(&output), [all.as_str(), "/", "é", " ", " ", " ", " ", " "]);
        let plain = written(Theme { links: HyperlinkMode::Plain, ..Theme::DARK }, "a/é", link);
        assert_eq!(symbols(&plain), ["a", "/", "é", " ", " ", " ", " ", " "]);
    }

    #[test]
    fn replacing_a_hyperlink_redraws_all_its_cells() {
        let output = written(Theme::DARK, "abcdef", Some(ClickTarget::Link("http://a".into())));
        let mut next = Buffer::empty(output.area);
        next.set_string(0, 0, "abc", Style::new());
        let changed: Vec<u16> = output.diff_iter(&next).map(|(x, _, _)| x).collect();
        assert_eq!(changed, [0, 1, 2, 3, 4, 5]);
    }
}
