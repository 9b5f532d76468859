//! The account's Activity: the messages that mention it, the threads that it follows, and what it saved.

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
    /// Why it is there.
    pub kind: ActivityKind,
    /// The message, or a thread's newest reply by someone else.
    pub message: DetailedMessage,
    /// Whether the user has yet to see it.
    pub is_unread: bool,
    /// A thread's unread replies, up to 100.
    pub new_replies: u8,
}

/// The result of [`Chat::list_activity`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ActivityEntries {
    /// Newest first.
    pub entries: Vec<ActivityEntry>,
    /// If there may be older items, the `before` that continues with them.
    pub next: Option<Key>,
    /// False while the server builds its index or lacks messages that other servers have.
    pub is_complete: bool,
}

impl Chat {
    /// Lists up to `limit` items before a position, in as many requests as needed. It marks nothing as read.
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
            let id = self.ticket().0;
            let before = list.next;
            let wanted = (limit - list.entries.len()).min(ITEMS_MAX) as u32;
            let page = self.query(ListActivity::new(id, filter, before, wanted)).await?;

            let me = self.state.borrow().account.unwrap_or_default();
            list.entries.extend(page.items.into_iter().filter_map(|item| {
                Some(ActivityEntry {
                    kind: item.kind,
                    message: DetailedMessage::of(&item.line, false, item.room_name.as_deref(), me)?,
                    is_unread: item.is_unread,
                    new_replies: item.new_replies,
                })
            }));
            list.is_complete &= page.is_complete;
            list.next = page.next;
            if list.next.is_none() || list.next == before {
                break;
            }
        }
        Ok(list)
    }

    /// Marks these items as read on all of the user's devices. Later replies in their threads stay unread.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn mark_activity_read(&self, entries: &[ActivityEntry]) -> Result<(), Failure> {
        let mut rooms = BTreeMap::<RoomId, Vec<FlagChange>>::new();
        for ActivityEntry { kind, message, .. } in entries.iter().filter(|entry| entry.is_unread) {
            rooms.entry(message.room_id).or_default().push(match kind {
                ActivityKind::Thread => FlagChange::ThreadRead(message.thread_root(), message.key),
                _ => FlagChange::Seen(message.id().into()),
            });
        }

        for (room, changes) in rooms {
            for changes in changes.chunks(CHANGES_MAX) {
                self.request_feature(SetFlags::new(room, changes.to_vec())).await?;
            }
        }
        Ok(())
    }

    /// Saves a message for later, or removes it from the saved ones.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn set_saved(&self, message: Identity, is_saved: bool) -> Result<(), Failure> {
        let change = FlagChange::Save(message.into(), is_saved);
        self.request_feature(SetFlags::new(message.room, vec![change])).await.map(drop)
    }

    /// Marks everything in a scope as read, including what has arrived since the program last looked.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn mark_all_read(&self, scope: MarkAllRead) -> Result<(), Failure> {
        self.request_feature(scope).await.map(drop)
    }
}
