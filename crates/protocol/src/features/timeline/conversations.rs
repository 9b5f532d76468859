//! A user's conversation list: their rooms and direct conversations, each with its unread count and
//! its last message.
//!
//! A client subscribes to the list with [`FollowAccount`]. The server sends the whole list, and
//! later its changes, as [`ConversationsUpdate`]s. All devices of a user share one read position
//! for each conversation, so they show the same counts.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::features::FeatureUpdate;
use crate::features::room::policy::Door;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;
use crate::types::vector::Vector;
use crate::wire::session::RawUpdate;

/// Unread counts saturate at this value, which means "this many or more".
pub const UNREAD_COUNT_MAX: u8 = 100;
/// The maximum length of [`LastMessage::text`], in bytes.
pub const PREVIEW_BYTES_MAX: usize = 160;

/// Subscribes to the user's conversation list for the rest of the session. `Done` follows the
/// initial list. A new account first joins the default rooms.
#[request(3, Reads)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FollowAccount {}

/// The account's conversations that are new to this session or have changed.
#[update(1, custom_encoding)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct ConversationsUpdate {
    /// The current state of each new or changed conversation.
    pub conversations: Vec<Conversation>,
    /// Conversations that the account has left.
    pub gone: Vec<RoomId>,
    /// The read position in each conversation that may have more unread messages than the server
    /// has counted.
    pub read_upto: Vec<ReadUpto>,
    /// Further conversations of the account. A later update has their state, once the server has
    /// loaded their recent history from disk.
    pub later: Vec<RoomId>,
}

impl FeatureUpdate for ConversationsUpdate {
    /// Decodes the update in two parts, because older servers send only the first two fields.
    fn read(update: &RawUpdate) -> Option<Self> {
        if update.number != Self::NUMBER {
            return None;
        }

        let ((conversations, gone), remaining_bytes) =
            postcard::take_from_bytes::<(Vec<Conversation>, Vec<RoomId>)>(&update.what).ok()?;

        // If an older server sent the update, no bytes remain, and these two lists stay empty.
        let newer_fields = postcard::from_bytes::<(Vec<ReadUpto>, Vec<RoomId>)>(remaining_bytes);
        let (read_upto, later) = newer_fields.unwrap_or_default();
        Some(Self { conversations, gone, read_upto, later })
    }
}

/// An account's read position in a conversation. The unread messages start after the last entry
/// that it [covers](Self::covers).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ReadUpto {
    /// The conversation.
    pub room: RoomId,
    /// The position up to which every entry counts as read. Such an entry is from before the user
    /// joined, or is far older than what they have read.
    pub since: Key,
    /// A version vector of the events that any device of the account has displayed.
    pub seen: Vector,
}

impl ReadUpto {
    /// Whether the timeline entry at this position counts as read.
    pub fn covers(&self, key: Key) -> bool {
        key <= self.since || self.seen.covers(key.event())
    }
}

/// A room that the account has joined, or a direct conversation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Conversation {
    /// The conversation's ID. A direct conversation has a `RoomId` too.
    pub room: RoomId,
    /// Whether it is a room or a direct conversation, with the details of the room or of the other
    /// user.
    pub with: ConversationKind,
    /// The number of messages from others that no device has displayed, up to [`UNREAD_COUNT_MAX`].
    pub unread: u8,
    /// How many of the unread messages mention the user.
    pub mentions: u8,
    /// The position of the oldest message that `unread` counts. If there may be older unread
    /// messages, [`ConversationsUpdate::read_upto`] says where they start.
    pub first_unread: Option<Key>,
    /// The last message, if there is any.
    pub newest: Option<LastMessage>,
}

/// The kind of a conversation, with its details.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ConversationKind {
    /// A room.
    Room {
        /// The room's name.
        name: String,
        /// The room's join policy.
        door: Door,
        /// The user's effective rank in the room.
        rank: Rank,
        /// The reason why the user can't post in the room. It is empty if they can.
        silence: String,
    },
    /// A direct conversation with one other user.
    Person {
        /// The other user.
        account: AccountId,
        /// Their nickname.
        nick: String,
    },
}

/// The last message of a conversation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LastMessage {
    /// Its position in the timeline.
    pub key: Key,
    /// The sender.
    pub account: AccountId,
    /// The sender's nickname at the time.
    pub nick: String,
    /// The beginning of the message's text, up to [`PREVIEW_BYTES_MAX`] bytes.
    pub text: String,
    /// When the message was sent, in Unix milliseconds.
    pub time_ms: u64,
}
