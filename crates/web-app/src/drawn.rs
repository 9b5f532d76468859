//! What the web app has drawn last. With that, it skips a render that would change nothing, and reuses the objects of
//! the conversations that are the same as before.

use std::collections::BTreeMap;

use chatty_view::{AccountState, ConversationSummary, Snapshot, View, Viewport};
use serde::Serialize;

/// A conversation in the list.
#[derive(Serialize)]
#[serde(untagged)]
enum Row<'a> {
    /// Its position in the list that was drawn before.
    Unchanged(usize),
    Changed(&'a ConversationSummary),
}

#[derive(Debug, Default)]
pub(crate) struct Drawn {
    viewport: Viewport,
    /// Without its list of conversations.
    snapshot: Snapshot,
    conversations: Vec<ConversationSummary>,
    account: AccountState,
}

impl Drawn {
    /// Whether the view would be drawn the same again. The web app follows the clock by itself.
    pub(crate) fn is_current(&self, view: &View) -> bool {
        let mut snapshot = view.snapshot_without_list(&self.viewport);
        snapshot.clock_ms = self.snapshot.clock_ms;
        snapshot == self.snapshot
            && *view.account() == self.account
            && view.conversation_list() == self.conversations
    }

    /// Returns a JSON array of the snapshot without its conversations, and a [`Row`] for each of those. The rows
    /// are null if the list is the same.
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

    fn rows<'a>(&self, conversations: &'a [ConversationSummary]) -> Vec<Row<'a>> {
        let positions: BTreeMap<_, _> =
            self.conversations.iter().enumerate().map(|(at, before)| (before.id, at)).collect();
        let rows = conversations.iter().map(|summary| match positions.get(&summary.id) {
            Some(&at) if self.conversations[at] == *summary => Row::Unchanged(at),
            _ => Row::Changed(summary),
        });
        rows.collect()
    }
}
