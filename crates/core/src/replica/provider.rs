//! What the server program reports about the single sign-on provider.

use super::Replica;
use crate::chat::features::account::provider::{ProviderIdentity, expiry};
use crate::types::secret::Secret;
use crate::types::time::Now;

impl Replica {
    /// The proof with which a user whom the provider has authenticated, and who is admitted, logs in at any server.
    pub fn provider_proof(&self, now: Now, identity: &ProviderIdentity) -> Secret {
        identity.proof(&self.node.config.token_key, self.time_ms(now))
    }

    /// Pauses the account of a user whom the provider has authenticated, but who is not admitted.
    pub fn provider_denied(&mut self, now: Now, identity: &ProviderIdentity) {
        let now = self.node.tick(now);
        expiry::on_denied(&mut self.chat, &mut self.node, now, identity);
    }

    /// Reports whether a login failed because the provider rejects this client. All servers treat that as an outage,
    /// until a login succeeds or the client's settings change.
    pub fn provider_login_tried(&mut self, now: Now, is_client_rejected: bool) {
        let now = self.node.tick(now);
        expiry::on_login_tried(&mut self.chat, &mut self.node, now, is_client_rejected);
    }

    /// Whether such an outage lasts.
    pub fn is_provider_client_rejected(&self) -> bool {
        expiry::is_client_rejected(&self.chat.state)
    }

    /// Reports whether the provider answers. If so, overdue accounts are paused. If not, connected users get more time.
    pub fn provider_checked(&mut self, now: Now, is_reachable: bool) {
        let now = self.node.tick(now);
        expiry::on_checked(&mut self.chat, &mut self.node, now, is_reachable);
    }
}
