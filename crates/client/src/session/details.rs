//! Decides which details the view has to load for what is on screen. The details are the profiles
//! of the authors, and the messages that entries quote by linking to them.
//!
//! The view loads these only on request. So `ViewSession::load_details` passes each snapshot to
//! [`RequestedDetails`], which remembers the earlier requests and returns the actions for new ones.

use std::collections::{BTreeMap, BTreeSet, btree_map};
use std::time::{Duration, Instant};

use chatty_protocol::id::AccountId;
use chatty_view::{Action, ConnectionState, LinkAction, Notification, PeopleAction, Snapshot};

/// How often a quoted message is loaded again. It may have changed in a room from which the session
/// receives no updates.
const QUOTATION_REFRESH_INTERVAL: Duration = Duration::from_mins(1);
/// The most quotations that are loaded for one snapshot. The view can hold more, so all of them
/// fit.
const QUOTATIONS_MAX: usize = 100;

/// The details that the view has already been asked for.
#[derive(Default)]
pub(super) struct RequestedDetails {
    /// The authors in the last request for profiles. The view keeps their profiles current.
    authors: BTreeSet<AccountId>,
    /// When each quoted message was last requested, by its link.
    quotations: BTreeMap<String, Instant>,
}

impl RequestedDetails {
    /// Returns the actions that request the missing details of a snapshot and of `notifications`,
    /// and records those details as requested. The caller has to pass the actions to the view.
    ///
    /// Nothing is requested without a connection or without an active conversation.
    pub(super) fn request_missing(
        &mut self,
        snapshot: &Snapshot,
        notifications: &[Notification],
    ) -> Vec<Action> {
        let mut actions = Vec::new();
        if snapshot.connection != ConnectionState::Connected {
            return actions;
        }
        let Some(active) = snapshot.active.as_ref() else { return actions };

        // The order decides which quotations are within the limit: first those of the open thread,
        // then those of the conversation from its newest entry back.
        let thread_entries =
            active.thread.iter().flat_map(|thread| thread.root.iter().chain(&thread.replies));
        let entries = thread_entries.chain(active.entries.iter().rev());

        // Forgetting an old request causes its message to be requested again below.
        self.quotations
            .retain(|_, requested_at| requested_at.elapsed() < QUOTATION_REFRESH_INTERVAL);
        for quotation in entries.clone().flat_map(|entry| &entry.quotation).take(QUOTATIONS_MAX) {
            if let btree_map::Entry::Vacant(unrequested) =
                self.quotations.entry(quotation.link.clone())
            {
                actions.push(Action::Link(LinkAction::Load(quotation.link.clone())));
                unrequested.insert(Instant::now());
            }
        }

        let entry_authors = entries.flat_map(|entry| &entry.author).map(|author| author.account);
        let search_authors =
            snapshot.search.iter().flat_map(|search| &search.hits).map(|hit| hit.author.account);
        let notification_authors =
            notifications.iter().filter_map(|notification| notification.account);
        let authors: BTreeSet<_> =
            entry_authors.chain(search_authors).chain(notification_authors).collect();

        // `Show` reports everyone who is on screen, so a single new author resends the whole set.
        if !authors.is_subset(&self.authors) {
            let accounts = authors.iter().map(AccountId::to_string).collect();
            actions.push(Action::People(PeopleAction::Show { accounts, nicks: Vec::new() }));
            self.authors = authors;
        }
        actions
    }
}
