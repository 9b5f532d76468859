//! Creating, listing and revoking a room's incoming webhooks.

use chatty_protocol::client::Failure;
use chatty_protocol::features::room::webhooks::{
    CreateWebhook, CreatedWebhook, ListWebhooks, RevokeWebhook, WebhookInfo,
};

use super::Chat;

impl Chat {
    /// Creates a webhook that posts in a room. An empty name gives it the default one. Its URLs
    /// can't be requested again.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn create_webhook(&self, room: &str, name: &str) -> Result<CreatedWebhook, Failure> {
        let room = self.room_id(room).await?;
        self.query(CreateWebhook::new(room, name.to_owned())).await
    }

    /// A room's webhooks, oldest first.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn webhooks(&self, room: &str) -> Result<Vec<WebhookInfo>, Failure> {
        let room = self.room_id(room).await?;
        Ok(self.query(ListWebhooks::new(room)).await?.webhooks)
    }

    /// Revokes a webhook permanently, by its [`WebhookInfo::id`]. Its messages stay.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn revoke_webhook(&self, room: &str, id: &str) -> Result<(), Failure> {
        let room = self.room_id(room).await?;
        self.request_feature(RevokeWebhook::new(room, id.to_owned())).await.map(drop)
    }
}
