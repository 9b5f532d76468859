//! Replies. A reply is an ordinary message in its room's timeline that also names its parent and its
//! thread's root. Quotes are looked up, never copied, so they follow edits and deletions.

use serde::{Deserialize, Serialize};

use crate::chat::features::{Effect, Feature, FeatureHandler, Refusal, RequestContext, TextField};
use crate::types::event::TEXT_BYTES_MAX;
use crate::types::message::{Extras, Reply};
use crate::wire::session::{Level, Request, Send, Target};

/// Sends a reply. It is ordered, retried and acknowledged like [`Send`], and the request's ID for
/// the change is the message's ID. The parent need not exist, so a reply is not lost if its parent
/// is deleted meanwhile.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SendReply {
    /// The recipient.
    pub to: Target,
    /// The text.
    pub text: String,
    /// The durability level required before the acknowledgement.
    pub level: Level,
    /// What it replies to.
    pub reply: Reply,
}

impl SendReply {
    /// The request that sends this message as a reply.
    pub fn request(send: Send, reply: Reply) -> Request {
        let Send { request, to, mid, text, level } = send;
        let payload = crate::types::to_bytes(&Self { to, text, level, reply });
        Request::Feature(crate::wire::session::Asked {
            request,
            mid,
            number: Self::NUMBER,
            what: payload,
        })
    }
}

impl Feature for SendReply {
    // Messages are deduplicated by their identity, not as changes.
    const EFFECT: Effect = Effect::Reads;
}

impl FeatureHandler for SendReply {
    fn cost(&self) -> u64 {
        1
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        message_texts(&self.to, &self.text)
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self { to, text, level, reply } = self.clone();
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

impl RequestContext<'_> {
    /// Handles the request as a message, whose ID is the request's ID for the change.
    pub(crate) fn send_message(&mut self, to: Target, text: String, level: Level, extras: Extras) {
        if let Request::Feature(feature_request) = self.raw_request {
            let send = Send {
                request: feature_request.request,
                to,
                mid: feature_request.mid,
                text,
                level,
            };
            self.chat.send_request(self.node, self.now, self.id, send, extras);
        }
    }
}
