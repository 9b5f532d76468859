//! Measuring, truncating and wrapping text in terminal cells.
//!
//! The unit is the grapheme cluster, such as a letter with its accents, a hand with its skin tone,
//! or a family emoji. Each has the width that ratatui gives it as a whole, and a text's width is
//! the sum. Zero-width clusters (direction marks, a lone joiner) are omitted: ratatui would drop
//! them too, and they could only reorder their neighbours. Control characters are shown as `�`.
//!
//! Wrapping inserts no hyphens or indents, so copied text matches the message. A URL that fits in a
//! row is never split. A longer one starts a new row and fills whole rows from the first column,
//! which keeps as much as possible together for terminals that detect URLs themselves. Terminals
//! that get hyperlinks (`theme::HyperlinkMode`) know the whole URL anyway.

use std::borrow::Cow;

use ratatui::buffer::CellWidth as _;
use ratatui::style::Style;
use unicode_segmentation::UnicodeSegmentation as _;

use super::state::ClickTarget;

/// A run of text with one style.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StyledSpan<'a> {
    /// The text.
    pub text: Cow<'a, str>,
    /// The style.
    pub style: Style,
    /// The click target, if any.
    pub hit: Option<ClickTarget>,
}

impl<'a> StyledSpan<'a> {
    /// A span that is not clickable.
    pub fn new(text: impl Into<Cow<'a, str>>, style: Style) -> Self {
        Self { text: text.into(), style, hit: None }
    }

    /// Makes the span clickable.
    pub fn clickable(mut self, hit: ClickTarget) -> Self {
        self.hit = Some(hit);
        self
    }
}

/// The spans of one row.
pub type Row<'a> = Vec<StyledSpan<'a>>;

/// A line break, as [`clusters`] yields it.
pub const BREAK: &str = "\n";
/// The width of a tab.
const TAB: usize = 4;
/// The maximum number of characters shown per cluster. The longest emoji have ten, but a letter can
/// have unlimited combining marks.
const CLUSTER_MAX: usize = 16;
/// No row begins with these.
const CLOSING: &str = "、。，．・」』）】》！？：；ー";
/// No row ends with these.
const OPENING: &str = "「『（【《";

/// The displayed clusters of a text, each with its width. Only [`BREAK`] has width 0.
pub fn clusters(text: &str) -> impl Iterator<Item = (&str, u16)> {
    let shown = text.graphemes(true).flat_map(|cluster| {
        let (shown, width, times) = match cluster {
            "\n" | "\r\n" | "\r" | "\u{2028}" | "\u{2029}" => (BREAK, 0, 1),
            "\t" => (" ", 1, TAB),
            _ if cluster.contains(char::is_control) => ("\u{fffd}", 1, 1),
            _ => {
                let end =
                    cluster.char_indices().nth(CLUSTER_MAX).map_or(cluster.len(), |(at, _)| at);
                let shown = cluster.get(..end).unwrap_or(cluster);
                (shown, shown.cell_width(), 1)
            }
        };
        std::iter::repeat_n((shown, width), times)
    });
    shown.filter(|(shown, width)| *width > 0 || *shown == BREAK)
}

/// The width of a text on one row.
pub fn text_width(text: &str) -> u16 {
    clusters(text).fold(0u16, |sum, (_, width)| sum.saturating_add(width.max(1)))
}

