//! Looks up the names of the users and rooms that a webhook's message refers to by ID, and takes
//! note of the alerts that the gateway has to refuse.
//!
//! Anyone who has a webhook's secret and can read its room sees the names. So a webhook gets only
//! names that every member of that room may know.

use std::collections::BTreeMap;

use super::Replica;
use crate::chat::features::room::paging::post::refusals::{self, WebhookRole};
use crate::chat::features::room::paging::post::requests::has_own_loss_cause;
use crate::chat::features::room::webhooks::StoredWebhook;
use crate::types::id::{AccountId, RoomId};
use crate::types::secret::Secret;
use crate::types::time::Now;
use crate::wire::session::ServerState;

/// The names that a webhook may use. What is hidden is left out, like what doesn't exist.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct WebhookNames {
    /// The nicknames of members of the webhook's room.
    pub users: BTreeMap<AccountId, String>,
    /// The names of public rooms.
    pub rooms: BTreeMap<RoomId, String>,
    /// The names of all user groups, because an ID is only a hash of the name. The caller must show
    /// only those whose IDs the message has. Empty if the room has external members.
    pub groups: Vec<String>,
}

impl Replica {
    /// The names of those `users` and `rooms` that the webhook with this secret may use. A webhook
    /// that can't post gets none.
    pub fn names_for_webhook(
        &self,
        now: Now,
        secret: &Secret,
        users: &[AccountId],
        rooms: &[RoomId],
    ) -> WebhookNames {
        let state = &self.chat.state;
        let key = &self.node.config.token_key;
        let now_ms = self.node.clock.client_time_ms(now);
        let mut names = WebhookNames::default();
        let Ok(webhook) = StoredWebhook::authenticate(state, key, now_ms, secret) else {
            return names;
        };

        for &user in users.iter().filter(|user| state.is_member(webhook.room, **user)) {
            names.users.insert(user, self.user(user).nick);
        }

        // External members don't know of other rooms, even of public ones.
        let has_external_member = state.members(webhook.room).any(|user| state.is_external(user));
        for &room in rooms {
            let is_known = room == webhook.room || !has_external_member;
            if is_known
                && !self.is_private_room(room)
                && let Some(name) = state.name(room)
            {
                names.rooms.insert(room, name.to_owned());
            }
        }

        if !has_external_member {
            let groups = state.user_group_names().unwrap_or_default();
            names.groups = groups.into_iter().map(str::to_owned).collect();
        }
        names
    }

    /// Whether the secret is known to be a paging webhook's, and a refusal would count as a loss.
    pub fn reports_refused_alerts(&self, now: Now, secret: &Secret) -> bool {
        let now_ms = self.node.clock.client_time_ms(now);
        self.webhook_for_loss(secret).is_some_and(|webhook| {
            matches!(WebhookRole::of(&self.chat.state, now_ms, webhook), WebhookRole::Pages(_))
        })
    }

    /// Takes note that an alert was refused with this `reason`, and may never be sent again.
    /// An alert says so as soon as this server or a peer can write. Returns the webhook's name if
    /// this is a new loss, for the log.
    ///
    /// This is not a session's request, because a withdrawn server refuses those.
    pub fn on_alert_refused(&mut self, now: Now, secret: &Secret, reason: &str) -> Option<String> {
        if has_own_loss_cause(reason) {
            return None;
        }
        let webhook = self.webhook_for_loss(secret)?;

        self.check_for_stall(now.time);
        let now = self.node.tick(now);
        refusals::on_refused(&mut self.chat, &mut self.node, now, webhook)
    }

    /// Takes note that the resolution of the key with this fingerprint was refused. Unless another
    /// server accepts a copy, an alert says so, and the key's acknowledgement no longer counts.
    pub fn on_resolution_refused(&mut self, now: Now, secret: &Secret, fingerprint: u64) {
        let Some(webhook) = self.webhook_for_loss(secret) else { return };

        self.check_for_stall(now.time);
        let now = self.node.tick(now);
        refusals::on_resolution_refused(&mut self.chat, now, webhook, fingerprint);
    }

    /// The webhook with this secret, unless this server may only be restarting. Senders often post
    /// to every server, so a planned restart would otherwise page someone.
    fn webhook_for_loss(&self, secret: &Secret) -> Option<AccountId> {
        let may_be_restarting = match self.node.state() {
            ServerState::Stopping => true,
            // A server also falls behind if its disk hangs or is full.
            ServerState::CatchingUp => !self.node.is_withdrawn() && self.node.writable().is_ok(),
            ServerState::Ready | ServerState::Fenced | ServerState::ReadOnly => false,
        };
        if may_be_restarting {
            return None;
        }

        StoredWebhook::account_with_secret(&self.node.config.token_key, secret)
    }
}
