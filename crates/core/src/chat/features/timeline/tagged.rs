//! Messages from gateways, which can have tags that only the gateway's own clients understand.

use serde::{Deserialize, Serialize};

use super::replies::message_texts;
use crate::chat::features::{Effect, Feature, FeatureHandler, Refusal, RequestContext, TextField};
use crate::types::id::{Mid, RequestId};
use crate::types::message::{Extras, Reply};
use crate::wire::session::{Asked, Level, Request, Target};

/// The maximum length of a message's tags, in bytes. Together with the text they must fit in an event.
pub const TAGS_BYTES_MAX: usize = 13 * 1024;

/// Sends a message like [`Send`](crate::wire::session::Send), which is acknowledged once it is stored.
/// The request's ID for the change is the message's ID.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SendTagged {
    /// The recipient.
    pub to: Target,
    /// The text.
    pub text: String,
    /// Whether it is an ordinary message even if it begins like an action or a notice.
    pub is_literal: bool,
    /// What it replies to.
    pub reply: Option<Reply>,
    /// The tags, which servers store without interpreting them.
    pub tags: String,
}

impl SendTagged {
    /// The request that sends it.
    pub fn request(&self, request: RequestId, mid: Mid) -> Request {
        let payload = crate::types::to_bytes(self);
        Request::Feature(Asked { request, mid, number: Self::NUMBER, what: payload })
    }
}

impl Feature for SendTagged {
    // Messages are deduplicated by their identity, not as changes.
    const EFFECT: Effect = Effect::Reads;
}

impl FeatureHandler for SendTagged {
    fn cost(&self) -> u64 {
        1
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        let mut texts = message_texts(&self.to, &self.text);
        texts.push(TextField { what: "list of tags", text: &self.tags, max: TAGS_BYTES_MAX });
        texts
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self { to, text, is_literal, reply, tags } = self.clone();
        let extras = Extras { tags, is_literal, ..Extras::new(reply, None) };
        context.send_message(to, text, Level::Stored, extras);
        Ok(())
    }
}
