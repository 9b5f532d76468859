//! Looking up users, by room, by name or by a pattern.

use serde::{Deserialize, Serialize};

use super::profile::Profile;
use crate::chat::features::{Effect, Feature, FeatureHandler, Refusal, RequestContext, Tell, cost};
pub use crate::chat::rooms::modes::Privileges;
use crate::types::id::AccountId;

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
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FindUsers {
    /// The members of this room. Each entry lists only that room.
    InRoom(String),
    /// Those who have these names, online or not. Each entry lists the rooms that the requester can see.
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
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserList {
    /// The users.
    pub users: Vec<FoundUser>,
}

impl Tell for UserList {}

/// Asks how many users there are. Answered by [`UserCounts`], then done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CountUsers;

/// The size of the chat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct UserCounts {
    /// The users who are online, including the invisible ones.
    pub online: usize,
    /// How many of them are invisible.
    pub invisible: usize,
    /// How many of them are on this server.
    pub here: usize,
    /// The highest `online` that this server has seen since it started.
    pub online_peak: usize,
    /// The highest `here` since this server started.
    pub here_peak: usize,
    /// The rooms that everyone can see.
    pub rooms: usize,
    /// This server and those that it is linked to.
    pub servers: usize,
}

impl Tell for UserCounts {}

impl Feature for FindUsers {
    const EFFECT: Effect = Effect::Reads;
}

impl FeatureHandler for FindUsers {
    fn cost(&self) -> u64 {
        cost::READ
    }

    fn execute(&self, _: &mut RequestContext<'_>) -> Result<(), Refusal> {
        Err((crate::wire::session::Why::UnknownRequest, "not supported".into()))
    }
}

impl Feature for CountUsers {
    const EFFECT: Effect = Effect::Reads;
}

impl FeatureHandler for CountUsers {
    fn cost(&self) -> u64 {
        cost::READ
    }

    fn execute(&self, _: &mut RequestContext<'_>) -> Result<(), Refusal> {
        Err((crate::wire::session::Why::UnknownRequest, "not supported".into()))
    }
}
