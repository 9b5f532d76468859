//! The timeline. Names are right-aligned in a column, so that all messages share a left edge. In a
//! narrow window, names go above the messages. Consecutive messages by one user in the same minute
//! show the name and time once.
//!
//! Entries are laid out from the newest upwards until the rows run out, so a long history costs
//! nothing. The date is always shown above them, and the top row always names its author.

use std::borrow::Cow;

use chatty_view::{
    ActiveConversation, Author, ComposerMode, DeliveryState, EntryId, EntryKind, FileStatus,
    HistoryState, MessageStatus, TimelineEntry,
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
    ClickTarget, FrameLayout, LocalZone, ScrollPosition, Sidebars, UiState, UnreadPosition,
    day_name,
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
/// The name column's width is a multiple of this, so that the text rarely shifts during scrolling.
const NAME_WIDTH_STEP: u16 = 4;
/// The greatest width of the name column.
const NAME_WIDTH_MAX: u16 = 16;
/// Below this height, no row is reserved for the date.
const DATE_ROW_MIN_HEIGHT: u16 = 4;
/// How long a message can be sending before that is shown. Without the delay, every message would
/// flicker.
const SENDING_MS: u64 = 500;
/// The same delay for a message that a majority of servers doesn't have yet.
const STORED_MS: u64 = 5000;

/// Draws a conversation's entries from the bottom row upwards, and records in `canvas.drawn` what is visible.
pub fn draw(
    canvas: &mut Canvas<'_>,
    area: Rect,
    active: &ActiveConversation,
    clock_ms: u64,
    ui: &UiState<'_>,
) {
    // One row is reserved for the date.
    let height = if area.height >= DATE_ROW_MIN_HEIGHT { area.height - 1 } else { area.height };
    canvas.drawn.timeline_rows = height;
    let layout = TimelineLayout {
        theme: canvas.theme,
        zone: ui.zone,
        clock_ms,
        width: area.width,
        names: match ui.sidebars {
            Sidebars::Shown => NamePlacement::of(active, area.width),
            // In selection mode, a message's rows hold only its text.
            Sidebars::Hidden => NamePlacement::Above,
        },
    };

    let mut visible = layout.visible_rows(active, height, ui.rows_below, &mut canvas.drawn);
    layout.adjust_top_row(&mut visible);
    let VisibleRows { rows, highest } = visible;

    let top = draw_rows(canvas, area, &rows, active, ui);
    if top > area.y
        && let Some(caption) = layout.caption(active, highest)
    {
        let margin = area.width.saturating_sub(text_width(&caption)) / 2;
        canvas.text(area.x + margin, top - 1, area.width - margin, &caption, canvas.theme.dim);
    }

    let lowest_entry_end = rows.iter().find(|(position, _)| position.rows_below == 0);
    canvas.drawn.lowest = lowest_entry_end.map(|(position, _)| position.line);
    canvas.drawn.highest = highest.map(|entry| entry.id);
    canvas.drawn.unread = unread_position(active, highest);
    canvas.drawn.rows = rows.iter().rev().map(|(position, _)| *position).collect();
}

/// Draws rows from the bottom of `area` upwards. Returns the y coordinate of the top one.
fn draw_rows(
    canvas: &mut Canvas<'_>,
    area: Rect,
    rows: &[(ScrollPosition, ScreenRow<'_>)],
    active: &ActiveConversation,
    ui: &UiState<'_>,
) -> u16 {
    // This entry gets a bar in the left margin.
    let marked = match active.composer_mode {
        Some(ComposerMode::Edit(edited)) => Some(edited),
        _ => active.focus.filter(|focus| !focus.is_first_unread).map(|focus| focus.entry),
    };

    let mut y = area.bottom();
    for (position, row) in rows {
        y -= 1;
        let row_area = Rect::new(area.x, y, area.width, 1);
        canvas.drawn.hits.push((row_area, ClickTarget::Line(position.line)));
        for (column, spans) in &row.segments {
            canvas.put(area.x + column, y, area.width.saturating_sub(*column), spans);
        }
        if row.kind.is_separator() {
            continue;
        }

        if marked == Some(position.line) {
            canvas.text(area.x.saturating_sub(1), y, 1, "▌", canvas.theme.accent);
        }
        if ui.focus.entry() == Some(position.line) {
            canvas.tint(row_area, Style::new().add_modifier(Modifier::REVERSED));
        }
    }
    y
}

/// Where the unread entries start, relative to the top entry on the screen.
fn unread_position(active: &ActiveConversation, highest: Option<&TimelineEntry>) -> UnreadPosition {
    if active.has_unread_above {
        return UnreadPosition::Above;
    }

    let index_of = |id: EntryId| active.entries.iter().position(|entry| entry.id == id);
    let first_unread = active.entries.iter().find(|entry| entry.is_first_unread);
    match (first_unread, highest) {
        (Some(first), Some(highest)) if index_of(first.id) < index_of(highest.id) => {
            UnreadPosition::Above
        }
        (Some(first), Some(_)) => UnreadPosition::Here(first.id),
        _ => UnreadPosition::Nowhere,
    }
}

/// Where names are placed.
#[derive(Clone, Copy)]
enum NamePlacement {
    /// In a column of this width.
    Beside(u16),
    /// On a row of their own, above the message.
    Above,
}

impl NamePlacement {
    /// Chooses the placement for a timeline of this width. The column fits the longest name or tag, but takes at most
    /// a fifth of the width.
    fn of(active: &ActiveConversation, width: u16) -> Self {
        if width < NAME_COLUMN_MIN_WIDTH {
            return Self::Above;
        }

        let authors = active.entries.iter().filter_map(|entry| entry.author.as_ref());
        let widths = authors
            .map(|author| text_width(&author.nick).max(author.shown_tag().map_or(0, text_width)));
        let longest = widths.max().unwrap_or_default().min(width);

        let fifth_rounded_down = width / 5 / NAME_WIDTH_STEP * NAME_WIDTH_STEP;
        let limit = fifth_rounded_down.min(NAME_WIDTH_MAX);
        Self::Beside(longest.next_multiple_of(NAME_WIDTH_STEP).clamp(NAME_WIDTH_STEP, limit))
    }
}

/// A row on the screen.
struct ScreenRow<'a> {
    kind: RowKind,
    /// Runs of spans, each with the column at which it starts.
    segments: Vec<(u16, Row<'a>)>,
}

/// The part of the timeline that fits on the screen.
struct VisibleRows<'a> {
    /// The rows from the bottom upwards, each with the scroll position that would make it the bottom row.
    rows: Vec<(ScrollPosition, ScreenRow<'a>)>,
    /// The highest entry that is at least partly visible.
    highest: Option<&'a TimelineEntry>,
}

/// What introduces a message. It omits what the message above already shows.
struct Heading<'a> {
    time: Option<String>,
    author: Option<&'a Author>,
    /// The kind of the first row of the message's text.
    first_row: RowKind,
}

/// Which part of an entry a row shows.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RowKind {
    /// The date separator above the first entry of a day.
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
    /// The current time in Unix milliseconds, or 0 if it is unknown.
    clock_ms: u64,
    width: u16,
    names: NamePlacement,
}

impl TimelineLayout<'_> {
    /// Lays out entries from the newest upwards, until `height` rows are full. `scrolled_rows` is how many rows of the
    /// newest entry are below the bottom edge. Sets `shown` and `rows_above` in `drawn`.
    fn visible_rows<'l>(
        &self,
        active: &'l ActiveConversation,
        height: u16,
        scrolled_rows: u16,
        drawn: &mut FrameLayout,
    ) -> VisibleRows<'l> {
        let height = usize::from(height);
        let mut scrolled_rows = usize::from(scrolled_rows);
        let mut visible = VisibleRows { rows: Vec::new(), highest: None };

        for (index, entry) in active.entries.iter().enumerate().rev() {
            let previous = index.checked_sub(1).and_then(|index| active.entries.get(index));
            let rows = self.entry_rows(entry, previous);
            let row_count = rows.len();
            // Only the newest entry can be cut off at the bottom, and at least one of its rows stays.
            let hidden = std::mem::take(&mut scrolled_rows).min(row_count.saturating_sub(1));

            // An entry can be read if most of it is visible, or if it fills half of the timeline.
            let content_rows = rows.iter().filter(|row| !row.kind.is_separator()).count();
            let free_rows = height.saturating_sub(visible.rows.len());
            let shown_rows = content_rows.saturating_sub(hidden).min(free_rows);
            if shown_rows > 0 && (shown_rows * 2 > content_rows || shown_rows * 2 >= height) {
                drawn.shown.push(entry.id);
            }

            for (below, row) in rows.into_iter().rev().enumerate().skip(hidden) {
                if visible.rows.len() >= height {
                    return visible;
                }
                let rows_below = u16::try_from(below).unwrap_or(u16::MAX);
                visible.rows.push((ScrollPosition { line: entry.id, rows_below }, row));
                visible.highest = Some(entry);
                drawn.rows_above = row_count - below - 1;
            }
        }
        visible
    }

    /// Makes the top row name its author. A date separator there is dropped, because the caption shows the date anyway.
    fn adjust_top_row(&self, visible: &mut VisibleRows<'_>) {
        visible.rows.pop_if(|(_, row)| row.kind == RowKind::Day);
        if let Some((_, top_row)) = visible.rows.last_mut()
            && let Some(entry) = visible.highest
            && top_row.kind == RowKind::Continuation
        {
            top_row.segments.extend(self.top_gutter(entry));
        }
    }

    /// The rows of an entry, including any separators above it. `previous` is the entry above it.
    fn entry_rows<'l>(
        &self,
        entry: &'l TimelineEntry,
        previous: Option<&TimelineEntry>,
    ) -> Vec<ScreenRow<'l>> {
        let mut rows = Vec::new();
        if let Some(previous_day) = previous.and_then(|previous| self.day(previous))
            && let Some(day) = self.day(entry)
            && previous_day != day
        {
            rows.push(self.day_separator(day));
        }
        if entry.is_first_unread {
            rows.push(self.unread_separator());
        }

        if entry.kind == EntryKind::Event && !entry.is_placeholder {
            rows.extend(self.event_rows(entry));
        } else {
            // After a separator, the name and time are repeated.
            let has_separator = !rows.is_empty();
            let grouped_with =
                previous.filter(|previous| !has_separator && is_grouped(previous, entry));
            rows.extend(self.message_rows(entry, grouped_with));
        }
        rows
    }

    /// The rows of a message, an emote or a local notice. `grouped_with` is the message directly above, if this one
    /// continues it.
    fn message_rows<'l>(
        &self,
        entry: &'l TimelineEntry,
        grouped_with: Option<&TimelineEntry>,
    ) -> Vec<ScreenRow<'l>> {
        let previous_time = grouped_with.and_then(|previous| self.time(previous));
        let time = self.time(entry).filter(|time| previous_time.as_ref() != Some(time));
        let heading = if entry.kind != EntryKind::Message {
            // An emote or a notice names its author in its text.
            Heading { time, author: None, first_row: RowKind::First }
        } else if grouped_with.is_some() {
            Heading { time, author: None, first_row: RowKind::Continuation }
        } else {
            Heading { time, author: entry.author.as_ref(), first_row: RowKind::First }
        };

        match self.names {
            NamePlacement::Beside(name_width) => self.rows_beside_name(entry, heading, name_width),
            NamePlacement::Above => self.rows_below_name(entry, heading),
        }
    }

    /// The rows of a message whose time and name are in columns to its left.
    fn rows_beside_name<'l>(
        &self,
        entry: &'l TimelineEntry,
        heading: Heading<'_>,
        name_width: u16,
    ) -> Vec<ScreenRow<'l>> {
        let name = heading.author.map(|author| self.author_span(author, name_width));
        let gutter = self.gutter(name_width, heading.time, self.sign(entry).or(name));

        // The name column is too narrow for a tag, so the tag starts the text.
        let mut lead: Row<'l> = Vec::new();
        if let Some(tag) = heading.author.and_then(|author| self.tag_span(author)) {
            lead.extend([tag, space()]);
        }
        lead.extend(self.lead(entry));

        let column = TIME_WIDTH + name_width + GAP;
        let text = self.text_rows(lead, entry, self.notes(entry), self.width - column);
        let rows = stacked(heading.first_row, gutter, column, text);
        self.quote(entry, column).into_iter().chain(rows).collect()
    }

    /// The rows of a message whose name and time are on a row above it.
    fn rows_below_name<'l>(
        &self,
        entry: &'l TimelineEntry,
        heading: Heading<'_>,
    ) -> Vec<ScreenRow<'l>> {
        let time = heading.time.map(|time| StyledSpan::new(time, self.theme.dim));
        let mut rows = Vec::new();
        let mut notes: Row<'l> = Vec::new();
        if let Some(author) = heading.author {
            let mut name_row = vec![self.author_span(author, self.width / 2)];
            if let Some(tag) = self.tag_span(author) {
                name_row.extend([space(), tag]);
            }
            name_row.push(StyledSpan::new("  ", self.theme.dim));
            name_row.extend(time);
            rows.push(ScreenRow { kind: RowKind::First, segments: vec![(0, name_row)] });
        } else {
            // Without a row for the name, the time follows the text.
            notes.extend(time);
        }
        notes.extend(self.notes(entry));

        rows.extend(self.quote(entry, INDENT));
        let width = self.width.saturating_sub(INDENT);
        let text = self.text_rows(self.lead(entry), entry, notes, width);
        let gutter = match self.sign(entry) {
            Some(sign) => vec![(0, vec![sign])],
            None => Vec::new(),
        };
        rows.extend(stacked(heading.first_row, gutter, INDENT, text));
        rows
    }

    /// The symbol that marks an entry as something other than an ordinary message.
    fn sign(&self, entry: &TimelineEntry) -> Option<StyledSpan<'static>> {
        match entry.kind {
            EntryKind::Emote => Some(StyledSpan::new("*", self.theme.dim)),
            EntryKind::Notice => Some(StyledSpan::new("-", self.theme.dim)),
            EntryKind::Info => Some(StyledSpan::new("·", self.theme.dim)),
            EntryKind::Error => Some(StyledSpan::new("!", self.theme.alert)),
            _ => None,
        }
    }

    /// What precedes an entry's text: the author of an emote or a notice, the mark of an urgent message, and its file.
    fn lead(&self, entry: &TimelineEntry) -> Row<'static> {
        let mut lead = Vec::new();
        if matches!(entry.kind, EntryKind::Emote | EntryKind::Notice)
            && let Some(author) = &entry.author
        {
            lead.push(self.author_span(author, self.width));
            if let Some(tag) = self.tag_span(author) {
                lead.extend([space(), tag]);
            }
            let separator = if entry.kind == EntryKind::Notice { ": " } else { " " };
            lead.push(StyledSpan::new(separator, Style::new()));
        }

        if entry.urgency.is_some() && entry.alert.is_none() {
            lead.extend([StyledSpan::new("[URGENT]", self.theme.alert), space()]);
        }
        if let Some(file) = &entry.file {
            lead.push(attachment::label(file, self.theme));
            if !entry.text.is_empty() {
                lead.push(space());
            }
        }
        lead
    }

    /// The notes that follow an entry's text.
    fn notes(&self, entry: &TimelineEntry) -> Row<'static> {
        let mut notes = Vec::new();
        if entry.is_edited {
            notes.push(StyledSpan::new("(edited)", self.theme.dim));
        }
        if entry.is_saved {
            notes.push(StyledSpan::new("(saved)", self.theme.dim));
        }
        if let Some(note) = self.delivery_note(entry) {
            notes.push(note);
        }
        notes
    }

    /// The rows of an event. The actor's name goes in the name column, and the text continues from
    /// there.
    fn event_rows<'l>(&self, entry: &'l TimelineEntry) -> Vec<ScreenRow<'l>> {
        let dim = self.theme.dim;
        let mut text: Row<'l> =
            entry.text.iter().flat_map(|span| inline(self.theme, span, dim)).collect();
        let NamePlacement::Beside(name_width) = self.names else {
            let rows = wrap(&text, self.width.saturating_sub(INDENT));
            return stacked(RowKind::First, Vec::new(), INDENT, rows);
        };

        // If the text starts with the actor's name, move the name to the gutter.
        let mut gutter = Vec::new();
        if let Some(actor) = &entry.author
            && let Some(first) = text.first_mut()
            && let Some(rest) = first.text.strip_prefix(actor.nick.as_str())
            && rest.starts_with(' ')
        {
            let rest = rest.trim_start().to_owned();
            first.text = Cow::Owned(rest);
            let name = name_span(actor, name_width, dim);
            gutter = self.gutter(name_width, None, Some(name));
        }

        // The name and the text form one sentence, so only one space separates them.
        let column = TIME_WIDTH + name_width + 1;
        stacked(RowKind::First, gutter, column, wrap(&text, self.width - column))
    }

    /// Wraps `lead`, the message and `notes` into rows, followed by its links, poll, acknowledgements, reactions and
    /// thread.
    fn text_rows<'l>(
        &self,
        lead: Row<'l>,
        entry: &'l TimelineEntry,
        notes: Row<'l>,
        width: u16,
    ) -> Vec<Row<'l>> {
        let theme = self.theme;
        let is_dim = entry.delivery == DeliveryState::Sending || entry.is_placeholder;
        let style = if is_dim { theme.dim } else { Style::new() };
        let app_text = entry.app.as_ref().and_then(|app| app.text.as_ref());
        let text = match &entry.poll {
            Some(poll) => &poll.question,
            None => app_text.unwrap_or(&entry.text),
        };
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
        Some(ScreenRow { kind: RowKind::First, segments: vec![(column, row)] })
    }

    /// The status note of a message that is not replicated yet, or whose file is not stored yet.
    fn delivery_note(&self, entry: &TimelineEntry) -> Option<StyledSpan<'static>> {
        let unstored_file = entry
            .file
            .as_ref()
            .filter(|file| !matches!(file.state, FileStatus::Stored | FileStatus::Replicated));

        match &entry.delivery {
            DeliveryState::Stored | DeliveryState::Replicated if let Some(file) = unstored_file => {
                attachment::state_note(file, self.theme)
            }
            DeliveryState::Sending if self.has_waited(entry, SENDING_MS) => {
                Some(StyledSpan::new("sending", self.theme.dim))
            }
            DeliveryState::Stored if self.has_waited(entry, STORED_MS) => {
                Some(StyledSpan::new("on one server only", self.theme.dim))
            }
            DeliveryState::Rejected(reason) => Some(self.failure_note("not sent", reason)),
            DeliveryState::Unconfirmed(reason) => {
                Some(self.failure_note("possibly not sent", reason))
            }
            _ => None,
        }
    }

    /// Whether an entry is at least `delay_ms` old. One of unknown age counts as old enough.
    fn has_waited(&self, entry: &TimelineEntry, delay_ms: u64) -> bool {
        let is_age_known = entry.time_ms > 0 && self.clock_ms > 0;
        !is_age_known || self.clock_ms.saturating_sub(entry.time_ms) >= delay_ms
    }

    fn failure_note(&self, status: &str, reason: &str) -> StyledSpan<'static> {
        let text =
            if reason.is_empty() { status.to_owned() } else { format!("{status}: {reason}") };
        StyledSpan::new(text, self.theme.alert)
    }

    fn author_span(&self, author: &Author, max_width: u16) -> StyledSpan<'static> {
        name_span(author, max_width, self.theme.author(&author.nick))
    }

    /// The author's tag, such as `(bot)`, if they have one.
    fn tag_span(&self, author: &Author) -> Option<StyledSpan<'static>> {
        let tag = author.shown_tag()?;
        Some(StyledSpan::new(format!("({tag})"), self.theme.dim))
    }

    /// The gutter, which is the area to the left of a message: its time, and its right-aligned name.
    fn gutter(
        &self,
        name_width: u16,
        time: Option<String>,
        name: Option<StyledSpan<'static>>,
    ) -> Vec<(u16, Row<'static>)> {
        let mut segments = Vec::new();
        if let Some(time) = time {
            segments.push((0, vec![StyledSpan::new(time, self.theme.dim)]));
        }
        if let Some(name) = name {
            let padding = name_width.saturating_sub(text_width(&name.text));
            segments.push((TIME_WIDTH + padding, vec![name]));
        }
        segments
    }

    /// The time and name for the top row, whose entry may start off screen.
    fn top_gutter(&self, entry: &TimelineEntry) -> Vec<(u16, Row<'static>)> {
        match (self.names, &entry.author, entry.kind) {
            (NamePlacement::Beside(name_width), Some(author), EntryKind::Message) => {
                // Without the tag, which is off screen, the name would pass for a real user's.
                let name = match author.shown_tag() {
                    Some(tag) => StyledSpan::new(truncate(tag, name_width), self.theme.dim),
                    None => self.author_span(author, name_width),
                };
                self.gutter(name_width, self.time(entry), Some(name))
            }
            _ => Vec::new(),
        }
    }

    /// The entry's time, if it is known and relevant.
    fn time(&self, entry: &TimelineEntry) -> Option<String> {
        let is_shown =
            matches!(entry.kind, EntryKind::Message | EntryKind::Emote | EntryKind::Notice)
                && entry.time_ms > 0;
        is_shown.then(|| self.zone.minute(entry.time_ms))
    }

    /// The entry's date, or today if its time is not known yet.
    fn day(&self, entry: &TimelineEntry) -> Option<Date> {
        let time_ms = if entry.time_ms > 0 { entry.time_ms } else { self.clock_ms };
        (time_ms > 0).then(|| self.zone.day(time_ms))
    }

    fn day_name(&self, day: Date) -> String {
        let today = (self.clock_ms > 0).then(|| self.zone.day(self.clock_ms));
        day_name(day, today)
    }

    fn day_separator(&self, day: Date) -> ScreenRow<'static> {
        let name = self.day_name(day);
        let margin = self.width.saturating_sub(text_width(&name)) / 2;
        ScreenRow {
            kind: RowKind::Day,
            segments: vec![(margin, vec![StyledSpan::new(name, self.theme.dim)])],
        }
    }

    fn unread_separator(&self) -> ScreenRow<'static> {
        let line = StyledSpan::new(rule("new", self.width), self.theme.alert);
        ScreenRow { kind: RowKind::Unread, segments: vec![(0, vec![line])] }
    }

    /// The caption above the top entry: its date, and the state of the older history.
    fn caption(
        &self,
        active: &ActiveConversation,
        highest: Option<&TimelineEntry>,
    ) -> Option<String> {
        let is_first =
            highest.map(|entry| entry.id) == active.entries.first().map(|entry| entry.id);
        let day = highest.and_then(|entry| self.day(entry)).map(|day| self.day_name(day));

        let history = match active.history {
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

        match (day, history) {
            (Some(day), Some(history)) => Some(format!("{day}, {history}")),
            (day, history) => day.or(history.map(str::to_owned)),
        }
    }
}

