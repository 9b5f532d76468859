//! Chat history outside a cluster: chatty's export format, and Slack's exports and messages.
//!
//! Every format is converted to the same [`record`]s. This crate knows nothing about servers.

pub mod record;

pub use record::Timestamp;
