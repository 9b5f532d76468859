//! The bottom rows: the composer and the key hints for the current state.

use chatty_view::{ActiveConversation, DeliveryState, Member, Presence, Snapshot};
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;

use crate::terminal::draw::canvas::Canvas;
use crate::terminal::input::keys::QuitPrompt;
use crate::terminal::state::{
    ClickTarget, ComposerLayout, Focus, Sidebars, UiState, UnreadPosition,
};
use crate::terminal::wrap::{rule, text_width};

/// The maximum height of the composer. Longer text scrolls.
const ROWS_MAX: u16 = 8;
/// The space between two hints.
const GAP: &str = "   ";

/// The composer's height in a window of this height.
pub fn rows(boxed: &ComposerLayout, height: u16) -> u16 {
    let written = u16::try_from(boxed.rows.len()).unwrap_or(u16::MAX);
    written.clamp(1, ROWS_MAX.min(height / 3).max(1))
}

/// Draws the composer. If not all its rows fit, the cursor's row is centred.
pub fn draw_composer(
    sheet: &mut Canvas<'_>,
    area: Rect,
    front: Option<&ActiveConversation>,
    boxed: &ComposerLayout,
) {
    let theme = sheet.theme;
    let (column, row) = boxed.cursor;
    let written = u16::try_from(boxed.rows.len()).unwrap_or(u16::MAX);
    let first = row.saturating_sub(area.height / 2).min(written.saturating_sub(area.height));
    let room = area.width.saturating_sub(1).max(1);
    for y in area.top()..area.bottom() {
        sheet.text(area.x, y, 1, "▏", theme.accent);
    }
    if written <= 1 && boxed.rows.iter().all(String::is_empty) {
        let hint = match front {
            Some(ActiveConversation { read_only_reason: Some(why), .. }) => why.clone(),
            Some(front) => format!("Message {}", front.name),
            None => "Type /join ROOM to join a room".to_owned(),
        };
        sheet.text(area.x + 1, area.y, room, &hint, theme.dim);
    }
    for (text, y) in boxed.rows.iter().skip(first.into()).zip(area.top()..area.bottom()) {
        sheet.text(area.x + 1, y, room, text, Style::new());
    }
    sheet.drawn.composer = Rect { x: area.x + 1, width: room, ..area };
    let below = row.saturating_sub(first).min(area.height.saturating_sub(1));
    sheet.drawn.cursor = Some(Position::new(area.x + 1 + column.min(room - 1), area.y + below));
}

/// Draws the clickable indicator that there are newer messages below.
pub fn draw_newer(sheet: &mut Canvas<'_>, row: Rect, newer: usize) {
    let text = if newer > 0 { format!("{newer} more below") } else { "more below".to_owned() };
    let line = rule(&text, row.width);
    sheet.text(row.x, row.y, row.width, &line, sheet.theme.accent);
    sheet.drawn.hits.push((row, ClickTarget::Newest));
}

/// Draws as many key hints as fit, the most useful first.
pub fn draw_hints(sheet: &mut Canvas<'_>, row: Rect, screen: &Snapshot, own: &UiState<'_>) {
    let mut line = String::new();
    for key in hints(screen, own, sheet.drawn.unread) {
        let gap = if line.is_empty() { "" } else { GAP };
        if text_width(&line) + text_width(gap) + text_width(key) <= row.width {
            line.push_str(gap);
            line.push_str(key);
        }
    }
    sheet.text(row.x, row.y, row.width, &line, sheet.theme.dim);
}

fn hints(screen: &Snapshot, own: &UiState<'_>, new: UnreadPosition) -> Vec<&'static str> {
    if own.quit_prompt == QuitPrompt::Asked {
        return vec!["Ctrl-C again: quit", "any other key: stay"];
    }
    if own.switcher.is_some() {
        return vec!["Enter open", "Up, Down choose", "Esc back"];
    }
    if own.sidebars == Sidebars::Hidden {
        return vec!["Select with the mouse", "Esc back"];
    }
    let front = screen.active.as_ref();
    if let Focus::Line(id) = own.focus {
        let line = front.and_then(|front| front.entries.iter().find(|line| line.id == id));
        return match line.map(|line| &line.delivery) {
            Some(DeliveryState::Rejected(_) | DeliveryState::Unconfirmed(_)) => {
                vec!["Enter resend", "Del discard", "Esc back"]
            }
            _ => vec!["Up, Down choose", "Esc back"],
        };
    }
    let is_back = own.rows_below > 0 || front.is_some_and(|front| front.newer > 0);
    let has_news = screen
        .conversations
        .iter()
        .any(|entry| !entry.is_active && (entry.unread > 0 || entry.mentions > 0));
    let mut keys = vec!["Ctrl-K jump"];
    if front.is_some_and(|front| is_away(front, &screen.me)) {
        // Without a reminder, a user could stay marked as away forever.
        keys.insert(0, "You are away: /back");
    }
    if is_back {
        keys.extend(["End newest", "PgDn down"]);
    }
    if new == UnreadPosition::Above && !own.has_shown_unread {
        keys.push("Alt-U first unread");
    }
    if has_news {
        keys.push("Alt-A next unread");
    }
    keys.extend(["PgUp scroll", "/help"]);
    keys
}

/// Whether the user has set themselves away, according to the room's member list.
fn is_away(front: &ActiveConversation, me: &str) -> bool {
    let is_me = |person: &&Member| person.nick == me;
    let found = front.members.people.iter().find(is_me);
    found.is_some_and(|person| matches!(person.presence, Presence::Away { .. }))
}
