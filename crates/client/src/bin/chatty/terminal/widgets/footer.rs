//! Draws the bottom rows: the composer, in which the user types, and below it the hints for the
//! keys that apply at the moment.

use chatty_view::{
    Action, ActiveConversation, ActivityFilter, ComposerMode, Member, Presence, Snapshot,
};
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;

use super::status::is_scrolled_back;
use crate::terminal::draw::canvas::Canvas;
use crate::terminal::input::activity::open_panel;
use crate::terminal::input::keys::QuitPrompt;
use crate::terminal::input::selection::{
    MESSAGE_KEYS, Selected, SelectionAction, has_failed, needs_acknowledgement,
};
use crate::terminal::state::{
    ClickTarget, ComposerLayout, Focus, FrameLayout, Sidebars, UiState, UnreadPosition,
};
use crate::terminal::wrap::{Row, StyledSpan, row_width, text_width};

/// The maximum height of the composer. Longer text scrolls.
const ROWS_MAX: u16 = 8;
/// The space between two hints.
const GAP: &str = "   ";

/// The composer's height in a window of this height. It takes at most a third of the window.
pub fn rows(composer: &ComposerLayout, height: u16) -> u16 {
    let row_count = u16::try_from(composer.rows.len()).unwrap_or(u16::MAX);
    row_count.clamp(1, ROWS_MAX.min(height / 3).max(1))
}

/// Draws the composer. If not all its rows fit, the cursor's row is centred.
pub fn draw_composer(
    canvas: &mut Canvas<'_>,
    area: Rect,
    active: Option<&ActiveConversation>,
    composer: &ComposerLayout,
) {
    let theme = canvas.theme;
    let (column, row) = composer.cursor;
    let row_count = u16::try_from(composer.rows.len()).unwrap_or(u16::MAX);
    let first = row.saturating_sub(area.height / 2).min(row_count.saturating_sub(area.height));
    let width = area.width.saturating_sub(1).max(1);
    for y in area.top()..area.bottom() {
        canvas.text(area.x, y, 1, "▏", theme.accent);
    }

    if row_count <= 1 && composer.rows.iter().all(String::is_empty) {
        let hint = match active {
            Some(ActiveConversation { read_only_reason: Some(reason), .. }) => reason.clone(),
            Some(ActiveConversation { thread: Some(_), .. }) => "Reply in thread".to_owned(),
            Some(active) => format!("Message {}", active.name),
            None => "Type /join ROOM to join a room".to_owned(),
        };
        canvas.text(area.x + 1, area.y, width, &hint, theme.dim);
    }

    for (text, y) in composer.rows.iter().skip(first.into()).zip(area.top()..area.bottom()) {
        canvas.text(area.x + 1, y, width, text, Style::new());
    }
    canvas.drawn.composer = Rect { x: area.x + 1, width, ..area };

    let cursor_x = area.x + 1 + column.min(width - 1);
    let cursor_y = area.y + row.saturating_sub(first).min(area.height.saturating_sub(1));
    canvas.drawn.cursor = Some(Position::new(cursor_x, cursor_y));
}

/// Draws as many key hints as fit, the most useful first.
pub fn draw_hints(canvas: &mut Canvas<'_>, row: Rect, screen: &Snapshot, own: &UiState<'_>) {
    let mut entries = screen.active.iter().flat_map(|active| &active.entries);
    if let Some(entry) = entries.find(|entry| own.focus.entry() == Some(entry.id))
        && own.switcher.is_none()
    {
        let selected = Selected { entry, screen };
        return draw_selection_hints(canvas, row, &selection_hints(selected, own.focus));
    }

    let mut line = String::new();
    for key in hints(screen, own, &canvas.drawn) {
        let gap = if line.is_empty() { "" } else { GAP };
        if text_width(&line) + text_width(gap) + text_width(key) <= row.width {
            line.push_str(gap);
            line.push_str(key);
        }
    }
    canvas.text(row.x, row.y, row.width, &line, canvas.theme.dim);
}

/// A key for the selected message, its label, and what a click on it does.
type SelectionHint = (String, &'static str, SelectionAction);

/// The keys that apply to the selected entry. The last is Esc.
fn selection_hints(selected: Selected<'_>, focus: Focus) -> Vec<SelectionHint> {
    let entry = selected.entry;
    let leave = |key: &str, label, action| (key.to_owned(), label, SelectionAction::Leave(action));
    if let Focus::ConfirmDelete(id) = focus {
        let cancel = ("Esc".to_owned(), "cancel", SelectionAction::Stay);
        return vec![leave("Enter", "delete", Some(Action::DeleteMessage(id))), cancel];
    }

    let mut hints = Vec::new();
    if has_failed(entry) {
        hints.push(leave("Enter", "resend", Some(Action::Retry(entry.id))));
        hints.push(leave("Del", "discard", Some(Action::Dismiss(entry.id))));
    } else {
        for binding in MESSAGE_KEYS.iter() {
            if let Some(action) = (binding.action)(selected) {
                hints.push((binding.key.into(), binding.label, action));
            }
        }
    }
    hints.push(leave("Esc", "back", None));
    hints
}

/// Draws the hints for the selected message, closer together if that makes more of them fit.
fn draw_selection_hints(canvas: &mut Canvas<'_>, row: Rect, hints: &[SelectionHint]) {
    let theme = canvas.theme;
    let line = |gap: &'static str| {
        let mut line: Row<'_> = Vec::new();
        for (key, label, action) in hints {
            let hint = [
                StyledSpan::new(if line.is_empty() { "" } else { gap }, theme.dim),
                StyledSpan::new(key, theme.accent)
                    .clickable(ClickTarget::Selection(action.clone())),
                StyledSpan::new(format!(" {label}"), theme.dim)
                    .clickable(ClickTarget::Selection(action.clone())),
            ];
            if row_width(&line) + row_width(&hint) > row.width {
                break;
            }
            line.extend(hint);
        }
        line
    };

    // `max_by_key` returns the last of equally long lines, which has the widest gap.
    let longest = [" ", "  ", GAP].map(line).into_iter().max_by_key(Vec::len);
    canvas.put(row.x, row.y, row.width, &longest.unwrap_or_default());
}

