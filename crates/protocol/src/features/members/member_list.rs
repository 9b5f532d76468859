//! A room's live member list, which clients show beside the conversation.
//!
//! A client subscribes with [`WatchMembers`]. It receives a [`MembersUpdate`] at once, and another
//! when users join, leave, or change their presence. Each update replaces the previous list.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};

/// The maximum number of users in a [`MembersUpdate`]. The request [`Who`](super::who::Who) lists
/// all of them.
pub const MEMBERS_SENT_MAX: usize = 100;

/// Subscribes to the member list of a room that the session has open. The subscription ends when
/// the session closes the room. `Done` follows the initial list.
#[request(4, Reads)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchMembers {
    /// The room.
    pub room: RoomId,
}

/// The current member list of a room.
#[update(2)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct MembersUpdate {
    /// The room.
    pub room: RoomId,
    /// The total number of users, including those who don't fit in `people`.
    pub count: u32,
    /// The number of users who are online and not away.
    pub here: u32,
    /// Up to [`MEMBERS_SENT_MAX`] users: online, then away, then offline. Each section is sorted by
    /// rank, founder first, and then by name.
    pub people: Vec<Person>,
}

/// A user in a member list.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Person {
    /// The account.
    pub account: AccountId,
    /// The nickname.
    pub nick: String,
    /// The user's role in the room: member, moderator or founder.
    pub rank: Rank,
    /// The user's presence.
    pub state: State,
}

/// A user's presence: online, away or offline.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum State {
    /// The user is online, which means attached to any server.
    Here,
    /// The user is online, but has marked themselves as away.
    Away {
        /// When they went away, in Unix milliseconds.
        since_ms: u64,
        /// The reason, which may be empty.
        why: String,
    },
    /// The user is offline.
    Gone {
        /// When they went offline, in Unix milliseconds, or 0 if no server knows.
        since_ms: u64,
    },
}
