//! Scrolling the timeline: computes the position after a step up or down.

use chatty_view::{Action, EntryId, Snapshot, Viewport};
use ratatui::buffer::Buffer;

use super::keys::Scroll;
use super::own::{Boxed, Drawn, Focus, Own, Place};
use super::{Session, draw};

/// The rows that stay visible when paging.
const OVERLAP: usize = 2;

impl Session {
    pub(super) fn scroll(&mut self, scroll: Scroll) {
        let (is_up, screen) = (matches!(scroll, Scroll::Up(_) | Scroll::PageUp), self.look(0));
        if is_up && self.cleared.take_if(|cleared| cleared.is_front(&screen)).is_some() {
            return; // What was cleared away is back.
        }
        let page = usize::from(self.drawn.fits).saturating_sub(OVERLAP).max(1);
        match scroll {
            Scroll::Newest => self.upto = None,
            Scroll::Up(rows) => self.up(rows),
            Scroll::PageUp => self.up(page),
            Scroll::Down(rows) => self.down(rows),
            Scroll::PageDown => self.down(page),
            Scroll::Oldest => {
                // Go to the first loaded page. More is loaded once it is visible.
                let line = self.view.below(None, usize::from(self.drawn.fits));
                self.upto = line.map(|line| Place { line, lift: 0 });
                self.view.act(Action::LoadOlder);
            }
            Scroll::FirstNew => {
                self.seeks_new = true;
                self.view.act(Action::LoadFirstUnread);
            }
        }
    }

    /// The snapshot at the scroll position. The position is reset if another conversation became
    /// active or the timeline was reloaded.
    pub(super) fn look_on(&mut self, lines: usize) -> Snapshot {
        if self.seeks_new
            && let Some(line) = self.look(1).active.and_then(|front| front.first_unread)
        {
            self.seeks_new = false;
            self.go_to_new(line);
        }
        let screen = self.look(lines);
        let lowest = screen.active.as_ref().and_then(|front| front.entries.last());
        let lowest = lowest.map(|line| line.id);
        if self.upto.is_none_or(|place| lowest == Some(place.line)) {
            return screen;
        }
        self.upto = None;
        self.look(lines)
    }

    /// Scrolls so that an entry's first row, or its separator, is near the top.
    fn go_to_new(&mut self, line: EntryId) {
        let first_row = Place { line, lift: u16::MAX };
        self.upto = self.draw_aside(Some(first_row)).rows.last().copied();
        self.down(usize::from(self.drawn.fits).saturating_sub(OVERLAP));
    }

    fn up(&mut self, rows: usize) {
        let places = &self.drawn.rows;
        let last = places.len().saturating_sub(1);
        if let Some(place) = places.get(last.saturating_sub(rows)).or(places.first()) {
            self.upto = Some(*place);
        }
    }

    /// Entries vary in height, so this finds the position `rows` below by drawing off screen.
    fn down(&mut self, rows: usize) {
        let Some(now) = self.upto else { return };
        let mut lines = rows;
        loop {
            let below = self.view.below(Some(now.line), lines);
            let drawn = self.draw_aside(below.map(|line| Place { line, lift: 0 }));
            if let Some(at) = drawn.rows.iter().position(|place| *place == now) {
                let is_last = at + rows + 1 >= drawn.rows.len();
                self.upto = match drawn.rows.get(at + rows) {
                    Some(place) if !(is_last && below.is_none()) => Some(*place),
                    _ => below.map(|line| Place { line, lift: 0 }),
                };
                return;
            }
            if lines <= 1 {
                self.upto = below.map(|line| Place { line, lift: 0 });
                return;
            }
            lines /= 2;
        }
    }

    fn draw_aside(&self, upto: Option<Place>) -> Drawn {
        let area = self.area;
        let look = Viewport::new(area.height.into(), upto.map(|place| place.line));
        let screen = self.view.snapshot(&look);
        let own = Own {
            boxed: Boxed::default(),
            jump: None,
            focus: Focus::Box,
            leaving: self.leaving,
            lift: upto.map_or(0, |place| place.lift),
            knows_new: true,
            zone: &self.zone,
            sides: self.sides,
            list_from: None,
            help: None,
        };
        draw::draw(area, &mut Buffer::empty(area), &screen, &own, &self.theme)
    }
}
