//! Measures, truncates and wraps text for the terminal's widgets. All widths are in columns.
//!
//! Text is never split within a grapheme *cluster*, such as a letter with its accents, a hand with
//! its skin tone, or a family emoji. Each cluster has the width that ratatui gives it as a whole,
//! and a text's width is the sum. Zero-width clusters (direction marks, a lone joiner) are omitted:
//! ratatui would drop them too, and they could only reorder their neighbours. Control characters
//! are shown as `�`.
//!
//! Wrapping inserts no hyphens or indents, so copied text matches the message. A URL that fits in a
//! row is never split. A longer URL starts a new row and fills whole rows from the first column,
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
    pub text: Cow<'a, str>,
    pub style: Style,
    /// What a click on the span activates, if anything.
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
/// The number of spaces that replace a tab.
const TAB_WIDTH: usize = 4;
/// The maximum number of characters shown per cluster. The longest emoji have ten, but a letter can
/// have unlimited combining marks.
const CLUSTER_CHARS_MAX: usize = 16;
/// Chinese and Japanese punctuation that should not begin a row.
const CLOSING_PUNCTUATION: &str = "、。，．・」』）】》！？：；ー";
/// Chinese and Japanese punctuation that should not end a row.
const OPENING_PUNCTUATION: &str = "「『（【《";
/// The columns that a [`rule`] needs besides its label: a space on each side, and two final dashes.
const RULE_FRAME_WIDTH: u16 = 4;

/// The clusters of a text as they are displayed, each with its width. Only [`BREAK`] has width 0.
pub fn clusters(text: &str) -> impl Iterator<Item = (&str, u16)> {
    let displayed = text.graphemes(true).flat_map(|cluster| {
        let (shown, width, repetitions) = match cluster {
            "\n" | "\r\n" | "\r" | "\u{2028}" | "\u{2029}" => (BREAK, 0, 1),
            "\t" => (" ", 1, TAB_WIDTH),
            _ if cluster.contains(char::is_control) => ("\u{fffd}", 1, 1),
            _ => {
                let first_excess_char = cluster.char_indices().nth(CLUSTER_CHARS_MAX);
                let end = first_excess_char.map_or(cluster.len(), |(offset, _)| offset);
                let shown = cluster.get(..end).unwrap_or(cluster);
                (shown, shown.cell_width(), 1)
            }
        };
        std::iter::repeat_n((shown, width), repetitions)
    });
    displayed.filter(|(shown, width)| *width > 0 || *shown == BREAK)
}

/// The width of a text on one row, where a line break is shown as a space.
pub fn text_width(text: &str) -> u16 {
    clusters(text).fold(0u16, |sum, (_, width)| sum.saturating_add(width.max(1)))
}

