//! Calls. A conversation has at most one, and who is in it is not stored.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::call::{CallEnd, Sending, Throttle, Viewing};
use crate::types::id::{AccountId, RoomId};

/// Subscribes to the calls in the user's conversations and in the session's open rooms.
///
/// - Response: a complete `CallList` (119), then `Done`.
#[request(176, Reads, response = CallList)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WatchCalls {}

/// Joins or starts the call in a room or an existing direct conversation. It replaces the session's media connection.
///
/// - Response: `Done`, and later `CallConnection` (120).
#[request(177, Reads, follows_messages)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct JoinCall {
    /// The conversation.
    pub room: RoomId,
    /// A random number that stays the same until the user leaves.
    pub device: u32,
    /// When the call started, if this device was in it before it lost its connection.
    pub resumes_ms: Option<u64>,
    /// What the user sends. It is ignored if they can't post.
    pub sending: Sending,
    /// The client's number for this connection.
    pub attempt: u32,
    /// The SDP offer.
    pub offer: String,
}

/// Opens a media connection that only echoes its voice. It replaces the session's media connection.
///
/// - Response: `Done`, and later `CallConnection` (120).
#[request(178, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct TestCall {
    /// The client's number for this connection.
    pub attempt: u32,
    /// The SDP offer.
    pub offer: String,
}

/// Changes what the session sends and views in its call, if it is in one.
///
/// - Response: `Done`.
#[request(179, Reads)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct UpdateCall {
    /// What the user sends. It is ignored if they can't post.
    pub sending: Sending,
    /// What they receive besides voices.
    pub viewing: Viewing,
}

/// Closes the session's media connection, if it has one.
///
/// - Response: `Done`.
#[request(180, Reads)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LeaveCall {}

/// Declines a call that rings.
///
/// - Response: `Done`. Those who see the call get `CallDeclined` (121).
#[request(181, Reads)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct DeclineCall {
    /// The conversation.
    pub room: RoomId,
}

/// Calls that have started, changed or ended.
///
/// Replace each call. One without participants has ended.
#[update(119)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CallList {
    /// Whether the chat has calls turned on.
    pub is_enabled: bool,
    /// Whether all other calls have ended.
    pub is_complete: bool,
    /// The calls.
    pub calls: Vec<Call>,
}

/// A conversation's call, as far as this server can reach.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Call {
    /// The conversation.
    pub room: RoomId,
    /// When it started, in Unix milliseconds.
    pub started_ms: u64,
    /// One for each user.
    pub participants: Vec<CallParticipant>,
}

/// A user in a call.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CallParticipant {
    /// The user.
    pub account: AccountId,
    /// Their nickname.
    pub nick: String,
    /// The RTP contributing source of their voice.
    pub speaker: u32,
    /// Whether they can post, and so can send anything.
    pub can_speak: bool,
    /// What they send.
    pub sending: Sending,
    /// Whether their media connection is lost or not established yet, or their server is out of reach.
    pub is_lost: bool,
    /// Their site if it is not this server's. The main site's name is empty.
    pub site: Option<String>,
    /// What is left out on the links between their server and this one.
    pub throttle: Throttle,
}

/// The SDP answer to the session's offer, or the end of its media connection.
#[update(120)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CallConnection {
    /// The client's number for the connection.
    pub attempt: u32,
    /// The answer, or why it has ended.
    pub answer: Result<String, CallEnd>,
}

/// A user has declined a call.
///
/// Stop ringing if it is the session's own user.
#[update(121)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CallDeclined {
    /// The conversation.
    pub room: RoomId,
    /// The user.
    pub account: AccountId,
}

/// What the server leaves out towards the session's media connection, because that loses packets. A new connection starts with
/// nothing left out.
#[update(153)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CallThrottled {
    /// What is left out from now on.
    pub throttle: Throttle,
}
