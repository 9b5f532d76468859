//! The chatty server: the process around one [`chatty_core`] replica.
//!
//! [`init`] creates a cluster's files, and [`run`] runs a server. Inside a run, one task owns the
//! replica (`driver`). The tasks in `links` and `gateway` handle the network and reach it through
//! its inbox. [`store`] is its storage. The operator's commands arrive through [`control`] and are
//! executed by `operator`. `up` runs a whole cluster on one machine.

// Use the `console` module instead: it does not panic when its output is closed.
#![warn(clippy::print_stdout, clippy::print_stderr)]

pub mod cli;
pub mod init;
pub mod config;
pub mod credentials;
mod owner_link;
pub mod data_dir;
pub mod check;
mod again;
pub mod run;
pub mod watchdog;
mod inbox;
mod passwords;
mod driver;
mod links;
mod gateway;
mod queue;
mod encode;
pub mod control;
mod operator;
mod certificate;
mod reread;
mod reset_clock;
mod signals;
pub mod backup;
mod close;
mod salvage;
pub mod store;
pub mod files;
mod say;
mod file_owner;
pub mod random;
mod wall;
mod logging;
mod up;