/// The hints for whatever receives the keys, other than a selected message. The most useful is
/// first.
fn hints(screen: &Snapshot, own: &UiState<'_>, drawn: &FrameLayout) -> Vec<&'static str> {
    if own.quit_prompt == QuitPrompt::Asked {
        return vec!["Ctrl-C again: quit", "any other key: stay"];
    }
    if own.switcher.is_some() {
        let enter = if own.focus == Focus::Composer { "Enter open" } else { "Enter add or remove" };
        return vec![enter, "Up, Down choose", "Esc back"];
    }

    if let Some(panel) = open_panel(screen).filter(|_| own.activity.is_some()) {
        return match panel.filter {
            _ if panel.items.is_empty() => vec!["Esc close", "Left, Right filter"],
            ActivityFilter::Saved => vec!["Enter open", "x remove", "Esc close", "Tab filter"],
            _ => {
                vec!["Enter open", "x mark read", "Esc close", "Tab filter", "Alt-R mark all read"]
            }
        };
    }

    match own.search {
        Some(panel) if panel.has_results(screen.search.as_ref()) => {
            return vec!["Enter open", "Up, Down choose", "Esc close"];
        }
        Some(_) => return vec!["Enter search", "Esc close"],
        None => {}
    }

    if !own.emoji.is_empty() {
        return vec!["Tab insert emoji", "Tab again: the next one"];
    }

    let active = screen.active.as_ref();
    match active.and_then(|active| active.composer_mode.as_ref()) {
        Some(ComposerMode::Edit(_)) => return vec!["Enter save", "Esc cancel"],
        Some(_) => return vec!["Enter send reply", "Esc cancel"],
        None => {}
    }

    if own.sidebars == Sidebars::Hidden {
        return vec!["Select with the mouse", "Esc back"];
    }

    conversation_hints(screen, own, drawn)
}

/// The hints while the user reads a conversation or a thread, or writes a new message.
fn conversation_hints(
    screen: &Snapshot,
    own: &UiState<'_>,
    drawn: &FrameLayout,
) -> Vec<&'static str> {
    let active = screen.active.as_ref();
    let is_empty = own.composer.rows.iter().all(String::is_empty);
    let select = if is_empty { "Tab select" } else { "Alt-S select" };

    let mut keys = Vec::new();
    let entries = active.iter().flat_map(|active| &active.entries);
    if entries.filter(|entry| drawn.shown.contains(&entry.id)).any(needs_acknowledgement) {
        keys.push(if is_empty { "Tab, then a: acknowledge" } else { "Alt-S, then a: acknowledge" });
    }

    if let Some(thread) = active.and_then(|active| active.thread.as_ref()) {
        keys.push("Esc close thread");
        if screen.activity.is_some() {
            let follow = if thread.is_following { "Alt-T unfollow" } else { "Alt-T follow" };
            keys.extend(["Alt-O also send", follow]);
        }
        keys.extend([select, "PgUp scroll"]);
        return keys;
    }

    add_timeline_hints(&mut keys, screen, own, drawn);
    keys.extend(["PgUp scroll", "/help", select]);
    if screen.search.is_none() {
        keys.push("Ctrl-S search");
    }
    keys
}

/// Adds the hints for moving between and within conversations. Some go before those in `keys`.
fn add_timeline_hints(
    keys: &mut Vec<&'static str>,
    screen: &Snapshot,
    own: &UiState<'_>,
    drawn: &FrameLayout,
) {
    let active = screen.active.as_ref();
    let is_back = active.is_some_and(|active| is_scrolled_back(active, own));
    let is_unread_above = drawn.unread == UnreadPosition::Above && !own.has_shown_unread;
    let has_unread_elsewhere = screen
        .conversations
        .iter()
        .any(|entry| !entry.is_active && (entry.unread > 0 || entry.mentions > 0));

    keys.push("Ctrl-K jump");
    if let Some(activity) = &screen.activity {
        if activity.unread > 0 {
            keys.push("Alt-0 activity");
        }
        if activity.notifications.is_quiet {
            keys.push("Notifications paused");
        }
    }

    if active.is_some_and(|active| is_away(active, &screen.me)) {
        // Without a reminder, a user could stay marked as away forever.
        keys.insert(0, "You are away: /back");
    }

    if screen.search.is_some() {
        keys.insert(0, "Ctrl-S results");
    }
    if is_back {
        keys.extend(["End newest", "PgDn down"]);
    }

    let is_behind = is_back || is_unread_above || own.has_skipped_unread;
    if is_behind && active.is_some_and(|active| active.unread > 0) {
        keys.push("Alt-R mark as read");
    }
    if is_unread_above {
        keys.push("Alt-U first unread");
    }
    if has_unread_elsewhere {
        keys.push("Alt-A next unread");
    }
}

/// Whether the user has set themselves away, according to the room's member list.
fn is_away(active: &ActiveConversation, me: &str) -> bool {
    let is_me = |person: &&Member| person.nick == me;
    let found = active.members.people.iter().find(is_me);
    found.is_some_and(|person| matches!(person.presence, Presence::Away { .. }))
}
