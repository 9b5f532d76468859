//! Paging. The promise is that every open alert is sent to a person who can be reached, or `health`
//! fails, and that the sender's latest state wins.
//!
//! `team.rs` has the steps of the scripts, and `promise.rs` checks the promise after any faults.

pub(super) mod escalation;
pub(super) mod flapping;
pub(super) mod frozen;
pub(super) mod phones;
mod promise;
pub(super) mod random;
pub(super) mod storms;
mod team;
