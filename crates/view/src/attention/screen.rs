//! Tracks which timeline entries the front end has on screen, and marks the unread mentions and
//! thread replies among them as read.

use chatty_protocol::features::timeline::activity::ActivityKind;
use chatty_protocol::features::timeline::flags::FlagChange;
use chatty_protocol::id::{AccountId, RoomId};

use crate::attention::items::Items;
use crate::conversations::state::Conversation;
use crate::conversations::timeline::RawEntry;
use crate::model::EntryId;
use crate::navigation::Navigation;
use crate::preferences::Preferences;

/// More entries than fit on any screen.
const SHOWN_MAX: usize = 500;

/// What the front end last reported of the active conversation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Screen {
    shown: Vec<EntryId>,
}

impl Screen {
    pub(crate) fn set(&mut self, mut shown: Vec<EntryId>) {
        shown.truncate(SHOWN_MAX);
        self.shown = shown;
    }

    pub(crate) fn contains(&self, id: EntryId) -> bool {
        self.shown.contains(&id)
    }

    pub(crate) fn entries<'a>(
        &self,
        conversation: &'a Conversation,
    ) -> impl Iterator<Item = &'a RawEntry> {
        self.shown.iter().filter_map(|id| conversation.entry(*id))
    }

    /// The first and the last entry that the timeline shows. An entry that is also in the open
    /// thread may be on screen only there, so it counts only if it follows one that is not in the
    /// thread.
    pub(crate) fn range(
        &self,
        conversation: &Conversation,
        preferences: &Preferences,
    ) -> Option<(EntryId, EntryId)> {
        let timeline = &conversation.timeline;
        let thread = conversation.thread.as_ref();
        let is_in_thread = |entry: &RawEntry| thread.is_some_and(|thread| thread.has(entry));
        let shown = self.shown.iter().filter_map(|id| timeline.get(*id));
        let mut shown = shown.filter(|entry| entry.key.is_some() && !is_in_thread(entry));

        let mut first = shown.next()?.id;
        let mut last = first;
        for entry in shown {
            if timeline.is_above(entry.id, first) {
                first = entry.id;
            }
            if timeline.is_above(last, entry.id) {
                last = entry.id;
            }
        }

        let wanted = |entry: &RawEntry| preferences.is_wanted(entry);
        while let Some(next) =
            timeline.entry_after(Some(last), 1, wanted).filter(|next| self.contains(*next))
        {
            last = next;
        }
        Some((first, last))
    }

    /// Marks the items on screen as read, and the open thread as far as it is shown. Returns
    /// whether that changed any flag.
    pub(crate) fn mark_seen(
        &self,
        room: RoomId,
        me: AccountId,
        conversation: &Conversation,
        navigation: &Navigation,
        preferences: &Preferences,
        items: &mut Items,
    ) -> bool {
        let is_cut = items.is_cut(room);
        if !is_cut && items.unread(room).next().is_none() {
            return false;
        }

        let mut changes = Vec::new();
        let settled = conversation.thread.as_ref().filter(|thread| thread.position.is_settled());
        // Entries that only pass by, on the way to others, have not been read.
        let is_being_read = |entry: &&RawEntry| {
            if settled.is_some_and(|thread| thread.has(entry)) {
                return true;
            }
            let in_timeline = conversation.timeline.get(entry.id);
            !navigation.is_passing() && in_timeline.is_some_and(|raw| preferences.is_wanted(raw))
        };

        for entry in self.entries(conversation).filter(is_being_read) {
            let Some(message) = entry.message().filter(|message| message.author != me) else {
                continue;
            };

            let is_reply_in_room = |root| {
                !entry.attention.is_thread_only
                    && entry.reply.is_some_and(|reply| reply.root == root)
            };
            let is_item = items.unread(room).any(|item| match item.kind {
                ActivityKind::Thread => is_reply_in_room(item.message),
                _ => item.message == message,
            });
            // If the server's list is cut short, any mention may be an item that it left out.
            let may_be_item =
                is_cut && (entry.mentions_me || entry.attention.room_mention.is_some());
            let seen = FlagChange::Seen(message);
            if (is_item || may_be_item) && items.flags.get(room, seen).is_none() {
                changes.push(seen);
            }
        }

        if let Some(thread) = settled
            && items.new_replies(room, thread.root) > 0
        {
            // A mark with a count of 0 is on a reply that is only in its thread.
            let marked = items.marked_unread(room).filter(|marked| marked.count == 0);
            if marked.is_some_and(|marked| thread.replies.message(marked.message).is_some()) {
                changes.push(FlagChange::ClearUnread);
            }

            let wanted = |entry: &RawEntry| preferences.is_unblocked(entry);
            let seen = self.shown.iter().filter_map(|id| thread.replies.seen_upto(*id, wanted));
            if let Some(key) = seen.max()
                && !items.was_seen_here(room, ActivityKind::Thread, thread.root, key)
            {
                changes.push(FlagChange::ThreadRead(thread.root, key));
            }
        }

        for change in &changes {
            items.flags.set(room, *change);
        }
        !changes.is_empty()
    }
}
