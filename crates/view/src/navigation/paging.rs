//! Loads further pages as the user scrolls.

use chatty_protocol::client::Failure;
use chatty_protocol::features::timeline::read_messages::Selection;
use chatty_protocol::time::Key;

use crate::conversations::state::ConversationStatus;
use crate::conversations::timeline::{NewerEntries, OlderEntries};
use crate::conversations::{Conversations, PAGE};
use crate::messages::read_messages;
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::navigation::Navigation;
use crate::preferences::Preferences;
use crate::reading::Reading;
use crate::requests::messages::MessageRequest;
use crate::session::Session;
use crate::translation::translate;

impl Conversations {
    /// Requests the messages that follow the loaded entries.
    pub(crate) fn load_next_page(
        &mut self,
        conv: ConversationId,
        navigation: &mut Navigation,
        session: &mut Session,
    ) {
        let Some(conversation) = self.get_mut(&conv) else { return };
        let Some(key) = conversation.timeline.newest() else {
            return navigation.jump_to_latest(conv, self, session);
        };

        conversation.timeline.set_below(NewerEntries::Paging(key));
        let selection = match session.has_activity() {
            true => Selection::RoomAfter { key, limit: PAGE },
            false => Selection::After { key, limit: PAGE },
        };
        read_messages(conv, MessageRequest::Newer(key), selection, session);
    }

    /// Loads the following entries if the user has scrolled to the end of those loaded. An older server can't page
    /// forward, so it is asked for the newest.
    pub(crate) fn load_newer(
        &mut self,
        id: EntryId,
        navigation: &mut Navigation,
        preferences: &Preferences,
        session: &mut Session,
    ) {
        let Some(active) = self.active_id() else { return };
        let Some(conversation) = self.get(&active) else { return };
        let timeline = &conversation.timeline;
        let seen = timeline.seen_upto(id, |entry| preferences.is_wanted(entry));
        let is_last = seen.is_some() && seen == timeline.newest();
        if timeline.below() != NewerEntries::Evicted || !is_last {
            return;
        }

        if timeline.is_detached() || session.has_annotations() {
            self.load_next_page(active, navigation, session);
        } else if timeline.above() != OlderEntries::Loading {
            if let Some(conversation) = self.get_mut(&active) {
                conversation.timeline.set_below(NewerEntries::Loading);
            }
            self.load_page(active, None, session);
        }
    }

    /// Handles a failed page request. Older entries are requested again when the user scrolls to
    /// them.
    pub(crate) fn on_page_failed(
        &mut self,
        conv: ConversationId,
        before: Option<Key>,
        failure: &Failure,
        reading: &mut Reading,
        session: &mut Session,
    ) {
        reading.stop_seeking();
        let is_late = *failure == Failure::TimedOut;
        let Some(conversation) = self.get_mut(&conv) else { return };
        if before.is_none() && conversation.timeline.below() == NewerEntries::Loading {
            if is_late {
                return self.load_page(conv, None, session);
            }
            conversation.timeline.set_below(NewerEntries::Evicted);
        }

        if matches!(conv, ConversationId::Person(_))
            && conversation.status == ConversationStatus::Opening
        {
            conversation.status = ConversationStatus::Listed;
        }

        conversation.timeline.set_above(if is_late {
            OlderEntries::Unloaded
        } else {
            OlderEntries::Nothing
        });
        if is_late {
            self.retry_open(conv, session);
        } else {
            // Report a missing read permission once, not on every scroll.
            self.show_note(conv, EntryKind::Error, translate(&failure), session);
        }
    }
}
