//! The timeline. Names are right-aligned in a column, so that all messages share a left edge. In a
//! narrow window, names go above the messages. Consecutive messages by one user in the same minute
//! show the name and time once.
//!
//! Entries are laid out from the newest upwards until the rows run out, so a long history costs
//! nothing. The date is always shown above them, and the top row always names its author.

use std::borrow::Cow;

use chatty_view::{
    ActiveConversation, Author, ComposerMode, DeliveryState, EntryKind, FileStatus, HistoryState,
    MessageStatus, TimelineEntry,
};
use jiff::civil::Date;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};

use super::annotations::{
    link_rows, poll_rows, quote_row, reaction_rows, thread_row, urgency_rows,
};
use super::attachment;
use super::message_text::{TextLayout, inline};
use crate::terminal::draw::canvas::Canvas;
use crate::terminal::state::{
    ClickTarget, LocalZone, ScrollPosition, Sidebars, UiState, UnreadPosition, day_name,
};
use crate::terminal::theme::Theme;
use crate::terminal::wrap::{Row, StyledSpan, rule, text_width, truncate, wrap};

/// The width of the time, plus two spaces.
const TIME_WIDTH: u16 = 7;
/// The gap between names and messages.
const GAP: u16 = 2;
/// The indent of a message whose name is above it.
const INDENT: u16 = 2;
/// Below this width, names go above the messages.
const NAME_COLUMN_MIN_WIDTH: u16 = 40;
/// How long a message can be sending before that is shown. Without the delay, every message would
/// flicker.
const SENDING_MS: u64 = 500;
/// The same delay for a message that a majority of servers doesn't have yet.
const STORED_MS: u64 = 5000;

/// Draws a conversation's entries from the bottom row upwards.
pub fn draw(
    canvas: &mut Canvas<'_>,
    area: Rect,
    active: &ActiveConversation,
    clock_ms: u64,
    own: &UiState<'_>,
) {
    // One row is reserved for the date.
    let fits = if area.height > 3 { area.height - 1 } else { area.height };
    canvas.drawn.timeline_rows = fits;
    let layout = TimelineLayout {
        theme: canvas.theme,
        zone: own.zone,
        clock_ms,
        width: area.width,
        names: match own.sidebars {
            Sidebars::Shown => NamePlacement::of(active, area.width),
            // In selection mode, a message's rows hold only its text.
            Sidebars::Hidden => NamePlacement::Above,
        },
    };

    let mut strips: Vec<(ScrollPosition, ScreenRow<'_>)> = Vec::new();
    let mut highest = None;
    let mut rows_below = usize::from(own.rows_below);
    'lines: for (at, entry) in active.entries.iter().enumerate().rev() {
        let before = at.checked_sub(1).and_then(|at| active.entries.get(at));
        let all = layout.entry_rows(entry, before);
        let hidden = std::mem::take(&mut rows_below).min(all.len().saturating_sub(1));
        let count = all.len();
        let height = all.iter().filter(|row| !row.part.is_separator()).count();
        let room = usize::from(fits).saturating_sub(strips.len());
        let visible = height.saturating_sub(hidden).min(room);
        if visible > 0 && (visible * 2 > height || visible * 2 >= usize::from(fits)) {
            canvas.drawn.shown.push(entry.id);
        }

        for (below, strip) in all.into_iter().rev().enumerate().skip(hidden) {
            if strips.len() >= usize::from(fits) {
                break 'lines;
            }
            let rows_below = u16::try_from(below).unwrap_or(u16::MAX);
            strips.push((ScrollPosition { line: entry.id, rows_below }, strip));
            highest = Some(entry);
            canvas.drawn.rows_above = count - below - 1;
        }
    }
    // The date is shown there anyway.
    strips.pop_if(|(_, strip)| strip.part == RowKind::Day);
    if let Some((_, strip)) = strips.last_mut()
        && let Some(entry) = highest
        && strip.part == RowKind::Continuation
    {
        strip.parts.extend(layout.top_gutter(entry));
    }

    let marked = match active.composer_mode {
        Some(ComposerMode::Edit(edited)) => Some(edited),
        _ => active.focus.filter(|focus| !focus.is_first_unread).map(|focus| focus.entry),
    };
    let mut y = area.bottom();
    for (position, strip) in &strips {
        y -= 1;
        let whole = Rect::new(area.x, y, area.width, 1);
        canvas.drawn.hits.push((whole, ClickTarget::Line(position.line)));
        for (column, row) in &strip.parts {
            canvas.put(area.x + column, y, area.width.saturating_sub(*column), row);
        }
        if strip.part.is_separator() {
            continue;
        }

        if marked == Some(position.line) {
            canvas.text(area.x.saturating_sub(1), y, 1, "▌", canvas.theme.accent);
        }
        if own.focus.entry() == Some(position.line) {
            canvas.tint(whole, Style::new().add_modifier(Modifier::REVERSED));
        }
    }
    if y > area.y
        && let Some(above) = layout.above(active, highest)
    {
        let free = area.width.saturating_sub(text_width(&above)) / 2;
        canvas.text(area.x + free, y - 1, area.width - free, &above, canvas.theme.dim);
    }

    let whole = strips.iter().find(|(position, _)| position.rows_below == 0);
    canvas.drawn.lowest = whole.map(|(position, _)| position.line);
    canvas.drawn.highest = highest.map(|entry| entry.id);
    canvas.drawn.unread = unread_position(active, highest);
    canvas.drawn.rows = strips.iter().rev().map(|(position, _)| *position).collect();
}

