//! Lets the server program report what it learns from the single sign-on provider. The core never
//! talks to the provider itself.
//!
//! The provider *authenticates* a user. The server program then decides whether the chat's settings
//! *admit* them. An account is *paused* if its user is no longer admitted, or has not logged in at
//! the provider for too long. A paused account can't be used until its user logs in there again.
//!
//! During an *outage*, users can't log in at the provider, so nobody is paused for not doing so.
//! Either the provider is unreachable, or it rejects the *client*. That is OAuth's word for this
//! chat, which identifies itself to the provider with a client ID and a secret.

use super::Replica;
use crate::chat::features::account::provider::{ProviderIdentity, expiry};
use crate::types::secret::Secret;
use crate::types::time::Now;

impl Replica {
    /// Issues a proof that a user is authenticated and admitted. The user can log in with it at any
    /// server.
    pub fn provider_proof(&self, now: Now, identity: &ProviderIdentity) -> Secret {
        identity.proof(&self.node.config.token_key, self.time_ms(now))
    }

    /// Pauses the account of a user who is authenticated, but not admitted.
    pub fn provider_denied(&mut self, now: Now, identity: &ProviderIdentity) {
        let now = self.node.tick(now);
        expiry::on_denied(&mut self.chat, &mut self.node, now, identity);
    }

    /// Reports whether the provider rejected the client during a user's login. All servers treat a
    /// rejection as an outage, until a login succeeds or the client's settings change.
    pub fn provider_login_tried(&mut self, now: Now, is_client_rejected: bool) {
        let now = self.node.tick(now);
        expiry::on_login_tried(&mut self.chat, &mut self.node, now, is_client_rejected);
    }

    /// Whether there is an outage because the provider rejects the client.
    pub fn is_provider_client_rejected(&self) -> bool {
        expiry::is_client_rejected(&self.chat.state)
    }

    /// Reports the result of the periodic check whether the provider is reachable. During an
    /// outage, the connected users get more time. Otherwise, the accounts whose login is overdue
    /// are paused.
    pub fn provider_checked(&mut self, now: Now, is_reachable: bool) {
        let now = self.node.tick(now);
        expiry::on_checked(&mut self.chat, &mut self.node, now, is_reachable);
    }
}
