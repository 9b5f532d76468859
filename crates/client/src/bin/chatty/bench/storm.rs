//! `bench --storm`: a reconnection storm. All clients attach to one server and wait for it to exit.
//! The report shows how long each was disconnected and where it reconnected.
//!
//! Other benchmarks also start their clients with [`spawn_clients`]. Each client reports an
//! [`Arrival`] on a channel whenever it is ready, both at first and after a failover.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use chatty_client::driver::Sockets;
use chatty_client::{Cluster, Mode, Ticket};
use chatty_net::{Endpoint, Trust};
use chatty_protocol::client::{Client, ClientEvent, ClientRequest, Command, Config, Roam};
use serde::Serialize;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::time::timeout_at;

use super::Plan;
use super::transport::{BenchTransport, Connector};
use crate::Trouble;
use crate::output::printer::Printer;

/// How many clients share a socket. With a socket each, thousands of clients would exceed the limit
/// on open files.
const CLIENTS_PER_SOCKET: usize = 100;
/// How many clients of a thread attach concurrently during setup.
const ATTACHING: usize = 16;
/// Clients in each room.
const PER_ROOM: usize = 20;
/// The timeout for all clients to attach, both initially and after the failover.
const ATTACH_TIMEOUT: Duration = Duration::from_secs(60);
/// How long to wait for the server to exit.
pub(super) const EXIT_TIMEOUT: Duration = Duration::from_secs(600);

/// Reports that a client is attached and has all the state that it needs.
pub(super) struct Arrival {
    pub(super) client: usize,
    pub(super) server: String,
    pub(super) at: Instant,
    /// How long the client was disconnected, if it has reconnected and measured that.
    pub(super) outage: Option<Duration>,
}

/// Where clients report their arrival or a fatal error.
pub(super) type ArrivalSender = mpsc::UnboundedSender<Result<Arrival, String>>;
/// The receiving end of [`ArrivalSender`].
pub(super) type ArrivalReceiver = mpsc::UnboundedReceiver<Result<Arrival, String>>;

/// What a client needs to start.
pub(super) struct ClientSetup {
    pub(super) client: usize,
    pub(super) config: Config,
    pub(super) seed: u64,
    pub(super) way: Connector,
    /// The client drops this once it has arrived, which lets the next one attach.
    pub(super) attach_permit: OwnedSemaphorePermit,
}

/// The report that all clients are attached to one server.
#[derive(Serialize)]
struct Attached<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    clients: usize,
    server: &'a str,
    seconds: f64,
}

/// Where the clients reconnected, and how long that took.
#[derive(Serialize)]
pub(super) struct FailoverReport {
    #[serde(rename = "type")]
    kind: &'static str,
    clients: usize,
    servers: BTreeMap<String, usize>,
    p50_ms: f64,
    p99_ms: f64,
    max_ms: f64,
}

impl FailoverReport {
    /// Builds the report from each client's new server and recovery time.
    pub(super) fn of(kind: &'static str, moves: &BTreeMap<usize, (String, Duration)>) -> Self {
        let mut servers: BTreeMap<String, usize> = BTreeMap::new();
        let mut times: Vec<f64> = Vec::new();
        for (server, took) in moves.values() {
            *servers.entry(server.clone()).or_default() += 1;
            times.push(took.as_secs_f64() * 1e3);
        }

        times.sort_by(f64::total_cmp);
        let permille = |of: usize| times.get(times.len() * of / 1000).copied().unwrap_or_default();
        Self {
            kind,
            clients: times.len(),
            servers,
            p50_ms: permille(500),
            p99_ms: permille(990),
            max_ms: times.last().copied().unwrap_or_default(),
        }
    }

    /// A human-readable summary. `what` completes "the clients … again", as in "have logged in".
    pub(super) fn summary(&self, what: &str) -> String {
        let Self { clients, p50_ms, p99_ms, max_ms, .. } = self;
        let counts: Vec<_> =
            self.servers.iter().map(|(server, count)| format!("{count} on {server}")).collect();
        format!(
            "{clients} clients {what} again: {}; that took p50 {p50_ms:.0} ms, \
             p99 {p99_ms:.0} ms, max {max_ms:.0} ms",
            counts.join(", ")
        )
    }
}

