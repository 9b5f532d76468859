//! The [`Canvas`], through which all widgets write text into the frame and record clickable areas.
//!
//! A frame is a ratatui [`Buffer`] of cells. Each cell holds one *cluster*: a grapheme cluster,
//! such as a letter with its accents or a joined emoji. A wide cluster also covers the next cell.
//! ratatui sends the terminal only those cells that differ from the previous frame. Three cases
//! need care:
//!
//! - **A terminal that doesn't join emoji sequences** draws a family of four as four people, over
//!   the neighbouring cells. So the cells that it could reach are redrawn in every frame.
//! - **Right-to-left text** reorders whatever follows it on the row, such as numbers or the name in
//!   the next column. A left-to-right mark after each text prevents that. ratatui drops zero-width
//!   clusters, so the mark is appended to the last cell.
//! - **A hyperlink** is an escape sequence (OSC 8) around its text. The link's first cell holds all
//!   of that, and is declared to be as wide as the text. The cells that it covers still hold their
//!   underlined characters, so that ratatui notices when something else replaces them.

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
const LINK_BYTES_MAX: usize = 2000;
/// The zero-width left-to-right mark.
const LEFT_TO_RIGHT: char = '\u{200e}';

/// A frame that is being drawn.
pub struct Canvas<'a> {
    buffer: &'a mut Buffer,
    /// The colours and styles to draw with.
    pub theme: &'a Theme,
    /// Where things have been placed so far. Its `hits` are the clickable areas.
    pub drawn: FrameLayout,
}

impl<'a> Canvas<'a> {
    /// Creates a canvas that draws into `buffer`.
    pub fn new(buffer: &'a mut Buffer, theme: &'a Theme) -> Self {
        Self { buffer, theme, drawn: FrameLayout::default() }
    }

