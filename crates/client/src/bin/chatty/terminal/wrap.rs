//! Text in cells: how wide it is, where it is cut, and how it goes on in the next row.
//!
//! The unit is the cluster, what a person takes for one character: a letter with its marks, a hand with its
//! colour, a family of four. Each takes the columns that ratatui counts for it as a whole, and a text takes the
//! sum of its clusters. What takes none (marks of direction, a joiner alone) is left out: ratatui would drop it
//! too, and it could only turn what stands beside it. Control characters are shown as `�`.
//!
//! Nothing of ours is put into a text where it breaks, no hyphen and no indent: what is copied is what was said.
//! An address that fits into a row is never broken. A longer one begins a row of its own and fills whole rows from
//! the first column on, so that as much of it as possible stands together for a terminal that looks for addresses
//! itself; one that is told where links lead (`theme::Links`) knows all of it anyway.

use std::borrow::Cow;

use ratatui::buffer::CellWidth as _;
use ratatui::style::Style;
use unicode_segmentation::UnicodeSegmentation as _;

use super::own::Hit;

/// A piece of a row, in one look.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Piece<'a> {
    /// What it says.
    pub text: Cow<'a, str>,
    /// How it looks.
    pub style: Style,
    /// What a click on it means.
    pub hit: Option<Hit>,
}

impl<'a> Piece<'a> {
    /// A piece that can't be clicked.
    pub fn new(text: impl Into<Cow<'a, str>>, style: Style) -> Self {
        Self { text: text.into(), style, hit: None }
    }

    /// The same to be clicked.
    pub fn with(mut self, hit: Hit) -> Self {
        self.hit = Some(hit);
        self
    }
}

/// Pieces side by side.
pub type Row<'a> = Vec<Piece<'a>>;

/// Where a text goes on in the next row, as [`clusters`] tells it.
pub const BREAK: &str = "\n";
/// Columns of a tab.
const TAB: usize = 4;
/// Most characters of a cluster that are shown. The longest signs have ten; letters can pile up marks for ever.
const CLUSTER_MAX: usize = 16;
/// No row begins with these.
const CLOSING: &str = "、。，．・」』）】》！？：；ー";
/// No row ends with these.
const OPENING: &str = "「『（【《";

/// The clusters of a text as they are shown, each with its columns: never 0, but for [`BREAK`].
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

/// The columns of a text on one row.
pub fn columns(text: &str) -> u16 {
    clusters(text).fold(0u16, |sum, (_, width)| sum.saturating_add(width.max(1)))
}

/// The columns of a row.
pub fn row_columns(row: &[Piece<'_>]) -> u16 {
    row.iter().fold(0u16, |sum, piece| sum.saturating_add(columns(&piece.text)))
}

/// A text on one row of so many columns. `…` stands for what does not fit.
pub fn cut(text: &str, room: u16) -> String {
    let (mut shown, mut used) = (String::new(), 0u16);
    // Bytes that leave a column for the sign.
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

/// A line across so many columns, with a text near its right end.
pub fn rule(text: &str, room: u16) -> String {
    let text = cut(text, room.saturating_sub(4));
    let dashes = room.saturating_sub(columns(&text).saturating_add(4));
    format!("{} {text} ──", "─".repeat(dashes.into()))
}

/// Breaks a text into rows of so many columns: between words, and where there are none between clusters. There
/// is at least one row.
pub fn wrap<'a>(pieces: &[Piece<'a>], room: u16) -> Vec<Row<'a>> {
    // Narrower than a wide character, no row could take one.
    let room = room.max(2);
    let mut text = Wrapping { pieces, room, rows: Vec::new(), row: Vec::new(), used: 0, end: 0 };
    for (at, piece) in pieces.iter().enumerate() {
        let is_link = matches!(piece.hit, Some(Hit::Link(_)));
        if is_link {
            text.make_room_for_link(columns(&piece.text));
        }
        for (shown, width) in clusters(&piece.text) {
            if shown == BREAK {
                text.next_row(text.row.len());
                continue;
            }
            if !is_link && text.may_end_before(shown, width) {
                text.end = text.row.len();
            }
            text.add(Bit { shown, width, piece: at });
        }
    }
    if !text.row.is_empty() || text.rows.is_empty() {
        text.next_row(text.row.len());
    }
    text.rows
}

/// A cluster of a row, and the piece it is of.
#[derive(Clone, Copy)]
struct Bit<'p> {
    shown: &'p str,
    width: u16,
    piece: usize,
}

/// See [`wrap`].
struct Wrapping<'p, 'a> {
    pieces: &'p [Piece<'a>],
    room: u16,
    rows: Vec<Row<'a>>,
    /// The row that is being filled, and its columns.
    row: Vec<Bit<'p>>,
    used: u16,
    /// How much of it stays when the next word does not fit; 0: it has but one word.
    end: usize,
}

