//! Draws the Activity pane, which lists the user's mentions, thread replies and saved messages in
//! place of the conversation. `input/activity.rs` handles its keys.
//!
//! From top to bottom, the pane has a title, a row of filters, a status text if there is anything
//! to explain, and a page of items. Each item is a heading and an excerpt of its message.
//!
//! The view calls its actions for Activity, and for related features such as following a thread,
//! [`AttentionAction`]s. Other widgets also use [`button`] to offer those.

use chatty_view::{
    Action, ActivityFilter, ActivityItem, ActivityKind, ActivityPanel, AttentionAction,
    RequestStatus, Snapshot,
};
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::message_text::inline;
use super::result_list;
use crate::terminal::draw::canvas::Canvas;
use crate::terminal::input::activity::{FILTERS, open_panel};
use crate::terminal::state::{ClickTarget, LocalZone};
use crate::terminal::theme::Theme;
use crate::terminal::wrap::{Row, StyledSpan, row_width, text_width, truncate, wrap};

/// Shown before an unread item.
const UNREAD_MARK: &str = "● ";
/// The columns between the title and the unread count.
const TITLE_GAP: u16 = 2;
/// The rows that the title and the filters take.
const HEADER_ROWS: u16 = 2;

/// Draws the pane, if it is open. `selected` is the index of the selected item.
pub fn draw(
    canvas: &mut Canvas<'_>,
    area: Rect,
    screen: &Snapshot,
    selected: usize,
    zone: &LocalZone,
) {
    let (Some(activity), Some(panel)) = (&screen.activity, open_panel(screen)) else { return };
    let theme = canvas.theme;

    draw_title(canvas, area, panel.filter, activity.unread);
    canvas.put(area.x, area.y + 1, area.width, &filter_row(panel.filter, theme, area.width));

    let body_height = area.height.saturating_sub(HEADER_ROWS);
    let body = Rect { y: area.y + HEADER_ROWS, height: body_height, ..area };
    let list_area = result_list::draw_status(canvas, body, status(panel, theme));

    let width = result_list::row_room(list_area);
    result_list::draw(canvas, list_area, &panel.items, selected, |item, is_selected| {
        let time = zone.time_or_day(item.time_ms, screen.clock_ms);
        let mut rows = vec![heading(item, is_selected, time, theme, width)];
        rows.extend(excerpt(item, theme, width));
        rows
    });
}

/// Draws the pane's first row: the title, the number of unread items and, if it fits, the button
/// that marks them as read.
fn draw_title(canvas: &mut Canvas<'_>, area: Rect, filter: ActivityFilter, unread: u32) {
    let theme = canvas.theme;
    let shows_saved = filter == ActivityFilter::Saved;
    let title = if shows_saved { "Saved" } else { "Activity" };
    let title_style = theme.unread.patch(theme.accent);
    let title_width = canvas.text(area.x, area.y, area.width, title, title_style);
    if shows_saved || unread == 0 {
        return;
    }

    let mut spans = vec![
        StyledSpan::new(format!("{unread} unread  "), theme.alert),
        button("Mark all as read", AttentionAction::MarkActivityRead, theme.accent),
    ];
    let available = area.width.saturating_sub(title_width + TITLE_GAP);
    if row_width(&spans) > available {
        spans.pop();
    }
    canvas.put(area.x + title_width + TITLE_GAP, area.y, available, &spans);
}

/// A text that performs an action when it is clicked.
pub fn button(
    text: impl Into<String>,
    action: AttentionAction,
    style: Style,
) -> StyledSpan<'static> {
    StyledSpan::new(text.into(), style).clickable(ClickTarget::Act(Action::Attention(action)))
}

/// The buttons of all filters. If they don't fit, only that of the current filter.
fn filter_row(current: ActivityFilter, theme: &Theme, width: u16) -> Row<'static> {
    let buttons: Row<'static> =
        FILTERS.map(|(filter, name)| filter_button(filter, name, current, theme)).into();
    // The space after the last filter doesn't have to fit.
    if row_width(&buttons) <= width.saturating_add(1) {
        return buttons;
    }

    let only_current = FILTERS.into_iter().filter(|(filter, _)| *filter == current);
    only_current.map(|(filter, name)| filter_button(filter, name, current, theme)).collect()
}

/// The button that switches to `filter`, followed by a space. The current filter is in brackets.
fn filter_button(
    filter: ActivityFilter,
    name: &str,
    current: ActivityFilter,
    theme: &Theme,
) -> StyledSpan<'static> {
    let action = AttentionAction::OpenActivity(filter);
    if filter == current {
        button(format!("[{name}] "), action, theme.accent)
    } else {
        button(format!("{name} "), action, theme.dim)
    }
}

/// The text above the list, which says why the list is empty or incomplete. If the list is neither,
/// the text is empty.
fn status(panel: &ActivityPanel, theme: &Theme) -> StyledSpan<'static> {
    if let RequestStatus::Failed(reason) = &panel.status {
        return StyledSpan::new(reason.clone(), theme.alert);
    }

    let is_loading = matches!(panel.status, RequestStatus::Pending);
    let text = if is_loading && panel.items.is_empty() {
        "Loading…"
    } else if panel.is_incomplete {
        "Some may be missing, because a server is behind or unreachable."
    } else if !panel.items.is_empty() {
        ""
    } else if panel.has_more {
        "Press Down to look further back."
    } else {
        match panel.filter {
            ActivityFilter::Unread => "You are all caught up.",
            ActivityFilter::Saved => "To save a message for later, select it and press b.",
            ActivityFilter::Mentions => "Messages that mention you appear here.",
            ActivityFilter::Threads => "Replies in the threads that you follow appear here.",
            _ => "Mentions and replies in your threads appear here.",
        }
    };
    StyledSpan::new(text, theme.dim)
}

/// An item's first row: the unread mark, the title and the time.
fn heading(
    item: &ActivityItem,
    is_selected: bool,
    time: String,
    theme: &Theme,
    width: u16,
) -> Row<'static> {
    let mark = if item.is_unread { UNREAD_MARK } else { "" };
    let style = if is_selected {
        theme.selected
    } else if !item.is_unread {
        theme.dim
    } else if matches!(item.kind, ActivityKind::Urgent) {
        theme.alert
    } else {
        theme.unread
    };

    let gap = "  ";
    let title_width = width.saturating_sub(text_width(mark) + text_width(gap) + text_width(&time));
    vec![
        StyledSpan::new(mark, theme.alert),
        StyledSpan::new(truncate(&item.title, title_width), style),
        StyledSpan::new(format!("{gap}{time}"), theme.dim),
    ]
}

/// The rows below an item's heading: the author and an excerpt of the message.
fn excerpt<'i>(item: &'i ActivityItem, theme: &Theme, width: u16) -> Vec<Row<'i>> {
    let author = format!("{}: ", item.author.label());
    let mut spans = vec![StyledSpan::new(author, theme.author(&item.author.nick))];
    spans.extend(item.excerpt.iter().flat_map(|span| inline(theme, span, Style::new())));
    wrap(&spans, width)
}