/// Attaches all clients to `server`, waits until each has reconnected, and prints the report.
pub async fn run(
    cluster: &Cluster,
    out: Printer,
    plan: &Plan,
    server: &str,
) -> Result<(), Trouble> {
    let addr = cluster.address_of(server)?;
    let mut arrivals = spawn_clients(plan, cluster, Roam::First(addr), run_client);
    gather(out, plan, &mut arrivals, ATTACH_TIMEOUT).await?;

    let mut outages: BTreeMap<usize, (String, Duration)> = BTreeMap::new();
    let mut until = (Instant::now() + EXIT_TIMEOUT).into();
    while outages.len() < plan.clients {
        match timeout_at(until, arrivals.recv()).await {
            Ok(Some(Ok(Arrival { client, server, outage, .. }))) => {
                // The first reconnection shows that the server has exited.
                if outages.is_empty() {
                    until = (Instant::now() + ATTACH_TIMEOUT).into();
                }

                // A client that moves again is counted at its last server, with the sum of its
                // outages.
                let before = outages.remove(&client).map_or(Duration::ZERO, |(_, outage)| outage);
                outages.insert(client, (server, before + outage.unwrap_or_default()));
            }
            Ok(Some(Err(error))) => return Err(Trouble::Say(error)),
            Ok(None) | Err(_) => return Err(incomplete(outages.len(), plan.clients)),
        }
    }
    let moved = FailoverReport::of("moved", &outages);
    out.print(&moved, |_| moved.summary("have a server"))
}

/// Waits until all clients are attached to one server, reports that, and returns the server's name.
pub(super) async fn gather(
    out: Printer,
    plan: &Plan,
    arrivals: &mut ArrivalReceiver,
    within: Duration,
) -> Result<String, Trouble> {
    let began = Instant::now();
    let server = wait_for_attach(plan, arrivals, within).await?;
    let clients = plan.clients;
    let seconds = began.elapsed().as_secs_f64();
    let attached = Attached { kind: "attached", clients, server: &server, seconds };
    out.print(&attached, |_| {
        format!("{clients} clients are attached to {server} after {seconds:.1} s; end it now")
    })?;
    Ok(server)
}

/// Like [`gather`], but prints nothing.
pub(super) async fn wait_for_attach(
    plan: &Plan,
    arrivals: &mut ArrivalReceiver,
    within: Duration,
) -> Result<String, Trouble> {
    let until = (Instant::now() + within).into();
    let mut servers: BTreeMap<usize, String> = BTreeMap::new();
    while servers.len() < plan.clients {
        match timeout_at(until, arrivals.recv()).await {
            Ok(Some(Ok(Arrival { client, server, .. }))) => servers.insert(client, server),
            Ok(Some(Err(error))) => return Err(Trouble::Say(error)),
            Ok(None) | Err(_) => return Err(incomplete(servers.len(), plan.clients)),
        };
    }

    // All clients must be on the same server, or its exit would not affect some of them.
    let first = servers.values().next().cloned().unwrap_or_default();
    let settled = servers.values().filter(|server| **server == first).count();
    if settled < plan.clients {
        return Err(incomplete(settled, plan.clients));
    }
    Ok(first)
}

/// The error for when only `count` of the clients have arrived where they should.
pub(super) fn incomplete(count: usize, of: usize) -> Trouble {
    Trouble::Say(format!("only {count} of {of} clients are attached as they should be"))
}

/// Runs all clients on worker threads, which stop when the receiver is dropped. `roam` selects
/// their initial servers, and `run_client` is spawned once for each client.
pub(super) fn spawn_clients<L, F>(
    plan: &Plan,
    cluster: &Cluster,
    roam: Roam,
    run_client: L,
) -> ArrivalReceiver
where
    L: Fn(ClientSetup, ArrivalSender) -> F + Clone + Send + 'static,
    F: Future<Output = ()> + Send + 'static,
{
    let (arrived, arrivals) = mpsc::unbounded_channel();
    for thread in 0..plan.threads() {
        let plan = plan.clone();
        let cluster = cluster.clone();
        let roam = roam.clone();
        let arrived = arrived.clone();
        let run_client = run_client.clone();
        std::thread::spawn(move || {
            run_thread(thread, &plan, &cluster, &roam, &arrived, &run_client)
        });
    }
    arrivals
}

