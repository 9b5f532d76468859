//! The search panel's input: editing the query and choosing a result.

use chatty_view::{Action, RequestStatus, SearchMatch, SearchState};
use crossterm::event::KeyCode;

use super::editor::Editor;
use super::switcher::SwitcherKey;

/// The results skipped by PgUp and PgDn.
const PAGE: usize = 5;

/// The search panel. It keeps its query and selection while a result is being read.
#[derive(Debug, Default)]
pub struct SearchPanel {
    /// Whether it is on the screen and receives the keys.
    pub is_open: bool,
    query: Editor,
    at: usize,
}

impl SearchPanel {
    /// An open panel for a search that the view already has.
    pub fn for_query(query: &str) -> Self {
        let mut panel = Self { is_open: true, ..Self::default() };
        panel.query.set(query);
        panel
    }

    /// The query, which may differ from the one that was searched for.
    pub const fn query(&self) -> &Editor {
        &self.query
    }

    /// The index of the selected result.
    pub fn selected(&self, hits: &[SearchMatch]) -> usize {
        self.at.min(hits.len().saturating_sub(1))
    }

    /// Whether Enter opens a result, as opposed to starting a search.
    pub fn has_results(&self, search: Option<&SearchState>) -> bool {
        search.is_some_and(|search| {
            !search.hits.is_empty() && search.query.trim() == self.query.text().trim()
        })
    }

    /// Handles a key, and returns an action for the view.
    pub fn on_key(&mut self, key: SwitcherKey, search: Option<&SearchState>) -> Option<Action> {
        match key {
            SwitcherKey::Open => {}
            SwitcherKey::Close => {
                *self = Self::default();
                return Some(Action::CloseSearch);
            }
            SwitcherKey::Confirm if self.has_results(search) => return self.open(search?),
            SwitcherKey::Confirm => {
                self.at = 0;
                return Some(Action::Search(self.query.text().trim().to_owned()));
            }
            SwitcherKey::Click(at) => {
                self.at = at;
                return self.open(search?);
            }
            SwitcherKey::Up => self.up(1, search?),
            SwitcherKey::Down => return self.down(1, search?),
            SwitcherKey::Edit(key) if key.code == KeyCode::PageUp => self.up(PAGE, search?),
            SwitcherKey::Edit(key) if key.code == KeyCode::PageDown => {
                return self.down(PAGE, search?);
            }
            SwitcherKey::Edit(key) => {
                self.query.key(key);
            }
            SwitcherKey::Paste(text) => self.query.insert(&text.trim().replace(['\r', '\n'], " ")),
        }
        None
    }

    fn open(&mut self, search: &SearchState) -> Option<Action> {
        let hit = search.hits.get(self.selected(&search.hits))?;
        self.is_open = false;
        Some(Action::OpenMessage(hit.link.clone()))
    }

    fn up(&mut self, by: usize, search: &SearchState) {
        self.at = self.selected(&search.hits).saturating_sub(by);
    }

    /// Requests more results when the selection reaches the last one.
    fn down(&mut self, by: usize, search: &SearchState) -> Option<Action> {
        let last = search.hits.len().saturating_sub(1);
        self.at = (self.at + by).min(last);
        let wants_more = self.at == last && search.status != RequestStatus::Pending;
        (wants_more && search.has_more).then_some(Action::SearchMore)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn results() -> SearchState {
        let hit = |link: &str| fixture!(SearchMatch { link: link.to_owned() });
        fixture!(SearchState {
            query: "winch".to_owned(),
            status: RequestStatus::Done,
            hits: vec![hit("a"), hit("b"), hit("c")],
            has_more: true,
        })
    }

    #[test]
    fn enter_searches_for_a_changed_query_and_otherwise_opens_the_result() {
        let mut panel = SearchPanel::for_query("winch");
        let search = results();
        panel.on_key(SwitcherKey::Down, Some(&search));
        let opened = panel.on_key(SwitcherKey::Confirm, Some(&search));
        assert_eq!((opened, panel.is_open), (Some(Action::OpenMessage("b".into())), false));
        panel.on_key(SwitcherKey::Paste("es\nport".into()), Some(&search));
        let searched = panel.on_key(SwitcherKey::Confirm, Some(&search));
        assert_eq!(searched, Some(Action::Search("winches port".into())));
        assert_eq!(panel.selected(&search.hits), 0);
    }

    #[test]
    fn reaching_the_last_result_requests_more() {
        let mut panel = SearchPanel::for_query("winch");
        let mut search = results();
        assert_eq!(panel.on_key(SwitcherKey::Down, Some(&search)), None);
        assert_eq!(panel.on_key(SwitcherKey::Down, Some(&search)), Some(Action::SearchMore));
        search.status = RequestStatus::Pending;
        assert_eq!(panel.on_key(SwitcherKey::Down, Some(&search)), None);
        search.hits.pop();
        assert_eq!(panel.selected(&search.hits), 1, "the selected message was deleted");
    }
}
