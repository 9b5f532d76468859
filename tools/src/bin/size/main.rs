//! The client of `scripts/bench size`. It fills a cluster with accounts, rooms and memberships, and
//! times logins.
//!
//! Two of the accounts are *measured*: the user `busy`, who is in many rooms, and the user
//! `typical`, who is in as many as everyone else.

mod fill;
mod login;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use chatty_client::{Cluster, IdentityAt, Options, Start};
use clap::{Parser, Subcommand};

/// The error can move between threads, because each account is filled by a task of its own.
type Outcome<T = ()> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// The names of the measured users, who have the first two accounts.
const MEASURED_USERS: [&str; 2] = ["busy", "typical"];
/// The password of both measured users.
const PASSWORD: &str = "correct horse";
/// The request timeout, which is long because the servers are busy.
const TIMEOUT: Duration = Duration::from_secs(120);

/// The client of `scripts/bench size`.
#[derive(Parser)]
struct Arguments {
    /// The cluster's folder.
    cluster: PathBuf,
    /// The folder for the measured users' account files.
    folder: PathBuf,
    #[command(subcommand)]
    step: Step,
}

#[derive(Subcommand)]
enum Step {
    /// Creates the accounts, rooms and memberships.
    Fill(fill::Size),
    /// Prints the milliseconds that a measured user's login and reconnection take, as JSON.
    LogIn {
        /// The user's name.
        nick: String,
    },
}

/// The options for a session of a user. Only a measured user's account is stored, in `folder`.
fn options(folder: &Path, nick: &str, start: Start) -> Options {
    let identity = if MEASURED_USERS.contains(&nick) {
        IdentityAt::File(folder.join(nick))
    } else {
        IdentityAt::Nowhere
    };
    Options { nick: Some(nick.into()), identity, start, patience: TIMEOUT, ..Options::default() }
}

async fn run(arguments: Arguments) -> Outcome {
    let cluster = Cluster::load(&arguments.cluster)?;
    match arguments.step {
        Step::Fill(size) => fill::fill(&cluster, &arguments.folder, size).await,
        Step::LogIn { nick } => login::measure(&cluster, &arguments.folder, &nick).await,
    }
}

#[tokio::main]
async fn main() -> ExitCode {
    match run(Arguments::parse()).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("scripts/bench size: {error}");
            ExitCode::FAILURE
        }
    }
}
