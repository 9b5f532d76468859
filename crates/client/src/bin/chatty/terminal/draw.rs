//! Draws the whole screen from a snapshot of the view. No state is kept between frames.
//!
//! The conversation list, the timeline and the member list are side by side. A narrow window drops
//! the member list first, then the conversation list. Both remain available by keyboard.

pub mod canvas;

#[cfg(test)]
mod tests;

use chatty_view::{ConnectionState, ConversationId, Snapshot};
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
/// The smallest readable window.
const MIN_SIZE: (u16, u16) = (20, 5);
/// The minimum heights for the hint line and for padding between the parts.
const HELP_MIN_HEIGHT: u16 = 8;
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

    let help = u16::from(area.height >= HELP_MIN_HEIGHT);
    let columns = Columns::of(area, screen, own.sidebars);
    draw_sidebars(&mut canvas, area, &columns, help, screen, own);
    draw_middle(&mut canvas, columns.middle, help, columns.list_visibility(), screen, own);
    if help > 0 {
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
        let shows = |from: u16| sides == Sidebars::Shown && area.width >= from;
        let list = if shows(LIST_MIN_WIDTH) { (area.width / 4).clamp(16, 28) } else { 0 };
        let members_width =
            if is_room && shows(MEMBERS_MIN_WIDTH) { (area.width / 9).clamp(12, 20) } else { 0 };
        let mut columns = Self { list, members: members_width, middle: area };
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
    help: u16,
    screen: &Snapshot,
    own: &UiState<'_>,
) {
    if columns.list > 0 {
        let rows = area.height - help;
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

/// Draws the header, the timeline and the composer, from top to bottom.
fn draw_middle(
    canvas: &mut Canvas<'_>,
    area: Rect,
    help: u16,
    list: header::ListVisibility,
    screen: &Snapshot,
    own: &UiState<'_>,
) {
    let pane = Rect { height: area.height - help, ..area };
    if let Some(selected) = own.activity {
        return activity::draw(canvas, pane, screen, selected, own.zone);
    }
    if let Some(panel) = own.search {
        return search_results::draw(canvas, pane, panel, screen, own.zone);
    }
    let row = |y: u16| Rect { y, height: 1, ..area };
    let active = screen.active.as_ref();
    match (active, &screen.connection) {
        (Some(active), _) => header::draw_conversation(canvas, row(area.y), screen, active, list),
        (None, ConnectionState::Connecting { .. }) => {
            canvas.text(area.x, area.y, area.width, "Connecting to a server", canvas.theme.dim);
        }
        (None, _) => {}
    }
    let mut top = area.y + 1;
    let mut notices = header::connection_notice(screen, canvas.theme, area.width);
    notices.extend(status::sites_note(screen, own, canvas.theme, area.width));
    for notice in notices.iter().take(usize::from(area.height / 4)) {
        canvas.put(area.x, top, area.width, notice);
        top += 1;
    }

    let air = u16::from(area.height >= PADDING_MIN_HEIGHT);
    let boxed = footer::rows(&own.composer, area.height);
    let bottom = area.bottom() - help - boxed;
    footer::draw_composer(canvas, Rect { y: bottom, height: boxed, ..area }, active, &own.composer);

    let Some(active) = active else {
        draw_switcher(canvas, area, bottom, own);
        return;
    };
    let status = status::status_line(active, own, canvas.theme, area.width);
    let status = status.or_else(|| (air > 0).then(Vec::new));
    let mut end = bottom;
    let banner = status::banner(active, own.focus, canvas.theme, area.width);
    let options = status::thread_options(screen, canvas.theme, area.width);
    for line in banner.iter().chain(&options).chain(&status) {
        end -= 1;
        canvas.put(area.x, end, area.width, line);
    }
    let height = end.saturating_sub(top + air);
    let text = Rect { y: top + air, height, ..area };
    timeline::draw(canvas, text, active, screen.clock_ms, own);
    if air > 0 && canvas.drawn.unread == UnreadPosition::Above && !own.has_shown_unread {
        header::draw_unread_above(canvas, row(top));
    }
    draw_switcher(canvas, area, bottom, own);
}

/// Draws the quick switcher or the emoji picker over the area between the header and the composer.
fn draw_switcher(canvas: &mut Canvas<'_>, area: Rect, bottom: u16, own: &UiState<'_>) {
    if let Some(switcher) = own.switcher {
        canvas.drawn.shown.clear();
        let y = area.y + 1;
        conversation_list::draw_switcher(
            canvas,
            Rect { y, height: bottom.saturating_sub(y), ..area },
            switcher,
        );
    }
}
