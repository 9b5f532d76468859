//! The request that posts a webhook's message.

use chatty_derive::{New, request};
use serde::{Deserialize, Serialize};

use crate::types::id::Mid;
use crate::types::layout::Layout;
use crate::types::secret::Secret;

/// Posts a message as a webhook. It is sent before the attach, and answered by `Sent` once the
/// message is replicated, or stored if that takes too long. A duplicate may be answered by `Done`.
///
/// - Response: `Sent`. An empty text only checks the secret, and gets `Done`. So may a duplicate.
// Messages are deduplicated by their identity, not as changes.
#[request(67, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PostWebhook {
    /// The end of the webhook's URL.
    pub secret: Secret,
    /// The text. If it is empty, the secret is only checked, and the answer is `Done`.
    pub text: String,
    /// How to recognize a retry. Without this, each request posts a message.
    pub retry: Option<RetryIds>,
    /// Its blocks.
    #[doc(hidden)]
    #[serde(deserialize_with = "crate::types::trailing", skip_serializing_if = "Option::is_none")]
    pub layout: Option<Layout>,
}

impl PostWebhook {
    /// Creates it without blocks.
    pub const fn new(secret: Secret, text: String, retry: Option<RetryIds>) -> Self {
        Self { secret, text, retry, layout: None }
    }
}

/// The message IDs that are derived from a sender's idempotency key. If the webhook has a message
/// with any of them, nothing is posted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RetryIds {
    /// The ID for a new message.
    pub current: Mid,
    /// The IDs that an earlier attempt may have had in the periods before and after this one.
    pub adjacent: [Mid; 2],
}

impl RetryIds {
    /// Takes the IDs of three consecutive periods.
    pub const fn new([previous, current, next]: [Mid; 3]) -> Self {
        Self { current, adjacent: [previous, next] }
    }
}

/// Like [`PostWebhook`], for a message that is [urgent](crate::types::message::Extras::is_urgent). Beyond the limit on
/// urgent messages, it is posted as an ordinary one.
///
/// - Response: `Sent`. An empty text only checks the secret, and gets `Done`. So may a duplicate.
#[request(129, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PostUrgentWebhook {
    /// The message.
    pub post: PostWebhook,
}
