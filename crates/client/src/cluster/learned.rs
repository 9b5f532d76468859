//! Remembers the servers that a cluster last announced, so that a URL or `client.toml` keeps
//! working after all the servers in it have been replaced.
//!
//! The *given* addresses are those in the user's URL or `client.toml`. The *additional* servers are
//! the announced ones whose addresses are not among them. A session tries both.
//!
//! Each cluster has one JSON file in the user's state folder, named after the fingerprint of its
//! certificate authority.

use std::path::PathBuf;

use chatty_net::is_address;
use chatty_protocol::session::ServerAddr;
use serde::{Deserialize, Serialize};

use super::Cluster;
use crate::private_files;

/// The maximum number of saved servers.
const SERVERS_MAX: usize = 256;

/// The contents of a cluster's file.
#[derive(Default, PartialEq, Eq, Serialize, Deserialize)]
struct Saved {
    /// The servers that the cluster last announced.
    servers: Vec<ServerAddr>,
    /// The given addresses of the process that saved this file.
    given: Vec<String>,
    /// The address at which that process reached a server. `None` if it learned of no additional
    /// servers.
    reached: Option<String>,
}

/// The servers that were learned from one cluster. The default value has no file, and saves
/// nothing.
#[derive(Default)]
pub(crate) struct LearnedServers {
    /// The cluster's file, if there is a place for one.
    file: Option<PathBuf>,
    /// The given addresses of this process.
    given: Vec<String>,
    /// What was last read from the file or written to it.
    saved: Saved,
}

impl LearnedServers {
    /// Reads the cluster's file. A missing or damaged file counts as having no servers.
    pub(crate) fn load(cluster: &Cluster) -> Self {
        let name = format!("chatty/servers/{}.json", cluster.authority);
        Self::load_from(private_files::state_folder().map(|folder| folder.join(name)), cluster)
    }

    fn load_from(file: Option<PathBuf>, cluster: &Cluster) -> Self {
        let read = |file| serde_json::from_slice(&std::fs::read(file).ok()?).ok();
        let saved = file.as_ref().and_then(read).unwrap_or_default();

        let named = cluster.servers.iter().map(|server| &server.addr);
        let given = named.chain(&cluster.seeds).cloned().collect();
        Self { file, given, saved }
    }

    /// The saved servers whose addresses are valid and not among the given ones.
    pub(crate) fn additional(&self) -> impl Iterator<Item = &ServerAddr> {
        let servers = self.saved.servers.iter().take(SERVERS_MAX);
        servers.filter(|server| is_address(&server.addr) && !self.given.contains(&server.addr))
    }

    /// The address to dial first, or `None` if any will do because there are no additional servers.
    ///
    /// Either the additional or the given addresses may be unreachable from here, and each one that
    /// doesn't answer would delay the start. So this is the address that worked last time, unless
    /// the user has given other addresses since.
    pub(crate) fn first(&self) -> Option<String> {
        let has_additional = self.additional().next().is_some();
        if !has_additional {
            return None;
        }

        match &self.saved.reached {
            Some(reached) if self.saved.given == self.given => Some(reached.clone()),
            _ => self.given.first().cloned(),
        }
    }

    /// Saves the `servers` that the server at the address `reached` has announced. A failure to
    /// write is ignored: the next process just has only the given addresses.
    pub(crate) fn update(&mut self, servers: &[ServerAddr], reached: &str) {
        let has_additional = servers.iter().any(|server| !self.given.contains(&server.addr));
        // A list without additional servers is only worth saving if it replaces an earlier list.
        let adds_nothing = !has_additional && self.saved.servers.is_empty();
        if servers.is_empty() || adds_nothing {
            return;
        }

        let updated = Saved {
            servers: servers.iter().take(SERVERS_MAX).cloned().collect(),
            given: self.given.clone(),
            reached: has_additional.then(|| reached.to_owned()),
        };
        if updated != self.saved
            && let Some(file) = &self.file
            && let Ok(text) = serde_json::to_vec(&updated)
        {
            let _ =
                private_files::create_parent(file).and_then(|()| private_files::write(file, &text));
        }
        self.saved = updated;
    }
}

#[cfg(test)]
mod tests {
    use chatty_protocol::id::ServerName;

    use super::*;

    #[test]
    fn the_latest_list_is_used_and_the_last_reached_server_comes_first() {
        let folder = std::env::temp_dir().join(format!("chatty-learned-{}", std::process::id()));
        let load = |given: &str| {
            let cluster = Cluster::parse_url(&format!("chatty://{given}/#{}", "0".repeat(64)));
            LearnedServers::load_from(Some(folder.join("list.json")), &cluster.unwrap())
        };
        let [a, b, c] = ["a", "b", "c"].map(|name| ServerAddr {
            name: ServerName::new(name).unwrap(),
            addr: format!("{name}:1"),
        });

        load("a:1").update(std::slice::from_ref(&a), "a:1");
        assert!(
            !folder.exists() && load("a:1").first().is_none(),
            "a list of only the given servers must not be saved"
        );
        load("a:1").update(&[a, b], "a:1");
        load("a:1").update(std::slice::from_ref(&c), "c:1");
        assert_eq!(load("a:1").additional().collect::<Vec<_>>(), [&c]);
        assert_eq!(load("a:1").first().as_deref(), Some("c:1"));
        assert_eq!(load("tunnel:1").first().as_deref(), Some("tunnel:1"));

        std::fs::write(folder.join("list.json"), "{").unwrap();
        assert_eq!(load("a:1").additional().count(), 0);
        std::fs::remove_dir_all(&folder).unwrap();
    }
}
