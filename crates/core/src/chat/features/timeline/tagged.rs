//! The request with which a gateway, such as the one for IRC, sends a message that can have *tags*.
//!
//! Tags are extra data that only the gateway's own clients understand, such as IRC's message tags.
//! Servers store them with the message, and don't interpret them.

pub use chatty_protocol::features::timeline::tagged::{SendTagged, TAGS_BYTES_MAX};

use super::replies::message_texts;
use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::types::content::Kind;
use crate::types::message::Extras;
use crate::wire::session::Level;

impl FeatureHandler for SendTagged {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Permit(Permission::Say), Audit::None);
    // Costs are measured in messages.
    const COST: u64 = 1;

    fn texts(&self) -> Vec<TextField<'_>> {
        let mut texts = message_texts(&self.to, &self.text);
        texts.push(TextField { what: "list of tags", text: &self.tags, max: TAGS_BYTES_MAX });
        texts
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self { to, text, is_literal, reply, tags } = self.clone();

        // The message is ordinary text, even if it has the form of a poll, for example.
        let no_file = None;
        let mut extras = Extras::new(reply, no_file).of_kind(Kind::Text);
        extras.tags = tags;
        // A literal text is not taken for an action or a notice, even if it begins like one.
        extras.is_literal = is_literal;

        // The sender gets its acknowledgement once the message is on this server's disk.
        context.send_message(to, text, Level::Stored, extras);
        Ok(())
    }
}
