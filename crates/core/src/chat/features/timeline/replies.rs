//! The request that sends a reply.
//!
//! A reply is an ordinary message in its room's timeline that also names its *parent*, the message
//! that it answers, and its *root*, the first message of its thread. It holds no copy of the
//! parent's text. Clients look the parent up to quote it, so a quotation follows edits and
//! deletions.

pub use chatty_protocol::features::timeline::replies::SendReply;

use crate::chat::access::{Permission, Scope};
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::types::event::TEXT_BYTES_MAX;
use crate::types::message::Extras;
use crate::wire::session::Target;

impl FeatureHandler for SendReply {
    const ACCESS: Access<Self> = Access::new(
        Scopes::API.and(Scope::PostingBot),
        Needs::Permit(Permission::Say),
        Audit::None,
    );
    // Costs are measured in messages.
    const COST: u64 = 1;

    fn texts(&self) -> Vec<TextField<'_>> {
        message_texts(&self.to, &self.text)
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self { to, text, level, reply, .. } = self.clone();
        let no_file = None;
        let extras = Extras::new(Some(reply), no_file);

        // From here on it is handled like any message, which includes checking the permission.
        context.send_message(to, text, level, extras);
        Ok(())
    }
}

/// The fields whose length is validated in any request that sends a message: the name of its room
/// or recipient, if the request gives one, and its text.
pub(crate) fn message_texts<'a>(to: &'a Target, text: &'a str) -> Vec<TextField<'a>> {
    let text = TextField { what: "text", text, max: TEXT_BYTES_MAX };
    match to {
        Target::Room(name) | Target::Nick(name) => vec![TextField::name(name), text],
        Target::Account(_) => vec![text],
    }
}
