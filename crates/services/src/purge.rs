//! Purges the servers: removes the text of deleted and expired messages from their files.
//!
//! Erasing a message leaves its old bytes in the database's files. A *purge* gets rid of them by
//! copying the current data into a new database. `chatty_runtime::store::purge` does the copying.
//! This module decides when, and has the servers take turns. A server purges by itself within a day
//! (by default) of erasing something, or at once if the operator runs `chatty-server purge`.
//!
//! - `protocol` defines the status through which linked servers request and report purges.
//! - `worker` is each server's task that executes those requests and starts scheduled purges.
//! - `steps` has what one server does for a purge.
//! - `command` executes `chatty-server purge`, by sending requests to every server's worker.

mod command;
mod protocol;
mod steps;
mod worker;

pub(crate) use command::PurgeCommand;
pub(crate) use protocol::PurgeBoard;
pub(crate) use steps::LocalPurge;
pub(crate) use worker::run;
