//! Draws the search panel in place of the conversation: the query, a status text and a page of
//! results. Each result, or *hit*, is a heading and an excerpt of a message.
//!
//! The panel's state has two parts. [`SearchPanel`] has the query being typed and the selection,
//! and `input/search.rs` handles its keys. The snapshot's [`SearchState`] has the last search that
//! was submitted, with its hits.

use chatty_view::{ConversationId, RequestStatus, SearchMatch, SearchState, Snapshot};
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;

use super::message_text::inline;
use super::result_list::{self, RESULT_ROWS};
use crate::output::printer::count;
use crate::terminal::draw::canvas::Canvas;
use crate::terminal::input::search::SearchPanel;
use crate::terminal::state::LocalZone;
use crate::terminal::theme::Theme;
use crate::terminal::wrap::{Row, StyledSpan, wrap};

/// The rows of a result that remain for the excerpt, below the heading.
const EXCERPT_ROWS: usize = RESULT_ROWS as usize - 1;
/// The status text until the user has submitted a search.
const SYNTAX_HELP: &str = "Type words or a \"phrase\". Filters: in:ROOM, in:@NICK, from:NICK, \
    after:YYYY-MM-DD, before:YYYY-MM-DD";

/// Draws the panel.
pub fn draw(
    canvas: &mut Canvas<'_>,
    area: Rect,
    panel: &SearchPanel,
    screen: &Snapshot,
    zone: &LocalZone,
) {
    let theme = canvas.theme;
    draw_query(canvas, area, panel);

    let below_query = Rect { y: area.y + 1, height: area.height.saturating_sub(1), ..area };
    let status_text = status(screen.search.as_ref(), theme);
    let list_area = result_list::draw_status(canvas, below_query, status_text);

    let Some(search) = &screen.search else { return };
    let width = result_list::row_room(list_area);
    let selected = panel.selected(&search.hits);
    result_list::draw(canvas, list_area, &search.hits, selected, |hit, is_selected| {
        let heading = heading(hit, is_selected, theme, zone);
        std::iter::once(heading).chain(excerpt(hit, theme, width)).collect()
    });
}

/// Draws the query, or a placeholder, in the first row of `area`, and puts the cursor there.
fn draw_query(canvas: &mut Canvas<'_>, area: Rect, panel: &SearchPanel) {
    let theme = canvas.theme;
    // A bar takes the first column.
    let width = area.width.saturating_sub(1);

    // Of a query that is longer than one row, the editor returns the row that has the cursor.
    let rows_max = 1;
    let (rows, (cursor_column, _)) = panel.query().view(width.into(), rows_max);
    let (text, style) = match rows.first() {
        Some(row) if !panel.query().text().is_empty() => (row.as_str(), Style::new()),
        _ => ("Search messages", theme.dim),
    };
    canvas.text(area.x, area.y, 1, "▏", theme.accent);
    canvas.text(area.x + 1, area.y, width, text, style);

    let cursor_column = u16::try_from(cursor_column).unwrap_or(u16::MAX).min(width);
    canvas.drawn.cursor = Some(Position::new(area.x + 1 + cursor_column, area.y));
}

/// The text between the query and the results.
fn status(search: Option<&SearchState>, theme: &Theme) -> StyledSpan<'static> {
    let Some(search) = search else { return StyledSpan::new(SYNTAX_HELP, theme.dim) };
    let has_failed = matches!(search.status, RequestStatus::Failed(_));
    let style = if has_failed { theme.alert } else { theme.dim };
    StyledSpan::new(summary(search), style)
}

/// How the search went, in a sentence or two. The plain, line-by-line interface prints this too.
pub fn summary(search: &SearchState) -> String {
    match &search.status {
        RequestStatus::Failed(reason) => return reason.clone(),
        RequestStatus::Pending => return "Searching…".to_owned(),
        _ => {}
    }

    let results = count(search.hits.len() as u64, "result", "results");
    let found = if search.has_more {
        format!("{results} so far.")
    } else if search.hits.is_empty() {
        "No messages found.".to_owned()
    } else {
        format!("{results}.")
    };
    let warning = " Some may be missing, because a server is behind or unreachable.";
    if search.is_incomplete { found + warning } else { found }
}

/// A hit's first row, such as `ann in #deck  2026-12-17 16:02`.
fn heading<'h>(
    hit: &'h SearchMatch,
    is_selected: bool,
    theme: &Theme,
    zone: &LocalZone,
) -> Row<'h> {
    let mark = if matches!(hit.conversation, ConversationId::Person(_)) { '@' } else { '#' };
    let time = format!("  {} {}", zone.day(hit.time_ms), zone.minute(hit.time_ms));
    let location_style = if is_selected { theme.selected } else { theme.dim };
    vec![
        StyledSpan::new(hit.author.label(), theme.author(&hit.author.nick)),
        StyledSpan::new(format!(" in {mark}{}", hit.name), location_style),
        StyledSpan::new(time, theme.dim),
    ]
}

/// The rows of the excerpt, starting late enough for the first match to be visible.
fn excerpt<'h>(hit: &'h SearchMatch, theme: &Theme, width: u16) -> Vec<Row<'h>> {
    let spans: Row<'h> =
        hit.excerpt.iter().flat_map(|span| inline(theme, span, Style::new())).collect();
    let mut rows = wrap(&spans, width);

    // In an excerpt, only the words that match the query have a style.
    let has_match = |row: &Row<'_>| row.iter().any(|span| span.style != Style::new());
    let first_match_row = rows.iter().position(has_match).unwrap_or(0);

    // Skip just enough rows for that one to be the last visible row.
    let skipped = (first_match_row + 1).saturating_sub(EXCERPT_ROWS);
    rows.split_off(skipped)
}
