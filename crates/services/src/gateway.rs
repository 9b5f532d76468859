//! The gateways over TCP: for browsers, for native clients on networks that block UDP, and for IRC,
//! which has a translator between its connections and their sessions.

mod irc;
pub mod web;

pub(crate) use irc::IrcGateway;
