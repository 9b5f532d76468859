//! Link previews, which show the title and description of the first web page that a message links
//! to.
//!
//! The server that accepts a message or an edit fetches the page, once. The core does no I/O
//! itself, so `request` queues a [`PreviewRequest`] for the *driver*, the event loop that runs the
//! core. The driver passes the fetched page to `store`, which writes it as an annotation of the
//! message.
//!
//! A preview is removed by an annotation without a page. Of a message's previews and removals, the
//! one with the greatest ID wins, so this file chooses those IDs with care.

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
    // Clients show a link to a message as a quotation instead.
    let is_message_or_call = |link: &str| link.contains("#message/") || link.contains("/#call/");

    // Splitting a text into spans also finds mentions, which don't matter here.
    let no_mentions = MentionMatcher::default();
    let link = spans(text, &no_mentions).into_iter().find_map(|span| match span {
        Span::Link(link) if !is_message_or_call(&link) => Some(link),
        _ => None,
    })?;
    (link.len() <= LINK_BYTES_MAX).then_some(link)
}

/// Whether previews are switched on, and all servers are new enough to store them. They came in the
/// same version as `PLANS_USED`.
fn previews_enabled(node: &Node) -> bool {
    node.settings.stored.switch(LINK_PREVIEWS) == Some(true)
        && node.check_feature(registers::PLANS_USED).is_ok()
}

/// Queues the fetch of the first link in a text that a user has just written. `cause` is the ID of
/// the message or edit with that text. The messages of apps and webhooks get no preview.
pub(crate) fn request(chat: &mut Chat, node: &Node, message: Identity, text: &str, cause: Mid) {
    let is_wanted = previews_enabled(node)
        && !message.account.is_bot()
        && chat.preview_requests.len() < WAITING_MAX;
    if !is_wanted {
        return;
    }
    let Some(link) = first_link(text) else { return };

    let server_urls =
        node.members().all.iter().filter_map(|server| chat.listeners.web_address(&server.name));
    let public_names =
        [PUBLIC_NAME, PREVIOUS_NAME].map(|setting| chat.state.cluster_setting(setting));
    let own_addresses =
        server_urls.map(str::to_owned).chain(public_names.into_iter().flatten()).collect();
    chat.preview_requests.push(PreviewRequest { message, link, own_addresses, cause });
}

/// Stores a fetched preview in the name of the message's author. If that fails, the message just
/// has no preview.
pub(crate) fn store(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    request: &PreviewRequest,
    page: PagePreview,
) {
    if !previews_enabled(node) || node.writable().is_err() {
        return;
    }

    // The preview's ID directly follows that of the message or edit, so that it loses to any later
    // removal.
    let mid = Mid::new(request.cause.bits().saturating_add(1));
    let written_as = (request.message.account, mid);
    let annotation = (request.message, MessageNote::Preview(Some(page)).to_annotation());

    // No session has seen anything that the preview must follow, and no further bytes come after
    // it.
    let nothing_seen = Hlc::default();
    let no_trailer = |_: usize| Vec::new();
    _ = chat.append_annotation(node, now, nothing_seen, written_as, annotation, no_trailer);
}

/// Replaces the preview if an edit changes the first link.
pub(super) fn on_edit(
    context: &mut RequestContext<'_>,
    message: Identity,
    old_text: &str,
    new_text: &str,
) -> Result<(), Refusal> {
    let old_link = first_link(old_text);
    // Previews may be switched off now, but if they were ever on, the message may have one.
    if !context.state().was_ever_set(LINK_PREVIEWS) || old_link == first_link(new_text) {
        return Ok(());
    }

    let edit_mid = context.mid.unwrap_or_default();
    if old_link.is_some() && context.has_feature(registers::PLANS_USED) {
        // The removal gets the ID just before the edit's. With the same ID, a retry would take the
        // removal for the edit, and skip the edit.
        let removal_mid = Mid::new(edit_mid.bits().saturating_sub(1));
        let removal = MessageNote::Preview(None).to_annotation();
        context.annotate_as(message.account, removal_mid, message, removal)?;
    }
    context.request_preview(message, new_text, edit_mid);
    Ok(())
}

/// Checks that the requester wrote the message, and can still read its conversation.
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
