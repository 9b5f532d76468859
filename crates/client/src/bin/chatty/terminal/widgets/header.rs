//! The top rows: the active conversation, its topic, and the cluster's status. Each server has an
//! indicator: filled if it is up, ringed if it is the current one, hollow if it is down.

use chatty_protocol::features::majority::CUT_OFF_NOTICE;
use chatty_view::{Action, ActiveConversation, ConnectionState, ServerStatus, Snapshot};
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::conversation_list::{self, PRIVATE_MARK};
use crate::output::printer::count;
use crate::terminal::draw::canvas::Canvas;
use crate::terminal::state::{ClickTarget, format_duration};
use crate::terminal::theme::Theme;
use crate::terminal::wrap::{Row, StyledSpan, row_width, rule, text_width, wrap};

/// How long to be disconnected before telling the user. A failover usually takes less.
const OUTAGE_NOTICE_MS: u64 = 2000;

/// Draws the user's name, the current server and the cluster's status, as far as they fit.
pub fn draw_cluster(canvas: &mut Canvas<'_>, row: Rect, screen: &Snapshot) {
    let theme = canvas.theme;
    let mut signs = server_indicators(&screen.servers, theme);
    if let Some(mine) = screen.servers.iter().find(|server| server.is_current) {
        signs.insert(0, StyledSpan::new(format!("{} ", mine.name), theme.dim));
    }

    let taken = row_width(&signs);
    let gap = 2;
    let mut x = row.x;
    if taken + gap + text_width(&screen.me) <= row.width {
        x += canvas.text(x, row.y, row.width, &screen.me, theme.unread) + gap;
    }
    canvas.put(x, row.y, row.right().saturating_sub(x), &signs);
}

/// An indicator for each server, with the current one first, next to its name. Too many to fit are
/// shown as a count.
fn server_indicators(servers: &[ServerStatus], theme: &Theme) -> Row<'static> {
    const SIGNS_MAX: usize = 7;
    if servers.len() > SIGNS_MAX {
        let up = servers.iter().filter(|server| server.is_up).count();
        return vec![StyledSpan::new(format!("● {up} of {}", servers.len()), theme.accent)];
    }

    let (mine, others): (Vec<_>, Vec<_>) = servers.iter().partition(|server| server.is_current);
    let sign = |server: &ServerStatus| match server {
        ServerStatus { is_current: true, .. } => ("◉", theme.accent),
        ServerStatus { is_up: true, .. } => ("●", theme.accent),
        _ => ("○", theme.alert),
    };

    let mut row = Vec::new();
    for server in mine.into_iter().chain(others) {
        if !row.is_empty() {
            row.push(StyledSpan::new(" ", Style::new()));
        }
        let (sign, style) = sign(server);
        row.push(StyledSpan::new(sign, style));
    }
    row
}

/// Whether the conversation list is on the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListVisibility {
    /// It is shown.
    Visible,
    /// It doesn't fit, so the header shows Activity, the mentions elsewhere and the cluster's status.
    Hidden,
}

