//! Draws the Activity pane, which lists the user's mentions, thread replies and saved messages in
//! place of the conversation. `input/activity.rs` handles its keys.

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

/// Draws the pane, with the item at this index selected.
pub fn draw(
    canvas: &mut Canvas<'_>,
    area: Rect,
    screen: &Snapshot,
    selected: usize,
    zone: &LocalZone,
) {
    let (Some(activity), Some(panel)) = (&screen.activity, open_panel(screen)) else { return };
    let theme = canvas.theme;

    let is_saved = panel.filter == ActivityFilter::Saved;
    let title = if is_saved { "Saved" } else { "Activity" };
    let title_width =
        canvas.text(area.x, area.y, area.width, title, theme.unread.patch(theme.accent));
    if !is_saved && activity.unread > 0 {
        let available = area.width.saturating_sub(title_width + 2);
        let unread = StyledSpan::new(format!("{} unread  ", activity.unread), theme.alert);
        let mut notes = vec![
            unread,
            button("Mark all as read", AttentionAction::MarkActivityRead, theme.accent),
        ];
        if row_width(&notes) > available {
            notes.pop();
        }
        canvas.put(area.x + title_width + 2, area.y, available, &notes);
    }
    canvas.put(area.x, area.y + 1, area.width, &filters(panel.filter, theme, area.width));

    let below = Rect { y: area.y + 2, height: area.height.saturating_sub(2), ..area };
    let list = result_list::draw_status(canvas, below, status(panel, theme));
    let width = result_list::row_room(list);
    result_list::draw(canvas, list, &panel.items, selected, |item, is_selected| {
        let time = zone.time_or_day(item.time_ms, screen.clock_ms);
        let mut rows = vec![heading(item, is_selected, time, theme, width)];
        rows.extend(excerpt(item, theme, width));
        rows
    });
}

/// A text that performs an action when it is clicked.
pub fn button(
    text: impl Into<String>,
    action: AttentionAction,
    style: Style,
) -> StyledSpan<'static> {
    StyledSpan::new(text.into(), style).clickable(ClickTarget::Act(Action::Attention(action)))
}

/// All filters with the current one in brackets, or only that one if they don't fit.
fn filters(current: ActivityFilter, theme: &Theme, width: u16) -> Row<'static> {
    let all: Row<'static> = FILTERS.map(|named| filter_button(named, current, theme)).into();
    // The space after the last filter doesn't have to fit.
    if row_width(&all) <= width.saturating_add(1) {
        return all;
    }

    let only_current = FILTERS.into_iter().filter(|(filter, _)| *filter == current);
    only_current.map(|named| filter_button(named, current, theme)).collect()
}

fn filter_button(
    (filter, name): (ActivityFilter, &str),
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

/// The note that says why the list is empty or incomplete. Otherwise its text is empty.
fn status(panel: &ActivityPanel, theme: &Theme) -> StyledSpan<'static> {
    let text = match (&panel.status, panel.filter) {
        (RequestStatus::Failed(reason), _) => return StyledSpan::new(reason.clone(), theme.alert),
        (RequestStatus::Pending, _) if panel.items.is_empty() => "Loading…",
        _ if panel.is_incomplete => {
            "Some may be missing, because a server is behind or unreachable."
        }
        _ if !panel.items.is_empty() => "",
        _ if panel.has_more => "Press Down to look further back.",
        (_, ActivityFilter::Unread) => "You are all caught up.",
        (_, ActivityFilter::Saved) => "To save a message for later, select it and press b.",
        (_, ActivityFilter::Mentions) => "Messages that mention you appear here.",
        (_, ActivityFilter::Threads) => "Replies in the threads that you follow appear here.",
        _ => "Mentions and replies in your threads appear here.",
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
    let style = match item.kind {
        _ if is_selected => theme.selected,
        _ if !item.is_unread => theme.dim,
        ActivityKind::Urgent => theme.alert,
        _ => theme.unread,
    };
    let available = width.saturating_sub(text_width(mark) + text_width(&time) + 2);
    vec![
        StyledSpan::new(mark, theme.alert),
        StyledSpan::new(truncate(&item.title, available), style),
        StyledSpan::new(format!("  {time}"), theme.dim),
    ]
}

/// The rows below an item's heading: the author and an excerpt of the message.
fn excerpt<'i>(item: &'i ActivityItem, theme: &Theme, width: u16) -> Vec<Row<'i>> {
    let author = format!("{}: ", item.author.label());
    let mut spans = vec![StyledSpan::new(author, theme.author(&item.author.nick))];
    spans.extend(item.excerpt.iter().flat_map(|span| inline(theme, span, Style::new())));
    wrap(&spans, width)
}
