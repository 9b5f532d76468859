//! A server's view of itself and its peers.

use serde::{Deserialize, Serialize};

use crate::types::disk_health::DiskHealth;
use crate::types::id::{Origin, RequestId, ServerId, ServerName};
use crate::types::server::{LinkState, ServerState};
use crate::types::vector::Vector;

/// A server's status.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Status {
    /// The request that this answers.
    pub request: RequestId,
    /// The server's name.
    pub server: ServerName,
    /// Its disk.
    pub disk: ServerId,
    /// Its run.
    pub origin: Origin,
    /// Its state.
    pub state: ServerState,
    /// The health of its disk.
    pub standing: DiskHealth,
    /// Every other server of the configuration.
    pub links: Vec<LinkStatus>,
    /// What it holds on disk.
    pub vector: Vector,
    /// A checksum of each room's timeline, equal on servers that show the same messages.
    pub rooms: Vec<RoomDigest>,
    /// Whether another item of the same request continues `rooms`.
    pub more: bool,
    /// Events that linked servers hold and that are not on its disk yet.
    pub lag: u64,
    /// Clients attached.
    pub sessions: u32,
    /// Seconds since it started.
    pub uptime_s: u64,
    /// When its certificate expires, in Unix milliseconds. Unknown until the driver reports it.
    pub certificate_ends_ms: Option<u64>,
}

/// The progress of a verification, sent about once a second and at the end.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Verified {
    /// The request that this answers.
    pub request: RequestId,
    /// How many events have been verified so far.
    pub events: u64,
    /// Whether this is the end.
    pub done: bool,
    /// A description of any damage. The server removes it and refetches the data from its peers.
    pub damage: Option<String>,
}

/// A link to another server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LinkStatus {
    /// The other server.
    pub server: ServerName,
    /// Its state.
    pub state: LinkState,
    /// Round trip in microseconds, smoothed; 0 if not measured.
    pub rtt_micros: u64,
    /// Events it holds that are not here yet.
    pub behind: u64,
}

/// The digest of a room's timeline.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RoomDigest {
    /// The room's name; all direct messages together are one entry, `direct messages`.
    pub room: String,
    /// Messages shown in it.
    pub messages: u64,
    /// An order-independent hash of the messages' identities, keys and contents.
    pub digest: u64,
}
