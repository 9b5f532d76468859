//! Two requests that urgent messages need. An *urgent* message notifies its recipients until they
//! acknowledge it.
//!
//! [`SendMessage`] is the most general way to send a message. The message can be urgent, have a
//! file, or be a reply that is shown only in its thread.
//!
//! [`GetMissingSites`] tells a sender where their message has not arrived yet. A *site* is a group
//! of servers at one location, and it has a message as soon as one of those servers does.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::Feature;
use crate::types::extension::Extensions;
use crate::types::file::Attachment;
use crate::types::id::RoomId;
use crate::types::message::{Extras, Reply};
use crate::types::time::Key;
use crate::wire::session::{Level, RawRequest, Request, Send, Target};

/// Sends a message that can be a reply, have a file or be urgent. It is ordered, retried and
/// acknowledged like [`Send`]. The request's `mid` becomes the message's ID.
///
/// - Response: `Sent`.
// It is declared as `Reads` although it writes, because a retry is recognized by the message's ID.
#[request(125, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct SendMessage {
    /// The room or user to send to.
    pub to: Target,
    /// The text.
    pub text: String,
    /// The durability level that the message must reach before the acknowledgement.
    pub level: Level,
    /// The message that this one replies to, if any.
    pub reply: Option<Reply>,
    /// The message's file, as in [`SendFile`](super::files::SendFile).
    pub file: Option<Box<Attachment>>,
    /// Whether the message is a reply that is shown only in its thread.
    pub is_thread_only: bool,
    /// Whether the message notifies the users whom it mentions, or its direct recipient, until they
    /// acknowledge it.
    pub is_urgent: bool,
    /// The extensions that hold the message's *mark*, if it has one. A mark says, for example,
    /// whether a text in the form of a poll is meant as one. Servers before minor version 7 of the
    /// protocol refuse a request with a mark.
    #[doc(hidden)]
    #[serde(
        deserialize_with = "crate::types::trailing",
        skip_serializing_if = "Extensions::is_empty"
    )]
    pub extensions: Extensions,
}

impl SendMessage {
    /// Turns `send`, the request for an ordinary message, into an encoded `SendMessage` with the
    /// same IDs and these extras.
    pub fn request(send: Send, extras: Extras) -> Request {
        let Send { request, to, mid, text, level } = send;
        let extensions = Extensions::marking(extras.mark_for(&text));
        let Extras { reply, file, is_thread_only, is_urgent, .. } = extras;
        let message = Self { to, text, level, reply, file, is_thread_only, is_urgent, extensions };
        let payload = crate::types::to_bytes(&message);
        Request::Feature(RawRequest { request, mid, number: Self::NUMBER, what: payload })
    }
}

/// Asks which sites don't have a message yet.
///
/// - Response: `MissingSites` (72), then `Done`.
#[request(126, Reads, response = MissingSites)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GetMissingSites {
    /// The message's conversation.
    pub room: RoomId,
    /// The message's position in the timeline.
    pub key: Key,
}

/// The response to [`GetMissingSites`]: the sites at which no server is known to have the message.
#[update(72)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct MissingSites {
    /// The message's position.
    pub key: Key,
    /// The names of those sites. The main site has no name, and is listed as "the main site".
    pub sites: Vec<String>,
}
