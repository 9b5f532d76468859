//! Asks a cluster's servers for their status, so that `chatty-server up` can wait until they are
//! ready. It connects as an ordinary client, as `chatty status` does.
//!
//! The result is a list with an entry for each server, which is `None` if the server didn't answer.

use std::time::Duration;

use bytes::BufMut as _;
use chatty_core::session::{Item, LinkState, Plain, Request, ServerState, Status};
use chatty_core::wire::Wire as _;
use chatty_net::{Endpoint, FrameReader, FrameWriter, Trust};
use chatty_services::init::Cluster;

use super::UpError;

/// How long a server may take to answer, including the time to connect.
const ANSWER_LIMIT: Duration = Duration::from_millis(2500);
/// How long to wait for the servers to learn that the connections are closed.
const CLOSE_LIMIT: Duration = Duration::from_millis(50);
/// The minimum retry delay for a busy server, in milliseconds.
const RETRY_MIN_MS: u32 = 50;

/// The part of a server's [`Status`] that `up` needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ServerStatus {
    /// Its current state.
    pub(super) state: ServerState,
    /// The number of other servers that it is linked to.
    pub(super) link_count: usize,
}

impl ServerStatus {
    fn of(status: &Status) -> Self {
        let link_count = status.links.iter().filter(|link| link.state == LinkState::Up).count();
        Self { state: status.state, link_count }
    }
}

/// Whether all servers have answered.
pub(super) fn all_respond(statuses: &[Option<ServerStatus>]) -> bool {
    statuses.iter().all(Option::is_some)
}

/// Whether all servers are ready and linked to each other.
pub(super) fn all_ready(statuses: &[Option<ServerStatus>]) -> bool {
    let is_ready = |status: ServerStatus| {
        // A server may have more links than this, if servers outside the list have joined.
        let peer_count = statuses.len() - 1;
        status.state == ServerState::Ready && status.link_count >= peer_count
    };
    statuses.iter().all(|status| status.is_some_and(is_ready))
}

/// Asks all servers at the same time. Returns their statuses in the order of `cluster.servers`,
/// with `None` for one that does not answer.
///
/// # Errors
/// [`UpError::Query`] if no server could be queried.
pub(super) fn query_all(cluster: &Cluster) -> Result<Vec<Option<ServerStatus>>, UpError> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| UpError::Query(error.to_string()))?;
    runtime.block_on(query_concurrently(cluster))
}

/// The asynchronous part of [`query_all`].
async fn query_concurrently(cluster: &Cluster) -> Result<Vec<Option<ServerStatus>>, UpError> {
    let endpoint = Endpoint::client().map_err(|error| UpError::Query(error.to_string()))?;
    // Accept only servers with a certificate from this cluster's authority.
    let trust =
        Trust::pinned(cluster.authority).map_err(|error| UpError::Query(error.to_string()))?;

    let mut tasks = Vec::new();
    for server in &cluster.servers {
        let endpoint = endpoint.clone();
        let trust = trust.clone();
        let addr = server.addr.clone();
        tasks.push(tokio::spawn(async move {
            let answer = tokio::time::timeout(ANSWER_LIMIT, query(&endpoint, &trust, &addr)).await;
            answer.ok().flatten()
        }));
    }

    let mut statuses = Vec::new();
    for task in tasks {
        statuses.push(task.await.ok().flatten());
    }

    // Close without giving a reason. A server that misses this lets its connection time out.
    endpoint.close("");
    let _ = endpoint.wait_idle(CLOSE_LIMIT).await;
    Ok(statuses)
}

/// Requests one server's status, and asks again for as long as the server refuses because it is
/// busy. Returns `None` if the connection fails. The caller must set a timeout.
async fn query(endpoint: &Endpoint, trust: &Trust, addr: &str) -> Option<ServerStatus> {
    let (_, connection) = endpoint.dial_name(addr, trust, ANSWER_LIMIT).await.ok()?;
    let (send, receive) = connection.open_bi().await.ok()?;
    let mut writer = FrameWriter::new(send);
    let mut reader = FrameReader::new(receive);

    let request = Request::Status(Plain { request: Status::SHORT_REQUEST });
    let mut body = Vec::new();
    request.encode_body(&mut body);

    loop {
        writer.push(request.kind(), |buffer| buffer.put_slice(&body)).ok()?;
        writer.flush().await.ok()?;

        // Read frames until one is either the status or a refusal.
        let retry_ms = loop {
            let frame = reader.next().await.ok()??;
            match Item::decode(frame.kind, &frame.body) {
                // A status with many rooms comes in several frames. Only their lists of rooms
                // differ, so the first frame is enough.
                Ok(Item::Status(status)) => return Some(ServerStatus::of(&status)),
                Ok(Item::Refused(refused)) => break refused.retry_ms,
                _ => {}
            }
        };
        tokio::time::sleep(Duration::from_millis(retry_ms.max(RETRY_MIN_MS).into())).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_is_ready_when_all_servers_are_ready_and_linked() {
        let status = |state, link_count| Some(ServerStatus { state, link_count });
        let ready = status(ServerState::Ready, 2);
        assert!(all_ready(&[ready, ready, ready]));
        for other in [None, status(ServerState::Ready, 1), status(ServerState::CatchingUp, 2)] {
            assert!(!all_ready(&[ready, other, ready]), "{other:?}");
        }
    }
}
