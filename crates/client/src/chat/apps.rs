//! The [`Chat`] methods that administer apps.
//!
//! An *app* is an account that a program uses through a Slack-compatible API, so an [`AccountId`]
//! identifies it. Its [`AppSetup`] lists its slash commands and its request URL, to which servers
//! send users' commands and clicks. The user who creates an app is responsible for it.

use chatty_protocol::client::Failure;
use chatty_protocol::features::apps::{
    AppCredentials, AppInfo, AppSetup, ChangeApp, CreateApp, ListApps, RemoveApp, ReplaceAppTokens,
};
use chatty_protocol::features::room::add::AddMember;
use chatty_protocol::features::user_ref::UserRef;
use chatty_protocol::id::AccountId;

use super::Chat;

impl Chat {
    /// Creates an app, and returns its secrets, which are never shown again. Only an administrator
    /// can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn create_app(&self, name: &str, setup: AppSetup) -> Result<AppCredentials, Failure> {
        self.query(CreateApp::new(name.to_owned(), setup)).await
    }

    /// Lists the apps, sorted by name. Only administrators get their details.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn apps(&self) -> Result<Vec<AppInfo>, Failure> {
        Ok(self.query(ListApps::default()).await?.apps)
    }

    /// Replaces the commands and the request URL of an app that this user is responsible for.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn change_app(&self, app: AccountId, setup: AppSetup) -> Result<(), Failure> {
        self.request_feature(ChangeApp::new(app, setup)).await.map(drop)
    }

    /// Adds an app to a room.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn add_app(&self, app: AccountId, room: &str) -> Result<(), Failure> {
        let room_id = self.room_id(room).await?;
        self.request_feature(AddMember::new(room_id, UserRef::Account(app))).await.map(drop)
    }

    /// Revokes the tokens and the signing secret of an app that this user is responsible for, and
    /// returns new ones.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn replace_app_tokens(&self, app: AccountId) -> Result<AppCredentials, Failure> {
        self.query(ReplaceAppTokens::new(app)).await
    }

    /// Deletes an app's account. Its messages stay. Only an administrator can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn remove_app(&self, app: AccountId) -> Result<(), Failure> {
        self.request_feature(RemoveApp::new(app)).await.map(drop)
    }
}