/// Runs this thread's share of the clients until the receiver is dropped.
fn run_thread<L, F>(
    thread: usize,
    plan: &Plan,
    cluster: &Cluster,
    roam: &Roam,
    arrived: &ArrivalSender,
    run_client: &L,
) where
    L: Fn(ClientSetup, ArrivalSender) -> F,
    F: Future<Output = ()> + Send + 'static,
{
    let clients = async {
        let trust = Trust::pinned(cluster.authority).map_err(|error| error.to_string())?;
        let config = Config {
            servers: cluster.servers.clone(),
            seeds: cluster.seeds.clone(),
            roam: roam.clone(),
            timing: plan.through.timing(ATTACH_TIMEOUT),
            ..Config::default()
        };
        let own_clients: Vec<usize> = (thread..plan.clients).step_by(plan.threads()).collect();

        // The initial connections are paced. Only the reconnections are a storm.
        let permits = Arc::new(Semaphore::new(ATTACHING));
        for socket_group in own_clients.chunks(CLIENTS_PER_SOCKET) {
            let sockets = match plan.through {
                BenchTransport::Quic => {
                    Sockets::Shared(Endpoint::client().map_err(|error| error.to_string())?)
                }
                BenchTransport::Web => Sockets::Own,
            };
            let connector = Connector {
                sockets,
                trust: trust.clone(),
                custom_transport: plan.through.custom_transport(),
            };

            for client in socket_group {
                let seed = chatty_client::chat::seed().map_err(|error| error.to_string())?;
                let permit =
                    permits.clone().acquire_owned().await.map_err(|error| error.to_string())?;
                let setup = ClientSetup {
                    client: *client,
                    config: config.clone(),
                    seed,
                    way: connector.clone(),
                    attach_permit: permit,
                };
                tokio::spawn(run_client(setup, arrived.clone()));
            }
        }
        arrived.closed().await;
        Ok(())
    };

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let result = match runtime {
        Ok(runtime) => runtime.block_on(clients),
        Err(error) => Err(error.to_string()),
    };
    if let Err(cause) = result {
        // If the receiver is gone, the benchmark is over.
        let _ = arrived.send(Err(cause));
    }
}

/// Opens a room, and reports an arrival then and after every reconnection.
async fn run_client(setup: ClientSetup, arrived: ArrivalSender) {
    let ClientSetup { client, config, seed, way, attach_permit } = setup;
    let mut driver = way.drive(Client::new(config, seed));
    let mut attach_permit = Some(attach_permit);
    let room = format!("storm-{}", client / PER_ROOM);
    let request = ClientRequest::Open { room, last: 0, mode: Mode::Watch };
    driver.command(Command::Ask { ticket: Ticket(1), ask: request });

    let mut opened = false;
    let mut current_server = String::new();
    loop {
        let arrival = match driver.next().await {
            ClientEvent::Attached(attached) => {
                current_server = attached.server.to_string();
                let server = current_server.clone();
                let at = Instant::now();
                let outage = attached.outage;
                let arrival = Arrival { client, server, at, outage };

                // The first arrival is reported only once the room is open.
                if !opened {
                    continue;
                }
                Ok(arrival)
            }
            ClientEvent::Answered { .. } => {
                opened = true;
                attach_permit.take();
                let server = current_server.clone();
                let at = Instant::now();
                Ok(Arrival { client, server, at, outage: None })
            }
            ClientEvent::Failed { failure, .. } => Err(failure.to_string()),
            ClientEvent::Ended(reason) => {
                Err(reason.map_or_else(String::new, |reason| reason.to_string()))
            }
            _ => continue,
        };
        if arrived.send(arrival).is_err() {
            return;
        }
    }
}
