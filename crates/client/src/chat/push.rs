//! Web Push subscriptions, for clients that receive pushes themselves.

use chatty_protocol::client::Failure;
use chatty_protocol::features::account::push::{GetPushKey, SubscribePush, UnsubscribePush};
use chatty_protocol::types::push::Subscription;

use super::Chat;

impl Chat {
    /// The cluster's VAPID public key, which a push service needs to create a subscription.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn push_key(&self) -> Result<Vec<u8>, Failure> {
        Ok(self.query(GetPushKey::default()).await?.key)
    }

    /// Sends this account's notifications to a subscription until the device is logged out.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn subscribe_push(&self, subscription: Subscription) -> Result<(), Failure> {
        self.request_feature(SubscribePush::new(subscription)).await.map(drop)
    }

    /// Ends the subscription with this endpoint.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn unsubscribe_push(&self, endpoint: &str) -> Result<(), Failure> {
        self.request_feature(UnsubscribePush::new(endpoint.to_owned())).await.map(drop)
    }
}
