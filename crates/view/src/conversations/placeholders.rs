//! Placeholders, which keep a thread reachable when its first message is missing.
//!
//! A thread is opened from its first message, the *root*. A *thread-only* reply doesn't appear in
//! the conversation's timeline, so without the root nothing would lead to it. If the root was
//! deleted, or the server doesn't have it, the timeline therefore gets an entry such as "This
//! message was deleted." that opens the thread. The `stands_for` field of that entry names the
//! root.

use chatty_protocol::time::Key;
use chatty_protocol::types::message::MessageRef;

use crate::conversations::Conversations;
use crate::conversations::state::Conversation;
use crate::conversations::timeline::RawEntry;
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::tr;

impl RawEntry {
    /// The root of the thread that this entry leads to: the entry's own message if that has
    /// replies, or the root that it is a placeholder for.
    pub(crate) fn started_thread(&self) -> Option<MessageRef> {
        self.stands_for.or_else(|| self.message().filter(|_| self.replies > 0))
    }

    /// The root of this entry's thread, if the entry is a thread-only reply.
    pub(crate) fn only_in_thread(&self) -> Option<MessageRef> {
        self.reply.filter(|_| self.attention.is_thread_only).map(|reply| reply.root)
    }
}

impl Conversation {
    /// Removes each placeholder for whose root `is_unneeded` returns true. Returns whether any was
    /// removed.
    pub(crate) fn remove_placeholders(
        &mut self,
        is_unneeded: impl Fn(&Self, MessageRef) -> bool,
    ) -> bool {
        let ids: Vec<EntryId> = self
            .timeline
            .newest_first()
            .filter(|entry| entry.stands_for.is_some_and(|root| is_unneeded(self, root)))
            .map(|entry| entry.id)
            .collect();
        for id in &ids {
            self.timeline.remove(*id);
        }
        !ids.is_empty()
    }

    /// Builds the placeholders that the timeline lacks. Each comes with the key of the reply at
    /// which it belongs.
    fn missing_placeholders(
        &self,
        is_deleted: impl Fn(MessageRef) -> bool,
    ) -> Vec<(Key, RawEntry)> {
        let roots_with_placeholder: Vec<MessageRef> =
            self.timeline.newest_first().filter_map(|entry| entry.stands_for).collect();

        let mut missing: Vec<(Key, RawEntry)> = Vec::new();
        for reply in self.timeline.newest_first() {
            let (Some(root), Some(key)) = (reply.only_in_thread(), reply.key) else { continue };
            if roots_with_placeholder.contains(&root) || self.message(root).is_some() {
                continue;
            }

            let text = if is_deleted(root) {
                deleted_text()
            } else if self.referenced.contains_key(&root) {
                // The root was requested, and the server did not have it.
                tr!("view-thread-root-unavailable", "This message is unavailable.")
            } else {
                // No server has answered for the root yet, so it may still arrive.
                continue;
            };

            // The loop goes back in time, so this replaces the placeholder at a later reply.
            missing.retain(|(_, later)| later.stands_for != Some(root));
            missing.push((key, RawEntry { time_ms: reply.time_ms, ..placeholder(root, text) }));
        }
        missing
    }
}

impl Conversations {
    /// Adds a placeholder for a message that is about to be deleted, if that message has replies.
    pub(crate) fn keep_thread_of(&mut self, conv: ConversationId, root: MessageRef) {
        let Some(conversation) = self.get(&conv) else { return };
        let Some(root_entry) = conversation.timeline.message(root) else { return };
        let RawEntry { key, time_ms, replies, .. } = *root_entry;

        if let Some(key) = key
            && replies > 0
        {
            let entry = RawEntry { time_ms, replies, ..placeholder(root, deleted_text()) };
            self.insert_placeholder(conv, key, entry);
        }
    }

    /// Removes the placeholders whose root has arrived, and adds those that are missing. A new
    /// placeholder is put at the oldest loaded thread-only reply of its thread.
    pub(crate) fn update_placeholders(
        &mut self,
        conv: ConversationId,
        is_deleted: impl Fn(MessageRef) -> bool,
    ) {
        let Some(conversation) = self.get_mut(&conv) else { return };
        let has_removed = conversation
            .remove_placeholders(|conversation, root| conversation.message(root).is_some());
        let missing = conversation.missing_placeholders(is_deleted);

        self.changed |= has_removed;
        for (key, entry) in missing {
            self.insert_placeholder(conv, key, entry);
        }
    }

    /// The active conversation's last placeholder whose text contains `words`. With `after`, only
    /// the placeholders that follow that entry count.
    pub(crate) fn last_placeholder(&self, words: &str, after: Option<EntryId>) -> Option<EntryId> {
        let entries = self.active()?.timeline.newest_first();
        let mut later = entries.take_while(|entry| Some(entry.id) != after);
        let found = later.find(|entry| entry.stands_for.is_some() && entry.text.contains(words));
        found.map(|entry| entry.id)
    }

    /// Gives a placeholder an ID, and inserts it after the event with this key.
    fn insert_placeholder(&mut self, conv: ConversationId, key: Key, entry: RawEntry) {
        let id = self.next_entry_id();
        if let Some(conversation) = self.get_mut(&conv) {
            conversation.timeline.insert_beside(key, RawEntry { id, ..entry });
        }
        self.changed = true;
    }
}

/// Builds a placeholder without an ID or a time. It counts one reply, which is the fewest that its
/// thread can have.
fn placeholder(root: MessageRef, text: String) -> RawEntry {
    RawEntry {
        kind: EntryKind::Event,
        text,
        stands_for: Some(root),
        replies: 1,
        ..RawEntry::default()
    }
}

fn deleted_text() -> String {
    tr!("view-thread-root-deleted", "This message was deleted.")
}
