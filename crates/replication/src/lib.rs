//! The replication layer of a chatty server. It keeps the logs of events equal on all servers.
//!
//! This crate is a pure state machine. It takes inputs and returns outputs, and gets the time and
//! randomness as arguments. It does no I/O and reads no clock. The core crate builds the chat on
//! top of it.
//!
//! The modules are declared in reading order, and each uses only those before it:
//!
//! - [`config`]: a server's identity, timeouts and limits, and the list of its peers
//! - [`store`]: which rows a write produces, and how queries are answered from them
//! - [`io`]: the inputs and outputs of a server's state machine
//! - [`broadcast`]: reliable broadcast, by which every event reaches every server once
//! - [`node`]: membership, clocks and failure detection around the broadcast
//! - `kit`: helpers for tests and simulations

pub mod config;
pub mod store;
pub mod io;
pub mod broadcast;
pub mod node;
#[cfg(any(test, feature = "kit"))]
pub mod kit;
