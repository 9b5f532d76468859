//! A chatty server: the process around one [`chatty_core`] replica.
//!
//! [`init`] makes a cluster's files, [`check`] tells whether a server would start, [`run`] runs it.
//! Inside a run, one task owns the replica (`driver`); `links` and `gateway` are the tasks around
//! it, which reach it through its `inbox`. [`store`] is its disk. The operator's commands come through
//! [`control`], and `operator` carries them out. `up` runs a whole cluster on one machine.
//!
//! In reading order:

// `say` has functions for both: they end no command with a panic where nobody reads what it says.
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
