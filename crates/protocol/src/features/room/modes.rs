//! A room's modes: its settings and lists, changed one at a time.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::features::room::policy::RoomRules;
use crate::types::id::{AccountId, RoomId};

/// The maximum length of a room's key, in bytes.
pub const KEY_BYTES_MAX: usize = 64;
/// The maximum length of a mask, in bytes.
pub const MASK_BYTES_MAX: usize = 200;
/// The maximum number of masks in each of a room's lists.
pub const MASKS_MAX: usize = 100;
/// What users outside a room see instead of its key.
pub const HIDDEN_KEY: &str = "*";

/// One setting of a room, with its value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RoomMode {
    /// Whether only invited users can join.
    Private(bool),
    /// Whether the room is left out of the directory.
    Hidden(bool),
    /// Whether only moderators and voiced members can post.
    Moderated(bool),
    /// Whether only members can post.
    MembersOnly(bool),
    /// Whether only moderators can set the topic.
    TopicLocked(bool),
    /// The key that users need to join.
    Key(Option<String>),
    /// The maximum number of members.
    Limit(Option<u32>),
    /// Whether the member with this name is a moderator.
    Moderator(String, bool),
    /// Whether the member with this name can post in a moderated room.
    Voice(String, bool),
    /// Whether this mask is in a list.
    Mask(MaskList, String, bool),
}

/// Changes one mode. Answered by done, after the resulting [`ModeChanged`], if anything changed.
///
/// - Response: `Done`, also if nothing changed.
#[request(82, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetRoomMode {
    /// The room's name.
    pub room: String,
    /// The new value.
    pub mode: RoomMode,
}

/// Sent to the gateway sessions that have a room open, whichever request changed the mode.
///
/// A mode of one of the user's rooms has changed, whichever request or server changed it.
#[update(50)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ModeChanged {
    /// The room.
    pub room: RoomId,
    /// Who changed it, and their name.
    pub by: (AccountId, String),
    /// The new value.
    pub mode: RoomMode,
}

/// Asks for the modes of the room with this name. Answered by [`RoomModes`], then done.
///
/// - Response: `RoomModes` (51), then `Done`. A user who can't read the room gets no topic, masks or voiced
///   members, and `*` for the key.
#[request(83, Reads, response = RoomModes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetRoomModes(pub String);

/// An entry of a [`MaskList`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MaskEntry {
    /// Its list.
    pub list: MaskList,
    /// The pattern.
    pub mask: String,
    /// The name of the moderator who added it.
    pub by: String,
    /// When, in Unix milliseconds.
    pub at_ms: u64,
}

/// A room's modes, as far as the requester can know them.
#[update(51)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoomModes {
    /// The room.
    pub room: RoomId,
    /// Its name.
    pub name: String,
    /// When it was created, in Unix milliseconds.
    pub created_ms: u64,
    /// Its topic, unless that is empty.
    pub topic: Option<TopicDetails>,
    /// The settings that are on, without those about single users or masks.
    pub modes: Vec<RoomMode>,
    /// The entries of all lists.
    pub masks: Vec<MaskEntry>,
    /// Whether a moderator has explicitly allowed users to post without joining.
    pub welcomes_outsiders: bool,
    /// The names of the voiced members.
    pub voiced: Vec<String>,
    /// The settings as they are shown to clients that know no modes.
    pub rules: RoomRules,
}

impl RoomMode {
    /// Whether it turns its setting on.
    pub const fn is_on(&self) -> bool {
        match self {
            Self::Key(key) => key.is_some(),
            Self::Limit(limit) => limit.is_some(),
            Self::Private(on)
            | Self::Hidden(on)
            | Self::Moderated(on)
            | Self::MembersOnly(on)
            | Self::TopicLocked(on)
            | Self::Moderator(_, on)
            | Self::Voice(_, on)
            | Self::Mask(_, _, on) => *on,
        }
    }
}

/// A topic, and who set it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopicDetails {
    /// The text.
    pub text: String,
    /// The name of the user who set it, if known.
    pub by: Option<String>,
    /// When, in Unix milliseconds.
    pub at_ms: u64,
}

/// A list of `nick!user@host` patterns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum MaskList {
    /// Users who can't join or post.
    Bans,
    /// Users to whom the ban masks don't apply.
    BanExceptions,
    /// Users who can join although the room is private.
    Invited,
}
