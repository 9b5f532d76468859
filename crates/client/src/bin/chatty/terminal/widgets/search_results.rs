//! The search panel: the query, a status line and a page of results. It replaces the conversation.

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

const SYNTAX: &str = "Type words or a \"phrase\". Filters: in:ROOM, in:@NICK, from:NICK, \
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
    let width = area.width.saturating_sub(1);
    let (rows, (column, _)) = panel.query().view(width.into(), 1);
    let (text, style) = match rows.first() {
        Some(row) if !panel.query().text().is_empty() => (row.as_str(), Style::new()),
        _ => ("Search messages", theme.dim),
    };
    canvas.text(area.x, area.y, 1, "▏", theme.accent);
    canvas.text(area.x + 1, area.y, width, text, style);
    let column = u16::try_from(column).unwrap_or(u16::MAX).min(width);
    canvas.drawn.cursor = Some(Position::new(area.x + 1 + column, area.y));

    let below = Rect { y: area.y + 1, height: area.height.saturating_sub(1), ..area };
    let list = result_list::draw_status(canvas, below, status(screen.search.as_ref(), theme));
    let Some(search) = &screen.search else { return };
    let width = result_list::row_room(list);
    result_list::draw(
        canvas,
        list,
        &search.hits,
        panel.selected(&search.hits),
        |hit, is_selected| {
            let heading = heading(hit, is_selected, theme, zone);
            std::iter::once(heading).chain(excerpt(hit, theme, width)).collect()
        },
    );
}

fn status(search: Option<&SearchState>, theme: &Theme) -> StyledSpan<'static> {
    let Some(search) = search else { return StyledSpan::new(SYNTAX, theme.dim) };
    let style =
        if matches!(search.status, RequestStatus::Failed(_)) { theme.alert } else { theme.dim };
    StyledSpan::new(summary(search), style)
}

/// How the search went, in a sentence or two.
pub fn summary(search: &SearchState) -> String {
    let found = match (&search.status, search.hits.len() as u64) {
        (RequestStatus::Failed(reason), _) => return reason.clone(),
        (RequestStatus::Pending, _) => return "Searching…".to_owned(),
        (_, 0) if !search.has_more => "No messages found.".to_owned(),
        (_, hits) if search.has_more => format!("{} so far.", count(hits, "result", "results")),
        (_, hits) => format!("{}.", count(hits, "result", "results")),
    };
    let warning = " Some may be missing, because a server is behind or unreachable.";
    if search.is_incomplete { found + warning } else { found }
}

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
    let matched = rows.iter().position(|row| row.iter().any(|span| span.style != Style::new()));
    let skipped = matched.unwrap_or_default().saturating_sub(usize::from(RESULT_ROWS) - 2);
    rows.split_off(skipped)
}
