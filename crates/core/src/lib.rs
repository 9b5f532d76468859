//! The chat's rules, and the whole server as a pure state machine.
//!
//! Inputs in, outputs out, time and randomness as arguments. This crate never reads a clock, opens
//! a socket or a file, starts a thread or asks the system for randomness; the same inputs give the
//! same outputs on every run. [`replica::Replica`] is a server: it routes between [`node`], which
//! replicates events, and [`chat`], which interprets them. The runtime and the simulator drive it.

pub mod chat;
pub mod replica;
#[cfg(any(test, feature = "kit"))]
pub mod kit;

pub use chatty_protocol::{bugs, call_with_text, client, text, types, wire};
pub use chatty_protocol::{event, id, rng, session, time, token, vector};
pub use chatty_replication::{config, io, node, store};
