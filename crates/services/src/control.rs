//! The control protocol between `chatty-server` commands and a running server. It uses
//! `control.sock` in the data folder, which only the server's user and root can access. The server
//! side is in `operator`.
//!
//! Each connection carries one command, a JSON line such as `{"do":"drain"}`. The replies are JSON
//! lines too, and the last one has `done` or `error`. A backup is the exception: its bytes follow
//! the first reply, until the end of the stream. So do a part of an export, and the requests and
//! responses of an import.

mod client;
mod socket;

use chatty_core::id::{AccountId, RoomId, ServerName};
use chatty_core::time::Key;
use chatty_core::types::secret::Secret;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncWrite, AsyncWriteExt as _};

pub(crate) use client::export;
pub use client::{
    ControlError, backup, confirm_date, drain, live_link, owner_link, purge, reload, reset_link,
};
#[doc(hidden)]
pub use client::{
    email, first_owner_link, has_owner, import, links, listen_address, ready, roster, settings, sso,
};
pub(crate) use socket::Socket;

/// What precedes the browser's version of an owner link in a progress message.
#[doc(hidden)]
pub const BROWSER_LINK_NOTE: &str = "Open this link in a browser: ";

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
    /// The same with the cluster's keys.
    BackupWithKeys,
    /// Fail unless the server accepts clients.
    Ready,
    /// Reply with the [`LinkSummary`] in JSON.
    Links,
    /// Send a part of an export.
    Export {
        /// Which part.
        query: ExportQuery,
    },
    /// Remove deleted text from the files of all linked servers.
    Purge,
    /// Start the protocol in `import/protocol.rs`.
    Import,
    /// Create a link to the `/live` dashboard.
    Live,
    /// Make a link for a new owner of the cluster.
    Owner,
    /// The same, but the link works only while there is no owner.
    FirstOwner,
    /// Reply with `true` or `false`.
    HasOwner,
    /// Make a password reset link.
    Reset {
        /// The account's name.
        nick: String,
    },
    /// Change or query the cluster's servers.
    Roster {
        /// What to do.
        command: RosterCommand,
    },
    /// Read or change the cluster settings.
    Settings {
        /// What to do.
        command: SettingsCommand,
    },
    /// Check single sign-on.
    Sso {
        /// What to change if the check passes.
        setup: Option<SsoSetup>,
    },
    /// Set up, test or turn off email.
    Email {
        /// What to do.
        command: EmailCommand,
    },
}

/// What an export asks for. The responses are defined in `export.rs`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ExportQuery {
    /// The next conversation.
    Step { after: Option<RoomId> },
    /// A conversation's next messages.
    Page { room: RoomId, after: Key },
    /// A room's pins and settings.
    Details { room: RoomId },
    /// A user's profile.
    User { account: AccountId },
    /// The custom emoji.
    Emoji,
    /// A photo or an emoji. Its ID is text, because its numbers are too large for JSON.
    Image { id: String },
}

/// A command that needs a roster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[doc(hidden)]
pub enum RosterCommand {
    /// Make a join link for this many servers.
    Invite { places: u8 },
    /// Make all join links invalid.
    RevokeLinks,
    /// Remove a server.
    Remove { name: ServerName },
    /// Correct a server's host:port.
    SetAddress { name: ServerName, address: String },
    /// Set its host:port for clients.
    SetClientAddress { name: ServerName, address: String },
    /// Move a server to a site, or to the main one.
    SetSite { name: ServerName, site: Option<chatty_core::types::site::Site> },
    /// Start a new era without these servers.
    Recover { lost: Vec<ServerName> },
    /// Wait until this server is a full member that accepts clients.
    AwaitReady,
}

/// How a server is connected to its cluster.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[doc(hidden)]
pub struct LinkSummary {
    /// Whether it accepts clients.
    pub is_ready: bool,
    /// The members that respond on a link.
    pub linked: Vec<ServerName>,
    /// The voters and the servers of its own site that don't.
    pub missing: Vec<ServerName>,
    /// Whether it is at a site without a vote, and reaches no majority.
    pub is_away: bool,
    pub is_rolled_back: bool,
    pub has_forks: bool,
    /// Servers before 0.5.0 name none.
    #[serde(default)]
    pub versions: std::collections::BTreeMap<ServerName, String>,
    /// Whether it rejects writes. Servers before 0.5.0 don't say.
    #[serde(default)]
    pub is_read_only: bool,
    /// Why TCP listeners are not bound. Servers before 0.5.0 name none.
    #[serde(default)]
    pub bind_failures: Vec<String>,
}

/// A command about the cluster settings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[doc(hidden)]
pub enum SettingsCommand {
    /// Reply with all [`SettingRow`]s in JSON.
    List,
    /// Reply with what a change would erase, or with nothing if it needs no confirmation.
    Preview(SettingChange),
    /// Make a change.
    Change(SettingChange),
}

/// A setting's new value, or its removal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub struct SettingChange {
    pub key: String,
    pub value: Option<String>,
}

/// New settings for single sign-on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub struct SsoSetup {
    pub changes: Vec<SettingChange>,
    pub secret: Option<Secret>,
    pub is_forced: bool,
}

/// A command about email.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[doc(hidden)]
#[non_exhaustive]
pub enum EmailCommand {
    Setup { changes: Vec<SettingChange>, password: Option<Secret>, is_forced: bool },
    Test { to: String },
    Off,
}

/// A setting's value on one server, and where it comes from.
#[derive(Serialize, Deserialize)]
#[doc(hidden)]
pub struct SettingRow {
    pub key: String,
    pub value: String,
    pub source: String,
    pub(crate) description: String,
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

impl Reply {
    /// Writes it as a line of JSON.
    pub(crate) async fn send(&self, to: &mut (impl AsyncWrite + Unpin)) -> std::io::Result<()> {
        let mut line = serde_json::to_vec(self)?;
        line.push(b'\n');
        to.write_all(&line).await
    }
}

#[cfg(test)]
mod tests;
