//! Scrolling the timeline: computes the position after a step up or down.

use chatty_view::{Action, EntryId, Snapshot, Viewport};
use ratatui::buffer::Buffer;

use super::keys::Scroll;
use crate::terminal::state::{ComposerLayout, Focus, FrameLayout, ScrollPosition, UiState};
use crate::terminal::{TerminalApp, draw};

/// The rows that stay visible when paging.
const OVERLAP: usize = 2;

impl TerminalApp {
    pub(crate) fn scroll(&mut self, scroll: Scroll) {
        let (is_up, screen) = (matches!(scroll, Scroll::Up(_) | Scroll::PageUp), self.snapshot(0));
        if is_up && self.cleared.take_if(|cleared| cleared.is_active(&screen)).is_some() {
            return; // The cleared messages are visible again.
        }
        let page = usize::from(self.drawn.timeline_rows).saturating_sub(OVERLAP).max(1);
        match scroll {
            Scroll::Newest => self.scroll_position = None,
            Scroll::Up(rows) => self.up(rows),
            Scroll::PageUp => self.up(page),
            Scroll::Down(rows) => self.down(rows),
            Scroll::PageDown => self.down(page),
            Scroll::Oldest => {
                // Go to the first loaded page. More is loaded once it is visible.
                let line = self.view.below(None, usize::from(self.drawn.timeline_rows));
                self.scroll_position = line.map(|line| ScrollPosition { line, rows_below: 0 });
                self.view.act(Action::LoadOlder);
            }
            Scroll::FirstUnread => {
                self.seeks_unread = true;
                self.view.act(Action::LoadFirstUnread);
            }
        }
    }

    /// The snapshot at the scroll position. The position is reset if another conversation became
    /// active or the timeline was reloaded.
    pub(crate) fn scrolled_snapshot(&mut self, lines: usize) -> Snapshot {
        if self.seeks_unread
            && let Some(line) = self.snapshot(1).active.and_then(|front| front.first_unread)
        {
            self.seeks_unread = false;
            self.scroll_to_unread(line);
        }
        let screen = self.snapshot(lines);
        let lowest = screen.active.as_ref().and_then(|front| front.entries.last());
        let lowest = lowest.map(|line| line.id);
        if self.scroll_position.is_none_or(|place| lowest == Some(place.line)) {
            return screen;
        }
        self.scroll_position = None;
        self.snapshot(lines)
    }

    /// Scrolls so that an entry's first row, or its separator, is near the top.
    fn scroll_to_unread(&mut self, line: EntryId) {
        let first_row = ScrollPosition { line, rows_below: u16::MAX };
        self.scroll_position = self.draw_offscreen(Some(first_row)).rows.last().copied();
        self.down(usize::from(self.drawn.timeline_rows).saturating_sub(OVERLAP));
    }

    fn up(&mut self, rows: usize) {
        let places = &self.drawn.rows;
        let last = places.len().saturating_sub(1);
        if let Some(place) = places.get(last.saturating_sub(rows)).or(places.first()) {
            self.scroll_position = Some(*place);
        }
    }

    /// Entries vary in height, so this finds the position `rows` below by drawing off screen.
    fn down(&mut self, rows: usize) {
        let Some(now) = self.scroll_position else { return };
        let mut lines = rows;
        loop {
            let below = self.view.below(Some(now.line), lines);
            let drawn =
                self.draw_offscreen(below.map(|line| ScrollPosition { line, rows_below: 0 }));
            if let Some(at) = drawn.rows.iter().position(|place| *place == now) {
                let is_last = at + rows + 1 >= drawn.rows.len();
                self.scroll_position = match drawn.rows.get(at + rows) {
                    Some(place) if !(is_last && below.is_none()) => Some(*place),
                    _ => below.map(|line| ScrollPosition { line, rows_below: 0 }),
                };
                return;
            }
            if lines <= 1 {
                self.scroll_position = below.map(|line| ScrollPosition { line, rows_below: 0 });
                return;
            }
            lines /= 2;
        }
    }

    fn draw_offscreen(&self, upto: Option<ScrollPosition>) -> FrameLayout {
        let area = self.area;
        let look = Viewport::new(area.height.into(), upto.map(|place| place.line));
        let screen = self.view.snapshot(&look);
        let own = UiState {
            composer: ComposerLayout::default(),
            switcher: None,
            focus: Focus::Composer,
            quit_prompt: self.quit_prompt,
            rows_below: upto.map_or(0, |place| place.rows_below),
            has_shown_unread: true,
            zone: &self.zone,
            sidebars: self.sidebars,
            list_from: None,
            help: None,
        };
        draw::draw(area, &mut Buffer::empty(area), &screen, &own, &self.theme)
    }
}
