//! Incoming webhooks: secret URLs that let another program post in one room.

pub mod post;

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;
use crate::types::secret::Secret;

pub use post::{PostUrgentWebhook, PostWebhook, RetryIds};

/// What precedes the secret in the path of a webhook's URL.
pub const PATH_PREFIX: &str = "/hooks/";
/// The name of a webhook that was given none.
pub const DEFAULT_NAME: &str = "webhook";

/// The maximum number of webhooks in a room, not counting revoked ones.
pub const WEBHOOKS_PER_ROOM_MAX: usize = 50;

/// Creates a webhook. Answered by [`CreatedWebhook`], then `Done`.
///
/// - Response: `CreatedWebhook` (41), then `Done`. A retry returns the same URLs.
#[request(64, Changes, response = CreatedWebhook, matches = Self::describes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CreateWebhook {
    /// The room that it posts in.
    pub room: RoomId,
    /// Its name, which follows the rules for nicknames. If empty, it is [`DEFAULT_NAME`].
    pub name: String,
}

/// Requests a room's webhooks. Answered by [`WebhookList`], then `Done`.
///
/// - Response: `WebhookList` (42), then `Done`.
#[request(65, Reads, response = WebhookList, matches = |request, list| list.room == request.room)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ListWebhooks {
    /// The room.
    pub room: RoomId,
}

/// Revokes a webhook permanently. Its messages stay.
///
/// - Response: `Done`.
#[request(66, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct RevokeWebhook {
    /// Its room.
    pub room: RoomId,
    /// Its [`WebhookInfo::id`].
    pub id: String,
}

/// A webhook. Servers don't store its URL, so that is not here.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct WebhookInfo {
    /// What to revoke it by: 12 hexadecimal digits.
    pub id: String,
    /// Its name, without [`NAME_SUFFIX`].
    pub name: String,
    /// The nickname of the user who created it.
    pub creator: String,
    /// When it was created, in Unix milliseconds.
    pub created_ms: u64,
    /// Whether it can't post at present, because its creator is kicked, banned or suspended.
    pub is_paused: bool,
}

/// A new webhook. Its URLs can't be requested again.
#[update(41)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct CreatedWebhook {
    /// Its room.
    pub room: RoomId,
    /// Its entry in the room's list.
    pub info: WebhookInfo,
    /// Its URL under the cluster's public name, or else one for each server.
    pub urls: Vec<Secret>,
    /// What to tell the user if each URL depends on a single server of several.
    pub warning: Option<String>,
}

/// A room's webhooks, oldest first.
#[update(42)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct WebhookList {
    /// The room.
    pub room: RoomId,
    /// Those that are not revoked.
    pub webhooks: Vec<WebhookInfo>,
}

impl CreateWebhook {
    /// Whether this is the webhook that it asks for.
    pub(crate) fn describes(&self, created: &CreatedWebhook) -> bool {
        created.room == self.room && created.info.name == self.name_or_default()
    }

    /// The name that the webhook gets.
    pub fn name_or_default(&self) -> &str {
        if self.name.is_empty() { DEFAULT_NAME } else { &self.name }
    }
}

/// What follows a webhook's name in its messages. No nickname ends this way, so not even a client
/// or script that knows nothing of webhooks can mistake one for a user.
pub const NAME_SUFFIX: &str = crate::types::summary::WEBHOOK_SUFFIX;
