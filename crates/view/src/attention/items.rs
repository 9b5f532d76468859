//! Each conversation's unread items, saved messages and "unread" mark. An item is a message that
//! mentions the user, or a thread that they follow.
//!
//! The answers combine what the server last reported with the user's own changes since then, which
//! [`Flags`] holds.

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
use crate::session::{Session, room_of};

/// The state of all conversations in which something needs attention.
#[derive(Clone, Debug, Default)]
pub(crate) struct Items {
    /// Sorted by room, up to [`CONVERSATIONS_MAX`].
    rooms: Vec<RoomActivity>,
    pub(crate) flags: Flags,
    /// Whether a server has answered the subscription.
    is_known: bool,
}

impl Items {
    pub(crate) const fn is_known(&self) -> bool {
        self.is_known
    }

    /// Subscribes on a new server.
    pub(crate) fn on_attached(&mut self, session: &mut Session) {
        if session.can_use_activity() {
            self.flags.resend();
            watch(session);
        } else {
            self.rooms.clear();
        }
    }

    /// Subscribes again after a timeout. Any other failure counts as the answer.
    pub(crate) fn on_watch_failed(&mut self, failure: &Failure, session: &mut Session) {
        if *failure != Failure::TimedOut {
            self.is_known = true;
        } else if session.can_use_activity() {
            watch(session);
        }
    }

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

    fn position(&self, room: RoomId) -> Result<usize, usize> {
        self.rooms.binary_search_by_key(&room, |state| state.room)
    }

    fn get(&self, room: RoomId) -> Option<&RoomActivity> {
        self.rooms.get(self.position(room).ok()?)
    }

    pub(crate) fn unread(&self, room: RoomId) -> impl Iterator<Item = &UnreadItem> {
        let all = self.get(room).into_iter().flat_map(|state| &state.unread);
        all.filter(move |item| !self.was_read_here(room, item.kind, item.message, item.key))
    }

    /// Whether a conversation may have more unread items than the server lists.
    pub(crate) fn is_cut(&self, room: RoomId) -> bool {
        self.get(room).is_some_and(|state| state.unread.len() >= ITEMS_MAX)
    }

    /// Whether an item is unread because the user marked its room or a thread as unread.
    pub(crate) fn is_marked(&self, room: RoomId, kind: ActivityKind, key: Key) -> bool {
        let is_thread = kind == ActivityKind::Thread;
        // A mark with a count of 0 is on a reply that is only in its thread.
        self.marked_unread(room)
            .is_some_and(|marked| marked.key <= key && (marked.count == 0) == is_thread)
    }

    /// Whether the user has read an item on this device, and has not marked it as unread since. The
    /// server may not know yet.
    pub(crate) fn was_read_here(
        &self,
        room: RoomId,
        kind: ActivityKind,
        message: MessageRef,
        key: Key,
    ) -> bool {
        self.was_seen_here(room, kind, message, key) && !self.is_marked(room, kind, key)
    }

    /// Whether a held change says that the user has seen an item, or has unfollowed its thread.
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
        let read = self.flags.get(room, FlagChange::ThreadRead(message, key));
        matches!(read, Some(FlagChange::ThreadRead(_, upto)) if key <= upto)
            || self.follows_here(room, message) == Some(false)
    }

    /// Whether the user follows a thread, if they have just changed that.
    pub(crate) fn follows_here(&self, room: RoomId, root: MessageRef) -> Option<bool> {
        let follow = FlagChange::Follow(root, true);
        self.flags.get(room, follow).map(|held| held == follow)
    }

    /// The unread replies of a thread that the user follows.
    pub(crate) fn new_replies(&self, room: RoomId, root: MessageRef) -> u8 {
        let item = self.unread(room).find(|item| is_thread(item, root));
        item.map_or(0, |item| item.new_replies.max(1))
    }

    /// The number of unread items in all conversations.
    pub(crate) fn total(&self) -> u32 {
        let total: usize = self.rooms.iter().map(|state| self.unread(state.room).count()).sum();
        u32::try_from(total).unwrap_or(u32::MAX)
    }

    pub(crate) fn is_saved(&self, room: RoomId, message: MessageRef) -> bool {
        let save = FlagChange::Save(message, true);
        match self.flags.get(room, save) {
            Some(held) => held == save,
            None => self.get(room).is_some_and(|state| state.saved.contains(&message)),
        }
    }

    pub(crate) fn marked_unread(&self, room: RoomId) -> Option<MarkedUnread> {
        self.flags.marked_unread(room).unwrap_or_else(|| self.get(room)?.marked_unread)
    }

    /// Like [`Self::marked_unread`], but `None` if the mark is on a reply that is only in its
    /// thread.
    pub(crate) fn marked_in_room(&self, room: RoomId) -> Option<MarkedUnread> {
        self.marked_unread(room).filter(|marked| marked.count > 0)
    }

    /// Adds a conversation's items to its counts of unread messages and mentions.
    pub(crate) fn add_to_counts(
        &self,
        conv: ConversationId,
        counts: (u8, u8),
        session: &Session,
    ) -> (u8, u8) {
        let room = room_of(conv, session.me());
        let (unread, mentions) = counts;
        let threads = self.unread(room).filter(|item| item.kind == ActivityKind::Thread).count();
        let others = self.unread(room).filter(|item| item.kind != ActivityKind::Thread).count();

        let mentions = match conv {
            ConversationId::Room(_) => usize::from(mentions) + others,
            // Every direct message counts already.
            ConversationId::Person(_) => usize::from(mentions).max(others),
        };
        let marked = self.marked_in_room(room).map_or(0, |marked| marked.count);
        (capped(usize::from(unread) + usize::from(marked)), capped(mentions + threads))
    }
}

/// Limits a count to the highest that is shown.
pub(crate) fn capped(count: usize) -> u8 {
    u8::try_from(count).unwrap_or(u8::MAX).min(UNREAD_COUNT_MAX)
}

fn is_thread(item: &UnreadItem, root: MessageRef) -> bool {
    item.kind == ActivityKind::Thread && item.message == root
}

/// Whether the server's state reflects a change, or `None` if that state can't show it.
fn has_effect(change: FlagChange, state: &RoomActivity) -> Option<bool> {
    let mut unread = state.unread.iter();
    Some(match change {
        FlagChange::Seen(seen) => {
            !unread.any(|item| item.message == seen && item.kind != ActivityKind::Thread)
        }
        FlagChange::ThreadRead(root, _) => !unread.any(|item| is_thread(item, root)),
        FlagChange::Save(message, is_saved) => state.saved.contains(&message) == is_saved,
        FlagChange::MarkUnread(from) => {
            state.marked_unread.is_some_and(|marked| marked.message == from)
        }
        FlagChange::ClearUnread => state.marked_unread.is_none(),
        _ => return None,
    })
}

fn watch(session: &mut Session) {
    let purpose = RequestPurpose::Attention(AttentionRequest::Watch);
    session.request_feature(ConversationId::default(), purpose, &WatchActivity::default());
}
