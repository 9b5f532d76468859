//! Describes rooms and direct conversations for an export, one at a time.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::{AccountId, ClusterId, RoomId};

/// Requests the first conversation after this one that the user can both find and read. Answered by
/// at least one [`ExportStep`], then `Done`.
#[request(73, Reads, response = ExportStep)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct NextExportStep {
    /// The previous conversation.
    pub after: Option<RoomId>,
}

/// The next conversation. A long list of members continues in further updates.
#[update(45)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct ExportStep {
    /// The cluster.
    pub cluster: ClusterId,
    /// `None` after the last one.
    pub room: Option<RoomOutline>,
    /// Its members with their names, including imported identities that nobody holds.
    pub members: Vec<(AccountId, String)>,
}

/// A room or a direct conversation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct RoomOutline {
    /// Its ID.
    pub id: RoomId,
    /// `None` for a direct conversation.
    pub name: Option<String>,
    /// Whether everyone can find and read it.
    pub is_public: bool,
    /// Its topic.
    pub topic: String,
    /// Its founder, if they are a member.
    pub founder: Option<AccountId>,
}
