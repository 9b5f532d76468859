//! The *census*: a list of the cluster's users or rooms, for its owner and administrators. It
//! contains no messages.
//!
//! A user's entry is a [`Resident`], and a room's entry is a [`Place`]. One [`GetCensus`] returns
//! up to [`LIST_ENTRIES_MAX`] entries, split into chunks of the type [`CensusPage`]. To get more, a
//! client asks for the entries after the last ID that it has received.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};

/// The maximum number of users or rooms that one request returns.
pub const LIST_ENTRIES_MAX: usize = 5000;

/// Lists the cluster's users or rooms. Only the owner and administrators can do this. Answered by
/// [`CensusPage`] chunks, then `Done`.
#[request(24, Reads, response = CensusPage)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GetCensus {
    /// Lists the users whose IDs follow this one. The ID 0 starts at the beginning.
    People(AccountId),
    /// Lists the rooms whose IDs follow this one. The ID 0 starts at the beginning.
    Rooms(RoomId),
}

/// One chunk of the response to [`GetCensus`]. It has either users or rooms.
#[update(10)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct CensusPage {
    /// The users, sorted by account ID.
    pub people: Vec<Resident>,
    /// The rooms, sorted by ID.
    pub rooms: Vec<Place>,
}

/// A user's entry in the census.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Resident {
    /// The account.
    pub account: AccountId,
    /// The nickname.
    pub nick: String,
    /// Whether the user is a guest or registered.
    pub kind: Kind,
    /// When the user was last online.
    pub seen: Seen,
    /// The number of rooms of which the user is a member.
    pub rooms: u32,
    /// The user's role in the cluster: [`Rank::Founder`] is the owner, [`Rank::Op`] can invite
    /// people, and [`Rank::Member`] is anyone else.
    pub rank: Rank,
    /// Why the user is suspended, or that the sign-on provider has refused them. `None` if neither
    /// is the case.
    pub suspended: Option<String>,
}

/// Whether an account is a guest or registered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Kind {
    /// The account has no password. Only the device that has its token can use it.
    Guest,
    /// The account has a permanent name and a password.
    Registered,
}

/// When a user was last online, which means attached to any server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub enum Seen {
    /// The user is online now.
    Now,
    /// The user was online until this time, in Unix milliseconds.
    Until(u64),
    /// The user has not been online since this server started, or was online too long ago.
    #[default]
    Unknown,
}

/// A room's entry in the census.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Place {
    /// The room's ID.
    pub room: RoomId,
    /// The room's name.
    pub name: String,
    /// The number of members.
    pub members: u32,
    /// The number of moderators, including the founder. If it is 0, the owner can appoint a
    /// moderator.
    pub ops: u32,
}
