//! Deterministic simulation of chatty's core on a virtual network, disk and clock. One seed yields
//! one history.
//!
//! A run generates its faults and limits ([`faults::Swarm`]) and executes them, checking every
//! invariant after every step. It is then healed and must converge. The state machines under test
//! are the real ones: [`chatty_core::replica::Replica`], [`chatty_core::client::Client`], and the
//! user's [`chatty_view::View`].

pub mod balance;
mod checks;
pub mod clocks;
pub mod command;
pub mod disk;
pub mod faults;
pub mod feeds;
pub mod floods;
pub mod history;
mod lines;
mod liveness;
pub mod losing;
pub mod maelstrom;
pub mod model;
mod heal;
mod luck;
mod network;
pub mod page;
mod person;
pub mod reach;
mod record;
mod report;
mod rot;
pub mod scale;
pub mod scenes;
pub mod schedule;
mod server;
pub mod start;
mod strike;
pub mod tape;
pub mod world;

use std::panic::{AssertUnwindSafe, catch_unwind};

use world::{Failure, Report, World};

/// Runs the world of a seed. A panic in the core counts as a failure.
///
/// # Errors
/// What went wrong, and when.
pub fn run(seed: u64) -> Result<Report, Failure> {
    live(&mut World::new(seed))
}

/// Runs a world. A panic in the core counts as a failure.
///
/// # Errors
/// What went wrong, and when.
pub fn live(world: &mut World) -> Result<Report, Failure> {
    match catch_unwind(AssertUnwindSafe(|| world.run())) {
        Ok(result) => result,
        Err(panic) => Err(world.failure(words(&*panic))),
    }
}

/// Runs a closure and converts a panic in the core into a failure.
///
/// # Errors
/// What went wrong, and when.
pub fn caught<T>(live: impl FnOnce() -> Result<T, Failure>) -> Result<T, Failure> {
    match catch_unwind(AssertUnwindSafe(live)) {
        Ok(result) => result,
        Err(panic) => {
            Err(Failure { what: words(&*panic), at: chatty_core::time::Time::from_micros(0) })
        }
    }
}

fn words(panic: &(dyn std::any::Any + Send)) -> String {
    let what = panic
        .downcast_ref::<String>()
        .cloned()
        .or_else(|| panic.downcast_ref::<&str>().map(ToString::to_string))
        .unwrap_or_else(|| "without words".into());
    format!("panic: {what}")
}
