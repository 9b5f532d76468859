//! What an export says about users, and about a room besides its [outline](super::export::RoomOutline).

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::profiles::UserProfile;
use crate::types::id::{AccountId, RoomId};
use crate::types::message::MessageRef;

/// Requests the [`ExportDetails`] of a room that the user can read. `Done` follows them.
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

/// The state of a room.
#[update(116)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct ExportDetails {
    /// The room.
    pub room: RoomId,
    /// Whether it is an unnamed group or an imported direct conversation.
    pub is_direct: bool,
    /// Whether it is archived.
    pub is_archived: bool,
    /// Whether newcomers join it.
    pub is_default: bool,
    /// Its pinned messages.
    pub pins: Vec<MessageRef>,
    /// The members who have it as a favourite. A user learns that only of themselves.
    pub favourite_of: Vec<AccountId>,
    /// Whether only some users can post in it, and whether any are banned or read-only. Absent before 0.4.0.
    #[serde(deserialize_with = "crate::types::trailing")]
    pub restrictions: (bool, bool),
    /// Its section, which may be empty. Absent before 0.5.0.
    #[serde(deserialize_with = "crate::types::trailing")]
    pub section: String,
}

impl ExportDetails {
    /// A warning about the restrictions, which an export doesn't hold.
    pub fn warning(&self, name: &str) -> Option<String> {
        let what = match self.restrictions {
            (false, false) => return None,
            (true, false) => "who can post",
            (false, true) => "who is banned or read-only",
            (true, true) => "who can post and who is banned or read-only",
        };
        Some(format!("the export leaves out {what} in {name}; set that again after importing it"))
    }
}

/// An account or an imported identity. Only the operator's export has more than the profile.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct ExportedUser {
    /// Their profile.
    pub profile: UserProfile,
    /// The email address that was imported for them, if any.
    pub email: String,
    /// Whether it was imported as a program.
    pub is_bot: bool,
    /// Whether they are suspended, or were imported as deactivated.
    pub is_deactivated: bool,
    /// Whether they are an external member, or would become one. Absent before 0.5.0.
    #[serde(deserialize_with = "crate::types::trailing")]
    pub is_external: bool,
}

impl From<UserProfile> for ExportedUser {
    fn from(profile: UserProfile) -> Self {
        Self { is_external: profile.is_external, profile, ..Self::default() }
    }
}
