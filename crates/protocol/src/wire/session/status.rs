//! The responses with which a server describes itself to an operator's tools.
//!
//! [`Status`] answers the request of the same name, as sent by `chatty status`. It describes the
//! server, its *links* (its connections to the other servers) and what is on its disk. [`Verified`]
//! answers `Verify`, which makes the server read and check its whole disk.

use serde::{Deserialize, Serialize};

use crate::types::disk_health::DiskHealth;
use crate::types::id::{Origin, RequestId, ServerId, ServerName};
use crate::types::server::{LinkState, ServerState};
use crate::types::vector::Vector;

/// A server's status. If `rooms` is too long for one frame, the server sends several of these,
/// which repeat all other fields.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Status {
    /// The request that this answers.
    pub request: RequestId,
    /// The server's name.
    pub server: ServerName,
    /// The ID of the server's disk.
    pub disk: ServerId,
    /// The ID of the server's current run.
    pub origin: Origin,
    /// What the server can do now, such as whether it accepts clients and writes.
    pub state: ServerState,
    /// The health of the server's disk.
    pub standing: DiskHealth,
    /// The link to each server that this one should be connected to, even if that link is down.
    pub links: Vec<LinkStatus>,
    /// The events on the server's disk. A [short status](Self::SHORT_REQUEST) lists only the newest
    /// logs.
    pub vector: Vector,
    /// A summary of each room's timeline.
    pub rooms: Vec<RoomDigest>,
    /// Whether another item of the same request continues `rooms`.
    pub more: bool,
    /// The number of events that linked servers hold and that are not on this server's disk yet.
    pub lag: u64,
    /// The number of attached clients.
    pub sessions: u32,
    /// The seconds since the server started.
    pub uptime_s: u64,
    /// When the server's certificate expires, in Unix milliseconds. It is `None` until the server's
    /// networking code has passed that time to the core.
    pub certificate_ends_ms: Option<u64>,
}

impl Status {
    /// The request ID that asks for a *short status*, whose size doesn't grow with the number of
    /// logs. Its vector has only the newest logs, and one entry with the origin 0 that counts the
    /// events of all others. So only the vector's sum is meaningful.
    ///
    /// This is an ID instead of a new request so that it works with every server: one before
    /// version 0.6.0 answers with the whole vector, which has the same sum.
    pub const SHORT_REQUEST: RequestId = RequestId(u64::MAX);
}

/// The progress of a check of the server's disk. It is sent about once a second, and at the end.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Verified {
    /// The request that this answers.
    pub request: RequestId,
    /// How many events have been verified so far.
    pub events: u64,
    /// Whether the check has finished.
    pub done: bool,
    /// A description of the damage, if any was found. The server removes damaged data, and fetches
    /// it again from its peers.
    pub damage: Option<String>,
}

/// A link to another server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LinkStatus {
    /// The other server.
    pub server: ServerName,
    /// Whether the other server is connected and responding.
    pub state: LinkState,
    /// The smoothed round-trip time in microseconds, or 0 if it has not been measured.
    pub rtt_micros: u64,
    /// The number of events that the other server holds and this one still lacks.
    pub behind: u64,
}

/// A summary of a room's timeline. It is equal on servers that show the same messages, so operators
/// can compare servers with it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RoomDigest {
    /// The room's name. All direct messages and rooms that are not visible to everyone are combined
    /// into one entry, named `direct messages`.
    pub room: String,
    /// The number of messages that the room shows.
    pub messages: u64,
    /// An order-independent hash of the messages' identities, keys and contents.
    pub digest: u64,
}
