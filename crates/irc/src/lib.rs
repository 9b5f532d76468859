//! Translates between IRC and chatty sessions.
//!
//! [`serve`] runs one IRC connection over a [`Host`], which does all I/O. The translator enforces no
//! chat rules and keeps no member lists: it turns commands into requests of a gateway session, and
//! renders what that session receives.
//!
//! - `line`: parsing and rendering lines, which is the only place where text becomes protocol
//! - `connection`: the main loop, and the order in which commands take effect
//! - `session`: sending a request and waiting for its response
//! - `commands`: the table of commands, and their handlers
//! - `messages`: messages and history, in both directions
//! - `updates`: what other users do, apart from messages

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
