//! Tracks each conversation's unread items, saved messages and "unread" mark, for badges and
//! counts.
//!
//! An item is a message that mentions the user or is urgent for them, or a thread that they follow.
//! The mark is the result of "Mark as unread", which makes the messages from one on unread again.
//! A mark is either in the room's timeline, or on a reply that is shown only in its thread. The
//! second kind is recognised by its `count` of 0, because it makes nothing in the timeline unread.
//!
//! The client subscribes to this state, and the server sends a conversation's whole state whenever
//! it changes. The queries here combine the last such report with the user's recent changes, which
//! [`Flags`] holds. In method names, "here" means on this device, according to those changes.

use chatty_protocol::client::Failure;
use chatty_protocol::features::timeline::activity::{
    ActivityKind, ActivityUpdate, ITEMS_MAX, MarkedUnread, RoomActivity, UnreadItem, WatchActivity,
};
use chatty_protocol::features::timeline::conversations::UNREAD_COUNT_MAX;
use chatty_protocol::features::timeline::flags::FlagChange;
use chatty_protocol::id::RoomId;
use chatty_protocol::time::Key;
use chatty_protocol::types::message::MessageRef;

use crate::attention::flags::Flags;
use crate::conversations::CONVERSATIONS_MAX;
use crate::model::ConversationId;
use crate::requests::{AttentionRequest, RequestPurpose};
use crate::session::{NO_CONVERSATION, Session, room_of};

/// The unread items, saved messages and marks of all conversations.
#[derive(Clone, Debug, Default)]
pub(crate) struct Items {
    /// What the server last reported, for up to [`CONVERSATIONS_MAX`] conversations in which there
    /// is anything to report. Sorted by room ID.
    rooms: Vec<RoomActivity>,
    /// The user's recent changes, which take precedence over `rooms`.
    pub(crate) flags: Flags,
    /// Whether a server has answered the subscription, with an update or a failure.
    is_known: bool,
}

impl Items {
    pub(crate) const fn is_known(&self) -> bool {
        self.is_known
    }

    /// Subscribes on a new server, and queues the recent changes for it. If Activity is off with
    /// this server, forgets the earlier reports instead.
    pub(crate) fn on_attached(&mut self, session: &mut Session) {
        if session.can_use_activity() {
            self.flags.resend();
            subscribe(session);
        } else {
            self.rooms.clear();
        }
    }

    /// Handles a failure of the subscription. After a timeout, it subscribes again. After any other
    /// failure, the view stops waiting for the items.
    pub(crate) fn on_watch_failed(&mut self, failure: &Failure, session: &mut Session) {
        if *failure != Failure::TimedOut {
            self.is_known = true;
        } else if session.can_use_activity() {
            subscribe(session);
        }
    }

    /// Replaces the state of each conversation in the update. The first update of a subscription
    /// replaces everything.
    pub(crate) fn on_update(&mut self, update: ActivityUpdate) {
        self.is_known = true;
        if update.is_first {
            self.rooms.clear();
        }

        for state in update.rooms {
            self.flags.confirm(state.room, |change| has_effect(change, &state));

            if let Ok(at) = self.position(state.room) {
                self.rooms.remove(at);
            }

            if state != RoomActivity::empty(state.room)
                && self.rooms.len() < CONVERSATIONS_MAX
                && let Err(at) = self.position(state.room)
            {
                self.rooms.insert(at, state);
            }
        }
    }

    /// The room's index in `rooms`, or as the error the index at which to insert it.
    fn position(&self, room: RoomId) -> Result<usize, usize> {
        self.rooms.binary_search_by_key(&room, |state| state.room)
    }

    fn get(&self, room: RoomId) -> Option<&RoomActivity> {
        self.rooms.get(self.position(room).ok()?)
    }

    /// A conversation's unread items, without those that the user has just read on this device.
    pub(crate) fn unread(&self, room: RoomId) -> impl Iterator<Item = &UnreadItem> {
        let reported = self.get(room).into_iter().flat_map(|state| &state.unread);
        reported.filter(move |item| !self.was_read_here(room, item.kind, item.message, item.key))
    }

    /// Whether the server's list of a conversation's unread items is full, and so may be cut short.
    pub(crate) fn is_cut(&self, room: RoomId) -> bool {
        self.get(room).is_some_and(|state| state.unread.len() >= ITEMS_MAX)
    }

    /// Whether the conversation's "unread" mark covers the item of this kind at position `key`. A
    /// mark in a thread covers only threads, and a mark in the timeline covers only other items.
    pub(crate) fn is_marked(&self, room: RoomId, kind: ActivityKind, key: Key) -> bool {
        let Some(marked) = self.marked_unread(room) else { return false };
        let is_mark_in_thread = marked.count == 0;
        let is_item_a_thread = kind == ActivityKind::Thread;
        marked.key <= key && is_mark_in_thread == is_item_a_thread
    }

    /// Whether an item counts as read on this device: the user has [seen it
    /// here](Self::was_seen_here), and no mark makes it unread again. The server may not know yet.
    pub(crate) fn was_read_here(
        &self,
        room: RoomId,
        kind: ActivityKind,
        message: MessageRef,
        key: Key,
    ) -> bool {
        self.was_seen_here(room, kind, message, key) && !self.is_marked(room, kind, key)
    }

