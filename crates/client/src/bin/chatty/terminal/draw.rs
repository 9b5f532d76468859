//! Draws the whole screen. This file divides the window into areas, and the modules in `widgets`
//! fill them. No state is kept between frames.
//!
//! ```text
//!  cluster status | header                          | member
//!  Activity       | timeline, with the messages     | list
//!  conversation   | status rows                     |
//!  list           | composer, where the user types  |
//!  key hints                                        |
//! ```
//!
//! The columns on the left and the right are the *sidebars*. A narrow window drops the member list
//! first, then the conversation list. Both remain available by keyboard.
//!
//! Drawing has two inputs. `screen` is a snapshot of the chat's state, and `ui` is the terminal's
//! own state, such as the text being typed. The [`Canvas`] collects where things were placed in
//! `canvas.drawn`, which is the result.

pub mod canvas;

#[cfg(test)]
mod tests;

use chatty_view::{ActiveConversation, ConnectionState, ConversationId, Snapshot};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use self::canvas::Canvas;
use super::state::{FrameLayout, Sidebars, UiState, UnreadPosition};
use super::theme::Theme;
use super::widgets::{
    activity, conversation_list, footer, header, help, member_list, search_results, status,
    timeline,
};

/// The minimum width at which the member list is shown.
const MEMBERS_MIN_WIDTH: u16 = 90;
/// The minimum width at which the conversation list is shown.
const LIST_MIN_WIDTH: u16 = 60;
/// The width of the smallest readable window.
const WINDOW_MIN_WIDTH: u16 = 20;
/// The height of the smallest readable window.
const WINDOW_MIN_HEIGHT: u16 = 5;
/// The minimum height at which the row of key hints is shown.
const HINTS_MIN_HEIGHT: u16 = 8;
/// The minimum height at which the timeline has a spare row above and below it.
const PADDING_MIN_HEIGHT: u16 = 12;
/// The width of a vertical line between two areas.
const SEPARATOR_WIDTH: u16 = 1;
/// The width of the blank margin on each side of an area.
const MARGIN: u16 = 1;

/// Draws a frame and returns its layout.
pub fn draw(
    area: Rect,
    buffer: &mut Buffer,
    screen: &Snapshot,
    ui: &UiState<'_>,
    theme: &Theme,
) -> FrameLayout {
    let mut canvas = Canvas::new(buffer, theme);
    if area.width < WINDOW_MIN_WIDTH || area.height < WINDOW_MIN_HEIGHT {
        canvas.text(area.x, area.y, area.width, "Window too small", theme.dim);
        return canvas.drawn;
    }

    // The key hints take the last row, if the window is high enough.
    let hint_rows = u16::from(area.height >= HINTS_MIN_HEIGHT);
    let columns = Columns::of(area, screen, ui.sidebars);
    draw_sidebars(&mut canvas, area, &columns, hint_rows, screen, ui);
    draw_middle(&mut canvas, columns.middle, hint_rows, columns.list_visibility(), screen, ui);

    if hint_rows > 0 {
        let width = area.width.saturating_sub(columns.right_sidebar_width() + 2 * MARGIN);
        let row = Rect::new(area.x + MARGIN, area.bottom() - 1, width, 1);
        footer::draw_hints(&mut canvas, row, screen, ui);
    }

    if let Some(help) = ui.help {
        help::draw(&mut canvas, area, help);
    }
    canvas.drawn
}

/// The width available for text in the composer.
pub fn composer_width(area: Rect, screen: &Snapshot, sidebars: Sidebars) -> u16 {
    // One column holds the bar in front of the text, and one the cursor after a full row.
    let reserved_width = 2;
    Columns::of(area, screen, sidebars).middle.width.saturating_sub(reserved_width).max(1)
}

/// How the window's width is divided between the sidebars and the middle.
struct Columns {
    /// The width of the conversation list, or 0 if it is hidden.
    list_width: u16,
    /// The width of the member list, or 0 if it is hidden.
    members_width: u16,
    /// The area between the two lists, without its margins.
    middle: Rect,
}

