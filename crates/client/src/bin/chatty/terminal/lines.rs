//! The timeline. Names are right-aligned in a column, so that all messages share a left edge. In a
//! narrow window, names go above the messages. Consecutive messages by one user in the same minute
//! show the name and time once.
//!
//! Entries are laid out from the newest upwards until the rows run out, so a long history costs
//! nothing. The date is always shown above them, and the top row always names its author.

use std::borrow::Cow;

use chatty_view::text::url_of;
use chatty_view::{
    ActiveConversation, Author, DeliveryState, EntryKind, HistoryState, TextSpan, TimelineEntry,
};
use jiff::civil::Date;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};

use super::draw::sheet::Sheet;
use super::own::{Focus, Hit, New, Own, Place, Sides, Zone, day_name};
use super::theme::Theme;
use super::wrap::{Piece, Row, columns, cut, rule, wrap, wrap_code};

/// The width of the time, plus two spaces.
const TIME: u16 = 7;
/// The gap between names and messages.
const GAP: u16 = 2;
/// The indent of a message whose name is above it.
const INDENT: u16 = 2;
/// Below this width, names go above the messages.
const BESIDE_FROM: u16 = 40;
/// How long a message can be sending before that is shown. Without the delay, every message would
/// flicker.
const SENDING_MS: u64 = 500;
/// The same delay for a message that a majority of servers doesn't have yet.
const STORED_MS: u64 = 5000;

/// Draws a conversation's entries from the bottom row upwards.
pub fn draw(
    sheet: &mut Sheet<'_>,
    area: Rect,
    front: &ActiveConversation,
    clock_ms: u64,
    own: &Own<'_>,
) {
    // One row is reserved for the date.
    let fits = if area.height > 3 { area.height - 1 } else { area.height };
    sheet.drawn.fits = fits;
    let look = Look {
        theme: sheet.theme,
        zone: own.zone,
        clock_ms,
        width: area.width,
        names: match own.sides {
            Sides::Shown => Names::of(front, area.width),
            // In selection mode, a message's rows hold only its text.
            Sides::Away => Names::Above,
        },
    };

    let mut strips: Vec<(Place, Strip<'_>)> = Vec::new();
    let mut highest = None;
    let mut lift = usize::from(own.lift);
    'lines: for (at, line) in front.entries.iter().enumerate().rev() {
        let before = at.checked_sub(1).and_then(|at| front.entries.get(at));
        let all = look.strips(line, before);
        let hidden = std::mem::take(&mut lift).min(all.len().saturating_sub(1));
        for (below, strip) in all.into_iter().rev().enumerate().skip(hidden) {
            if strips.len() >= usize::from(fits) {
                break 'lines;
            }
            let lift = u16::try_from(below).unwrap_or(u16::MAX);
            strips.push((Place { line: line.id, lift }, strip));
            highest = Some(line);
        }
    }
    // The date is shown there anyway.
    strips.pop_if(|(_, strip)| strip.part == Part::Day);
    if let Some((_, strip)) = strips.last_mut()
        && let Some(line) = highest
        && strip.part == Part::More
    {
        strip.parts.extend(look.speaks(line));
    }

    let mut y = area.bottom();
    for (place, strip) in &strips {
        y -= 1;
        let whole = Rect::new(area.x, y, area.width, 1);
        sheet.drawn.hits.push((whole, Hit::Line(place.line)));
        for (column, row) in &strip.parts {
            sheet.put(area.x + column, y, area.width.saturating_sub(*column), row);
        }
        if own.focus == Focus::Line(place.line) {
            sheet.tint(whole, Style::new().add_modifier(Modifier::REVERSED));
        }
    }
    if y > area.y
        && let Some(above) = look.above(front, highest)
    {
        let free = area.width.saturating_sub(columns(&above)) / 2;
        sheet.text(area.x + free, y - 1, area.width - free, &above, sheet.theme.soft);
    }

    let whole = strips.iter().find(|(place, _)| place.lift == 0);
    sheet.drawn.lowest = whole.map(|(place, _)| place.line);
    sheet.drawn.highest = highest.map(|line| line.id);
    sheet.drawn.new = new_of(front, highest);
    sheet.drawn.rows = strips.iter().rev().map(|(place, _)| *place).collect();
}

