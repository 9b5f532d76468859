//! A room's member list: who is online, who is away and for how long, and who is a moderator.

use chatty_view::{Member, MemberList, Presence, Role};
use ratatui::layout::Rect;

use crate::terminal::draw::canvas::Canvas;
use crate::terminal::state::{ClickTarget, format_duration};
use crate::terminal::wrap::text_width;

/// The shortest duration shown. Seconds would flicker.
const MINUTE_MS: u64 = 60_000;

/// Draws as many members as fit, and the number of the rest.
pub fn draw(canvas: &mut Canvas<'_>, area: Rect, members: &MemberList, me: &str, clock_ms: u64) {
    let soft = canvas.theme.dim;
    let mut y = area.y;
    let mut above = None;
    for (at, person) in members.people.iter().enumerate() {
        let part = if person.presence == Presence::Online { "online" } else { "away" };
        let heading = match above {
            Some(above) if above == part => 0,
            Some(_) => 2,
            None => 1,
        };
        let others = members.total.saturating_sub(u32::try_from(at).unwrap_or(u32::MAX));
        let more = u16::from(others > 1);
        if y + heading + 1 + more > area.bottom() {
            canvas.text(area.x, y, area.width, &format!("and {others} more"), soft);
            return;
        }

        y += heading;
        if heading > 0 {
            canvas.text(area.x, y - 1, area.width, part, soft);
            above = Some(part);
        }
        draw_member(canvas, Rect { y, height: 1, ..area }, person, me, clock_ms);
        y += 1;
    }

    let listed = u32::try_from(members.people.len()).unwrap_or(u32::MAX);
    if members.total > listed && y < area.bottom() {
        canvas.text(area.x, y, area.width, &format!("and {} more", members.total - listed), soft);
    }
}

fn draw_member(canvas: &mut Canvas<'_>, row: Rect, person: &Member, me: &str, clock_ms: u64) {
    let theme = canvas.theme;
    let (style, note) = match person.presence {
        Presence::Online if person.nick == me => (theme.name(&person.nick), "you".to_owned()),
        Presence::Online if person.role != Role::Member => {
            (theme.name(&person.nick), "op".to_owned())
        }
        Presence::Online => (theme.name(&person.nick), String::new()),
        Presence::Away { since_ms, .. } | Presence::Offline { since_ms }
            if since_ms > 0 && clock_ms > 0 =>
        {
            (theme.dim, format_duration(clock_ms.saturating_sub(since_ms).max(MINUTE_MS)))
        }
        _ => (theme.dim, String::new()),
    };
    let note = person.tag.or(person.is_external.then_some("external")).map_or(note, str::to_owned);
    canvas.drawn.hits.push((row, ClickTarget::Person(person.account)));

    let taken = if note.is_empty() { 0 } else { text_width(&note) + 1 };
    canvas.text(row.x, row.y, row.width.saturating_sub(taken), &person.nick, style);
    canvas.text_right(row.x, row.y, row.width, &note, theme.dim);
}
