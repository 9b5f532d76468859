//! The conversation list (rooms, then direct conversations, with unread counts) and the quick
//! switcher.
//!
//! Only visible rows are built. A list that is longer than the screen is paged, so that it stays
//! still while the user clicks or moves within a page.

use chatty_view::{ConversationId, ConversationSummary};
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;

use super::draw::sheet::Sheet;
use super::own::{Hit, Jump};
use super::theme::Theme;
use super::wrap::{Piece, Row, columns, row_columns};

/// How many conversations have a shortcut: Alt-1 to Alt-9.
const KEYS: usize = 9;
/// Shown after the name of a private room.
pub const CLOSED: &str = "◇";
/// The maximum number of matches shown in the switcher.
const FOUND_MAX: u16 = 10;

/// Draws the list from a given row, or the page with the active conversation. For a long list, the
/// first row of the area shows the visible range.
pub fn draw(sheet: &mut Sheet<'_>, area: Rect, list: &[ConversationSummary], from: Option<usize>) {
    let rows = Rows::of(list);
    let page = usize::from(area.height.saturating_sub(1)).max(1);
    let front = list.iter().position(|entry| entry.is_active).map_or(0, |at| rows.row_of(at));
    let start = from.unwrap_or(front / page * page).min(rows.count.saturating_sub(page));
    (sheet.drawn.list, sheet.drawn.list_from) = (area, start);
    let end = rows.count.min(start + page);
    if rows.count > page {
        let seen =
            format!("{} to {} of {}", rows.entry_at(start) + 1, rows.entry_at(end), list.len());
        let is_out = |at: usize| !(start..end).contains(&rows.row_of(at));
        let out = list.iter().enumerate().filter(|(at, _)| is_out(*at));
        let calls: u32 = out.map(|(_, entry)| u32::from(entry.mentions)).sum();
        let calls = if calls > 0 { format!("@{calls}") } else { String::new() };
        let room = area.width.saturating_sub(2);
        let taken = columns(&calls) + u16::from(!calls.is_empty());
        sheet.text(area.x + 1, area.y, room.saturating_sub(taken), &seen, sheet.theme.soft);
        sheet.text_right(area.x + 1, area.y, room, &calls, sheet.theme.call);
    }
    for (row, y) in (start..end).zip(area.y + 1..area.bottom()) {
        if rows.blank == Some(row) {
            continue;
        }
        let at = rows.entry_at(row);
        if let Some(entry) = list.get(at) {
            draw_entry(sheet, Rect::new(area.x, y, area.width, 1), at, entry);
        }
    }
}

/// Maps entries to rows, allowing for the blank row between rooms and direct conversations.
struct Rows {
    count: usize,
    blank: Option<usize>,
}

impl Rows {
    fn of(list: &[ConversationSummary]) -> Self {
        let rooms = list.partition_point(|entry| matches!(entry.id, ConversationId::Room(_)));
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

fn draw_entry(sheet: &mut Sheet<'_>, row: Rect, at: usize, entry: &ConversationSummary) {
    let theme = sheet.theme;
    let has_news = entry.unread > 0 || entry.mentions > 0;
    let style = if entry.is_active {
        theme.front
    } else if has_news {
        theme.news
    } else {
        theme.soft
    };
    sheet.drawn.hits.push((row, Hit::Conversation(entry.id)));
    if at < KEYS {
        sheet.text(row.x + 1, row.y, 1, &(at + 1).to_string(), theme.soft);
    }
    let mut news: Row<'_> = Vec::new();
    if entry.has_draft && !entry.is_active {
        news.push(Piece::new("…", theme.soft));
    }
    if has_news {
        let gap = if news.is_empty() { "" } else { " " };
        news.push(Piece::new(gap, theme.soft));
        news.push(news_of(entry.unread, entry.mentions, theme));
    }
    // One column is free on the right. Three are used on the left: space, shortcut, space.
    let room = row.width.saturating_sub(4);
    let taken = row_columns(&news);
    sheet.put(row.x + 3 + room.saturating_sub(taken), row.y, taken, &news);
    let gap = u16::from(taken > 0);
    let sign = if entry.is_private { columns(CLOSED) + 1 } else { 0 };
    let room = room.saturating_sub(taken + gap + sign);
    let named = sheet.text(row.x + 3, row.y, room, &entry.name, style);
    if entry.is_private {
        sheet.text(row.x + 4 + named, row.y, columns(CLOSED), CLOSED, theme.soft);
    }
}

/// The number of mentions, or else of unread messages.
fn news_of(unread: u8, calls: u8, theme: &Theme) -> Piece<'static> {
    match calls {
        0 => Piece::new(count(unread), theme.soft),
        calls => Piece::new(format!("@{}", count(calls)), theme.call),
    }
}

/// 100 stands for 100 or more.
fn count(lines: u8) -> String {
    if lines < 100 { lines.to_string() } else { "99+".to_owned() }
}

/// Draws the quick switcher over the timeline.
pub fn draw_jump(sheet: &mut Sheet<'_>, area: Rect, jump: &Jump) {
    let theme = sheet.theme;
    let most = area.height.saturating_sub(2).min(FOUND_MAX);
    let shown = u16::try_from(jump.found.len()).unwrap_or(u16::MAX).min(most);
    sheet.clear(Rect { height: area.height.min(shown + 2), ..area });

    let room = area.width.saturating_sub(2);
    sheet.text(area.x, area.y, 1, "▏", theme.accent);
    let (text, style) = match jump.typed.as_str() {
        "" => ("Jump to a room or person", theme.soft),
        typed => (typed, Style::new()),
    };
    sheet.text(area.x + 1, area.y, room, text, style);
    let cursor = area.x + 1 + columns(&jump.typed).min(room);
    sheet.drawn.cursor = Some(Position::new(cursor, area.y));

    let page = usize::from(shown).max(1);
    let start = jump.at / page * page;
    let found = jump.found.iter().enumerate().skip(start).take(page);
    for ((at, found), y) in found.zip(area.y + 1..area.bottom()) {
        let (sign, style) = if at == jump.at { ("›", theme.front) } else { (" ", Style::new()) };
        sheet.drawn.hits.push((Rect::new(area.x, y, area.width, 1), Hit::Found(at)));
        sheet.text(area.x, y, 1, sign, theme.accent);
        let mut left = room;
        if found.unread > 0 || found.calls > 0 {
            let news = [news_of(found.unread, found.calls, theme)];
            let taken = row_columns(&news);
            left = room.saturating_sub(taken + 1);
            sheet.put(area.x + 3 + left, y, taken, &news);
        }
        sheet.text(area.x + 2, y, left, &found.label, style);
    }
    let below = "─".repeat(area.width.into());
    if area.height > shown + 1 {
        sheet.text(area.x, area.y + shown + 1, area.width, &below, theme.soft);
    }
}
