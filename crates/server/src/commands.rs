//! The command line, and the commands that run outside a server process.

pub mod cli;
mod backups;
mod email;
mod help;
mod locate;
mod settings;
mod sso_setup;
pub(crate) mod reset_clock;

pub use chatty_services::check;
