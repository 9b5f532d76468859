//! Chooses between the forms of format 7 and those of 0.4.0, which would drop extensions and miss the new votes.

use crate::chat::author::Author;
use crate::chat::sessions::context::RequestContext;
use crate::chat::state::Refusal;
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::types::content::Kind;
use crate::types::extension::Extensions;
use crate::types::id::AccountId;
use crate::types::time::Now;

/// Returns whether every server has format 7. The first time, it writes the marker that keeps older ones away.
pub(crate) fn begin_format_7(chat: &mut Chat, node: &mut Node, now: Now) -> bool {
    let marker = registers::extensions_used();
    let nobody = Author::without_session(AccountId::new(0));
    chat.state.has(marker) || chat.write_change(node, now, nobody, marker, &()).is_ok()
}

/// Like [`begin_format_7`], for paging, which has no older form.
pub(crate) fn require_format_7(context: &mut RequestContext<'_>) -> Result<(), Refusal> {
    context.require_writable_server()?;
    context.require_feature(registers::EXTENSIONS_USED)?;
    context.begin_format_7();
    Ok(())
}

/// The extensions to store for a mark.
pub(crate) fn extensions(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    mark: Option<Kind>,
) -> Extensions {
    Extensions::marking(mark.filter(|_| begin_format_7(chat, node, now)))
}
