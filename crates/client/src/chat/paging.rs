//! The methods of [`Chat`] for paging, in the sense of alerting the people who are on call.
//!
//! A monitoring system posts an *alert* to a room through a *paging webhook*. The alert pages
//! (notifies) a user group, and stays open until someone acknowledges it. A group can have a
//! *fallback*: a second group that is also paged if nobody acknowledges an alert in time.
//!
//! A user can receive their pages through ntfy, a notification service with its own phone apps.

use chatty_protocol::client::Failure;
use chatty_protocol::features::account::ntfy::{
    Ntfy, NtfyDelivery, NtfyFailure, SetNtfy, TestPage,
};
use chatty_protocol::features::room::paging::{
    AcknowledgeAlerts, CreatePagingWebhook, Fallback, GetPaging, PagingStatus, RevokePagingWebhook,
    SetFallback,
};
use chatty_protocol::features::room::webhooks::{CreateWebhook, CreatedWebhook};
use chatty_protocol::time::Key;

use super::Chat;

impl Chat {
    /// Like [`Self::create_webhook`], but the alerts of the new webhook page the user group
    /// `group`.
    ///
    /// # Errors
    /// See [`Failure`]. The user must be a moderator of the room, and also an administrator or an
    /// editor of the group.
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

    /// Revokes the paging webhook with this ID, whichever room it posts in.
    ///
    /// # Errors
    /// See [`Failure`]. Only administrators can do this.
    pub async fn revoke_paging_webhook(&self, id: &str) -> Result<(), Failure> {
        self.request_feature(RevokePagingWebhook::new(id.to_owned())).await.map(drop)
    }

    /// Sets a user group's fallback, or removes it if `fallback` is `None`.
    ///
    /// # Errors
    /// See [`Failure`]. Only administrators can do this.
    pub async fn set_fallback(
        &self,
        group: &str,
        fallback: Option<Fallback>,
    ) -> Result<(), Failure> {
        self.request_feature(SetFallback::new(group.to_owned(), fallback)).await.map(drop)
    }

    /// Returns the paging webhooks that the user manages or is paged by, the groups' fallbacks, and
    /// the status of the user's ntfy subscription.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn paging(&self) -> Result<PagingStatus, Failure> {
        self.query(GetPaging::default()).await
    }

    /// Returns why pages don't get through to the user's ntfy subscription. `None` if nothing is
    /// known to be wrong, or if the server is too old to say.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn ntfy_failure(&self) -> Result<Option<NtfyFailure>, Failure> {
        let delivery: Option<NtfyDelivery> = self.query_extra(GetPaging::default()).await?;
        Ok(delivery.and_then(|delivery| delivery.failure))
    }

    /// Acknowledges all open alerts of a room.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn acknowledge_alerts(&self, room: &str) -> Result<(), Failure> {
        self.acknowledge_and_count_alerts(room).await.map(drop)
    }

    /// Like [`Self::acknowledge_alerts`], but returns how many alerts it has acknowledged. That is
    /// `None` if the server is too old to say.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn acknowledge_and_count_alerts(&self, room: &str) -> Result<Option<u64>, Failure> {
        let room = self.room_id(room).await?;
        // The request covers the alerts up to a position in the timeline. `Key::MAX` covers all.
        let batches = self.query_all(AcknowledgeAlerts::new(room, Key::MAX)).await?;
        let count: u64 = batches.iter().map(|batch| u64::from(batch.count)).sum();
        Ok((!batches.is_empty()).then_some(count))
    }

    /// Sets the user's ntfy subscription, or removes it if `ntfy` is `None`. The subscription ends
    /// when this device is logged out.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn set_ntfy(&self, ntfy: Option<Ntfy>) -> Result<(), Failure> {
        self.request_feature(SetNtfy::new(ntfy)).await.map(drop)
    }

    /// Sends a test page to the user's ntfy subscription, and waits until ntfy has accepted the
    /// page.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn test_page(&self) -> Result<(), Failure> {
        self.request_feature(TestPage::default()).await.map(drop)
    }
}
