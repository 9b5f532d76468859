//! Draws the bottom rows: the *composer*, in which the user types, and below it one row of *hints*
//! for the keys that apply at the moment, such as `Ctrl-K jump   PgUp scroll`.
//!
//! The hints depend on what receives the keys. They are listed with the most useful first, because
//! those that don't fit are left out. While a message is selected, the hints are for that message
//! and can be clicked.
//!
//! In this file, `screen` is the snapshot of the chat's state, `ui` is the terminal's own state,
//! and `drawn` is the layout of what this frame has drawn so far.

use chatty_view::{Action, ActiveConversation, ActivityFilter, ComposerMode, Presence, Snapshot};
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
use crate::terminal::theme::Theme;
use crate::terminal::wrap::{Row, StyledSpan, row_width, text_width};

/// The maximum height of the composer. Longer text scrolls.
const ROWS_MAX: u16 = 8;
/// The space between two hints.
const GAP: &str = "   ";

/// The composer's height in a window of this height. It takes at most a third of the window.
pub fn rows(composer: &ComposerLayout, window_height: u16) -> u16 {
    let row_count = u16::try_from(composer.rows.len()).unwrap_or(u16::MAX);
    let height_max = (window_height / 3).clamp(1, ROWS_MAX);
    row_count.clamp(1, height_max)
}

/// Draws the composer, and places the cursor in it.
pub fn draw_composer(
    canvas: &mut Canvas<'_>,
    area: Rect,
    active: Option<&ActiveConversation>,
    composer: &ComposerLayout,
) {
    let theme = canvas.theme;
    let (cursor_column, cursor_row) = composer.cursor;
    let row_count = u16::try_from(composer.rows.len()).unwrap_or(u16::MAX);

    // If not all rows fit, centre the cursor's row, but don't scroll past the last row.
    let first_row_max = row_count.saturating_sub(area.height);
    let first_row = cursor_row.saturating_sub(area.height / 2).min(first_row_max);

    // A bar takes the first column, and the text takes the rest.
    for y in area.top()..area.bottom() {
        canvas.text(area.x, y, 1, "▏", theme.accent);
    }
    let text_x = area.x + 1;
    let width = area.width.saturating_sub(1).max(1);

    if row_count <= 1 && composer.rows.iter().all(String::is_empty) {
        canvas.text(text_x, area.y, width, &placeholder(active), theme.dim);
    }
    for (text, y) in composer.rows.iter().skip(first_row.into()).zip(area.top()..area.bottom()) {
        canvas.text(text_x, y, width, text, Style::new());
    }
    canvas.drawn.composer = Rect { x: text_x, width, ..area };
    canvas.drawn.composer_rows_above = first_row;

    let cursor_x = text_x + cursor_column.min(width - 1);
    let cursor_y = area.y + cursor_row.saturating_sub(first_row).min(area.height.saturating_sub(1));
    canvas.drawn.cursor = Some(Position::new(cursor_x, cursor_y));
}

/// The text that the composer shows while it is empty.
fn placeholder(active: Option<&ActiveConversation>) -> String {
    match active {
        Some(ActiveConversation { read_only_reason: Some(reason), .. }) => reason.clone(),
        Some(ActiveConversation { thread: Some(_), .. }) => "Reply in thread".to_owned(),
        Some(active) => format!("Message {}", active.name),
        None => "Type /join ROOM to join a room".to_owned(),
    }
}

/// Draws as many key hints as fit, the most useful first.
pub fn draw_hints(canvas: &mut Canvas<'_>, row: Rect, screen: &Snapshot, ui: &UiState<'_>) {
    let mut entries = screen.active.iter().flat_map(|active| &active.entries);
    let selected_entry = entries.find(|entry| ui.focus.entry() == Some(entry.id));
    // The emoji picker leaves the message selected, but takes the keys.
    if let Some(entry) = selected_entry
        && ui.switcher.is_none()
    {
        let selected = Selected { entry, screen };
        return draw_selection_hints(canvas, row, &selection_hints(selected, ui.focus));
    }

    // A hint that doesn't fit is skipped, and a shorter one may take its place.
    let mut text = String::new();
    for hint in current_hints(screen, ui, &canvas.drawn) {
        let gap = if text.is_empty() { "" } else { GAP };
        if text_width(&text) + text_width(gap) + text_width(hint) <= row.width {
            text.push_str(gap);
            text.push_str(hint);
        }
    }
    canvas.text(row.x, row.y, row.width, &text, canvas.theme.dim);
}

