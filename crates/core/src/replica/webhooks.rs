//! Looks up the names of the users and rooms that a webhook's message refers to by ID.
//!
//! Whoever has a webhook's secret and can read its room sees the result. So a webhook gets only
//! names that every member of that room may know.

use std::collections::BTreeMap;

use super::Replica;
use crate::chat::features::room::webhooks::StoredWebhook;
use crate::types::id::{AccountId, RoomId};
use crate::types::secret::Secret;
use crate::types::time::Now;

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
}
