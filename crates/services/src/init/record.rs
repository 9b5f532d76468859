//! The files that describe a cluster: `cluster.toml` for the authority, and `client.toml` for
//! clients.

use chatty_core::id::{ClusterId, Generation, ServerId, ServerName};
use chatty_core::session::ServerAddr;
use chatty_net::Fingerprint;
use chatty_runtime::system::files::{self, FileError, Readable};
use chatty_runtime::system::random::NoRandomness;
use serde::{Deserialize, Serialize};

use super::{InitError, Layout};
use crate::config::{self, ConfigError, RawServer};

/// The contents of `cluster.toml`: the identities that the authority has issued certificates for.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Record {
    pub(super) cluster: ClusterId,
    #[serde(rename = "servers")]
    pub(super) slots: Vec<NameRecord>,
}

/// The newest certificate issued for a server name.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct NameRecord {
    pub(super) name: ServerName,
    pub(super) addr: String,
    pub(super) generation: Generation,
    pub(super) server: ServerId,
}

impl Record {
    pub(super) fn new(cluster: ClusterId, servers: &[ServerAddr]) -> Result<Self, NoRandomness> {
        let mut slots = Vec::with_capacity(servers.len());
        for server in servers {
            slots.push(NameRecord::first(server.name.clone(), server.addr.clone())?);
        }
        Ok(Self { cluster, slots })
    }

    /// The record of a cluster, if there is one.
    pub(super) fn load(layout: &Layout) -> Result<Option<Self>, InitError> {
        let file = layout.record();
        if !files::exists(&file)? {
            return Ok(None);
        }
        Ok(Some(config::from_toml(&file, &files::read(&file)?)?))
    }

    pub(super) fn save(&self, layout: &Layout) -> Result<(), FileError> {
        let head =
            "# The certificates issued by this cluster's authority. Written by chatty-server.\n\n";
        // This cannot fail, because TOML can represent all of these types.
        let text = toml::to_string(self).unwrap_or_default();
        files::write(&layout.record(), &format!("{head}{text}"), Readable::ByOwner)
    }

    /// Returns the index of the named server in `slots`.
    pub(super) fn position(&self, name: &str) -> Result<usize, InitError> {
        let found = self.slots.iter().position(|record| record.name.as_str() == name);
        found.ok_or_else(|| self.unknown(name))
    }

    /// The error for a server name that is not in the record.
    pub(super) fn unknown(&self, name: &str) -> InitError {
        let known: Vec<&str> = self.slots.iter().map(|record| record.name.as_str()).collect();
        InitError::NoServer { name: name.to_owned(), known: known.join(", ") }
    }

    pub(super) fn servers(&self) -> Vec<ServerAddr> {
        self.slots
            .iter()
            .map(|record| ServerAddr { name: record.name.clone(), addr: record.addr.clone() })
            .collect()
    }
}

/// The contents of `client.toml`.
pub(super) struct ClientFile {
    pub(super) cluster: ClusterId,
    pub(super) authority: Fingerprint,
    pub(super) servers: Vec<ServerAddr>,
}

/// `client.toml` as it is written, before its values are validated.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct RawClient {
    cluster: ClusterId,
    authority: String,
    servers: Vec<RawServer>,
}

impl ClientFile {
    pub(super) fn load(layout: &Layout) -> Result<Option<Self>, InitError> {
        let file = layout.client();
        if !files::exists(&file)? {
            return Ok(None);
        }

        let raw: RawClient = config::from_toml(&file, &files::read(&file)?)?;
        let invalid = |key: &str, what: String| ConfigError::Value {
            file: file.clone(),
            line: None,
            key: key.to_owned(),
            what,
        };
        let servers =
            config::servers(&raw.servers).map_err(|error| invalid("servers", error.what))?;
        let authority =
            raw.authority.parse().map_err(|error| invalid("authority", format!("{error}")))?;
        Ok(Some(Self { cluster: raw.cluster, authority, servers }))
    }

    pub(super) fn to_toml(&self) -> String {
        let head = "# How clients connect to this cluster. Nothing here is secret.\n\n";
        let servers = self
            .servers
            .iter()
            .map(|server| RawServer { name: server.name.to_string(), addr: server.addr.clone() });
        let raw = RawClient {
            cluster: self.cluster,
            authority: self.authority.to_string(),
            servers: servers.collect(),
        };
        format!("{head}{}", toml::to_string(&raw).unwrap_or_default())
    }
}
