//! The types that pass between the terminal's event loop and its drawing code.
//!
//! A frame is drawn from two inputs. One is a snapshot of the *view* (the `chatty_view` crate),
//! which holds the chat's state. The other is [`UiState`], which holds what only the terminal
//! knows, such as the scroll position. Drawing returns a [`FrameLayout`], which says where things
//! ended up. The event loop needs that for clicks, for scrolling, and to mark messages as read.
//!
//! The *timeline* shows the active conversation's *entries*, such as messages and joins. An entry
//! takes one or more *rows* of the screen. The user types in the *composer* below the timeline.
//! The *Activity* pane lists their mentions and thread replies.
//!
//! This file also formats local times ([`LocalZone`]) and durations for display.

use chatty_protocol::features::account::notifications::OFFSETS_MAX;
use chatty_protocol::id::AccountId;
use chatty_view::emoji::NamedEmoji;
use chatty_view::{Action, ConversationId, EntryId};
use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::{Offset, TimeZone};
use ratatui::layout::{Position, Rect};

use super::input::keys::QuitPrompt;
use super::input::search::SearchPanel;
use super::input::selection::SelectionAction;
use super::input::switcher::{self, SwitcherRow};
use super::widgets::help::Help;

/// How far ahead [`LocalZone::offsets`] looks: two years.
const OFFSETS_AHEAD_MS: u64 = 2 * 366 * 86_400_000;

/// The terminal's own state, as needed for drawing.
pub struct UiState<'a> {
    /// The composer's contents.
    pub composer: ComposerLayout,
    /// The emoji that Tab offers for the name being typed.
    pub emoji: &'a [NamedEmoji],
    /// The quick switcher or the emoji picker, while one is open.
    pub switcher: Option<&'a SwitcherView>,
    /// The search panel, while it is open.
    pub search: Option<&'a SearchPanel>,
    /// The index of the selected item, while the Activity pane is open.
    pub activity: Option<usize>,
    /// What receives the keys.
    pub focus: Focus,
    /// Whether the user was asked to press Ctrl-C again.
    pub quit_prompt: QuitPrompt,
    /// How many rows of the bottom visible entry are below the timeline's edge.
    pub rows_below: u16,
    /// Whether the first unread entry has been on the screen, or is read by now.
    pub has_shown_unread: bool,
    /// Whether the timeline has skipped unread messages to show a command's output.
    pub has_skipped_unread: bool,
    /// The time zone for displayed times.
    pub zone: &'a LocalZone,
    /// Whether the sidebars are shown.
    pub sidebars: Sidebars,
    /// The row to which the user has scrolled the conversation list. With `None`, the list shows
    /// the page that has the active conversation.
    pub list_from: Option<usize>,
    /// A description of the running uploads and downloads, if there are any.
    pub transfers: Option<String>,
    /// The help, while it is open.
    pub help: Option<&'a Help>,
}

/// Whether the sidebars are shown beside the timeline.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Sidebars {
    /// The conversation list and the member list are shown if they fit.
    #[default]
    Shown,
    /// Hidden, so that selecting several rows with the mouse copies only the messages.
    Hidden,
}

/// The composer's text, wrapped to at most `draw::composer_width` columns.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ComposerLayout {
    /// All rows. The drawing code decides which are visible.
    pub rows: Vec<String>,
    /// The cursor's column and row. The column may be just past the end of a full row.
    pub cursor: (u16, u16),
}

/// The quick switcher or the emoji picker, ready to draw. Both are a query above a list of matches.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SwitcherView {
    /// What is shown while the query is empty.
    pub placeholder: &'static str,
    /// The query.
    pub typed: String,
    /// The matches, best first.
    pub matches: Vec<SwitcherMatch>,
    /// The index of the selected match.
    pub at: usize,
}

/// A row of the quick switcher or the emoji picker. The counts are 0 unless it is a conversation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SwitcherMatch {
    /// The row's text.
    pub label: String,
    /// The number of unread messages.
    pub unread: u8,
    /// The number of mentions.
    pub mentions: u8,
}

impl SwitcherView {
    /// Prepares the open quick switcher for drawing.
    pub fn of(open: &switcher::Switcher) -> Self {
        let matches = open.rows().into_iter().map(|row| switcher_match(open, row)).collect();
        Self {
            placeholder: "Jump to a room or person",
            typed: open.query().text().to_owned(),
            matches,
            at: open.at(),
        }
    }
}

