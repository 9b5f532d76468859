//! Messages from gateways, which can have tags that only the gateway's own clients understand.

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
    const COST: u64 = 1;

    fn texts(&self) -> Vec<TextField<'_>> {
        let mut texts = message_texts(&self.to, &self.text);
        texts.push(TextField { what: "list of tags", text: &self.tags, max: TAGS_BYTES_MAX });
        texts
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self { to, text, is_literal, reply, tags } = self.clone();
        let mut extras = Extras::new(reply, None).of_kind(Kind::Text);
        extras.tags = tags;
        extras.is_literal = is_literal;
        context.send_message(to, text, Level::Stored, extras);
        Ok(())
    }
}
