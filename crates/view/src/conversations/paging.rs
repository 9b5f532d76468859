//! Loads a conversation's history: the newest page when it opens, and older ones as the user
//! scrolls up.

use chatty_core::chat::features::timeline::read_messages::Selection;
use chatty_core::client::{Ask, Failure, Ticket};
use chatty_core::session::{Mode, Page, RoomOpened, Target};
use chatty_core::time::Key;

use crate::conversations::state::ConversationStatus;
use crate::conversations::timeline::{
    ACTIVE_ENTRIES_MAX, EntryLocation, KeepEnd, NewerEntries, OlderEntries,
};
use crate::conversations::topic::RoomTopic;
use crate::messages::MessageRequest;
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::requests::RequestPurpose;
use crate::view::{PAGE, View};

/// A page can be short because it reached the size limit. Such a page has more bytes than this.
const LONG_BYTES: usize = 256 * 1024;

impl View {
    pub(crate) fn on_opened(&mut self, opened: &RoomOpened) {
        let conv = ConversationId::Room(opened.room.id);
        let entries = self.entries_of(conv, &opened.lines);
        self.cancel_topic_request(conv);
        let conversation = self.conversation(conv, &opened.room.name);
        conversation.name.clone_from(&opened.room.name);
        conversation.has_its_id = true;
        conversation.topic = RoomTopic::of(&opened.room.topic, &opened.lines);
        (conversation.status, conversation.mode) = (ConversationStatus::Open, Mode::Watch);
        conversation.watched = Ticket::default();
        let is_made = std::mem::take(&mut conversation.is_newly_created);
        let bytes: usize = opened.lines.iter().map(|line| line.event.cost()).sum();
        let is_all = opened.lines.len() < PAGE as usize && bytes < LONG_BYTES;
        conversation.lines.replace_newest(
            entries,
            if is_all { OlderEntries::Nothing } else { OlderEntries::Unloaded },
        );
        conversation.lines.lower_notes();
        if is_made {
            let name = &opened.room.name;
            let text = format!("Created the room {name}. Use /delete {name} to undo this.");
            self.show_note(conv, EntryKind::Info, text);
        }
        self.watch(conv);
    }

    pub(crate) fn on_page(&mut self, conv: ConversationId, before: Option<Key>, page: &Page) {
        let entries = self.entries_of(conv, &page.lines);
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        let above = if page.more { OlderEntries::Unloaded } else { OlderEntries::Nothing };
        if before.is_none() {
            conversation.lines.replace_newest(entries, above);
            if matches!(conv, ConversationId::Person(_)) {
                conversation.status = ConversationStatus::Open;
            }
        } else if conversation.lines.oldest() == before {
            if matches!(conv, ConversationId::Person(_)) {
                // In a room a read marker covers all earlier messages, but in a direct conversation
                // only those it names.
                conversation.late = conversation.late.max(entries.last().map(|(key, _)| *key));
            }
            conversation.lines.set_above(above);
            for (key, entry) in entries {
                conversation.lines.insert(key, entry);
            }
        } else {
            // The entry after these was evicted meanwhile, so they will be fetched again with those
            // in between.
            conversation.lines.set_above(OlderEntries::Unloaded);
        }
        conversation.lines.lower_notes();
        // The user is reading far back, so evict the newest entries.
        conversation.lines.trim(ACTIVE_ENTRIES_MAX, KeepEnd::Oldest);
        if self.seeking_unread == Some(conv) {
            self.load_first_unread();
        }
    }

    /// Handles a failed page request. Older entries are requested again when the user scrolls to
    /// them.
    pub(crate) fn on_page_failed(
        &mut self,
        conv: ConversationId,
        before: Option<Key>,
        failure: &Failure,
    ) {
        self.seeking_unread = None;
        let is_late = *failure == Failure::TimedOut;
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        if before.is_none() && conversation.lines.below() == NewerEntries::Loading {
            if is_late {
                return self.load_page(conv, None);
            }
            conversation.lines.set_below(NewerEntries::Evicted);
        }
        if matches!(conv, ConversationId::Person(_))
            && conversation.status == ConversationStatus::Opening
        {
            conversation.status = ConversationStatus::Listed;
        }
        conversation.lines.set_above(if is_late {
            OlderEntries::Unloaded
        } else {
            OlderEntries::Nothing
        });
        if is_late {
            self.retry_open(conv);
        } else {
            // Report a missing read permission once, not on every scroll.
            self.show_note(conv, EntryKind::Error, failure.to_string());
        }
    }

