//! Sending a message that is urgent or stays in its thread, and asking which sites lack a message.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::Feature;
use crate::types::extension::Extensions;
use crate::types::file::Attachment;
use crate::types::id::RoomId;
use crate::types::message::{Extras, Reply};
use crate::types::time::Key;
use crate::wire::session::{Level, RawRequest, Request, Send, Target};

/// Sends a message with any extras. It is ordered, retried and acknowledged like [`Send`], and the request's ID for the
/// change is the message's ID.
///
/// - Response: `Sent`.
// Messages are deduplicated by their identity, not as changes.
#[request(125, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct SendMessage {
    /// The recipient.
    pub to: Target,
    /// The text.
    pub text: String,
    /// The durability level required before the acknowledgement.
    pub level: Level,
    /// What it replies to.
    pub reply: Option<Reply>,
    /// Its file, as in [`SendFile`](crate::features::timeline::files::SendFile).
    pub file: Option<Box<Attachment>>,
    /// See [`Extras::is_thread_only`].
    pub is_thread_only: bool,
    /// See [`Extras::is_urgent`].
    pub is_urgent: bool,
    /// Its mark. Servers before minor version 7 refuse a request that has one.
    #[doc(hidden)]
    #[serde(
        deserialize_with = "crate::types::trailing",
        skip_serializing_if = "Extensions::is_empty"
    )]
    pub extensions: Extensions,
}

impl SendMessage {
    /// The request that sends this message.
    pub fn request(send: Send, extras: Extras) -> Request {
        let Send { request, to, mid, text, level } = send;
        let extensions = Extensions::marking(extras.mark_for(&text));
        let Extras { reply, file, is_thread_only, is_urgent, .. } = extras;
        let message = Self { to, text, level, reply, file, is_thread_only, is_urgent, extensions };
        let payload = crate::types::to_bytes(&message);
        Request::Feature(RawRequest { request, mid, number: Self::NUMBER, what: payload })
    }
}

/// Asks which sites don't have a message yet. Answered by [`MissingSites`], and then `Done`.
///
/// - Response: `MissingSites` (72), then `Done`.
#[request(126, Reads, response = MissingSites)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GetMissingSites {
    /// The message's conversation.
    pub room: RoomId,
    /// Its position.
    pub key: Key,
}

/// The sites at which no server is known to have a message.
#[update(72)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct MissingSites {
    /// The message's position.
    pub key: Key,
    /// Their names, or "the main site".
    pub sites: Vec<String>,
}