/// Where the unread entries start, relative to the top entry on the screen.
fn unread_position(active: &ActiveConversation, highest: Option<&TimelineEntry>) -> UnreadPosition {
    if active.has_unread_above {
        return UnreadPosition::Above;
    }

    let at = |entry: &TimelineEntry| active.entries.iter().position(|other| other.id == entry.id);
    let first = active.entries.iter().find(|entry| entry.is_first_unread);
    match (first, highest) {
        (Some(first), Some(highest)) if at(first) < at(highest) => UnreadPosition::Above,
        (Some(first), Some(_)) => UnreadPosition::Here(first.id),
        _ => UnreadPosition::Nowhere,
    }
}

/// Where names are placed.
#[derive(Clone, Copy)]
enum NamePlacement {
    /// In a column of this width.
    Beside(u16),
    Above,
}

impl NamePlacement {
    /// The column fits the longest name, rounded up to a multiple of four, so that the text rarely
    /// shifts during scrolling.
    fn of(active: &ActiveConversation, width: u16) -> Self {
        if width < NAME_COLUMN_MIN_WIDTH {
            return Self::Above;
        }

        let names = active.entries.iter().filter_map(|entry| entry.author.as_ref());
        let widths =
            names.map(|who| text_width(&who.nick).max(who.shown_tag().map_or(0, text_width)));
        let longest = widths.max().unwrap_or_default().min(width);
        let most = (width / 20 * 4).min(16);
        Self::Beside(longest.next_multiple_of(4).clamp(4, most))
    }
}

/// A row on the screen: spans with their start columns.
struct ScreenRow<'a> {
    part: RowKind,
    parts: Vec<(u16, Row<'a>)>,
}

/// Which part of an entry a row shows.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RowKind {
    /// The date separator above it.
    Day,
    /// The separator above the first unread entry.
    Unread,
    /// The first row, with its name and time, or a row that needs no name.
    First,
    /// A row without the author's name.
    Continuation,
}

impl RowKind {
    const fn is_separator(self) -> bool {
        matches!(self, Self::Day | Self::Unread)
    }
}

/// Everything that determines how an entry is laid out.
struct TimelineLayout<'t> {
    theme: &'t Theme,
    zone: &'t LocalZone,
    clock_ms: u64,
    width: u16,
    names: NamePlacement,
}

