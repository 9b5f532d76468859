//! The HTTP API's handlers for user groups. They let a tool that keeps a rota list the groups and
//! replace a group's members.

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

pub(super) async fn list(
    mut call: Call,
    _: NoQuery,
    (): (),
) -> Result<Json<Vec<UserGroup>>, ApiError> {
    let list = call.query(ListUserGroups::default()).await?;
    let nicks = |users: Vec<(_, String)>| users.into_iter().map(|(_, nick)| nick).collect();
    let groups = list.groups.into_iter().map(|group| UserGroup {
        name: group.name,
        members: nicks(group.members),
        editors: nicks(group.editors),
    });
    Ok(Json(groups.collect()))
}

pub(super) async fn set_members(
    mut call: Call,
    _: NoQuery,
    Json(new): Json<NewMembers>,
) -> Result<Level, ApiError> {
    let members = new.members.into_iter().map(|user| match user.parse() {
        Ok(account) => UserRef::Account(account),
        Err(_) => UserRef::Nick(user),
    });
    let name = call.path_value("group");
    call.change(SetUserGroup::new(name, Some(members.collect()), None)).await
}
