//! An account's rooms and direct conversations, with their unread counts.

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
/// The maximum length of a message preview, in bytes.
pub const PREVIEW_BYTES_MAX: usize = 160;

/// Subscribes to the account's conversations for the rest of the session. `Done` follows the
/// initial state. A newcomer first joins the default rooms.
#[request(3, Reads)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FollowAccount {}

/// The account's conversations that are new to this session or have changed.
#[update(1, custom_encoding)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct ConversationsUpdate {
    /// Their current state.
    pub conversations: Vec<Conversation>,
    /// Conversations that the account has left.
    pub gone: Vec<RoomId>,
    /// Read positions for conversations whose unread count may be incomplete.
    pub read_upto: Vec<ReadUpto>,
    /// Further conversations, whose state follows once their recent history is loaded from disk.
    pub later: Vec<RoomId>,
}

impl FeatureUpdate for ConversationsUpdate {
    fn read(update: &RawUpdate) -> Option<Self> {
        if update.number != Self::NUMBER {
            return None;
        }
        let known = postcard::take_from_bytes::<(Vec<Conversation>, Vec<RoomId>)>(&update.what);
        let ((conversations, gone), more) = known.ok()?;

        // An older server ends here.
        let more = postcard::from_bytes::<(Vec<ReadUpto>, Vec<RoomId>)>(more);
        let (read_upto, later) = more.unwrap_or_default();
        Some(Self { conversations, gone, read_upto, later })
    }
}

/// An account's read position in a conversation. Unread messages start after the last entry
/// covered.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ReadUpto {
    /// The conversation.
    pub room: RoomId,
    /// Everything up to this key counts as read: it predates the join, or is far older than what
    /// was read.
    pub since: Key,
    /// The events that any device of the account has displayed.
    pub seen: Vector,
}

impl ReadUpto {
    /// Whether an entry has been read.
    pub fn covers(&self, key: Key) -> bool {
        key <= self.since || self.seen.covers(key.event())
    }
}

/// A room that the account has joined, or a direct conversation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Conversation {
    /// Its id.
    pub room: RoomId,
    /// The room or the other user.
    pub with: ConversationKind,
    /// Messages from others that no device has displayed, up to [`UNREAD_COUNT_MAX`].
    pub unread: u8,
    /// How many of them mention the account.
    pub mentions: u8,
    /// The first counted unread message. If there may be more, [`ConversationsUpdate::read_upto`]
    /// gives their start.
    pub first_unread: Option<Key>,
    /// The last message.
    pub newest: Option<LastMessage>,
}

/// The kind of a conversation, with its details.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ConversationKind {
    /// A room.
    Room {
        /// Its name.
        name: String,
        /// Its join policy.
        door: Door,
        /// The account's effective rank in it.
        rank: Rank,
        /// Why the account cannot post there; empty if it can.
        silence: String,
    },
    /// Direct messages.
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
    /// Its beginning, up to [`PREVIEW_BYTES_MAX`].
    pub text: String,
    /// When, in unix milliseconds.
    pub time_ms: u64,
}
