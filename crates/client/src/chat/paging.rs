//! Paging: webhooks that page a group, fallbacks, and the user's ntfy subscription.

use chatty_protocol::client::Failure;
use chatty_protocol::features::account::ntfy::{Ntfy, SetNtfy, TestPage};
use chatty_protocol::features::room::paging::{
    AcknowledgeAlerts, CreatePagingWebhook, Fallback, GetPaging, PagingStatus, RevokePagingWebhook,
    SetFallback,
};
use chatty_protocol::features::room::webhooks::{CreateWebhook, CreatedWebhook};
use chatty_protocol::time::Key;

use super::Chat;

impl Chat {
    /// Like [`Self::create_webhook`], for one whose alerts page a user group.
    ///
    /// # Errors
    /// See [`Failure`]. It takes a moderator who is an administrator or an editor of the group.
    pub async fn create_paging_webhook(
        &self,
        room: &str,
        name: &str,
        group: &str,
    ) -> Result<CreatedWebhook, Failure> {
        let room = self.room_id(room).await?;
        let webhook = CreateWebhook::new(room, name.to_owned());
        self.query(CreatePagingWebhook::new(webhook, group.to_owned())).await
    }

    /// Revokes a paging webhook of any room, as an administrator.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn revoke_paging_webhook(&self, id: &str) -> Result<(), Failure> {
        self.request_feature(RevokePagingWebhook::new(id.to_owned())).await.map(drop)
    }

    /// Sets or removes a user group's fallback, as an administrator.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn set_fallback(
        &self,
        group: &str,
        fallback: Option<Fallback>,
    ) -> Result<(), Failure> {
        self.request_feature(SetFallback::new(group.to_owned(), fallback)).await.map(drop)
    }

    /// Who would be paged now.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn paging(&self) -> Result<PagingStatus, Failure> {
        self.query(GetPaging::default()).await
    }

    /// Acknowledges all open alerts of a room.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn acknowledge_alerts(&self, room: &str) -> Result<(), Failure> {
        let request = AcknowledgeAlerts::new(self.room_id(room).await?, Key::MAX);
        self.request_feature(request).await.map(drop)
    }

    /// Sets or removes the user's ntfy subscription. It ends with this device's login.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn set_ntfy(&self, ntfy: Option<Ntfy>) -> Result<(), Failure> {
        self.request_feature(SetNtfy::new(ntfy)).await.map(drop)
    }

    /// Sends a test page to that subscription, and waits until ntfy has accepted it.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn test_page(&self) -> Result<(), Failure> {
        self.request_feature(TestPage::default()).await.map(drop)
    }
}
