//! Administering apps.

use chatty_protocol::client::Failure;
use chatty_protocol::features::apps::{
    AppCredentials, AppInfo, AppSetup, ChangeApp, CreateApp, ListApps, RemoveApp, ReplaceAppTokens,
};
use chatty_protocol::features::room::add::AddMember;
use chatty_protocol::features::user_ref::UserRef;
use chatty_protocol::id::AccountId;

use super::Chat;

impl Chat {
    /// Creates an app, as an administrator.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn create_app(&self, name: &str, setup: AppSetup) -> Result<AppCredentials, Failure> {
        self.query(CreateApp::new(name.to_owned(), setup)).await
    }

    /// The apps, by name.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn apps(&self) -> Result<Vec<AppInfo>, Failure> {
        Ok(self.query(ListApps::default()).await?.apps)
    }

    /// Replaces the commands and the request URL of one's own app.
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
        self.request_feature(AddMember::new(self.room_id(room).await?, UserRef::Account(app)))
            .await
            .map(drop)
    }

    /// Replaces the tokens of one's own app.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn replace_app_tokens(&self, app: AccountId) -> Result<AppCredentials, Failure> {
        self.query(ReplaceAppTokens::new(app)).await
    }

    /// Removes an app, as an administrator.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn remove_app(&self, app: AccountId) -> Result<(), Failure> {
        self.request_feature(RemoveApp::new(app)).await.map(drop)
    }
}
