//! Client connections. A gateway decodes requests and encodes items, and makes no decisions. There
//! are two transports: QUIC, and TCP for browsers and for native clients on networks that block
//! UDP. The IRC gateway puts a translator between its connections and their sessions.

mod address_limit;
mod chunks;
mod irc;
mod local;
pub(crate) mod quic;
mod sessions;
mod transfers;
pub(crate) mod web;

pub(crate) use irc::IrcGateway;
pub(crate) use sessions::Sessions;
pub(crate) use transfers::Transfers;
