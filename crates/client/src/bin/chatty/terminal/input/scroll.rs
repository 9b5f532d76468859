//! Scrolling the timeline: computes the position after a step up or down.

use chatty_view::{Action, EntryId, Snapshot};
use ratatui::buffer::Buffer;

use super::keys::Scroll;
use crate::terminal::state::{Focus, FrameLayout, ScrollPosition, UiState};
use crate::terminal::{TerminalApp, draw};

/// The rows that stay visible when paging.
const OVERLAP: usize = 2;
/// The most steps taken upwards to bring an entry into view. One that is further away is shown at the
/// bottom.
const REVEAL_STEPS_MAX: usize = 12;

impl TerminalApp {
    pub(crate) fn scroll(&mut self, scroll: Scroll) {
        let (is_up, screen) = (matches!(scroll, Scroll::Up(_) | Scroll::PageUp), self.snapshot(0));
        if is_up && self.cleared.take_if(|cleared| cleared.is_active(&screen)).is_some() {
            return; // The cleared messages are visible again.
        }
        let page = usize::from(self.drawn.timeline_rows).saturating_sub(OVERLAP).max(1);
        match scroll {
            Scroll::Newest => {
                self.scroll_position = None;
                if screen.active.is_some_and(|it| it.has_unloaded_newer || it.focus.is_some()) {
                    self.view.act(Action::JumpToLatest);
                }
            }
            Scroll::Up(rows) => self.up(rows),
            Scroll::PageUp => self.up(page),
            Scroll::Down(rows) => self.down(rows),
            Scroll::PageDown => self.down(page),
            Scroll::Oldest => {
                // Go to the first loaded page. More is loaded once it is visible.
                let entry = self.below(None, usize::from(self.drawn.timeline_rows));
                self.scroll_position =
                    entry.map(|entry| ScrollPosition { line: entry, rows_below: 0 });
                self.load_older();
            }
            Scroll::FirstUnread => {
                self.seeks_unread = true;
                self.view.act(Action::CloseThread);
                self.view.act(Action::LoadFirstUnread);
            }
        }
    }

    /// The snapshot at the scroll position. The position is reset if another conversation became
    /// active or the timeline was reloaded.
    pub(crate) fn scrolled_snapshot(&mut self, entries: usize) -> Snapshot {
        if self.seeks_unread
            && let Some(entry) = self.snapshot(1).active.and_then(|active| active.first_unread)
        {
            self.seeks_unread = false;
            self.scroll_to_unread(entry);
        }
        if self.scroll_position.is_some_and(|position| self.entry(position.line).is_none()) {
            // If only the bottom entry was deleted, stay at the one above it.
            let mut above =
                self.drawn.rows.iter().rev().filter(|position| position.rows_below == 0);
            self.scroll_position =
                above.find(|position| self.entry(position.line).is_some()).copied();
        }
        self.follow_jump();
        match self.focus.entry() {
            Some(id) if self.entry(id).is_some() => self.reveal(id),
            _ => (self.focus, self.picker) = (Focus::Composer, None),
        }
        let screen = self.snapshot(entries);
        // Following the end of an old page would load and skip all the pages after it.
        if let Some(active) = screen.active.as_ref().filter(|active| active.has_unloaded_newer) {
            let last =
                active.entries.last().map(|it| ScrollPosition { line: it.id, rows_below: 0 });
            self.scroll_position = self.scroll_position.or(last);
        }
        screen
    }

    /// Scrolls to the message that a link, a quote or a search result led to, once it is loaded.
    fn follow_jump(&mut self) {
        let Some(target) = self.snapshot(0).active.and_then(|active| active.focus) else { return };
        if self.last_jump.replace(target.serial) == Some(target.serial) {
            return;
        }
        let position = Some(ScrollPosition { line: target.entry, rows_below: 0 });
        (self.scroll_position, self.cleared) = (position, None);
        self.down(usize::from(self.draw_offscreen(position).timeline_rows / 2));
        self.reveal(target.entry);
        let selects = std::mem::take(&mut self.selects_jump_target);
        self.focus = if selects { Focus::Line(target.entry) } else { Focus::Composer };
    }

