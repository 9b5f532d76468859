//! What a gateway's clients have received and read: a cursor for each device, and a read time for each
//! conversation. `chat/positions.rs` stores both.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::{AccountId, RoomId};
use crate::types::vector::Vector;

/// Asks what the session has been sent. Answered by [`Cursor`], then done.
///
/// - Response: `Cursor` (59), which covers what the session has been sent, then `Done`. `Busy` while entries are
///   being dropped.
#[request(95, Reads, response = Cursor)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetCursor;

/// Every message that this covers precedes it, was reported as a gap, or was received by an earlier
/// session of the device. It is also sent before a replay.
#[update(59)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cursor(pub Vector);

/// Precedes a replay. The messages that this covers were stored before the session began, whatever their timestamps say.
#[update(76)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplayEnd(pub Vector);

/// Advances the cursor from which a device's next gateway session is replayed. Answered by done.
///
/// - Response: `Done`.
// Repeating either changes nothing, so they need no deduplication.
#[request(96, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SaveCursor {
    /// The device's name.
    pub device: String,
    /// What its client has confirmed.
    pub cursor: Vector,
}

/// A request about the times up to which the user has read their conversations.
///
/// - Response: `ReadTimes` (60) for a list, then `Done`. The user's gateway sessions get `ReadTimeChanged` (61).
#[request(97, Reads, response = ReadTimes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReadTime {
    /// Answered by [`ReadTimes`], then done.
    List,
    /// Advances one, in Unix milliseconds. Answered by done.
    Advance(RoomId, u64),
}

/// All of a user's read times, in Unix milliseconds.
#[update(60)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReadTimes(pub Vec<(RoomId, u64)>);

/// Sent to a user's gateway sessions when a read time advances.
#[update(61)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReadTimeChanged {
    /// The conversation.
    pub room: RoomId,
    /// The other user, if it is a direct conversation.
    pub peer: Option<AccountId>,
    /// The time, in Unix milliseconds.
    pub time_ms: u64,
}
