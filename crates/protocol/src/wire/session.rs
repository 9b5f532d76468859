//! The client protocol: every request and item that a gateway may carry.
//!
//! A gateway (QUIC, TCP or WebSocket) decodes its clients' bytes into [`Request`]s, encodes
//! [`Item`]s, and decides nothing. A session's items keep program order: the response to a request
//! comes after everything that the session's earlier requests queued for this server's sessions.
//!
//! - `validation.rs`: validation of names and texts
//! - `requests.rs`: client requests
//! - `items.rs`: what the server sends
//! - `status.rs`: a server's view of the cluster
//! - `report.rs`: the same as JSON for scripts
//! - `reasons.rs`: rejection reasons

mod validation;
mod requests;
mod items;
mod status;
mod report;
mod reasons;

pub use crate::types::server::{LinkState, ServerAddr, ServerState};
pub use items::*;
pub use reasons::ErrorReason;
#[doc(hidden)]
pub use reasons::ErrorReason as Why;
pub use report::*;
pub use requests::*;
pub use status::*;
pub use validation::*;

/// Minor version of the protocol between servers and clients; unknown kinds are skipped.
pub const CLIENT_MINOR: u16 = 8;
/// From this minor version on a server knows [`Request::Feature`].
pub const FEATURES_SINCE: u16 = 1;
/// The first minor version in which a server accepts a room's id in place of its name. See
/// [`by_id`].
pub const IDS_SINCE: u16 = 2;
/// The first minor version in which a server accepts idempotency ids for joining and leaving, as
/// for all other changes.
pub const JOINS_SINCE: u16 = 3;
/// The first minor version of clients that are told about their bans and removals before the `Welcome`.
pub const REMOVALS_SINCE: u16 = 4;
/// The first minor version with replies, and with updates about edits, deletions, reactions and typing.
pub const ANNOTATIONS_SINCE: u16 = 4;
/// The first minor version that reports the durability of changes.
pub const CHANGE_STATUS_SINCE: u16 = 5;
/// The first minor version in which a server looks up authors who hold no nickname.
pub const AUTHORS_SINCE: u16 = 5;
/// The first minor version with Activity, replies that stay in their thread, and urgent messages.
pub const ACTIVITY_SINCE: u16 = 5;
/// The first minor version of clients that are sent the codes and arguments of English texts.
pub const TEXT_CODES_SINCE: u16 = 5;
/// The first minor version with group conversations.
pub const CONVERSATIONS_SINCE: u16 = 6;
/// The first version in which a request to send a message can end with extensions.
pub const EXTENSIONS_SINCE: u16 = 7;
/// The first minor version that reports whether a server has a majority, and in which restrictions travel with clients.
pub const MAJORITY_SINCE: u16 = 8;
