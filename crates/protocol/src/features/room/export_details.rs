//! What an export says about users, and about a room besides its
//! [outline](super::export::RoomOutline).
//!
//! A client requests a room's [`ExportDetails`] with [`GetExportDetails`]. [`ExportedUser`] is not
//! sent in response to a request here. The server fills it in for the operator's export of the
//! whole cluster, and a user's own export makes it from a profile.
//!
//! A field with `deserialize_with = "crate::types::trailing"` gets its default value if an older
//! server leaves it out.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::profiles::UserProfile;
use crate::types::id::{AccountId, RoomId};
use crate::types::message::MessageRef;

/// Requests the details of a room that the user can read, for an export.
///
/// - Response: `ExportDetails` (116), then `Done`.
#[request(
    173,
    Reads,
    response = ExportDetails,
    matches = |request, details| details.room == request.room
)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GetExportDetails {
    /// The room.
    pub room: RoomId,
}

/// The response to [`GetExportDetails`]: a room's pins, section and other state for an export.
#[update(116)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct ExportDetails {
    /// The room.
    pub room: RoomId,
    /// Whether the room stands for a direct conversation: it is a group without a name of its own,
    /// or was imported as a direct conversation.
    pub is_direct: bool,
    /// Whether the room is archived.
    pub is_archived: bool,
    /// Whether it is a default room, which new accounts join automatically.
    pub is_default: bool,
    /// The room's pinned messages.
    pub pins: Vec<MessageRef>,
    /// The members who have the room as a favourite. The response to a user names at most that
    /// user.
    pub favourite_of: Vec<AccountId>,
    /// Two flags. The first says that only some users can post in the room, and the second that
    /// someone is banned or read-only there. Servers before 0.4.0 don't send them.
    #[serde(deserialize_with = "crate::types::trailing")]
    pub restrictions: (bool, bool),
    /// The label by which clients group the room, which may be empty. Servers before 0.5.0 don't
    /// send it.
    #[serde(deserialize_with = "crate::types::trailing")]
    pub section: String,
}

impl ExportDetails {
    /// A warning that the export leaves out the room's restrictions, or `None` if the room has
    /// none. `name` is what the warning calls the room.
    pub fn warning(&self, name: &str) -> Option<String> {
        let (restricts_posting, has_restricted_users) = self.restrictions;
        let omitted = match (restricts_posting, has_restricted_users) {
            (false, false) => return None,
            (true, false) => "who can post",
            (false, true) => "who is banned or read-only",
            (true, true) => "who can post and who is banned or read-only",
        };
        Some(format!(
            "the export leaves out {omitted} in {name}; set that again after importing it"
        ))
    }
}

/// An account or an imported identity in an export. Only the operator's export has more than what
/// the profile says.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct ExportedUser {
    /// The user's profile.
    pub profile: UserProfile,
    /// The email address that was imported for the user. It is empty if there is none.
    pub email: String,
    /// Whether the user was imported as a bot.
    pub is_bot: bool,
    /// Whether the user is suspended or deleted, or was imported as deactivated.
    pub is_deactivated: bool,
    /// Whether the user is an external member, who is limited to certain rooms, or would become
    /// one. Servers before 0.5.0 don't send this.
    #[serde(deserialize_with = "crate::types::trailing")]
    pub is_external: bool,
}

impl From<UserProfile> for ExportedUser {
    fn from(profile: UserProfile) -> Self {
        Self { is_external: profile.is_external, profile, ..Self::default() }
    }
}