impl Columns {
    fn of(area: Rect, screen: &Snapshot, sidebars: Sidebars) -> Self {
        let is_room =
            matches!(&screen.active, Some(active) if matches!(active.id, ConversationId::Room(_)));
        let wants_sidebars = sidebars == Sidebars::Shown;
        let shows_list = wants_sidebars && area.width >= LIST_MIN_WIDTH;
        let shows_members = wants_sidebars && is_room && area.width >= MEMBERS_MIN_WIDTH;

        // Each list takes a fraction of the window, within limits.
        let list_width = if shows_list { (area.width / 4).clamp(16, 28) } else { 0 };
        let members_width = if shows_members { (area.width / 9).clamp(12, 20) } else { 0 };

        // The middle gets what the sidebars and its own margins leave.
        let mut columns = Self { list_width, members_width, middle: area };
        let left = columns.left_sidebar_width();
        let right = columns.right_sidebar_width();
        columns.middle.x += left + MARGIN;
        columns.middle.width = area.width.saturating_sub(left + right + 2 * MARGIN);
        columns
    }

    /// The width of the conversation list with its separator, or 0 if it is hidden.
    fn left_sidebar_width(&self) -> u16 {
        if self.list_width > 0 { self.list_width + SEPARATOR_WIDTH } else { 0 }
    }

    /// The width of the member list with its separator and margins, or 0 if it is hidden.
    fn right_sidebar_width(&self) -> u16 {
        if self.members_width > 0 { SEPARATOR_WIDTH + self.members_width + 2 * MARGIN } else { 0 }
    }

    /// Whether the conversation list is visible. If not, the header summarizes it.
    fn list_visibility(&self) -> header::ListVisibility {
        if self.list_width > 0 {
            header::ListVisibility::Visible
        } else {
            header::ListVisibility::Hidden
        }
    }
}

/// Draws the cluster's status, the conversation list and the member list.
fn draw_sidebars(
    canvas: &mut Canvas<'_>,
    area: Rect,
    columns: &Columns,
    hint_rows: u16,
    screen: &Snapshot,
    ui: &UiState<'_>,
) {
    if columns.list_width > 0 {
        let height = area.height - hint_rows;
        let width = columns.list_width;
        let cluster_row = Rect::new(area.x + MARGIN, area.y, width - 2 * MARGIN, 1);
        header::draw_cluster(canvas, cluster_row, screen);

        // If the servers support Activity, its label takes the first row of the list.
        let mut list_area = Rect::new(area.x, area.y + 1, width, height - 1);
        if let Some(activity) = &screen.activity {
            let row = Rect { height: 1, ..list_area };
            let is_open = ui.activity.is_some();
            conversation_list::draw_activity(canvas, row, activity.unread, is_open);
            list_area.y += 1;
            list_area.height -= 1;
        }
        conversation_list::draw(canvas, list_area, &screen.conversations, ui.list_from);
        canvas.vertical_line(area.x + width, area.y, height);
    }

    if columns.members_width > 0
        && let Some(active) = &screen.active
    {
        let separator_x = area.right() - columns.right_sidebar_width();
        canvas.vertical_line(separator_x, area.y, area.height);

        let members_x = separator_x + SEPARATOR_WIDTH + MARGIN;
        let members_area = Rect::new(members_x, area.y, columns.members_width, area.height);
        member_list::draw(canvas, members_area, &active.members, &screen.me, screen.clock_ms);
    }
}

