//! The methods of [`Chat`] that manage Web Push subscriptions, for a program that receives push
//! notifications itself.
//!
//! The program gets the cluster's key with [`Chat::push_key`], uses it to create a subscription at
//! a push service, and registers that subscription with [`Chat::subscribe_push`].

use chatty_protocol::client::Failure;
use chatty_protocol::features::account::push::{GetPushKey, SubscribePush, UnsubscribePush};
use chatty_protocol::types::push::Subscription;

use super::Chat;

impl Chat {
    /// Returns the cluster's VAPID public key, by which a push service recognizes the cluster.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn push_key(&self) -> Result<Vec<u8>, Failure> {
        Ok(self.query(GetPushKey::default()).await?.key)
    }

    /// Registers a subscription. The servers send the account's notifications to it until this
    /// device is logged out.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn subscribe_push(&self, subscription: Subscription) -> Result<(), Failure> {
        self.request_feature(SubscribePush::new(subscription)).await.map(drop)
    }

    /// Ends a subscription. `endpoint` is the subscription's URL at the push service.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn unsubscribe_push(&self, endpoint: &str) -> Result<(), Failure> {
        self.request_feature(UnsubscribePush::new(endpoint.to_owned())).await.map(drop)
    }
}
