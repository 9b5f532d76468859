//! Chat history outside a cluster: chatty's export format, Slack's exports and messages, and
//! Mattermost's exports.
//!
//! An [`Archive`] converts every format to the same [`record`]s, and a [`Writer`] exports them. This
//! crate knows nothing about servers.

#[doc(hidden)]
pub mod additions;
pub mod images;
mod markdown;
mod mattermost;
mod read;
pub mod record;
pub mod slack;
mod tally;
mod write;

pub use read::{Archive, Catalog, Download, Error, Format, Limits, Messages, Options, Selection};
pub use record::Timestamp;
pub use tally::Tally;
pub use write::{ExportSummary, NewFile, STILL_ERASING, Writer};

const GUEST_NOTE: &str = "with guest access, each of whom becomes an external member when invited, if all servers are upgraded and \"Anyone can join\" is off";

/// The source that a cluster's exports name.
pub fn source_of(cluster: chatty_protocol::id::ClusterId) -> String {
    format!("chatty:{cluster}")
}
