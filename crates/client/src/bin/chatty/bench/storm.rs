//! `bench --storm`: measures a reconnection storm. All clients attach to one server, which the user
//! then stops. The report shows how long the clients were disconnected and where they reconnected.
//!
//! This file also has the parts that `--crowd`, `--idle` and `--logins` share with `--storm`.
//! [`spawn_clients`] starts a task for each client on worker threads, and returns a channel. A
//! client sends an [`Arrival`] on that channel whenever it becomes ready at a server, both at first
//! and after a failover. The benchmark collects the arrivals, and summarizes those after the
//! failover in a [`FailoverReport`].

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
const ATTACHING_PER_THREAD_MAX: usize = 16;
const CLIENTS_PER_ROOM: usize = 20;
/// The timeout for all clients to attach, both initially and after the failover.
const ATTACH_TIMEOUT: Duration = Duration::from_secs(60);
/// How long to wait for the server to exit.
pub(super) const EXIT_TIMEOUT: Duration = Duration::from_secs(600);

/// A client's report that it is ready: it is attached, and has all the state that its benchmark
/// requires.
pub(super) struct Arrival {
    /// The client's number, counted from 0.
    pub(super) client: usize,
    /// The name of the client's server.
    pub(super) server: String,
    /// When the client became ready.
    pub(super) at: Instant,
    /// How long the client was disconnected. Only `--storm` reports this, and only after a
    /// reconnection.
    pub(super) outage: Option<Duration>,
}

/// Where clients report their arrival or a fatal error.
pub(super) type ArrivalSender = mpsc::UnboundedSender<Result<Arrival, String>>;
/// The receiving end of [`ArrivalSender`].
pub(super) type ArrivalReceiver = mpsc::UnboundedReceiver<Result<Arrival, String>>;

/// What a client needs to start.
pub(super) struct ClientSetup {
    /// The client's number, counted from 0.
    pub(super) client: usize,
    pub(super) config: Config,
    /// The seed for the client's random numbers.
    pub(super) seed: u64,
    pub(super) connector: Connector,
    /// The client drops this permit after its initial setup, which lets another client start.
    pub(super) attach_permit: OwnedSemaphorePermit,
}

/// How one client recovered from the loss of its server.
pub(super) struct Recovery {
    /// The name of the client's new server.
    pub(super) server: String,
    /// How long the client took to become ready again.
    pub(super) took: Duration,
}

/// The report that all clients are attached to one server.
#[derive(Serialize)]
struct AttachedReport<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    clients: usize,
    server: &'a str,
    /// How long all clients took to attach.
    seconds: f64,
}

/// Where the clients reconnected, and how long that took.
#[derive(Serialize)]
pub(super) struct FailoverReport {
    #[serde(rename = "type")]
    kind: &'static str,
    clients: usize,
    /// How many clients each server has now, by the server's name.
    servers: BTreeMap<String, usize>,
    // Percentiles of the clients' recovery times.
    p50_ms: f64,
    p99_ms: f64,
    max_ms: f64,
}

impl FailoverReport {
    /// Builds the report from each client's recovery. `kind` becomes the `type` of the JSON output.
    pub(super) fn new(kind: &'static str, recoveries: &BTreeMap<usize, Recovery>) -> Self {
        let mut servers: BTreeMap<String, usize> = BTreeMap::new();
        let mut times_ms: Vec<f64> = Vec::new();
        for Recovery { server, took } in recoveries.values() {
            *servers.entry(server.clone()).or_default() += 1;
            times_ms.push(took.as_secs_f64() * 1e3);
        }

        times_ms.sort_by(f64::total_cmp);
        let percentile = |percent: usize| {
            let position = times_ms.len() * percent / 100;
            times_ms.get(position).copied().unwrap_or_default()
        };
        Self {
            kind,
            clients: times_ms.len(),
            servers,
            p50_ms: percentile(50),
            p99_ms: percentile(99),
            max_ms: times_ms.last().copied().unwrap_or_default(),
        }
    }