    /// Retries the active conversation with a slow server. A new server is asked once it has sent
    /// the conversation list.
    pub(crate) fn retry_open(&mut self, conv: ConversationId) {
        if self.active == Some(conv) && self.client.server().is_some() {
            self.open(conv);
        }
    }

    /// Requests the entries before a key, or the newest.
    pub(crate) fn load_page(&mut self, conv: ConversationId, before: Option<Key>) {
        let of = match (conv, self.conversations.get(&conv)) {
            (ConversationId::Person(account), _) => Target::Account(account),
            (ConversationId::Room(room), Some(conversation)) => {
                Target::Room(conversation.room_reference(room))
            }
            (ConversationId::Room(_), None) => return,
        };
        let ask = Ask::History { of, before, limit: PAGE };
        self.request(conv, RequestPurpose::Page(before), ask);
    }

    pub(crate) fn load_older(&mut self) {
        let Some(front) = self.active else { return };
        let Some(conversation) = self.conversations.get_mut(&front) else { return };
        if conversation.lines.above() != OlderEntries::Unloaded
            || conversation.lines.below() == NewerEntries::Loading
            || conversation.status == ConversationStatus::Opening
        {
            return;
        }
        // An open conversation has no entries if all loaded ones were deleted.
        let before = conversation.lines.oldest();
        if before.is_some() || conversation.status == ConversationStatus::Open {
            conversation.lines.set_above(OlderEntries::Loading);
            self.load_page(front, before);
        }
    }

    /// Fetches pages until the first unread message is loaded or the user switches conversations.
    pub(crate) fn load_first_unread(&mut self) {
        let is_above = |front: &ConversationId| {
            self.conversations
                .get(front)
                .is_some_and(|c| self.first_unread_in(c) == EntryLocation::OlderEntries)
        };
        self.seeking_unread = self.active.filter(is_above);
        if self.seeking_unread.is_some() {
            self.load_older();
        }
    }

    /// Loads the following entries if the user has scrolled to the end of those loaded. An older server can't page
    /// forward, so it is asked for the newest.
    pub(crate) fn load_newer(&mut self, id: EntryId) {
        let Some(front) = self.active else { return };
        let Some(conversation) = self.conversations.get(&front) else { return };
        let lines = &conversation.lines;
        let seen = lines.seen_upto(id, |entry| self.is_wanted(entry));
        let is_last = seen.is_some() && seen == lines.newest();
        if lines.below() != NewerEntries::Evicted || !is_last {
            return;
        }
        if lines.is_detached() || self.has_annotations() {
            self.load_next_page(front);
        } else if lines.above() != OlderEntries::Loading {
            if let Some(conversation) = self.conversations.get_mut(&front) {
                conversation.lines.set_below(NewerEntries::Loading);
            }
            self.load_page(front, None);
        }
    }

    /// Requests the messages that follow the loaded entries.
    pub(crate) fn load_next_page(&mut self, conv: ConversationId) {
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        let Some(key) = conversation.lines.newest() else { return self.jump_to_latest(conv) };
        conversation.lines.set_below(NewerEntries::Paging(key));
        self.read_messages(conv, MessageRequest::Newer(key), Selection::After { key, limit: PAGE });
    }

    pub(crate) fn on_newer_page(
        &mut self,
        conv: ConversationId,
        after: Key,
        page: Result<&Page, Option<&Failure>>,
    ) {
        let entries = self.entries_of(conv, page.map_or(&[][..], |page| page.lines.as_slice()));
        let lines = self.conversations.get_mut(&conv).map(|c| &mut c.lines);
        let Some(lines) = lines.filter(|lines| lines.below() == NewerEntries::Paging(after)) else {
            return;
        };
        match page {
            // The server gave up on a long run of joins and leaves, and the same request would end there again.
            Ok(page) if page.more && page.lines.is_empty() => self.jump_to_latest(conv),
            Ok(page) => {
                lines.append(entries, page.more);
                lines.trim(ACTIVE_ENTRIES_MAX, KeepEnd::Newest);
                // The page may hold nothing that the user sees.
                if let Some(lowest) = self.lowest.filter(|_| self.active == Some(conv)) {
                    self.load_newer(lowest);
                }
            }
            Err(failure) => {
                lines.stop_paging();
                match failure {
                    Some(Failure::TimedOut) => self.load_next_page(conv),
                    Some(failure) => self.show_note(conv, EntryKind::Error, failure.to_string()),
                    None => {}
                }
            }
        }
    }
}
