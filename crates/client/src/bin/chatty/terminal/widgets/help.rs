//! The help screen: the commands of the active conversation, or the key bindings. It covers the
//! whole window, because it is wider than the timeline.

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
/// What users need to know besides the key bindings.
const EXTRA_KEYS: [(&str, &str); 5] = [
    ("Left, Right", "in Activity, choose a filter or the saved messages"),
    ("x, Del", "in Activity, mark an item as read, or remove a saved message"),
    (":name:", "insert an emoji; Tab completes its name"),
    ("Shift and mouse", "select text (on a Mac: Option, or Fn)"),
    ("Alt on a Mac", "Option, once your terminal sends it as Meta, or Esc+"),
];
/// The gap between two columns.
const GAP: u16 = 2;
/// A description is shown beside its entry if it has this many columns there, otherwise below.
const DESCRIPTION_MIN_WIDTH: u16 = 24;
/// The rows scrolled per wheel notch and per page.
const WHEEL_ROWS: usize = 3;
const PAGE_ROWS: usize = 15;

/// The open help screen.
#[derive(Debug)]
pub struct Help {
    entries: Vec<HelpRow>,
    /// The first visible row.
    pub at: usize,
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
    /// The help screen that a typed line requests. Returns `None` if there is none, or if it asks
    /// about one command, which the view explains. `rank` is the user's role in the active room, or
    /// `None` without a room.
    pub fn for_command(line: &str, rank: Option<Rank>) -> Option<Self> {
        if line.trim() == "/keys" {
            return Some(Self::keys());
        }
        let ParsedInput::Help(about) = parse(line) else { return None };
        let Some(about) = about else { return Some(Self::commands(rank)) };
        if KEYS_WORDS.contains(&about.to_lowercase().as_str()) {
            return Some(Self::keys());
        }
        Some(Self { entries: specialist_group(&about)?, at: 0 })
    }

    /// The commands available in the active conversation.
    pub fn commands(rank: Option<Rank>) -> Self {
        let mut entries = for_rank(rank);
        entries.push(HelpRow {
            heading: "",
            typed: "/help keys".to_owned(),
            does: "keyboard shortcuts",
        });
        Self { entries, at: 0 }
    }

    /// The key bindings.
    pub fn keys() -> Self {
        let keys = KEYS.iter().map(|key| (key.keys.join(", "), key.description));
        let message =
            MESSAGE_KEYS.iter().map(|key| (format!("Tab, then {}", key.key), key.description));
        let keys =
            keys.chain(message).chain(EXTRA_KEYS.map(|(typed, does)| (typed.to_owned(), does)));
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

    /// Lays the help out for this width. Each row has spans with their start columns.
    fn rows(&self, width: u16, theme: &Theme) -> Vec<Vec<(u16, Row<'_>)>> {
        let headings = self.entries.iter().map(|entry| text_width(entry.heading)).max();
        let headings = headings.filter(|widest| *widest > 0).map_or(0, |widest| widest + GAP);
        let typed =
            self.entries.iter().map(|entry| text_width(&entry.typed)).max().unwrap_or_default();
        let beside = headings.saturating_add(typed).saturating_add(GAP);
        let is_beside = width >= beside.saturating_add(DESCRIPTION_MIN_WIDTH);

        let mut rows = Vec::new();
        for entry in &self.entries {
            let heading = vec![StyledSpan::new(entry.heading, theme.accent)];
            let typed = StyledSpan::new(entry.typed.as_str(), theme.unread);
            let does = [StyledSpan::new(entry.does, Style::new())];
            if is_beside {
                let mut row = vec![(0, heading), (headings, vec![typed])];
                for does in wrap(&does, width - beside) {
                    row.push((beside, does));
                    rows.push(std::mem::take(&mut row));
                }
                continue;
            }

            if !entry.heading.is_empty() {
                rows.push(vec![(0, heading)]);
            }
            rows.extend(wrap(&[typed], width).into_iter().map(|row| vec![(0, row)]));
            let does = wrap(&does, width.saturating_sub(GAP));
            rows.extend(does.into_iter().map(|row| vec![(GAP, row)]));
        }
        rows
    }
}

/// Draws the help over everything else.
pub fn draw(canvas: &mut Canvas<'_>, area: Rect, help: &Help) {
    canvas.clear(area);
    let width = area.width.saturating_sub(2);
    let rows = help.rows(width, canvas.theme);
    let fits = usize::from(area.height.saturating_sub(1));
    let at = help.at.min(rows.len().saturating_sub(fits));
    let last = area.bottom().saturating_sub(1);
    for (row, y) in rows.iter().skip(at).zip(area.top()..last) {
        for (column, pieces) in row {
            canvas.put(area.x + 1 + column, y, width.saturating_sub(*column), pieces);
        }
    }

    let keys = if rows.len() > fits { "Up, Down, PgUp, PgDn more   Esc back" } else { "Esc back" };
    canvas.text(area.x + 1, last, width, keys, canvas.theme.dim);
    canvas.drawn.help_at = at;

    // No messages are visible, and there is no cursor.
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
        entries.map(|entries| entries.typed.split([' ', ',']).next().unwrap().to_owned()).collect()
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
                let ends = rows.iter().flatten().map(|(at, row)| at + row_width(row));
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
