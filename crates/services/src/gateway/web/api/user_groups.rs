//! The HTTP API's handlers for user groups, which are named sets of users such as `@oncall`. They
//! let a program, such as one that keeps an on-call schedule, list the groups and replace a group's
//! members.
//!
//! A handler's arguments are the authenticated call, the query and the body, which is `()` if there
//! is none. The doc comments of the JSON types appear in the OpenAPI description.

use chatty_core::chat::features::members::user_groups::{
    ListUserGroups, MEMBERS_MAX, SetUserGroup,
};
use chatty_core::chat::features::user_ref::UserRef;
use chatty_core::session::Level;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::ApiError;
use super::call::Call;
use super::input::{Json, NoQuery};

#[derive(Serialize, JsonSchema)]
pub(super) struct UserGroup {
    name: String,
    /// The nicknames of its members.
    members: Vec<String>,
    /// The users and apps that can change its members.
    editors: Vec<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewMembers {
    /// Nicknames or account IDs.
    #[schemars(length(max = MEMBERS_MAX))]
    members: Vec<String>,
}

/// Handles `GET /user-groups`.
pub(super) async fn list(
    mut call: Call,
    _: NoQuery,
    (): (),
) -> Result<Json<Vec<UserGroup>>, ApiError> {
    let list = call.query(ListUserGroups::default()).await?;
    let nicks = |users: Vec<(_, String)>| users.into_iter().map(|(_account, nick)| nick).collect();
    let groups = list.groups.into_iter().map(|group| UserGroup {
        name: group.name,
        members: nicks(group.members),
        editors: nicks(group.editors),
    });
    Ok(Json(groups.collect()))
}

/// Handles `PUT /user-groups/{group}/members`: replaces all of a group's members. The returned
/// level says whether the change is replicated or only stored.
pub(super) async fn set_members(
    mut call: Call,
    _: NoQuery,
    Json(body): Json<NewMembers>,
) -> Result<Level, ApiError> {
    // A text that is not an account ID is taken as a nickname.
    let members = body.members.into_iter().map(|user| match user.parse() {
        Ok(account) => UserRef::Account(account),
        Err(_) => UserRef::Nick(user),
    });
    let name = call.path_value("group");
    let unchanged_editors = None;
    call.change(SetUserGroup::new(name, Some(members.collect()), unchanged_editors)).await
}