/// The label and the counts for one row of the open switcher.
fn switcher_match(open: &switcher::Switcher, row: SwitcherRow<'_>) -> SwitcherMatch {
    let label = match row {
        SwitcherRow::Known(conversation) => {
            let sigil = if matches!(conversation.id, ConversationId::Person(_)) { "@" } else { "" };
            return SwitcherMatch {
                label: format!("{sigil}{}", conversation.name),
                unread: conversation.unread,
                mentions: conversation.mentions,
            };
        }
        SwitcherRow::Unjoined(name) => format!("join #{name}"),
        SwitcherRow::Room(name) => {
            // Enter only creates a room once the user has selected this row deliberately, and then
            // the label says so. This row is always the last one.
            let is_deliberate = open.is_selected();
            let is_ready_to_create = is_deliberate && open.at() + 1 == open.rows().len();
            let prompt = if is_ready_to_create { "Press Enter to " } else { "" };
            format!("{prompt}join or create #{name}")
        }
        SwitcherRow::Person(name) => format!("message @{name}"),
    };
    SwitcherMatch { label, ..SwitcherMatch::default() }
}

/// What receives the keys.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Focus {
    /// The composer.
    #[default]
    Composer,
    /// The selected entry.
    Line(EntryId),
    /// The question whether to delete the selected entry.
    ConfirmDelete(EntryId),
    /// The selected entry, whose link has just been copied.
    LinkCopied(EntryId),
}

impl Focus {
    /// The selected entry, or `None` if the composer has the focus.
    pub const fn entry(self) -> Option<EntryId> {
        match self {
            Self::Composer => None,
            Self::Line(id) | Self::ConfirmDelete(id) | Self::LinkCopied(id) => Some(id),
        }
    }
}

/// How far the timeline is scrolled, given by the row at its bottom edge. Naming an entry would not
/// be enough, because an entry can be taller than the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ScrollPosition {
    /// The bottom visible entry.
    pub line: EntryId,
    /// How many of its rows are below the bottom edge.
    pub rows_below: u16,
}

/// Where the unread entries start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum UnreadPosition {
    /// Nowhere, or below the visible entries.
    #[default]
    Nowhere,
    /// At this entry, which is on the screen.
    Here(EntryId),
    /// Above the visible entries.
    Above,
}

/// Something that can be clicked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClickTarget {
    /// A conversation.
    Conversation(ConversationId),
    /// The label that opens or closes the Activity pane, in the conversation list or the header.
    Activity,
    /// The item with this index in the quick switcher, the emoji picker, the search results or
    /// Activity.
    SwitcherMatch(usize),
    /// A timeline entry.
    Line(EntryId),
    /// A URL to open.
    Link(String),
    /// A user.
    Person(AccountId),
    /// The indicator that scrolls to the newest entry.
    Newest,
    /// The indicator that scrolls to the first unread entry.
    FirstUnread,
    /// A reaction, a quote, or something else that stands for an action of the view.
    Act(Action),
    /// A key hint in the footer, such as `r reply`, which acts on the selected message.
    Selection(SelectionAction),
}

/// The layout of a drawn frame.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FrameLayout {
    /// The cursor's position, if it is shown.
    pub cursor: Option<Position>,
    /// The lowest entry whose last row is visible. The conversation counts as read up to here.
    pub lowest: Option<EntryId>,
    /// The entries that can be read: most of each is visible, or it fills half of the timeline.
    pub shown: Vec<EntryId>,
    /// The highest entry that is at least partly visible.
    pub highest: Option<EntryId>,
    /// How many rows of the highest entry are above the top edge.
    pub rows_above: usize,
    /// Where the unread entries start.
    pub unread: UnreadPosition,
    /// The area of the conversation list.
    pub list: Rect,
    /// The first visible row of the conversation list.
    pub list_from: usize,
    /// The area of the composer's text.
    pub composer: Rect,
    /// How many of the composer's rows are scrolled out above that area, in a small window.
    pub composer_rows_above: u16,
    /// The timeline's height in rows, which is also the most entries that it can show.
    pub timeline_rows: u16,
    /// For each timeline row, from top to bottom, the scroll position that would make it the bottom
    /// row. So going to the first position scrolls up by one page.
    pub rows: Vec<ScrollPosition>,
    /// The first visible row of the help.
    pub help_at: usize,
    /// The clickable areas and their targets. Where areas overlap, the smallest gets the click.
    pub hits: Vec<(Rect, ClickTarget)>,
}

/// The local time zone, for displaying times.
pub struct LocalZone(pub TimeZone);

impl LocalZone {
    /// The zone that `$TZ` or the system's settings name. Falls back to UTC.
    pub fn system() -> Self {
        Self(TimeZone::try_system().unwrap_or(TimeZone::UTC))
    }

