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
    let mut indicators = server_indicators(&screen.servers, theme);
    if let Some(current) = screen.servers.iter().find(|server| server.is_current) {
        indicators.insert(0, StyledSpan::new(format!("{} ", current.name), theme.dim));
    }

    let taken = row_width(&indicators);
    let gap = 2;
    let mut x = row.x;
    if taken + gap + text_width(&screen.me) <= row.width {
        x += canvas.text(x, row.y, row.width, &screen.me, theme.unread) + gap;
    }
    canvas.put(x, row.y, row.right().saturating_sub(x), &indicators);
}

/// An indicator for each server, with the current one first, next to its name. Too many to fit are
/// shown as a count.
fn server_indicators(servers: &[ServerStatus], theme: &Theme) -> Row<'static> {
    const INDICATORS_MAX: usize = 7;
    if servers.len() > INDICATORS_MAX {
        let up = servers.iter().filter(|server| server.is_up).count();
        return vec![StyledSpan::new(format!("● {up} of {}", servers.len()), theme.accent)];
    }

    let (current, others): (Vec<_>, Vec<_>) = servers.iter().partition(|server| server.is_current);
    let mut row = Vec::new();
    for server in current.into_iter().chain(others) {
        if !row.is_empty() {
            row.push(StyledSpan::new(" ", Style::new()));
        }
        row.push(server_indicator(server, theme));
    }
    row
}

fn server_indicator(server: &ServerStatus, theme: &Theme) -> StyledSpan<'static> {
    if server.is_current {
        StyledSpan::new("◉", theme.accent)
    } else if server.is_up {
        StyledSpan::new("●", theme.accent)
    } else {
        StyledSpan::new("○", theme.alert)
    }
}

/// Whether the conversation list is on the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListVisibility {
    /// It is shown.
    Visible,
    /// It doesn't fit, so the header shows Activity, the mentions elsewhere and the cluster's
    /// status.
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
    let notes = status_notes(screen, active, list, canvas.theme);
    let end = draw_notes(canvas, row, &notes, active);
    draw_title(canvas, Rect { width: end.saturating_sub(row.x), ..row }, active);
}

/// The notes for the right of the header, from left to right.
fn status_notes(
    screen: &Snapshot,
    active: &ActiveConversation,
    list: ListVisibility,
    theme: &Theme,
) -> Vec<Row<'static>> {
    let mut notes: Vec<Row<'static>> = Vec::new();
    if active.is_private && list == ListVisibility::Visible {
        notes.push(vec![StyledSpan::new("private", theme.dim)]);
    }
    if let Some(app) = &screen.apps.draft_recipient {
        notes.insert(0, vec![StyledSpan::new(format!("sends to the app {app}"), theme.accent)]);
    }

    if let Some(call) = screen.calls.calls.iter().find(|call| call.conversation == active.id) {
        let text = format!("{} in a call", call.members.len());
        notes.push(vec![StyledSpan::new(text, theme.accent)]);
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
        let mentions: u32 = others.map(|entry| u32::from(entry.mentions)).sum();
        if mentions > 0 {
            notes.push(vec![StyledSpan::new(format!("@{mentions}"), theme.alert)]);
        }
        notes.push(server_indicators(&screen.servers, theme));
    }
    notes
}

/// Draws as many notes as fit, from right to left. Returns the column at which the title must end.
fn draw_notes(
    canvas: &mut Canvas<'_>,
    row: Rect,
    notes: &[Row<'_>],
    active: &ActiveConversation,
) -> u16 {
    const GAP: u16 = 2;
    // The name takes priority over the notes, and so does the thread's label.
    let label_width = if active.thread.is_some() { text_width("  Thread ×") } else { 0 };
    let reserved = text_width(&active.name).min(row.width / 2) + label_width;

    let mut end = row.right();
    for note in notes.iter().rev() {
        let width = row_width(note);
        if end.saturating_sub(row.x) < width + GAP + reserved {
            break;
        }

        end -= width;
        canvas.put(end, row.y, width, note);
        end -= GAP;
    }
    end
}

/// Draws the conversation's name, followed by the open thread's label, the other user's summary or
/// the topic.
fn draw_title(canvas: &mut Canvas<'_>, row: Rect, active: &ActiveConversation) {
    let theme = canvas.theme;
    let room = row.width;
    let name_style = theme.unread.patch(theme.accent);
    let mut taken = canvas.text(row.x, row.y, room, &active.name, name_style) + 1;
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
/// fail. It also tells the user why the session has ended, or that their server is cut off from the
/// majority.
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
            status.extend(errors.iter().map(|error| StyledSpan::new(error.clone(), theme.dim)));
            status
        }
        ConnectionState::Closed(reason) if !reason.is_empty() => {
            vec![StyledSpan::new(format!("Session ended: {reason}"), theme.alert)]
        }
        ConnectionState::Connected if screen.is_cut_off => {
            vec![StyledSpan::new(CUT_OFF_NOTICE, theme.alert)]
        }
        _ => Vec::new(),
    };
    status.iter().flat_map(|piece| wrap(std::slice::from_ref(piece), width)).collect()
}
