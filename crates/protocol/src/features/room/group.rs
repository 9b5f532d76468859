//! Requests that start a private conversation between several users in one step. There are two
//! kinds:
//!
//! - A *group* is an ordinary private room that starts with the given members. [`CreateGroup`]
//!   creates one.
//! - A *group conversation* is a direct conversation between three or more users. It has no
//!   moderators, and its members never change. [`OpenGroupConversation`] starts or reopens one.
//!
//! Clients label a group conversation, or a group that was given no name, with the names of its
//! members. They get those from [`GroupMembers`].

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::user_ref::UserRef;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::RoomOpened;

/// The maximum number of initial members besides the creator. A group can admit more later.
pub const GROUP_MAX: usize = 30;

/// Creates a private room with the given members, and opens it for the requester. All those users
/// become members immediately. If the requester has already created a group with the same name and
/// members, that group is opened instead.
#[request(22, Changes, response = RoomOpened)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateGroup {
    /// The group's name, or `None` to derive one from its members' names.
    pub name: Option<String>,
    /// The members besides the requester. A named group may start with none.
    pub people: Vec<UserRef>,
}

/// Opens the group conversation of the requester and these users, and starts it if necessary. Its
/// members are equals and never change. Until all servers have version 0.4.0, the request creates a
/// private room instead, as [`CreateGroup`] does.
#[request(175, Changes, response = RoomOpened)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct OpenGroupConversation {
    /// The members besides the requester, of whom there must be 2 to [`GROUP_MAX`].
    pub people: Vec<UserRef>,
}

/// The members whose names label a group conversation, or a group that was created without a name.
/// This update is sent before the group's entry in the conversation list.
#[update(97)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GroupMembers {
    /// The group.
    pub room: RoomId,
    /// The account and nickname of each member besides the recipient. An imported group also lists
    /// the imported identities that have no account in the room.
    ///
    /// The list is empty if the group has become an ordinary room: it was renamed or made public,
    /// or has more than [`GROUP_MAX`] other members.
    pub others: Vec<(AccountId, String)>,
}
