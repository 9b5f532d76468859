//! Floods a cluster with clients that ignore backpressure: `cargo run --release -p chatty-tools
//! --example flood -- FOLDER [CLIENTS]
//! [SECONDS]`, where `FOLDER` is a cluster created by `scripts/cluster up`.
//!
//! Each client sends 128-byte messages as fast as its connection allows, regardless of the
//! responses. Every second, the program prints how many were sent, accepted and rejected, and the
//! peak memory of any server.

use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use chatty_client::Cluster;
use chatty_core::id::{Mid, RequestId};
use chatty_core::session::{Attach, CLIENT_MINOR, Direct, Item, Level, Request, Send, Target};
use chatty_core::vector::Vector;
use chatty_core::wire::Wire as _;
use chatty_net::{Endpoint, FrameReader, FrameWriter, Trust};
use chatty_tests::repository;

type Failure = Box<dyn std::error::Error + std::marker::Send + Sync>;

/// Counts of requests and responses.
#[derive(Default)]
struct Counts {
    sent: AtomicU64,
    accepted: AtomicU64,
    refused: AtomicU64,
    disconnected: AtomicU64,
}

#[tokio::main(flavor = "multi_thread", worker_threads = 2)]
async fn main() -> Result<(), Failure> {
    let mut arguments = std::env::args().skip(1);
    let folder = arguments.next().ok_or("usage: flood FOLDER [CLIENTS] [SECONDS]")?;
    let clients: usize = arguments.next().map_or(Ok(300), |clients| clients.parse())?;
    let seconds: u64 = arguments.next().map_or(Ok(60), |seconds| seconds.parse())?;
    let cluster = Cluster::load(folder.as_ref()).map_err(|error| error.to_string())?;
    let counts = Arc::new(Counts::default());
    for nth in 0..clients {
        let server = cluster.servers.get(nth % cluster.servers.len()).ok_or("no servers")?;
        let addr = server.addr.parse()?;
        let authority = cluster.authority;
        let counts = counts.clone();
        tokio::spawn(async move {
            loop {
                // A disconnected client reconnects.
                if flood(nth, addr, authority, &counts).await.is_err() {
                    counts.disconnected.fetch_add(1, Relaxed);
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
            }
        });
    }
    let began = Instant::now();
    let mut before = 0;
    while began.elapsed() < Duration::from_secs(seconds) {
        tokio::time::sleep(Duration::from_secs(1)).await;
        let sent = counts.sent.load(Relaxed);
        println!(
            "{:>3} s: {:>7} said a second; in all {sent} said, {} taken, {} refused, {} times sent away; \
             at most {} MiB in a server",
            began.elapsed().as_secs(),
            sent - before,
            counts.accepted.load(Relaxed),
            counts.refused.load(Relaxed),
            counts.disconnected.load(Relaxed),
            peak(&folder, &cluster)?,
        );
        before = sent;
    }
    Ok(())
}

/// The peak memory of any server, in MiB.
fn peak(folder: &str, cluster: &Cluster) -> Result<u64, Failure> {
    let mut most = 0;
    for server in &cluster.servers {
        let script = repository().join("scripts/cluster");
        let name = server.name.to_string();
        let found = Command::new(script).args(["pid", &name, "--dir", folder]).output()?;
        let pid = String::from_utf8(found.stdout)?;
        let status = std::fs::read_to_string(format!("/proc/{}/status", pid.trim()))?;
        let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
        let kib: u64 =
            line.and_then(|line| line.split_whitespace().next()).unwrap_or("0").parse()?;
        most = most.max(kib / 1024);
    }
    Ok(most)
}

async fn flood(
    nth: usize,
    addr: std::net::SocketAddr,
    authority: chatty_net::Fingerprint,
    counts: &Arc<Counts>,
) -> Result<(), Failure> {
    let endpoint = Endpoint::client()?;
    let trust = Trust::pinned(authority)?;
    let connection = endpoint.dial_server(addr, &trust, Duration::from_secs(10)).await?;
    let (to, from) = connection.open_bi().await?;
    let mut to = FrameWriter::new(to);
    let mut from = FrameReader::new(from);
    let token = Vec::new();
    let nick = Some(format!("flood-{nth}"));
    let cursor = Vector::new();
    let rooms = Vec::new();
    let direct = Direct::Ignore;
    let attach = Attach { minor: CLIENT_MINOR, token, nick, cursor, rooms, direct };
    push(&mut to, &Request::Attach(attach))?;
    to.flush().await?;
    let shared = counts.clone();
    let answers = tokio::spawn(async move {
        while let Ok(Some(frame)) = from.next().await {
            match Item::decode(frame.kind, &frame.body) {
                Ok(Item::Sent(_)) => shared.accepted.fetch_add(1, Relaxed),
                Ok(Item::Refused(_)) => shared.refused.fetch_add(1, Relaxed),
                _ => 0,
            };
        }
    });
    for n in 0.. {
        let now = SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis();
        let mid = Mid::at(u64::try_from(now)?, (nth as u128) << 40 | n);
        let request = RequestId(u64::try_from(n)?);
        let room = format!("flood-{}", nth % 100);
        let to_room = Target::Room(room);
        let text = "x".repeat(128);
        let send = Send { request, to: to_room, mid, text, level: Level::Stored };
        push(&mut to, &Request::Send(send))?;
        if n % 16 == 15 {
            let flushed = to.flush().await;
            counts.sent.fetch_add(16, Relaxed);
            if let Err(error) = flushed {
                answers.abort();
                return Err(error.into());
            }
        }
    }
    Ok(())
}

fn push(to: &mut FrameWriter, request: &Request) -> Result<(), Failure> {
    let mut body = Vec::new();
    request.encode_body(&mut body);
    Ok(to.push(request.kind(), |bytes| bytes.extend_from_slice(&body))?)
}