    /// Whether a recent change on this device says that the user has seen an item. A thread counts
    /// as seen if they have read it up to `key`, or have unfollowed it.
    ///
    /// For a thread, `message` is its first message, and `key` is the position of a reply.
    pub(crate) fn was_seen_here(
        &self,
        room: RoomId,
        kind: ActivityKind,
        message: MessageRef,
        key: Key,
    ) -> bool {
        if kind != ActivityKind::Thread {
            return self.flags.get(room, FlagChange::Seen(message)).is_some();
        }

        // The lookup ignores `key`, and finds how far the thread has been read.
        let held = self.flags.get(room, FlagChange::ThreadRead(message, key));
        let is_read = matches!(held, Some(FlagChange::ThreadRead(_, upto)) if key <= upto);
        let is_unfollowed = self.follows_here(room, message) == Some(false);
        is_read || is_unfollowed
    }

    /// `Some(true)` if the user has recently followed a thread on this device, `Some(false)` if
    /// they have unfollowed it, and otherwise `None`. `root` is the thread's first message.
    pub(crate) fn follows_here(&self, room: RoomId, root: MessageRef) -> Option<bool> {
        let follow = FlagChange::Follow(root, true);
        self.flags.get(room, follow).map(|held| held == follow)
    }

    /// The number of unread replies in a followed thread. It is at least 1 if the thread is unread.
    pub(crate) fn new_replies(&self, room: RoomId, root: MessageRef) -> u8 {
        let item = self.unread(room).find(|item| is_thread_of(item, root));
        item.map_or(0, |item| item.new_replies.max(1))
    }

    /// The number of unread items in all conversations.
    pub(crate) fn total(&self) -> u32 {
        let total: usize = self.rooms.iter().map(|state| self.unread(state.room).count()).sum();
        u32::try_from(total).unwrap_or(u32::MAX)
    }

    /// Whether the user has saved a message for later.
    pub(crate) fn is_saved(&self, room: RoomId, message: MessageRef) -> bool {
        let save = FlagChange::Save(message, true);
        match self.flags.get(room, save) {
            Some(held) => held == save,
            None => self.get(room).is_some_and(|state| state.saved.contains(&message)),
        }
    }

    /// A conversation's "unread" mark, if it has one.
    pub(crate) fn marked_unread(&self, room: RoomId) -> Option<MarkedUnread> {
        match self.flags.marked_unread(room) {
            Some(changed_here) => changed_here,
            None => self.get(room)?.marked_unread,
        }
    }

    /// A conversation's "unread" mark, if it is in the timeline rather than in a thread.
    pub(crate) fn marked_in_room(&self, room: RoomId) -> Option<MarkedUnread> {
        self.marked_unread(room).filter(|marked| marked.count > 0)
    }

    /// Adds a conversation's mark and unread items to the counts from the conversation list. Both
    /// `counts` and the result are the number of unread messages, and then the number of mentions.
    /// An unread thread counts as one mention.
    pub(crate) fn add_to_counts(
        &self,
        conv: ConversationId,
        counts: (u8, u8),
        session: &Session,
    ) -> (u8, u8) {
        let room = room_of(conv, session.me());
        let (unread, mentions) = counts;
        let thread_items =
            self.unread(room).filter(|item| item.kind == ActivityKind::Thread).count();
        let mention_items =
            self.unread(room).filter(|item| item.kind != ActivityKind::Thread).count();

        let mentions = match conv {
            // In a room, the conversation list counts only highlight words as mentions.
            ConversationId::Room(_) => usize::from(mentions) + mention_items,
            // Each unread direct message counts as a mention already, so a sum would count twice.
            ConversationId::Person(_) => usize::from(mentions).max(mention_items),
        };
        let marked_messages = self.marked_in_room(room).map_or(0, |marked| marked.count);
        let unread = usize::from(unread) + usize::from(marked_messages);
        (capped(unread), capped(mentions + thread_items))
    }
}

/// Limits a count to the highest that is shown.
pub(crate) fn capped(count: usize) -> u8 {
    u8::try_from(count).unwrap_or(u8::MAX).min(UNREAD_COUNT_MAX)
}

/// Whether an item is the thread whose first message is `root`.
fn is_thread_of(item: &UnreadItem, root: MessageRef) -> bool {
    item.kind == ActivityKind::Thread && item.message == root
}

/// Whether the state that the server reports shows the effect of a change. `None` if that state
/// says nothing about the flag, as with following a thread.
fn has_effect(change: FlagChange, state: &RoomActivity) -> Option<bool> {
    let mut unread = state.unread.iter();
    Some(match change {
        FlagChange::Seen(seen) => {
            !unread.any(|item| item.message == seen && item.kind != ActivityKind::Thread)
        }
        FlagChange::ThreadRead(root, _) => !unread.any(|item| is_thread_of(item, root)),
        FlagChange::Save(message, is_saved) => state.saved.contains(&message) == is_saved,
        FlagChange::MarkUnread(from) => {
            state.marked_unread.is_some_and(|marked| marked.message == from)
        }
        FlagChange::ClearUnread => state.marked_unread.is_none(),
        _ => return None,
    })
}

/// Asks the server to send an [`ActivityUpdate`] now, and after each change.
fn subscribe(session: &mut Session) {
    let purpose = RequestPurpose::Attention(AttentionRequest::Watch);
    session.request_feature(NO_CONVERSATION, purpose, &WatchActivity::default());
}
