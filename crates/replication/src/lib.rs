//! Keeps the servers' logs equal: reliable broadcast, membership, clocks and the logic of storage.
//!
//! Inputs in, outputs out, time and randomness as arguments: it does no I/O and reads no clock. The broadcast is in
//! [`broadcast`].
//!
//! In reading order, each using only those above it:

pub mod config;
pub mod store;
pub mod io;
pub mod broadcast;
pub mod node;
#[cfg(any(test, feature = "kit"))]
pub mod kit;