/// The width of a row.
pub fn row_width(row: &[StyledSpan<'_>]) -> u16 {
    row.iter().fold(0u16, |sum, piece| sum.saturating_add(text_width(&piece.text)))
}

/// Fits a text on one row of this width, ending with `…` if it is truncated.
pub fn truncate(text: &str, room: u16) -> String {
    let mut shown = String::new();
    let mut used = 0u16;

    // The length in bytes that leaves one column for the ellipsis.
    let mut beside_sign = 0;
    for (cluster, width) in clusters(text) {
        let (cluster, width) = if cluster == BREAK { (" ", 1) } else { (cluster, width) };
        used = used.saturating_add(width);
        if used > room {
            shown.truncate(beside_sign);
            shown.truncate(shown.trim_end().len());
            if room > 0 {
                shown.push('…');
            }
            return shown;
        }

        shown.push_str(cluster);
        if used < room {
            beside_sign = shown.len();
        }
    }
    shown
}

/// A horizontal rule of this width, with a label near its right end.
pub fn rule(text: &str, room: u16) -> String {
    let text = truncate(text, room.saturating_sub(4));
    let dashes = room.saturating_sub(text_width(&text).saturating_add(4));
    format!("{} {text} ──", "─".repeat(dashes.into()))
}

/// Wraps text into rows of this width, between words if possible, otherwise between clusters.
/// Returns at least one row.
pub fn wrap<'a>(spans: &[StyledSpan<'a>], room: u16) -> Vec<Row<'a>> {
    // A row must fit at least one wide character.
    let room = room.max(2);
    let mut text =
        Wrapper { pieces: spans, room, rows: Vec::new(), row: Vec::new(), used: 0, end: 0 };
    for (at, piece) in spans.iter().enumerate() {
        let is_link = matches!(piece.hit, Some(ClickTarget::Link(_)));
        if is_link {
            text.make_room_for_link(text_width(&piece.text));
        }

        for (shown, width) in clusters(&piece.text) {
            if shown == BREAK {
                text.next_row(text.row.len());
                continue;
            }
            if !is_link && text.may_end_before(shown, width) {
                text.end = text.row.len();
            }
            text.add(RowCluster { shown, width, piece: at });
        }
    }

    if !text.row.is_empty() || text.rows.is_empty() {
        text.next_row(text.row.len());
    }
    text.rows
}

/// A cluster in a row, and the index of its span.
#[derive(Clone, Copy)]
struct RowCluster<'p> {
    shown: &'p str,
    width: u16,
    piece: usize,
}

/// See [`wrap`].
struct Wrapper<'p, 'a> {
    pieces: &'p [StyledSpan<'a>],
    room: u16,
    rows: Vec<Row<'a>>,
    /// The row being filled, and its width.
    row: Vec<RowCluster<'p>>,
    used: u16,
    /// Where to break if the next word doesn't fit. 0 if the row has only one word.
    end: usize,
}

impl<'p, 'a> Wrapper<'p, 'a> {
    fn add(&mut self, bit: RowCluster<'p>) {
        let is_blank = bit.shown == " ";
        while self.used.saturating_add(bit.width) > self.room && !self.row.is_empty() {
            if is_blank {
                // A space past the right edge is dropped.
                self.end = self.row.len();
                return;
            }
            self.next_row(if self.end > 0 { self.end } else { self.row.len() });
        }

        self.row.push(bit);
        self.used = self.used.saturating_add(bit.width);
        if is_blank && self.row.iter().any(|bit| bit.shown != " ") {
            self.end = self.row.len();
        }
    }

    /// Breaks early so that a URL stays whole if possible, together with any text attached before
    /// it.
    fn make_room_for_link(&mut self, link: u16) {
        let before =
            self.row.iter().skip(self.end).fold(0u16, |sum, bit| sum.saturating_add(bit.width));
        if link > self.room && !self.row.is_empty() {
            self.next_row(self.row.len());
        } else if before.saturating_add(link) > self.room {
            self.end = self.row.len();
        }
    }

    /// Whether a row may break before this cluster without a space. That applies next to wide
    /// characters, whose scripts use no spaces.
    fn may_end_before(&self, shown: &str, width: u16) -> bool {
        let Some(last) = self.row.last() else { return false };
        let begins = width > 1 && !CLOSING.contains(shown);
        let follows = last.width > 1 && shown.starts_with(char::is_alphanumeric);
        (begins || follows) && !OPENING.contains(last.shown)
    }

    /// Ends the row after `keep` clusters. The rest start the next row.
    fn next_row(&mut self, keep: usize) {
        let rest = self.row.split_off(keep.min(self.row.len()));
        let ended = std::mem::replace(&mut self.row, rest);
        let row = self.joined(&ended);
        self.rows.push(row);
        self.used = self.row.iter().fold(0u16, |sum, bit| sum.saturating_add(bit.width));
        self.end = 0;
    }

