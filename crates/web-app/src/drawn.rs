//! Remembers what the web app has drawn last, to save it work in two ways:
//!
//! - It can skip a render that would change nothing.
//! - It can reuse its JavaScript objects for the conversations that are the same as before. Such a
//!   conversation is not sent again, but is replaced by its index in the previous list.

use std::collections::BTreeMap;

use chatty_view::{AccountState, ConversationSummary, Snapshot, View, Viewport};
use serde::Serialize;

/// One conversation of the list, as it is sent to the web app. In JSON, it is a number or an
/// object.
#[derive(Serialize)]
#[serde(untagged)]
enum Row<'a> {
    /// The conversation is the same as the one at this index of the previous list.
    Unchanged(usize),
    /// The conversation is new or has changed.
    Changed(&'a ConversationSummary),
}

/// The view's state at the time of the last draw.
#[derive(Debug, Default)]
pub(crate) struct Drawn {
    viewport: Viewport,
    /// The snapshot for that viewport, without its list of conversations.
    snapshot: Snapshot,
    /// The list of conversations.
    conversations: Vec<ConversationSummary>,
    /// The account's state. The web app fetches it separately, but a change also needs a render.
    account: AccountState,
}

impl Drawn {
    /// Whether drawing the view again would show the same.
    pub(crate) fn is_current(&self, view: &View) -> bool {
        let mut snapshot = view.snapshot_without_list(&self.viewport);

        // Ignore the clock, which the web app advances by itself.
        snapshot.clock_ms = self.snapshot.clock_ms;
        snapshot == self.snapshot
            && *view.account() == self.account
            && view.conversation_list() == self.conversations
    }

    /// Records the view's current state as drawn, and returns what to draw as the JSON array
    /// `[snapshot, rows]`. The snapshot lacks its conversations, and `rows` has a [`Row`] for each
    /// of them. `rows` is `null` if the whole list is unchanged.
    pub(crate) fn replace(
        &mut self,
        view: &View,
        viewport: Viewport,
    ) -> serde_json::Result<String> {
        let snapshot = view.snapshot_without_list(&viewport);
        let conversations = view.conversation_list();
        let rows = (conversations != self.conversations).then(|| self.rows(&conversations));
        let json = serde_json::to_string(&(&snapshot, rows))?;
        *self = Self { viewport, snapshot, conversations, account: view.account().clone() };
        Ok(json)
    }

    /// The rows for a new list of conversations, given the list that was drawn last.
    fn rows<'a>(&self, conversations: &'a [ConversationSummary]) -> Vec<Row<'a>> {
        let previous = &self.conversations;
        let previous_indexes: BTreeMap<_, _> =
            previous.iter().enumerate().map(|(index, summary)| (summary.id, index)).collect();

        let rows = conversations.iter().map(|summary| match previous_indexes.get(&summary.id) {
            Some(&index) if previous[index] == *summary => Row::Unchanged(index),
            _ => Row::Changed(summary),
        });
        rows.collect()
    }
}
