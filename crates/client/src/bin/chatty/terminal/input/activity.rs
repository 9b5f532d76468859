//! Handles keys in the Activity pane, which lists the user's mentions, thread replies and saved
//! messages.
//!
//! The view owns the list (an [`ActivityPanel`]) and decides whether it is open. This file tracks
//! the selected item and turns keys into actions for the view. `widgets/activity.rs` draws it.

use chatty_view::{ActivityFilter, ActivityPanel, AttentionAction, RequestStatus, Snapshot};
use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::keys::latin_letter;

/// The items skipped by PgUp and PgDn.
const PAGE: usize = 5;

/// The filters and their names, from left to right.
pub const FILTERS: [(ActivityFilter, &str); 5] = [
    (ActivityFilter::All, "All"),
    (ActivityFilter::Unread, "Unread"),
    (ActivityFilter::Mentions, "Mentions"),
    (ActivityFilter::Threads, "Threads"),
    (ActivityFilter::Saved, "Saved"),
];

/// The view's panel, if it is open.
pub fn open_panel(screen: &Snapshot) -> Option<&ActivityPanel> {
    screen.activity.as_ref()?.panel.as_ref()
}

/// What a key or a click does in the pane.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ActivityKey {
    /// Opens or closes the pane.
    Toggle,
    /// Moves the selection up by this many items.
    Up(usize),
    /// Moves the selection down by this many items.
    Down(usize),
    /// Shows the filter to the left.
    PreviousFilter,
    /// Shows the filter to the right.
    NextFilter,
    /// Opens the selected item.
    Open,
    /// Opens the item that was clicked.
    Click(usize),
    /// Marks the selected item as read, or removes it from the saved messages.
    Dismiss,
    /// Marks all items as read.
    MarkAllRead,
    /// Nothing. Text is not typed into the hidden composer.
    Ignore,
}

impl ActivityKey {
    /// Maps a key while the pane is open. Returns `None` for a shortcut that applies everywhere.
    pub fn of(key: KeyEvent) -> Option<Self> {
        let code = match key.code {
            KeyCode::Char(letter) => KeyCode::Char(latin_letter(letter)),
            code => code,
        };
        Some(match (key.modifiers - KeyModifiers::SHIFT, code) {
            (KeyModifiers::CONTROL, KeyCode::Char('c' | 'd' | 'g')) => Self::Toggle,
            (KeyModifiers::CONTROL, KeyCode::Char('p')) => Self::Up(1),
            (KeyModifiers::CONTROL, KeyCode::Char('n')) => Self::Down(1),
            (KeyModifiers::CONTROL, KeyCode::Char('j' | 'm')) => Self::Open,
            (KeyModifiers::ALT, KeyCode::Char('0')) => Self::Toggle,
            (KeyModifiers::ALT, KeyCode::Char('r')) => Self::MarkAllRead,
            (KeyModifiers::ALT, KeyCode::Char('1'..='9' | 'a') | KeyCode::Up | KeyCode::Down)
            | (KeyModifiers::CONTROL, KeyCode::Char('k' | 'l' | 's' | 'z'))
            | (_, KeyCode::F(1)) => return None,
            (KeyModifiers::NONE, code) => Self::of_unmodified(code),
            _ => Self::Ignore,
        })
    }

    /// Maps a key that was pressed alone or with Shift.
    fn of_unmodified(code: KeyCode) -> Self {
        match code {
            KeyCode::Esc => Self::Toggle,
            KeyCode::Up => Self::Up(1),
            KeyCode::Down => Self::Down(1),
            KeyCode::PageUp => Self::Up(PAGE),
            KeyCode::PageDown => Self::Down(PAGE),
            KeyCode::Home => Self::Up(usize::MAX),
            KeyCode::End => Self::Down(usize::MAX),
            KeyCode::Left | KeyCode::BackTab => Self::PreviousFilter,
            KeyCode::Right | KeyCode::Tab => Self::NextFilter,
            KeyCode::Enter => Self::Open,
            KeyCode::Delete | KeyCode::Char('x') => Self::Dismiss,
            _ => Self::Ignore,
        }
    }
}

/// The pane's filter and selection, which it keeps while an item is being read.
#[derive(Debug, Default)]
pub struct ActivityPane {
    filter: ActivityFilter,
    /// The index of the selected item.
    at: usize,
    /// The selected item's ID, so that a new item doesn't move another one under the selection.
    selected: Option<String>,
    /// Whether any items have appeared since the pane was opened. When the first items appear, the
    /// first unread one is selected.
    has_loaded: bool,
}

impl ActivityPane {
    /// Follows the view's panel, and returns the index of the selected item.
    pub fn sync(&mut self, panel: &ActivityPanel) -> usize {
        if self.filter != panel.filter {
            *self = Self { filter: panel.filter, ..Self::default() };
        }

        let same = panel.items.iter().position(|item| Some(&item.id) == self.selected.as_ref());
        let unread = panel.items.iter().position(|item| item.is_unread && !self.has_loaded);
        self.has_loaded |= !panel.items.is_empty();
        self.select(unread.or(same).unwrap_or(self.at), panel);
        self.at
    }