/// The total width of a row's spans.
pub fn row_width(row: &[StyledSpan<'_>]) -> u16 {
    row.iter().fold(0u16, |sum, span| sum.saturating_add(text_width(&span.text)))
}

/// Fits a text on one row of `max_width`, ending with `…` if it is truncated. Line breaks become
/// spaces.
pub fn truncate(text: &str, max_width: u16) -> String {
    let mut shown = String::new();
    let mut used_width = 0u16;

    // The length in bytes of the longest start of `shown` that leaves a column for the ellipsis.
    let mut len_before_ellipsis = 0;
    for (cluster, width) in clusters(text) {
        let (cluster, width) = if cluster == BREAK { (" ", 1) } else { (cluster, width) };
        used_width = used_width.saturating_add(width);
        if used_width > max_width {
            // Make room for the ellipsis.
            shown.truncate(len_before_ellipsis);

            // Leave no gap before the ellipsis: "on…" rather than "on …".
            let len_without_trailing_spaces = shown.trim_end().len();
            shown.truncate(len_without_trailing_spaces);

            if max_width > 0 {
                shown.push('…');
            }
            return shown;
        }

        shown.push_str(cluster);
        if used_width < max_width {
            len_before_ellipsis = shown.len();
        }
    }
    shown
}

/// A horizontal rule of this width, with a label near its right end: `──────── new ──`.
pub fn rule(label: &str, width: u16) -> String {
    let label = truncate(label, width.saturating_sub(RULE_FRAME_WIDTH));
    let dashes = width.saturating_sub(text_width(&label).saturating_add(RULE_FRAME_WIDTH));
    format!("{} {label} ──", "─".repeat(dashes.into()))
}

/// Wraps text into rows of `max_width`, between words if possible, otherwise between clusters.
/// Returns at least one row.
pub fn wrap<'a>(spans: &[StyledSpan<'a>], max_width: u16) -> Vec<Row<'a>> {
    let mut wrapper = Wrapper {
        spans,
        // A row must fit at least one wide character, which takes two columns.
        max_width: max_width.max(2),
        finished_rows: Vec::new(),
        row: Vec::new(),
        used_width: 0,
        break_point: None,
    };

    for (span_index, span) in spans.iter().enumerate() {
        let is_link = matches!(span.hit, Some(ClickTarget::Link(_)));
        if is_link {
            wrapper.prepare_for_link(text_width(&span.text));
        }

        for (text, width) in clusters(&span.text) {
            if text == BREAK {
                wrapper.finish_row();
                continue;
            }
            if !is_link && wrapper.may_break_before(text, width) {
                wrapper.allow_break_here();
            }
            wrapper.add(RowCluster { text, width, span_index });
        }
    }

    if !wrapper.row.is_empty() || wrapper.finished_rows.is_empty() {
        wrapper.finish_row();
    }
    wrapper.finished_rows
}

/// A cluster in the row that is being filled.
#[derive(Clone, Copy)]
struct RowCluster<'s> {
    text: &'s str,
    width: u16,
    /// The index in [`Wrapper::spans`] of the span that the cluster came from.
    span_index: usize,
}

/// The state of [`wrap`], which fills one row at a time, cluster by cluster. When the row
/// overflows, its last word moves to the next row.
struct Wrapper<'s, 'a> {
    /// The text that is being wrapped.
    spans: &'s [StyledSpan<'a>],
    max_width: u16,
    finished_rows: Vec<Row<'a>>,
    /// The row that is being filled.
    row: Vec<RowCluster<'s>>,
    /// The width of `row`.
    used_width: u16,
    /// The last index in `row` before which the row may break, which is where the current word
    /// starts. It is `None` during the row's first word, which includes any indentation.
    break_point: Option<usize>,
}

impl<'s, 'a> Wrapper<'s, 'a> {
    /// Appends a cluster, after breaking the row if the cluster doesn't fit.
    fn add(&mut self, cluster: RowCluster<'s>) {
        let is_space = cluster.text == " ";

        // This can take two rounds: the word may still not fit after it has moved to a new row.
        while self.used_width.saturating_add(cluster.width) > self.max_width && !self.row.is_empty()
        {
            if is_space {
                // A space past the right edge is not added to the row, but still ends the word.
                self.allow_break_here();
                return;
            }
            match self.break_point {
                Some(index) => self.break_row_at(index),
                // The word fills the whole row, so it has to be split.
                None => self.finish_row(),
            }
        }

        self.row.push(cluster);
        self.used_width = self.used_width.saturating_add(cluster.width);
        // A space ends a word, unless it is only indentation.
        if is_space && self.row.iter().any(|earlier| earlier.text != " ") {
            self.allow_break_here();
        }
    }

    /// Lets the row break after its last cluster so far. An empty row gets no break point.
    fn allow_break_here(&mut self) {
        self.break_point = if self.row.is_empty() { None } else { Some(self.row.len()) };
    }

    /// Decides where the row may break before a URL of this width. If possible, the URL stays whole
    /// and together with the text that is attached before it, such as an opening bracket.
    fn prepare_for_link(&mut self, link_width: u16) {
        let word_start = self.break_point.unwrap_or(0);
        let attached = self.row.iter().skip(word_start);
        let attached_width = attached.fold(0u16, |sum, cluster| sum.saturating_add(cluster.width));

        if link_width > self.max_width && !self.row.is_empty() {
            // The URL has to be split anyway, so let it start at the first column.
            self.finish_row();
        } else if attached_width.saturating_add(link_width) > self.max_width {
            // No row can hold both, so let the URL part from the attached text.
            self.allow_break_here();
        }
    }

