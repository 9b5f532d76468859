//! Asks a cluster for its roster, which is the list of its current servers. Every known address is
//! asked at once, and the newest roster wins.

use std::net::SocketAddr;
use std::time::Duration;

use chatty_protocol::features::admin::roster::ServerRoster;
use chatty_protocol::session::ServerAddr;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::{Cluster, LearnedServers, server_folders};
use crate::query;

/// How long a server has to answer.
const ANSWER_LIMIT: Duration = Duration::from_millis(2500);
/// How long to wait for a further answer, which may have a newer list.
const GRACE: Duration = Duration::from_millis(200);

/// A server's roster, and the address at which that server answered.
struct Answer {
    roster: ServerRoster,
    addr: String,
}

impl Cluster {
    /// This cluster with its current servers and their names, which are also saved for later
    /// sessions. It is unchanged if no server answers.
    pub async fn discover(&self) -> Self {
        let mut learned = LearnedServers::load(self);
        let mut queries = start_queries(self, &learned);
        let answers = collect_answers(&mut queries).await;

        // Among equally new rosters, prefer the first to arrive, whose server is the nearest.
        // `max_by_key` returns the last of equals, hence `rev`.
        let Some(newest) = answers.iter().rev().max_by_key(|answer| answer.roster.version) else {
            return self.clone();
        };

        // A roster without a version is a fixed list, which is already in `client.toml`.
        if newest.roster.version.is_none() && !self.servers.is_empty() {
            return self.clone();
        }
        learned.update(&newest.roster.serving, &newest.addr);

        let servers = with_working_addresses(self, &newest.roster.servers, &answers);
        Self { servers, seeds: Vec::new(), ..self.clone() }
    }
}

/// Asks every given or saved address for its roster. A query that fails yields `None`.
fn start_queries(cluster: &Cluster, learned: &LearnedServers) -> JoinSet<Option<Answer>> {
    let servers = cluster.servers.iter().chain(learned.additional());
    let addresses = servers.map(|server| &server.addr).chain(&cluster.seeds);

    let mut queries = JoinSet::new();
    for addr in addresses {
        let cluster = cluster.clone();
        let addr = addr.clone();
        queries.spawn(async move {
            let roster = query::roster(&cluster, &addr, ANSWER_LIMIT).await.ok()?;
            Some(Answer { roster, addr })
        });
    }
    queries
}

/// Returns the answers in order of arrival, once all queries have ended or the rest are too slow.
async fn collect_answers(queries: &mut JoinSet<Option<Answer>>) -> Vec<Answer> {
    let mut answers = Vec::new();
    loop {
        let limit = if answers.is_empty() { ANSWER_LIMIT } else { GRACE };
        let Ok(Some(outcome)) = timeout(limit, queries.join_next()).await else {
            return answers;
        };
        if let Ok(Some(answer)) = outcome {
            answers.push(answer);
        }
    }
}

/// Replaces each server's announced address with the one at which it answered, because that may be
/// the only one that works from here.
fn with_working_addresses(
    cluster: &Cluster,
    servers: &[ServerAddr],
    answers: &[Answer],
) -> Vec<ServerAddr> {
    let folders = server_folders().chain(cluster.folder.clone());
    let local_clusters = folders.filter_map(|folder| Cluster::of_server(&folder));
    let peers: Vec<_> = local_clusters.flat_map(|local| local.seeds).collect();

    // A host name in a URL may lead to any server, unless this machine's server uses it for a peer.
    let leads_to_one_server = |addr: &String| {
        addr.parse::<SocketAddr>().is_ok() || !cluster.seeds.contains(addr) || peers.contains(addr)
    };

    let reachable = servers.iter().map(|server| {
        let answer = answers.iter().find(|answer| {
            answer.roster.sender == server.name && leads_to_one_server(&answer.addr)
        });
        let addr = match answer {
            Some(answer) => &answer.addr,
            None => &server.addr,
        };
        ServerAddr { name: server.name.clone(), addr: addr.clone() }
    });
    reachable.collect()
}
