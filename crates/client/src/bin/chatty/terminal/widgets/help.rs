//! The help screen, which lists either commands or key bindings. This file has its contents, its
//! keys and its drawing. It covers the whole window, because it is wider than the timeline.
//!
//! The help is a list of *entries* ([`HelpRow`]). An entry has what the user types (`typed`) and a
//! description (`does`). The first entry of a group also has the group's `heading`. A wide window
//! shows these in three columns, and a narrow one stacks them. Either way, one entry can take
//! several *rows* of the screen.

use chatty_protocol::event::Rank;
use chatty_view::commands::grammar::{ParsedInput, parse};
use chatty_view::commands::help::{HelpRow, for_rank, specialist_group};
use crossterm::event::{Event, KeyCode, KeyEvent, KeyEventKind, KeyModifiers, MouseEventKind};
use ratatui::layout::Rect;
use ratatui::style::Style;

use crate::terminal::draw::canvas::Canvas;
use crate::terminal::input::keys::KEYS;
use crate::terminal::input::selection::MESSAGE_KEYS;
use crate::terminal::theme::Theme;
use crate::terminal::wrap::{Row, StyledSpan, text_width, wrap};

/// The arguments of `/help` that show the key bindings.
const KEYS_WORDS: [&str; 3] = ["keys", "key", "keyboard"];
/// Further entries for the key bindings, each as what to type and its description.
const EXTRA_KEYS: [(&str, &str); 5] = [
    ("Left, Right", "in Activity, choose a filter or the saved messages"),
    ("x, Del", "in Activity, mark an item as read, or remove a saved message"),
    (":name:", "insert an emoji; Tab completes its name"),
    ("Shift and mouse", "select text (on a Mac: Option, or Fn)"),
    ("Alt on a Mac", "Option, once your terminal sends it as Meta, or Esc+"),
];
/// The gap between two columns.
const GAP: u16 = 2;
/// The narrowest column for descriptions. With less space, the parts of an entry are stacked.
const DESCRIPTION_MIN_WIDTH: u16 = 24;
/// The rows scrolled per wheel notch.
const WHEEL_ROWS: usize = 3;
/// The rows scrolled per page.
const PAGE_ROWS: usize = 15;

/// The open help screen.
#[derive(Debug)]
pub struct Help {
    entries: Vec<HelpRow>,
    /// The first visible row. Scrolling can move it past the end, because the number of rows is
    /// only known when drawing. [`draw`] reports the row that it used, which the event loop stores
    /// here.
    pub at: usize,
}

/// A text, and the column at which it starts in its row.
struct Segment<'a> {
    column: u16,
    spans: Row<'a>,
}

/// How the help screen responds to an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HelpOutcome {
    /// It stays open, and may have scrolled.
    Handled,
    /// It closes.
    Close,
    /// It closes, and the event is handled as usual.
    CloseAndForward,
    /// It stays open, and the event is handled as usual.
    Forward,
}

impl Help {
    /// The help screen that a typed line asks for, if any. A question about a single command, such
    /// as `/help join`, also returns `None`, because its answer appears in the timeline.
    ///
    /// `rank` is the user's role in the active room, or `None` without a room.
    pub fn for_command(line: &str, rank: Option<Rank>) -> Option<Self> {
        if line.trim() == "/keys" {
            return Some(Self::keys());
        }

        let ParsedInput::Help(topic) = parse(line) else { return None };
        let Some(topic) = topic else { return Some(Self::commands(rank)) };
        if KEYS_WORDS.contains(&topic.to_lowercase().as_str()) {
            return Some(Self::keys());
        }

        // Some groups of commands have a page of their own, such as `/help ops`.
        let entries = specialist_group(&topic)?;
        Some(Self { entries, at: 0 })
    }

    /// The help screen with the commands for a user of this rank. `None` means no room is active.
    pub fn commands(rank: Option<Rank>) -> Self {
        let mut entries = for_rank(rank);
        entries.push(HelpRow {
            heading: "",
            typed: "/help keys".to_owned(),
            does: "keyboard shortcuts",
        });
        Self { entries, at: 0 }
    }

