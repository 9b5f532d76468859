//! What passes between the run loop and the drawing: what the terminal keeps itself, and where things stand
//! on the screen. All else comes from the view.

use chatty_core::id::AccountId;
use chatty_view::{ConversationId, EntryId};
use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use ratatui::layout::{Position, Rect};

use super::help::Help;
use super::jump::{self, Row};
use super::keys::Leaving;

/// What the terminal keeps itself.
pub struct Own<'a> {
    /// The box, as it is being written.
    pub boxed: Boxed,
    /// The list to jump from, while it is open.
    pub jump: Option<&'a Jump>,
    /// Where the keys go.
    pub focus: Focus,
    /// Whether the person was asked to press Ctrl-C once more.
    pub leaving: Leaving,
    /// How far back one has scrolled within the lowest line: see [`Place::lift`].
    pub lift: u16,
    /// Whether the first new line was on the screen before.
    pub knows_new: bool,
    /// How time is written.
    pub zone: &'a Zone,
    /// What stands beside the lines.
    pub sides: Sides,
    /// From which row on the list is seen; `None`: around the conversation in front.
    pub list_from: Option<usize>,
    /// The help, while it is open.
    pub help: Option<&'a Help>,
}

/// What stands beside the lines.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Sides {
    /// The list and the people, if there is room.
    #[default]
    Shown,
    /// Nothing: whoever selects several rows with the mouse gets the text alone.
    Away,
}

/// The text in the box, broken into rows of at most `draw::box_width` columns.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Boxed {
    /// All of them: which ones are seen is decided by the drawing.
    pub rows: Vec<String>,
    /// Column and row of the cursor. It may stand behind a full row.
    pub cursor: (u16, u16),
}

/// The list to jump from.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Jump {
    /// What was typed.
    pub typed: String,
    /// What it may mean, the likeliest first.
    pub found: Vec<Found>,
    /// Which of them is chosen.
    pub at: usize,
}

/// A row of it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Found {
    /// How it is written.
    pub label: String,
    /// Lines in it that I have not seen.
    pub unread: u8,
    /// Lines that call me.
    pub calls: u8,
}

impl Jump {
    /// The open list, in words.
    pub fn of(open: &jump::Jump) -> Self {
        let row = |row: Row<'_>| match row {
            Row::Known(entry) => {
                let mark = if matches!(entry.id, ConversationId::Person(_)) { "@" } else { "" };
                let label = format!("{mark}{}", entry.name);
                Found { label, unread: entry.unread, calls: entry.mentions }
            }
            Row::Unjoined(name) => Found { label: format!("join #{name}"), ..Found::default() },
            Row::Room(name) => {
                let is_asking = open.is_selected() && open.at() + 1 == open.rows().len();
                let prompt = if is_asking { "Press Enter to " } else { "" };
                Found { label: format!("{prompt}join or create #{name}"), ..Found::default() }
            }
            Row::Person(name) => Found { label: format!("message @{name}"), ..Found::default() },
        };
        let found = open.rows().into_iter().map(row).collect();
        Self { typed: open.letters().text().to_owned(), found, at: open.at() }
    }
}

/// Where the keys go.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Focus {
    /// Into the box.
    #[default]
    Box,
    /// To a line, to say it again or take it away.
    Line(EntryId),
}

/// A place to look from. Lines can be higher than the screen, so it is finer than a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Place {
    /// The lowest line seen.
    pub line: EntryId,
    /// How many of its rows are below the edge.
    pub lift: u16,
}

/// Where the new lines begin.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum New {
    /// Nowhere, or below what is seen.
    #[default]
    Nowhere,
    /// With this line, which is on the screen.
    Here(EntryId),
    /// Above what is seen.
    Above,
}

/// Something that can be clicked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Hit {
    /// A conversation.
    Conversation(ConversationId),
    /// That row of the list to jump from.
    Found(usize),
    /// A line.
    Line(EntryId),
    /// An address to open.
    Link(String),
    /// Somebody.
    Person(AccountId),
    /// The way back to the newest line.
    Newest,
    /// The way to the first new line.
    FirstNew,
}

/// Where things stand on the screen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Drawn {
    /// The cursor; `None`: there is none.
    pub cursor: Option<Position>,
    /// The lowest line whose end is seen: all up to it was on the screen.
    pub lowest: Option<EntryId>,
    /// The highest line of which anything is seen.
    pub highest: Option<EntryId>,
    /// Where the new lines begin.
    pub new: New,
    /// Where the list is.
    pub list: Rect,
    /// Its first row that is seen.
    pub list_from: usize,
    /// Where the text of the box is.
    pub boxed: Rect,
    /// How many rows there are for lines. More lines than this can't be seen, so ask for no more.
    pub fits: u16,
    /// For each row of the lines, from top to bottom, where to look from so that it becomes the lowest one:
    /// the first is a page back.
    pub rows: Vec<Place>,
    /// The first row of the help that is seen.
    pub help_at: usize,
    /// What can be clicked. What comes later lies on top.
    pub hits: Vec<(Rect, Hit)>,
}

/// How time is written: as the clocks here show it.
pub struct Zone(pub TimeZone);

impl Zone {
    /// By `$TZ`, else by the system's setting.
    pub fn here() -> Self {
        Self(TimeZone::try_system().unwrap_or(TimeZone::UTC))
    }

    /// The day of a moment in unix milliseconds.
    pub fn day(&self, unix_ms: u64) -> Date {
        self.0.to_datetime(timestamp(unix_ms)).date()
    }

    /// `16:02`.
    pub fn minute(&self, unix_ms: u64) -> String {
        self.0.to_datetime(timestamp(unix_ms)).strftime("%H:%M").to_string()
    }
}

/// A server's clock can say anything.
fn timestamp(unix_ms: u64) -> Timestamp {
    let told = i64::try_from(unix_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    told.unwrap_or(Timestamp::MAX)
}

/// `Friday, 18 December`, with the year if it is another than today's.
pub fn day_name(day: Date, today: Option<Date>) -> String {
    let is_this_year = today.is_none_or(|today| today.year() == day.year());
    let form = if is_this_year { "%A, %-d %B" } else { "%A, %-d %B %Y" };
    day.strftime(form).to_string()
}

/// How long something lasts, in its largest unit: `12s`, `20m`, `3h`, `5d`.
pub fn lasting(ms: u64) -> String {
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
    fn time_is_told_by_the_clocks_here() {
        let zone = Zone(TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap());
        // 23:30 UTC on 17 December 2026.
        let late = 1_797_550_200_000;
        assert_eq!(zone.minute(late), "00:30");
        let day = zone.day(late);
        assert_eq!(day_name(day, Some(day)), "Friday, 18 December");
        assert_eq!(day_name(day, Some(zone.day(0))), "Friday, 18 December 2026");
        assert!(zone.minute(u64::MAX).contains(':'), "a server's clock can say anything");
    }

    #[test]
    fn how_long_something_lasts_is_told_in_its_largest_unit() {
        let told = [59, 60, 7199, 7200, 86_400].map(|seconds| lasting(seconds * 1000));
        assert_eq!(told, ["59s", "1m", "1h", "2h", "1d"]);
    }
}
