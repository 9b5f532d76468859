//! The command line of `chatty-server`.
//!
//! [`cli`] declares all subcommands and dispatches them. `help` lays out `--help`, and `locate`
//! finds the server that a command is for. Each of the other modules implements one command or a
//! few related ones. The commands that create a cluster and change its servers are in the crate's
//! `cluster` module.

pub mod cli;
mod backups;
mod email;
mod help;
mod locate;
mod settings;
mod sso_setup;
pub(crate) mod reset_clock;

pub use chatty_services::check;
