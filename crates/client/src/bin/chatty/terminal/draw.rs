//! Draws the whole screen from a snapshot of the view. No state is kept between frames.
//!
//! The conversation list, the timeline and the member list are side by side. A narrow window drops
//! the member list first, then the conversation list. Both remain available by keyboard.
//!
//! Drawing has two inputs. `screen` is the snapshot, which holds the chat's data, and `own` is the
//! terminal's own state, such as the text being typed. This file divides the window into areas,
//! and the modules in `widgets` fill them.

pub mod canvas;

#[cfg(test)]
mod tests;

use chatty_view::{ActiveConversation, ConnectionState, ConversationId, Snapshot};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use self::canvas::Canvas;
use super::state::{FrameLayout, Sidebars, UiState, UnreadPosition};
use super::theme::Theme;
use super::{
    widgets::activity, widgets::conversation_list, widgets::footer, widgets::header, widgets::help,
    widgets::member_list, widgets::search_results, widgets::status, widgets::timeline,
};

/// The minimum width at which the member list is shown.
const MEMBERS_MIN_WIDTH: u16 = 90;
/// The minimum width at which the conversation list is shown.
const LIST_MIN_WIDTH: u16 = 60;
/// The columns and rows of the smallest readable window.
const MIN_SIZE: (u16, u16) = (20, 5);
/// The minimum height at which the row of key hints is shown.
const HINTS_MIN_HEIGHT: u16 = 8;
/// The minimum height at which the timeline has a spare row above and below it.
const PADDING_MIN_HEIGHT: u16 = 12;

/// Draws a frame and returns its layout.
pub fn draw(
    area: Rect,
    buffer: &mut Buffer,
    screen: &Snapshot,
    own: &UiState<'_>,
    theme: &Theme,
) -> FrameLayout {
    let mut canvas = Canvas::new(buffer, theme);
    if area.width < MIN_SIZE.0 || area.height < MIN_SIZE.1 {
        canvas.text(area.x, area.y, area.width, "Window too small", theme.dim);
        return canvas.drawn;
    }

    let hint_rows = u16::from(area.height >= HINTS_MIN_HEIGHT);
    let columns = Columns::of(area, screen, own.sidebars);
    draw_sidebars(&mut canvas, area, &columns, hint_rows, screen, own);
    draw_middle(&mut canvas, columns.middle, hint_rows, columns.list_visibility(), screen, own);
    if hint_rows > 0 {
        let width = area.width.saturating_sub(columns.members_width() + 2);
        let row = Rect::new(area.x + 1, area.bottom() - 1, width, 1);
        footer::draw_hints(&mut canvas, row, screen, own);
    }

    if let Some(help) = own.help {
        help::draw(&mut canvas, area, help);
    }
    canvas.drawn
}

/// The width available for text in the composer. One more column is reserved for the cursor after a
/// full row.
pub fn composer_width(area: Rect, screen: &Snapshot, sides: Sidebars) -> u16 {
    Columns::of(area, screen, sides).middle.width.saturating_sub(2).max(1)
}

/// The horizontal layout.
struct Columns {
    /// The width of the conversation list, or 0 if it is hidden.
    list: u16,
    /// The width of the member list, or 0 if it is hidden.
    members: u16,
    /// The area between them, without its margins.
    middle: Rect,
}

impl Columns {
    fn of(area: Rect, screen: &Snapshot, sides: Sidebars) -> Self {
        let is_room =
            matches!(&screen.active, Some(active) if matches!(active.id, ConversationId::Room(_)));
        let shows_list = sides == Sidebars::Shown && area.width >= LIST_MIN_WIDTH;
        let shows_members = is_room && sides == Sidebars::Shown && area.width >= MEMBERS_MIN_WIDTH;
        let list = if shows_list { (area.width / 4).clamp(16, 28) } else { 0 };
        let members = if shows_members { (area.width / 9).clamp(12, 20) } else { 0 };

        // The list's separator takes one column, and so does each of the middle's two margins.
        let mut columns = Self { list, members, middle: area };
        let left = if list > 0 { list + 1 } else { 0 };
        columns.middle.x += left + 1;
        columns.middle.width = area.width.saturating_sub(left + columns.members_width() + 2);
        columns
    }

    /// The width from the member list's separator to the right edge.
    fn members_width(&self) -> u16 {
        if self.members > 0 { self.members + 3 } else { 0 }
    }

    /// Whether the conversation list is visible. If not, the header summarizes it.
    fn list_visibility(&self) -> header::ListVisibility {
        if self.list > 0 { header::ListVisibility::Visible } else { header::ListVisibility::Hidden }
    }
}

