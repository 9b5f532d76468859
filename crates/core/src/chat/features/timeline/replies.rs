//! Replies. A reply is an ordinary message in its room's timeline that also names its parent and its
//! thread's root. Quotes are looked up, never copied, so they follow edits and deletions.

pub use chatty_protocol::features::timeline::replies::SendReply;

use crate::chat::access::Permission;
use crate::chat::access::Scope;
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
    const COST: u64 = 1;

    fn texts(&self) -> Vec<TextField<'_>> {
        message_texts(&self.to, &self.text)
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self { to, text, level, reply, .. } = self.clone();
        context.send_message(to, text, level, Extras::new(Some(reply), None));
        Ok(())
    }
}

/// The text fields of a message.
pub(crate) fn message_texts<'a>(to: &'a Target, text: &'a str) -> Vec<TextField<'a>> {
    let text = TextField { what: "text", text, max: TEXT_BYTES_MAX };
    match to {
        Target::Room(name) | Target::Nick(name) => vec![TextField::name(name), text],
        Target::Account(_) => vec![text],
    }
}