    /// The report as text. `achievement` completes "30 clients … again", as in "have logged in".
    pub(super) fn summary(&self, achievement: &str) -> String {
        let Self { clients, p50_ms, p99_ms, max_ms, .. } = self;
        let counts: Vec<_> =
            self.servers.iter().map(|(server, count)| format!("{count} on {server}")).collect();
        format!(
            "{clients} clients {achievement} again: {}; that took p50 {p50_ms:.0} ms, \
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
    wait_and_ask_to_stop(out, plan, &mut arrivals, ATTACH_TIMEOUT).await?;

    let mut recoveries: BTreeMap<usize, Recovery> = BTreeMap::new();
    let mut deadline = (Instant::now() + EXIT_TIMEOUT).into();
    while recoveries.len() < plan.clients {
        let Some(arrival) = next_arrival(&mut arrivals, deadline).await? else {
            return Err(too_few_attached(recoveries.len(), plan.clients));
        };

        // The first reconnection shows that the server has exited.
        if recoveries.is_empty() {
            deadline = (Instant::now() + ATTACH_TIMEOUT).into();
        }

        // A client that moves again is counted at its last server, with the sum of its outages.
        let Arrival { client, server, outage, .. } = arrival;
        let earlier = recoveries.get(&client).map_or(Duration::ZERO, |recovery| recovery.took);
        let took = earlier + outage.unwrap_or_default();
        recoveries.insert(client, Recovery { server, took });
    }

    let report = FailoverReport::new("moved", &recoveries);
    out.print(&report, |_| report.summary("have a server"))
}

/// Waits for the next arrival. Returns `None` if the deadline passes or all clients have stopped,
/// and fails if a client reports an error.
pub(super) async fn next_arrival(
    arrivals: &mut ArrivalReceiver,
    deadline: tokio::time::Instant,
) -> Result<Option<Arrival>, Trouble> {
    let Ok(Some(arrival)) = timeout_at(deadline, arrivals.recv()).await else { return Ok(None) };
    arrival.map(Some).map_err(Trouble::Say)
}

/// Waits until all clients are ready at one server, and then asks the user to stop that server.
/// Returns the server's name.
pub(super) async fn wait_and_ask_to_stop(
    out: Printer,
    plan: &Plan,
    arrivals: &mut ArrivalReceiver,
    timeout: Duration,
) -> Result<String, Trouble> {
    let began = Instant::now();
    let server = wait_for_attach(plan, arrivals, timeout).await?;
    let clients = plan.clients;
    let seconds = began.elapsed().as_secs_f64();
    let report = AttachedReport { kind: "attached", clients, server: &server, seconds };
    out.print(&report, |_| {
        format!("{clients} clients are attached to {server} after {seconds:.1} s; end it now")
    })?;
    Ok(server)
}

/// Waits until all clients are ready at one server, and returns the server's name.
pub(super) async fn wait_for_attach(
    plan: &Plan,
    arrivals: &mut ArrivalReceiver,
    timeout: Duration,
) -> Result<String, Trouble> {
    let deadline = (Instant::now() + timeout).into();
    let mut server_of_client: BTreeMap<usize, String> = BTreeMap::new();
    while server_of_client.len() < plan.clients {
        let Some(arrival) = next_arrival(arrivals, deadline).await? else {
            return Err(too_few_attached(server_of_client.len(), plan.clients));
        };
        server_of_client.insert(arrival.client, arrival.server);
    }

    // All clients must be on the same server, or its exit would not affect some of them.
    let expected = server_of_client.values().next().cloned().unwrap_or_default();
    let on_expected = server_of_client.values().filter(|server| **server == expected).count();
    if on_expected < plan.clients {
        return Err(too_few_attached(on_expected, plan.clients));
    }
    Ok(expected)
}

/// The error for when only `count` of `total` clients have arrived where they should.
pub(super) fn too_few_attached(count: usize, total: usize) -> Trouble {
    Trouble::Say(format!("only {count} of {total} clients are attached as they should be"))
}

/// Spawns `run_client` once for each client of the plan, on worker threads. `roam` says which
/// servers the clients may attach to. The threads stop when the returned receiver is dropped.
pub(super) fn spawn_clients<Run, Task>(
    plan: &Plan,
    cluster: &Cluster,
    roam: Roam,
    run_client: Run,
) -> ArrivalReceiver
where
    Run: Fn(ClientSetup, ArrivalSender) -> Task + Clone + Send + 'static,
    Task: Future<Output = ()> + Send + 'static,
{
    let (arrival_sender, arrivals) = mpsc::unbounded_channel();
    for thread in 0..plan.threads() {
        let plan = plan.clone();
        let cluster = cluster.clone();
        let roam = roam.clone();
        let arrival_sender = arrival_sender.clone();
        let run_client = run_client.clone();
        std::thread::spawn(move || {
            run_thread(thread, &plan, &cluster, &roam, &arrival_sender, &run_client)
        });
    }
    arrivals
}

/// Runs the clients of the worker thread with the number `thread`, until the receiver of the
/// arrivals is dropped. The clients are dealt out to the threads in turn.
fn run_thread<Run, Task>(
    thread: usize,
    plan: &Plan,
    cluster: &Cluster,
    roam: &Roam,
    arrival_sender: &ArrivalSender,
    run_client: &Run,
) where
    Run: Fn(ClientSetup, ArrivalSender) -> Task,
    Task: Future<Output = ()> + Send + 'static,
{
    let run_clients = async {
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
        let permits = Arc::new(Semaphore::new(ATTACHING_PER_THREAD_MAX));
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
                    connector: connector.clone(),
                    attach_permit: permit,
                };
                tokio::spawn(run_client(setup, arrival_sender.clone()));
            }
        }

