//! `chatty-mutants`: finds changes to the core that no check detects, and tests that detect no
//! change.
//!
//! The mutants come from `cargo mutants --list`. They are woven into a single build, so that a run
//! takes hours instead of days. `scripts/mutants` calls this program.

mod checks;
mod explained;
mod list;
mod results;
mod test_failures;
mod session;
#[cfg(test)]
mod tests;
mod totals;
mod weave;
mod workspace;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Parser;
use explained::Explained;
use list::Mutant;
use results::{Outcome, Results, Verdict};
use session::{BY_TESTS, Session, Stage};
use totals::{print_totals, print_unexplained};

/// Runs mutation tests on chatty's core and records which test catches each mutant.
#[derive(Parser)]
#[command(name = "chatty-mutants", version)]
struct Cli {
    /// Only mutate files whose path contains this text (can be repeated).
    #[arg(long)]
    file: Vec<String>,
    /// Only the K-th of N equal parts: every N-th mutant.
    #[arg(long, value_name = "K/N")]
    shard: Option<String>,
    /// Also retry missed mutants. Explained ones are only retried with the simulator.
    #[arg(long)]
    missed: bool,
    /// Retry all mutants, ignoring saved results.
    #[arg(long)]
    again: bool,
    /// Run only this stage.
    #[arg(long)]
    stage: Option<Stage>,
    /// Run only the simulator on every N-th mutant that the tests catch, and save nothing.
    #[arg(long, value_name = "N")]
    compare: Option<usize>,
    /// Stop starting new mutants after this many minutes.
    #[arg(long)]
    minutes: Option<u64>,
    /// How many mutants to test in parallel.
    #[arg(long, default_value_t = 2)]
    jobs: usize,
    /// Find the unit tests of a crate that were never seen to fail, and try each alone.
    #[arg(
        long,
        value_name = "CRATE",
        value_parser = ["client", "core", "net", "page", "server", "view"],
        conflicts_with_all = ["shard", "stage", "compare", "totals"]
    )]
    tests: Option<String>,
    /// Print the saved results without running anything.
    #[arg(long)]
    totals: bool,
    /// The repository.
    #[arg(long, default_value = ".")]
    root: PathBuf,
}

impl Cli {
    /// Whether a file or a test name matches the filter.
    fn names(&self, text: &str) -> bool {
        self.file.is_empty() || self.file.iter().any(|part| text.contains(part))
    }

    /// Whether to try a mutant, given its stored result.
    fn wants(&self, kept: Option<&Outcome>, is_explained: bool) -> bool {
        match (kept, self.stage) {
            // The simulator runs only on mutants that the tests have tried. Passing it alone is no
            // verdict.
            (None, stage) => stage != Some(Stage::Simulator),
            (Some(kept), Some(Stage::Simulator)) => match kept.verdict {
                Verdict::Missed => kept.by == BY_TESTS || self.missed || self.again,
                Verdict::Caught | Verdict::Timeout => self.again && kept.is_of_simulator(),
                Verdict::Unviable => false,
            },
            (Some(kept), stage) => {
                let is_missed = kept.verdict == Verdict::Missed;
                let is_done = stage == Some(Stage::Tests) && is_explained;
                self.again || self.missed && is_missed && !is_done
            }
        }
    }
}

fn main() -> ExitCode {
    match run(&Cli::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("chatty-mutants: {error}");
            ExitCode::FAILURE
        }
    }
}

fn shard(text: Option<&str>) -> Result<(u32, u32), String> {
    let Some(text) = text else { return Ok((0, 1)) };
    let parts = text.split_once('/').and_then(|(k, n)| Some((k.parse().ok()?, n.parse().ok()?)));
    parts.filter(|(k, n)| k < n).ok_or_else(|| format!("{text:?} is no K/N with K below N"))
}

fn run(cli: &Cli) -> Result<(), String> {
    let root = cli.root.canonicalize().map_err(|error| error.to_string())?;
    let name = cli.tests.as_deref().unwrap_or("core");
    let (mutants, sources) = list::list(&root, name)?;
    let folder = root.join("target/mutant-results");
    let mut results = Results::load(&folder, sources.keys());
    let explained = Explained::load(&root.join("tests/mutants/explained.txt"));
    let mut session = Session {
        root: &root,
        name,
        mutants: &mutants,
        sources: &sources,
        results: &mut results,
        minutes: cli.minutes,
        until: None,
        jobs: cli.jobs,
    };
    if cli.tests.is_some() {
        return test_failures::check_tests(&mut session, |test, kept| {
            cli.names(test) && cli.wants(kept, false)
        });
    }
    if !cli.totals {
        let (k, n) = shard(cli.shard.as_deref())?;
        let of_interest = mutants.iter().filter(|mutant| cli.names(&mutant.file));
        let of_interest = of_interest.filter(|mutant| mutant.id % n == k);
        let wanted: Vec<&Mutant> = match cli.compare {
            Some(each) => {
                let caught = |m: &&Mutant| session.results.of(m).is_some_and(Outcome::is_of_tests);
                of_interest.filter(caught).step_by(each.max(1)).collect()
            }
            None => of_interest
                .filter(|mutant| cli.wants(session.results.of(mutant), explained.has(mutant)))
                .collect(),
        };
        session.results.prune(&mutants)?;
        if cli.compare.is_some() {
            return session.compare(&wanted);
        }
        session.run(&wanted, cli.stage)?;
    }
    print_totals(&mutants, &results);
    print_unexplained(&mutants, &results, &explained);
    Ok(())
}
