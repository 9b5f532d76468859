//! `chatty-simulations maelstrom`: one run of the workload from the command line.

use std::num::NonZeroU8;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, ValueEnum};

use super::network::{Latency, PartitionKind};
use super::node::{NODES_MAX, Options};
use super::processes;
use super::workload::{self, Scenario};

/// The command-line options. The defaults match the published challenge.
#[derive(Args, Clone, Debug)]
pub struct Command {
    /// How many nodes.
    #[arg(long, default_value_t = 25, value_parser = clap::value_parser!(u64).range(1..=NODES_MAX as u64))]
    nodes: u64,
    /// Operations a second, half of them reads.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..))]
    rate: u32,
    /// How long a message between nodes takes on average, in milliseconds.
    #[arg(long, default_value_t = 100)]
    latency: u64,
    /// The latency distribution.
    #[arg(long, value_enum, default_value_t = Distribution::Constant)]
    latency_dist: Distribution,
    /// Message loss between nodes, in parts per million.
    #[arg(long, default_value_t = 0)]
    loss_ppm: u64,
    /// The duration of the workload in seconds. It is followed by 10 idle seconds and the final
    /// reads.
    #[arg(long, default_value_t = 20)]
    seconds: u64,
    /// Partition the network, each time in one of these ways.
    #[arg(long, value_enum, value_delimiter = ',')]
    cut: Vec<Kind>,
    /// The mean duration of a partition, and of the pause between partitions, in seconds.
    #[arg(long, default_value_t = 10)]
    interval: u64,
    /// How many nodes push each other node's values to a node.
    #[arg(long, default_value = "1")]
    feeds: NonZeroU8,
    /// The latency that nodes assume, in milliseconds.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    hop_ms: u64,
    /// The random seed.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Run processes of this program in real time, instead of nodes of this process in virtual time.
    #[arg(long)]
    bin: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Distribution {
    Constant,
    Uniform,
    Exponential,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Kind {
    One,
    MinorityThird,
    Majority,
    MajoritiesRing,
    /// A random one of the other kinds each time.
    Any,
}

impl Kind {
    fn cuts(self) -> Vec<PartitionKind> {
        match self {
            Self::One => vec![PartitionKind::One],
            Self::MinorityThird => vec![PartitionKind::MinorityThird],
            Self::Majority => vec![PartitionKind::Majority],
            Self::MajoritiesRing => vec![PartitionKind::MajoritiesRing],
            Self::Any => PartitionKind::ALL.to_vec(),
        }
    }
}

impl Command {
    fn scenario(&self) -> Scenario {
        let mean = Duration::from_millis(self.latency);
        Scenario {
            nodes: usize::try_from(self.nodes).unwrap_or(NODES_MAX),
            rate: self.rate,
            length: Duration::from_secs(self.seconds),
            latency: match self.latency_dist {
                Distribution::Constant => Latency::Constant(mean),
                Distribution::Uniform => Latency::Uniform(mean),
                Distribution::Exponential => Latency::Exponential(mean),
            },
            loss_ppm: self.loss_ppm,
            cuts: self.cut.iter().flat_map(|kind| kind.cuts()).collect(),
            interval: Duration::from_secs(self.interval),
            options: Options { feeds: self.feeds, hop: Duration::from_millis(self.hop_ms) },
            seed: self.seed,
        }
    }

    /// Runs the workload and prints the result. Fails if a value was lost or an answer was invalid.
    pub fn run(&self) -> ExitCode {
        let scenario = self.scenario();
        let report = match &self.bin {
            None => workload::run(&scenario),
            Some(program) => match processes::run(&scenario, program) {
                Ok(report) => report,
                Err(error) => {
                    eprintln!("{}: {error}", program.display());
                    return ExitCode::FAILURE;
                }
            },
        };
        println!("{report}");
        if report.is_correct() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
    }
}