        // Keep the runtime, and with it the clients, alive until the benchmark is over.
        arrival_sender.closed().await;
        Ok(())
    };

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let result = match runtime {
        Ok(runtime) => runtime.block_on(run_clients),
        Err(error) => Err(error.to_string()),
    };
    if let Err(cause) = result {
        // If the receiver is gone, the benchmark is over.
        let _ = arrival_sender.send(Err(cause));
    }
}

/// Runs one client of `--storm`. It opens a room, and reports an arrival once the room is open and
/// after every later reconnection.
async fn run_client(setup: ClientSetup, arrival_sender: ArrivalSender) {
    let ClientSetup { client, config, seed, connector, attach_permit } = setup;
    let mut driver = connector.drive(Client::new(config, seed));
    let mut attach_permit = Some(attach_permit);

    // Open the room for this session only, and without any history.
    let room = format!("storm-{}", client / CLIENTS_PER_ROOM);
    let request = ClientRequest::Open { room, last: 0, mode: Mode::Watch };
    driver.command(Command::Ask { ticket: Ticket(1), ask: request });

    let mut is_room_open = false;
    let mut current_server = String::new();
    loop {
        let arrival = match driver.next().await {
            ClientEvent::Attached(attached) => {
                current_server = attached.server.to_string();

                // The first arrival is reported only once the room is open.
                if !is_room_open {
                    continue;
                }
                let server = current_server.clone();
                Ok(Arrival { client, server, at: Instant::now(), outage: attached.outage })
            }
            // Opening the room is the only request.
            ClientEvent::Answered { .. } => {
                is_room_open = true;
                drop(attach_permit.take());
                let server = current_server.clone();
                Ok(Arrival { client, server, at: Instant::now(), outage: None })
            }
            ClientEvent::Failed { failure, .. } => Err(failure.to_string()),
            ClientEvent::Ended(reason) => {
                Err(reason.map_or_else(String::new, |reason| reason.to_string()))
            }
            _ => continue,
        };
        if arrival_sender.send(arrival).is_err() {
            return;
        }
    }
}
