//! The methods of [`Chat`] that list, change and remove user groups, which are named sets of users.

use chatty_protocol::client::Failure;
use chatty_protocol::features::members::user_groups::{
    ListUserGroups, RemoveUserGroup, SetUserGroup, UserGroup,
};
use chatty_protocol::features::user_ref::UserRef;

use super::Chat;

impl Chat {
    /// Lists the user groups, sorted by name.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn user_groups(&self) -> Result<Vec<UserGroup>, Failure> {
        Ok(self.query(ListUserGroups::default()).await?.groups)
    }

    /// Creates or changes a group. `members` are the nicknames of its members, and `editors` those
    /// of the users who can change its members. Each replaces the current list, unless it is
    /// `None`.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn set_user_group(
        &self,
        name: &str,
        members: Option<&[String]>,
        editors: Option<&[String]>,
    ) -> Result<(), Failure> {
        let to_user_refs = |nicks: &[String]| nicks.iter().cloned().map(UserRef::Nick).collect();
        let request = SetUserGroup::new(
            name.to_owned(),
            members.map(to_user_refs),
            editors.map(to_user_refs),
        );
        self.request_feature(request).await.map(drop)
    }

    /// Removes a group.
    ///
    /// # Errors
    /// See [`Failure`]. Only administrators can do this.
    pub async fn remove_user_group(&self, name: &str) -> Result<(), Failure> {
        self.request_feature(RemoveUserGroup::new(name.to_owned())).await.map(drop)
    }
}
