//! Replies.

use chatty_derive::{Fields, request};
use serde::{Deserialize, Serialize};

use crate::features::Feature;
use crate::types::message::Reply;
use crate::wire::session::{Level, Request, Send, Target};

/// Sends a reply. It is ordered, retried and acknowledged like [`Send`], and the request's ID for
/// the change is the message's ID. The parent need not exist, so a reply is not lost if its parent
/// is deleted meanwhile.
///
/// - Response: `Sent`, as for `Send`.
// Messages are deduplicated by their identity, not as changes.
#[request(48, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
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
        Request::Feature(crate::wire::session::RawRequest {
            request,
            mid,
            number: Self::NUMBER,
            what: payload,
        })
    }
}
