//! Requests and updates for a user's *Activity*, which is their list of the messages that mention
//! them and the threads that they follow.
//!
//! Here, an *item* is one entry of that list: a message, or a whole thread. A thread is identified
//! by its first message, which is called its *root*. An item stays unread until the user has seen
//! it, whatever the conversation's read marker says. Clients report that with the requests in
//! [`flags`](super::flags).
//!
//! - [`WatchActivity`] subscribes to the unread items, without their text.
//! - [`ListActivity`] returns a page of items with their text.
//! - [`GetThreads`] summarizes given threads.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::event::Identity;
use crate::types::id::{AccountId, RoomId};
use crate::types::message::MessageRef;
use crate::types::time::Key;
use crate::wire::session::Line;

pub use crate::types::activity::{ActivityFilter, ActivityKind};

/// The limit for several lists: the items in a page, the threads in a [`GetThreads`], and the
/// unread items and the saved messages in a [`RoomActivity`].
pub const ITEMS_MAX: usize = 100;
/// The maximum number of users that a [`ThreadSummary`] names.
pub const REPLIERS_NAMED: usize = 5;

/// Subscribes to the unread items of the user's Activity for the rest of the session.
///
/// From then on, a conversation's [`mentions`](super::conversations::Conversation::mentions) count
/// only the messages with the user's highlight words, because Activity reports the others. So send
/// this request before [`FollowAccount`](super::conversations::FollowAccount).
///
/// - Response: `Done`. Then an `ActivityUpdate` (69) follows whenever the unread items, the saved
///   messages or a "Mark as unread" change, and an `Alert` (74) for each notification.
#[request(119, Reads)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WatchActivity {}

/// Reports the conversations in which the user's Activity has changed.
#[update(69)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ActivityUpdate {
    /// Whether this is the first update of a subscription. If so, the client discards the state
    /// that it had before.
    pub is_first: bool,
    /// The whole new state of each of those conversations.
    pub rooms: Vec<RoomActivity>,
}

/// What needs a user's attention in one conversation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RoomActivity {
    /// The conversation.
    pub room: RoomId,
    /// The newest [`ITEMS_MAX`] unread items, newest first.
    pub unread: Vec<UnreadItem>,
    /// The newest [`ITEMS_MAX`] saved messages.
    pub saved: Vec<MessageRef>,
    /// The message from which the user has marked the conversation as unread, if they have.
    pub marked_unread: Option<MarkedUnread>,
}

impl RoomActivity {
    /// The state of a conversation in which nothing needs attention.
    pub const fn empty(room: RoomId) -> Self {
        Self { room, unread: Vec::new(), saved: Vec::new(), marked_unread: None }
    }
}

/// An unread item, without its text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct UnreadItem {
    /// Why the item is in the user's Activity.
    pub kind: ActivityKind,
    /// The message, or the thread's first message.
    pub message: MessageRef,
    /// The position of the message, or of the thread's newest reply.
    pub key: Key,
    /// For a thread, the number of unread replies, up to 100.
    pub new_replies: u8,
}

/// The part of a conversation that a user has made unread again with "Mark as unread".
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct MarkedUnread {
    /// The first message that is unread again.
    pub message: MessageRef,
    /// That message's position in the timeline.
    pub key: Key,
    /// The number of messages from that one on, up to 100.
    pub count: u8,
}

/// Requests a page of the user's Activity, with the text of each item, newest first.
///
/// - Response: `ActivityPage` (70), then `Done`.
#[request(120, Reads, response = ActivityPage, matches = |request, page| page.id == request.id)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ListActivity {
    /// A number of the client's choice, which the page repeats.
    pub id: u64,
    /// Which items to list.
    pub filter: ActivityFilter,
    /// The [`ActivityPage::next`] of the previous page, or `None` for the first page.
    pub before: Option<Key>,
    /// The maximum number of items to return, up to [`ITEMS_MAX`].
    pub limit: u32,
}

/// The response to [`ListActivity`].
#[update(70)]
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct ActivityPage {
    /// The request's [`ListActivity::id`].
    pub id: u64,
    /// The items, newest first. A page may have fewer than were requested even if more follow.
    pub items: Vec<ActivityItem>,
    /// The [`ListActivity::before`] for the next page, or `None` if there are no older items.
    pub next: Option<Key>,
    /// Whether the server had received and indexed everything that a majority of the servers has.
    /// If not, items may be missing.
    pub is_complete: bool,
    /// The first messages of the threads among the items. Servers before 0.4.0 don't send them.
    #[serde(deserialize_with = "crate::types::trailing")]
    pub roots: Vec<Line>,
}

/// An item with its text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ActivityItem {
    /// Why the item is in the user's Activity.
    pub kind: ActivityKind,
    /// The message that identifies the item. For a thread, that is its first message.
    pub message: Identity,
    /// The message to show, in its current state. For a thread, that is its newest reply by another
    /// user.
    pub line: Line,
    /// The name of the item's room, or `None` in a direct conversation.
    pub room_name: Option<String>,
    /// Whether the user has yet to see the item.
    pub is_unread: bool,
    /// For a thread, the number of unread replies, up to 100.
    pub new_replies: u8,
}

impl ActivityItem {
    /// Creates an item that the user has already read, without a room name.
    pub const fn new(kind: ActivityKind, message: Identity, line: Line) -> Self {
        Self { kind, message, line, room_name: None, is_unread: false, new_replies: 0 }
    }
}

/// Requests a summary of each of up to 100 threads in a conversation.
///
/// - Response: `ThreadSummaries` (71), then `Done`.
#[request(121, Reads, response = ThreadSummaries)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GetThreads {
    /// The conversation.
    pub room: RoomId,
    /// The first message of each thread, for at most [`ITEMS_MAX`] threads. A thread is also
    /// summarized if that message is gone.
    pub roots: Vec<MessageRef>,
}

/// The response to [`GetThreads`].
#[update(71)]
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ThreadSummaries {
    /// A summary for each requested thread.
    pub threads: Vec<ThreadSummary>,
}

/// Who replied in a thread and when, and whether the requester follows it and has read it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct ThreadSummary {
    /// The thread's first message.
    pub root: Identity,
    /// The number of replies. They are counted even if the first message is gone.
    pub replies: u32,
    /// The latest [`REPLIERS_NAMED`] users who replied, with their names at the time.
    pub repliers: Vec<(AccountId, String)>,
    /// When the newest reply was sent, in Unix milliseconds. It is 0 if there are no replies.
    pub last_reply_ms: u64,
    /// Whether the requester follows the thread.
    pub is_following: bool,
    /// The position of the first reply that the requester has not read. `None` if there is none, or
    /// if they don't follow the thread.
    pub first_unread: Option<Key>,
}

impl ThreadSummary {
    /// The summary of a thread without replies.
    pub const fn empty(root: Identity) -> Self {
        Self {
            root,
            replies: 0,
            repliers: Vec::new(),
            last_reply_ms: 0,
            is_following: false,
            first_unread: None,
        }
    }
}
