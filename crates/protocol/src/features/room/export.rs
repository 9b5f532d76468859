//! The request with which a client lists its user's conversations for an export. A *conversation*
//! is a room or a direct conversation, and both have a [`RoomId`].
//!
//! The client walks through them in the order of their IDs. Each [`NextExportStep`] names the
//! previous conversation, and the [`ExportStep`] in response describes the next one. A step without
//! a conversation ends the walk. The messages are read with other requests.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::{AccountId, ClusterId, RoomId};

/// Requests the next conversation that the user can both find and read, for an export.
///
/// - Response: At least one `ExportStep` (45), then `Done`.
#[request(73, Reads, response = ExportStep)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct NextExportStep {
    /// The conversation of the previous step, or `None` for the first step.
    pub after: Option<RoomId>,
}

/// The response to [`NextExportStep`]: one conversation and its members. A long list of members
/// continues in further updates.
#[update(45)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct ExportStep {
    /// The ID of the cluster that is being exported.
    pub cluster: ClusterId,
    /// The next conversation, or `None` if there are no more.
    pub room: Option<RoomOutline>,
    /// The account and name of each member. This includes imported identities that no account has
    /// taken over.
    pub members: Vec<(AccountId, String)>,
}

/// The basic description of a room or a direct conversation in an export.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct RoomOutline {
    /// The conversation's ID.
    pub id: RoomId,
    /// The room's name, or `None` for a direct conversation.
    pub name: Option<String>,
    /// Whether everyone can find and read the conversation.
    pub is_public: bool,
    /// The topic, which may be empty.
    pub topic: String,
    /// The room's founder, if they are still a member.
    pub founder: Option<AccountId>,
}
