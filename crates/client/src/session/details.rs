//! Asks the view for what the entries on screen refer to.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use chatty_protocol::id::AccountId;
use chatty_view::Notification;
use chatty_view::{Action, ConnectionState, LinkAction, PeopleAction, Snapshot};

/// How often a quoted message is read again. It may have changed in a room that the user doesn't follow.
const REFRESH: Duration = Duration::from_mins(1);
/// The most quotations that are loaded for a snapshot, which is fewer than the view holds.
const QUOTATIONS_MAX: usize = 100;

/// What was requested so far.
#[derive(Default)]
pub(super) struct Details {
    authors: BTreeSet<AccountId>,
    quotations: BTreeMap<String, Instant>,
}

impl Details {
    pub(super) fn missing(
        &mut self,
        snapshot: &Snapshot,
        notifications: &[Notification],
    ) -> Vec<Action> {
        let mut actions = Vec::new();
        let Some(active) =
            snapshot.active.as_ref().filter(|_| snapshot.connection == ConnectionState::Connected)
        else {
            return actions;
        };
        let thread =
            active.thread.iter().flat_map(|thread| thread.root.iter().chain(&thread.replies));
        let entries = thread.chain(active.entries.iter().rev());

        self.quotations.retain(|_, requested| requested.elapsed() < REFRESH);
        for quotation in entries.clone().flat_map(|entry| &entry.quotation).take(QUOTATIONS_MAX) {
            self.quotations.entry(quotation.link.clone()).or_insert_with(|| {
                actions.push(Action::Link(LinkAction::Load(quotation.link.clone())));
                Instant::now()
            });
        }

        let hits = snapshot.search.iter().flat_map(|search| &search.hits).map(|hit| &hit.author);
        let authors: BTreeSet<_> = entries
            .flat_map(|entry| &entry.author)
            .chain(hits)
            .map(|author| author.account)
            .chain(notifications.iter().filter_map(|notification| notification.account))
            .collect();
        if !authors.is_subset(&self.authors) {
            let accounts = authors.iter().map(AccountId::to_string).collect();
            actions.push(Action::People(PeopleAction::Show { accounts, nicks: Vec::new() }));
            self.authors = authors;
        }
        actions
    }
}
