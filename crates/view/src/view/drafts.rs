//! Connects the [shared drafts](crate::shared_drafts) to the front end's storage.

use super::View;
use crate::saved_state::SavedState;
use crate::shared_drafts::{Drafts, adopt, take_drafts};

impl View {
    /// Takes all of the account's stored drafts, at the start and whenever another view has changed any. From the first call on,
    /// drafts come from [`Self::poll_draft_write`] instead of being part of [`Output::Keep`](crate::output::Output::Keep).
    pub fn merge_drafts(&mut self, records: &[Vec<u8>]) {
        let own = self.own_drafts();
        self.shared_drafts.get_or_insert_default().merge(records, &own, &mut self.conversations);
        self.composer.save_later(&self.session);
    }

    /// The key and the record of the next draft to store. An empty record deletes its key.
    pub fn poll_draft_write(&mut self) -> Option<(String, Vec<u8>)> {
        self.shared_drafts.as_mut()?.writes.pop_first()
    }

    /// Takes over the drafts, refused messages and unsent flags in the state of a view that has ended. If it had any, returns the rest, which must
    /// replace it once this view's outputs are stored.
    pub fn adopt_state(&mut self, state: &[u8]) -> Option<Vec<u8>> {
        let mut left = SavedState::read(state);
        let drafts = take_drafts(&mut left);
        if drafts.is_empty() && left.flags.is_empty() && left.refused.is_empty() {
            return None;
        }

        adopt(drafts, &self.own_drafts(), &mut self.conversations);
        for (room, change) in left.flags.drain(..) {
            self.attention.items.flags.set(room, change);
        }
        left.refused.drain(..).for_each(|message| self.restore_refused(message));
        self.keep();
        Some(left.write())
    }

    fn own_drafts(&mut self) -> Drafts {
        take_drafts(&mut self.composer.save(Vec::new(), &self.conversations, &self.session))
    }
}
