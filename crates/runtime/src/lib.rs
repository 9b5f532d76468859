//! The message path of a chatty server: the I/O around one [`chatty_core`] replica.
//!
//! One task owns the replica (`driver`). The tasks in `links` and `gateway` talk to other servers
//! and to clients, and reach it through its `inbox`. [`store`] is its database. `files` stores
//! attachments and copies them between servers.
//!
//! The `release` profile optimises this crate, so code that few messages pass through belongs in
//! `chatty-services`. An `async fn` is compiled in the crate that spawns it, so this crate spawns its
//! own busy tasks. The stable paths of its public items are in `chatty-server`.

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
