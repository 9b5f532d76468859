//! Lists the invitations that still work.
//!
//! Servers store only a keyed hash of an invitation's secret, so a list can't show the links.
//! Instead, each entry has a short [`InvitationId`], which a user can type to revoke the
//! invitation.

use std::fmt;
use std::str::FromStr;

use chatty_derive::{Fields, request, update};
use serde::{Deserialize, Serialize};

use crate::text;
use crate::types::translatable::Text;

/// The maximum number of invitations in one list. If there are more, the newest are listed.
pub const LISTED_MAX: usize = 5000;
/// The number of hexadecimal digits in an [`InvitationId`].
const ID_DIGITS: usize = 12;

/// Identifies an invitation without revealing its link. The ID is the first 48 bits of the keyed
/// hash under which the invitation is stored, and is written as 12 hexadecimal digits.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(into = "String", try_from = "String")]
pub struct InvitationId(u128);

impl InvitationId {
    /// The ID of the invitation that is stored under `hash`.
    #[doc(hidden)]
    pub const fn of(hash: u128) -> Self {
        // Each hexadecimal digit has 4 bits.
        let id_bits = 4 * ID_DIGITS;
        Self(hash >> (128 - id_bits))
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
        // `from_str_radix` alone would also accept other lengths, and a leading `+`.
        let is_well_formed =
            text.len() == ID_DIGITS && text.bytes().all(|byte| byte.is_ascii_hexdigit());
        match u128::from_str_radix(text, 16) {
            Ok(id) if is_well_formed => Ok(Self(id)),
            _ => Err(format!("An invitation ID has {ID_DIGITS} hexadecimal digits.")),
        }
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

/// Lists the active invitations that the user can revoke. Answered by [`InvitationList`] chunks,
/// then `Done`.
#[request(30, Reads, response = InvitationList)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListInvitations {}

/// One chunk of the response to [`ListInvitations`], newest first.
#[update(14)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct InvitationList {
    /// The invitations in this chunk.
    pub invitations: Vec<InvitationInfo>,
    /// Whether this chunk starts a new list. Otherwise it continues the previous chunk.
    pub is_first: bool,
    /// The invitations in this chunk whose newcomers become external members. Servers up to 0.5.0
    /// don't send them.
    #[serde(
        default,
        deserialize_with = "crate::types::trailing",
        skip_serializing_if = "Vec::is_empty"
    )]
    pub external: Vec<InvitationId>,
}

impl InvitationList {
    /// Creates a chunk in which no invitation is for external members.
    pub const fn new(invitations: Vec<InvitationInfo>, is_first: bool) -> Self {
        Self { invitations, is_first, external: Vec::new() }
    }
}

/// An active invitation's entry in the list.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct InvitationInfo {
    /// The ID by which the invitation can be revoked.
    pub id: InvitationId,
    /// The nickname of the user who created the invitation.
    pub creator: String,
    /// Whether the invitation leads to a room, and not only to the chat.
    pub has_room: bool,
    /// The room's name. `None` if there is no room, or if it is private and the requester is not in
    /// it.
    pub room: Option<String>,
    /// When the invitation expires, in Unix milliseconds.
    pub expires_ms: u64,
    /// How many people can use the invitation in total.
    pub people: u32,
    /// How many people have used the invitation.
    pub used: u32,
    /// Whether the invitation admits people without an account, even if the chat doesn't allow
    /// guests.
    pub admits_newcomers: bool,
}

/// Writes the English of [`InvitationInfo::to_text`].
impl fmt::Display for InvitationInfo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_text())
    }
}

impl InvitationInfo {
    /// Describes the invitation on one line, as in `by ann to lobby, 1 of 5 used`. The front end
    /// adds the ID and the expiry.
    pub fn to_text(&self) -> Text {
        let Self { creator, used, people, .. } = self;

        // `origin` is the texts' name for who created the invitation, and for which room.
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
