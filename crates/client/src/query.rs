//! One-off queries to a single server that need no account: its view of the cluster, or the health
//! of its disk. A server answers these even while it accepts no clients. A query is retried if the
//! server is busy.

use std::time::Duration;

use bytes::{BufMut as _, BytesMut};
use chatty_net::{Connection, Endpoint, FrameReader, FrameWriter, RecvStream, Trust};
use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::account::check_name::CheckName;
use chatty_protocol::features::admin::file_status::FileStatus;
use chatty_protocol::features::admin::health::{GetHealth, HealthReport, HealthWarnings};
use chatty_protocol::features::admin::roster::{GetRoster, ServerRoster};
use chatty_protocol::features::admin::sites::NetworkStatus;
use chatty_protocol::features::cause::Cause;
use chatty_protocol::features::invite::{GetIdentityOffer, IdentityOffer, UseInvitation};
use chatty_protocol::id::RequestId;
use chatty_protocol::session::{Code, Item, Plain, Refused, Request, Status, Verified};
use chatty_protocol::types::secret::Secret;
use chatty_protocol::wire::{DecodeError, Wire as _};
use tokio::task::JoinSet;

use crate::cluster::Cluster;

/// How long a name check waits to connect, and then for its answer. A user who is offline waits
/// this long to start.
const NAME_CHECK_LIMIT: Duration = Duration::from_secs(1);

/// Returns the cluster status as seen by the server at host:port.
///
/// # Errors
/// A description of why there is no answer.
pub async fn status(cluster: &Cluster, addr: &str, limit: Duration) -> Result<Status, String> {
    status_with_files(cluster, addr, limit).await.map(|(status, _)| status)
}

/// Like [`status`], and also counts the server's files if its messages have any.
///
/// # Errors
/// A description of why there is no answer.
pub async fn status_with_files(
    cluster: &Cluster,
    addr: &str,
    limit: Duration,
) -> Result<(Status, Option<FileStatus>), String> {
    let answer = full_status(cluster, Route::Direct(addr), limit).await?;
    Ok((answer.status, answer.files))
}

/// How a query reaches its server.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Route<'a> {
    /// At this host:port.
    Direct(&'a str),
    /// Through a relay. The fields are the relay's host:port, and the name of the server to query,
    /// to which the relay is linked.
    Through(&'a str, &'a str),
}

/// Everything that a server says about itself.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct FullStatus {
    /// The server's view of the cluster.
    pub status: Status,
    /// The server's files, if its messages have any.
    pub files: Option<FileStatus>,
    /// The server's site and the load of its links, from version 0.3.0 on.
    pub network: Option<NetworkStatus>,
}

/// Like [`status`], with all details.
///
/// # Errors
/// A description of why there is no answer.
pub async fn full_status(
    cluster: &Cluster,
    route: Route<'_>,
    limit: Duration,
) -> Result<FullStatus, String> {
    let mut rooms = Vec::new();
    let mut files = None;
    let mut network = None;
    let request = Request::Status(Plain { request: RequestId(1) });
    send_request(cluster, route, limit, &[request], |item| {
        if let Item::Fact(update) = &item {
            files = FileStatus::read(update).or(files);
            network = NetworkStatus::read(update).or(network.take());
        }

        // The list of rooms may be spread over several parts.
        let Item::Status(mut part) = item else { return None };
        rooms.append(&mut part.rooms);
        if part.more {
            return None;
        }

        let status = Status { rooms: std::mem::take(&mut rooms), ..part };
        Some(FullStatus { status, files, network: network.take() })
    })
    .await
}

/// Returns the problems of the server at host:port and of the servers that it is linked to.
///
/// # Errors
/// A description of why there is no answer. Servers before version 0.2.0 refuse the query.
pub async fn health(
    cluster: &Cluster,
    addr: &str,
    limit: Duration,
) -> Result<HealthReport, String> {
    health_with_warnings(cluster, addr, limit).await.map(|(report, _)| report)
}

/// Like [`health`], and also returns the warnings.
///
/// # Errors
/// As for [`health`].
pub async fn health_with_warnings(
    cluster: &Cluster,
    addr: &str,
    limit: Duration,
) -> Result<(HealthReport, HealthWarnings), String> {
    let mut warnings = None;
    let request = GetHealth {}.before_attach(RequestId(1));
    send_request(cluster, Route::Direct(addr), limit, &[request], |item| {
        let Item::Fact(update) = item else { return None };
        warnings = HealthWarnings::read(&update).or(warnings.take());
        let report = HealthReport::read(&update)?;
        Some((report, warnings.take().unwrap_or_default()))
    })
    .await
}

