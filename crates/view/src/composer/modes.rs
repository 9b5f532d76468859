//! Starts an edit in the composer, and shows its mode.

use crate::composer::Composer;
use crate::conversations::Conversations;
use crate::conversations::composer_mode::Mode;
use crate::messages::Messages;
use crate::model::EntryId;
use crate::session::Session;

impl Composer {
    /// The active conversation's composer mode, unless the input is waiting for a lookup.
    pub(crate) fn mode<'a>(&self, conversations: &'a Conversations) -> Option<&'a Mode> {
        let conversation =
            conversations.get(&conversations.active_id()?).filter(|_| self.awaits().is_none());
        conversation?.composer_mode.as_ref()
    }

    pub(crate) fn start_edit(
        &self,
        id: EntryId,
        messages: &Messages,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let Some((conv, message)) =
            messages.editable(id, conversations, session).filter(|_| self.awaits().is_none())
        else {
            return;
        };
        let Some(conversation) = conversations.get_mut(&conv) else { return };
        let Some(entry) = conversation.entry(id) else { return };
        let (entry, _) = session.with_queued_changes(conv, entry);
        let Some(text) = entry.editable_text() else { return };
        conversation.start_edit(id, Some(message), text);
    }
}