/// A hint for the selected message, such as `r reply`.
struct SelectionHint {
    key: String,
    label: &'static str,
    /// What a click on the hint does, which is the same as pressing the key.
    action: SelectionAction,
}

impl SelectionHint {
    fn new(key: impl Into<String>, label: &'static str, action: SelectionAction) -> Self {
        Self { key: key.into(), label, action }
    }
}

/// The hints for the keys that apply to the selected entry. The last is Esc.
fn selection_hints(selected: Selected<'_>, focus: Focus) -> Vec<SelectionHint> {
    // `Leave` ends the selection, after performing an action if it has one.
    let act_and_leave = |action: Action| SelectionAction::Leave(Some(action));
    if let Focus::ConfirmDelete(id) = focus {
        return vec![
            SelectionHint::new("Enter", "delete", act_and_leave(Action::DeleteMessage(id))),
            SelectionHint::new("Esc", "cancel", SelectionAction::Stay),
        ];
    }

    let entry = selected.entry;
    let mut hints = Vec::new();
    if has_failed(entry) {
        hints.push(SelectionHint::new("Enter", "resend", act_and_leave(Action::Retry(entry.id))));
        hints.push(SelectionHint::new("Del", "discard", act_and_leave(Action::Dismiss(entry.id))));
    } else {
        for binding in MESSAGE_KEYS.iter() {
            // A key has no action for a message that it doesn't apply to.
            if let Some(action) = (binding.action)(selected) {
                hints.push(SelectionHint::new(binding.key, binding.label, action));
            }
        }
    }
    hints.push(SelectionHint::new("Esc", "back", SelectionAction::Leave(None)));
    hints
}

/// Draws the hints for the selected message, closer together if that makes more of them fit.
fn draw_selection_hints(canvas: &mut Canvas<'_>, row: Rect, hints: &[SelectionHint]) {
    let theme = canvas.theme;
    let layouts = [" ", "  ", GAP].map(|gap| lay_out_hints(hints, gap, theme, row.width));

    // The layout with the most spans has the most hints. In a tie, `max_by_key` returns the last,
    // which has the widest gap.
    let best = layouts.into_iter().max_by_key(Vec::len).unwrap_or_default();
    canvas.put(row.x, row.y, row.width, &best);
}

/// Puts hints side by side with `gap` between them, and stops at the first that doesn't fit.
fn lay_out_hints<'h>(
    hints: &'h [SelectionHint],
    gap: &'static str,
    theme: &Theme,
    width: u16,
) -> Row<'h> {
    let mut row: Row<'h> = Vec::new();
    for SelectionHint { key, label, action } in hints {
        let target = || ClickTarget::Selection(action.clone());
        let spans = [
            StyledSpan::new(if row.is_empty() { "" } else { gap }, theme.dim),
            StyledSpan::new(key, theme.accent).clickable(target()),
            StyledSpan::new(format!(" {label}"), theme.dim).clickable(target()),
        ];
        if row_width(&row) + row_width(&spans) > width {
            break;
        }
        row.extend(spans);
    }
    row
}

