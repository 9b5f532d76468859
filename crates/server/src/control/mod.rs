//! The control protocol between `chatty-server` commands and a running server. It uses
//! `control.sock` in the data folder, which only the server's user and root can access. The server
//! side is in `operator`.
//!
//! Each connection carries one command, a JSON line such as `{"do":"drain"}`. The replies are JSON
//! lines too, and the last one has `done` or `error`. A backup is the exception: its bytes follow
//! the first reply, until the end of the stream.

mod client;
mod socket;

use serde::{Deserialize, Serialize};

pub(crate) use client::listen_address;
pub use client::{
    ControlError, backup, confirm_date, drain, live_link, owner_link, reload, reset_link,
};
pub(crate) use socket::Socket;

/// An operator's command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "do", rename_all = "lowercase", deny_unknown_fields)]
pub(crate) enum Command {
    /// Move the clients away, wait until the log is replicated, and stop.
    Drain {
        /// The timeout in milliseconds.
        limit_ms: u64,
        /// What to do on timeout.
        #[serde(default)]
        otherwise: OnTimeout,
    },
    /// Reload the certificate files and the log level.
    Reload,
    /// Report the UDP listening address.
    Where,
    /// Confirm a date that has jumped far ahead.
    ConfirmDate,
    /// Send a backup of everything on disk.
    Backup,
    /// Create a link to the `/live` dashboard.
    Live,
    /// Make a link for a new owner of the cluster.
    Owner,
    /// Make a password reset link.
    Reset {
        /// The account's name.
        nick: String,
    },
}

/// What a server does when a drain times out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum OnTimeout {
    /// It keeps running.
    #[default]
    Resume,
    /// It stops anyway, and reports what is not replicated.
    Stop,
}

/// What the server answers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Reply {
    /// A progress message.
    Progress(String),
    /// The command succeeded.
    Done(String),
    /// The command failed for this reason. Nothing was changed.
    Error(String),
    /// The bytes follow.
    Bytes,
}

#[cfg(test)]
mod tests;
