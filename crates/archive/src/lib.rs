//! Reads and writes chat history outside a cluster. This crate knows nothing about servers.
//!
//! - An [`Archive`] reads an export of chatty, Slack or Mattermost for `chatty-server import`. It
//!   converts every format to the same types, which are in [`record`].
//! - A [`Writer`] writes an export in chatty's own format.
//! - [`slack`] converts Slack's messages. Webhooks and the Slack-compatible API use it too.
//! - [`images`] prepares images for imports, and for the terminal client's uploads.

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

/// The note in an import's report that counts the guests, in every format. It is listed in
/// [`Catalog::notes`].
const GUEST_NOTE: &str = "with guest access, each of whom becomes an external member when invited, if all servers are upgraded and \"Anyone can join\" is off";

/// The name that identifies a cluster in its exports, as their [`record::Header::source`].
pub fn source_of(cluster: chatty_protocol::id::ClusterId) -> String {
    format!("chatty:{cluster}")
}
