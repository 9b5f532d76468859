//! `scripts/bench age`: measures a new cluster beside one with many old logs.
//!
//! The two clusters take turns, so that other work on the machine disturbs both alike. Only one of
//! them runs at a time.

mod audience;
mod cpu;
mod reconnection;

use std::time::{Duration, Instant};

use chatty_client::Cluster;
use chatty_tests::team::Outcome;
use chatty_tests::{LONG, TestCluster, http_get};
use clap::Parser;
use tokio::runtime::Runtime;

use audience::Audience;
use cpu::CpuTimes;

const SERVERS: usize = 3;
/// The time for the servers to finish the work that the clients' arrival has caused.
const SETTLE_TIME: Duration = Duration::from_secs(1);

/// Measures a new cluster beside one with many old logs, and prints the medians and their ratios.
#[derive(Parser)]
#[command(name = "scripts/bench age")]
struct Arguments {
    /// How many old logs the aged cluster has.
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    logs: usize,
    /// How often each cluster is measured.
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// How long the servers are measured while idle, and again while messages are sent.
    #[arg(long, value_name = "S", default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=25))]
    seconds: u32,
    /// Messages per second.
    #[arg(long, value_name = "R", default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    rate: u32,
}

/// The labels of the figures that one run measures.
const LABELS: [&str; 5] = [
    "CPU of all servers for each message, in µs",
    "CPU of all servers while idle, in ms per second",
    "Time of a reconnection, in ms",
    "Bytes of a reconnection",
    "Time until a restarted server is ready, in ms",
];

/// The results of one run, in the order of [`LABELS`].
type Figures = [f64; LABELS.len()];

fn main() -> Outcome {
    let arguments = Arguments::parse();
    let new = create_cluster(0);
    let aged = create_cluster(arguments.logs);

    let mut new_runs = Vec::new();
    let mut aged_runs = Vec::new();
    for round in 1..=arguments.rounds {
        for (name, cluster, runs) in [("new", &new, &mut new_runs), ("aged", &aged, &mut aged_runs)]
        {
            let figures = measure(cluster, round, &arguments)?;
            eprintln!("round {round}, {name}: {figures:.1?}");
            runs.push(figures);
        }
    }

    println!("| What | New | With {} logs | Ratio |\n|---|---|---|---|", arguments.logs);
    for (index, label) in LABELS.iter().enumerate() {
        let new = median(&new_runs, index);
        let aged = median(&aged_runs, index);
        println!("| {label} | {new:.1} | {aged:.1} | {:.2} |", aged / new);
    }
    Ok(())
}

/// Creates a stopped cluster that has already indexed its old logs.
fn create_cluster(logs: usize) -> TestCluster {
    let cluster = TestCluster::up_with_irc(SERVERS);
    cluster.age(logs);
    cluster.wait_indexed();
    cluster.ok(&["down"]);
    cluster
}

/// Starts a cluster, measures it and stops it.
fn measure(cluster: &TestCluster, round: u32, arguments: &Arguments) -> Outcome<Figures> {
    cluster.start_all();
    let runtime = Runtime::new()?;
    let description = Cluster::load(&cluster.dir())?;
    let audience = Audience::connect(&runtime, cluster, &description, round)?;
    std::thread::sleep(SETTLE_TIME);

    let before_idling = CpuTimes::of(cluster);
    std::thread::sleep(Duration::from_secs(arguments.seconds.into()));
    let idle_cpu = CpuTimes::of(cluster).since(&before_idling) / arguments.seconds;

    let messages = arguments.rate * arguments.seconds;
    let before_sending = CpuTimes::of(cluster);
    runtime.block_on(audience.send(messages, arguments.rate))?;
    let message_cpu = CpuTimes::of(cluster).since(&before_sending) / messages;

    let reconnection = runtime.block_on(reconnection::measure(&description, round))?;
    runtime.block_on(audience.leave());
    let start = time_to_start(cluster)?;

    cluster.ok(&["down"]);
    audience.check_listeners()?;
    Ok([
        message_cpu.as_secs_f64() * 1e6,
        idle_cpu.as_secs_f64() * 1e3,
        reconnection.time.as_secs_f64() * 1e3,
        reconnection.bytes as f64,
        start.as_secs_f64() * 1e3,
    ])
}

/// Stops `s1`, and measures the time from the start of its process until it accepts clients.
fn time_to_start(cluster: &TestCluster) -> Outcome<Duration> {
    cluster.ok(&["stop", "s1"]);
    let began = Instant::now();
    let mut server = cluster.server("s1").started(&[]);

    // `eventually` pauses too long for this.
    while !matches!(http_get(cluster.base_port(), "/ready", &[]), Ok((200, _))) {
        if began.elapsed() > LONG {
            return Err(format!("s1 does not get ready: {}", server.log_tail(5)).into());
        }
        std::thread::sleep(Duration::from_millis(2));
    }

    let time = began.elapsed();
    server.stop()?;
    Ok(time)
}

/// The median of one figure over several runs.
fn median(runs: &[Figures], index: usize) -> f64 {
    let mut values: Vec<f64> = runs.iter().map(|figures| figures[index]).collect();
    values.sort_by(f64::total_cmp);
    f64::midpoint(values[(values.len() - 1) / 2], values[values.len() / 2])
}