/// An author's name. A click opens direct messages, if the author can receive them.
fn name_span(author: &Author, max_width: u16, style: Style) -> StyledSpan<'static> {
    let name = StyledSpan::new(truncate(&author.nick, max_width), style);
    if author.tag.is_some() { name } else { name.clickable(ClickTarget::Person(author.account)) }
}

fn space() -> StyledSpan<'static> {
    StyledSpan::new(" ", Style::new())
}

/// Places rows of text at a column. The first is of the kind `first_row`, and has `gutter` to its left.
fn stacked<'l>(
    first_row: RowKind,
    mut gutter: Vec<(u16, Row<'l>)>,
    column: u16,
    text: Vec<Row<'l>>,
) -> Vec<ScreenRow<'l>> {
    let mut rows = Vec::with_capacity(text.len());
    for spans in text {
        let kind = if rows.is_empty() { first_row } else { RowKind::Continuation };
        // This leaves an empty gutter for the remaining rows.
        let mut segments = std::mem::take(&mut gutter);
        segments.push((column, spans));
        rows.push(ScreenRow { kind, segments });
    }
    rows
}

/// Whether a message is grouped with the one before it, without repeating the name.
fn is_grouped(previous: &TimelineEntry, entry: &TimelineEntry) -> bool {
    previous.kind == EntryKind::Message
        && entry.kind == EntryKind::Message
        && has_same_author(previous, entry)
        && entry.quote.is_none()
        && previous.app.is_none()
        && entry.app.is_none()
}

fn has_same_author(previous: &TimelineEntry, entry: &TimelineEntry) -> bool {
    match (&previous.author, &entry.author) {
        (Some(earlier), Some(later)) => {
            // One bot can post under several names, so the names of tagged authors must match too.
            let earlier_name = earlier.tag.map(|_| &earlier.nick);
            let later_name = later.tag.map(|_| &later.nick);
            earlier.account == later.account && earlier_name == later_name
        }
        (None, None) => true,
        _ => false,
    }
}
