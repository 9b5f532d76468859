//! The types, wire formats and client logic that chatty's servers and clients share. This crate
//! does no I/O and reads no clock.
//!
//! The modules are declared in reading order, and each uses only those before it:
//!
//! - `bugs` has the `bug!` macro, which seeds bugs to check that the tests find them.
//! - `types` has the plain data, such as IDs, timestamps, events and tokens.
//! - `wire` encodes the frames between servers, and between a server and its clients.
//! - `features` declares the requests that users can make, and the updates that they receive.
//! - `client` is a client's state machine: server selection, retries and deduplication.
//! - `kit` has helpers for tests and simulations.

// `build.rs` generates the macros `with_requests!` and `with_updates!`. Each calls another macro
// with the list of all declared request types, or of all update types.
include!(concat!(env!("OUT_DIR"), "/declared.rs"));

pub mod bugs;
pub mod types;
pub mod wire;
pub mod features;
pub mod client;
#[cfg(any(test, feature = "kit"))]
pub mod kit;

// Shorter paths for some modules.
pub use types::{event, id, rng, time, token, vector};
pub use wire::session;