/// Where the unread entries start, relative to the top entry on the screen.
fn new_of(front: &ActiveConversation, highest: Option<&TimelineEntry>) -> New {
    if front.has_unread_above {
        return New::Above;
    }
    let at = |line: &TimelineEntry| front.entries.iter().position(|other| other.id == line.id);
    let first = front.entries.iter().find(|line| line.is_first_unread);
    match (first, highest) {
        (Some(first), Some(highest)) if at(first) < at(highest) => New::Above,
        (Some(first), Some(_)) => New::Here(first.id),
        _ => New::Nowhere,
    }
}

/// Where names are placed.
#[derive(Clone, Copy)]
enum Names {
    /// In a column of this width.
    Beside(u16),
    Above,
}

impl Names {
    /// The column fits the longest name, rounded up to a multiple of four, so that the text rarely
    /// shifts during scrolling.
    fn of(front: &ActiveConversation, width: u16) -> Self {
        if width < BESIDE_FROM {
            return Self::Above;
        }
        let names = front.entries.iter().filter_map(|line| line.author.as_ref());
        let longest = names.map(|who| columns(&who.nick)).max().unwrap_or_default().min(width);
        let most = (width / 20 * 4).min(16);
        Self::Beside(longest.next_multiple_of(4).clamp(4, most))
    }
}

/// A row on the screen: spans with their start columns.
struct Strip<'a> {
    part: Part,
    parts: Vec<(u16, Row<'a>)>,
}

/// Which part of an entry a row shows.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Part {
    /// The date separator above it.
    Day,
    /// The first row, with its name and time, or a row that needs no name.
    First,
    /// A row without the author's name.
    More,
}

/// Everything that determines how an entry is laid out.
struct Look<'t> {
    theme: &'t Theme,
    zone: &'t Zone,
    clock_ms: u64,
    width: u16,
    names: Names,
}

