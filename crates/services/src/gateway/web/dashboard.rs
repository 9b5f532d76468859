//! Collects the data for the `/live` dashboard, which fetches it from `/live.json`.
//!
//! The data is a report on every server of the cluster, the same that `chatty status` shows. To
//! make it, this server connects to each server over QUIC, as an ordinary client would, and
//! requests its status. The report is cached for a moment.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use chatty_core::id::RequestId;
use chatty_core::session::{Item, Plain, Request, ServerAddr, ServerReport, Status};
use chatty_core::wire::Wire as _;
use chatty_net::{CredentialsError, Endpoint, Fingerprint, FrameReader, FrameWriter, Trust};
use chatty_runtime::cluster_state::ClusterWatch;
use chatty_runtime::system::wall_clock::unix_ms;
use tokio::sync::Mutex;
use tokio::task::JoinSet;
use tokio::time::Instant;

/// How long to wait for one server's status.
const STATUS_TIMEOUT: Duration = Duration::from_millis(1500);
/// How long a report is cached, so that many viewers cost no more than one.
const CACHE_FOR: Duration = Duration::from_millis(900);

/// Makes the reports on the cluster. Clones share the cache.
#[derive(Clone)]
pub(super) struct Dashboard {
    /// Provides the current list of servers.
    cluster: ClusterWatch,
    /// Which certificates to accept from the servers.
    trust: Trust,
    state: Arc<Mutex<State>>,
}

/// What is kept from one report to the next.
#[derive(Default)]
struct State {
    /// The QUIC endpoint from which the servers are dialled. It is created on first use.
    endpoint: Option<Endpoint>,
    cached: Option<CachedReport>,
}

/// The latest report.
struct CachedReport {
    made_at: Instant,
    json: Bytes,
}

impl Dashboard {
    /// Creates a dashboard that trusts the servers whose certificates `authority` has signed.
    ///
    /// # Errors
    /// See [`Trust::pinned`].
    pub(super) fn new(
        cluster: ClusterWatch,
        authority: Fingerprint,
    ) -> Result<Self, CredentialsError> {
        let trust = Trust::pinned(authority)?;
        Ok(Self { cluster, trust, state: Arc::default() })
    }

    /// Returns a JSON array with a [`ServerReport`] for each server, in the order of the cluster's
    /// member list.
    ///
    /// # Errors
    /// If a socket cannot be opened.
    pub(super) async fn report(&self) -> Result<Bytes, String> {
        // Concurrent requests wait here and share the result.
        let mut state = self.state.lock().await;
        if let Some(cached) = &state.cached
            && cached.made_at.elapsed() < CACHE_FOR
        {
            return Ok(cached.json.clone());
        }

        let endpoint = match state.endpoint.clone() {
            Some(endpoint) => endpoint,
            None => {
                let endpoint = Endpoint::client().map_err(|error| error.to_string())?;
                state.endpoint.insert(endpoint).clone()
            }
        };

        let servers = self.query_all(&endpoint).await;
        let json = Bytes::from(serde_json::to_vec(&servers).map_err(|error| error.to_string())?);
        state.cached = Some(CachedReport { made_at: Instant::now(), json: json.clone() });
        Ok(json)
    }

    /// Queries all servers at the same time.
    async fn query_all(&self, endpoint: &Endpoint) -> Vec<ServerReport> {
        let mut requests = JoinSet::new();
        let members = self.cluster.borrow().members.all.clone();
        for (index, server) in members.into_iter().enumerate() {
            let endpoint = endpoint.clone();
            let trust = self.trust.clone();
            requests.spawn(async move { (index, query(&endpoint, &trust, server).await) });
        }

        // The requests finish in any order, so restore that of the member list.
        let mut reports: Vec<(usize, ServerReport)> = requests.join_all().await;
        reports.sort_by_key(|(index, _)| *index);
        reports.into_iter().map(|(_, report)| report).collect()
    }
}

/// Reports on one server. If it fails to answer, the report has the error.
async fn query(endpoint: &Endpoint, trust: &Trust, server: ServerAddr) -> ServerReport {
    let answer =
        tokio::time::timeout(STATUS_TIMEOUT, request_status(endpoint, trust, &server.addr)).await;
    let answer = answer.unwrap_or_else(|_| Err(format!("no answer in {STATUS_TIMEOUT:?}")));
    let now_ms = unix_ms(SystemTime::now());
    ServerReport::of(server.name.to_string(), server.addr, answer, now_ms)
}

/// Connects to a server and requests its status.
async fn request_status(
    endpoint: &Endpoint,
    trust: &Trust,
    address: &str,
) -> Result<Status, String> {
    let dialled = endpoint.dial_name(address, trust, STATUS_TIMEOUT).await;
    let (_, connection) = dialled.map_err(|error| error.to_string())?;
    let (send, receive) = connection.open_bi().await.map_err(|error| error.to_string())?;
    let mut writer = FrameWriter::new(send);
    let mut reader = FrameReader::new(receive);

    // This is the connection's only request, so its ID doesn't matter.
    let request = Request::Status(Plain { request: RequestId(1) });
    let mut body = Vec::new();
    request.encode_body(&mut body);
    let write_body = |buffer: &mut bytes::BytesMut| buffer.extend_from_slice(&body);
    writer.push(request.kind(), write_body).map_err(|error| error.to_string())?;
    writer.flush().await.map_err(|error| error.to_string())?;

    // The status may arrive in several items, each with some of the rooms.
    let mut rooms = Vec::new();
    loop {
        let frame = reader.next().await.map_err(|error| error.to_string())?;
        let frame = frame.ok_or("the server closed the session")?;
        match Item::decode(frame.kind, &frame.body) {
            Ok(Item::Status(mut status)) => {
                rooms.append(&mut status.rooms);
                if !status.more {
                    // Close with error code 0 and no reason.
                    connection.close(0_u32.into(), b"");
                    return Ok(Status { rooms, ..status });
                }
            }
            Ok(Item::Refused(refused)) => return Err(refused.reason),
            // Skip any other item. One that can't be decoded may be from a newer version.
            Ok(_) | Err(_) => {}
        }
    }
}
