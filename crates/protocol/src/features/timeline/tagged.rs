//! The request with which a gateway, such as the one for IRC, sends a message that can have *tags*.
//! Tags are extra data that only the gateway's own clients understand, such as IRC's message tags.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::features::Feature;
use crate::types::id::{Mid, RequestId};
use crate::types::message::Reply;
use crate::wire::session::{RawRequest, Request, Target};

/// The maximum length of a message's tags, in bytes. Together with the text they must fit in an
/// event.
pub const TAGS_BYTES_MAX: usize = 13 * 1024;

/// Sends a message like [`Send`](crate::wire::session::Send), with a gateway's tags. The request's
/// `mid` becomes the message's ID.
///
/// - Response: `Sent`, as soon as the message is stored.
// It is declared as `Reads` although it writes, because a retry is recognized by the message's ID.
#[request(93, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SendTagged {
    /// The room or user to send to.
    pub to: Target,
    /// The text.
    pub text: String,
    /// Whether a prefix such as `/me ` or `/notice ` is ordinary text. Otherwise it makes the
    /// message an action or a notice.
    pub is_literal: bool,
    /// The message that this one replies to, if any.
    pub reply: Option<Reply>,
    /// The tags, which servers store without interpreting them.
    pub tags: String,
}

impl SendTagged {
    /// Encodes this message as a request with the ID `request`. `mid` becomes the message's ID.
    pub fn request(&self, request: RequestId, mid: Mid) -> Request {
        let payload = crate::types::to_bytes(self);
        Request::Feature(RawRequest { request, mid, number: Self::NUMBER, what: payload })
    }
}
