//! The fixed texts that servers put in the reason for closing a room, or in a warning. Clients recognise them by their
//! English, so they need no [`TextCode`](super::text_code::TextCode), and must not be reworded.

use crate::text;
use crate::types::translatable::Text;

pub const CLOSED_BY_MASK: &str = "you are no longer allowed to read the room";
pub const CLOSED_NEEDS_KEY: &str = "the room now needs a key";
pub const CLOSED_NOW_PRIVATE: &str = "the room is now private";
pub const CLOSED_IDENTITY_LOST: &str =
    "the imported identity that made you a member is no longer yours";
pub const CLOSED_NOT_OWNER: &str = "the room is private, and you no longer own the cluster";
pub const CLOSED_NOT_MODERATOR: &str = "you left the room and are no longer its moderator";
pub const CLOSED_CREATED_TWICE: &str = "the room is private, and someone else created it first";
pub const WEBHOOK_NO_FAILOVER: &str = "The servers don't share a public name, so a URL works only while its server is up. Ask the operator for one name that leads to all servers.";

pub fn find(english: &str) -> Option<Text> {
    let all = [
        text!("closed-by-mask", CLOSED_BY_MASK),
        text!("closed-needs-key", CLOSED_NEEDS_KEY),
        text!("closed-now-private", CLOSED_NOW_PRIVATE),
        text!("closed-identity-lost", CLOSED_IDENTITY_LOST),
        text!("closed-not-owner", CLOSED_NOT_OWNER),
        text!("closed-not-moderator", CLOSED_NOT_MODERATOR),
        text!("closed-created-twice", CLOSED_CREATED_TWICE),
        text!("webhook-no-failover", WEBHOOK_NO_FAILOVER),
    ];
    all.into_iter().find(|text| *text == english)
}
