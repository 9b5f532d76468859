//! Tests of a single server's sessions, including requests that our own clients never send.

pub(crate) mod room;
pub(crate) mod connect;
pub(crate) mod request;
pub(crate) mod admin;
pub(crate) mod server;
pub(crate) mod delivery;
mod transcript;
pub(crate) mod messaging;
mod visitors;
mod world;
