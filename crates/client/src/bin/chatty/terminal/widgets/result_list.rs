//! Draws a list of messages from any conversation, for the search panel and the Activity pane.
//!
//! Each message is a *result*. The caller builds its rows, and this file places them, marks the
//! selected result with `›`, and makes each result clickable. All results are equally high, so the
//! list is divided into fixed pages, and the page with the selected result is shown.

use ratatui::layout::Rect;

use crate::terminal::draw::canvas::Canvas;
use crate::terminal::state::ClickTarget;
use crate::terminal::wrap::{Row, StyledSpan, wrap};

/// The height of a result: one row for its heading, and two for an excerpt of the message.
pub const RESULT_ROWS: u16 = 3;
/// The columns on the left that are reserved for the `›`.
const INDENT: u16 = 2;

/// The number of columns that a result's rows may take, if the list is drawn in this area.
pub const fn row_room(area: Rect) -> u16 {
    area.width.saturating_sub(INDENT)
}

/// Draws a status text, such as `3 results.`, at the top of an area. Returns the area that remains
/// for the list. Even an empty text takes one row.
pub fn draw_status(canvas: &mut Canvas<'_>, area: Rect, status: StyledSpan<'_>) -> Rect {
    let mut top = area.y;
    for row in wrap(&[status], area.width).iter().take(area.height.into()) {
        canvas.put(area.x, top, area.width, row);
        top += 1;
    }
    Rect { y: top, height: area.bottom() - top, ..area }
}

/// Draws the page with the result whose index is `selected`. `lay_out` builds the rows of a result,
/// given whether it is selected. Rows beyond [`RESULT_ROWS`] are cut off.
pub fn draw<'r, T>(
    canvas: &mut Canvas<'_>,
    area: Rect,
    results: &'r [T],
    selected: usize,
    lay_out: impl Fn(&'r T, bool) -> Vec<Row<'r>>,
) {
    let results_per_page = usize::from(area.height / RESULT_ROWS).max(1);
    let page_start = selected / results_per_page * results_per_page;
    let page = results.iter().enumerate().skip(page_start).take(results_per_page);
    let tops = (area.y..area.bottom()).step_by(RESULT_ROWS.into());

    for ((index, result), top) in page.zip(tops) {
        let result_area = Rect { y: top, height: RESULT_ROWS, ..area }.intersection(area);
        // Despite its name, this click target serves every list in a panel.
        canvas.drawn.hits.push((result_area, ClickTarget::SwitcherMatch(index)));

        let is_selected = index == selected;
        if is_selected {
            canvas.text(area.x, top, 1, "›", canvas.theme.accent);
        }
        let rows = lay_out(result, is_selected);
        for (row, y) in rows.iter().zip(top..result_area.bottom()) {
            canvas.put(area.x + INDENT, y, row_room(area), row);
        }
    }
}
