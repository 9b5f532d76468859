//! The `chatty-server` program: its commands, and the web app that it embeds.
//!
//! [`commands`] parses the command line. `cluster` sets up and manages servers, `up` runs a whole
//! cluster on one machine, and `import` reads another chat's export. [`run`] runs a server, which
//! consists of [`chatty_runtime`] and [`chatty_services`].

// Use the `console` module instead: it does not panic when its output is closed.
#![warn(clippy::print_stdout, clippy::print_stderr)]

pub mod commands;
mod cluster;
mod import;
mod up;
pub mod run;

pub use chatty_runtime::store;
pub use chatty_services::{backup, config, control, data_dir, identity, init, runtime};

/// Files and randomness.
pub mod system {
    pub use chatty_runtime::system::{files, random};
}