/// Draws the cluster's status, the conversation list and the member list.
fn draw_sidebars(
    canvas: &mut Canvas<'_>,
    area: Rect,
    columns: &Columns,
    hint_rows: u16,
    screen: &Snapshot,
    own: &UiState<'_>,
) {
    if columns.list > 0 {
        let rows = area.height - hint_rows;
        let width = columns.list;
        header::draw_cluster(canvas, Rect::new(area.x + 1, area.y, width - 2, 1), screen);

        let mut list = Rect::new(area.x, area.y + 1, width, rows - 1);
        if let Some(activity) = &screen.activity {
            let row = Rect { height: 1, ..list };
            conversation_list::draw_activity(canvas, row, activity.unread, own.activity.is_some());
            list.y += 1;
            list.height -= 1;
        }
        conversation_list::draw(canvas, list, &screen.conversations, own.list_from);
        canvas.vertical_line(area.x + width, area.y, rows);
    }

    if columns.members > 0
        && let Some(active) = &screen.active
    {
        let x = area.right() - columns.members_width();
        canvas.vertical_line(x, area.y, area.height);
        let people = Rect::new(x + 2, area.y, columns.members, area.height);
        member_list::draw(canvas, people, &active.members, &screen.me, screen.clock_ms);
    }
}

/// Draws the header, the timeline and the composer, from top to bottom. The Activity pane or the
/// search panel replaces all three while it is open.
fn draw_middle(
    canvas: &mut Canvas<'_>,
    area: Rect,
    hint_rows: u16,
    list: header::ListVisibility,
    screen: &Snapshot,
    own: &UiState<'_>,
) {
    let pane = Rect { height: area.height - hint_rows, ..area };
    if let Some(selected) = own.activity {
        return activity::draw(canvas, pane, screen, selected, own.zone);
    }
    if let Some(panel) = own.search {
        return search_results::draw(canvas, pane, panel, screen, own.zone);
    }

    let header_end = draw_header(canvas, area, list, screen, own);

    let active = screen.active.as_ref();
    let composer_rows = footer::rows(&own.composer, area.height);
    let composer_top = area.bottom() - hint_rows - composer_rows;
    let composer_area = Rect { y: composer_top, height: composer_rows, ..area };
    footer::draw_composer(canvas, composer_area, active, &own.composer);

    if let Some(active) = active {
        let timeline_end = draw_status_rows(canvas, area, composer_top, screen, active, own);
        let padding = u16::from(area.height >= PADDING_MIN_HEIGHT);
        let timeline_top = header_end + padding;
        let height = timeline_end.saturating_sub(timeline_top);
        let timeline_area = Rect { y: timeline_top, height, ..area };
        timeline::draw(canvas, timeline_area, active, screen.clock_ms, own);

        if padding > 0 && canvas.drawn.unread == UnreadPosition::Above && !own.has_shown_unread {
            header::draw_unread_above(canvas, Rect { y: header_end, height: 1, ..area });
        }
    }

    draw_switcher(canvas, area, composer_top, own);
}

/// Draws the conversation's title and any notices about the connection. Returns the first row below
/// them.
fn draw_header(
    canvas: &mut Canvas<'_>,
    area: Rect,
    list: header::ListVisibility,
    screen: &Snapshot,
    own: &UiState<'_>,
) -> u16 {
    if let Some(active) = &screen.active {
        header::draw_conversation(canvas, Rect { height: 1, ..area }, screen, active, list);
    } else if matches!(screen.connection, ConnectionState::Connecting { .. }) {
        canvas.text(area.x, area.y, area.width, "Connecting to a server", canvas.theme.dim);
    }

    let mut y = area.y + 1;
    let mut notices = header::connection_notice(screen, canvas.theme, area.width);
    notices.extend(status::sites_note(screen, own, canvas.theme, area.width));
    for notice in notices.iter().take(usize::from(area.height / 4)) {
        canvas.put(area.x, y, area.width, notice);
        y += 1;
    }
    y
}

/// Draws the rows between the composer and the timeline, from the bottom up. Returns the row at
/// which the timeline must end.
fn draw_status_rows(
    canvas: &mut Canvas<'_>,
    area: Rect,
    composer_top: u16,
    screen: &Snapshot,
    active: &ActiveConversation,
    own: &UiState<'_>,
) -> u16 {
    let mut status = status::status_line(active, own, canvas.theme, area.width);
    if status.is_none() && area.height >= PADDING_MIN_HEIGHT {
        // The status line's row stays, as the padding below the timeline.
        status = Some(Vec::new());
    }
    let banner = status::banner(active, own.focus, canvas.theme, area.width);
    let options = status::thread_options(screen, canvas.theme, area.width);

    let mut y = composer_top;
    for line in banner.iter().chain(&options).chain(&status) {
        y -= 1;
        canvas.put(area.x, y, area.width, line);
    }
    y
}

/// Draws the quick switcher or the emoji picker over the area between the header and the composer.
fn draw_switcher(canvas: &mut Canvas<'_>, area: Rect, bottom: u16, own: &UiState<'_>) {
    if let Some(switcher) = own.switcher {
        canvas.drawn.shown.clear();
        let y = area.y + 1;
        let covered = Rect { y, height: bottom.saturating_sub(y), ..area };
        conversation_list::draw_switcher(canvas, covered, switcher);
    }
}
