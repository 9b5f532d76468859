//! Handles keys in the Activity pane, which lists the user's mentions, thread replies and saved
//! messages.
//!
//! The *view*, which holds the chat's state, owns the list of items and decides whether the pane is
//! open. Its snapshots call that list the *panel* ([`ActivityPanel`]). The terminal adds only the
//! selection, in [`ActivityPane`]. A key is first mapped to an [`ActivityKey`], which then moves
//! the selection or becomes [`AttentionAction`]s for the view. `widgets/activity.rs` draws the
//! pane.

use chatty_view::{ActivityFilter, ActivityPanel, AttentionAction, RequestStatus, Snapshot};
use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::keys::latin_letter;

/// The items skipped by PgUp and PgDn.
const ITEMS_PER_PAGE: usize = 5;

/// The filters and their names, from left to right.
pub const FILTERS: [(ActivityFilter, &str); 5] = [
    (ActivityFilter::All, "All"),
    (ActivityFilter::Unread, "Unread"),
    (ActivityFilter::Mentions, "Mentions"),
    (ActivityFilter::Threads, "Threads"),
    (ActivityFilter::Saved, "Saved"),
];

/// The view's list of items, or `None` if the Activity pane is closed.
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
    /// Opens the item with this index, which was clicked.
    Click(usize),
    /// Marks the selected item as read, or removes it from the saved messages.
    Dismiss,
    /// Marks all items as read.
    MarkAllRead,
    /// Does nothing. This keeps the key from reaching the message field, which the pane covers.
    Ignore,
}

impl ActivityKey {
    /// Maps a key while the pane is open. Returns `None` for a shortcut that applies everywhere.
    pub fn of(key: KeyEvent) -> Option<Self> {
        // Letters count by their position on the keyboard, so that other layouts work too.
        let code = match key.code {
            KeyCode::Char(letter) => KeyCode::Char(latin_letter(letter)),
            code => code,
        };
        let modifiers_without_shift = key.modifiers - KeyModifiers::SHIFT;

        Some(match (modifiers_without_shift, code) {
            (KeyModifiers::CONTROL, KeyCode::Char('c' | 'd' | 'g')) => Self::Toggle,
            (KeyModifiers::CONTROL, KeyCode::Char('p')) => Self::Up(1),
            (KeyModifiers::CONTROL, KeyCode::Char('n')) => Self::Down(1),
            (KeyModifiers::CONTROL, KeyCode::Char('j' | 'm')) => Self::Open,
            (KeyModifiers::ALT, KeyCode::Char('0')) => Self::Toggle,
            (KeyModifiers::ALT, KeyCode::Char('r')) => Self::MarkAllRead,
            // These go to another conversation, open the switcher, the search or the help, redraw
            // the screen, or suspend the program.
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
            KeyCode::PageUp => Self::Up(ITEMS_PER_PAGE),
            KeyCode::PageDown => Self::Down(ITEMS_PER_PAGE),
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

/// The pane's filter and selection. They survive when the pane closes to show an item, so that the
/// user can come back and go on from there.
#[derive(Debug, Default)]
pub struct ActivityPane {
    filter: ActivityFilter,
    /// The index of the selected item.
    selected_index: usize,
    /// The selected item's ID, by which the selection follows it when the list changes.
    selected_id: Option<String>,
    /// Whether any items have appeared since the pane was opened. When the first items appear, the
    /// first unread one is selected.
    has_loaded: bool,
}

impl ActivityPane {
    /// Updates the selection after the view's list may have changed. Returns the index of the
    /// selected item.
    pub fn sync(&mut self, panel: &ActivityPanel) -> usize {
        if self.filter != panel.filter {
            *self = Self { filter: panel.filter, ..Self::default() };
        }

        let selected_id = self.selected_id.as_ref();
        let current_index = panel.items.iter().position(|item| Some(&item.id) == selected_id);
        let first_unread =
            if self.has_loaded { None } else { panel.items.iter().position(|item| item.is_unread) };
        self.has_loaded |= !panel.items.is_empty();

        // If the selected item is gone, the item that has taken its place is selected.
        let index = first_unread.or(current_index).unwrap_or(self.selected_index);
        self.select(index, panel);
        self.selected_index
    }

    /// Handles a key, and returns the actions for the view. `panel` is `None` while the pane is
    /// closed, and then the only key with an effect is the one that opens it.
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

        let selected_index = self.sync(panel);
        match key {
            ActivityKey::Toggle => {
                *self = Self::default();
                vec![AttentionAction::CloseActivity]
            }
            ActivityKey::Up(count) => {
                self.select(selected_index.saturating_sub(count), panel);
                Vec::new()
            }
            ActivityKey::Down(count) => {
                self.select(selected_index.saturating_add(count), panel);
                let is_at_last_item = self.selected_index + 1 >= panel.items.len();
                let is_loading = panel.status == RequestStatus::Pending;
                let wants_more = is_at_last_item && panel.has_more && !is_loading;
                if wants_more { vec![AttentionAction::LoadMoreActivity] } else { Vec::new() }
            }
            // The filters wrap around, so this many steps to the right are one to the left.
            ActivityKey::PreviousFilter => vec![open_filter_after(panel.filter, FILTERS.len() - 1)],
            ActivityKey::NextFilter => vec![open_filter_after(panel.filter, 1)],
            ActivityKey::Click(index) => {
                self.select(index, panel);
                self.on_key(ActivityKey::Open, Some(panel))
            }
            ActivityKey::Open => {
                let Some(item) = panel.items.get(selected_index) else { return Vec::new() };
                // The pane covers the conversation, so it must close for the item to be seen.
                vec![AttentionAction::OpenItem(item.id.clone()), AttentionAction::CloseActivity]
            }
            ActivityKey::Dismiss => {
                let Some(item) = panel.items.get(selected_index) else { return Vec::new() };
                // Move on, so that the user can dismiss one item after another.
                self.select(selected_index + 1, panel);
                vec![AttentionAction::DismissItem(item.id.clone())]
            }
            ActivityKey::MarkAllRead if panel.filter != ActivityFilter::Saved => {
                vec![AttentionAction::MarkActivityRead]
            }
            ActivityKey::MarkAllRead | ActivityKey::Ignore => Vec::new(),
        }
    }

    /// Selects the item at this index, or the last item if the index is too large. An empty list
    /// leaves the selection as it is, because the list may still be loading.
    fn select(&mut self, index: usize, panel: &ActivityPanel) {
        let index = index.min(panel.items.len().saturating_sub(1));
        if let Some(item) = panel.items.get(index) {
            self.selected_index = index;
            self.selected_id = Some(item.id.clone());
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

    /// A list with one item for each character of `ids`, which is that item's ID.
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
