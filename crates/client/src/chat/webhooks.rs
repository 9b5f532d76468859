//! The methods of [`Chat`] that create, list and revoke a room's incoming webhooks. A webhook has
//! secret URLs through which another program posts messages in the room.

use chatty_protocol::client::Failure;
use chatty_protocol::features::room::webhooks::{
    CreateWebhook, CreatedWebhook, ListWebhooks, RevokeWebhook, WebhookInfo,
};

use super::Chat;

impl Chat {
    /// Creates a webhook that posts in a room. If `name` is empty, the webhook gets the default
    /// name. The result contains the webhook's URLs, which can't be requested again later.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn create_webhook(&self, room: &str, name: &str) -> Result<CreatedWebhook, Failure> {
        let room = self.room_id(room).await?;
        self.query(CreateWebhook::new(room, name.to_owned())).await
    }

    /// Lists a room's webhooks, oldest first.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn webhooks(&self, room: &str) -> Result<Vec<WebhookInfo>, Failure> {
        let room = self.room_id(room).await?;
        Ok(self.query(ListWebhooks::new(room)).await?.webhooks)
    }

    /// Revokes a webhook permanently, by its [`WebhookInfo::id`]. The messages that it has posted
    /// remain.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn revoke_webhook(&self, room: &str, id: &str) -> Result<(), Failure> {
        let room = self.room_id(room).await?;
        self.request_feature(RevokeWebhook::new(room, id.to_owned())).await.map(drop)
    }
}