impl Look<'_> {
    /// The rows of an entry, including any separators above it.
    fn strips<'l>(
        &self,
        line: &'l TimelineEntry,
        before: Option<&TimelineEntry>,
    ) -> Vec<Strip<'l>> {
        let mut strips = Vec::new();
        let days = (before.and_then(|before| self.day(before)), self.day(line));
        let mut before = before;
        if let (Some(last), Some(day)) = days
            && last != day
        {
            strips.push(self.day_strip(day));
            before = None;
        }
        if line.is_first_unread {
            strips.push(self.new_strip());
            before = None;
        }
        match line.kind {
            EntryKind::Event => strips.extend(self.happened(line)),
            _ => {
                strips.extend(self.said(line, before.filter(|before| is_one_speaker(before, line))))
            }
        }
        strips
    }

    /// The rows of a message, an emote or a local notice. `before` is the directly preceding
    /// message by the same author.
    fn said<'l>(&self, line: &'l TimelineEntry, before: Option<&TimelineEntry>) -> Vec<Strip<'l>> {
        let soft = self.theme.soft;
        let who = line.author.as_ref();
        let time = self
            .time(line)
            .filter(|time| before.and_then(|line| self.time(line)).as_ref() != Some(time));
        let (sign, lead) = match line.kind {
            EntryKind::Emote | EntryKind::Notice => {
                let sign = if line.kind == EntryKind::Emote { "*" } else { "-" };
                (Some(Piece::new(sign, soft)), who.map(|who| self.speaker(who, self.width)))
            }
            EntryKind::Info => (Some(Piece::new("·", soft)), None),
            EntryKind::Error => (Some(Piece::new("!", self.theme.call)), None),
            _ => (None, None),
        };
        let between = if line.kind == EntryKind::Notice { ": " } else { " " };
        let lead: Row<'l> =
            lead.into_iter().flat_map(|name| [name, Piece::new(between, Style::new())]).collect();
        let state = self.state(line);
        let is_named = line.kind == EntryKind::Message && before.is_none();
        let part =
            if line.kind == EntryKind::Message && !is_named { Part::More } else { Part::First };
        match self.names {
            Names::Beside(names) => {
                let name = who.filter(|_| is_named).map(|who| self.speaker(who, names));
                let column = TIME + names + GAP;
                let rows = self.text(lead, line, state.into_iter().collect(), self.width - column);
                stacked(part, self.beside(names, time, sign.or(name)), column, rows)
            }
            Names::Above => {
                let mut time: Row<'l> =
                    time.map(|time| Piece::new(time, soft)).into_iter().collect();
                let mut strips = Vec::new();
                if let Some(who) = who.filter(|_| is_named) {
                    let mut above = vec![self.speaker(who, self.width / 2), Piece::new("  ", soft)];
                    above.append(&mut time);
                    strips.push(Strip { part: Part::First, parts: vec![(0, above)] });
                }
                time.extend(state);
                let rows = self.text(lead, line, time, self.width.saturating_sub(INDENT));
                let sign = sign.map(|sign| (0, vec![sign])).into_iter().collect();
                strips.extend(stacked(part, sign, INDENT, rows));
                strips
            }
        }
    }

    /// The rows of an event. The actor's name goes in the name column, and the text continues from
    /// there.
    fn happened<'l>(&self, line: &'l TimelineEntry) -> Vec<Strip<'l>> {
        let soft = self.theme.soft;
        let mut text: Row<'l> = line.text.iter().flat_map(|span| self.pieces(span, soft)).collect();
        let Names::Beside(names) = self.names else {
            let rows = wrap(&text, self.width.saturating_sub(INDENT));
            return stacked(Part::First, Vec::new(), INDENT, rows);
        };
        let mut beside = Vec::new();
        if let Some(who) = &line.author
            && let Some(first) = text.first_mut()
            && let Some(rest) = first.text.strip_prefix(who.nick.as_str())
            && rest.starts_with(' ')
        {
            let rest = rest.trim_start().to_owned();
            first.text = Cow::Owned(rest);
            let name = Piece::new(cut(&who.nick, names), soft).with(Hit::Person(who.account));
            beside = self.beside(names, None, Some(name));
        }
        let column = TIME + names + 1;
        stacked(Part::First, beside, column, wrap(&text, self.width - column))
    }

    /// Wraps `lead`, the message and `tail` into rows. Code blocks are indented and keep their
    /// formatting.
    fn text<'l>(
        &self,
        lead: Row<'l>,
        line: &'l TimelineEntry,
        tail: Row<'l>,
        room: u16,
    ) -> Vec<Row<'l>> {
        let style =
            if line.delivery == DeliveryState::Sending { self.theme.soft } else { Style::new() };
        let (mut rows, mut flow): (Vec<Row<'l>>, _) = (Vec::new(), lead);
        for span in &line.text {
            match span {
                TextSpan::CodeBlock(code) => {
                    if says_something(&flow) {
                        rows.extend(wrap(&flow, room));
                    }
                    flow.clear();
                    let code = wrap_code(code.trim_end_matches('\n'), room.saturating_sub(INDENT));
                    let indented =
                        |row: String| vec![Piece::new("  ", style), Piece::new(row, style)];
                    rows.extend(code.into_iter().map(indented));
                }
                // The line break after a code block belongs to its closing fence.
                TextSpan::Text(text) if flow.is_empty() && !rows.is_empty() => {
                    flow.push(Piece::new(text.trim_start_matches('\n'), style));
                }
                span => flow.extend(self.pieces(span, style)),
            }
        }
        for piece in tail {
            if says_something(&flow) {
                flow.push(Piece::new("  ", style));
            }
            flow.push(piece);
        }
        if says_something(&flow) || rows.is_empty() {
            rows.extend(wrap(&flow, room));
        }
        rows
    }

    /// Styles one span of a message.
    fn pieces<'l>(&self, span: &'l TextSpan, style: Style) -> Row<'l> {
        let theme = self.theme;
        match span {
            TextSpan::Link(link) => {
                vec![Piece::new(link, style.patch(theme.link)).with(Hit::Link(url_of(link)))]
            }
            TextSpan::Mention(name) => {
                vec![Piece::new(name, style.patch(theme.name(name.trim_start_matches('@'))))]
            }
            TextSpan::Highlight(name) => vec![Piece::new(name, style.patch(theme.call))],
            // Without colours, only the backticks distinguish code from the surrounding text.
            TextSpan::Code(code) => {
                let mark = Piece::new("`", theme.soft);
                vec![mark.clone(), Piece::new(code, style), mark]
            }
            other => vec![Piece::new(other.as_str(), style)],
        }
    }

    /// The status note of a message that is not replicated yet.
    fn state(&self, line: &TimelineEntry) -> Option<Piece<'static>> {
        let is_due = |patience: u64| {
            let is_known = line.time_ms > 0 && self.clock_ms > 0;
            !is_known || self.clock_ms.saturating_sub(line.time_ms) >= patience
        };
        let because = |what: &str, why: &str| {
            if why.is_empty() { what.to_owned() } else { format!("{what}: {why}") }
        };
        let (soft, call) = (self.theme.soft, self.theme.call);
        match &line.delivery {
            DeliveryState::Sending => is_due(SENDING_MS).then(|| Piece::new("sending", soft)),
            DeliveryState::Stored => {
                is_due(STORED_MS).then(|| Piece::new("on one server only", soft))
            }
            DeliveryState::Rejected(why) => Some(Piece::new(because("not sent", why), call)),
            DeliveryState::Unconfirmed(why) => {
                Some(Piece::new(because("possibly not sent", why), call))
            }
            _ => None,
        }
    }

    fn speaker(&self, who: &Author, room: u16) -> Piece<'static> {
        let name = Piece::new(cut(&who.nick, room), self.theme.speaker(&who.nick));
        name.with(Hit::Person(who.account))
    }

    /// The time and name to the left of a message.
    fn beside(
        &self,
        names: u16,
        time: Option<String>,
        name: Option<Piece<'static>>,
    ) -> Vec<(u16, Row<'static>)> {
        let time = time.map(|time| (0, vec![Piece::new(time, self.theme.soft)]));
        let name = name.map(|name| {
            let free = names.saturating_sub(columns(&name.text));
            (TIME + free, vec![name])
        });
        time.into_iter().chain(name).collect()
    }

    /// The time and name for the top row, whose entry may start off screen.
    fn speaks(&self, line: &TimelineEntry) -> Vec<(u16, Row<'static>)> {
        match (self.names, &line.author, line.kind) {
            (Names::Beside(names), Some(who), EntryKind::Message) => {
                self.beside(names, self.time(line), Some(self.speaker(who, names)))
            }
            _ => Vec::new(),
        }
    }

    /// The entry's time, if it is known and relevant.
    fn time(&self, line: &TimelineEntry) -> Option<String> {
        let matters =
            matches!(line.kind, EntryKind::Message | EntryKind::Emote | EntryKind::Notice)
                && line.time_ms > 0;
        matters.then(|| self.zone.minute(line.time_ms))
    }

    /// The entry's date, or today if its time is not known yet.
    fn day(&self, line: &TimelineEntry) -> Option<Date> {
        let known = if line.time_ms > 0 { line.time_ms } else { self.clock_ms };
        (known > 0).then(|| self.zone.day(known))
    }

    fn day_name(&self, day: Date) -> String {
        day_name(day, (self.clock_ms > 0).then(|| self.zone.day(self.clock_ms)))
    }

    fn day_strip(&self, day: Date) -> Strip<'static> {
        let name = self.day_name(day);
        let free = self.width.saturating_sub(columns(&name)) / 2;
        Strip { part: Part::Day, parts: vec![(free, vec![Piece::new(name, self.theme.soft)])] }
    }

    fn new_strip(&self) -> Strip<'static> {
        let line = Piece::new(rule("new", self.width), self.theme.call);
        Strip { part: Part::First, parts: vec![(0, vec![line])] }
    }

    /// The caption above the top entry: its date, and the state of the older history.
    fn above(&self, front: &ActiveConversation, highest: Option<&TimelineEntry>) -> Option<String> {
        let is_first = highest.map(|line| line.id) == front.entries.first().map(|line| line.id);
        let day = highest.and_then(|line| self.day(line)).map(|day| self.day_name(day));
        let before = match front.history {
            HistoryState::Loading if is_first => Some("loading older messages"),
            HistoryState::Complete if is_first && highest.is_none() => Some("no messages yet"),
            HistoryState::Complete if is_first => Some("start of conversation"),
            _ => None,
        };
        match (day, before) {
            (Some(day), Some(before)) => Some(format!("{day}, {before}")),
            (day, before) => day.or(before.map(str::to_owned)),
        }
    }
}

/// Places rows of text at a column, with `beside` to the left of the first.
fn stacked<'l>(
    part: Part,
    mut beside: Vec<(u16, Row<'l>)>,
    column: u16,
    rows: Vec<Row<'l>>,
) -> Vec<Strip<'l>> {
    let mut part = part;
    let strip = |row| {
        let mut parts = std::mem::take(&mut beside);
        parts.push((column, row));
        Strip { part: std::mem::replace(&mut part, Part::More), parts }
    };
    rows.into_iter().map(strip).collect()
}

fn is_one_speaker(before: &TimelineEntry, line: &TimelineEntry) -> bool {
    let who = |line: &TimelineEntry| line.author.as_ref().map(|who| who.account);
    before.kind == EntryKind::Message && line.kind == EntryKind::Message && who(before) == who(line)
}

fn says_something(row: &[Piece<'_>]) -> bool {
    row.iter().any(|piece| !piece.text.trim().is_empty())
}
