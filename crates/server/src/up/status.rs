//! Queries the status of a cluster's servers as an ordinary client, like `chatty status`.

use std::time::Duration;

use bytes::BufMut as _;
use chatty_core::id::RequestId;
use chatty_core::session::{Item, LinkState, Plain, Request, ServerState, Status};
use chatty_core::wire::Wire as _;
use chatty_net::{Endpoint, FrameReader, FrameWriter, Trust};
use chatty_services::init::Cluster;

use super::UpError;

/// Time for a server to answer.
const ANSWER_LIMIT: Duration = Duration::from_millis(2500);
/// How long the servers have to receive the close.
const CLOSE_LIMIT: Duration = Duration::from_millis(50);
/// The minimum retry delay for a busy server, in milliseconds.
const RETRY_MIN_MS: u32 = 50;

/// The status of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ServerStatus {
    /// Its current state.
    pub(super) state: ServerState,
    /// The number of servers that it is linked to.
    pub(super) linked: usize,
}

impl ServerStatus {
    fn of(status: &Status) -> Self {
        let linked = status.links.iter().filter(|link| link.state == LinkState::Up).count();
        Self { state: status.state, linked }
    }
}

/// Whether all servers have answered.
pub(super) fn all_respond(seen: &[Option<ServerStatus>]) -> bool {
    seen.iter().all(Option::is_some)
}

/// Whether all servers are ready and linked to each other.
pub(super) fn all_ready(seen: &[Option<ServerStatus>]) -> bool {
    // There are more links if servers outside the cluster's folder have joined.
    let is_ready = |status: ServerStatus| {
        status.state == ServerState::Ready && status.linked + 1 >= seen.len()
    };
    seen.iter().all(|server| server.is_some_and(is_ready))
}

/// Asks all servers at the same time; `None` for one that does not answer.
///
/// # Errors
/// [`UpError::Query`] if no server could be queried.
pub(super) fn query_all(cluster: &Cluster) -> Result<Vec<Option<ServerStatus>>, UpError> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| UpError::Query(error.to_string()))?;
    runtime.block_on(query_concurrently(cluster))
}

async fn query_concurrently(cluster: &Cluster) -> Result<Vec<Option<ServerStatus>>, UpError> {
    let endpoint = Endpoint::client().map_err(|error| UpError::Query(error.to_string()))?;
    let trust =
        Trust::pinned(cluster.authority).map_err(|error| UpError::Query(error.to_string()))?;
    let mut requests = Vec::new();
    for server in &cluster.servers {
        let endpoint = endpoint.clone();
        let trust = trust.clone();
        let addr = server.addr.clone();
        requests.push(tokio::spawn(async move {
            let answer = tokio::time::timeout(ANSWER_LIMIT, query(&endpoint, &trust, &addr)).await;
            answer.ok().flatten()
        }));
    }

    let mut seen = Vec::new();
    for answer in requests {
        seen.push(answer.await.ok().flatten());
    }
    endpoint.close("");

    // Servers that miss the close will time out.
    let _ = endpoint.wait_idle(CLOSE_LIMIT).await;
    Ok(seen)
}

/// Requests one server's status, and asks again for as long as the server refuses. The caller sets
/// the timeout.
async fn query(endpoint: &Endpoint, trust: &Trust, addr: &str) -> Option<ServerStatus> {
    let (_, connection) = endpoint.dial_name(addr, trust, ANSWER_LIMIT).await.ok()?;
    let (send, receive) = connection.open_bi().await.ok()?;
    let mut writer = FrameWriter::new(send);
    let mut reader = FrameReader::new(receive);
    let request = Request::Status(Plain { request: RequestId(1) });
    let mut body = Vec::new();
    request.encode_body(&mut body);

    loop {
        writer.push(request.kind(), |to| to.put_slice(&body)).ok()?;
        writer.flush().await.ok()?;
        let wait_ms = loop {
            let frame = reader.next().await.ok()??;
            match Item::decode(frame.kind, &frame.body) {
                // The rooms may come in several parts, but each part has all other fields.
                Ok(Item::Status(status)) => return Some(ServerStatus::of(&status)),
                Ok(Item::Refused(refused)) => break refused.retry_ms,
                _ => {}
            }
        };
        tokio::time::sleep(Duration::from_millis(wait_ms.max(RETRY_MIN_MS).into())).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_is_ready_when_all_servers_are_ready_and_linked() {
        let seen = |state, linked| Some(ServerStatus { state, linked });
        let ready = seen(ServerState::Ready, 2);
        assert!(all_ready(&[ready, ready, ready]));
        for other in [None, seen(ServerState::Ready, 1), seen(ServerState::CatchingUp, 2)] {
            assert!(!all_ready(&[ready, other, ready]), "{other:?}");
        }
    }
}
