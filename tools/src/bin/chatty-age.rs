//! `scripts/dev age`: adds old logs to a stopped cluster.

use std::path::PathBuf;
use std::process::ExitCode;

use chatty_tests::{OldLogs, age, repository};
use clap::Parser;

/// Adds old logs to a stopped cluster of `scripts/cluster`, as if its servers had been restarted
/// for years. This can't be undone.
#[derive(Parser)]
#[command(name = "scripts/dev age")]
struct Arguments {
    /// The cluster's folder [default: .chatty].
    dir: Option<PathBuf>,
    /// How many logs to add. Each has one message.
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    logs: usize,
}

fn main() -> ExitCode {
    let Arguments { dir, logs } = Arguments::parse();
    let dir = dir.unwrap_or_else(|| repository().join(".chatty"));
    match age(&dir, logs) {
        Ok(()) => {
            println!("Added {logs} logs. Their messages are in the room {}.", OldLogs::ROOM);
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("scripts/dev age: {error}");
            ExitCode::FAILURE
        }
    }
}
