//! The operator's words to a running server, and the socket that they go through: `control.sock` in
//! its data folder, for whoever may write there (the server's user and root). What the server does
//! about them is in `operator`.
//!
//! One connection, one command. The command is one line, an object such as `{"do":"drain"}`; the
//! answers are objects too, one a line, and the last of them has `done` or `error`. A backup is the
//! exception: after its first line the bytes of the backup follow until the end.

mod ask;
mod socket;

use serde::{Deserialize, Serialize};

pub(crate) use ask::listens;
pub use ask::{AskError, backup, drain, live_link, owner_link, reload, reset_link};
pub(crate) use socket::Socket;

/// What the operator wants.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "do", rename_all = "lowercase", deny_unknown_fields)]
pub(crate) enum Command {
    /// Send the clients away, wait until the log is everywhere, stop.
    Drain {
        /// The most milliseconds that this may take.
        limit_ms: u64,
        /// What to do if it takes longer.
        #[serde(default)]
        otherwise: Otherwise,
    },
    /// Read the certificate's files and the log's level again.
    Reload,
    /// Tell the UDP address where it listens.
    Where,
    /// Give everything that is on disk.
    Backup,
    /// Make a link to the cluster's page `/live`.
    Live,
    /// Make a link for a new owner of the cluster.
    Owner,
    /// Make a password reset link.
    Reset {
        /// The account's name.
        nick: String,
    },
}

/// What becomes of a server that is not drained in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Otherwise {
    /// It goes on.
    #[default]
    Resume,
    /// It stops all the same, and says what it leaves behind.
    Stop,
}

/// What the server answers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Reply {
    /// How it goes.
    Progress(String),
    /// It is done.
    Done(String),
    /// It is not, and why; nothing was changed.
    Error(String),
    /// The bytes follow.
    Bytes,
}

#[cfg(test)]
mod tests;
