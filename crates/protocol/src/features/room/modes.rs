//! A room's *modes*, which are its settings and lists in the form that IRC presents them. A client
//! reads them all with [`GetRoomModes`], and changes one at a time with [`SetRoomMode`].
//!
//! The terms are IRC's:
//!
//! - A *key* is a password for joining the room.
//! - In a *moderated* room, only moderators and *voiced* members can post.
//! - A *mask* is a pattern of the form `nick!user@host`, such as `spam*!*@*`. A room has three
//!   lists of masks: see [`MaskList`].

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
/// What a user who can't read a room sees instead of its key.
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
    /// The key that users need to join, or `None` if they need none.
    Key(Option<String>),
    /// The maximum number of members, or `None` if there is no limit.
    Limit(Option<u32>),
    /// A member's nickname, and whether they are a moderator.
    Moderator(String, bool),
    /// A member's nickname, and whether they can post while the room is moderated.
    Voice(String, bool),
    /// A list, a mask, and whether the mask is in that list.
    Mask(MaskList, String, bool),
}

/// Changes one of a room's modes. The resulting [`ModeChanged`] is sent before the response.
///
/// - Response: `Done`, also if nothing changed.
#[request(82, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetRoomMode {
    /// The room's name.
    pub room: String,
    /// The mode to change, with its new value.
    pub mode: RoomMode,
}

/// Reports that one of a room's modes has changed, whichever request or server changed it. It is
/// sent to the gateway sessions that have the room open.
#[update(50)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ModeChanged {
    /// The room.
    pub room: RoomId,
    /// The account and nickname of the user who changed the mode.
    pub by: (AccountId, String),
    /// The mode that has changed, with its new value.
    pub mode: RoomMode,
}

/// Asks for the modes of the room with this name.
///
/// - Response: `RoomModes` (51), then `Done`. A user who can't read the room gets no topic, masks
///   or voiced members, and `*` for the key.
#[request(83, Reads, response = RoomModes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetRoomModes(pub String);

/// An entry of a [`MaskList`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MaskEntry {
    /// The list that contains the mask.
    pub list: MaskList,
    /// The mask, of the form `nick!user@host`.
    pub mask: String,
    /// The name of the moderator who added the mask.
    pub by: String,
    /// When the mask was added, in Unix milliseconds.
    pub at_ms: u64,
}

/// The response to [`GetRoomModes`]: those of a room's modes that the requester may see.
#[update(51)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoomModes {
    /// The room.
    pub room: RoomId,
    /// The room's name.
    pub name: String,
    /// When the room was created, in Unix milliseconds.
    pub created_ms: u64,
    /// The topic, or `None` if it is empty or hidden from the requester.
    pub topic: Option<TopicDetails>,
    /// The modes that are on, except for `Moderator`, `Voice` and `Mask`.
    pub modes: Vec<RoomMode>,
    /// The entries of all three lists of masks.
    pub masks: Vec<MaskEntry>,
    /// Whether a moderator has explicitly allowed users to post without joining. It is `false` if
    /// that is only the default.
    pub welcomes_outsiders: bool,
    /// The names of the voiced members.
    pub voiced: Vec<String>,
    /// The room's settings in the form for clients that don't use modes.
    pub rules: RoomRules,
}

impl RoomMode {
    /// Whether the mode is on: its flag is `true`, or it has a key or a limit.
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
    /// When the topic was set, in Unix milliseconds.
    pub at_ms: u64,
}

/// One of a room's lists of masks. Each variant describes the users whom its masks match.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum MaskList {
    /// Users who can't join or post.
    Bans,
    /// Users to whom the ban masks don't apply.
    BanExceptions,
    /// Users who can join although the room is private.
    Invited,
}
