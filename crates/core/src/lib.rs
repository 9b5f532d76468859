//! chatty's protocol and chat state as pure state machines.
//!
//! Inputs in, outputs out, time and randomness as arguments. This crate never reads a clock, opens
//! a socket or a file, starts a thread or asks the system for randomness; the same inputs give the
//! same outputs on every run. [`replica::Replica`] is a server, [`client::Client`] is its client;
//! `server`, `client` and `simulations` drive them.
//!
//! In reading order, each using only those above it; [`replica`] routes between `node` and `chat`:

pub mod bugs;
pub mod types;
pub mod wire;
pub mod config;
pub mod store;
pub mod io;
pub mod node;
pub mod chat;
pub mod client;
pub mod replica;
#[cfg(any(test, feature = "kit"))]
pub mod kit;

// These public paths date from the first release.
pub use types::{event, id, rng, time, token, vector};
pub use wire::session;