impl TimelineLayout<'_> {
    /// The rows of an entry, including any separators above it.
    fn entry_rows<'l>(
        &self,
        entry: &'l TimelineEntry,
        before: Option<&TimelineEntry>,
    ) -> Vec<ScreenRow<'l>> {
        let mut strips = Vec::new();
        let days = (before.and_then(|before| self.day(before)), self.day(entry));
        let mut before = before;
        if let (Some(last), Some(day)) = days
            && last != day
        {
            strips.push(self.day_separator(day));
            before = None;
        }

        if entry.is_first_unread {
            strips.push(self.unread_separator());
            before = None;
        }

        match entry.kind {
            EntryKind::Event if !entry.is_placeholder => strips.extend(self.event_rows(entry)),
            _ => strips
                .extend(self.message_rows(entry, before.filter(|before| continues(before, entry)))),
        }
        strips
    }

    /// The rows of a message, an emote or a local notice. `before` is the directly preceding
    /// message by the same author.
    fn message_rows<'l>(
        &self,
        entry: &'l TimelineEntry,
        before: Option<&TimelineEntry>,
    ) -> Vec<ScreenRow<'l>> {
        let soft = self.theme.dim;
        let who = entry.author.as_ref();
        let time = self
            .time(entry)
            .filter(|time| before.and_then(|entry| self.time(entry)).as_ref() != Some(time));

        let (sign, lead) = match entry.kind {
            EntryKind::Emote | EntryKind::Notice => {
                let sign = if entry.kind == EntryKind::Emote { "*" } else { "-" };
                (
                    Some(StyledSpan::new(sign, soft)),
                    who.map(|who| self.author_span(who, self.width)),
                )
            }
            EntryKind::Info => (Some(StyledSpan::new("·", soft)), None),
            EntryKind::Error => (Some(StyledSpan::new("!", self.theme.alert)), None),
            _ => (None, None),
        };

        let between = if entry.kind == EntryKind::Notice { ": " } else { " " };
        let is_named = entry.kind == EntryKind::Message && before.is_none();
        let tag = who
            .and_then(|who| who.shown_tag())
            .map(|tag| StyledSpan::new(format!("({tag})"), soft));
        let space = || StyledSpan::new(" ", Style::new());
        let mut lead: Row<'l> = lead.into_iter().collect();
        if !lead.is_empty() {
            lead.extend(tag.iter().flat_map(|tag| [space(), tag.clone()]));
            lead.push(StyledSpan::new(between, Style::new()));
        } else if is_named && matches!(self.names, NamePlacement::Beside(_)) {
            // The name column is too narrow for a tag, so it starts the text.
            lead.extend(tag.iter().flat_map(|tag| [tag.clone(), space()]));
        }

        if entry.urgency.is_some() && entry.alert.is_none() {
            lead.extend([StyledSpan::new("[URGENT]", self.theme.alert), space()]);
        }
        if let Some(file) = &entry.file {
            lead.push(attachment::label(file, self.theme));
            lead.extend((!entry.text.is_empty()).then(space));
        }

        let edited = entry.is_edited.then(|| StyledSpan::new("(edited)", soft));
        let saved = entry.is_saved.then(|| StyledSpan::new("(saved)", soft));
        let notes = edited.into_iter().chain(saved).chain(self.delivery_note(entry));
        let part = if entry.kind == EntryKind::Message && !is_named {
            RowKind::Continuation
        } else {
            RowKind::First
        };

        match self.names {
            NamePlacement::Beside(names) => {
                let name = who.filter(|_| is_named).map(|who| self.author_span(who, names));
                let column = TIME_WIDTH + names + GAP;
                let rows = self.text(lead, entry, notes.collect(), self.width - column);
                let rows = stacked(part, self.gutter(names, time, sign.or(name)), column, rows);
                self.quote(entry, column).into_iter().chain(rows).collect()
            }
            NamePlacement::Above => {
                let mut time: Row<'l> =
                    time.map(|time| StyledSpan::new(time, soft)).into_iter().collect();
                let mut strips = Vec::new();
                if let Some(who) = who.filter(|_| is_named) {
                    let mut above = vec![self.author_span(who, self.width / 2)];
                    above.extend(tag.into_iter().flat_map(|tag| [space(), tag]));
                    above.push(StyledSpan::new("  ", soft));
                    above.append(&mut time);
                    strips.push(ScreenRow { part: RowKind::First, parts: vec![(0, above)] });
                }

                strips.extend(self.quote(entry, INDENT));
                time.extend(notes);
                let rows = self.text(lead, entry, time, self.width.saturating_sub(INDENT));
                let sign = sign.map(|sign| (0, vec![sign])).into_iter().collect();
                strips.extend(stacked(part, sign, INDENT, rows));
                strips
            }
        }
    }

    /// The rows of an event. The actor's name goes in the name column, and the text continues from
    /// there.
    fn event_rows<'l>(&self, entry: &'l TimelineEntry) -> Vec<ScreenRow<'l>> {
        let soft = self.theme.dim;
        let mut text: Row<'l> =
            entry.text.iter().flat_map(|span| inline(self.theme, span, soft)).collect();
        let NamePlacement::Beside(names) = self.names else {
            let rows = wrap(&text, self.width.saturating_sub(INDENT));
            return stacked(RowKind::First, Vec::new(), INDENT, rows);
        };

        let mut beside = Vec::new();
        if let Some(who) = &entry.author
            && let Some(first) = text.first_mut()
            && let Some(rest) = first.text.strip_prefix(who.nick.as_str())
            && rest.starts_with(' ')
        {
            let rest = rest.trim_start().to_owned();
            first.text = Cow::Owned(rest);
            let name = name_span(who, names, soft);
            beside = self.gutter(names, None, Some(name));
        }
        let column = TIME_WIDTH + names + 1;
        stacked(RowKind::First, beside, column, wrap(&text, self.width - column))
    }

    /// Wraps `lead`, the message and `notes` into rows, followed by its acknowledgements, reactions and thread.
    fn text<'l>(
        &self,
        lead: Row<'l>,
        entry: &'l TimelineEntry,
        notes: Row<'l>,
        width: u16,
    ) -> Vec<Row<'l>> {
        let theme = self.theme;
        let is_dim = entry.delivery == DeliveryState::Sending || entry.is_placeholder;
        let style = if is_dim { theme.dim } else { Style::new() };
        let with_controls = entry.app.as_ref().and_then(|app| app.text.as_ref());
        let text =
            entry.poll.as_ref().map_or(with_controls.unwrap_or(&entry.text), |poll| &poll.question);
        let rows = TextLayout { theme, style, width }.rows(lead, text, notes);
        let mut rows = super::annotations::with_buttons(rows, entry, theme);

        // A forward without a comment starts beside its author.
        if entry.quotation.is_some() {
            rows.pop_if(|row| row.iter().all(|span| span.text.is_empty()));
        }

        rows.extend(link_rows(entry, theme, width));
        rows.extend(poll_rows(entry, theme, width));
        rows.extend(urgency_rows(entry, theme, width));
        rows.extend(reaction_rows(entry, theme, width));
        rows.extend(thread_row(entry, theme, self.zone, self.clock_ms, width));
        rows
    }

    /// The row that quotes the message that this one replies to.
    fn quote(&self, entry: &TimelineEntry, column: u16) -> Option<ScreenRow<'static>> {
        let row = quote_row(entry.quote.as_ref()?, self.theme, self.width.saturating_sub(column));
        Some(ScreenRow { part: RowKind::First, parts: vec![(column, row)] })
    }

    /// The status note of a message that is not replicated yet.
    fn delivery_note(&self, entry: &TimelineEntry) -> Option<StyledSpan<'static>> {
        let is_due = |timeout: u64| {
            let is_known = entry.time_ms > 0 && self.clock_ms > 0;
            !is_known || self.clock_ms.saturating_sub(entry.time_ms) >= timeout
        };
        let because = |what: &str, reason: &str| {
            if reason.is_empty() { what.to_owned() } else { format!("{what}: {reason}") }
        };
        let soft = self.theme.dim;
        let call = self.theme.alert;
        let is_stored = |state| matches!(state, FileStatus::Stored | FileStatus::Replicated);
        let file = entry.file.as_ref().filter(|file| !is_stored(file.state));
        match &entry.delivery {
            DeliveryState::Stored | DeliveryState::Replicated if let Some(file) = file => {
                attachment::state_note(file, self.theme)
            }
            DeliveryState::Sending => is_due(SENDING_MS).then(|| StyledSpan::new("sending", soft)),
            DeliveryState::Stored => {
                is_due(STORED_MS).then(|| StyledSpan::new("on one server only", soft))
            }
            DeliveryState::Rejected(reason) => {
                Some(StyledSpan::new(because("not sent", reason), call))
            }
            DeliveryState::Unconfirmed(reason) => {
                Some(StyledSpan::new(because("possibly not sent", reason), call))
            }
            _ => None,
        }
    }

    fn author_span(&self, who: &Author, room: u16) -> StyledSpan<'static> {
        name_span(who, room, self.theme.author(&who.nick))
    }

    /// The time and name to the left of a message.
    fn gutter(
        &self,
        names: u16,
        time: Option<String>,
        name: Option<StyledSpan<'static>>,
    ) -> Vec<(u16, Row<'static>)> {
        let time = time.map(|time| (0, vec![StyledSpan::new(time, self.theme.dim)]));
        let name = name.map(|name| {
            let free = names.saturating_sub(text_width(&name.text));
            (TIME_WIDTH + free, vec![name])
        });
        time.into_iter().chain(name).collect()
    }

    /// The time and name for the top row, whose entry may start off screen.
    fn top_gutter(&self, entry: &TimelineEntry) -> Vec<(u16, Row<'static>)> {
        match (self.names, &entry.author, entry.kind) {
            (NamePlacement::Beside(names), Some(who), EntryKind::Message) => {
                // Without the tag, which is off screen, the name would pass for a real user's.
                let name = match who.shown_tag() {
                    Some(tag) => StyledSpan::new(truncate(tag, names), self.theme.dim),
                    None => self.author_span(who, names),
                };
                self.gutter(names, self.time(entry), Some(name))
            }
            _ => Vec::new(),
        }
    }

    /// The entry's time, if it is known and relevant.
    fn time(&self, entry: &TimelineEntry) -> Option<String> {
        let matters =
            matches!(entry.kind, EntryKind::Message | EntryKind::Emote | EntryKind::Notice)
                && entry.time_ms > 0;
        matters.then(|| self.zone.minute(entry.time_ms))
    }

    /// The entry's date, or today if its time is not known yet.
    fn day(&self, entry: &TimelineEntry) -> Option<Date> {
        let known = if entry.time_ms > 0 { entry.time_ms } else { self.clock_ms };
        (known > 0).then(|| self.zone.day(known))
    }

    fn day_name(&self, day: Date) -> String {
        day_name(day, (self.clock_ms > 0).then(|| self.zone.day(self.clock_ms)))
    }

    fn day_separator(&self, day: Date) -> ScreenRow<'static> {
        let name = self.day_name(day);
        let free = self.width.saturating_sub(text_width(&name)) / 2;
        ScreenRow {
            part: RowKind::Day,
            parts: vec![(free, vec![StyledSpan::new(name, self.theme.dim)])],
        }
    }

    fn unread_separator(&self) -> ScreenRow<'static> {
        let line = StyledSpan::new(rule("new", self.width), self.theme.alert);
        ScreenRow { part: RowKind::Unread, parts: vec![(0, vec![line])] }
    }

    /// The caption above the top entry: its date, and the state of the older history.
    fn above(
        &self,
        active: &ActiveConversation,
        highest: Option<&TimelineEntry>,
    ) -> Option<String> {
        let is_first =
            highest.map(|entry| entry.id) == active.entries.first().map(|entry| entry.id);
        let day = highest.and_then(|entry| self.day(entry)).map(|day| self.day_name(day));

        let before = match active.history {
            HistoryState::Loading if is_first => Some("loading older messages"),
            HistoryState::Complete if is_first && let Some(thread) = &active.thread => {
                Some(match thread.root_status {
                    MessageStatus::Loaded => "start of thread",
                    MessageStatus::Loading => "loading",
                    MessageStatus::Deleted => "first message deleted",
                    _ => "first message unavailable",
                })
            }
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

/// An author's name. A click opens direct messages, if the author can receive them.
fn name_span(who: &Author, room: u16, style: Style) -> StyledSpan<'static> {
    let name = StyledSpan::new(truncate(&who.nick, room), style);
    if who.tag.is_some() { name } else { name.clickable(ClickTarget::Person(who.account)) }
}

/// Places rows of text at a column, with `beside` to the left of the first.
fn stacked<'l>(
    part: RowKind,
    mut beside: Vec<(u16, Row<'l>)>,
    column: u16,
    rows: Vec<Row<'l>>,
) -> Vec<ScreenRow<'l>> {
    let mut part = part;
    let strip = |row| {
        let mut parts = std::mem::take(&mut beside);
        parts.push((column, row));
        ScreenRow { part: std::mem::replace(&mut part, RowKind::Continuation), parts }
    };
    rows.into_iter().map(strip).collect()
}

/// Whether a message is grouped with the one before it, without repeating the name.
fn continues(before: &TimelineEntry, entry: &TimelineEntry) -> bool {
    // One bot can post under several names.
    let who = |entry: &TimelineEntry| {
        entry.author.as_ref().map(|who| (who.account, who.tag.map(|_| who.nick.clone())))
    };
    before.kind == EntryKind::Message
        && entry.kind == EntryKind::Message
        && who(before) == who(entry)
        && entry.quote.is_none()
        && before.app.is_none()
        && entry.app.is_none()
}
