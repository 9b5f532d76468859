//! The server's side of `chatty-server import`, and its `protocol` with the command.

pub mod protocol;
mod service;

pub(crate) use service::ImportService;