/// Returns the servers that the one at host:port knows. Servers before 0.3.0 refuse the query.
pub(crate) async fn roster(
    cluster: &Cluster,
    addr: &str,
    limit: Duration,
) -> Result<ServerRoster, String> {
    let request = GetRoster.before_attach(RequestId(1));
    send_request(cluster, Route::Direct(addr), limit, &[request], |item| {
        let Item::Fact(update) = item else { return None };
        ServerRoster::read(&update)
    })
    .await
}

/// Makes the server at host:port reread and verify everything on its disk. Until it finishes,
/// `progress` is called periodically with the number of events read, and then with the same number
/// while the events are looked up in their rooms and the files are read. `limit` is the timeout for
/// each progress report.
///
/// # Errors
/// A description of why there is no answer.
pub async fn verify(
    cluster: &Cluster,
    addr: &str,
    limit: Duration,
    progress: impl FnMut(u64),
) -> Result<Verified, String> {
    verify_by(cluster, Route::Direct(addr), limit, progress).await
}

/// Like [`verify`], by any route.
///
/// # Errors
/// A description of why there is no answer.
pub async fn verify_by(
    cluster: &Cluster,
    route: Route<'_>,
    limit: Duration,
    mut progress: impl FnMut(u64),
) -> Result<Verified, String> {
    let request = Request::Verify(Plain { request: RequestId(1) });
    send_request(cluster, route, limit, &[request], |item| {
        let Item::Verified(verified) = item else { return None };
        if verified.done {
            return Some(verified);
        }
        progress(verified.events);
        None
    })
    .await
}

/// Whether an account has this name, according to the first server that knows. Returns `false` if
/// none answers in time. `link` is the secret of an invitation, which is presented first.
pub(crate) async fn is_name_taken(cluster: &Cluster, name: &str, link: Option<&Secret>) -> bool {
    let mut requests = Vec::new();
    if let Some(secret) = link {
        requests.push(UseInvitation { secret: secret.clone() }.before_attach(RequestId(1)));
    }
    requests.push(CheckName { name: name.to_owned() }.before_attach(RequestId(2)));

    let mut answers =
        ask_all(cluster, &requests, |item| matches!(item, Item::Done(_)).then_some(()));
    while let Some(answer) = answers.join_next().await {
        match answer {
            Ok(Ok(())) => return false,
            Ok(Err(reason)) if Cause::from_english(&reason) == Some(Cause::NameInUse) => {
                return true;
            }
            _ => {}
        }
    }
    false
}

/// Whom an invitation link is for, according to the first server that answers in time. Returns
/// `None` unless that server knows it as a valid personal invitation.
pub async fn identity_offer(cluster: &Cluster, secret: &Secret) -> Option<IdentityOffer> {
    let request = GetIdentityOffer::new(secret.clone()).before_attach(RequestId(1));
    let mut answers = ask_all(cluster, &[request], |item| match item {
        Item::Fact(update) => IdentityOffer::read(&update).map(Some),
        // The response has ended without an offer.
        Item::Done(_) => Some(None),
        _ => None,
    });

    loop {
        if let Ok(Ok(offer)) = answers.join_next().await? {
            return offer;
        }
    }
}

/// Runs [`send_request`] on every server at once, with a short time limit.
fn ask_all<T: Send + 'static>(
    cluster: &Cluster,
    requests: &[Request],
    take: fn(Item) -> Option<T>,
) -> JoinSet<Result<T, String>> {
    let mut answers = JoinSet::new();
    for addr in cluster.servers.iter().map(|server| &server.addr).chain(&cluster.seeds) {
        let cluster = cluster.clone();
        let addr = addr.clone();
        let requests = requests.to_vec();
        answers.spawn(async move {
            send_request(&cluster, Route::Direct(&addr), NAME_CHECK_LIMIT, &requests, take).await
        });
    }
    answers
}

