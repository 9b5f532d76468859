//! The conversation list (Activity, rooms, then direct conversations, with unread counts) and the
//! quick switcher.
//!
//! Only visible rows are built. A list that is longer than the screen is paged, so that it stays
//! still while the user clicks or moves within a page.

use std::ops::Range;

use chatty_view::{ConversationId, ConversationSummary};
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;

use crate::terminal::draw::canvas::Canvas;
use crate::terminal::state::{ClickTarget, SwitcherMatch, SwitcherView};
use crate::terminal::theme::Theme;
use crate::terminal::wrap::{Row, StyledSpan, row_width, text_width};

/// How many conversations have a shortcut: Alt-1 to Alt-9.
const SHORTCUTS: usize = 9;
/// Shown after the name of a private room.
pub const PRIVATE_MARK: &str = "◇";
/// The maximum number of matches shown in the switcher.
const MATCHES_MAX: u16 = 10;

/// Draws the list from a given row, or the page with the active conversation. For a long list, the
/// first row of the area shows the visible range.
pub fn draw(
    canvas: &mut Canvas<'_>,
    area: Rect,
    list: &[ConversationSummary],
    from: Option<usize>,
) {
    // Dormant conversations have only old, imported messages. They sort last and are not listed.
    let list = &list[..list.partition_point(|entry| !entry.is_dormant)];
    let rows = Rows::of(list);

    let page = usize::from(area.height.saturating_sub(1)).max(1);
    let active_row = list.iter().position(|entry| entry.is_active).map_or(0, |at| rows.row_of(at));
    let active_page_start = active_row / page * page;
    let start = from.unwrap_or(active_page_start).min(rows.count.saturating_sub(page));
    let end = rows.count.min(start + page);
    canvas.drawn.list = area;
    canvas.drawn.list_from = start;

    if rows.count > page {
        draw_range(canvas, area, list, &rows, start..end);
    }

    for (row, y) in (start..end).zip(area.y + 1..area.bottom()) {
        if rows.blank == Some(row) {
            continue;
        }
        let at = rows.entry_at(row);
        if let Some(entry) = list.get(at) {
            draw_entry(canvas, Rect::new(area.x, y, area.width, 1), at, entry);
        }
    }
}

/// Draws which conversations are visible, such as `1 to 20 of 45`, and how many mentions the others
/// have.
fn draw_range(
    canvas: &mut Canvas<'_>,
    area: Rect,
    list: &[ConversationSummary],
    rows: &Rows,
    visible: Range<usize>,
) {
    let first = rows.entry_at(visible.start) + 1;
    let last = rows.entry_at(visible.end);
    let range = format!("{first} to {last} of {}", list.len());

    let hidden = list.iter().enumerate().filter(|(at, _)| !visible.contains(&rows.row_of(*at)));
    let mentions: u32 = hidden.map(|(_, entry)| u32::from(entry.mentions)).sum();
    let badge = if mentions > 0 { format!("@{mentions}") } else { String::new() };

    let room = area.width.saturating_sub(2);
    let taken = text_width(&badge) + u16::from(!badge.is_empty());
    canvas.text(area.x + 1, area.y, room.saturating_sub(taken), &range, canvas.theme.dim);
    canvas.text_right(area.x + 1, area.y, room, &badge, canvas.theme.alert);
}

/// Draws the Activity pane's entry, with its shortcut and its number of unread items.
pub fn draw_activity(canvas: &mut Canvas<'_>, row: Rect, unread: u32, is_open: bool) {
    let theme = canvas.theme;
    let style = match unread {
        _ if is_open => theme.selected,
        0 => theme.dim,
        _ => theme.unread,
    };
    canvas.drawn.hits.push((row, ClickTarget::Activity));
    canvas.text(row.x + 1, row.y, 1, "0", theme.dim);

    let room = row.width.saturating_sub(4);
    canvas.text(row.x + 3, row.y, room, "Activity", style);
    if unread > 0 {
        canvas.text_right(row.x + 3, row.y, room, &count(unread), theme.alert);
    }
}

/// Maps entries to rows, allowing for the blank row between rooms and direct conversations.
struct Rows {
    /// The number of rows, including the blank one.
    count: usize,
    /// The index of the blank row, if the list has both kinds of conversation.
    blank: Option<usize>,
}

impl Rows {
    fn of(list: &[ConversationSummary]) -> Self {
        let rooms = list.partition_point(|entry| {
            matches!(entry.id, ConversationId::Room(_)) && entry.group.is_none()
        });
        let blank = (rooms > 0 && rooms < list.len()).then_some(rooms);
        Self { count: list.len() + usize::from(blank.is_some()), blank }
    }

    fn row_of(&self, entry: usize) -> usize {
        entry + usize::from(self.blank.is_some_and(|blank| entry >= blank))
    }

    /// The entry in a row. For the blank row, the entry below it.
    fn entry_at(&self, row: usize) -> usize {
        row - usize::from(self.blank.is_some_and(|blank| row > blank))
    }
}

