//! The composer's mode, which says that its text is an edit or a reply instead of a new message.
//!
//! Each conversation stores its own [`Mode`]. The methods here add one rule: while the input waits
//! for a lookup or a login, the composer doesn't show the active conversation's draft. It then has
//! no mode, and no edit can start.

use crate::composer::Composer;
use crate::conversations::Conversations;
use crate::conversations::composer_mode::Mode;
use crate::messages::Messages;
use crate::model::EntryId;
use crate::session::Session;

impl Composer {
    /// The active conversation's composer mode. `None` for a new message, and while the input waits
    /// for a lookup or a login.
    pub(crate) fn mode<'a>(&self, conversations: &'a Conversations) -> Option<&'a Mode> {
        if self.awaits().is_some() {
            return None;
        }
        conversations.active()?.composer_mode.as_ref()
    }

    /// Puts the text of the entry `id` into the composer for editing. Does nothing if the user
    /// can't edit that message.
    pub(crate) fn start_edit(
        &self,
        id: EntryId,
        messages: &Messages,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let Some((conv, message)) = messages.editable(id, conversations, session) else { return };
        if self.awaits().is_some() {
            return;
        }

        let Some(conversation) = conversations.get_mut(&conv) else { return };
        let Some(entry) = conversation.entry(id) else { return };

        // Start from the text as it will be after the user's earlier edits that are still queued.
        let (entry, _) = session.with_queued_changes(conv, entry);
        let Some(text) = entry.editable_text() else { return };
        conversation.start_edit(id, Some(message), text);
    }
}
