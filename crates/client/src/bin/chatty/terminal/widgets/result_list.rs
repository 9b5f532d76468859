//! A page of messages from any conversation, as in the search results and in Activity.

use ratatui::layout::Rect;

use crate::terminal::draw::canvas::Canvas;
use crate::terminal::state::ClickTarget;
use crate::terminal::wrap::{Row, StyledSpan, wrap};

/// The rows of a result: its heading and its excerpt.
pub const RESULT_ROWS: u16 = 3;
const INDENT: u16 = 2;

/// The width of a result's rows in this area.
pub const fn row_room(area: Rect) -> u16 {
    area.width.saturating_sub(INDENT)
}

/// Draws a status text at the top of an area, and returns the area below it.
pub fn draw_status(canvas: &mut Canvas<'_>, area: Rect, status: StyledSpan<'_>) -> Rect {
    let mut top = area.y;
    for row in wrap(&[status], area.width).iter().take(area.height.into()) {
        canvas.put(area.x, top, area.width, row);
        top += 1;
    }
    Rect { y: top, height: area.bottom() - top, ..area }
}

/// Draws the page with the selected result. `rows` lays out a result, given whether it is selected.
pub fn draw<'r, T>(
    canvas: &mut Canvas<'_>,
    area: Rect,
    results: &'r [T],
    selected: usize,
    rows: impl Fn(&'r T, bool) -> Vec<Row<'r>>,
) {
    let page = usize::from(area.height / RESULT_ROWS).max(1);
    let results = results.iter().enumerate().skip(selected / page * page).take(page);
    for ((index, result), y) in results.zip((area.y..area.bottom()).step_by(RESULT_ROWS.into())) {
        let rect = Rect { y, height: RESULT_ROWS, ..area }.intersection(area);
        canvas.drawn.hits.push((rect, ClickTarget::SwitcherMatch(index)));
        if index == selected {
            canvas.text(area.x, y, 1, "›", canvas.theme.accent);
        }
        for (row, y) in rows(result, index == selected).iter().zip(y..rect.bottom()) {
            canvas.put(area.x + INDENT, y, row_room(area), row);
        }
    }
}
