//! Placeholders, which keep a thread reachable when its first message is deleted, expired or not here yet.

use chatty_protocol::time::Key;
use chatty_protocol::types::message::MessageRef;

use crate::conversations::Conversations;
use crate::conversations::state::Conversation;
use crate::conversations::timeline::RawEntry;
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::tr;

impl RawEntry {
    /// The thread that it starts or stands for, if that has replies.
    pub(crate) fn started_thread(&self) -> Option<MessageRef> {
        self.stands_for.or_else(|| self.message().filter(|_| self.replies > 0))
    }

    /// The thread that it stays in.
    pub(crate) fn only_in_thread(&self) -> Option<MessageRef> {
        self.reply.filter(|_| self.attention.is_thread_only).map(|reply| reply.root)
    }
}

impl Conversation {
    /// Removes the placeholders of the threads that no longer need one.
    pub(crate) fn remove_placeholders(
        &mut self,
        is_unneeded: impl Fn(&Self, MessageRef) -> bool,
    ) -> bool {
        let entries = self.timeline.newest_first();
        let entries =
            entries.filter(|entry| entry.stands_for.is_some_and(|root| is_unneeded(self, root)));
        let ids: Vec<_> = entries.map(|entry| entry.id).collect();
        for id in &ids {
            self.timeline.remove(*id);
        }
        !ids.is_empty()
    }
}

impl Conversations {
    /// Leaves a placeholder for a message that is about to be deleted, if it has replies.
    pub(crate) fn keep_thread_of(&mut self, conv: ConversationId, root: MessageRef) {
        let entry = self.get(&conv).and_then(|c| c.timeline.message(root));
        if let Some(&RawEntry { key: Some(key), time_ms, replies: replies @ 1.., .. }) = entry {
            let entry = RawEntry { time_ms, replies, ..placeholder(root, deleted_text()) };
            self.insert_placeholder(conv, key, entry);
        }
    }

    /// Adds a placeholder at the first loaded reply of each thread whose first message is known to be gone, and removes
    /// those whose message has arrived.
    pub(crate) fn update_placeholders(
        &mut self,
        conv: ConversationId,
        is_deleted: impl Fn(MessageRef) -> bool,
    ) {
        let Some(conversation) = self.get_mut(&conv) else { return };
        let has_removed = conversation.remove_placeholders(|c, root| c.message(root).is_some());
        let timeline = &conversation.timeline;
        let disk_health: Vec<_> =
            timeline.newest_first().filter_map(|entry| entry.stands_for).collect();
        let mut missing: Vec<(Key, RawEntry)> = Vec::new();
        for reply in timeline.newest_first() {
            let (Some(root), Some(key)) = (reply.only_in_thread(), reply.key) else { continue };
            let text = match conversation.referenced.get(&root) {
                _ if disk_health.contains(&root) || conversation.message(root).is_some() => {
                    continue;
                }
                _ if is_deleted(root) => deleted_text(),
                Some(_) => tr!("view-thread-root-unavailable", "This message is unavailable."),
                None => continue,
            };
            missing.retain(|(_, later)| later.stands_for != Some(root));
            missing.push((key, RawEntry { time_ms: reply.time_ms, ..placeholder(root, text) }));
        }

        self.changed |= has_removed;
        for (key, entry) in missing {
            self.insert_placeholder(conv, key, entry);
        }
    }

    /// The active conversation's last placeholder that contains these words, unless it is above this entry.
    pub(crate) fn last_placeholder(&self, words: &str, other: Option<EntryId>) -> Option<EntryId> {
        let entries = self.active()?.timeline.newest_first();
        let mut entries = entries.take_while(|entry| Some(entry.id) != other);
        let found = entries.find(|entry| entry.stands_for.is_some() && entry.text.contains(words));
        found.map(|entry| entry.id)
    }

    fn insert_placeholder(&mut self, conv: ConversationId, key: Key, entry: RawEntry) {
        let id = self.next_entry_id();
        if let Some(conversation) = self.get_mut(&conv) {
            conversation.timeline.insert_beside(key, RawEntry { id, ..entry });
        }
        self.changed = true;
    }
}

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
