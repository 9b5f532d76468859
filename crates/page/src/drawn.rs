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
        let mut snapshot = view.snapshot(&self.viewport);
        snapshot.clock_ms = self.snapshot.clock_ms;
        let conversations = std::mem::take(&mut snapshot.conversations);
        snapshot == self.snapshot
            && conversations == self.conversations
            && *view.account() == self.account
    }

    /// Returns a JSON array of the snapshot without its conversations, and a [`Row`] for each of those.
    pub(crate) fn replace(
        &mut self,
        view: &View,
        viewport: Viewport,
    ) -> serde_json::Result<String> {
        let mut snapshot = view.snapshot(&viewport);
        let conversations = std::mem::take(&mut snapshot.conversations);
        let positions = BTreeMap::from_iter(
            self.conversations.iter().enumerate().map(|(at, before)| (before.id, at)),
        );
        let rows = conversations.iter().map(|summary| match positions.get(&summary.id) {
            Some(&at) if self.conversations[at] == *summary => Row::Unchanged(at),
            _ => Row::Changed(summary),
        });
        let json = serde_json::to_string(&(&snapshot, Vec::from_iter(rows)))?;
        *self = Self { viewport, snapshot, conversations, account: view.account().clone() };
        Ok(json)
    }
}
