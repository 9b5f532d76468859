//! What chatty's servers and clients share. It does no I/O and reads no clock.
//!
//! In reading order, each using only those above it:

// The macros `with_requests!` and `with_updates!`.
include!(concat!(env!("OUT_DIR"), "/declared.rs"));

pub mod bugs;
pub mod types;
pub mod wire;
pub mod features;
pub mod client;
#[cfg(any(test, feature = "kit"))]
pub mod kit;

pub use types::{event, id, rng, time, token, vector};
pub use wire::session;
