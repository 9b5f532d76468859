//! Lets IRC clients use chatty, by translating between IRC's lines and a chatty session.
//!
//! The server calls [`serve`] for each IRC connection, and gives it a [`Host`] that does all I/O.
//! This crate turns the client's commands into requests of a gateway session, and turns the items
//! that the session receives into lines. It enforces no chat rules and keeps no member lists: the
//! server does both.
//!
//! The main modules are:
//!
//! - `line` parses and renders lines. No other module deals with their syntax.
//! - `connection` has the main loop, and decides in which order commands take effect.
//! - `client` holds what is known about one client, such as its nick and its channels.
//! - `session` sends a request and waits for its response.
//! - `commands` has the table of commands, and their handlers.
//! - `messages` sends and receives chat messages, and reads their history.
//! - `updates` shows what else users do, such as joining a room or changing their name.

mod capabilities;
mod client;
mod commands;
mod connection;
mod error;
mod host;
pub mod line;
mod messages;
mod names;
mod numeric;
mod output;
mod session;
mod updates;

pub use connection::serve;
pub use host::{Delivery, Disconnected, Host, Input, Rejection, Settings};