    /// Writes spans side by side, as far as they fit in `width_max` columns. A span with a `hit`
    /// becomes clickable. Returns the width that was written.
    pub fn put(&mut self, x: u16, y: u16, width_max: u16, spans: &[StyledSpan<'_>]) -> u16 {
        let mut end_x = x.saturating_add(width_max).min(self.buffer.area.right());
        let mut next_x = x;
        // The column of the cell that holds the end of the text.
        let mut last_cell_x = None;
        let mut has_right_to_left = false;

        for span in spans {
            let span_x = next_x;
            let mut written = String::new();
            for (cluster, width) in clusters(&span.text) {
                // A line break is shown as a space.
                let (cluster, width) = if cluster == BREAK { (" ", 1) } else { (cluster, width) };
                if width > end_x.saturating_sub(next_x) {
                    // End the row here, so that no narrower cluster of a later span fills the gap.
                    end_x = next_x;
                    break;
                }

                self.write_cluster(next_x, y, cluster, width, span.style);
                has_right_to_left |= cluster.chars().any(is_right_to_left);
                written.push_str(cluster);
                last_cell_x = Some(next_x);
                next_x += width;
            }

            if let Some(target) = &span.hit
                && next_x > span_x
            {
                let area = Rect::new(span_x, y, next_x - span_x, 1);
                if let ClickTarget::Link(link) = target {
                    let is_hyperlink = self.emit_hyperlink(area, link, &written);
                    if is_hyperlink {
                        // The span's whole text is now in its first cell.
                        last_cell_x = Some(span_x);
                    }
                }
                self.drawn.hits.push((area, target.clone()));
            }
        }

        if has_right_to_left && let Some(last_cell_x) = last_cell_x {
            self.append_left_to_right_mark(last_cell_x, y);
        }
        next_x.saturating_sub(x)
    }

    /// Writes a text, truncated if it doesn't fit. Returns its width.
    pub fn text(&mut self, x: u16, y: u16, width_max: u16, text: &str, style: Style) -> u16 {
        self.put(x, y, width_max, &[StyledSpan::new(truncate(text, width_max), style)])
    }

    /// Like [`Self::text`], but right-aligned.
    pub fn text_right(&mut self, x: u16, y: u16, width_max: u16, text: &str, style: Style) -> u16 {
        let text = truncate(text, width_max);
        let indent = width_max.saturating_sub(text_width(&text));
        self.put(x.saturating_add(indent), y, width_max - indent, &[StyledSpan::new(text, style)])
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
        self.drawn.hits.retain(|(target_area, _)| !target_area.intersects(area));
    }

    /// Writes one cluster, which is `width` columns wide, and prepares the cells to its right.
    fn write_cluster(&mut self, x: u16, y: u16, cluster: &str, width: u16, style: Style) {
        let Some(cell) = self.buffer.cell_mut((x, y)) else { return };
        cell.set_symbol(cluster).set_style(style);

        let end_x = x.saturating_add(width);
        for covered_x in x.saturating_add(1)..end_x {
            if let Some(cell) = self.buffer.cell_mut((covered_x, y)) {
                cell.reset();

                // A terminal may show one of several characters here, such as half of a flag. The
                // option makes the cell differ from a blank, so it is erased when the cluster goes.
                let has_several_characters = cluster.chars().nth(1).is_some();
                if has_several_characters {
                    cell.set_diff_option(CellDiffOption::AlwaysUpdate);
                }
            }
        }

        // A terminal that doesn't join the characters draws them side by side, beyond `end_x`.
        let unjoined_width: usize = cluster.chars().map(|c| c.width().unwrap_or_default()).sum();
        let unjoined_end_x = x.saturating_add(u16::try_from(unjoined_width).unwrap_or(u16::MAX));
        for overdrawn_x in end_x..unjoined_end_x {
            if let Some(cell) = self.buffer.cell_mut((overdrawn_x, y)) {
                cell.set_diff_option(CellDiffOption::AlwaysUpdate);
            }
        }
    }

    /// Ends right-to-left text at this cell, so that it doesn't reorder the rest of the row.
    fn append_left_to_right_mark(&mut self, x: u16, y: u16) {
        let Some(cell) = self.buffer.cell_mut((x, y)) else { return };
        let marked = format!("{}{LEFT_TO_RIGHT}", cell.symbol());
        cell.set_symbol(&marked);
    }

    /// Turns `text`, which has been written in `area`, into a hyperlink. Returns `false` if it
    /// stays plain text, for example because hyperlinks are disabled or the URL is too long.
    fn emit_hyperlink(&mut self, area: Rect, link: &str, text: &str) -> bool {
        if self.theme.links == HyperlinkMode::Plain || link.len() > LINK_BYTES_MAX {
            return false;
        }
        let Some(width) = NonZeroU16::new(area.width) else { return false };
        let Some(cell) = self.buffer.cell_mut((area.x, area.y)) else { return false };

        // One sequence opens the link before the text, and one without a URL closes it. The ID lets
        // the terminal group the rows of a wrapped link.
        let id = stable_hash(link);
        let url = percent_encode(link);
        cell.set_symbol(&format!("\x1b]8;id={id:x};{url}\x1b\\{text}\x1b]8;;\x1b\\"));
        cell.set_diff_option(CellDiffOption::ForcedWidth(width));
        true
    }
}

/// Percent-encodes a URL, so that nothing in it can terminate the surrounding escape sequence.
fn percent_encode(link: &str) -> String {
    let mut encoded = String::with_capacity(link.len());
    for byte in link.bytes() {
        if byte.is_ascii_graphic() {
            encoded.push(char::from(byte));
        } else {
            // Writing to a string never fails.
            let _ = write!(encoded, "%{byte:02X}");
        }
    }
    encoded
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

    /// A row of eight cells, into which this text has been written.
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
        let is_always_redrawn =
            buffer.content.iter().map(|cell| cell.diff_option != CellDiffOption::None);
        assert_eq!(symbols(&buffer), ["a", "👍🏽", " ", "b", " ", " ", " ", " "]);
        assert_eq!(
            is_always_redrawn.collect::<Vec<_>>(),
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
        let id = stable_hash("http://a/é\x1b");
        let first_cell = format!("\x1b]8;id={id:x};http://a/%C3%A9%1B\x1b\\a/é\x1b]8;;\x1b\\");
        assert_eq!(symbols(&output), [first_cell.as_str(), "/", "é", " ", " ", " ", " ", " "]);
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
