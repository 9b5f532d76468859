//! Listing active invitations.

use std::fmt;
use std::str::FromStr;

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::text;
use crate::types::translatable::Text;

/// The most invitations in one list. The newest are listed.
pub const LISTED_MAX: usize = 5000;
/// Hexadecimal digits in an [`InvitationId`].
const ID_DIGITS: usize = 12;

/// Identifies an invitation without revealing its link: the first 48 bits of the keyed hash under which it is stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct InvitationId(u128);

impl InvitationId {
    #[doc(hidden)]
    pub const fn of(hash: u128) -> Self {
        Self(hash >> (128 - 4 * ID_DIGITS))
    }
}

impl fmt::Display for InvitationId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:0ID_DIGITS$x}", self.0)
    }
}

impl FromStr for InvitationId {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let is_id = text.len() == ID_DIGITS && text.bytes().all(|byte| byte.is_ascii_hexdigit());
        let id = u128::from_str_radix(text, 16).ok().filter(|_| is_id);
        id.map(Self).ok_or_else(|| format!("An invitation ID has {ID_DIGITS} hexadecimal digits."))
    }
}

impl From<InvitationId> for String {
    fn from(id: InvitationId) -> Self {
        id.to_string()
    }
}

impl TryFrom<String> for InvitationId {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

/// Asks for the active invitations that the user can revoke. Answered by [`InvitationList`] pieces, then `Done`.
#[request(30, Reads, response = InvitationList)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListInvitations {}

/// One piece of the list, newest first.
#[update(14)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct InvitationList {
    /// The invitations in this piece.
    pub invitations: Vec<InvitationInfo>,
    /// Whether a list starts with this piece.
    pub is_first: bool,
}

/// An active invitation. Servers do not store the link, so it is not here.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct InvitationInfo {
    /// What to revoke it by.
    pub id: InvitationId,
    /// The nickname of the user who created it.
    pub creator: String,
    /// Whether it leads to a room, and not only to the chat.
    pub has_room: bool,
    /// The name of that room, unless it is private and the user is outside it.
    pub room: Option<String>,
    /// When it expires, in Unix milliseconds.
    pub expires_ms: u64,
    /// How many people it is for.
    pub people: u32,
    /// How many have used it.
    pub used: u32,
    /// Whether it admits people without an account where guests are not allowed.
    pub admits_newcomers: bool,
}

/// For example `by ann to lobby, 1 of 5 used`. The ID and the expiry are left to the front end.
impl fmt::Display for InvitationInfo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_text())
    }
}

impl InvitationInfo {
    /// Describes it on one line.
    pub fn to_text(&self) -> Text {
        let Self { creator, used, people, .. } = self;
        let origin = match &self.room {
            _ if !self.has_room => text!("invitation-by", "by {creator}", creator),
            Some(room) => text!("invitation-to-room", "by {creator} to {room}", creator, room),
            None => text!("invitation-to-private-room", "by {creator} to a private room", creator),
        };

        if self.admits_newcomers {
            text!("invitation-summary", "{origin}, {used} of {people} used", origin, used, people)
        } else {
            text!(
                "invitation-summary-accounts",
                "{origin}, {used} of {people} used, needs an account",
                origin,
                used,
                people
            )
        }
    }
}
