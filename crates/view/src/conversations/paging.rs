//! Loads a conversation's history: the newest page when it opens, and older ones as the user
//! scrolls up.

use chatty_protocol::client::ClientRequest;
use chatty_protocol::features::timeline::read_messages::Selection;
use chatty_protocol::session::Target;
use chatty_protocol::time::Key;

use super::PAGE;
use crate::conversations::Conversations;
use crate::conversations::state::ConversationStatus;
use crate::conversations::timeline::{NewerEntries, OlderEntries};
use crate::model::ConversationId;
use crate::requests::RequestPurpose;
use crate::session::Session;

impl Conversations {
    /// Requests the entries before a key, or the newest.
    pub(crate) fn load_page(
        &self,
        conv: ConversationId,
        before: Option<Key>,
        session: &mut Session,
    ) {
        // `History` can't skip replies that stay in their threads, or add imported history.
        let skips_thread_replies = before.is_some() && session.has_activity();
        if skips_thread_replies || session.imported.has_history(conv) {
            let key = before.unwrap_or(Key::MAX);
            let selection = if session.has_activity() {
                Selection::RoomBefore { key, limit: PAGE }
            } else {
                Selection::Before { key, limit: PAGE }
            };
            return session.read(conv, RequestPurpose::Page(before), selection);
        }

        let of = match conv {
            ConversationId::Person(account) => Target::Account(account),
            ConversationId::Room(room) => {
                let Some(conversation) = self.listed.get(&conv) else { return };
                Target::Room(conversation.room_reference(room))
            }
        };
        let request = ClientRequest::History { of, before, limit: PAGE };
        session.request(conv, RequestPurpose::Page(before), request);
    }

    /// Requests the page before the active conversation's oldest loaded entry, if there is one and
    /// no other page is loading.
    pub(crate) fn load_older(&mut self, session: &mut Session) {
        let Some(active) = self.active else { return };
        let Some(conversation) = self.listed.get_mut(&active) else { return };
        if conversation.timeline.above() != OlderEntries::Unloaded
            || conversation.timeline.below() == NewerEntries::Loading
            || conversation.status == ConversationStatus::Opening
            || conversation.timeline.is_cached()
        {
            return;
        }

        // An open conversation has no entries if all loaded ones were deleted.
        let before = conversation.timeline.oldest();
        if before.is_some() || conversation.status == ConversationStatus::Open {
            conversation.timeline.set_above(OlderEntries::Loading);
            self.load_page(active, before, session);
        }
    }

    /// Loads older entries if the newest page held little but replies that stay in their thread.
    pub(crate) fn fill_page(&mut self, conv: ConversationId, session: &mut Session) {
        if self.active != Some(conv) || !session.has_activity() {
            return;
        }
        let Some(conversation) = self.active() else { return };

        let timeline = &conversation.timeline;
        let hidden = timeline.newest_first().filter(|entry| entry.attention.is_thread_only).count();
        if hidden > 0 && timeline.newest_first().count() - hidden < PAGE as usize / 2 {
            self.load_older(session);
        }
    }
}
