//! Client requests, and the types in them that applications also use: [`Target`], [`Level`],
//! [`Mode`] and [`CloseMode`].

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::types::id::{AccountId, Mid, RequestId};
use crate::types::time::Hlc;
use crate::types::vector::Vector;
use crate::wire::{Raw, wire};

use super::id_and_name;

/// The maximum number of entries in one page of history.
pub const PAGE_LINES_MAX: u32 = 500;
/// The maximum number of rooms that one session may have open.
pub const ROOMS_OPEN_MAX: usize = 256;
/// The maximum number of entries that one request may mark as shown.
pub const MARKS_MAX: usize = 512;

/// Where a message goes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Target {
    /// The room with this name or id. See [`by_id`](super::by_id).
    Room(String),
    /// To the holder of that nick.
    Nick(String),
    /// To that account (a retry of a message whose target is known already).
    Account(AccountId),
}

impl Target {
    /// The room's name, or `None` if the target is a user.
    pub fn room_name(&self) -> Option<&str> {
        match self {
            Self::Room(room_ref) => Some(id_and_name(room_ref).1),
            Self::Nick(_) | Self::Account(_) => None,
        }
    }
}

/// The durability level that a message must reach before it is acknowledged.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize,
)]
pub enum Level {
    /// Fsynced on the server that accepted it.
    Stored,
    /// Fsynced on a majority of the voters' disks.
    #[default]
    Replicated,
}

wire! {
    /// A client request. Most are a number and bytes that a feature in `chat/features` decodes.
    /// Only messages and requests about the session or the server have types here, since they
    /// belong to no feature. All newer feature requests are a [`Request::Feature`].
    pub enum Request {
        /// The first frame of a connection.
        1 => Attach(Attach),
        /// Opens a room.
        2 => Open(Raw),
        /// Leaves a room, or closes it in this session only.
        3 => Close(Raw),
        /// Sends a message.
        4 => Send(Send),
        /// Changes the user's name.
        5 => Nick(Raw),
        /// Gets or sets a room's topic.
        6 => Topic(Raw),
        /// Kicks a user from a room.
        7 => Kick(Raw),
        /// Grants or removes the moderator role.
        8 => Role(Raw),
        /// Reads a page of history.
        9 => History(Raw),
        /// Lists the rooms.
        10 => Rooms(Raw),
        /// Lists a room's members.
        11 => Who(Raw),
        /// Returns the server's view of the cluster.
        12 => Status(Plain),
        /// A liveness check, answered by a pong in program order.
        13 => Ping(Plain),
        /// Marks entries as shown.
        14 => Mark(Raw),
        /// Ends the session immediately, without the grace period of a lost connection.
        15 => Detach(Plain),
        /// Verifies everything on the server's disk.
        16 => Verify(Plain),
        /// Sets a room's retention policy.
        17 => Keep(Raw),
        /// Marks the session as unattended, so that direct messages delivered to it stay unread.
        /// Sent before the attach and not answered.
        18 => Unattended(Plain),
        /// A feature request, by number: everything added after the first release.
        19 => Feature(Asked),
    }
}

/// The first request of a connection, apart from [`Request::Unattended`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Attach {
    /// The client's [`CLIENT_MINOR`](super::CLIENT_MINOR).
    pub minor: u16,
    /// The newest token of the account ([`crate::types::token::Token`]); without one a new guest account
    /// is made.
    #[serde(with = "serde_bytes")]
    pub token: Vec<u8>,
    /// The name to use. `None` keeps the account's name.
    pub nick: Option<String>,
    /// What this client has seen: everything in its rooms that this covers. Empty: nothing.
    pub cursor: Vector,
    /// The rooms that the client had open and since when, to resume them.
    pub rooms: Vec<Opened>,
    /// Whether direct messages are shown by this client (they are then sent to it).
    pub direct: Direct,
}

/// Whether a session receives its account's direct messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub enum Direct {
    /// It does not, as for a program that only sends or queries.
    #[default]
    Ignore,
    /// It receives new ones, and unread ones at its first attach.
    Take,
}

/// A room a client has open.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Opened {
    /// Its name.
    pub room: String,
    /// When it was opened, as reported by [`OpenedRoom::since`](super::OpenedRoom::since). A user
    /// who was kicked since stays out regardless of this value.
    pub since: Hlc,
}

/// How a session takes part in a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Mode {
    /// Join: the account stays a member until it leaves or is kicked.
    Join,
    /// Watch for the duration of the session. A kicked user must join again first.
    Watch,
}

/// What becomes of the membership when a room is closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum CloseMode {
    /// The account leaves, and its other sessions are notified. Succeeds if it has already left.
    Leave,
    /// Only this session closes the room.
    Keep,
}

/// Sends a message. If a client repeats it on one connection before the response, only the last
/// request is answered.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Send {
    /// Answered by [`Sent`](super::Sent).
    pub request: RequestId,
    /// The recipient.
    pub to: Target,
    /// The message's id, which is the same on every retry.
    pub mid: Mid,
    /// The text.
    pub text: String,
    /// The durability level required before the acknowledgement.
    pub level: Level,
}

/// An encoded feature request. The code in `chat/features` interprets its number and bytes.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Asked {
    /// The id that the response carries.
    pub request: RequestId,
    /// The idempotency id of a change, which is the same on every retry.
    pub mid: Mid,
    /// The type of the request.
    pub number: u16,
    /// The payload, encoded by the feature.
    #[serde(with = "serde_bytes")]
    pub what: Vec<u8>,
}

/// Omits the payload, which may contain a password.
impl fmt::Debug for Asked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { request, mid, number, what: payload } = self;
        write!(f, "Asked({}, {mid}, number {number}, {} bytes)", request.0, payload.len())
    }
}

/// A request without arguments.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Plain {
    /// The id that the response carries.
    pub request: RequestId,
}