    /// The help screen with the key bindings.
    pub fn keys() -> Self {
        let general = KEYS.iter().map(|binding| (binding.keys.join(", "), binding.description));
        // Tab selects a message.
        let for_messages = MESSAGE_KEYS
            .iter()
            .map(|binding| (format!("Tab, then {}", binding.key), binding.description));
        let extra = EXTRA_KEYS.map(|(typed, does)| (typed.to_owned(), does));

        let keys = general.chain(for_messages).chain(extra);
        let entries = keys.map(|(typed, does)| HelpRow { heading: "", typed, does });
        Self { entries: entries.collect(), at: 0 }
    }

    /// Handles an event while the help is open.
    pub fn on_event(&mut self, event: &Event) -> HelpOutcome {
        match event {
            Event::Key(KeyEvent { kind: KeyEventKind::Release, .. }) => {
                return HelpOutcome::Forward;
            }
            Event::Key(key) => match key.code {
                KeyCode::Up => self.at = self.at.saturating_sub(1),
                KeyCode::Down => self.at = self.at.saturating_add(1),
                KeyCode::PageUp => self.at = self.at.saturating_sub(PAGE_ROWS),
                KeyCode::PageDown | KeyCode::Char(' ') => {
                    self.at = self.at.saturating_add(PAGE_ROWS);
                }
                KeyCode::Home => self.at = 0,
                KeyCode::End => self.at = usize::MAX,
                KeyCode::Esc | KeyCode::Enter | KeyCode::F(1) | KeyCode::Char('q') => {
                    return HelpOutcome::Close;
                }
                KeyCode::Char('c') if key.modifiers.contains(KeyModifiers::CONTROL) => {
                    return HelpOutcome::Close;
                }
                _ => return HelpOutcome::CloseAndForward,
            },
            Event::Mouse(mouse) => match mouse.kind {
                MouseEventKind::ScrollUp => self.at = self.at.saturating_sub(WHEEL_ROWS),
                MouseEventKind::ScrollDown => self.at = self.at.saturating_add(WHEEL_ROWS),
                MouseEventKind::Down(_) => return HelpOutcome::Close,
                _ => return HelpOutcome::Forward,
            },
            Event::Paste(_) => return HelpOutcome::CloseAndForward,
            Event::FocusGained | Event::FocusLost | Event::Resize(..) => {
                return HelpOutcome::Forward;
            }
        }
        HelpOutcome::Handled
    }

    /// Lays all entries out in rows of this width.
    fn rows(&self, width: u16, theme: &Theme) -> Vec<Vec<Segment<'_>>> {
        let heading_widths = self.entries.iter().map(|entry| text_width(entry.heading));
        let heading_width = heading_widths.max().unwrap_or(0);
        let typed_widths = self.entries.iter().map(|entry| text_width(&entry.typed));
        let typed_width = typed_widths.max().unwrap_or(0);

        // Where the second and third columns would start. The key bindings have no headings.
        let typed_column = if heading_width > 0 { heading_width + GAP } else { 0 };
        let description_column = typed_column.saturating_add(typed_width).saturating_add(GAP);
        let columns_fit = width >= description_column.saturating_add(DESCRIPTION_MIN_WIDTH);

        let mut rows = Vec::new();
        for entry in &self.entries {
            let heading = vec![StyledSpan::new(entry.heading, theme.accent)];
            let typed = StyledSpan::new(entry.typed.as_str(), theme.unread);
            let description = [StyledSpan::new(entry.does, Style::new())];

            if columns_fit {
                let mut row = vec![
                    Segment { column: 0, spans: heading },
                    Segment { column: typed_column, spans: vec![typed] },
                ];
                // `take` empties `row`, so any further rows have only the description.
                for spans in wrap(&description, width - description_column) {
                    row.push(Segment { column: description_column, spans });
                    rows.push(std::mem::take(&mut row));
                }
            } else {
                if !entry.heading.is_empty() {
                    rows.push(vec![Segment { column: 0, spans: heading }]);
                }
                for spans in wrap(&[typed], width) {
                    rows.push(vec![Segment { column: 0, spans }]);
                }
                for spans in wrap(&description, width.saturating_sub(GAP)) {
                    rows.push(vec![Segment { column: GAP, spans }]);
                }
            }
        }
        rows
    }
}

