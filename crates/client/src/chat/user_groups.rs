//! The methods of [`Chat`] that list, change and remove user groups, which are named sets of users.

use chatty_protocol::client::Failure;
use chatty_protocol::features::members::user_groups::{
    ListUserGroups, RemoveUserGroup, SetUserGroup, UserGroup,
};
use chatty_protocol::features::user_ref::UserRef;

use super::Chat;

impl Chat {
    /// The user groups, by name.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn user_groups(&self) -> Result<Vec<UserGroup>, Failure> {
        Ok(self.query(ListUserGroups::default()).await?.groups)
    }

    /// Creates or changes a group. `members` and `editors` are nicknames. Each replaces the
    /// current list, unless it is `None`.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn set_user_group(
        &self,
        name: &str,
        members: Option<&[String]>,
        editors: Option<&[String]>,
    ) -> Result<(), Failure> {
        let users = |nicks: &[String]| nicks.iter().cloned().map(UserRef::Nick).collect();
        let request = SetUserGroup::new(name.to_owned(), members.map(users), editors.map(users));
        self.request_feature(request).await.map(drop)
    }

    /// Removes a group, as an administrator.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn remove_user_group(&self, name: &str) -> Result<(), Failure> {
        self.request_feature(RemoveUserGroup::new(name.to_owned())).await.map(drop)
    }
}
