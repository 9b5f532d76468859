//! The commands that a front end sends from its dialogs and menus. They do the same as slash
//! commands in the composer, but need no parsing.
//!
//! For example, `Request::SetTopic(text)` does what `/topic` does, whatever characters `text`
//! contains. `commands/typed.rs` converts each [`Request`] into the command that the parser would
//! produce. In the variants, "the room" is the active conversation.

use chatty_protocol::types::secret::Secret;
use serde::Deserialize;

/// A command whose arguments are values, so that no text is taken for a flag or for another argument. It concerns the
/// active conversation, where its result appears. It never asks for confirmation, so the front end should.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Request {
    /// Changes the user's nickname.
    SetNick(String),
    /// Marks the user as away with this reason, which may be empty, or as back if `None`.
    SetAway(Option<String>),
    /// Blocks the user with this nickname.
    Ignore(String),
    /// Creates a private room with the users of these nicknames, and opens it.
    CreateGroup(Vec<String>),
    /// Opens the group conversation with the users of these nicknames, and starts it if necessary.
    OpenGroup(Vec<String>),
    /// Grants or revokes the moderator role of the member with this nickname.
    SetModerator(String, bool),
    /// Makes the member with this nickname read-only, or lets them post again.
    SetReadOnly(String, bool),
    /// Removes a member from the room.
    Kick {
        /// Their nickname.
        nick: String,
        /// The reason, which may be empty.
        reason: String,
    },
    /// Bans a user from the room.
    Ban {
        /// Their nickname.
        nick: String,
        /// For how long. Zero means permanently.
        duration_ms: u64,
        /// The reason, which may be empty.
        reason: String,
    },
    /// Sets the room's topic. An empty one removes it.
    SetTopic(String),
    /// Lists the room's pinned messages.
    ListPins,
    /// Sets whether every message in the room notifies the user, or only mentions.
    SetNotifyAll(bool),
    /// Sets whether only invited users can join and read the room.
    SetPrivate(bool),
    /// Sets whether the room is left out of the directory.
    SetHidden(bool),
    /// Sets whether only moderators can post, or everyone.
    SetModerated(bool),
    /// Renames the room.
    RenameRoom(String),
    /// Deletes the room with this name, and all its messages.
    DeleteRoom(String),
    /// Claims ownership of the cluster, with an owner's link or its secret.
    ClaimOwnership(#[cfg_attr(feature = "ts", ts(type = "string"))] Secret),
    /// Accepts an invitation, given its link or its secret.
    AcceptInvitation(#[cfg_attr(feature = "ts", ts(type = "string"))] Secret),
}
