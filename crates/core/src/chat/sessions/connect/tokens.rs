//! Session tokens: a sealed record of what a client has seen and written, so that the next server
//! knows what it must have first.

use chatty_protocol::features::account::login::LoggedIn;

use crate::chat::Chat;
use crate::chat::access::Credential;
use crate::chat::sessions::Session;
use crate::node::Node;
use crate::types::id::{AccountId, SessionId};
use crate::types::time::Now;
use crate::types::token::{DeviceScope, LoginClaims, Token};
use crate::types::vector::Vector;
use crate::wire::session::{Item, Line, TokenBytes};

impl Chat {
    /// Sends a departing client a token for everything that it wrote and saw here. If it attaches
    /// elsewhere immediately, that server fetches those events or reports them missing.
    pub(crate) fn send_current_token(&mut self, node: &mut Node, id: SessionId) {
        let unsafe_yet = node.broadcast.not_everywhere();
        self.send_token(node, id, &unsafe_yet);
    }

    /// Sends a new token if the client reads entries that its tokens do not cover.
    pub(crate) fn cover_with_token(&mut self, node: &mut Node, id: SessionId, entries: &[Line]) {
        let Some(session) = self.sessions.all.get(&id) else { return };
        if entries.iter().any(|entry| !session.causal.token_vector.covers(entry.key().event())) {
            self.send_current_token(node, id);
        }
    }

    /// Sends a new token if it covers more than the last.
    pub(crate) fn send_token(&mut self, node: &mut Node, id: SessionId, not_everywhere: &Vector) {
        let durable = self.withheld.shown(node.broadcast.durable());
        let Some(session) = self.sessions.all.get(&id) else { return };
        let same = session.causal.token_vector == durable;
        if !session.is_live() || !session.pending.gapped.is_empty() || same || session.is_visitor()
        {
            return;
        }

        let vector: Vector = durable
            .iter()
            .filter(|(log, upto)| session.causal.token_vector.upto(*log) != *upto)
            .collect();
        let announced = durable;
        let token = session.token(node, not_everywhere.clone());
        if let Some(session) = self.sessions.all.get_mut(&id) {
            session.causal.token_vector = announced;
        }
        self.deliver_answer(node, vec![id], Item::Token(TokenBytes { token, vector }));
    }

    /// Sends the periodic tokens that are due.
    pub(crate) fn send_due_tokens(&mut self, node: &mut Node, now: Now) {
        let mut not_everywhere = None;
        while let Some(id) = self.sessions.schedule.take_token(now.time) {
            // No event marks the end of an external member's access.
            let account = self.sessions.account(id);
            let now_ms = node.clock.client_time_ms(now);
            if self
                .state
                .external(account)
                .and_then(|external| external.ends_ms)
                .is_some_and(|ends_ms| ends_ms <= now_ms)
            {
                self.review_sessions(node, now_ms, account);
            }

            if !self.sessions.all.get(&id).is_some_and(|session| session.is_live()) {
                continue; // the session has since closed
            }

            let period = node.config.timing.token_period;
            self.sessions.schedule.schedule_token(id, now.time, period);
            let vector = not_everywhere.take().unwrap_or_else(|| node.broadcast.not_everywhere());
            self.send_token(node, id, &vector);
            not_everywhere = Some(vector);
        }
    }
}

impl Session {
    /// Its token, which is empty if it attached with an API token or is a visitor's.
    pub(crate) fn token(&self, node: &Node, vector: Vector) -> Vec<u8> {
        if self.is_api() || self.is_visitor() {
            return Vec::new();
        }
        seal(node, self.account, self.credentials.current, vector)
    }
}

/// Builds an account's token, with its credentials and the events that a server must have before it
/// attaches.
pub(crate) fn seal(
    node: &Node,
    account: AccountId,
    credential: Credential,
    vector: Vector,
) -> Vec<u8> {
    let config = &node.config;
    let cluster = config.me.cluster;
    let hlc = node.clock.last();
    let token = Token { cluster, account, vector, hlc, given: credential.login };
    token.seal_with(&config.token_key, Some(credential.device))
}

/// The response to a login. The server has the device's record, or has just written it.
pub(crate) fn logged_in(
    node: &Node,
    account: AccountId,
    login: LoginClaims,
    scope: DeviceScope,
) -> LoggedIn {
    let credential = Credential::new(login, scope, node.clock.last().ms());
    LoggedIn { account, token: seal(node, account, credential, node.broadcast.not_everywhere()) }
}
