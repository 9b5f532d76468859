//! The request that sends a reply. A reply is an ordinary message that also names its *parent*,
//! which is the message that it answers, and the first message of its thread.

use chatty_derive::{Fields, request};
use serde::{Deserialize, Serialize};

use crate::features::Feature;
use crate::types::message::Reply;
use crate::wire::session::{Level, RawRequest, Request, Send, Target};

/// Sends a reply. It is ordered, retried and acknowledged like [`Send`]. The request's `mid`
/// becomes the message's ID. The message that it answers need not exist, so a reply is not lost if
/// that message is deleted in the meantime.
///
/// - Response: `Sent`, as for `Send`.
// It is declared as `Reads` although it writes, because a retry is recognized by the message's ID.
#[request(48, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct SendReply {
    /// The room or user to send to.
    pub to: Target,
    /// The text.
    pub text: String,
    /// The durability level that the message must reach before the acknowledgement.
    pub level: Level,
    /// The reply's parent, and the first message of its thread.
    pub reply: Reply,
}

impl SendReply {
    /// Turns `send`, the request for an ordinary message, into an encoded `SendReply` with the same
    /// IDs.
    pub fn request(send: Send, reply: Reply) -> Request {
        let Send { request, to, mid, text, level } = send;
        let payload = crate::types::to_bytes(&Self { to, text, level, reply });
        Request::Feature(RawRequest { request, mid, number: Self::NUMBER, what: payload })
    }
}
