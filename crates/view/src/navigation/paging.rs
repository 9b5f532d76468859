//! Loads newer entries as the user scrolls down, and handles failed requests for pages of history.
//! The requests for older entries are in `conversations/paging.rs`.
//!
//! A timeline holds one range of a conversation's history. As on the screen, `above` describes what
//! precedes that range, and `below` what follows it. Newer entries are missing
//! ([`NewerEntries::Evicted`]) in two cases: they were dropped to make room for older ones, or the
//! user has jumped to an old message, which *detaches* the timeline from the newest entries.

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
    /// Requests the page that follows the loaded entries. If none are loaded, it goes to the newest
    /// entries instead.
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

        // With Activity on, the timeline leaves out the replies that appear only in their threads.
        // `RoomAfter` skips those.
        let selection = if session.has_activity() {
            Selection::RoomAfter { key, limit: PAGE }
        } else {
            Selection::After { key, limit: PAGE }
        };
        read_messages(conv, MessageRequest::Newer(key), selection, session);
    }

    /// Loads newer entries if some are missing, and the user has scrolled to the end of those that
    /// are loaded.
    pub(crate) fn load_newer(
        &mut self,
        lowest_on_screen: EntryId,
        navigation: &mut Navigation,
        preferences: &Preferences,
        session: &mut Session,
    ) {
        let Some(active) = self.active_id() else { return };
        let Some(conversation) = self.get(&active) else { return };
        let timeline = &conversation.timeline;

        // Hidden entries directly below the lowest one on screen count as seen.
        let seen_upto = timeline.seen_upto(lowest_on_screen, |entry| preferences.is_wanted(entry));
        let is_at_end = seen_upto.is_some() && seen_upto == timeline.newest();
        if timeline.below() != NewerEntries::Evicted || !is_at_end {
            return;
        }

        // A server that is too old for annotations can't page forward, so it is asked for the
        // newest page instead.
        if timeline.is_detached() || session.has_annotations() {
            self.load_next_page(active, navigation, session);
        } else if timeline.above() != OlderEntries::Loading {
            if let Some(conversation) = self.get_mut(&active) {
                conversation.timeline.set_below(NewerEntries::Loading);
            }
            self.load_page(active, None, session);
        }
    }

    /// Handles a failed request for the page before the key `before`, or with `None` for the newest
    /// page. Only a timeout leads to another attempt. Any other failure is shown as an error.
    pub(crate) fn on_page_failed(
        &mut self,
        conv: ConversationId,
        before: Option<Key>,
        failure: &Failure,
        reading: &mut Reading,
        session: &mut Session,
    ) {
        // Stop paging back towards the first unread message.
        reading.stop_seeking();

        let is_timeout = *failure == Failure::TimedOut;
        let Some(conversation) = self.get_mut(&conv) else { return };
        let was_loading_newest =
            before.is_none() && conversation.timeline.below() == NewerEntries::Loading;
        if was_loading_newest {
            if is_timeout {
                return self.load_page(conv, None, session);
            }
            conversation.timeline.set_below(NewerEntries::Evicted);
        }

        // A direct conversation is opened by loading its newest page, so the opening has failed.
        if matches!(conv, ConversationId::Person(_))
            && conversation.status == ConversationStatus::Opening
        {
            conversation.status = ConversationStatus::Listed;
        }

        if is_timeout {
            // The older entries are requested again when the user scrolls to them.
            conversation.timeline.set_above(OlderEntries::Unloaded);
            self.retry_open(conv, session);
        } else {
            // Treat the history as complete, so that an error such as a missing read permission is
            // reported once, and not on every scroll.
            conversation.timeline.set_above(OlderEntries::Nothing);
            self.show_note(conv, EntryKind::Error, translate(&failure), session);
        }
    }
}
