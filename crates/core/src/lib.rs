//! The chat's rules, and the whole server as a pure state machine.
//!
//! [`replica::Replica`] is one server. It passes inputs to [`node`], which replicates events, and
//! to [`chat`], which interprets them. The runtime drives it with a real network, disk and clock,
//! and the simulator with simulated ones.
//!
//! This crate takes inputs and returns outputs, and receives time and randomness as arguments. It
//! never reads a clock, opens a socket or a file, starts a thread or asks the system for
//! randomness. The same inputs therefore give the same outputs on every run.

pub mod chat;
pub mod replica;
#[cfg(any(test, feature = "kit"))]
pub mod kit;

// The modules of the two crates below this one, so that paths such as `crate::types` work here.
pub use chatty_protocol::{bugs, call_with_text, client, text, types, wire};
pub use chatty_protocol::{event, id, rng, session, time, token, vector};
pub use chatty_replication::{config, io, node, store};
