//! Finds and counts users, as IRC's `WHO`, `WHOIS`, `WHOWAS` and `LUSERS` commands do. Gateway
//! sessions are the main users of these requests.
//!
//! A *visitor* is an IRC user who has not logged in, and so has no lasting account. A user who has
//! made themselves *invisible* is found by room or by pattern only by those who share a room with
//! them.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use super::profile::Profile;
use crate::types::id::AccountId;

/// The maximum number of names in [`FindUsers::Named`].
pub const NAMES_MAX: usize = 100;

/// The public information about a user.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct User {
    /// The user's account, or a visitor's temporary ID.
    pub account: AccountId,
    /// The current nickname.
    pub nick: String,
    /// The name with which the user logs in, or `None` if they have not registered.
    pub login: Option<String>,
    /// How the user describes themselves.
    pub profile: Profile,
    /// The reason why the user is away, which may be empty. `None` if they are not away.
    pub away: Option<String>,
    /// Whether the user is connected to any server.
    pub online: bool,
    /// When the user came online or, if they are offline, when they left. It is in Unix
    /// milliseconds, and 0 if unknown.
    pub since_ms: u64,
}

/// Looks up users by room, by name, by a pattern or by a former name.
///
/// - Response: `UserList` (46) chunks, then `Done`.
#[request(77, Reads, response = UserList)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FindUsers {
    /// Finds the members of the room with this name. Each result lists only that room.
    InRoom(String),
    /// Finds the users with these nicknames, online or not. Each result lists those of the user's
    /// rooms that the requester can see. If a user has set a full name, it is returned as their
    /// real name.
    Named(Vec<String>),
    /// Finds the online users whose nicknames match this pattern, in which `*` and `?` are
    /// wildcards. The results list no rooms.
    Matching(String),
    /// Finds the users who recently gave up this nickname, newest first. Each result describes the
    /// user as they were at that time.
    Former(String),
}

/// One result of [`FindUsers`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FoundUser {
    /// The user.
    pub user: User,
    /// The names of the user's rooms, with their privileges in each. The variant of [`FindUsers`]
    /// determines which rooms are listed.
    pub rooms: Vec<(String, Privileges)>,
}

/// One chunk of the response to [`FindUsers`].
#[update(46)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserList {
    /// The users.
    pub users: Vec<FoundUser>,
}

/// Asks how many users, rooms and servers the chat has.
///
/// - Response: `UserCounts` (47), then `Done`.
#[request(78, Reads, response = UserCounts)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CountUsers;

/// The numbers of users, rooms and servers: the response to [`CountUsers`].
#[update(47)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct UserCounts {
    /// The number of online users, including the invisible ones.
    pub online: usize,
    /// The number of online users who are invisible.
    pub invisible: usize,
    /// The highest `online` that this server has seen since it started.
    pub online_peak: usize,
    /// The number of rooms that everyone can see.
    pub rooms: usize,
    /// The number of servers: this one and those that it is linked to.
    pub servers: usize,
}

/// A member's privileges in a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct Privileges {
    /// Whether they are the founder or a moderator.
    pub moderator: bool,
    /// Whether they are *voiced*, which lets them post in a room where otherwise only moderators
    /// can.
    pub voiced: bool,
}