    /// Scrolls as little as possible to show an entry, or its start if it is taller than the screen.
    fn reveal(&mut self, id: EntryId) {
        let newer = |last| self.snapshot_at(1, last).active.map_or(0, |active| active.newer);
        let end = ScrollPosition { line: id, rows_below: 0 };
        let (own, bottom) = (newer(Some(id)), self.scroll_position.map(|position| position.line));
        let at_bottom = (own > 0).then_some(end);
        let mut drawn = self.draw_offscreen(self.scroll_position);
        if own <= newer(bottom) && !drawn.rows.contains(&end) && drawn.highest != Some(id) {
            self.scroll_position = at_bottom;
            drawn = self.draw_offscreen(at_bottom);
        }
        for _ in 0..REVEAL_STEPS_MAX {
            let step = match drawn.rows.iter().any(|position| position.line == id) {
                true if drawn.highest == Some(id) && drawn.rows_above > 0 => drawn.rows_above,
                true => return,
                false => drawn.rows_above.max(1),
            };
            let Some(above) = drawn.rows.iter().rev().nth(step).or(drawn.rows.first()) else {
                return;
            };
            self.scroll_position = Some(*above);
            drawn = self.draw_offscreen(self.scroll_position);
        }
        if drawn.highest != Some(id) {
            self.scroll_position = at_bottom;
        }
    }

    /// Scrolls so that an entry's first row, or its separator, is near the top.
    fn scroll_to_unread(&mut self, entry: EntryId) {
        let first_row = ScrollPosition { line: entry, rows_below: u16::MAX };
        self.scroll_position = self.draw_offscreen(Some(first_row)).rows.last().copied();
        self.down(usize::from(self.drawn.timeline_rows).saturating_sub(OVERLAP));
    }

    fn up(&mut self, rows: usize) {
        let positions = &self.drawn.rows;
        let last = positions.len().saturating_sub(1);
        if let Some(position) = positions.get(last.saturating_sub(rows)).or(positions.first()) {
            self.scroll_position = Some(*position);
        }
    }

    /// Entries vary in height, so this finds the position `rows` below by drawing off screen.
    fn down(&mut self, rows: usize) {
        let Some(now) = self.scroll_position else { return };
        let mut entries = rows;
        loop {
            let below = self.below(Some(now.line), entries);
            let drawn = self
                .draw_offscreen(below.map(|entry| ScrollPosition { line: entry, rows_below: 0 }));
            if let Some(at) = drawn.rows.iter().position(|position| *position == now) {
                let is_last = at + rows + 1 >= drawn.rows.len();
                self.scroll_position = match drawn.rows.get(at + rows) {
                    Some(position) if !(is_last && below.is_none()) => Some(*position),
                    _ => below.map(|entry| ScrollPosition { line: entry, rows_below: 0 }),
                };
                return;
            }
            if entries <= 1 {
                self.scroll_position =
                    below.map(|entry| ScrollPosition { line: entry, rows_below: 0 });
                return;
            }
            entries /= 2;
        }
    }

    fn draw_offscreen(&self, upto: Option<ScrollPosition>) -> FrameLayout {
        let area = self.area;
        let screen = self.snapshot_at(area.height.into(), upto.map(|position| position.line));
        let own = UiState {
            composer: self.composer_layout(&screen),
            emoji: &[],
            switcher: None,
            search: None,
            focus: self.focus,
            quit_prompt: self.quit_prompt,
            rows_below: upto.map_or(0, |position| position.rows_below),
            has_shown_unread: true,
            zone: &self.zone,
            sidebars: self.sidebars,
            list_from: None,
            transfers: None,
            help: None,
        };
        draw::draw(area, &mut Buffer::empty(area), &screen, &own, &self.theme)
    }
}
