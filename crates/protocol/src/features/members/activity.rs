//! What users do that is in no timeline, for gateway sessions, which keep no member lists.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use super::lookup::{Privileges, User};
use crate::types::id::RoomId;

/// The maximum number of names that a session can watch.
pub const WATCHED_NICKS_MAX: usize = 100;

/// A change to a user. It is sent once to each gateway session that belongs to the user, shares a
/// room with them or watches their name. A change in a room goes to the sessions that have it open.
///
/// The user, someone who shares a room with them, or the holder of a watched name joins, leaves, quits, is renamed,
/// comes online, goes offline, registers, or changes their away status or real name. Visitors cause no `Join`,
/// `Leave` or `Nick` events.
#[update(48)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserChanged {
    /// The user after the change.
    pub user: User,
    /// What changed.
    pub change: UserChange,
    /// Whether the recipient is the user or shares a room with them, as opposed to only watching.
    pub is_neighbor: bool,
}

/// What changed about a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum UserChange {
    /// They became a member of a room. Their own sessions get a [`RoomEntered`] instead.
    Joined(RoomId, Privileges),
    /// They left a room, with a reason that may be empty.
    Left(RoomId, String),
    /// They were a visitor and are gone, or their account was deleted, with a reason that may be empty.
    Quit(String),
    /// They had this name before.
    Renamed(String),
    /// They came online.
    Online,
    /// They have an account and went offline.
    Offline,
    /// They set or cleared their away status.
    Away,
    /// They changed their real name.
    RealName,
    /// They registered.
    Registered,
}

/// A room was opened in a gateway session: it attached, or its user joined the room on any device.
/// It is repeated if the room is renamed. The room's entries follow. A long member list continues in further updates.
///
/// For each room after the `Welcome`, when the user joins one, and when one is renamed.
#[update(49)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoomEntered {
    /// The room.
    pub room: RoomId,
    /// Its name.
    pub name: String,
    /// Whether it is left out of the room directory.
    pub hidden: bool,
    /// Its topic, unless that is empty.
    pub topic: Option<crate::features::room::modes::TopicDetails>,
    /// Its members, including the user.
    pub members: Vec<(User, Privileges)>,
    /// Whether another update continues the list.
    pub more: bool,
}

/// Replaces the names whose holders' changes the session receives. Answered by done.
///
/// - Response: `Done`.
#[request(80, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchNicks(pub Vec<String>);
