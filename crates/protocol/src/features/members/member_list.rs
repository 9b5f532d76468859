//! A room's member list, updated as users arrive, leave or go away.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};

/// The maximum number of users in an update. `who` lists all.
pub const MEMBERS_SENT_MAX: usize = 100;

/// Subscribes to the member list of an open room until the session closes it. `Done` follows the
/// initial list.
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
    /// The total number of users.
    pub count: u32,
    /// How many are online and not away.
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
    /// Member, op or founder.
    pub rank: Rank,
    /// The user's presence.
    pub state: State,
}

/// Whether a user is available.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum State {
    /// Attached.
    Here,
    /// Attached, and marked as away.
    Away {
        /// Since when, unix milliseconds.
        since_ms: u64,
        /// The reason, which may be empty.
        why: String,
    },
    /// Not attached.
    Gone {
        /// Since when, unix milliseconds; 0 if no server knows.
        since_ms: u64,
    },
}
