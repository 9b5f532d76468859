//! Converts between a reference to a message and IRC's `msgid` tag, by which clients name the
//! message that they reply to, react to or delete.
//!
//! The tag's value is the message's `Mid` followed by its author's ID, in URL-safe Base64. The
//! `Mid` alone would be ambiguous, because another user can give their own message the same one.

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use chatty_protocol::id::{AccountId, Mid};
use chatty_protocol::types::message::MessageRef;

/// The `msgid` of a message.
pub(super) fn format(message: MessageRef) -> String {
    BASE64_URL_SAFE_NO_PAD.encode([message.mid.to_bytes(), message.author.to_bytes()].concat())
}

/// The message that a `msgid` refers to, or `None` if the text is malformed.
pub(super) fn parse(text: &str) -> Option<MessageRef> {
    let bytes = BASE64_URL_SAFE_NO_PAD.decode(text).ok()?;
    let (mid, author) = bytes.split_first_chunk()?;
    let author = AccountId::from_bytes(author.try_into().ok()?);
    Some(MessageRef::new(author, Mid::from_bytes(*mid)))
}
