//! Everything that a running chatty server does apart from its message path, which is in
//! [`chatty_runtime`].
//!
//! - **Setting up.** [`init`] creates the folders of a cluster whose servers are a fixed list in
//!   their configuration. In a cluster with a roster, new servers join through `enrolment`.
//!   [`identity`] loads a server's certificate and keys.
//! - **Running.** `run` starts and stops all parts of a server, as its [`config`] describes them.
//!   `monitoring` looks for problems, and `logging` writes the log.
//! - **Serving users.** `gateway` serves the web app, the HTTP API and IRC. `push` and `email` send
//!   notifications, and `sso` talks to the single sign-on provider. `search` indexes the stored
//!   events, which it reads through `follower`.
//! - **Operating.** The operator's commands arrive through [`control`], and `operator` executes
//!   them. `backup`, `import` and `export` copy data into and out of the cluster.
//!
//! Other programs should use this crate's public items through the `chatty-server` crate, which
//! re-exports them under stable paths.

// `println!` and `eprintln!` panic when their output is closed. Use `system::console` instead.
#![warn(clippy::print_stdout, clippy::print_stderr)]

pub mod run;
pub mod config;
mod calls;
pub mod check;
mod checkpoint_file;
pub mod data_dir;
#[doc(hidden)]
pub mod lineage;
#[doc(hidden)]
pub mod local_state;
pub mod init;
pub mod identity;
pub mod control;
pub mod backup;
mod backup_status;
mod bind_failures;
pub mod runtime;
#[doc(hidden)]
pub mod enrolment;
#[doc(hidden)]
pub mod gateway;
#[doc(hidden)]
pub mod import;
#[doc(hidden)]
pub mod export;
#[doc(hidden)]
pub mod system;
#[doc(hidden)]
pub mod logging;
mod operator;
mod email;
mod monitoring;
mod previews;
mod purge;
mod push;
mod sso;
mod search;
mod texts;
mod follower;
