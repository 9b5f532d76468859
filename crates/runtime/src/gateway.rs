//! The gateway, where clients reach a server. It decodes their requests for the replica, and sends
//! them the replica's items. It limits connections, but all chat rules are in the replica.
//!
//! This module has what all transports share, and the QUIC transport. The WebSocket, HTTP and IRC
//! listeners are in `chatty-services`, and build on it.
//!
//! - `sessions`: admitting a client, reading its requests, and closing its session
//! - `quic`: sessions over QUIC
//! - `local`: sessions inside the server's process, for example for the HTTP API
//! - `chunks`: splitting a session's output for TCP
//! - `transfers`: connections that upload or download files
//! - `address_limit`: the limit on clients from one IP address
//! - `guests`: which listeners admit users without an account

pub mod address_limit;
pub mod chunks;
pub mod guests;
pub mod local;
pub(crate) mod quic;
pub mod sessions;
mod transfers;

pub use sessions::Sessions;
pub use transfers::Transfers;
