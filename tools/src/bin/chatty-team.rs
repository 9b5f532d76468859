//! `scripts/dev team`: fills a cluster with the sample team.

use std::path::PathBuf;
use std::process::ExitCode;

use chatty_tests::team::{Outcome, PASSWORD, Site, Team};
use chatty_tests::{programs, repository};
use clap::Parser;

/// Fills a new, running cluster of `scripts/cluster up` with the sample team.
#[derive(Parser)]
#[command(name = "scripts/dev team")]
struct Arguments {
    /// The cluster's folder [default: .chatty].
    #[arg(long)]
    dir: Option<PathBuf>,
    /// How many times 40 people and 60 rooms.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=10))]
    size: u8,
}

async fn fill(arguments: Arguments) -> Outcome {
    let site = Site {
        dir: arguments.dir.unwrap_or_else(|| repository().join(".chatty")),
        programs: programs().into(),
    };
    let team = Team::create(&site, arguments.size.into()).await?;
    team.post().await?;
    team.leave().await;
    println!("Log in as bob (member), ann (owner), clara (administrator) or xan (external).");
    println!("Their password is: {PASSWORD}");
    Ok(())
}

#[tokio::main]
async fn main() -> ExitCode {
    match fill(Arguments::parse()).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("scripts/dev team: {error}");
            ExitCode::FAILURE
        }
    }
}
