//! Loads a conversation's history: the newest page when it opens, and older ones as the user
//! scrolls up.

use chatty_protocol::client::{ClientRequest, Failure};
use chatty_protocol::features::timeline::read_messages::Selection;
use chatty_protocol::session::Target;
use chatty_protocol::time::Key;

use crate::conversations::Conversations;
use crate::conversations::state::ConversationStatus;
use crate::conversations::timeline::{NewerEntries, OlderEntries};
use crate::messages::{MessageRequest, read_messages};
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::navigation::Navigation;
use crate::preferences::Preferences;
use crate::reading::Reading;
use crate::requests::RequestPurpose;
use crate::session::Session;
use crate::translation::translate;
use crate::view::PAGE;

impl Conversations {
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
        let Some(conversation) = self.listed.get_mut(&conv) else { return };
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

    /// Requests the entries before a key, or the newest.
    pub(crate) fn load_page(
        &self,
        conv: ConversationId,
        before: Option<Key>,
        session: &mut Session,
    ) {
        if (before.is_some() && session.has_activity()) || session.imported.has_history(conv) {
            let key = before.unwrap_or(Key::MAX);
            let selection = match session.has_activity() {
                true => Selection::RoomBefore { key, limit: PAGE },
                false => Selection::Before { key, limit: PAGE },
            };
            return session.read(conv, RequestPurpose::Page(before), selection);
        }
        let of = match (conv, self.listed.get(&conv)) {
            (ConversationId::Person(account), _) => Target::Account(account),
            (ConversationId::Room(room), Some(conversation)) => {
                Target::Room(conversation.room_reference(room))
            }
            (ConversationId::Room(_), None) => return,
        };
        let request = ClientRequest::History { of, before, limit: PAGE };
        session.request(conv, RequestPurpose::Page(before), request);
    }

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

    /// Loads the following entries if the user has scrolled to the end of those loaded. An older server can't page
    /// forward, so it is asked for the newest.
    pub(crate) fn load_newer(
        &mut self,
        id: EntryId,
        navigation: &mut Navigation,
        preferences: &Preferences,
        session: &mut Session,
    ) {
        let Some(active) = self.active else { return };
        let Some(conversation) = self.listed.get(&active) else { return };
        let timeline = &conversation.timeline;
        let seen = timeline.seen_upto(id, |entry| preferences.is_wanted(entry));
        let is_last = seen.is_some() && seen == timeline.newest();
        if timeline.below() != NewerEntries::Evicted || !is_last {
            return;
        }
        if timeline.is_detached() || session.has_annotations() {
            self.load_next_page(active, navigation, session);
        } else if timeline.above() != OlderEntries::Loading {
            if let Some(conversation) = self.listed.get_mut(&active) {
                conversation.timeline.set_below(NewerEntries::Loading);
            }
            self.load_page(active, None, session);
        }
    }

    /// Requests the messages that follow the loaded entries.
    pub(crate) fn load_next_page(
        &mut self,
        conv: ConversationId,
        navigation: &mut Navigation,
        session: &mut Session,
    ) {
        let Some(conversation) = self.listed.get_mut(&conv) else { return };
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

    /// Loads older entries if the newest page held little but replies that stay in their thread.
    pub(crate) fn fill_page(&mut self, conv: ConversationId, session: &mut Session) {
        let is_active = self.active == Some(conv) && session.has_activity();
        let Some(conversation) = self.active().filter(|_| is_active) else {
            return;
        };
        let entries = || conversation.timeline.newest_first();
        let hidden = entries().filter(|entry| entry.attention.is_thread_only).count();
        if hidden > 0 && entries().count() - hidden < PAGE as usize / 2 {
            self.load_older(session);
        }
    }
}
