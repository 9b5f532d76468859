//! Messages from gateways, which can have tags that only the gateway's own clients understand.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::features::Feature;
use crate::types::id::{Mid, RequestId};
use crate::types::message::Reply;
use crate::wire::session::{RawRequest, Request, Target};

/// The maximum length of a message's tags, in bytes. Together with the text they must fit in an event.
pub const TAGS_BYTES_MAX: usize = 13 * 1024;

/// Sends a message like [`Send`](crate::wire::session::Send), which is acknowledged once it is stored.
/// The request's ID for the change is the message's ID.
///
/// - Response: `Sent`, once it is stored.
// Messages are deduplicated by their identity, not as changes.
#[request(93, Reads)]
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
        Request::Feature(RawRequest { request, mid, number: Self::NUMBER, what: payload })
    }
}
