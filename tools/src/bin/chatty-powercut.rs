//! Simulates power cuts at many points of recorded runs. See `scripts/dev powercut --help`.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use chatty_tools::powercut::{Plan, Scenario, explore};
use clap::Parser;

/// Records chatty's disk operations, rebuilds the states that a power cut could leave at many
/// points, starts chatty on each, and checks that all acknowledged data survived.
#[derive(Parser)]
#[command(name = "scripts/dev powercut")]
struct Args {
    /// Run only these scenes: talk, first-start, tables, files, mend, purge, backup, restore, renew, outbox.
    #[arg(value_parser = scene)]
    scenes: Vec<Scenario>,
    /// How many disk states to rebuild for each scene.
    #[arg(long, default_value_t = 200)]
    states: u64,
    /// The random seed. The same seed cuts the power at the same points.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Ignore every sync of a path that contains this text, to check whether the sync is needed.
    #[arg(long, value_name = "TEXT")]
    forget: Option<String>,
    /// The folder for the rebuilt disks. Failed ones are left there. Default: a temporary folder.
    #[arg(long)]
    dir: Option<PathBuf>,
}

fn scene(name: &str) -> Result<Scenario, String> {
    Scenario::ALL.into_iter().find(|scenario| scenario.name() == name).ok_or_else(|| {
        let all: Vec<&str> = Scenario::ALL.iter().map(|scenario| scenario.name()).collect();
        format!("there are {}", all.join(", "))
    })
}

/// The time limit for a server to start after any power cut.
const START_LIMIT: Duration = Duration::from_secs(10);

fn main() -> ExitCode {
    let args = Args::parse();
    let scenes = if args.scenes.is_empty() { Scenario::ALL.to_vec() } else { args.scenes };
    let folder = args.dir.unwrap_or_else(|| {
        std::env::temp_dir().join(format!("chatty-powercut-{}", std::process::id()))
    });

    let mut states = 0;
    let mut failed = 0;
    for scenario in scenes {
        let begun = Instant::now();
        let states_wanted = args.states;
        let seed = args.seed;
        let forget = args.forget.clone();
        match explore(&Plan { scenario, states: states_wanted, seed, forget }, &folder) {
            Ok(outcome) => {
                println!(
                    "{}: {} disks ({} with something unsynced), {} failed; longest start {} ms; {} s",
                    scenario.name(),
                    outcome.states,
                    outcome.torn,
                    outcome.failures.len(),
                    outcome.slowest.as_millis(),
                    begun.elapsed().as_secs(),
                );
                outcome.failures.iter().take(20).for_each(|reason| println!("  {reason}"));
                states += outcome.states;
                failed += outcome.failures.len();

                if outcome.slowest > START_LIMIT {
                    println!("  a start took longer than {START_LIMIT:?}");
                    failed += 1;
                }
            }
            Err(reason) => {
                println!("{}: cannot be recorded: {reason}", scenario.name());
                failed += 1;
            }
        }
    }

    println!("{states} disks, {failed} failed");
    if failed == 0 {
        let _ = std::fs::remove_dir_all(&folder);
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}
