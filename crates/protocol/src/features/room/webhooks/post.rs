//! The requests that post a webhook's message, as an ordinary or as an urgent one.
//!
//! A server's HTTP gateway sends them when a program posts to a webhook's URL. They need no
//! `Attach`, because the webhook's secret authorizes them.
//!
//! They are declared as `Reads` although they write, because the server recognizes a retry by the
//! message's ID: see [`RetryIds`].

use chatty_derive::{New, request};
use serde::{Deserialize, Serialize};

use crate::types::id::Mid;
use crate::types::layout::Layout;
use crate::types::secret::Secret;

/// Posts a message as a webhook. It needs no `Attach`.
///
/// - Response: `Sent`, once the message is replicated, or only stored if that takes too long. An
///   empty text only checks the secret, and gets `Done`. A duplicate may get `Done` too.
#[request(67, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PostWebhook {
    /// The webhook's secret, which is the end of its URL.
    pub secret: Secret,
    /// The message's text. If it is empty, nothing is posted.
    pub text: String,
    /// The IDs by which the server recognizes a retry. With `None`, every request posts a message.
    pub retry: Option<RetryIds>,
    /// The message's layout, which the gateway makes from Slack's blocks. An older gateway leaves
    /// this field out.
    #[doc(hidden)]
    #[serde(deserialize_with = "crate::types::trailing", skip_serializing_if = "Option::is_none")]
    pub layout: Option<Layout>,
}

impl PostWebhook {
    /// Creates a request for a message without a layout.
    pub const fn new(secret: Secret, text: String, retry: Option<RetryIds>) -> Self {
        Self { secret, text, retry, layout: None }
    }
}

/// The IDs that a message may have, given the idempotency key that its sender repeats with every
/// attempt. If the webhook already has a message with any of them, nothing is posted.
///
/// A message ID must contain a recent time. So each ID consists of a hash of the key and the start
/// of a ten-minute period, and two attempts may fall in different periods.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RetryIds {
    /// The ID for the current period. A new message gets this ID.
    pub current: Mid,
    /// The IDs for the previous and the next period. An earlier attempt can have the next period's
    /// ID if it went to a server whose clock is ahead.
    pub adjacent: [Mid; 2],
}

impl RetryIds {
    /// Takes the IDs of three consecutive periods.
    pub const fn new([previous, current, next]: [Mid; 3]) -> Self {
        Self { current, adjacent: [previous, next] }
    }
}

/// Like [`PostWebhook`], for a message that is [urgent](crate::types::message::Extras::is_urgent).
/// Beyond the limit on urgent messages, it is posted as an ordinary one.
///
/// - Response: As for `PostWebhook`.
#[request(129, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PostUrgentWebhook {
    /// The message.
    pub post: PostWebhook,
}
