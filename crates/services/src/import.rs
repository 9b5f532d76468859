//! The server's side of `chatty-server import`, which copies another chat's history into a cluster.
//!
//! The command reads the other chat's export, and sends its contents to the running server.
//! `protocol` defines what the two exchange, and `service` executes the command's requests.

pub mod protocol;
mod service;

pub(crate) use service::ImportService;