    /// Handles a key, and returns the actions for the view.
    pub fn on_key(
        &mut self,
        key: ActivityKey,
        panel: Option<&ActivityPanel>,
    ) -> Vec<AttentionAction> {
        let Some(panel) = panel else {
            self.has_loaded = false;
            if key == ActivityKey::Toggle {
                return vec![AttentionAction::OpenActivity(self.filter)];
            }
            return Vec::new();
        };

        let at = self.sync(panel);
        match key {
            ActivityKey::Toggle => {
                *self = Self::default();
                vec![AttentionAction::CloseActivity]
            }
            ActivityKey::Up(by) => {
                self.select(at.saturating_sub(by), panel);
                Vec::new()
            }
            ActivityKey::Down(by) => {
                self.select(at.saturating_add(by), panel);
                let wants_more = self.at + 1 >= panel.items.len()
                    && panel.has_more
                    && panel.status != RequestStatus::Pending;
                if wants_more { vec![AttentionAction::LoadMoreActivity] } else { Vec::new() }
            }
            ActivityKey::PreviousFilter => vec![open_filter_after(panel.filter, FILTERS.len() - 1)],
            ActivityKey::NextFilter => vec![open_filter_after(panel.filter, 1)],
            ActivityKey::Click(at) => {
                self.select(at, panel);
                self.on_key(ActivityKey::Open, Some(panel))
            }
            ActivityKey::Open => {
                let Some(item) = panel.items.get(at) else { return Vec::new() };
                // The pane covers the conversation, so it must close for the item to be seen.
                vec![AttentionAction::OpenItem(item.id.clone()), AttentionAction::CloseActivity]
            }
            ActivityKey::Dismiss => {
                let Some(item) = panel.items.get(at) else { return Vec::new() };
                self.select(at + 1, panel);
                vec![AttentionAction::DismissItem(item.id.clone())]
            }
            ActivityKey::MarkAllRead if panel.filter != ActivityFilter::Saved => {
                vec![AttentionAction::MarkActivityRead]
            }
            ActivityKey::MarkAllRead | ActivityKey::Ignore => Vec::new(),
        }
    }

    /// Selects the item at this index, or the last item. An empty list leaves the selection as it
    /// is, because the list may still be loading.
    fn select(&mut self, at: usize, panel: &ActivityPanel) {
        let at = at.min(panel.items.len().saturating_sub(1));
        if let Some(item) = panel.items.get(at) {
            self.at = at;
            self.selected = Some(item.id.clone());
        }
    }
}

/// The action that opens the filter `steps` to the right of `current`, wrapping around at the end.
fn open_filter_after(current: ActivityFilter, steps: usize) -> AttentionAction {
    let index = FILTERS.iter().position(|(filter, _)| *filter == current).unwrap_or_default();
    let (filter, _) = FILTERS[(index + steps) % FILTERS.len()];
    AttentionAction::OpenActivity(filter)
}

#[cfg(test)]
mod tests {
    use chatty_view::ActivityItem;

    use super::*;

    fn panel(ids: &str) -> ActivityPanel {
        let items = ids.chars().map(|id| fixture!(ActivityItem { id: id.to_string() })).collect();
        let filter = ActivityFilter::Unread;
        let status = RequestStatus::Done;
        fixture!(ActivityPanel { filter, status, items, has_more: true })
    }

    #[test]
    fn selection_stays_on_its_item_when_another_arrives() {
        let mut pane = ActivityPane::default();
        pane.sync(&panel("bc"));
        let dismissed = pane.on_key(ActivityKey::Dismiss, Some(&panel("abc")));
        assert_eq!(dismissed, [AttentionAction::DismissItem("b".into())]);
        assert_eq!(pane.sync(&panel("ac")), 1);
        assert_eq!(pane.sync(&panel("a")), 0, "the selected message was deleted");
    }

    #[test]
    fn pane_returns_to_its_filter_and_item_after_opening_it() {
        let mut pane = ActivityPane::default();
        let opened = pane.on_key(ActivityKey::Click(1), Some(&panel("abc")));
        assert_eq!(opened, [AttentionAction::OpenItem("b".into()), AttentionAction::CloseActivity]);
        let reopened = pane.on_key(ActivityKey::Toggle, None);
        assert_eq!(reopened, [AttentionAction::OpenActivity(ActivityFilter::Unread)]);
        assert_eq!(pane.on_key(ActivityKey::Open, Some(&panel(""))), []);
        assert_eq!(pane.sync(&panel("zabc")), 2);
    }

    #[test]
    fn pane_opens_at_the_first_unread_item() {
        let mut pane = ActivityPane::default();
        let mut panel = panel("abc");
        panel.items[1].is_unread = true;
        assert_eq!(pane.sync(&panel), 1);
        panel.items[0].is_unread = true;
        assert_eq!(pane.sync(&panel), 1);
        pane.on_key(ActivityKey::Toggle, None);
        assert_eq!(pane.sync(&panel), 0);
    }

    #[test]
    fn reaching_the_last_item_requests_more() {
        let mut pane = ActivityPane::default();
        let panel = panel("abc");
        assert_eq!(pane.on_key(ActivityKey::Down(1), Some(&panel)), []);
        let more = pane.on_key(ActivityKey::Down(usize::MAX), Some(&panel));
        assert_eq!(more, [AttentionAction::LoadMoreActivity]);
    }

    #[test]
    fn only_navigation_shortcuts_leave_the_pane() {
        let key =
            |letter, modifiers| ActivityKey::of(KeyEvent::new(KeyCode::Char(letter), modifiers));
        assert_eq!(key('2', KeyModifiers::ALT), None);
        assert_eq!(key('h', KeyModifiers::NONE), Some(ActivityKey::Ignore));
        assert_eq!(key('u', KeyModifiers::CONTROL), Some(ActivityKey::Ignore));
        assert_eq!(key('ч', KeyModifiers::NONE), Some(ActivityKey::Dismiss));
    }
}
