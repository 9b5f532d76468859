//! Checks edits, deletions, reactions and replies against a model that shares no logic with the
//! servers.
//!
//! - `ledger.rs`: what clients requested, and which events stored it
//! - `bans.rs`: who must not get what is written in the private room
//! - `model.rs`: the state of every message that follows from that
//! - `delivery.rs`: checks everything that a server sends to a client
//! - `convergence.rs`: checks the servers' pages and disks after the faults have ended
//!
//! `user/annotations.rs` and `user/screens.rs` compare what programs and front ends show with the
//! same model, and `scenarios/annotations.rs` has the scripts.

mod bans;
mod convergence;
mod delivery;
mod ledger;
mod model;

pub(crate) use ledger::Ledger;
pub(crate) use model::{MessageState, Model};