/// Draws the header, the timeline and the composer. The search panel or the Activity pane, which
/// lists mentions, threads and saved messages, replaces all three while it is open.
fn draw_middle(
    canvas: &mut Canvas<'_>,
    area: Rect,
    hint_rows: u16,
    list_visibility: header::ListVisibility,
    screen: &Snapshot,
    ui: &UiState<'_>,
) {
    let pane = Rect { height: area.height - hint_rows, ..area };
    if let Some(selected_item) = ui.activity {
        return activity::draw(canvas, pane, screen, selected_item, ui.zone);
    }
    if let Some(panel) = ui.search {
        return search_results::draw(canvas, pane, panel, screen, ui.zone);
    }

    let header_end = draw_header(canvas, area, list_visibility, screen, ui);

    let active = screen.active.as_ref();
    let composer_rows = footer::rows(&ui.composer, area.height);
    let composer_top = area.bottom() - hint_rows - composer_rows;
    let composer_area = Rect { y: composer_top, height: composer_rows, ..area };
    footer::draw_composer(canvas, composer_area, active, &ui.composer);

    if let Some(active) = active {
        let timeline_end = draw_status_rows(canvas, area, composer_top, screen, active, ui);
        let padding = u16::from(area.height >= PADDING_MIN_HEIGHT);
        let timeline_top = header_end + padding;
        let height = timeline_end.saturating_sub(timeline_top);
        let timeline_area = Rect { y: timeline_top, height, ..area };
        timeline::draw(canvas, timeline_area, active, screen.clock_ms, ui);

        // The spare row above the timeline points to unread entries that the user has not seen.
        let has_unread_above = canvas.drawn.unread == UnreadPosition::Above;
        if padding > 0 && has_unread_above && !ui.has_shown_unread {
            header::draw_unread_above(canvas, Rect { y: header_end, height: 1, ..area });
        }
    }

    draw_switcher(canvas, area, composer_top, ui);
}

/// Draws the conversation's title and any notices about the connection or unreachable sites.
/// Returns the first row below them.
fn draw_header(
    canvas: &mut Canvas<'_>,
    area: Rect,
    list_visibility: header::ListVisibility,
    screen: &Snapshot,
    ui: &UiState<'_>,
) -> u16 {
    if let Some(active) = &screen.active {
        let title_row = Rect { height: 1, ..area };
        header::draw_conversation(canvas, title_row, screen, active, list_visibility);
    } else if matches!(screen.connection, ConnectionState::Connecting { .. }) {
        canvas.text(area.x, area.y, area.width, "Connecting to a server", canvas.theme.dim);
    }

    let mut y = area.y + 1;
    let mut notices = header::connection_notice(screen, canvas.theme, area.width);
    notices.extend(status::sites_note(screen, ui, canvas.theme, area.width));

    // The notices take at most a quarter of the window.
    for notice in notices.iter().take(usize::from(area.height / 4)) {
        canvas.put(area.x, y, area.width, notice);
        y += 1;
    }
    y
}

/// Draws the rows between the composer and the timeline. From the bottom up, these are the banner
/// that says what Enter does, a thread's options, and the status line. Each may be absent. Returns
/// the first row below the timeline.
fn draw_status_rows(
    canvas: &mut Canvas<'_>,
    area: Rect,
    composer_top: u16,
    screen: &Snapshot,
    active: &ActiveConversation,
    ui: &UiState<'_>,
) -> u16 {
    let mut status = status::status_line(active, ui, canvas.theme, area.width);
    if status.is_none() && area.height >= PADDING_MIN_HEIGHT {
        // An empty status line serves as the padding below the timeline.
        status = Some(Vec::new());
    }
    let banner = status::banner(active, ui.focus, canvas.theme, area.width);
    let options = status::thread_options(screen, canvas.theme, area.width);

    let mut y = composer_top;
    for line in banner.iter().chain(&options).chain(&status) {
        y -= 1;
        canvas.put(area.x, y, area.width, line);
    }
    y
}

/// Draws the quick switcher or the emoji picker over the area between the header and the composer.
fn draw_switcher(canvas: &mut Canvas<'_>, area: Rect, composer_top: u16, ui: &UiState<'_>) {
    if let Some(switcher) = ui.switcher {
        // The entries under the switcher must not be reported as seen.
        canvas.drawn.shown.clear();

        let y = area.y + 1;
        let covered = Rect { y, height: composer_top.saturating_sub(y), ..area };
        conversation_list::draw_switcher(canvas, covered, switcher);
    }
}