    /// Joins a row's clusters into spans, without trailing spaces.
    fn joined(&self, row: &[RowCluster<'p>]) -> Row<'a> {
        let shown = row.iter().rposition(|bit| bit.shown != " ").map_or(0, |last| last + 1);
        let mut joined: Row<'a> = Vec::new();
        let mut of = None;
        for bit in row.iter().take(shown) {
            if of != Some(bit.piece) {
                let Some(piece) = self.pieces.get(bit.piece) else { continue };
                joined.push(StyledSpan {
                    text: Cow::default(),
                    style: piece.style,
                    hit: piece.hit.clone(),
                });
                of = Some(bit.piece);
            }
            if let Some(piece) = joined.last_mut() {
                piece.text.to_mut().push_str(bit.shown);
            }
        }
        joined
    }
}

/// Wraps code at its line ends and at the available width, preserving all whitespace.
pub fn wrap_code(code: &str, room: u16) -> Vec<String> {
    let mut rows = Vec::new();
    let mut row = String::new();
    let mut used = 0u16;
    for (cluster, width) in clusters(code) {
        if cluster == BREAK || used.saturating_add(width) > room {
            rows.push(std::mem::take(&mut row));
            used = 0;
        }
        if cluster != BREAK {
            row.push_str(cluster);
            used = used.saturating_add(width);
        }
    }
    rows.push(row);
    rows
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rows(spans: &[StyledSpan<'_>], room: u16) -> Vec<String> {
        let text = |row: &Row<'_>| row.iter().map(|piece| &*piece.text).collect();
        wrap(spans, room).iter().map(text).collect()
    }

    fn plain(text: &str) -> StyledSpan<'_> {
        StyledSpan::new(text, Style::new())
    }

    fn link(text: &str) -> StyledSpan<'_> {
        plain(text).clickable(ClickTarget::Link(text.to_owned()))
    }

    #[test]
    fn rows_break_between_words_and_drop_spaces() {
        assert_eq!(rows(&[plain("two  words, and one")], 10), ["two", "words, and", "one"]);
        assert_eq!(rows(&[plain("abcdefgh ij")], 5), ["abcde", "fgh", "ij"]);
        assert_eq!(rows(&[plain("one\n\n  two\n")], 10), ["one", "", "  two"]);
        assert_eq!(rows(&[], 10), [""]);
    }

    #[test]
    fn word_stays_whole_across_spans() {
        assert_eq!(
            rows(&[plain("dinner "), plain("@bosun"), plain(", now")], 13),
            ["dinner", "@bosun, now"]
        );
    }

    #[test]
    fn url_stays_whole_or_fills_whole_rows() {
        let see = |address| rows(&[plain("see ("), link(address), plain(") now")], 12);
        assert_eq!(see("http://a.b"), ["see", "(http://a.b)", "now"]);
        assert_eq!(see("http://a.bcd"), ["see (", "http://a.bcd", ") now"]);
        assert_eq!(see("http://a.bcd/efg-hi"), ["see (", "http://a.bcd", "/efg-hi) now"]);
    }

    #[test]
    fn clusters_are_never_broken_and_their_columns_add_up() {
        assert_eq!(text_width("ok 👍🏽👍🏽👍🏽thanks"), 15);
        assert_eq!(rows(&[plain("ok 👍🏽👍🏽👍🏽thanks")], 8), ["ok 👍🏽👍🏽", "👍🏽thanks"]);
        assert_eq!(rows(&[plain("👩‍👩‍👧‍👦👩‍👩‍👧‍👦")], 3), ["👩‍👩‍👧‍👦", "👩‍👩‍👧‍👦"]);
        assert_eq!(rows(&[plain("日本語、中文")], 6), ["日本", "語、中", "文"]);
        assert_eq!(text_width("e\u{301}\u{200e}\u{202e}"), 1);
    }

    #[test]
    fn control_characters_are_replaced() {
        let shown: String = clusters("\u{1b}[2J\u{9b}a\tb").map(|(shown, _)| shown).collect();
        assert_eq!(shown, "\u{fffd}[2J\u{fffd}a    b");
    }

    #[test]
    fn overlong_text_is_truncated_with_ellipsis() {
        assert_eq!(
            ["watch", "watches", "日本語", "my watch"].map(|text| truncate(text, 5)),
            ["watch", "watc…", "日本…", "my w…"]
        );
        assert_eq!([truncate("on watch", 4), truncate("a", 0)], ["on…", ""]);
    }

    #[test]
    fn code_keeps_its_spaces() {
        assert_eq!(wrap_code("if a:\n    bcdef", 6), ["if a:", "    bc", "def"]);
    }
}
