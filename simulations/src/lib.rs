//! Deterministic simulation of chatty's core on a virtual network, disk and clock. One seed yields
//! one history.
//!
//! A run generates its faults and limits ([`faults::Swarm`]) and executes them, checking every
//! invariant after every step. It is then healed and must converge. The state machines under test
//! are the real ones: [`chatty_core::replica::Replica`], [`chatty_core::client::Client`], and the
//! user's [`chatty_view::View`].

pub mod access;
mod annotations;
pub mod experiments;
pub mod invariants;
pub mod command;
pub mod environment;
pub mod faults;
pub mod files;
pub mod history;
pub mod maelstrom;
pub mod model;
pub mod html_report;
mod operator;
mod user;
mod recorder;
mod report;
pub mod roster_model;
pub mod scale;
pub mod scenarios;
pub mod schedule;
mod server;
mod injection;
pub mod trace;
pub mod world;

use std::panic::{AssertUnwindSafe, catch_unwind};

use world::{Failure, Report, World};

/// The servers' allocator, with which the core runs faster.
#[cfg(test)]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Runs the world of a seed. A panic in the core counts as a failure.
///
/// # Errors
/// What went wrong, and when.
pub fn run(seed: u64) -> Result<Report, Failure> {
    run_world(&mut World::new(seed))
}

/// Runs a world. A panic in the core counts as a failure.
///
/// # Errors
/// What went wrong, and when.
pub fn run_world(world: &mut World) -> Result<Report, Failure> {
    match catch_unwind(AssertUnwindSafe(|| world.run())) {
        Ok(result) => result,
        Err(panic) => Err(world.failure(describe_panic(&*panic))),
    }
}

/// Runs a closure and converts a panic in the core into a failure.
///
/// # Errors
/// What went wrong, and when.
pub fn catch_panic<T>(live: impl FnOnce() -> Result<T, Failure>) -> Result<T, Failure> {
    match catch_unwind(AssertUnwindSafe(live)) {
        Ok(result) => result,
        Err(panic) => Err(Failure {
            what: describe_panic(&*panic),
            at: chatty_core::time::Time::from_micros(0),
        }),
    }
}

fn describe_panic(panic: &(dyn std::any::Any + Send)) -> String {
    let what = panic
        .downcast_ref::<String>()
        .cloned()
        .or_else(|| panic.downcast_ref::<&str>().map(ToString::to_string))
        .unwrap_or_else(|| "without words".into());
    format!("panic: {what}")
}
