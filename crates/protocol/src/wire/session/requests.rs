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
/// The largest request after the attach, in bytes. A server closes the connection when it gets a larger one.
pub const REQUEST_BYTES_MAX: usize = 64 << 10;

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
    /// A client request. Most are a number and bytes that a feature in `features` decodes.
    /// Only messages and requests about the session or the server have types here, since they
    /// belong to no feature. All newer feature requests are a [`Request::Feature`].
    pub enum Request {
        /// Start a session, with the client's identity and cursor.
        /// - Response: `Welcome`
        1 => Attach(Attach),
        /// Join a room, creating it if necessary, or watch it for this session only.
        /// - Response: `RoomOpened`
        /// - Cost: 10, or 5 to watch. A new room adds 20.
        2 => Open(Raw),
        /// Leave a room, or close it for this session only.
        /// - Response: `Done`
        /// - Cost: 5
        3 => Close(Raw),
        /// Send a message to a room or a user.
        /// - Response: `Sent`
        /// - Cost: 1. A new room or conversation adds 20.
        4 => Send(Send),
        /// Change the user's name.
        /// - Response: `Named`
        /// - Cost: 20
        5 => Nick(Raw),
        /// Read or set the topic.
        /// - Response: `TopicIs`
        /// - Cost: 1, or 20 to set
        6 => Topic(Raw),
        /// Remove a user from a room. Moderators only.
        /// - Response: `Done`
        /// - Cost: 20
        7 => Kick(Raw),
        /// Add or remove a moderator. Moderators only.
        /// - Response: `Done`
        /// - Cost: 20
        8 => Role(Raw),
        /// Fetch a page of a room or a direct conversation.
        /// - Response: `Page`
        /// - Cost: 10
        9 => History(Raw),
        /// List the rooms.
        /// - Response: `Rooms`
        /// - Cost: 20
        10 => Rooms(Raw),
        /// List the users in a room, or look up `@nick`.
        /// - Response: `Participants`
        /// - Cost: 10
        11 => Who(Raw),
        /// Get the server's view of the cluster. Works without `Attach`.
        /// - Response: `Status`
        /// - Cost: 20
        12 => Status(Plain),
        /// Check that the server is alive. It is answered in order with the other requests.
        /// - Response: `Pong`
        /// - Cost: 1
        13 => Ping(Plain),
        /// Mark messages as shown. Direct messages are no longer pending, and rooms are read up to that point.
        /// - Response: `Done`
        /// - Cost: 5
        14 => Mark(Raw),
        /// End the session and close the connection. There is no grace period, as there is after a lost connection.
        /// - Response: A final `Token`
        15 => Detach(Plain),
        /// Read and check the server's whole disk. Works without `Attach`.
        /// - Response: `Verified`
        /// - Cost: 100
        16 => Verify(Plain),
        /// Set a room's retention limit. Moderators only.
        /// - Response: `Done`
        /// - Cost: 20
        17 => Keep(Raw),
        /// Declare that no person is reading this session. Only valid before `Attach`. Direct messages that are
        /// delivered to it stay unread.
        /// - Response: None
        18 => Unattended(Plain),
        /// Any request added after the first release, identified by its number.
        /// - Response: `Done`, `Page`, `Rooms` or `RoomOpened`, plus a `RawUpdate` for any data that it requests
        /// - Cost: 1 to 80. A group costs 40, plus 20 per member.
        19 => Feature(RawRequest),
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

/// An encoded feature request. The code in `features` interprets its number and bytes.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RawRequest {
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

#[doc(hidden)]
pub use RawRequest as Asked;

/// Omits the payload, which may contain a password.
impl fmt::Debug for RawRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { request, mid, number, what: payload } = self;
        write!(f, "RawRequest({}, {mid}, number {number}, {} bytes)", request.0, payload.len())
    }
}

/// A request without arguments.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Plain {
    /// The id that the response carries.
    pub request: RequestId,
}
