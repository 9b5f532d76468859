//! Creates a private group in one step: a private room with the given members.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::user_ref::UserRef;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::RoomOpened;

/// The maximum number of initial members besides the creator. More can be admitted later.
pub const GROUP_MAX: usize = 30;

/// Creates a group and responds by opening it for the requester. All users become members
/// immediately. If the requester already created one with the same name and members, that one is
/// opened.
#[request(22, Changes, response = RoomOpened)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateGroup {
    /// Its name, or `None` to derive one from its members' names.
    pub name: Option<String>,
    /// The members besides the requester. A named group may start with none.
    pub people: Vec<UserRef>,
}

/// Opens the group conversation of the requester and these users, and starts it if necessary. Its members are equals and
/// never change. Until all servers have version 0.4.0, it creates a private room, as [`CreateGroup`] does.
#[request(175, Changes, response = RoomOpened)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct OpenGroupConversation {
    /// The members besides the requester: 2 to [`GROUP_MAX`].
    pub people: Vec<UserRef>,
}

/// The members of a group conversation, or of a group that was created without a name, by whom clients name it. It precedes the group in the
/// conversation list.
#[update(97)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GroupMembers {
    /// The group.
    pub room: RoomId,
    /// The members besides the recipient, and their nicknames. Empty if it has become an ordinary room: it was renamed
    /// or made public, or has more than [`GROUP_MAX`] others. An imported group also lists the identities of those who are
    /// not in it.
    pub others: Vec<(AccountId, String)>,
}