    /// The date of a time in Unix milliseconds.
    pub fn day(&self, unix_ms: u64) -> Date {
        self.0.to_datetime(timestamp(unix_ms)).date()
    }

    /// The time of day, such as `16:02`.
    pub fn minute(&self, unix_ms: u64) -> String {
        self.0.to_datetime(timestamp(unix_ms)).strftime("%H:%M").to_string()
    }

    /// `16:02` for a time today, and otherwise `17 Dec`, with the year if it is not the current
    /// one.
    pub fn time_or_day(&self, unix_ms: u64, now_ms: u64) -> String {
        let day = self.day(unix_ms);
        let today = self.day(now_ms);
        if day == today {
            self.minute(unix_ms)
        } else if day.year() == today.year() {
            day.strftime("%-d %b").to_string()
        } else {
            day.strftime("%-d %b %Y").to_string()
        }
    }

    /// The zone's current offset from UTC and its upcoming changes, which are sent to the servers
    /// as the user's time zone.
    ///
    /// Each pair is the Unix millisecond from which an offset applies, and that offset in minutes
    /// ahead of UTC. The current offset is first, and applies from time 0.
    pub fn offsets(&self, now_ms: u64) -> Vec<(u64, i16)> {
        let now = timestamp(now_ms);
        let mut offsets = vec![(0, offset_minutes(self.0.to_offset(now)))];
        for change in self.0.following(now) {
            let Ok(from_ms) = u64::try_from(change.timestamp().as_millisecond()) else { break };
            let is_too_far_ahead = from_ms.saturating_sub(now_ms) >= OFFSETS_AHEAD_MS;
            if is_too_far_ahead || offsets.len() >= OFFSETS_MAX {
                break;
            }
            offsets.push((from_ms, offset_minutes(change.offset())));
        }
        offsets
    }
}

fn offset_minutes(offset: Offset) -> i16 {
    i16::try_from(offset.seconds() / 60).unwrap_or_default()
}

/// Converts Unix milliseconds to a timestamp. A server's clock can have any value, so one that is
/// out of range becomes the latest timestamp.
fn timestamp(unix_ms: u64) -> Timestamp {
    let timestamp = i64::try_from(unix_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    timestamp.unwrap_or(Timestamp::MAX)
}

/// Formats a date as `Friday, 18 December`. Adds the year if `today` is known and in another year.
pub fn day_name(day: Date, today: Option<Date>) -> String {
    let is_this_year = today.is_none_or(|today| today.year() == day.year());
    let form = if is_this_year { "%A, %-d %B" } else { "%A, %-d %B %Y" };
    day.strftime(form).to_string()
}

/// Formats a duration in its largest unit: `12s`, `20m`, `3h`, `5d`.
pub fn format_duration(ms: u64) -> String {
    match ms / 1000 {
        seconds @ 0..60 => format!("{seconds}s"),
        seconds @ 60..3600 => format!("{}m", seconds / 60),
        seconds @ 3600..86_400 => format!("{}h", seconds / 3600),
        seconds => format!("{}d", seconds / 86_400),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_use_local_zone() {
        let zone = LocalZone(TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap());
        // 23:30 UTC on 17 December 2026.
        let before_utc_midnight = 1_797_550_200_000;
        assert_eq!(zone.minute(before_utc_midnight), "00:30");
        let day = zone.day(before_utc_midnight);
        assert_eq!(day_name(day, Some(day)), "Friday, 18 December");
        assert_eq!(day_name(day, Some(zone.day(0))), "Friday, 18 December 2026");
        assert!(zone.minute(u64::MAX).contains(':'), "a server's clock can say anything");
    }

    #[test]
    fn offsets_follow_daylight_saving_time_for_two_years() {
        let zone = LocalZone(TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap());
        // 17 December 2026, and 01:00 UTC on 28 March 2027.
        let now = 1_797_550_200_000;
        let summer_time_start = 1_806_195_600_000;
        let offsets = zone.offsets(now);
        assert_eq!(offsets[..2], [(0, 60), (summer_time_start, 120)]);
        assert_eq!(
            offsets.iter().map(|offset| offset.1).collect::<Vec<_>>(),
            [60, 120, 60, 120, 60]
        );
        assert_eq!(LocalZone(TimeZone::UTC).offsets(now), [(0, 0)]);
    }

    #[test]
    fn duration_uses_largest_unit() {
        let formatted = [59, 60, 7199, 7200, 86_400].map(|seconds| format_duration(seconds * 1000));
        assert_eq!(formatted, ["59s", "1m", "1h", "2h", "1d"]);
    }
}
