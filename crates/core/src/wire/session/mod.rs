//! What a client may ask and what it is told: the whole of what any gateway may do.
//!
//! A gateway (over QUIC, TCP or WebSocket) turns its clients' bytes into [`Request`]s and [`Item`]s into
//! bytes, and decides nothing. Items of one session keep program order: the answer to a later request
//! comes after everything that its earlier requests put into the queues of this server's sessions.
//!
//! - `names.rs`: names and texts, and what is wrong with them
//! - `requests.rs`: what is asked
//! - `items.rs`: what is told
//! - `status.rs`: what a server sees of the cluster
//! - `report.rs`: the same as scripts read it
//! - `why.rs`: why something is refused

mod names;
mod requests;
mod items;
mod status;
mod report;
mod why;

pub use crate::types::server::{LinkState, ServerAddr, ServerState};
pub use items::*;
pub use names::*;
pub use report::*;
pub use requests::*;
pub use status::*;
pub use why::Why;

/// Minor version of the protocol between servers and clients; unknown kinds are skipped.
pub const CLIENT_MINOR: u16 = 4;
/// From this minor version on a server knows [`Request::Feature`].
pub const FEATURES_SINCE: u16 = 1;
/// From this minor version on a server takes a room's id for its name: see [`by_id`].
pub const IDS_SINCE: u16 = 2;
/// From this minor version on a server takes a client's name for joining and leaving a room, as for all other changes.
pub const JOINS_SINCE: u16 = 3;
/// The first minor version of clients that are told about their bans and removals before the `Welcome`.
pub const REMOVALS_SINCE: u16 = 4;
