//! The requests that post a webhook's message, as an ordinary or as an urgent one.
//!
//! The HTTP gateway sends them for `POST /hooks/SECRET`. They need no attached session, because the
//! secret in the request authorises them. A request with an empty text posts nothing, and only
//! checks the secret.

pub use chatty_protocol::features::room::webhooks::post::{
    PostUrgentWebhook, PostWebhook, RetryIds,
};

use super::StoredWebhook;
use crate::chat::features::room::paging::WebhookPages;
use crate::chat::features::{
    FeatureHandler, FeatureUpdate as _, Refusal, RequestContext, TextField,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::types::event::TEXT_BYTES_MAX;
use crate::types::secret_link::SECRET_BYTES_MAX;

/// Checks a webhook's secret, and posts the request's text unless that is empty.
fn post_message(
    request: &PostWebhook,
    context: &mut RequestContext<'_>,
    is_urgent: bool,
) -> Result<(), Refusal> {
    let state = context.state();
    let now_ms = context.clock_ms();
    let webhook = StoredWebhook::authenticate(state, context.token_key(), now_ms, &request.secret)?;

    if request.text.is_empty() {
        // The gateway also learns whether this webhook pages, that is, alerts a user group.
        let is_paging = state.has(registers::paged_group(webhook.account));
        if is_paging {
            context.answer(WebhookPages::default().to_item());
        }
        context.done();
    } else {
        context.send_as_webhook(&webhook, request, is_urgent);
    }
    Ok(())
}

impl FeatureHandler for PostWebhook {
    const ACCESS: Access<Self> = Access::new(Scopes::ANONYMOUS, Needs::Secret, Audit::None);
    // Costs are measured in messages.
    const COST: u64 = 1;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![
            TextField { what: "link", text: self.secret.reveal(), max: SECRET_BYTES_MAX },
            TextField { what: "text", text: &self.text, max: TEXT_BYTES_MAX },
        ]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let is_urgent = false;
        post_message(self, context, is_urgent)
    }
}

impl FeatureHandler for PostUrgentWebhook {
    const ACCESS: Access<Self> = Access::new(Scopes::ANONYMOUS, Needs::Secret, Audit::None);
    const COST: u64 = PostWebhook::COST;

    fn texts(&self) -> Vec<TextField<'_>> {
        self.post.texts()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let is_urgent = true;
        post_message(&self.post, context, is_urgent)
    }
}