/// The hints for whatever receives the keys, other than a selected message.
fn current_hints(screen: &Snapshot, ui: &UiState<'_>, drawn: &FrameLayout) -> Vec<&'static str> {
    if ui.quit_prompt == QuitPrompt::Asked {
        return vec!["Ctrl-C again: quit", "any other key: stay"];
    }
    if ui.switcher.is_some() {
        // With a message selected, this is the emoji picker, which adds or removes a reaction.
        let enter = if ui.focus == Focus::Composer { "Enter open" } else { "Enter add or remove" };
        return vec![enter, "Up, Down choose", "Esc back"];
    }

    if ui.activity.is_some()
        && let Some(activity_panel) = open_panel(screen)
    {
        return if activity_panel.items.is_empty() {
            vec!["Esc close", "Left, Right filter"]
        } else if activity_panel.filter == ActivityFilter::Saved {
            vec!["Enter open", "x remove", "Esc close", "Tab filter"]
        } else {
            vec!["Enter open", "x mark read", "Esc close", "Tab filter", "Alt-R mark all read"]
        };
    }

    if let Some(search_panel) = ui.search {
        return if search_panel.has_results(screen.search.as_ref()) {
            vec!["Enter open", "Up, Down choose", "Esc close"]
        } else {
            vec!["Enter search", "Esc close"]
        };
    }

    if !ui.emoji.is_empty() {
        return vec!["Tab insert emoji", "Tab again: the next one"];
    }

    let active = screen.active.as_ref();
    match active.and_then(|active| active.composer_mode.as_ref()) {
        Some(ComposerMode::Edit(_)) => return vec!["Enter save", "Esc cancel"],
        Some(_) => return vec!["Enter send reply", "Esc cancel"],
        None => {}
    }

    // The user hides the sidebars in order to select text.
    if ui.sidebars == Sidebars::Hidden {
        return vec!["Select with the mouse", "Esc back"];
    }

    conversation_hints(screen, ui, drawn)
}

/// The hints while the user reads a conversation or a thread, or writes a new message.
fn conversation_hints(
    screen: &Snapshot,
    ui: &UiState<'_>,
    drawn: &FrameLayout,
) -> Vec<&'static str> {
    let active = screen.active.as_ref();
    // Tab selects a message only while the composer is empty. Otherwise it completes a word.
    let tab_selects = ui.composer.rows.iter().all(String::is_empty);
    let select = if tab_selects { "Tab select" } else { "Alt-S select" };
    let acknowledge =
        if tab_selects { "Tab, then a: acknowledge" } else { "Alt-S, then a: acknowledge" };

    let mut hints = Vec::new();
    let entries = active.iter().flat_map(|active| &active.entries);
    let mut visible_entries = entries.filter(|entry| drawn.shown.contains(&entry.id));
    if visible_entries.any(needs_acknowledgement) {
        hints.push(acknowledge);
    }

    if let Some(thread) = active.and_then(|active| active.thread.as_ref()) {
        hints.push("Esc close thread");
        // These two keys are part of the Activity feature.
        let supports_activity = screen.activity.is_some();
        if supports_activity {
            let follow = if thread.is_following { "Alt-T unfollow" } else { "Alt-T follow" };
            hints.extend(["Alt-O also send", follow]);
        }
        hints.extend([select, "PgUp scroll"]);
        return hints;
    }

    // These two go before all other hints.
    if active.is_some_and(|active| is_away(active, &screen.me)) {
        // Without a reminder, a user could stay marked as away forever.
        hints.insert(0, "You are away: /back");
    }
    let has_search = screen.search.is_some();
    if has_search {
        hints.insert(0, "Ctrl-S results");
    }

    add_navigation_hints(&mut hints, screen, ui, drawn);
    hints.extend(["PgUp scroll", "/help", select]);
    if !has_search {
        hints.push("Ctrl-S search");
    }
    hints
}

/// Appends the hints for moving between and within conversations.
fn add_navigation_hints(
    hints: &mut Vec<&'static str>,
    screen: &Snapshot,
    ui: &UiState<'_>,
    drawn: &FrameLayout,
) {
    let active = screen.active.as_ref();
    let has_more_below = active.is_some_and(|active| is_scrolled_back(active, ui));
    let has_unread_above = drawn.unread == UnreadPosition::Above && !ui.has_shown_unread;
    let has_unread_elsewhere = screen.conversations.iter().any(|conversation| {
        !conversation.is_active && (conversation.unread > 0 || conversation.mentions > 0)
    });

    hints.push("Ctrl-K jump");
    if let Some(activity) = &screen.activity {
        if activity.unread > 0 {
            hints.push("Alt-0 activity");
        }
        if activity.notifications.is_quiet {
            hints.push("Notifications paused");
        }
    }

    if has_more_below {
        hints.extend(["End newest", "PgDn down"]);
    }

    // Unread messages on the screen are marked as read without a key.
    let may_hide_unread = has_more_below || has_unread_above || ui.has_skipped_unread;
    if may_hide_unread && active.is_some_and(|active| active.unread > 0) {
        hints.push("Alt-R mark as read");
    }
    if has_unread_above {
        hints.push("Alt-U first unread");
    }
    if has_unread_elsewhere {
        hints.push("Alt-A next unread");
    }
}

/// Whether the user has set themselves away, according to the room's member list.
fn is_away(active: &ActiveConversation, my_nick: &str) -> bool {
    let me = active.members.people.iter().find(|member| member.nick == my_nick);
    me.is_some_and(|member| matches!(member.presence, Presence::Away { .. }))
}
