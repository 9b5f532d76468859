//! Fixed texts that servers send without a translation code.
//!
//! A server usually announces a text's code in a [`TextCode`](super::text_code::TextCode), so that
//! the client can translate the text. Clients recognise the texts here by their English instead,
//! with [`find`], so these must not be reworded.
//!
//! Each `CLOSED_…` text is a reason why a server has closed a room for a user who can no longer
//! read it.

use crate::text;
use crate::types::translatable::Text;

/// A ban mask excludes the user. Servers also use this text if they have no more specific reason.
pub const CLOSED_BY_MASK: &str = "you are no longer allowed to read the room";
/// The room was given a key, which is IRC's term for a room's password.
pub const CLOSED_NEEDS_KEY: &str = "the room now needs a key";
pub const CLOSED_NOW_PRIVATE: &str = "the room is now private";
pub const CLOSED_IDENTITY_LOST: &str =
    "the imported identity that made you a member is no longer yours";
pub const CLOSED_NOT_OWNER: &str = "the room is private, and you no longer own the cluster";
pub const CLOSED_NOT_MODERATOR: &str = "you left the room and are no longer its moderator";
/// Two users created the room concurrently, and the earlier one made it private.
pub const CLOSED_CREATED_TWICE: &str = "the room is private, and someone else created it first";
/// The user joined one of two concurrent creations of the room, and the other was made private.
pub const CLOSED_NAME_CONTESTED: &str = "someone else created a private room with the same name during a network outage, and you are not a member of it";
/// An external member shares no room with someone in a conversation.
const CLOSED_NEEDS_SHARED_ROOM: &str =
    "external members can only exchange messages with the people in their rooms";
/// The warning that comes with a webhook whose URLs each reach only one server.
pub const WEBHOOK_NO_FAILOVER: &str = "The servers don't share a public name, so a URL works only while its server is up. Ask the operator for one name that leads to all servers.";

/// The translatable form of [`CLOSED_NAME_CONTESTED`], which is also the reason of a refusal.
pub fn name_contested() -> Text {
    text!("closed-name-contested", CLOSED_NAME_CONTESTED)
}

/// Explains why two users can't exchange messages outside rooms. This is the reason both for a
/// refusal and for closing a group conversation.
pub fn needs_shared_room() -> Text {
    text!("external-needs-shared-room", CLOSED_NEEDS_SHARED_ROOM)
}

/// The translatable form of the fixed text with this English, or `None` for any other text.
pub fn find(english: &str) -> Option<Text> {
    let fixed_texts = [
        text!("closed-by-mask", CLOSED_BY_MASK),
        text!("closed-needs-key", CLOSED_NEEDS_KEY),
        text!("closed-now-private", CLOSED_NOW_PRIVATE),
        text!("closed-identity-lost", CLOSED_IDENTITY_LOST),
        text!("closed-not-owner", CLOSED_NOT_OWNER),
        text!("closed-not-moderator", CLOSED_NOT_MODERATOR),
        text!("closed-created-twice", CLOSED_CREATED_TWICE),
        name_contested(),
        needs_shared_room(),
        text!("webhook-no-failover", WEBHOOK_NO_FAILOVER),
    ];
    fixed_texts.into_iter().find(|text| *text == english)
}
