//! Supports the process of a running server. `crate::run` and the `chatty-server` program use these
//! modules. The event loop itself is in the crate [`chatty_runtime`].
//!
//! - `crash_loop` delays the start of a server that keeps crashing.
//! - `reload` reloads the certificates and the log level.
//! - `restart` restarts the process, so that it repairs a damaged database.
//! - `salvage` recovers the events that only the damaged database has, after that repair.
//! - `signals` handles SIGTERM, SIGINT and SIGHUP.
//! - `threads` chooses the number of worker threads.
//! - `watchdog` terminates the process if its event loop is stalled.
//! - `stored_settings` logs changes of the cluster settings, and copies them to a file.

#[doc(hidden)]
pub mod crash_loop;
pub(crate) mod reload;
#[doc(hidden)]
pub mod restart;
pub(crate) mod salvage;
#[doc(hidden)]
pub mod signals;
pub(crate) mod threads;
pub mod watchdog;
#[doc(hidden)]
pub mod stored_settings;
