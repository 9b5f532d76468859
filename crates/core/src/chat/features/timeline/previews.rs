//! Link previews. The server that accepts a message or an edit has its driver fetch the page, once.
//!
//! The core does no I/O itself: [`request`] queues a [`PreviewRequest`] for the driver, and
//! [`store`] writes the result as an annotation of the message.

pub use chatty_protocol::features::timeline::previews::RemovePreview;

use super::annotations::find;
use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::node::setting_table::{LINK_PREVIEWS, PREVIOUS_NAME, PUBLIC_NAME};
use crate::text;
use crate::types::event::Identity;
use crate::types::id::Mid;
use crate::types::note::MessageNote;
pub use crate::types::note::PagePreview;
use crate::types::text::{MentionMatcher, Span, spans};
use crate::types::time::{Hlc, Now};
use crate::wire::session::ErrorReason;

/// Longer links get no preview.
const LINK_BYTES_MAX: usize = 2048;
/// The most requests that wait for the driver, which takes them in every tick.
const WAITING_MAX: usize = 256;

/// A page to fetch.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct PreviewRequest {
    /// The message that contains the link.
    pub message: Identity,
    /// The link, exactly as the message has it.
    pub link: String,
    /// This chat's own URLs and names, which are not fetched.
    pub own_addresses: Vec<String>,
    /// The ID of the message or the edit that added the link.
    cause: Mid,
}

/// The link to preview: the first one that doesn't lead to a message or a call, unless it is too
/// long.
fn first_link(text: &str) -> Option<String> {
    let link = |span| match span {
        // A link to a message is shown as a quotation.
        Span::Link(link) if !link.contains("#message/") && !link.contains("/#call/") => Some(link),
        _ => None,
    };
    spans(text, &MentionMatcher::default())
        .into_iter()
        .find_map(link)
        .filter(|link| link.len() <= LINK_BYTES_MAX)
}

fn previews_enabled(node: &Node) -> bool {
    node.settings.stored.switch(LINK_PREVIEWS) == Some(true)
        && node.check_feature(registers::PLANS_USED).is_ok()
}

/// Asks for the preview of a text that a user has just written.
pub(crate) fn request(chat: &mut Chat, node: &Node, message: Identity, text: &str, cause: Mid) {
    let is_wanted = previews_enabled(node)
        && !message.account.is_bot()
        && chat.preview_requests.len() < WAITING_MAX;
    if !is_wanted {
        return;
    }
    let Some(link) = first_link(text) else { return };

    let servers =
        node.members().all.iter().filter_map(|server| chat.listeners.web_address(&server.name));
    let names = [PUBLIC_NAME, PREVIOUS_NAME].map(|setting| chat.state.cluster_setting(setting));
    let own_addresses = servers.map(str::to_owned).chain(names.into_iter().flatten()).collect();
    chat.preview_requests.push(PreviewRequest { message, link, own_addresses, cause });
}

/// Stores a fetched preview. Its ID directly follows that of the message or edit, so that it loses
/// to any later removal.
pub(crate) fn store(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    request: &PreviewRequest,
    page: PagePreview,
) {
    if previews_enabled(node) && node.writable().is_ok() {
        let mid = Mid::new(request.cause.bits().saturating_add(1));
        let actor = (request.message.account, mid);
        let note = (request.message, MessageNote::Preview(Some(page)).to_annotation());
        _ = chat.append_annotation(node, now, Hlc::default(), actor, note, |_| Vec::new());
    }
}

/// Replaces the preview if an edit changes the first link.
pub(super) fn on_edit(
    context: &mut RequestContext<'_>,
    message: Identity,
    before: &str,
    text: &str,
) -> Result<(), Refusal> {
    let old_link = first_link(before);
    let mid = context.mid.unwrap_or_default();
    if !context.state().was_ever_set(LINK_PREVIEWS) || old_link == first_link(text) {
        return Ok(());
    }

    if old_link.is_some() && context.has_feature(registers::PLANS_USED) {
        // The edit's own ID would make a retry skip the edit.
        let earlier = Mid::new(mid.bits().saturating_sub(1));
        let removal = MessageNote::Preview(None).to_annotation();
        context.annotate_as(message.account, earlier, message, removal)?;
    }
    context.request_preview(message, text, mid);
    Ok(())
}

fn authorize_removal(
    request: &RemovePreview,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    context.authorize_conversation(request.message.room, Permission::Read)?;
    if request.message.account == context.account() {
        return Ok(());
    }
    Err((ErrorReason::Forbidden, text!("edit-own-only", "you can only edit your own messages")))
}

impl FeatureHandler for RemovePreview {
    const ACCESS: Access<Self> =
        Access::new(Scopes::API, Needs::Rule("The author", authorize_removal), Audit::None);
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        match find(context, self.message)? {
            Some(_) => context.annotate(self.message, MessageNote::Preview(None).to_annotation()),
            // The request runs again after a disk read.
            None => Ok(()),
        }
    }
}
