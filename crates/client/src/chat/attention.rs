//! The [`Chat`] methods that list the user's *Activity*, mark its items as read, and save messages.
//!
//! Activity is the list of what needs the user's attention: the messages that mention them, the
//! threads that they follow, and the messages that they have saved. It is unrelated to the enum
//! `Activity`, which is an item of a session's event stream.

use std::collections::BTreeMap;

use chatty_protocol::client::Failure;
use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::activity::{
    ActivityFilter, ActivityKind, ITEMS_MAX, ListActivity,
};
use chatty_protocol::features::timeline::flags::{CHANGES_MAX, FlagChange, MarkAllRead, SetFlags};
use chatty_protocol::id::RoomId;
use chatty_protocol::time::Key;

use super::Chat;
use crate::activity::DetailedMessage;

/// An item in Activity.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ActivityEntry {
    /// Why the item is listed.
    pub kind: ActivityKind,
    /// The message, or a thread's newest reply by someone else.
    pub message: DetailedMessage,
    /// Whether the user has yet to see the item.
    pub is_unread: bool,
    /// For a thread, the number of unread replies, counted up to 100.
    pub new_replies: u8,
}

/// The result of [`Chat::list_activity`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ActivityEntries {
    /// The items, newest first.
    pub entries: Vec<ActivityEntry>,
    /// The position to pass as `before` to get older items, or `None` if there are no more.
    pub next: Option<Key>,
    /// False if items may be missing, because the server is building its index or lacks messages
    /// that other servers have.
    pub is_complete: bool,
}

impl Chat {
    /// Lists up to `limit` items, in as many requests as needed. The list starts with the newest
    /// item that precedes `before`, or with the newest of all. Nothing is marked as read.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn list_activity(
        &self,
        filter: ActivityFilter,
        before: Option<Key>,
        limit: usize,
    ) -> Result<ActivityEntries, Failure> {
        let mut list = ActivityEntries { entries: Vec::new(), next: before, is_complete: true };
        while list.entries.len() < limit {
            // The response repeats this number, so any unique one will do.
            let request_id = self.ticket().0;
            let page_start = list.next;
            let page_limit = (limit - list.entries.len()).min(ITEMS_MAX) as u32;
            let request = ListActivity::new(request_id, filter, page_start, page_limit);
            let page = self.query(request).await?;

            let own_account = self.state.borrow().account.unwrap_or_default();
            // Only a message that is delivered live can be late.
            let is_late = false;
            list.entries.extend(page.items.into_iter().filter_map(|item| {
                let room_name = item.room_name.as_deref();
                let message = DetailedMessage::of(&item.line, is_late, room_name, own_account)?;
                Some(ActivityEntry {
                    kind: item.kind,
                    message,
                    is_unread: item.is_unread,
                    new_replies: item.new_replies,
                })
            }));
            list.is_complete &= page.is_complete;
            list.next = page.next;

            // Also stop if the position didn't move, because the same page would come again.
            if list.next.is_none() || list.next == page_start {
                break;
            }
        }
        Ok(list)
    }

    /// Marks these items as read on all of the user's devices. Later replies in their threads stay
    /// unread.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn mark_activity_read(&self, entries: &[ActivityEntry]) -> Result<(), Failure> {
        // One request can only change the flags of one room.
        let mut changes_by_room = BTreeMap::<RoomId, Vec<FlagChange>>::new();
        for ActivityEntry { kind, message, .. } in entries.iter().filter(|entry| entry.is_unread) {
            let change = match kind {
                // The thread is read up to the position of the listed reply.
                ActivityKind::Thread => FlagChange::ThreadRead(message.thread_root(), message.key),
                _ => FlagChange::Seen(message.id().into()),
            };
            changes_by_room.entry(message.room_id).or_default().push(change);
        }

        for (room, changes) in changes_by_room {
            for batch in changes.chunks(CHANGES_MAX) {
                self.request_feature(SetFlags::new(room, batch.to_vec())).await?;
            }
        }
        Ok(())
    }

    /// Saves a message for later, or removes it from the saved messages if `is_saved` is false.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn set_saved(&self, message: Identity, is_saved: bool) -> Result<(), Failure> {
        let change = FlagChange::Save(message.into(), is_saved);
        self.request_feature(SetFlags::new(message.room, vec![change])).await.map(drop)
    }

    /// Marks all of Activity, one conversation, or all conversations as read. This covers
    /// everything that the server has, including messages that this session has not received.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn mark_all_read(&self, scope: MarkAllRead) -> Result<(), Failure> {
        self.request_feature(scope).await.map(drop)
    }
}
