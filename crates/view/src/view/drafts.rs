//! Connects the [shared drafts](crate::shared_drafts) to the front end's storage.

use super::View;
use crate::saved_state::SavedState;
use crate::shared_drafts::{Drafts, adopt, take_drafts};

impl View {
    /// Merges all of the account's stored drafts into this view's. Call it at the start, and whenever another view has
    /// changed a draft.
    ///
    /// From the first call on, the drafts to store come from [`Self::poll_draft_write`] instead of being part of
    /// [`Output::Keep`](crate::output::Output::Keep).
    pub fn merge_drafts(&mut self, records: &[Vec<u8>]) {
        let own = self.own_drafts();
        let shared = self.shared_drafts.get_or_insert_default();
        shared.merge(records, &own, &mut self.conversations);
        self.composer.save_later(&self.session);
    }

    /// The key and the record of the next draft to store. An empty record deletes its key.
    pub fn poll_draft_write(&mut self) -> Option<(String, Vec<u8>)> {
        self.shared_drafts.as_mut()?.writes.pop_first()
    }

    /// Takes over the drafts, refused messages and unsent flags in the saved state of a view that has ended.
    ///
    /// Returns that state without them, or `None` if it had none. The result must replace the saved state once this
    /// view's outputs are stored.
    pub fn adopt_state(&mut self, state: &[u8]) -> Option<Vec<u8>> {
        let mut ended = SavedState::read(state);
        let drafts = take_drafts(&mut ended);
        if drafts.is_empty() && ended.flags.is_empty() && ended.refused.is_empty() {
            return None;
        }

        adopt(drafts, &self.own_drafts(), &mut self.conversations);
        for (room, change) in ended.flags.drain(..) {
            self.attention.items.flags.set(room, change);
        }
        for message in ended.refused.drain(..) {
            self.restore_refused(message);
        }

        self.keep();
        Some(ended.write())
    }

    /// This view's current drafts, in the form in which they are stored.
    fn own_drafts(&mut self) -> Drafts {
        let mut saved = self.composer.save(Vec::new(), &self.conversations, &self.session);
        take_drafts(&mut saved)
    }
}
