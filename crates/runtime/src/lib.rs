//! The message path of a chatty server: the network and disk I/O around one *replica*, which is
//! the server's pure state machine from [`chatty_core`].
//!
//! One task, the event loop in `driver`, owns the replica. All other tasks reach the replica
//! through the loop's `inbox`. Those in `links` talk to other servers, and those in `gateway` to
//! clients. [`store`] is the database. `files` stores attached files and copies them between
//! servers.
//!
//! Optimising code makes builds slower, so the quick build optimises this crate but not
//! `chatty-services`. Code that few messages pass through belongs there. An `async fn` is compiled
//! in the crate that spawns it, so this crate spawns its own busy tasks.
//!
//! Other programs should import this crate's public items from `chatty-server`, where their paths
//! are stable.

// Printing can block, and panics when the output is closed.
#![warn(clippy::print_stdout, clippy::print_stderr)]

pub mod store;
pub mod system;
#[doc(hidden)]
pub mod driver;
#[doc(hidden)]
pub mod inbox;
#[doc(hidden)]
pub mod cluster_state;
pub mod heartbeat;
#[doc(hidden)]
pub mod measurements;
#[doc(hidden)]
pub mod accept;
#[doc(hidden)]
pub mod links;
#[doc(hidden)]
pub mod gateway;
#[doc(hidden)]
pub mod transport;
#[doc(hidden)]
pub mod files;
mod passwords;
