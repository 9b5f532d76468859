//! A user's Activity: the messages that mention them, and the threads that they follow.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::event::Identity;
use crate::types::id::{AccountId, RoomId};
use crate::types::message::MessageRef;
use crate::types::time::Key;
use crate::wire::session::Line;

pub use crate::types::activity::{ActivityFilter, ActivityKind};

/// The maximum number of items in a page, of threads in a request, and of unread or saved messages in a
/// [`RoomActivity`].
pub const ITEMS_MAX: usize = 100;
/// How many of those who replied in a thread are named.
pub const REPLIERS_NAMED: usize = 5;

/// Subscribes to the account's unread items for the rest of the session. [`ActivityUpdate`]s follow.
///
/// From then on, a room's [`mentions`](super::conversations::Conversation::mentions) count only highlight words, so
/// send this before [`FollowAccount`](super::conversations::FollowAccount).
///
/// - Response: `Done`, then an `ActivityUpdate` (69) whenever unread, saved or marked messages change, and an
///   `Alert` (74) for each notification. Rooms then count only highlight words as mentions.
#[request(119, Reads)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WatchActivity {}

/// The conversations whose activity has changed.
#[update(69)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ActivityUpdate {
    /// Whether this is the first update of a subscription, so that the client forgets what it had.
    pub is_first: bool,
    /// Their whole state.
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
    /// The message from which the user has marked the conversation as unread.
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
    /// Why it is there.
    pub kind: ActivityKind,
    /// The message, or the thread's first message.
    pub message: MessageRef,
    /// The position of the message, or of the thread's newest reply.
    pub key: Key,
    /// A thread's unread replies, up to 100.
    pub new_replies: u8,
}

/// The result of "Mark as unread".
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct MarkedUnread {
    /// The first message that is unread again.
    pub message: MessageRef,
    /// Its position.
    pub key: Key,
    /// The number of messages from there on, up to 100.
    pub count: u8,
}

/// Lists items with their text, newest first. Answered by [`ActivityPage`], and then `Done`.
///
/// - Response: `ActivityPage` (70), then `Done`.
#[request(120, Reads, response = ActivityPage, matches = |request, page| page.id == request.id)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ListActivity {
    /// A number of the client's choice, which the page repeats.
    pub id: u64,
    /// Which items.
    pub filter: ActivityFilter,
    /// Continues an earlier request: its [`ActivityPage::next`].
    pub before: Option<Key>,
    /// The number of items, up to [`ITEMS_MAX`].
    pub limit: u32,
}

/// The response to [`ListActivity`].
#[update(70)]
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct ActivityPage {
    /// The request's ID.
    pub id: u64,
    /// The items, newest first. There may be fewer than requested although more follow.
    pub items: Vec<ActivityItem>,
    /// Where to continue, if there may be older items.
    pub next: Option<Key>,
    /// Whether the server had everything that a majority of the servers has, and had indexed it.
    pub is_complete: bool,
    /// The first messages of the threads among the items. Absent before 0.4.0.
    #[serde(deserialize_with = "crate::types::trailing")]
    pub roots: Vec<Line>,
}

/// An item with its text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ActivityItem {
    /// Why it is there.
    pub kind: ActivityKind,
    /// The message, or the thread's first message.
    pub message: Identity,
    /// The message, or the thread's newest reply by someone else, in its current state.
    pub line: Line,
    /// The name of its room, or `None` in a direct conversation.
    pub room_name: Option<String>,
    /// Whether the user has yet to see it.
    pub is_unread: bool,
    /// A thread's unread replies, up to 100.
    pub new_replies: u8,
}

impl ActivityItem {
    /// An item that is read.
    pub const fn new(kind: ActivityKind, message: Identity, line: Line) -> Self {
        Self { kind, message, line, room_name: None, is_unread: false, new_replies: 0 }
    }
}

/// Describes up to [`ITEMS_MAX`] threads. Answered by [`ThreadSummaries`], and then `Done`.
///
/// - Response: `ThreadSummaries` (71), then `Done`.
#[request(121, Reads, response = ThreadSummaries)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GetThreads {
    /// The conversation.
    pub room: RoomId,
    /// The threads' first messages, which need not exist.
    pub roots: Vec<MessageRef>,
}

/// The response to [`GetThreads`].
#[update(71)]
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ThreadSummaries {
    /// One for each requested thread.
    pub threads: Vec<ThreadSummary>,
}

/// Who replied in a thread and when, and the requester's state in it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct ThreadSummary {
    /// Its first message.
    pub root: Identity,
    /// The number of replies, also if the first message is gone.
    pub replies: u32,
    /// The latest [`REPLIERS_NAMED`] users who replied, with their names at the time.
    pub repliers: Vec<(AccountId, String)>,
    /// When the newest reply was sent, in Unix milliseconds, or 0.
    pub last_reply_ms: u64,
    /// Whether the requester follows it.
    pub is_following: bool,
    /// The first reply that they have not read, if they follow it.
    pub first_unread: Option<Key>,
}

impl ThreadSummary {
    /// The summary of a thread without replies.
    pub const fn empty(root: Identity) -> Self {
        let repliers = Vec::new();
        Self {
            root,
            replies: 0,
            repliers,
            last_reply_ms: 0,
            is_following: false,
            first_unread: None,
        }
    }
}
