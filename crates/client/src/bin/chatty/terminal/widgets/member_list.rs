//! Draws the right sidebar, which lists the members of the active room.
//!
//! The members arrive sorted, with those who are online first. They are shown in two sections,
//! "online" and "away", and the second includes those who are offline. A name can have a note on
//! its right, such as `mod` for a moderator, or how long the member has been away.

use chatty_view::{Member, MemberList, Presence, Role};
use ratatui::layout::Rect;

use crate::terminal::draw::canvas::Canvas;
use crate::terminal::state::{ClickTarget, format_duration};
use crate::terminal::wrap::text_width;

/// The shortest absence shown. A count of seconds would change all the time.
const ABSENCE_MIN_MS: u64 = 60_000;

/// Draws as many members as fit, and then how many more there are. `clock_ms` is the servers' time
/// in Unix milliseconds, or 0 if that is not known yet.
pub fn draw(
    canvas: &mut Canvas<'_>,
    area: Rect,
    members: &MemberList,
    my_nick: &str,
    clock_ms: u64,
) {
    let dim = canvas.theme.dim;
    let mut y = area.y;
    let mut current_section = None;
    for (index, member) in members.people.iter().enumerate() {
        let section = if member.presence == Presence::Online { "online" } else { "away" };
        // A section starts with its heading. The second section has a blank row before that.
        let heading_rows = match current_section {
            Some(current) if current == section => 0,
            Some(_) => 2,
            None => 1,
        };

        // Unless this is the last member, a row must remain for "and N more".
        let undrawn = members.total.saturating_sub(u32::try_from(index).unwrap_or(u32::MAX));
        let reserved_rows = u16::from(undrawn > 1);
        let needed_rows = heading_rows + 1 + reserved_rows;
        if y + needed_rows > area.bottom() {
            canvas.text(area.x, y, area.width, &format!("and {undrawn} more"), dim);
            return;
        }

        if heading_rows > 0 {
            y += heading_rows;
            canvas.text(area.x, y - 1, area.width, section, dim);
            current_section = Some(section);
        }
        draw_member(canvas, Rect { y, height: 1, ..area }, member, my_nick, clock_ms);
        y += 1;
    }

    // In a large room, `people` has only the first members.
    let listed = u32::try_from(members.people.len()).unwrap_or(u32::MAX);
    if members.total > listed && y < area.bottom() {
        canvas.text(area.x, y, area.width, &format!("and {} more", members.total - listed), dim);
    }
}

/// Draws a member's nickname and note. A click opens the direct conversation with them.
fn draw_member(canvas: &mut Canvas<'_>, row: Rect, member: &Member, my_nick: &str, clock_ms: u64) {
    let theme = canvas.theme;
    let is_online = member.presence == Presence::Online;
    let style = if is_online { theme.name(&member.nick) } else { theme.dim };
    let note = member_note(member, my_nick, clock_ms);
    canvas.drawn.hits.push((row, ClickTarget::Person(member.account)));

    // The nickname is truncated to leave space for the note and a gap.
    let reserved = if note.is_empty() { 0 } else { text_width(&note) + 1 };
    canvas.text(row.x, row.y, row.width.saturating_sub(reserved), &member.nick, style);
    canvas.text_right(row.x, row.y, row.width, &note, theme.dim);
}

/// The note on the right of a member's nickname, which may be empty.
fn member_note(member: &Member, my_nick: &str, clock_ms: u64) -> String {
    // A tag, such as `bot`, marks a member who is not an ordinary user.
    if let Some(tag) = member.tag {
        return tag.to_owned();
    }
    if member.is_external {
        return "external".to_owned();
    }

    match member.presence {
        Presence::Online if member.nick == my_nick => "you".to_owned(),
        Presence::Online if member.role != Role::Member => "mod".to_owned(),
        // A time of 0 is unknown.
        Presence::Away { since_ms, .. } | Presence::Offline { since_ms }
            if since_ms > 0 && clock_ms > 0 =>
        {
            let absence_ms = clock_ms.saturating_sub(since_ms);
            format_duration(absence_ms.max(ABSENCE_MIN_MS))
        }
        _ => String::new(),
    }
}