/// Draws one conversation: its shortcut, its name, and its draft mark and unread count. `at` is its
/// index in the list.
fn draw_entry(canvas: &mut Canvas<'_>, row: Rect, at: usize, entry: &ConversationSummary) {
    let theme = canvas.theme;
    let has_unread = entry.unread > 0 || entry.mentions > 0;
    let style = if entry.is_active {
        theme.selected
    } else if has_unread {
        theme.unread
    } else {
        theme.dim
    };
    canvas.drawn.hits.push((row, ClickTarget::Conversation(entry.id)));
    if at < SHORTCUTS {
        canvas.text(row.x + 1, row.y, 1, &(at + 1).to_string(), theme.dim);
    }

    let mut badges: Row<'_> = Vec::new();
    if entry.has_draft && !entry.is_active {
        badges.push(StyledSpan::new("…", theme.dim));
    }

    if has_unread {
        let gap = if badges.is_empty() { "" } else { " " };
        badges.push(StyledSpan::new(gap, theme.dim));
        badges.push(unread_badge(entry.unread, entry.mentions, theme));
    }

    // One column is free on the right. Three are used on the left: space, shortcut, space.
    let room = row.width.saturating_sub(4);
    let taken = row_width(&badges);
    canvas.put(row.x + 3 + room.saturating_sub(taken), row.y, taken, &badges);

    let gap = u16::from(taken > 0);
    let mark_width = if entry.is_private { text_width(PRIVATE_MARK) + 1 } else { 0 };
    let room = room.saturating_sub(taken + gap + mark_width);
    let name_width = canvas.text(row.x + 3, row.y, room, &entry.name, style);
    if entry.is_private {
        canvas.text(
            row.x + 4 + name_width,
            row.y,
            text_width(PRIVATE_MARK),
            PRIVATE_MARK,
            theme.dim,
        );
    }
}

/// The number of mentions, or else of unread messages.
fn unread_badge(unread: u8, mentions: u8, theme: &Theme) -> StyledSpan<'static> {
    match mentions {
        0 => StyledSpan::new(count(unread), theme.dim),
        mentions => StyledSpan::new(format!("@{}", count(mentions)), theme.alert),
    }
}

/// Formats an unread count. From 100 on, it is shown as `99+`.
pub fn count(unread: impl Into<u32>) -> String {
    let unread = unread.into();
    if unread < 100 { unread.to_string() } else { "99+".to_owned() }
}

/// Draws the quick switcher or the emoji picker over the timeline.
pub fn draw_switcher(canvas: &mut Canvas<'_>, area: Rect, switcher: &SwitcherView) {
    let theme = canvas.theme;
    // The query takes one row above the matches, and the border takes one below them.
    let shown_max = area.height.saturating_sub(2).min(MATCHES_MAX);
    let shown = u16::try_from(switcher.matches.len()).unwrap_or(u16::MAX).min(shown_max);
    canvas.clear(Rect { height: area.height.min(shown + 2), ..area });

    draw_query(canvas, area, switcher);

    let page = usize::from(shown).max(1);
    let start = switcher.at / page * page;
    let visible = switcher.matches.iter().enumerate().skip(start).take(page);
    for ((at, found), y) in visible.zip(area.y + 1..area.bottom()) {
        let row = Rect::new(area.x, y, area.width, 1);
        canvas.drawn.hits.push((row, ClickTarget::SwitcherMatch(at)));
        let is_selected = at == switcher.at;
        draw_match(canvas, row, found, is_selected);
    }

    if area.height > shown + 1 {
        let border = "─".repeat(area.width.into());
        canvas.text(area.x, area.y + shown + 1, area.width, &border, theme.dim);
    }
}

/// Draws the switcher's query, or its placeholder, and puts the cursor there.
fn draw_query(canvas: &mut Canvas<'_>, area: Rect, switcher: &SwitcherView) {
    let theme = canvas.theme;
    let room = area.width.saturating_sub(2);
    canvas.text(area.x, area.y, 1, "▏", theme.accent);
    let (text, style) = match switcher.typed.as_str() {
        "" => (switcher.placeholder, theme.dim),
        typed => (typed, Style::new()),
    };
    canvas.text(area.x + 1, area.y, room, text, style);

    let cursor = area.x + 1 + text_width(&switcher.typed).min(room);
    canvas.drawn.cursor = Some(Position::new(cursor, area.y));
}

/// Draws one of the switcher's matches, with its unread count on the right.
fn draw_match(canvas: &mut Canvas<'_>, row: Rect, found: &SwitcherMatch, is_selected: bool) {
    let theme = canvas.theme;
    let (pointer, style) = if is_selected { ("›", theme.selected) } else { (" ", Style::new()) };
    canvas.text(row.x, row.y, 1, pointer, theme.accent);

    let mut label_width = row.width.saturating_sub(2);
    if found.unread > 0 || found.mentions > 0 {
        let badge = [unread_badge(found.unread, found.mentions, theme)];
        let badge_width = row_width(&badge);
        label_width = label_width.saturating_sub(badge_width + 1);
        canvas.put(row.x + 3 + label_width, row.y, badge_width, &badge);
    }
    canvas.text(row.x + 2, row.y, label_width, &found.label, style);
}
