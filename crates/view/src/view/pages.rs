//! Handles pages of history and of replies.

use chatty_protocol::client::{Failure, Ticket};
use chatty_protocol::session::{Mode, Page, RoomOpened};
use chatty_protocol::time::Key;
use chatty_protocol::types::message::MessageRef;

use crate::conversations::PAGE;
use crate::conversations::state::ConversationStatus;
use crate::conversations::thread::REPLIES_MAX;
use crate::conversations::timeline::{ACTIVE_ENTRIES_MAX, KeepEnd, NewerEntries, OlderEntries};
use crate::messages::thread::load_replies;
use crate::model::{ConversationId, EntryKind};
use crate::requests::is_temporary;
use crate::tr;
use crate::translation::translate;
use crate::view::View;

/// A page can be short because it reached the size limit. Such a page has more bytes than this.
const LONG_BYTES: usize = 256 * 1024;

impl View {
    pub(super) fn on_opened(&mut self, opened: &RoomOpened) {
        let conv = ConversationId::Room(opened.room.id);
        let entries = self.messages.entries_of(
            conv,
            &opened.lines,
            &mut self.files.tickets,
            &mut self.conversations,
            &self.session,
        );
        self.session.cancel_topic_request(conv);

        let conversation = self.conversations.get_or_insert(conv, &opened.room.name);
        conversation.name.clone_from(&opened.room.name);
        conversation.has_its_id = true;
        conversation.topic.reopen(&opened.room.topic, &opened.lines);
        conversation.status = ConversationStatus::Open;
        conversation.mode = Mode::Watch;
        conversation.watched = Ticket::default();

        let is_created = std::mem::take(&mut conversation.is_newly_created);
        let bytes: usize = opened.lines.iter().map(|line| line.event.cost()).sum();
        let is_all = opened.lines.len() < PAGE as usize && bytes < LONG_BYTES;
        conversation.timeline.replace_newest(
            entries,
            if is_all { OlderEntries::Nothing } else { OlderEntries::Unloaded },
        );
        conversation.timeline.lower_notes();

        if is_created {
            let name = &opened.room.name;
            let text = tr!(
                "view-room-created-by-joining",
                "Created the room {name}. Use /delete {name} to undo this.",
                name
            );
            self.show_note(conv, EntryKind::Info, text);
        }
        self.conversations.fill_page(conv, &mut self.session);
        self.follower.watch(conv, &mut self.conversations, &mut self.session);
    }

    pub(super) fn on_page(&mut self, conv: ConversationId, before: Option<Key>, page: &Page) {
        let entries = self.messages.entries_of(
            conv,
            &page.lines,
            &mut self.files.tickets,
            &mut self.conversations,
            &self.session,
        );
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };

        let above = if page.more { OlderEntries::Unloaded } else { OlderEntries::Nothing };
        if before.is_none() {
            conversation.timeline.replace_newest(entries, above);
            if matches!(conv, ConversationId::Person(_)) {
                conversation.status = ConversationStatus::Open;
            }
        } else if conversation.timeline.oldest() == before {
            if matches!(conv, ConversationId::Person(_)) {
                // In a room a read marker covers all earlier messages, but in a direct conversation
                // only those it names.
                conversation.late = conversation.late.max(entries.last().map(|(key, _)| *key));
            }

            conversation.timeline.set_above(above);
            for (key, entry) in entries {
                conversation.timeline.insert(key, entry);
            }
        } else {
            // The entry after these was evicted meanwhile, so they will be fetched again with those
            // in between.
            conversation.timeline.set_above(OlderEntries::Unloaded);
        }
        conversation.timeline.lower_notes();

        // The user is reading far back, so evict the newest entries.
        conversation.timeline.trim(ACTIVE_ENTRIES_MAX, KeepEnd::Oldest);
        if before.is_none() {
            self.conversations.fill_page(conv, &mut self.session);
        }

        self.reading.continue_seeking(
            conv,
            &self.preferences,
            &mut self.conversations,
            &mut self.session,
        );
    }

    pub(super) fn on_newer_page(
        &mut self,
        conv: ConversationId,
        after: Key,
        page: Result<&Page, Option<&Failure>>,
    ) {
        let entries = self.messages.entries_of(
            conv,
            page.map_or(&[][..], |page| page.lines.as_slice()),
            &mut self.files.tickets,
            &mut self.conversations,
            &self.session,
        );
        let timeline = self.conversations.get_mut(&conv).map(|c| &mut c.timeline);
        let Some(timeline) =
            timeline.filter(|timeline| timeline.below() == NewerEntries::Paging(after))
        else {
            return;
        };

        match page {
            // The server gave up on a long run of joins and leaves, and the same request would end there again.
            Ok(page) if page.more && page.lines.is_empty() => {
                self.navigation.jump_to_latest(conv, &mut self.conversations, &mut self.session)
            }
            Ok(page) => {
                timeline.append(entries, page.more);
                timeline.trim(ACTIVE_ENTRIES_MAX, KeepEnd::Newest);

                // The page may hold nothing that the user sees.
                if let Some(lowest) =
                    self.reading.position().filter(|_| self.conversations.active_id() == Some(conv))
                {
                    self.conversations.load_newer(
                        lowest,
                        &mut self.navigation,
                        &self.preferences,
                        &mut self.session,
                    );
                }
            }
            Err(failure) => {
                timeline.stop_paging();
                match failure {
                    Some(Failure::TimedOut) => self.conversations.load_next_page(
                        conv,
                        &mut self.navigation,
                        &mut self.session,
                    ),
                    Some(failure) => self.show_note(conv, EntryKind::Error, translate(&failure)),
                    None => {}
                }
            }
        }
    }

    pub(super) fn on_replies(
        &mut self,
        conv: ConversationId,
        root: MessageRef,
        before: Option<Key>,
        page: Result<&Page, Option<&Failure>>,
    ) {
        let entries = self.messages.entries_of(
            conv,
            page.map_or(&[][..], |page| page.lines.as_slice()),
            &mut self.files.tickets,
            &mut self.conversations,
            &self.session,
        );
        let thread = self.conversations.get_mut(&conv).and_then(|c| c.thread.as_mut());
        let Some(thread) = thread.filter(|thread| thread.root == root) else { return };

        let above = match page {
            Ok(page) if page.more => OlderEntries::Unloaded,
            Ok(_) => OlderEntries::Nothing,
            Err(Some(Failure::TimedOut)) => {
                return load_replies(conv, before, &mut self.conversations, &mut self.session);
            }
            Err(failure) => {
                let can_retry = failure.is_some_and(is_temporary);
                let above = if can_retry { OlderEntries::Unloaded } else { OlderEntries::Nothing };
                thread.replies.drop_cached(&[]);
                thread.replies.set_above(above);
                let reason = failure.map(|failure| translate(failure)).unwrap_or_default();
                let text =
                    tr!("view-thread-failed", "The thread could not be loaded: {reason}", reason);
                return self.show_note(conv, EntryKind::Error, text);
            }
        };

        if before.is_none() {
            thread.replies.replace_newest(entries, above);
        } else if thread.replies.oldest() == before {
            thread.replies.set_above(above);
            for (key, entry) in entries {
                thread.replies.insert(key, entry);
            }
            thread.replies.trim(REPLIES_MAX, KeepEnd::Oldest);
        } else if thread.replies.above() == OlderEntries::Loading {
            thread.replies.set_above(OlderEntries::Unloaded);
        }
    }
}
