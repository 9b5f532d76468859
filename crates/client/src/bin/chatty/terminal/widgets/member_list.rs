//! A room's member list: who is online, who is away and for how long, and who is a moderator.

use chatty_view::{Member, MemberList, Presence, Role};
use ratatui::layout::Rect;

use crate::terminal::draw::canvas::Canvas;
use crate::terminal::state::{ClickTarget, format_duration};
use crate::terminal::wrap::text_width;

/// The shortest duration shown. Seconds would flicker.
const MINUTE_MS: u64 = 60_000;

/// Draws as many members as fit, and the number of the rest.
pub fn draw(sheet: &mut Canvas<'_>, area: Rect, crowd: &MemberList, me: &str, clock_ms: u64) {
    let soft = sheet.theme.dim;
    let (mut y, mut above) = (area.y, None);
    for (at, person) in crowd.people.iter().enumerate() {
        let part = if person.presence == Presence::Online { "online" } else { "away" };
        let heading = match above {
            Some(above) if above == part => 0,
            Some(_) => 2,
            None => 1,
        };
        let others = crowd.total.saturating_sub(u32::try_from(at).unwrap_or(u32::MAX));
        let more = u16::from(others > 1);
        if y + heading + 1 + more > area.bottom() {
            sheet.text(area.x, y, area.width, &format!("and {others} more"), soft);
            return;
        }
        y += heading;
        if heading > 0 {
            sheet.text(area.x, y - 1, area.width, part, soft);
            above = Some(part);
        }
        draw_member(sheet, Rect { y, height: 1, ..area }, person, me, clock_ms);
        y += 1;
    }
    let told = u32::try_from(crowd.people.len()).unwrap_or(u32::MAX);
    if crowd.total > told && y < area.bottom() {
        sheet.text(area.x, y, area.width, &format!("and {} more", crowd.total - told), soft);
    }
}

fn draw_member(sheet: &mut Canvas<'_>, row: Rect, person: &Member, me: &str, clock_ms: u64) {
    let theme = sheet.theme;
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
    sheet.drawn.hits.push((row, ClickTarget::Person(person.account)));
    let taken = if note.is_empty() { 0 } else { text_width(&note) + 1 };
    sheet.text(row.x, row.y, row.width.saturating_sub(taken), &person.nick, style);
    sheet.text_right(row.x, row.y, row.width, &note, theme.dim);
}
