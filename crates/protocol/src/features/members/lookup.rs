//! Looking up users, by room, by name or by a pattern.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use super::profile::Profile;
use crate::types::id::AccountId;

/// The maximum number of names in one lookup.
pub const NAMES_MAX: usize = 100;

/// What everyone can know about a user.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct User {
    /// The account, or the ID of a visitor.
    pub account: AccountId,
    /// The current name.
    pub nick: String,
    /// The registered name, if there is one.
    pub login: Option<String>,
    /// How the user describes themselves.
    pub profile: Profile,
    /// The reason, which may be empty, if the user has marked themselves as away.
    pub away: Option<String>,
    /// Whether the user is connected to any server.
    pub online: bool,
    /// Since when the user has been connected or disconnected, in Unix milliseconds, or 0 if unknown.
    pub since_ms: u64,
}

/// Looks up users. Answered by any number of [`UserList`]s, then done.
///
/// - Response: `UserList` (46) chunks, then `Done`.
#[request(77, Reads, response = UserList)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FindUsers {
    /// The members of this room. Each entry lists only that room.
    InRoom(String),
    /// Those who have these names, online or not. Each entry lists the rooms that the requester can see.
    /// A profile's full name replaces the real name that a gateway client gave.
    Named(Vec<String>),
    /// The online users whose names match this pattern with `*` and `?`. Entries list no rooms.
    Matching(String),
    /// Those who recently gave up this name, newest first, as they were then.
    Former(String),
}

/// A user that was found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FoundUser {
    /// The user.
    pub user: User,
    /// Names of rooms, and the user's privileges in each.
    pub rooms: Vec<(String, Privileges)>,
}

/// A part of the response to [`FindUsers`].
#[update(46)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserList {
    /// The users.
    pub users: Vec<FoundUser>,
}

/// Asks how many users there are. Answered by [`UserCounts`], then done.
///
/// - Response: `UserCounts` (47), then `Done`.
#[request(78, Reads, response = UserCounts)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CountUsers;

/// The size of the chat.
#[update(47)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct UserCounts {
    /// The users who are online, including the invisible ones.
    pub online: usize,
    /// How many of them are invisible.
    pub invisible: usize,
    /// The highest `online` that this server has seen since it started.
    pub online_peak: usize,
    /// The rooms that everyone can see.
    pub rooms: usize,
    /// This server and those that it is linked to.
    pub servers: usize,
}

/// A member's privileges in a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct Privileges {
    /// Whether they are the founder or a moderator.
    pub moderator: bool,
    /// Whether they can post while only moderators can.
    pub voiced: bool,
}
