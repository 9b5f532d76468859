//! Remembers the servers that a cluster last announced, so that a URL or `client.toml` keeps
//! working after all the servers in it have been replaced. Each cluster has one file, which is
//! named after the fingerprint of its certificate authority.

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
    servers: Vec<ServerAddr>,
    /// The addresses that the user gave last time.
    given: Vec<String>,
    /// The address that answered then.
    reached: Option<String>,
}

/// The saved list of one cluster.
#[derive(Default)]
pub(crate) struct LearnedServers {
    file: Option<PathBuf>,
    /// The addresses that the user gave.
    given: Vec<String>,
    saved: Saved,
}

impl LearnedServers {
    /// Reads the list from the user's state folder. A missing or damaged file is an empty list.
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

    /// The saved servers that the user did not give.
    pub(crate) fn additional(&self) -> impl Iterator<Item = &ServerAddr> {
        let servers = self.saved.servers.iter().take(SERVERS_MAX);
        servers.filter(|server| is_address(&server.addr) && !self.given.contains(&server.addr))
    }

    /// The address to dial first, or `None` if there are no additional servers. Either those or the
    /// given ones may be unreachable from here, and each silent one would delay the start.
    pub(crate) fn first(&self) -> Option<String> {
        self.additional().next()?;

        match &self.saved.reached {
            Some(reached) if self.saved.given == self.given => Some(reached.clone()),
            _ => self.given.first().cloned(),
        }
    }

    /// Saves the list that the server at `reached` announced, unless it adds nothing. Failure is
    /// ignored: the next process just has only the given addresses.
    pub(crate) fn update(&mut self, servers: &[ServerAddr], reached: &str) {
        let has_additional = servers.iter().any(|server| !self.given.contains(&server.addr));
        let adds_nothing = !has_additional && self.saved.servers.is_empty();
        if servers.is_empty() || adds_nothing {
            return;
        }

        let saved = Saved {
            servers: servers.iter().take(SERVERS_MAX).cloned().collect(),
            given: self.given.clone(),
            reached: has_additional.then(|| reached.to_owned()),
        };
        if saved != self.saved
            && let Some(file) = &self.file
            && let Ok(text) = serde_json::to_vec(&saved)
        {
            let _ =
                private_files::create_parent(file).and_then(|()| private_files::write(file, &text));
        }
        self.saved = saved;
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
        assert!(!folder.exists() && load("a:1").first().is_none(), "nothing is new");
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
