//! User groups, such as `@on-call`. A group can be mentioned, and grants no access.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::user_ref::UserRef;
use crate::types::event::GROUP_MENTIONS_MAX;
use crate::types::id::AccountId;

/// The most groups in a chat.
pub const GROUPS_MAX: usize = 100;
/// The most members of a group.
pub const MEMBERS_MAX: usize = GROUP_MENTIONS_MAX;
/// The most users who can change a group's members, besides administrators.
pub const EDITORS_MAX: usize = 16;

/// Creates or changes a group. Its editors can only change its members.
///
/// - Response: `Done`.
#[request(203, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetUserGroup {
    /// Its name without `@`, which follows the rules of nicknames.
    pub name: String,
    /// All its members, unless they stay.
    pub members: Option<Vec<UserRef>>,
    /// All its editors, unless they stay.
    pub editors: Option<Vec<UserRef>>,
}

/// Removes a group.
///
/// - Response: `Done`.
#[request(204, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct RemoveUserGroup {
    /// Its name.
    pub name: String,
}

/// Lists the groups.
///
/// - Response: `UserGroups` (132), then `Done`.
#[request(205, Reads, response = UserGroups)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ListUserGroups {}

/// The response to [`ListUserGroups`].
#[update(132)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct UserGroups {
    /// The groups, by name.
    pub groups: Vec<UserGroup>,
}

/// A group, with the nicknames of its users.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct UserGroup {
    /// Its name.
    pub name: String,
    /// Whom a mention notifies.
    pub members: Vec<(AccountId, String)>,
    /// Who can change its members, besides administrators.
    pub editors: Vec<(AccountId, String)>,
}

/// The names of the groups, for completion. It is sent to an account's followers, once there has been a group.
#[update(133)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct UserGroupNames {
    /// Each name, with the number of members.
    pub groups: Vec<(String, u8)>,
}
