//! What a running chatty server does beside its message path, which is in [`chatty_runtime`].
//!
//! `run` starts and stops all parts of a server, as its [`config`] describes them. `gateway` serves
//! the web app, the HTTP API and IRC. The operator's commands arrive through [`control`] and are
//! executed by `operator`. New servers join through `enrolment`, and [`init`] creates the folders of
//! a cluster with a fixed list. `search` indexes the events that a `follower` reads. `push` sends
//! Web Push notifications, and `sso` talks to the single sign-on provider.
//!
//! The stable paths of this crate's public items are in `chatty-server`.

// Use the `console` module instead: it does not panic when its output is closed.
#![warn(clippy::print_stdout, clippy::print_stderr)]

pub mod run;
pub mod config;
mod calls;
pub mod check;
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
