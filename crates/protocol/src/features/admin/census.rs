//! Lists all users and rooms of the cluster for its owner and administrators, without any message content.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};

/// The maximum number of users or rooms per request. To get more, ask for those after the last one.
pub const LIST_ENTRIES_MAX: usize = 5000;

/// Requests users or rooms. Answered by [`CensusPage`] chunks, then `Done`.
#[request(24, Reads, response = CensusPage)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GetCensus {
    /// The users after this account; 0 starts at the beginning.
    People(AccountId),
    /// The rooms after this one; 0 starts at the beginning.
    Rooms(RoomId),
}

/// One chunk of the list.
#[update(10)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct CensusPage {
    /// Sorted by account.
    pub people: Vec<Resident>,
    /// Sorted by ID.
    pub rooms: Vec<Place>,
}

/// A user in the list.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Resident {
    /// The account.
    pub account: AccountId,
    /// The nickname.
    pub nick: String,
    /// Whether the name is registered.
    pub kind: Kind,
    /// When the user was last online.
    pub seen: Seen,
    /// The number of rooms joined.
    pub rooms: u32,
    /// The cluster role: see `owner::cluster_role`.
    pub rank: Rank,
    /// The reason for the suspension, if suspended.
    pub suspended: Option<String>,
}

/// Whether an account is a guest or registered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Kind {
    /// Only the holder of its identity file can use the account.
    Guest,
    /// It has a name and a password.
    Registered,
}

/// When a user was last attached.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub enum Seen {
    /// Currently attached.
    Now,
    /// Attached until this time, in Unix milliseconds.
    Until(u64),
    /// Not since this server started, or too long ago.
    #[default]
    Unknown,
}

/// A room in the list.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Place {
    /// Its id.
    pub room: RoomId,
    /// Its name.
    pub name: String,
    /// The number of members.
    pub members: u32,
    /// How many members are moderators or the founder. If none, the owner can appoint one.
    pub ops: u32,
}
