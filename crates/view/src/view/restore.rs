//! Stops showing the messages that a restore from a backup has lost.
//!
//! The user's own messages become failed ones, which they can send again. Those of other users are
//! removed, and the rest are read again. The client itself notifies the user of the restore, in the active conversation.
//!
//! A view that has started since the last connection has no cursor, so its server may not know what
//! it has lost. The time in the offline cache then shows that the user needs the notice, and the
//! server's first token shows which of the user's cached messages are lost.

use std::collections::BTreeSet;

use chatty_protocol::features::restore::ChatRestored;
use chatty_protocol::session::Line;
use chatty_protocol::time::Key;
use chatty_protocol::types::message::MessageRef;

use super::View;
use crate::conversations::state::Conversation;
use crate::conversations::timeline::RawEntry;
use crate::model::{ConversationId, DeliveryState, EntryKind};
use crate::tr;

impl View {
    /// Removes what a restore has lost from every conversation.
    pub(super) fn on_chat_restored(&mut self, restore: &ChatRestored) {
        let is_first_connection =
            self.cache.as_mut().is_some_and(|cache| cache.on_chat_restored(restore, &self.session));
        if restore.truncated.is_empty() {
            // The client notifies the user by itself only if a log is truncated.
            if is_first_connection {
                self.session.notify_of_restore();
            }
            return;
        }

        let all: Vec<ConversationId> = self.conversations.iter().map(|(conv, _)| *conv).collect();
        let deleted = self.messages.deleted.forget();
        for conv in all {
            self.remove_lost(conv, |key| restore.has_lost(key), Vec::new());

            // The remaining messages may have lost edits and reactions, and deleted ones may be back.
            let deleted_here = deleted
                .iter()
                .map(|identity| (*identity, MessageRef::from(*identity)))
                .filter(|(identity, message)| self.session.identity(conv, *message) == *identity)
                .map(|(_, message)| message);
            if let Some(conversation) = self.conversations.get_mut(&conv) {
                conversation.staleness.from_before_restore = conversation.held();
                conversation.staleness.deleted_before_restore.extend(deleted_here);
            }
            self.messages.mark_all_stale(conv, &mut self.conversations);
        }
    }

    /// Turns the user's cached messages that a restore has lost into failed ones, as soon as it is
    /// known which they are.
    pub(super) fn fail_lost_cached_messages(&mut self) {
        let Some(cache) = &mut self.cache else { return };
        for (conv, lines) in cache.take_lost(&self.session) {
            let keys: BTreeSet<Key> = lines.iter().map(Line::key).collect();
            let unloaded =
                lines.iter().filter_map(|line| self.unloaded_entry(conv, line)).collect();
            self.remove_lost(conv, |key| keys.contains(&key), unloaded);
            self.changed = true;
        }
    }

    /// Makes an entry of a cached message, unless the timeline has that message in any state.
    fn unloaded_entry(&mut self, conv: ConversationId, line: &Line) -> Option<RawEntry> {
        let timeline = &mut self.conversations.get_mut(&conv)?.timeline;
        if timeline.message_mut(line.event.actor, line.event.mid).is_some() {
            return None;
        }

        self.messages.entry_of(
            conv,
            line,
            &mut self.files.tickets,
            &mut self.conversations,
            &self.session,
        )
    }

    /// Removes the entries whose keys `is_lost` selects, and keeps the user's own messages as failed
    /// ones. `unloaded` are further lost messages, which the timeline doesn't have.
    fn remove_lost(
        &mut self,
        conv: ConversationId,
        is_lost: impl Fn(Key) -> bool,
        unloaded: Vec<RawEntry>,
    ) {
        let me = self.session.me();
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        let lost = take_lost_messages(conversation, is_lost, unloaded);
        if lost.is_empty() {
            return;
        }

        // A site that outlived the restore may bring a message back. An unconfirmed entry is then
        // replaced by it, whereas a rejected one would stay.
        let reason = tr!("view-lost-in-restore", "lost when the chat was restored from a backup");
        let mut has_own = false;
        for mut entry in lost {
            if entry.message().is_some_and(|message| message.author == me) {
                entry.key = None;
                entry.state = DeliveryState::Unconfirmed(reason.clone());
                entry.has_unsaved_text = true;
                conversation.timeline.note(entry);
                has_own = true;
            }
        }

        // After a restart, a cached copy would count as proof that a message was sent.
        if let Some(cache) = &mut self.cache {
            cache.discard(conv, &self.session);
        }

        if self.conversations.active_id() != Some(conv) {
            let note = tr!(
                "view-messages-lost-in-restore",
                "The chat was restored from a backup. Messages sent here after that backup are lost."
            );
            self.conversations.show_note(conv, EntryKind::Error, note, &self.session);
        }
        if has_own {
            let is_certain = false;
            self.point_to_failure(conv, reason, is_certain);
        }
    }
}

/// Removes a conversation's lost entries, and returns one copy of each message among them and
/// among the `unloaded` ones.
fn take_lost_messages(
    conversation: &mut Conversation,
    is_lost: impl Fn(Key) -> bool,
    unloaded: Vec<RawEntry>,
) -> Vec<RawEntry> {
    for copy in conversation.referenced.values_mut() {
        copy.take_if(|entry| entry.key.is_some_and(&is_lost));
    }

    let mut lost = unloaded;
    for timeline in conversation.timelines_mut() {
        lost.extend(timeline.take_lost(&is_lost));
    }

    // A reply can be in both the conversation's timeline and the open thread's.
    let mut seen = BTreeSet::new();
    lost.retain(|entry| entry.message().is_some_and(|message| seen.insert(message)));
    lost
}