/// Draws the help over everything else.
pub fn draw(canvas: &mut Canvas<'_>, area: Rect, help: &Help) {
    canvas.clear(area);

    // There is a margin of one column on each side, and the last row has the key hints.
    let left = area.x + 1;
    let width = area.width.saturating_sub(2);
    let hints_y = area.bottom().saturating_sub(1);
    let height = usize::from(area.height.saturating_sub(1));

    let rows = help.rows(width, canvas.theme);
    let first_row = help.at.min(rows.len().saturating_sub(height));
    for (row, y) in rows.iter().skip(first_row).zip(area.top()..hints_y) {
        for Segment { column, spans } in row {
            canvas.put(left + column, y, width.saturating_sub(*column), spans);
        }
    }

    let can_scroll = rows.len() > height;
    let hints = if can_scroll { "Up, Down, PgUp, PgDn more   Esc back" } else { "Esc back" };
    canvas.text(left, hints_y, width, hints, canvas.theme.dim);
    canvas.drawn.help_at = first_row;

    // The help hides the cursor and the messages, which must therefore not be marked as read.
    canvas.drawn.shown.clear();
    canvas.drawn.cursor = None;
    canvas.drawn.lowest = None;
    canvas.drawn.highest = None;
}

#[cfg(test)]
mod tests {
    use chatty_reference::{Table, assert_current};

    use super::*;
    use crate::terminal::wrap::row_width;

    #[test]
    fn reference_lists_every_key() {
        let mut table = Table::new(&["Key", "Action"]);
        Help::keys().entries.iter().for_each(|key| table.row(&[&key.typed, key.does]));
        assert_current("commands.md", "keys", table);
    }

    /// The first word of each entry.
    fn words(help: Option<Help>) -> Vec<String> {
        let entries = help.unwrap().entries.into_iter();
        entries.map(|entry| entry.typed.split([' ', ',']).next().unwrap().to_owned()).collect()
    }

    #[test]
    fn topics_open_help_screen_but_single_commands_do_not() {
        assert!(words(Help::for_command("/help ops", None)).contains(&"/ban".to_owned()));
        assert!(words(Help::for_command("/help OWNER", None)).contains(&"/suspend".to_owned()));
        for keys in ["/help keys", "/keys "] {
            assert_eq!(words(Help::for_command(keys, None))[0], "Ctrl-K", "{keys}");
        }
        assert!(
            ["/help join", "help", "hello"]
                .iter()
                .all(|input| Help::for_command(input, None).is_none())
        );
    }

    #[test]
    fn help_fits_small_and_narrow_windows() {
        assert!(Help::commands(Some(Rank::Member)).rows(78, &Theme::PLAIN).len() < 24);
        for help in [Help::commands(Some(Rank::Founder)), Help::keys()] {
            for width in [38, 58, 78, 118] {
                let rows = help.rows(width, &Theme::PLAIN);
                let segments = rows.iter().flatten();
                let ends = segments.map(|segment| segment.column + row_width(&segment.spans));
                assert!(ends.max() <= Some(width), "{width}");
            }
        }
    }

    #[test]
    fn arrows_scroll_and_letters_are_forwarded() {
        let mut help = Help::keys();
        let mut press = |code: KeyCode| (help.on_event(&Event::Key(code.into())), help.at);
        assert_eq!(press(KeyCode::Down), (HelpOutcome::Handled, 1));
        assert_eq!(press(KeyCode::PageUp), (HelpOutcome::Handled, 0));
        assert_eq!(press(KeyCode::Char('h')), (HelpOutcome::CloseAndForward, 0));
        assert_eq!(press(KeyCode::Esc), (HelpOutcome::Close, 0));
    }
}
