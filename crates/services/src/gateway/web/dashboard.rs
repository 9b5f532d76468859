//! The data of the `/live` dashboard: the same status as `chatty status`, requested from each
//! server as an ordinary client.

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

/// A server has this long to answer.
const STATUS_TIMEOUT: Duration = Duration::from_millis(1500);
/// How long a result is cached, so that many viewers cost no more than one.
const CACHE_FOR: Duration = Duration::from_millis(900);

/// Queries the servers. Clones share the cache.
#[derive(Clone)]
pub(super) struct Dashboard {
    cluster: ClusterWatch,
    trust: Trust,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    /// Created on first use.
    endpoint: Option<Endpoint>,
    /// The last report, and when it was made.
    cached: Option<(Instant, Bytes)>,
}

impl Dashboard {
    /// Queries the cluster's current servers, whose certificates the given authority signed.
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

    /// Lists all servers as JSON, in the cluster's order.
    ///
    /// # Errors
    /// If a socket cannot be opened.
    pub(super) async fn report(&self) -> Result<Bytes, String> {
        // Concurrent requests wait here and share the result.
        let mut state = self.state.lock().await;
        if let Some((at, report)) = &state.cached
            && at.elapsed() < CACHE_FOR
        {
            return Ok(report.clone());
        }

        let endpoint = match state.endpoint.clone() {
            Some(endpoint) => endpoint,
            None => {
                let endpoint = Endpoint::client().map_err(|error| error.to_string())?;
                state.endpoint.insert(endpoint).clone()
            }
        };

        let mut requests = JoinSet::new();
        let members = self.cluster.borrow().members.all.clone();
        for (index, server) in members.into_iter().enumerate() {
            let endpoint = endpoint.clone();
            let trust = self.trust.clone();
            requests.spawn(async move { (index, query(&endpoint, &trust, server).await) });
        }

        let mut servers: Vec<(usize, ServerReport)> = requests.join_all().await;
        servers.sort_by_key(|(index, _)| *index);
        let servers: Vec<ServerReport> = servers.into_iter().map(|(_, server)| server).collect();

        let report = Bytes::from(serde_json::to_vec(&servers).map_err(|error| error.to_string())?);
        state.cached = Some((Instant::now(), report.clone()));
        Ok(report)
    }
}

/// Reports on one server. If it fails to answer, the report has the error.
async fn query(endpoint: &Endpoint, trust: &Trust, server: ServerAddr) -> ServerReport {
    let answer = tokio::time::timeout(STATUS_TIMEOUT, status(endpoint, trust, &server.addr)).await;
    let answer = answer.unwrap_or_else(|_| Err(format!("no answer in {STATUS_TIMEOUT:?}")));
    let now_ms = unix_ms(SystemTime::now());
    ServerReport::of(server.name.to_string(), server.addr, answer, now_ms)
}

/// Connects to a server and requests its status.
async fn status(endpoint: &Endpoint, trust: &Trust, address: &str) -> Result<Status, String> {
    let dialled = endpoint.dial_name(address, trust, STATUS_TIMEOUT).await;
    let (_, connection) = dialled.map_err(|error| error.to_string())?;
    let (send, receive) = connection.open_bi().await.map_err(|error| error.to_string())?;
    let mut writer = FrameWriter::new(send);
    let mut reader = FrameReader::new(receive);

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
                    connection.close(0_u32.into(), b"");
                    return Ok(Status { rooms, ..status });
                }
            }
            Ok(Item::Refused(refused)) => return Err(refused.reason),
            // For example, an item from a newer version.
            Ok(_) | Err(_) => {}
        }
    }
}
