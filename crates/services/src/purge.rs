//! Removes deleted text from the servers' files, daily and on command. `store/purge.rs` rewrites the
//! database; this module decides when, and coordinates the servers.
//!
//! - `protocol`: the document through which linked servers request and report purges
//! - `worker`: the task that executes requests and starts the daily purge
//! - `steps`: what one server does for a purge
//! - `command`: `chatty-server purge`, which has every linked server purge in turn

mod command;
mod protocol;
mod steps;
mod worker;

pub(crate) use command::PurgeCommand;
pub(crate) use protocol::PurgeBoard;
pub(crate) use steps::LocalPurge;
pub(crate) use worker::run;
