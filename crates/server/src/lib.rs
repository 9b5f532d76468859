//! The library behind the `chatty-server` program: its commands, and the web app that it embeds.
//!
//! - [`commands`] parses the command line, and executes the chosen command.
//! - `cluster` sets up and manages servers.
//! - `import` adds another chat's history to a running cluster.
//! - `up` runs a whole cluster on one machine.
//! - [`run`] runs one server. The server's code is in [`chatty_runtime`] and [`chatty_services`].
//!
//! The other public modules are re-exported from those two crates.

// Print with `chatty_services::system::console`. Unlike `println!`, it does not panic when the
// output is closed.
#![warn(clippy::print_stdout, clippy::print_stderr)]

pub mod commands;
mod cluster;
mod import;
mod process;
mod up;
pub mod run;

pub use chatty_runtime::store;
pub use chatty_services::{backup, config, control, data_dir, identity, init, runtime};

/// Helpers for files and random numbers.
pub mod system {
    pub use chatty_runtime::system::{files, random};
}