/// Draws the active conversation's name and topic, with status notes on the right.
pub fn draw_conversation(
    canvas: &mut Canvas<'_>,
    row: Rect,
    screen: &Snapshot,
    active: &ActiveConversation,
    list: ListVisibility,
) {
    let theme = canvas.theme;
    let mut notes: Vec<Row<'_>> = Vec::new();
    if active.is_private && list == ListVisibility::Visible {
        notes.push(vec![StyledSpan::new("private", theme.dim)]);
    }
    if let Some(app) = &screen.apps.draft_recipient {
        notes.insert(0, vec![StyledSpan::new(format!("sends to the app {app}"), theme.accent)]);
    }

    if let Some(call) = screen.calls.calls.iter().find(|call| call.conversation == active.id) {
        notes
            .push(vec![StyledSpan::new(format!("{} in a call", call.members.len()), theme.accent)]);
    }

    if active.pins > 0 {
        let pins = count(active.pins.into(), "pin", "pins");
        notes.push(vec![StyledSpan::new(pins, theme.accent)]);
    }

    if list == ListVisibility::Hidden {
        if let Some(activity) = screen.activity.as_ref().filter(|activity| activity.unread > 0) {
            let text = format!("Activity {}", conversation_list::count(activity.unread));
            notes.push(vec![StyledSpan::new(text, theme.alert).clickable(ClickTarget::Activity)]);
        }

        let others = screen.conversations.iter().filter(|entry| !entry.is_active);
        let calls: u32 = others.map(|entry| u32::from(entry.mentions)).sum();
        if calls > 0 {
            notes.push(vec![StyledSpan::new(format!("@{calls}"), theme.alert)]);
        }
        notes.push(server_indicators(&screen.servers, theme));
    }

    let mut end = row.right();
    for note in notes.iter().rev() {
        let taken = row_width(note);
        // The name takes priority over the notes, and so does the thread's label.
        let label = if active.thread.is_some() { text_width("  Thread ×") } else { 0 };
        let needed = text_width(&active.name).min(row.width / 2) + label;
        if end.saturating_sub(row.x) < taken + 2 + needed {
            break;
        }

        end -= taken;
        canvas.put(end, row.y, taken, note);
        end -= 2;
    }

    let room = end.saturating_sub(row.x);
    let name = theme.unread.patch(theme.accent);
    let mut taken = canvas.text(row.x, row.y, room, &active.name, name) + 1;
    if active.is_private {
        let left = room.saturating_sub(taken);
        taken += canvas.text(row.x + taken, row.y, left, PRIVATE_MARK, theme.dim) + 1;
    }

    taken += 1;
    let x = row.x + taken;
    let room = room.saturating_sub(taken);
    if active.thread.is_some() {
        let close =
            StyledSpan::new(" ×", theme.dim).clickable(ClickTarget::Act(Action::CloseThread));
        canvas.put(x, row.y, room, &[StyledSpan::new("Thread", theme.unread), close]);
    } else if let Some(peer) = &active.peer {
        canvas.text(x, row.y, room, &peer.summary(), theme.dim);
    } else {
        canvas.text(x, row.y, room, &active.topic, theme.dim);
    }
}

/// Draws the clickable indicator that there are unread messages above.
pub fn draw_unread_above(canvas: &mut Canvas<'_>, row: Rect) {
    let line = rule("unread messages above, Alt-U to jump", row.width);
    canvas.text(row.x, row.y, row.width, &line, canvas.theme.alert);
    canvas.drawn.hits.push((row, ClickTarget::FirstUnread));
}

/// The notice shown while no server answers: for how long, which servers are tried, and why they
/// fail.
pub fn connection_notice(screen: &Snapshot, theme: &Theme, width: u16) -> Vec<Row<'static>> {
    let status = match &screen.connection {
        ConnectionState::Connecting { elapsed_ms, errors } if *elapsed_ms >= OUTAGE_NOTICE_MS => {
            let since = format!(
                "No server has answered for {}. Messages are queued.",
                format_duration(*elapsed_ms)
            );
            let mut status = vec![StyledSpan::new(since, theme.unread)];
            if errors.is_empty() && !screen.servers.is_empty() {
                let names: Vec<_> =
                    screen.servers.iter().map(|server| server.name.as_str()).collect();
                status.push(StyledSpan::new(format!("Trying {}", names.join(", ")), theme.dim));
            }
            status.extend(errors.iter().map(|errors| StyledSpan::new(errors.clone(), theme.dim)));
            status
        }
        ConnectionState::Closed(errors) if !errors.is_empty() => {
            vec![StyledSpan::new(format!("Session ended: {errors}"), theme.alert)]
        }
        ConnectionState::Connected if screen.is_cut_off => {
            vec![StyledSpan::new(CUT_OFF_NOTICE, theme.alert)]
        }
        _ => Vec::new(),
    };
    status.iter().flat_map(|piece| wrap(std::slice::from_ref(piece), width)).collect()
}
