//! The `msgid` tag. It includes the author, because another user can copy a message's ID.

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use chatty_protocol::id::{AccountId, Mid};
use chatty_protocol::types::message::MessageRef;

pub(super) fn format(message: MessageRef) -> String {
    BASE64_URL_SAFE_NO_PAD.encode([message.mid.to_bytes(), message.author.to_bytes()].concat())
}

pub(super) fn parse(text: &str) -> Option<MessageRef> {
    let bytes = BASE64_URL_SAFE_NO_PAD.decode(text).ok()?;
    let (mid, author) = bytes.split_first_chunk()?;
    Some(MessageRef::new(AccountId::from_bytes(author.try_into().ok()?), Mid::from_bytes(*mid)))
}
