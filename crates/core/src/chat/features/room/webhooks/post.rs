//! The request that posts a webhook's message. The HTTP gateway sends it for `POST /hooks/SECRET`.

use serde::{Deserialize, Serialize};

use super::StoredWebhook;
use crate::chat::features::{Effect, Feature, FeatureHandler, Refusal, RequestContext, TextField};
use crate::types::event::TEXT_BYTES_MAX;
use crate::types::id::Mid;
use crate::types::secret::Secret;
use crate::types::secret_link::SECRET_BYTES_MAX;

/// Posts a message as a webhook. It is sent before the attach, and answered by `Sent` once the
/// message is replicated, or stored if that takes too long. A duplicate may be answered by `Done`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PostWebhook {
    /// The end of the webhook's URL.
    pub secret: Secret,
    /// The text. If it is empty, the secret is only checked, and the answer is `Done`.
    pub text: String,
    /// How to recognize a retry. Without this, each request posts a message.
    pub retry: Option<RetryIds>,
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

impl PostWebhook {
    /// Creates the request.
    pub const fn new(secret: Secret, text: String, retry: Option<RetryIds>) -> Self {
        Self { secret, text, retry }
    }

    fn post(&self, context: &mut RequestContext<'_>, is_urgent: bool) -> Result<(), Refusal> {
        context.require_before_attach()?;
        let (rooms, now_ms) = (context.rooms(), context.clock_ms());
        let webhook =
            StoredWebhook::authenticate(rooms, context.token_key(), now_ms, &self.secret)?;
        if self.text.is_empty() {
            context.done();
        } else {
            context.send_as_webhook(&webhook, &self.text, self.retry, is_urgent);
        }
        Ok(())
    }
}

impl Feature for PostWebhook {
    // Messages are deduplicated by their identity, not as changes.
    const EFFECT: Effect = Effect::Reads;
}

impl FeatureHandler for PostWebhook {
    fn cost(&self) -> u64 {
        1
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![
            TextField { what: "link", text: self.secret.reveal(), max: SECRET_BYTES_MAX },
            TextField { what: "text", text: &self.text, max: TEXT_BYTES_MAX },
        ]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.post(context, false)
    }
}

/// Like [`PostWebhook`], for a message that is [urgent](crate::types::message::Extras::is_urgent). Beyond the limit on
/// urgent messages, it is posted as an ordinary one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PostUrgentWebhook {
    /// The message.
    pub post: PostWebhook,
}

impl PostUrgentWebhook {
    /// Creates the request.
    pub const fn new(post: PostWebhook) -> Self {
        Self { post }
    }
}

impl Feature for PostUrgentWebhook {
    const EFFECT: Effect = PostWebhook::EFFECT;
}

impl FeatureHandler for PostUrgentWebhook {
    fn cost(&self) -> u64 {
        self.post.cost()
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        self.post.texts()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.post.post(context, true)
    }
}
