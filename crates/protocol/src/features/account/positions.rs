//! The requests and updates with which a gateway tracks what its clients have received and read. A
//! *gateway* serves clients that keep no state of their own, such as IRC clients.
//!
//! The servers store two kinds of *position* for such clients:
//!
//! - Each device has a *cursor*: a vector of the events that it has received. The gateway asks with
//!   [`GetCursor`] what the session has been sent, and stores that with [`SaveCursor`] once the
//!   client has confirmed it. The device's next session starts with a *replay* of the messages
//!   after the cursor.
//! - Each of a user's conversations has a *read time*, up to which the user has read it.
//!
//! Positions only move forward, so repeating a request changes nothing. That is why [`SaveCursor`]
//! and [`ReadTime`] are declared as `Reads`, although they write.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::{AccountId, RoomId};
use crate::types::vector::Vector;

/// Asks for a cursor that covers what this gateway session has been sent.
///
/// - Response: `Cursor` (59), then `Done`. `Busy` while the server is dropping entries because the
///   client is too slow.
#[request(95, Reads, response = Cursor)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetCursor;

/// A vector of the events that a device needs no replay of. Each message that it covers was sent
/// before this update, was reported as a gap, or was received by an earlier session of the device.
/// It is the response to `GetCursor`, and is also sent before a replay, to say where that starts.
/// It adds to the session's earlier cursors, and may leave out the logs that haven't grown.
#[update(59)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cursor(pub Vector);

/// A vector of the events that were stored before this gateway session began. It is sent before the
/// replay, so that the gateway can tell replayed messages from live ones without relying on their
/// timestamps.
#[update(76)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplayEnd(pub Vector);

/// Advances a device's stored cursor, from which the replay in its next gateway session starts.
///
/// - Response: `Done`.
#[request(96, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SaveCursor {
    /// The device's name, as in `StartGateway`.
    pub device: String,
    /// The events that the device's client has confirmed receiving.
    pub cursor: Vector,
}

/// Lists or advances the times up to which the user has read their conversations.
///
/// - Response: `ReadTimes` (60) for `List`, then `Done`. After an `Advance`, the user's gateway
///   sessions get `ReadTimeChanged` (61).
#[request(97, Reads, response = ReadTimes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReadTime {
    /// Asks for all of the user's [`ReadTimes`].
    List,
    /// Advances a conversation's read time to this Unix millisecond. An earlier time than the
    /// stored one changes nothing.
    Advance(RoomId, u64),
}

/// Each conversation in which the user has a read time, with that time in Unix milliseconds.
#[update(60)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReadTimes(pub Vec<(RoomId, u64)>);

/// Tells a user's gateway sessions that one of their read times has advanced.
#[update(61)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReadTimeChanged {
    /// The conversation.
    pub room: RoomId,
    /// The other user, if it is a direct conversation.
    pub peer: Option<AccountId>,
    /// The new read time, in Unix milliseconds.
    pub time_ms: u64,
}