/// Sends requests over a connection of their own. Each item that the server sends back is passed
/// to `take`, until that returns the answer.
async fn send_request<T>(
    cluster: &Cluster,
    route: Route<'_>,
    limit: Duration,
    requests: &[Request],
    take: impl FnMut(Item) -> Option<T>,
) -> Result<T, String> {
    let endpoint = Endpoint::client().map_err(|error| error.to_string())?;
    let trust = match route {
        Route::Direct(_) => Trust::pinned(cluster.authority),
        Route::Through(..) => Trust::for_enrolment(cluster.authority),
    };
    let trust = trust.map_err(|error| error.to_string())?;

    let answer = query_at(&endpoint, &trust, route, limit, requests, take).await;
    endpoint.close("");

    // A server that misses the close frame times out instead.
    let _ = endpoint.wait_idle(Duration::from_millis(50)).await;
    answer
}

/// Connects and reads items until `take` returns the answer. Repeats a direct query while the
/// server is busy and there is time left.
async fn query_at<T>(
    endpoint: &Endpoint,
    trust: &Trust,
    route: Route<'_>,
    limit: Duration,
    requests: &[Request],
    mut take: impl FnMut(Item) -> Option<T>,
) -> Result<T, String> {
    let timed_out = |_| format!("no answer in {} s", limit.as_secs_f64());
    let began = tokio::time::Instant::now();
    let opening = open_query(endpoint, trust, route, limit, requests);
    let opened = tokio::time::timeout(limit, opening).await.map_err(timed_out)?;
    let (connection, mut writer, mut reader) = opened?;

    // A path with a long round trip gets more time.
    let limit = chatty_net::endpoint::patience(connection.min_rtt(), limit);
    loop {
        let frame = tokio::time::timeout(limit, reader.next()).await.map_err(timed_out)?;
        let frame =
            frame.map_err(|error| error.to_string())?.ok_or("the server ended the session")?;
        match Item::decode(frame.kind, &frame.body) {
            Ok(Item::Refused(refused)) => {
                let wait = retry_delay(&refused).filter(|wait| began.elapsed() + *wait < limit);
                let (Some(wait), Route::Direct(_)) = (wait, route) else {
                    return Err(refused.reason);
                };

                tokio::time::sleep(wait).await;
                push_requests(&mut writer, requests)?;
                let flushed =
                    tokio::time::timeout(limit, writer.flush()).await.map_err(timed_out)?;
                flushed.map_err(|error| error.to_string())?;
            }
            Ok(item) => {
                if let Some(answer) = take(item) {
                    return Ok(answer);
                }
            }
            Err(DecodeError::Unknown(_)) => {}
            Err(error @ DecodeError::Malformed(_)) => return Err(error.to_string()),
        }
    }
}

/// Dials the first server of a route and sends it the query. The caller has to keep the writer,
/// because dropping it would end the session.
async fn open_query(
    endpoint: &Endpoint,
    trust: &Trust,
    route: Route<'_>,
    limit: Duration,
    requests: &[Request],
) -> Result<(Connection, FrameWriter, FrameReader<RecvStream>), String> {
    let (Route::Direct(addr) | Route::Through(addr, _)) = route;
    let dialled = endpoint.dial_name(addr, trust, limit).await;
    let (_, connection) = dialled.map_err(|error| error.to_string())?;
    let (mut send, receive) = connection.open_bi().await.map_err(|error| error.to_string())?;

    // A relay is sent the name of the query in JSON, instead of the requests.
    if let Route::Through(_, server) = route {
        let query = if let [Request::Verify(_)] = requests { "verify" } else { "status" };
        let relay = serde_json::json!({ "do": "relay", "server": server, "query": query });
        send.write_all(relay.to_string().as_bytes()).await.map_err(|error| error.to_string())?;
        send.finish().map_err(|error| error.to_string())?;
        return Ok((connection, FrameWriter::new(send), FrameReader::new(receive)));
    }

    let mut writer = FrameWriter::new(send);
    push_requests(&mut writer, requests)?;
    writer.flush().await.map_err(|error| error.to_string())?;
    Ok((connection, writer, FrameReader::new(receive)))
}

/// Buffers one frame for each request.
fn push_requests(writer: &mut FrameWriter, requests: &[Request]) -> Result<(), String> {
    for request in requests {
        let mut body = Vec::new();
        request.encode_body(&mut body);
        let put = |to: &mut BytesMut| to.put_slice(&body);
        writer.push(request.kind(), put).map_err(|error| error.to_string())?;
    }
    Ok(())
}

/// How long to wait before retrying a refused query, if it can be retried.
fn retry_delay(refused: &Refused) -> Option<Duration> {
    (refused.code == Code::Busy).then(|| Duration::from_millis(refused.retry_ms.into()))
}
