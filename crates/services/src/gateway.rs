//! The gateways through which clients reach this server over TCP.
//!
//! - `web` serves browsers, the HTTP API, and native clients on networks that block UDP.
//! - `irc` serves IRC clients.
//!
//! Native clients normally use the QUIC gateway, which is in `chatty_runtime`.

mod irc;
pub mod web;

pub(crate) use irc::IrcGateway;
