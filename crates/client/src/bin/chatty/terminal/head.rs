//! The top rows: the active conversation, its topic, and the cluster's status. Each server has an
//! indicator: filled if it is up, ringed if it is the current one, hollow if it is down.

use chatty_view::{ActiveConversation, ConnectionState, ServerStatus, Snapshot};
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::draw::sheet::Sheet;
use super::list::CLOSED;
use super::own::{Hit, lasting};
use super::theme::Theme;
use super::wrap::{Piece, Row, columns, row_columns, rule, wrap};
use crate::out::count;

/// How long to be disconnected before telling the user. A failover usually takes less.
const PATIENCE_MS: u64 = 2000;

/// Draws the user's name, the current server and the cluster's status, as far as they fit.
pub fn draw_cluster(sheet: &mut Sheet<'_>, row: Rect, screen: &Snapshot) {
    let theme = sheet.theme;
    let mut signs = signs(&screen.servers, theme);
    if let Some(mine) = screen.servers.iter().find(|server| server.is_current) {
        signs.insert(0, Piece::new(format!("{} ", mine.name), theme.soft));
    }
    let taken = row_columns(&signs);
    let gap = 2;
    let mut x = row.x;
    if taken + gap + columns(&screen.me) <= row.width {
        x += sheet.text(x, row.y, row.width, &screen.me, theme.news) + gap;
    }
    sheet.put(x, row.y, row.right().saturating_sub(x), &signs);
}

/// An indicator for each server, with the current one first, next to its name. Too many to fit are
/// shown as a count.
fn signs(servers: &[ServerStatus], theme: &Theme) -> Row<'static> {
    const SIGNS_MAX: usize = 7;
    if servers.len() > SIGNS_MAX {
        let up = servers.iter().filter(|server| server.is_up).count();
        return vec![Piece::new(format!("● {up} of {}", servers.len()), theme.accent)];
    }
    let (mine, others): (Vec<_>, Vec<_>) = servers.iter().partition(|server| server.is_current);
    let sign = |server: &ServerStatus| match server {
        ServerStatus { is_current: true, .. } => ("◉", theme.accent),
        ServerStatus { is_up: true, .. } => ("●", theme.accent),
        _ => ("○", theme.call),
    };
    let mut row = Vec::new();
    for server in mine.into_iter().chain(others) {
        if !row.is_empty() {
            row.push(Piece::new(" ", Style::new()));
        }
        let (sign, style) = sign(server);
        row.push(Piece::new(sign, style));
    }
    row
}

/// Whether the conversation list is on the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum List {
    /// It is shown.
    Seen,
    /// It doesn't fit, so the header shows the mentions elsewhere and the cluster's status.
    Hidden,
}

/// Draws the active conversation's name and topic, with status notes on the right.
pub fn draw_front(
    sheet: &mut Sheet<'_>,
    row: Rect,
    screen: &Snapshot,
    front: &ActiveConversation,
    list: List,
) {
    let theme = sheet.theme;
    let mut notes: Vec<Row<'_>> = Vec::new();
    if front.is_private && list == List::Seen {
        notes.push(vec![Piece::new("private", theme.soft)]);
    }
    if front.pins > 0 {
        let pins = count(front.pins.into(), "pin", "pins");
        notes.push(vec![Piece::new(pins, theme.accent)]);
    }
    if list == List::Hidden {
        let others = screen.conversations.iter().filter(|entry| !entry.is_active);
        let calls: u32 = others.map(|entry| u32::from(entry.mentions)).sum();
        if calls > 0 {
            notes.push(vec![Piece::new(format!("@{calls}"), theme.call)]);
        }
        notes.push(signs(&screen.servers, theme));
    }
    let mut end = row.right();
    for note in notes.iter().rev() {
        let taken = row_columns(note);
        // The name takes priority over the notes.
        if end.saturating_sub(row.x) < taken + 2 + columns(&front.name).min(row.width / 2) {
            break;
        }
        end -= taken;
        sheet.put(end, row.y, taken, note);
        end -= 2;
    }
    let room = end.saturating_sub(row.x);
    let name = theme.news.patch(theme.accent);
    let mut taken = sheet.text(row.x, row.y, room, &front.name, name) + 1;
    if front.is_private {
        let left = room.saturating_sub(taken);
        taken += sheet.text(row.x + taken, row.y, left, CLOSED, theme.soft) + 1;
    }
    taken += 1;
    sheet.text(row.x + taken, row.y, room.saturating_sub(taken), &front.topic, theme.soft);
}

/// Draws the clickable indicator that there are unread messages above.
pub fn draw_new_above(sheet: &mut Sheet<'_>, row: Rect) {
    let line = rule("unread messages above, Alt-U to jump", row.width);
    sheet.text(row.x, row.y, row.width, &line, sheet.theme.call);
    sheet.drawn.hits.push((row, Hit::FirstNew));
}

/// The notice shown while no server answers: for how long, which servers are tried, and why they
/// fail.
pub fn trouble(screen: &Snapshot, theme: &Theme, width: u16) -> Vec<Row<'static>> {
    let told = match &screen.connection {
        ConnectionState::Connecting { elapsed_ms: for_ms, errors: why }
            if *for_ms >= PATIENCE_MS =>
        {
            let since =
                format!("No server has answered for {}. Messages are queued.", lasting(*for_ms));
            let mut told = vec![Piece::new(since, theme.news)];
            if why.is_empty() && !screen.servers.is_empty() {
                let names: Vec<_> =
                    screen.servers.iter().map(|server| server.name.as_str()).collect();
                told.push(Piece::new(format!("Trying {}", names.join(", ")), theme.soft));
            }
            told.extend(why.iter().map(|why| Piece::new(why.clone(), theme.soft)));
            told
        }
        ConnectionState::Closed(why) if !why.is_empty() => {
            vec![Piece::new(format!("Session ended: {why}"), theme.call)]
        }
        _ => Vec::new(),
    };
    told.iter().flat_map(|piece| wrap(std::slice::from_ref(piece), width)).collect()
}
