//! Draws the whole screen from a snapshot of the view. No state is kept between frames.
//!
//! The conversation list, the timeline and the member list are side by side. A narrow window drops
//! the member list first, then the conversation list. Both remain available by keyboard.

pub mod sheet;

#[cfg(test)]
mod tests;

use chatty_view::{ConnectionState, ConversationId, Snapshot};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use self::sheet::Sheet;
use super::own::{Drawn, New, Own, Sides};
use super::theme::Theme;
use super::{crowd, foot, head, help, lines, list};

/// The minimum width at which the member list is shown.
const CROWD_FROM: u16 = 90;
/// The minimum width at which the conversation list is shown.
const LIST_FROM: u16 = 60;
/// The smallest readable window.
const LEAST: (u16, u16) = (20, 5);
/// The minimum heights for the hint line and for padding between the parts.
const HELP_FROM: u16 = 8;
const AIR_FROM: u16 = 12;

/// Draws a frame and returns its layout.
pub fn draw(
    area: Rect,
    buffer: &mut Buffer,
    screen: &Snapshot,
    own: &Own<'_>,
    theme: &Theme,
) -> Drawn {
    let mut sheet = Sheet::new(buffer, theme);
    if area.width < LEAST.0 || area.height < LEAST.1 {
        sheet.text(area.x, area.y, area.width, "Window too small", theme.soft);
        return sheet.drawn;
    }
    let help = u16::from(area.height >= HELP_FROM);
    let columns = Columns::of(area, screen, own.sides);
    draw_sides(&mut sheet, area, &columns, help, screen, own.list_from);
    draw_middle(&mut sheet, columns.middle, help, columns.list_shows(), screen, own);
    if help > 0 {
        let width = area.width.saturating_sub(columns.beside_crowd() + 2);
        let row = Rect::new(area.x + 1, area.bottom() - 1, width, 1);
        foot::draw_help(&mut sheet, row, screen, own);
    }
    if let Some(help) = own.help {
        help::draw(&mut sheet, area, help);
    }
    sheet.drawn
}

/// The width available for text in the composer. One more column is reserved for the cursor after a
/// full row.
pub fn box_width(area: Rect, screen: &Snapshot, sides: Sides) -> u16 {
    Columns::of(area, screen, sides).middle.width.saturating_sub(2).max(1)
}

/// The horizontal layout.
struct Columns {
    /// The width of the conversation list, or 0 if it is hidden.
    list: u16,
    /// The width of the member list, or 0 if it is hidden.
    crowd: u16,
    /// The area between them, without its margins.
    middle: Rect,
}

impl Columns {
    fn of(area: Rect, screen: &Snapshot, sides: Sides) -> Self {
        let is_room =
            matches!(&screen.active, Some(front) if matches!(front.id, ConversationId::Room(_)));
        let shows = |from: u16| sides == Sides::Shown && area.width >= from;
        let list = if shows(LIST_FROM) { (area.width / 4).clamp(16, 28) } else { 0 };
        let crowd = if is_room && shows(CROWD_FROM) { (area.width / 9).clamp(12, 20) } else { 0 };
        let mut columns = Self { list, crowd, middle: area };
        let left = if list > 0 { list + 1 } else { 0 };
        columns.middle.x += left + 1;
        columns.middle.width = area.width.saturating_sub(left + columns.beside_crowd() + 2);
        columns
    }

    /// The width from the member list's separator to the right edge.
    fn beside_crowd(&self) -> u16 {
        if self.crowd > 0 { self.crowd + 3 } else { 0 }
    }

    /// Whether the conversation list is visible. If not, the header summarizes it.
    fn list_shows(&self) -> head::List {
        if self.list > 0 { head::List::Seen } else { head::List::Hidden }
    }
}

/// Draws the cluster's status, the conversation list and the member list.
fn draw_sides(
    sheet: &mut Sheet<'_>,
    area: Rect,
    columns: &Columns,
    help: u16,
    screen: &Snapshot,
    list_from: Option<usize>,
) {
    if columns.list > 0 {
        let rows = area.height - help;
        let width = columns.list;
        head::draw_cluster(sheet, Rect::new(area.x + 1, area.y, width - 2, 1), screen);
        let list = Rect::new(area.x, area.y + 1, width, rows - 1);
        list::draw(sheet, list, &screen.conversations, list_from);
        sheet.wall(area.x + width, area.y, rows);
    }
    if columns.crowd > 0
        && let Some(front) = &screen.active
    {
        let x = area.right() - columns.beside_crowd();
        sheet.wall(x, area.y, area.height);
        let people = Rect::new(x + 2, area.y, columns.crowd, area.height);
        crowd::draw(sheet, people, &front.members, &screen.me, screen.clock_ms);
    }
}

/// Draws the header, the timeline and the composer, from top to bottom.
fn draw_middle(
    sheet: &mut Sheet<'_>,
    area: Rect,
    help: u16,
    list: head::List,
    screen: &Snapshot,
    own: &Own<'_>,
) {
    let row = |y: u16| Rect { y, height: 1, ..area };
    let front = screen.active.as_ref();
    match (front, &screen.connection) {
        (Some(front), _) => head::draw_front(sheet, row(area.y), screen, front, list),
        (None, ConnectionState::Connecting { .. }) => {
            sheet.text(area.x, area.y, area.width, "Connecting to a server", sheet.theme.soft);
        }
        (None, _) => {}
    }
    let mut top = area.y + 1;
    let trouble = head::trouble(screen, sheet.theme, area.width);
    for told in trouble.iter().take(usize::from(area.height / 4)) {
        sheet.put(area.x, top, area.width, told);
        top += 1;
    }

    let air = u16::from(area.height >= AIR_FROM);
    let boxed = foot::rows(&own.boxed, area.height);
    let bottom = area.bottom() - help - boxed;
    foot::draw_box(sheet, Rect { y: bottom, height: boxed, ..area }, front, &own.boxed);

    let Some(front) = front else {
        draw_jump(sheet, area, bottom, own);
        return;
    };
    let is_back = front.newer > 0 || own.lift > 0;
    let gap = air.max(u16::from(is_back));
    if is_back {
        foot::draw_newer(sheet, row(bottom - gap), front.newer);
    }
    let height = (bottom - gap).saturating_sub(top + air);
    let text = Rect { y: top + air, height, ..area };
    lines::draw(sheet, text, front, screen.clock_ms, own);
    if air > 0 && sheet.drawn.new == New::Above && !own.knows_new {
        head::draw_new_above(sheet, row(top));
    }
    draw_jump(sheet, area, bottom, own);
}

/// Draws the quick switcher, if it is open, over the area between the header and the composer.
fn draw_jump(sheet: &mut Sheet<'_>, area: Rect, bottom: u16, own: &Own<'_>) {
    if let Some(jump) = own.jump {
        let y = area.y + 1;
        list::draw_jump(sheet, Rect { y, height: bottom.saturating_sub(y), ..area }, jump);
    }
}
