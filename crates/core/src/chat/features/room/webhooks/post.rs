//! The request that posts a webhook's message. The HTTP gateway sends it for `POST /hooks/SECRET`.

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

fn post_message(
    request: &PostWebhook,
    context: &mut RequestContext<'_>,
    is_urgent: bool,
) -> Result<(), Refusal> {
    let state = context.state();
    let now_ms = context.clock_ms();
    let webhook = StoredWebhook::authenticate(state, context.token_key(), now_ms, &request.secret)?;
    if request.text.is_empty() {
        if state.has(registers::paged_group(webhook.account)) {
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
    const COST: u64 = 1;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![
            TextField { what: "link", text: self.secret.reveal(), max: SECRET_BYTES_MAX },
            TextField { what: "text", text: &self.text, max: TEXT_BYTES_MAX },
        ]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        post_message(self, context, false)
    }
}

impl FeatureHandler for PostUrgentWebhook {
    const ACCESS: Access<Self> = Access::new(Scopes::ANONYMOUS, Needs::Secret, Audit::None);
    const COST: u64 = PostWebhook::COST;

    fn texts(&self) -> Vec<TextField<'_>> {
        self.post.texts()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        post_message(&self.post, context, true)
    }
}
