//! Reads and writes the two files that describe a cluster in its folder.
//!
//! `cluster.toml` is the [`Record`] of the cluster's certificate authority. It has the newest
//! identity that was issued for each server. `client.toml` is the [`ClientFile`], which tells
//! clients where the servers are and how to verify them.

use chatty_core::id::{ClusterId, Generation, ServerId, ServerName};
use chatty_core::session::ServerAddr;
use chatty_net::Fingerprint;
use chatty_net::pki::Identity;
use chatty_runtime::system::files::{self, FileError, Readable};
use chatty_runtime::system::random::{self, NoRandomness};
use serde::{Deserialize, Serialize};

use super::{InitError, Layout};
use crate::config::{self, ConfigError, RawServer};

/// The generation of a server's first certificate.
const FIRST_GENERATION: Generation = 0;

/// The contents of `cluster.toml`: the identities that the authority has issued certificates for.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Record {
    pub(super) cluster: ClusterId,
    /// One entry for each server name. *Slot* is another word for a server name.
    #[serde(rename = "servers")]
    pub(super) slots: Vec<ServerEntry>,
}

/// One server in the record: its address, and the newest identity that was issued for its name.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ServerEntry {
    pub(super) name: ServerName,
    /// The `host:port` that the server was created with.
    pub(super) addr: String,
    /// How often the server has been given a new identity.
    pub(super) generation: Generation,
    /// The ID of the server's data folder. Each generation has a new one.
    pub(super) server: ServerId,
}

impl Record {
    /// Creates the record of a new cluster, with a first identity for each server.
    pub(super) fn new(cluster: ClusterId, servers: &[ServerAddr]) -> Result<Self, NoRandomness> {
        let mut entries = Vec::with_capacity(servers.len());
        for server in servers {
            entries.push(ServerEntry {
                name: server.name.clone(),
                addr: server.addr.clone(),
                generation: FIRST_GENERATION,
                server: ServerId::new(random::bits128()?),
            });
        }
        Ok(Self { cluster, slots: entries })
    }

    /// Reads `cluster.toml`, or returns `None` if it doesn't exist.
    pub(super) fn load(layout: &Layout) -> Result<Option<Self>, InitError> {
        let file = layout.record();
        if !files::exists(&file)? {
            return Ok(None);
        }

        let text = files::read(&file)?;
        Ok(Some(config::from_toml(&file, &text)?))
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
        let found = self.slots.iter().position(|entry| entry.name.as_str() == name);
        found.ok_or_else(|| self.no_such_server(name))
    }

    /// Returns the named server's entry.
    pub(super) fn entry_mut(&mut self, name: &str) -> Result<&mut ServerEntry, InitError> {
        let index = self.position(name)?;
        Ok(&mut self.slots[index])
    }

    /// The identity that an entry describes, as it appears in a certificate.
    pub(super) fn identity(&self, entry: &ServerEntry) -> Identity {
        Identity {
            cluster: self.cluster,
            slot: entry.name.clone(),
            generation: entry.generation,
            server: entry.server,
        }
    }

    /// The error for a server name that is not in the record.
    fn no_such_server(&self, name: &str) -> InitError {
        let known: Vec<&str> = self.slots.iter().map(|entry| entry.name.as_str()).collect();
        InitError::NoServer { name: name.to_owned(), known: known.join(", ") }
    }

    /// The servers' names and addresses.
    pub(super) fn servers(&self) -> Vec<ServerAddr> {
        self.slots
            .iter()
            .map(|entry| ServerAddr { name: entry.name.clone(), addr: entry.addr.clone() })
            .collect()
    }
}

/// The contents of `client.toml`.
pub(super) struct ClientFile {
    pub(super) cluster: ClusterId,
    /// The fingerprint of the authority's certificate.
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
    /// Reads and validates `client.toml`, or returns `None` if it doesn't exist.
    pub(super) fn load(layout: &Layout) -> Result<Option<Self>, InitError> {
        let file = layout.client();
        if !files::exists(&file)? {
            return Ok(None);
        }

        let raw: RawClient = config::from_toml(&file, &files::read(&file)?)?;
        let invalid_value = |key: &str, what: String| ConfigError::Value {
            file: file.clone(),
            line: None,
            key: key.to_owned(),
            what,
        };
        let servers =
            config::servers(&raw.servers).map_err(|error| invalid_value("servers", error.what))?;
        let authority = raw
            .authority
            .parse()
            .map_err(|error| invalid_value("authority", format!("{error}")))?;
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
        // This cannot fail, because TOML can represent all of these types.
        format!("{head}{}", toml::to_string(&raw).unwrap_or_default())
    }
}
