//! Scrolls the timeline, in response to keys and to bring a particular entry into view.
//!
//! A [`ScrollPosition`] names the bottom visible row, and `None` follows the newest entry. An
//! entry's height is only known once it is drawn, so most moves draw a frame off screen and take
//! the new position from its [`FrameLayout::rows`].

use chatty_view::{Action, AttentionAction, EntryId, Snapshot};
use ratatui::buffer::Buffer;

use super::activity::open_panel;
use super::keys::Scroll;
use crate::terminal::state::{Focus, FrameLayout, ScrollPosition, UiState};
use crate::terminal::{TerminalApp, draw};

/// The rows that stay visible when paging.
const OVERLAP: usize = 2;
/// The most steps taken upwards to bring an entry into view. One that is further away is shown at
/// the bottom.
const REVEAL_STEPS_MAX: usize = 12;

impl TerminalApp {
    pub(crate) fn scroll(&mut self, scroll: Scroll) {
        let is_up = matches!(scroll, Scroll::Up(_) | Scroll::PageUp);
        let screen = self.snapshot(0);
        if is_up && self.cleared.take_if(|cleared| cleared.is_active(&screen)).is_some() {
            return; // The cleared messages are visible again.
        }

        self.reading.resume();
        let page = usize::from(self.drawn.timeline_rows).saturating_sub(OVERLAP).max(1);
        match scroll {
            Scroll::Newest => {
                self.scroll_position = None;
                let needs_jump = screen.active.is_some_and(|active| {
                    active.has_unloaded_newer || active.focus.is_some() || active.unread > 0
                });
                if needs_jump {
                    self.view.act(match self.thread {
                        Some(_) => Action::Attention(AttentionAction::JumpToLatestReply),
                        None => Action::JumpToLatest,
                    });
                }
            }
            Scroll::Up(rows) => self.up(rows),
            Scroll::PageUp => self.up(page),
            Scroll::Down(rows) => self.down(rows),
            Scroll::PageDown => self.down(page),
            Scroll::Oldest => {
                // Go to the first loaded page. More is loaded once it is visible.
                let entry = self.below(None, usize::from(self.drawn.timeline_rows));
                self.scroll_position = entry.map(end_of);
                self.load_older();
            }
            Scroll::FirstUnread => {
                self.seeks_unread = true;
                if self.thread.is_none()
                    || screen.active.is_none_or(|active| active.first_unread.is_none())
                {
                    self.view.act(Action::CloseThread);
                    self.view.act(Action::LoadFirstUnread);
                }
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

        self.continue_reading();
        self.follow_jump();
        match self.focus.entry() {
            Some(id) if self.entry(id).is_some() => self.reveal(id),
            _ => {
                self.focus = Focus::Composer;
                self.picker = None;
            }
        }
        let screen = self.snapshot(entries);

        // Following the end of an old page would load and skip all the pages after it.
        if let Some(active) = screen.active.as_ref().filter(|active| active.has_unloaded_newer) {
            let last = active.entries.last().map(|entry| end_of(entry.id));
            self.scroll_position = self.scroll_position.or(last);
        }
        screen
    }

    /// Returns to the first message that arrived while the user looked at a thread or a panel.
    fn continue_reading(&mut self) {
        let Some(last_seen) = self.reading.interrupted_at() else { return };
        let screen = self.snapshot(0);
        let is_covered = self.thread.is_some()
            || self.search.is_open
            || self.help.is_some()
            || open_panel(&screen).is_some();
        if !is_covered
            && self.scroll_position.is_none()
            && screen.active.is_some_and(|active| active.unread > 0)
            && self.entry(last_seen).is_some()
            && let Some(next) = self.below(Some(last_seen), 1)
        {
            self.scroll_to_unread(next);
        }
    }

    /// Scrolls to the target of the view's latest jump, once it is loaded. The view jumps when the
    /// user follows a link, a quote or a search result, and when a conversation or thread opens.
    fn follow_jump(&mut self) {
        let Some(target) = self.snapshot(0).active.and_then(|active| active.focus) else { return };

        // Each jump has its own serial number, and is followed only once.
        let last_jump = match &mut self.thread {
            Some(thread) => &mut thread.last_jump,
            None => &mut self.last_jump,
        };
        if last_jump.replace(target.serial) == Some(target.serial) {
            return;
        }

        if target.is_first_unread {
            self.cleared = None;
            return self.scroll_to_unread(target.entry);
        }

        // Put the target at the bottom, then move it to the middle of the timeline.
        let position = Some(end_of(target.entry));
        self.scroll_position = position;
        self.cleared = None;
        let half_page = self.draw_offscreen(position).timeline_rows / 2;
        self.down(usize::from(half_page));
        self.reveal(target.entry);

        let selects = std::mem::take(&mut self.selects_jump_target);
        self.focus = if selects { Focus::Line(target.entry) } else { Focus::Composer };
    }

    /// Scrolls as little as possible to show an entry, or its start if it is taller than the
    /// screen.
    fn reveal(&mut self, id: EntryId) {
        let end = end_of(id);
        let newer_than_entry = self.count_newer(Some(id));
        let bottom_entry = self.scroll_position.map(|position| position.line);
        let at_bottom = if newer_than_entry > 0 { Some(end) } else { None };

        // If the entry ends below the screen, scroll down to its end.
        let mut drawn = self.draw_offscreen(self.scroll_position);
        let is_at_or_below_bottom = newer_than_entry <= self.count_newer(bottom_entry);
        if is_at_or_below_bottom && !drawn.rows.contains(&end) && drawn.highest != Some(id) {
            self.scroll_position = at_bottom;
            drawn = self.draw_offscreen(at_bottom);
        }

        // Scroll up until the entry's start is visible.
        for _ in 0..REVEAL_STEPS_MAX {
            let is_visible = drawn.rows.iter().any(|position| position.line == id);
            let starts_above = drawn.highest == Some(id) && drawn.rows_above > 0;
            if is_visible && !starts_above {
                return;
            }

            let step = drawn.rows_above.max(1);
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

    /// The number of entries after this one. `None` stands for the newest entry.
    fn count_newer(&self, entry: Option<EntryId>) -> usize {
        self.snapshot_at(1, entry).active.map_or(0, |active| active.newer)
    }

    /// Scrolls so that an entry's first row, or its separator, is near the top.
    fn scroll_to_unread(&mut self, entry: EntryId) {
        let Some(first) = self.first_row(entry) else { return };
        if self.draw_offscreen(None).rows.contains(&first) {
            self.scroll_position = None;
            return;
        }
        self.scroll_position = Some(first);

        // A step ends early at a tall entry, so it may take several.
        for _ in 0..REVEAL_STEPS_MAX {
            let drawn = self.draw_offscreen(self.scroll_position);
            let Some(below) = drawn.rows.iter().rev().position(|row| *row == first) else { return };
            match usize::from(drawn.timeline_rows).saturating_sub(below + OVERLAP) {
                0 => return,
                rows => self.down(rows),
            }
        }
    }

    /// The position at which only an entry's first row, or its separator, is visible.
    fn first_row(&self, entry: EntryId) -> Option<ScrollPosition> {
        let above = ScrollPosition { line: entry, rows_below: u16::MAX };
        self.draw_offscreen(Some(above)).rows.last().copied()
    }

    /// Scrolls up by this many rows, but no further than the top row of the last frame.
    fn up(&mut self, rows: usize) {
        let positions = &self.drawn.rows;
        let last = positions.len().saturating_sub(1);
        if let Some(position) = positions.get(last.saturating_sub(rows)).or(positions.first()) {
            self.scroll_position = Some(*position);
        }
    }

    /// Scrolls down by this many rows.
    ///
    /// Entries vary in height, so this draws a frame that ends some entries further down, and looks
    /// for the current position in it. If that frame is too far down, it tries half the distance.
    fn down(&mut self, rows: usize) {
        let Some(current) = self.scroll_position else { return };
        let mut entries_ahead = rows;
        loop {
            let below = self.below(Some(current.line), entries_ahead);
            let drawn = self.draw_offscreen(below.map(end_of));
            if let Some(at) = drawn.rows.iter().position(|position| *position == current) {
                let reaches_newest = below.is_none() && at + rows + 1 >= drawn.rows.len();
                self.scroll_position = match drawn.rows.get(at + rows) {
                    Some(position) if !reaches_newest => Some(*position),
                    _ => below.map(end_of),
                };
                return;
            }

            if entries_ahead <= 1 {
                self.scroll_position = self.position_in_tall_entry(current, below, rows);
                return;
            }
            entries_ahead /= 2;
        }
    }

    /// The position `rows` below `current`, when the current entry or the `next` one is taller than
    /// the screen. Returns `None` at the end of the timeline.
    fn position_in_tall_entry(
        &self,
        current: ScrollPosition,
        next: Option<EntryId>,
        mut rows: usize,
    ) -> Option<ScrollPosition> {
        let mut position = current;
        if current.rows_below == 0 {
            // The current entry ends here, and moving into the next one takes a row.
            position = self.first_row(next?)?;
            rows = rows.saturating_sub(1);
        }

        let rows = u16::try_from(rows).unwrap_or(u16::MAX);
        position.rows_below = position.rows_below.saturating_sub(rows);
        if position.rows_below == 0 && self.below(Some(position.line), 1).is_none() {
            return None;
        }
        Some(position)
    }

    /// The layout that the screen would have at this scroll position. Nothing is shown.
    fn draw_offscreen(&self, upto: Option<ScrollPosition>) -> FrameLayout {
        let area = self.area;
        let screen = self.snapshot_at(area.height.into(), upto.map(|position| position.line));
        let own = UiState {
            composer: self.composer_layout(&screen),
            emoji: &[],
            switcher: None,
            search: None,
            activity: None,
            focus: self.focus,
            quit_prompt: self.quit_prompt,
            rows_below: upto.map_or(0, |position| position.rows_below),
            has_shown_unread: true,
            has_skipped_unread: false,
            zone: &self.zone,
            sidebars: self.sidebars,
            list_from: None,
            transfers: None,
            help: None,
        };
        draw::draw(area, &mut Buffer::empty(area), &screen, &own, &self.theme)
    }
}

/// The position at which an entry's last row is the bottom row of the timeline.
fn end_of(entry: EntryId) -> ScrollPosition {
    ScrollPosition { line: entry, rows_below: 0 }
}