impl<'p, 'a> Wrapping<'p, 'a> {
    fn add(&mut self, bit: Bit<'p>) {
        let is_blank = bit.shown == " ";
        while self.used.saturating_add(bit.width) > self.room && !self.row.is_empty() {
            if is_blank {
                // It would stand behind the edge, where nobody misses it.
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

    /// An address stays whole if it can, with what is written close before it or without.
    fn make_room_for_link(&mut self, link: u16) {
        let before =
            self.row.iter().skip(self.end).fold(0u16, |sum, bit| sum.saturating_add(bit.width));
        if link > self.room && !self.row.is_empty() {
            self.next_row(self.row.len());
        } else if before.saturating_add(link) > self.room {
            self.end = self.row.len();
        }
    }

    /// Whether a row may end before this cluster though no blank stands there: beside wide characters, which are
    /// written without blanks.
    fn may_end_before(&self, shown: &str, width: u16) -> bool {
        let Some(last) = self.row.last() else { return false };
        let begins = width > 1 && !CLOSING.contains(shown);
        let follows = last.width > 1 && shown.starts_with(char::is_alphanumeric);
        (begins || follows) && !OPENING.contains(last.shown)
    }

    /// Ends the row behind so many of its clusters; the others begin the next one.
    fn next_row(&mut self, keep: usize) {
        let rest = self.row.split_off(keep.min(self.row.len()));
        let ended = std::mem::replace(&mut self.row, rest);
        let row = self.joined(&ended);
        self.rows.push(row);
        self.used = self.row.iter().fold(0u16, |sum, bit| sum.saturating_add(bit.width));
        self.end = 0;
    }

    /// The pieces of a row, without the blanks at its end.
    fn joined(&self, row: &[Bit<'p>]) -> Row<'a> {
        let shown = row.iter().rposition(|bit| bit.shown != " ").map_or(0, |last| last + 1);
        let mut joined: Row<'a> = Vec::new();
        let mut of = None;
        for bit in row.iter().take(shown) {
            if of != Some(bit.piece) {
                let Some(piece) = self.pieces.get(bit.piece) else { continue };
                joined.push(Piece {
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

/// Breaks code into rows: where its lines end, and where the room does. No blank is lost.
pub fn wrap_code(code: &str, room: u16) -> Vec<String> {
    let mut rows = Vec::new();
    let (mut row, mut used) = (String::new(), 0u16);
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

    fn rows(pieces: &[Piece<'_>], room: u16) -> Vec<String> {
        let text = |row: &Row<'_>| row.iter().map(|piece| &*piece.text).collect();
        wrap(pieces, room).iter().map(text).collect()
    }

    fn plain(text: &str) -> Piece<'_> {
        Piece::new(text, Style::new())
    }

    fn link(text: &str) -> Piece<'_> {
        plain(text).with(Hit::Link(text.to_owned()))
    }

    #[test]
    fn rows_end_between_words_and_blanks_there_are_not_missed() {
        assert_eq!(rows(&[plain("two  words, and one")], 10), ["two", "words, and", "one"]);
        assert_eq!(rows(&[plain("abcdefgh ij")], 5), ["abcde", "fgh", "ij"]);
        assert_eq!(rows(&[plain("one\n\n  two\n")], 10), ["one", "", "  two"]);
        assert_eq!(rows(&[], 10), [""]);
    }

    #[test]
    fn a_word_is_whole_across_its_pieces() {
        assert_eq!(
            rows(&[plain("dinner "), plain("@bosun"), plain(", now")], 13),
            ["dinner", "@bosun, now"]
        );
    }

    #[test]
    fn an_address_is_whole_if_it_can_be_and_fills_whole_rows_if_not() {
        let see = |address| rows(&[plain("see ("), link(address), plain(") now")], 12);
        assert_eq!(see("http://a.b"), ["see", "(http://a.b)", "now"]);
        assert_eq!(see("http://a.bcd"), ["see (", "http://a.bcd", ") now"]);
        assert_eq!(see("http://a.bcd/efg-hi"), ["see (", "http://a.bcd", "/efg-hi) now"]);
    }

    #[test]
    fn clusters_are_never_broken_and_their_columns_add_up() {
        assert_eq!(columns("ok 👍🏽👍🏽👍🏽thanks"), 15);
        assert_eq!(rows(&[plain("ok 👍🏽👍🏽👍🏽thanks")], 8), ["ok 👍🏽👍🏽", "👍🏽thanks"]);
        assert_eq!(rows(&[plain("👩‍👩‍👧‍👦👩‍👩‍👧‍👦")], 3), ["👩‍👩‍👧‍👦", "👩‍👩‍👧‍👦"]);
        assert_eq!(rows(&[plain("日本語、中文")], 6), ["日本", "語、中", "文"]);
        assert_eq!(columns("e\u{301}\u{200e}\u{202e}"), 1);
    }

    #[test]
    fn what_steers_a_terminal_is_shown_and_not_sent() {
        let shown: String = clusters("\u{1b}[2J\u{9b}a\tb").map(|(shown, _)| shown).collect();
        assert_eq!(shown, "\u{fffd}[2J\u{fffd}a    b");
    }

    #[test]
    fn what_does_not_fit_is_cut_with_a_sign_that_does() {
        assert_eq!(
            ["watch", "watches", "日本語", "my watch"].map(|text| cut(text, 5)),
            ["watch", "watc…", "日本…", "my w…"]
        );
        assert_eq!([cut("on watch", 4), cut("a", 0)], ["on…", ""]);
    }

    #[test]
    fn code_keeps_its_blanks() {
        assert_eq!(wrap_code("if a:\n    bcdef", 6), ["if a:", "    bc", "def"]);
    }
}
