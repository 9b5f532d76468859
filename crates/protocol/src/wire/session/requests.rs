//! The requests that a client sends to a server. [`Request`] lists them. This file also has their
//! limits, and the types in them that applications use too: [`Target`], [`Level`], [`Mode`] and
//! [`CloseMode`].
//!
//! A request's body takes one of three forms:
//!
//! - Sending a message, and the requests about the session or the server, have types in this file.
//! - The other requests of the first release have a [`Raw`] body, which a type in `features`
//!   decodes.
//! - Every newer request is a [`Request::Feature`], whose number selects the type in `features`.
//!
//! A room is *open* in a session if the session receives its new entries. That is separate from
//! membership, which belongs to the account and outlasts the session.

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
/// The maximum number of timeline entries that one request may mark as displayed to the user.
pub const MARKS_MAX: usize = 512;
/// The maximum size of a request after the attach, in bytes. A server closes the connection when it
/// gets a larger one.
pub const REQUEST_BYTES_MAX: usize = 64 << 10;

/// Where a message goes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Target {
    /// A room, given by its name or by a reference that [`by_id`](super::by_id) has built.
    Room(String),
    /// The user who has this nickname.
    Nick(String),
    /// The user with this account. A retry uses this once the nickname has been resolved.
    Account(AccountId),
}

impl Target {
    /// The room's name, or `None` if the target is a user.
    pub fn room_name(&self) -> Option<&str> {
        match self {
            Self::Room(room_ref) => {
                let (_id, name) = id_and_name(room_ref);
                Some(name)
            }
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
    /// A request that a client sends to a server.
    ///
    /// The variants' doc comments are copied into `docs/reference/protocol.md`. "Response" names
    /// the item that answers the request. "Cost" is what the request counts against the client's
    /// rate limit, in which a message costs 1.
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
        /// With the request ID 2^64 - 1, old logs are combined in one entry of the vector.
        /// - Response: `Status`
        /// - Cost: 20
        12 => Status(Plain),
        /// Check that the server is alive. It is answered in order with the other requests.
        /// - Response: `Pong`
        /// - Cost: 1
        13 => Ping(Plain),
        /// Mark messages as shown. Direct messages are no longer pending, and rooms are read up to
        /// that point.
        /// - Response: `Done`
        /// - Cost: 5
        14 => Mark(Raw),
        /// End the session and close the connection. There is no grace period, as there is after a
        /// lost connection.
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
        /// Declare that no person is reading this session. Only valid before `Attach`. Direct
        /// messages that are delivered to it stay unread.
        /// - Response: None
        18 => Unattended(Plain),
        /// Any request added after the first release, identified by its number.
        /// - Response: `Done`, `Page`, `Rooms` or `RoomOpened`, plus a `Fact` for any data
        ///   that it requests
        /// - Cost: 1 to 80. A group costs 40, plus 20 per member.
        19 => Feature(RawRequest),
    }
}

/// The request that starts a session. Only a few requests, such as [`Request::Unattended`] and
/// [`Request::Status`], may come before it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Attach {
    /// The client's [`CLIENT_MINOR`](super::CLIENT_MINOR).
    pub minor: u16,
    /// The account's newest sealed [`Token`](crate::types::token::Token). If this is empty, the
    /// server creates a guest account.
    #[serde(with = "serde_bytes")]
    pub token: Vec<u8>,
    /// The name to use. `None` keeps the account's name.
    pub nick: Option<String>,
    /// What the client has already seen: every event in its rooms that this vector covers. An empty
    /// vector means that it has seen nothing.
    pub cursor: Vector,
    /// The rooms that were open in the previous session, which the server should reopen.
    pub rooms: Vec<Opened>,
    /// Whether the server should send the account's direct messages to this session.
    pub direct: Direct,
}

/// Whether a session receives its account's direct messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub enum Direct {
    /// The session receives none. This suits a program that only sends or queries.
    #[default]
    Ignore,
    /// The session receives new direct messages, and at the client's first attach also the unread
    /// ones.
    Take,
}

/// A room that was open in the client's previous session.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Opened {
    /// The room's name.
    pub room: String,
    /// When the room was opened, as reported by [`OpenedRoom::since`](super::OpenedRoom::since). A
    /// user who has been kicked since then stays out, whatever this value says.
    pub since: Hlc,
}

/// Whether opening a room also makes the account a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Mode {
    /// The account joins, and stays a member until it leaves or is kicked.
    Join,
    /// The session only watches the room, for as long as the session lasts. A kicked user must join
    /// again first.
    Watch,
}

/// What becomes of the membership when a room is closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum CloseMode {
    /// The account leaves, and its other sessions are notified. Succeeds if it has already left.
    Leave,
    /// The membership stays as it is. Only this session closes the room.
    Keep,
}

/// Sends a message. If a client repeats it on one connection before the response, only the last
/// request is answered.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Send {
    /// The ID that the response, [`Sent`](super::Sent), carries.
    pub request: RequestId,
    /// The recipient.
    pub to: Target,
    /// The message's ID, which is the same on every retry.
    pub mid: Mid,
    /// The text.
    pub text: String,
    /// The durability level required before the acknowledgement.
    pub level: Level,
}

/// An encoded feature request. The code in `features` interprets its number and bytes.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RawRequest {
    /// The ID that the response carries.
    pub request: RequestId,
    /// If the request changes something, the ID by which the server recognizes a retry of it.
    pub mid: Mid,
    /// The number of the request's type.
    pub number: u16,
    /// The payload, encoded by the feature.
    #[serde(with = "serde_bytes")]
    pub what: Vec<u8>,
}

// The released name of this type.
#[doc(hidden)]
pub use RawRequest as Asked;

/// Omits the payload, which may contain a password.
impl fmt::Debug for RawRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { request, mid, number, what: payload } = self;
        write!(f, "RawRequest({}, {mid}, number {number}, {} bytes)", request.0, payload.len())
    }
}

/// A body that has only a request ID. Requests without arguments use it, and so does the response
/// `Done`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Plain {
    /// The ID that matches a response to its request.
    pub request: RequestId,
}
