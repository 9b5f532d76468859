//! Asks a cluster for its current servers.

use std::net::SocketAddr;
use std::time::Duration;

use chatty_protocol::session::ServerAddr;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::{Cluster, LearnedServers, server_folders};
use crate::query;

/// How long a server has to answer.
const ANSWER_LIMIT: Duration = Duration::from_millis(2500);
/// How long to wait for a further answer, which may have a newer list.
const GRACE: Duration = Duration::from_millis(200);

impl Cluster {
    /// This cluster with its current servers and their names, which are also saved for later
    /// sessions. It is unchanged if no server says.
    pub async fn discover(&self) -> Self {
        let mut learned = LearnedServers::load(self);
        let mut queries = JoinSet::new();
        for addr in self
            .servers
            .iter()
            .chain(learned.additional())
            .map(|server| &server.addr)
            .chain(&self.seeds)
        {
            let cluster = self.clone();
            let addr = addr.clone();
            queries.spawn(async move {
                Some((query::roster(&cluster, &addr, ANSWER_LIMIT).await.ok()?, addr))
            });
        }

        let mut answers = Vec::new();
        while let Ok(Some(answer)) =
            timeout(if answers.is_empty() { ANSWER_LIMIT } else { GRACE }, queries.join_next())
                .await
        {
            answers.extend(answer.ok().flatten());
        }

        // Of equals, the first to answer is the nearest.
        let newest = answers.iter().rev().max_by_key(|(roster, _)| roster.version);

        // A fixed list is already in `client.toml`.
        let Some((newest, reached)) =
            newest.filter(|(list, _)| list.version.is_some() || self.servers.is_empty())
        else {
            return self.clone();
        };
        learned.update(&newest.serving, reached);

        // A given address may be the only one that works from here, but a name in a URL may lead to any server,
        // unless this machine's server uses it for a peer.
        let folders = server_folders().chain(self.folder.clone());
        let local = folders.filter_map(|folder| Self::of_server(&folder));
        let peers: Vec<_> = local.flat_map(|cluster| cluster.seeds).collect();
        let is_of_one_server = |addr: &String| {
            addr.parse::<SocketAddr>().is_ok() || !self.seeds.contains(addr) || peers.contains(addr)
        };

        let servers = newest.servers.iter().map(|server| {
            let answer = answers
                .iter()
                .find(|(answer, addr)| answer.sender == server.name && is_of_one_server(addr));
            ServerAddr {
                name: server.name.clone(),
                addr: answer.map_or(&server.addr, |(_, addr)| addr).clone(),
            }
        });
        Self { servers: servers.collect(), seeds: Vec::new(), ..self.clone() }
    }
}