    /// Whether the row may break before the cluster `next`, although there is no space. That is
    /// allowed beside wide characters, because their scripts use no spaces between words.
    fn may_break_before(&self, next: &str, next_width: u16) -> bool {
        let Some(last) = self.row.last() else { return false };
        if OPENING_PUNCTUATION.contains(last.text) || CLOSING_PUNCTUATION.contains(next) {
            return false;
        }

        // Any other wide character may begin a row.
        let is_before_wide = next_width > 1;
        // After a wide character, so may a letter or digit of any width. Narrow punctuation may
        // not: "日本ok" can break before the "o", but "日本!" can't break before the "!".
        let is_word_after_wide = last.width > 1 && next.starts_with(char::is_alphanumeric);
        is_before_wide || is_word_after_wide
    }

    /// Ends the row with all its clusters, and starts an empty row.
    fn finish_row(&mut self) {
        self.break_row_at(self.row.len());
    }

    /// Ends the row before the cluster at `index`. The remaining clusters start the next row.
    fn break_row_at(&mut self, index: usize) {
        let remaining = self.row.split_off(index.min(self.row.len()));
        let finished = std::mem::replace(&mut self.row, remaining);
        let finished_row = self.join_into_spans(&finished);
        self.finished_rows.push(finished_row);

        self.used_width =
            self.row.iter().fold(0u16, |sum, cluster| sum.saturating_add(cluster.width));
        self.break_point = None;
    }

    /// Joins a row's clusters into spans, without trailing spaces. Clusters that came from the same
    /// span share a span again, with its style and click target.
    fn join_into_spans(&self, row: &[RowCluster<'s>]) -> Row<'a> {
        let last_non_space = row.iter().rposition(|cluster| cluster.text != " ");
        let trimmed_len = last_non_space.map_or(0, |index| index + 1);

        let mut joined: Row<'a> = Vec::new();
        let mut current_span_index = None;
        for cluster in row.iter().take(trimmed_len) {
            if current_span_index != Some(cluster.span_index) {
                let Some(original) = self.spans.get(cluster.span_index) else { continue };
                joined.push(StyledSpan {
                    text: Cow::default(),
                    style: original.style,
                    hit: original.hit.clone(),
                });
                current_span_index = Some(cluster.span_index);
            }
            if let Some(span) = joined.last_mut() {
                span.text.to_mut().push_str(cluster.text);
            }
        }
        joined
    }
}

/// Wraps code at its line ends and at `max_width`, preserving all whitespace.
pub fn wrap_code(code: &str, max_width: u16) -> Vec<String> {
    let mut rows = Vec::new();
    let mut row = String::new();
    let mut used_width = 0u16;
    for (cluster, width) in clusters(code) {
        if cluster == BREAK || used_width.saturating_add(width) > max_width {
            rows.push(std::mem::take(&mut row));
            used_width = 0;
        }
        if cluster != BREAK {
            row.push_str(cluster);
            used_width = used_width.saturating_add(width);
        }
    }
    rows.push(row);
    rows
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Wraps the spans, and returns the text of each row.
    fn rows(spans: &[StyledSpan<'_>], max_width: u16) -> Vec<String> {
        let text = |row: &Row<'_>| row.iter().map(|span| &*span.text).collect();
        wrap(spans, max_width).iter().map(text).collect()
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
    fn long_vowel_mark_does_not_begin_a_row() {
        assert_eq!(rows(&[plain("コーヒー")], 6), ["コー", "ヒー"]);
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
        let rows_with = |url| rows(&[plain("see ("), link(url), plain(") now")], 12);
        assert_eq!(rows_with("http://a.b"), ["see", "(http://a.b)", "now"]);
        assert_eq!(rows_with("http://a.bcd"), ["see (", "http://a.bcd", ") now"]);
        assert_eq!(rows_with("http://a.bcd/efg-hi"), ["see (", "http://a.bcd", "/efg-hi) now"]);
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
