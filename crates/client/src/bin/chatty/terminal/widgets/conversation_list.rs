//! The conversation list (Activity, rooms, then direct conversations, with unread counts) and the
//! quick switcher.
//!
//! Only visible rows are built. A list that is longer than the screen is paged, so that it stays
//! still while the user clicks or moves within a page.

use chatty_view::{ConversationId, ConversationSummary};
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;

use crate::terminal::draw::canvas::Canvas;
use crate::terminal::state::{ClickTarget, SwitcherView};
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
    let list = &list[..list.partition_point(|entry| !entry.is_dormant)];
    let rows = Rows::of(list);
    let page = usize::from(area.height.saturating_sub(1)).max(1);
    let active_row = list.iter().position(|entry| entry.is_active).map_or(0, |at| rows.row_of(at));
    let start = from.unwrap_or(active_row / page * page).min(rows.count.saturating_sub(page));
    canvas.drawn.list = area;
    canvas.drawn.list_from = start;

    let end = rows.count.min(start + page);
    if rows.count > page {
        let seen =
            format!("{} to {} of {}", rows.entry_at(start) + 1, rows.entry_at(end), list.len());
        let is_out = |at: usize| !(start..end).contains(&rows.row_of(at));
        let out = list.iter().enumerate().filter(|(at, _)| is_out(*at));
        let calls: u32 = out.map(|(_, entry)| u32::from(entry.mentions)).sum();
        let calls = if calls > 0 { format!("@{calls}") } else { String::new() };
        let room = area.width.saturating_sub(2);
        let taken = text_width(&calls) + u16::from(!calls.is_empty());
        canvas.text(area.x + 1, area.y, room.saturating_sub(taken), &seen, canvas.theme.dim);
        canvas.text_right(area.x + 1, area.y, room, &calls, canvas.theme.alert);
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
    count: usize,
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

fn draw_entry(canvas: &mut Canvas<'_>, row: Rect, at: usize, entry: &ConversationSummary) {
    let theme = canvas.theme;
    let has_news = entry.unread > 0 || entry.mentions > 0;
    let style = if entry.is_active {
        theme.selected
    } else if has_news {
        theme.unread
    } else {
        theme.dim
    };
    canvas.drawn.hits.push((row, ClickTarget::Conversation(entry.id)));
    if at < SHORTCUTS {
        canvas.text(row.x + 1, row.y, 1, &(at + 1).to_string(), theme.dim);
    }

    let mut news: Row<'_> = Vec::new();
    if entry.has_draft && !entry.is_active {
        news.push(StyledSpan::new("…", theme.dim));
    }

    if has_news {
        let gap = if news.is_empty() { "" } else { " " };
        news.push(StyledSpan::new(gap, theme.dim));
        news.push(unread_badge(entry.unread, entry.mentions, theme));
    }

    // One column is free on the right. Three are used on the left: space, shortcut, space.
    let room = row.width.saturating_sub(4);
    let taken = row_width(&news);
    canvas.put(row.x + 3 + room.saturating_sub(taken), row.y, taken, &news);
    let gap = u16::from(taken > 0);
    let sign = if entry.is_private { text_width(PRIVATE_MARK) + 1 } else { 0 };
    let room = room.saturating_sub(taken + gap + sign);
    let named = canvas.text(row.x + 3, row.y, room, &entry.name, style);
    if entry.is_private {
        canvas.text(row.x + 4 + named, row.y, text_width(PRIVATE_MARK), PRIVATE_MARK, theme.dim);
    }
}

/// The number of mentions, or else of unread messages.
fn unread_badge(unread: u8, calls: u8, theme: &Theme) -> StyledSpan<'static> {
    match calls {
        0 => StyledSpan::new(count(unread), theme.dim),
        calls => StyledSpan::new(format!("@{}", count(calls)), theme.alert),
    }
}

/// An unread count, in which 100 stands for 100 or more.
pub fn count(unread: impl Into<u32>) -> String {
    let unread = unread.into();
    if unread < 100 { unread.to_string() } else { "99+".to_owned() }
}

/// Draws the quick switcher or the emoji picker over the timeline.
pub fn draw_switcher(canvas: &mut Canvas<'_>, area: Rect, switcher: &SwitcherView) {
    let theme = canvas.theme;
    let most = area.height.saturating_sub(2).min(MATCHES_MAX);
    let shown = u16::try_from(switcher.matches.len()).unwrap_or(u16::MAX).min(most);
    canvas.clear(Rect { height: area.height.min(shown + 2), ..area });

    let room = area.width.saturating_sub(2);
    canvas.text(area.x, area.y, 1, "▏", theme.accent);
    let (text, style) = match switcher.typed.as_str() {
        "" => (switcher.placeholder, theme.dim),
        typed => (typed, Style::new()),
    };
    canvas.text(area.x + 1, area.y, room, text, style);
    let cursor = area.x + 1 + text_width(&switcher.typed).min(room);
    canvas.drawn.cursor = Some(Position::new(cursor, area.y));

    let page = usize::from(shown).max(1);
    let start = switcher.at / page * page;
    let found = switcher.matches.iter().enumerate().skip(start).take(page);
    for ((at, found), y) in found.zip(area.y + 1..area.bottom()) {
        let (sign, style) =
            if at == switcher.at { ("›", theme.selected) } else { (" ", Style::new()) };
        canvas
            .drawn
            .hits
            .push((Rect::new(area.x, y, area.width, 1), ClickTarget::SwitcherMatch(at)));
        canvas.text(area.x, y, 1, sign, theme.accent);

        let mut left = room;
        if found.unread > 0 || found.mentions > 0 {
            let news = [unread_badge(found.unread, found.mentions, theme)];
            let taken = row_width(&news);
            left = room.saturating_sub(taken + 1);
            canvas.put(area.x + 3 + left, y, taken, &news);
        }
        canvas.text(area.x + 2, y, left, &found.label, style);
    }
    let below = "─".repeat(area.width.into());
    if area.height > shown + 1 {
        canvas.text(area.x, area.y + shown + 1, area.width, &below, theme.dim);
    }
}
