//! Requests that create, list and revoke incoming webhooks. A *webhook* is a secret URL that lets
//! another program post in one room.
//!
//! The URL's path is [`PATH_PREFIX`] followed by the secret. Servers don't store the secret, so
//! only the response to [`CreateWebhook`] has the URL. The requests that post a webhook's messages
//! are in [`post`].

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

/// Creates a webhook that posts in a room.
///
/// - Response: `CreatedWebhook` (41), then `Done`. A retry returns the same URLs.
#[request(64, Changes, response = CreatedWebhook, matches = Self::describes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CreateWebhook {
    /// The room that the webhook posts in.
    pub room: RoomId,
    /// The webhook's name, which must follow the rules for nicknames. If it is empty, the webhook
    /// is called [`DEFAULT_NAME`].
    pub name: String,
}

/// Requests a room's webhooks.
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
    /// The webhook's room.
    pub room: RoomId,
    /// The webhook's [`WebhookInfo::id`].
    pub id: String,
}

/// The description of a webhook. It has no URL, because servers don't store the secret.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct WebhookInfo {
    /// The ID that [`RevokeWebhook`] takes. It has 12 hexadecimal digits.
    pub id: String,
    /// The webhook's name, without [`NAME_SUFFIX`].
    pub name: String,
    /// The nickname of the user who created it.
    pub creator: String,
    /// When it was created, in Unix milliseconds.
    pub created_ms: u64,
    /// Whether it can't post at present, because its creator is kicked, banned or suspended.
    pub is_paused: bool,
}

/// The response to creating a webhook. Its URLs can't be requested again.
#[update(41)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct CreatedWebhook {
    /// The webhook's room.
    pub room: RoomId,
    /// The webhook's description, as [`WebhookList`] has it.
    pub info: WebhookInfo,
    /// The webhook's URLs. If the cluster has a public host name, there is one URL with that name.
    /// Otherwise there is one for each server.
    pub urls: Vec<Secret>,
    /// A warning for the user, if the cluster has several servers but each URL reaches only one of
    /// them.
    pub warning: Option<String>,
}

/// The response to [`ListWebhooks`]: a room's webhooks, oldest first.
#[update(42)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct WebhookList {
    /// The room.
    pub room: RoomId,
    /// The webhooks that are not revoked.
    pub webhooks: Vec<WebhookInfo>,
}

impl CreateWebhook {
    /// Whether `created` has the room and the name that this request asks for.
    pub(crate) fn describes(&self, created: &CreatedWebhook) -> bool {
        created.room == self.room && created.info.name == self.name_or_default()
    }

    /// The name that the webhook gets.
    pub fn name_or_default(&self) -> &str {
        if self.name.is_empty() { DEFAULT_NAME } else { &self.name }
    }
}

/// The suffix after a webhook's name, where that appears as a message's author. No nickname ends
/// this way, so even a client or script that knows nothing of webhooks can't mistake one for a
/// user.
pub const NAME_SUFFIX: &str = crate::types::summary::WEBHOOK_SUFFIX;
