//! Decides whether a write can use data format 7, which version 0.5.0 introduced.
//!
//! Format 7 adds a new form of poll votes, and *extensions*: optional fields at the end of a
//! message, such as an app's layout. A server of version 0.4.0 would drop the extensions and miss
//! those votes. So callers write the older forms until every server is upgraded.
//!
//! The first use of format 7 is preceded by a *marker*: a register whose presence keeps older
//! servers away from the cluster and its data.

use crate::chat::author::Author;
use crate::chat::sessions::context::RequestContext;
use crate::chat::state::Refusal;
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::types::content::Kind;
use crate::types::extension::Extensions;
use crate::types::id::AccountId;
use crate::types::time::Now;

/// Starts using format 7 if possible, by writing the marker unless it exists. Returns whether
/// format 7 can be used.
pub(crate) fn begin_format_7(chat: &mut Chat, node: &mut Node, now: Now) -> bool {
    let marker = registers::extensions_used();
    if chat.state.has(marker) {
        return true;
    }

    // The write is refused while some server is too old for this register.
    let nobody = Author::without_session(AccountId::new(0));
    chat.write_change(node, now, nobody, marker, &()).is_ok()
}

/// Like [`begin_format_7`], but refuses the request while some server is too old. This is for
/// features that have no older form, such as paging users about alerts.
pub(crate) fn require_format_7(context: &mut RequestContext<'_>) -> Result<(), Refusal> {
    context.require_writable_server()?;
    context.require_feature(registers::EXTENSIONS_USED)?;
    context.begin_format_7();
    Ok(())
}

/// Builds the extensions that hold a message's *mark*, and starts using format 7 if there is a
/// mark.
///
/// A mark states the kind of a message whose text looks like a special kind. For example, the mark
/// [`Kind::Text`] says that a text in the form of a poll is not meant as one. The result is empty
/// if `mark` is `None`, or if format 7 can't be used yet.
pub(crate) fn extensions(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    mark: Option<Kind>,
) -> Extensions {
    if mark.is_none() {
        return Extensions::marking(None);
    }

    let can_store_mark = begin_format_7(chat, node, now);
    Extensions::marking(if can_store_mark { mark } else { None })
}
