//! `chatty-simulations access`.

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::thread;

use super::{Explorer, Findings, Violation};

/// Try every request with every credential, and check the rules of access.
#[derive(clap::Args)]
pub struct Command {
    /// How many seeds.
    #[arg(long, default_value_t = 500)]
    seeds: u64,
    /// The first seed.
    #[arg(long, default_value_t = 1)]
    first: u64,
    /// Report only this rule, from 1 to 12.
    #[arg(long)]
    rule: Option<u8>,
    /// How many violations to shrink to a short story.
    #[arg(long, default_value_t = 3)]
    shrink: usize,
}

impl Explorer {
    /// Runs these seeds on all cores. Returns what they found, and the first seed of each violation.
    pub fn explore_all(&self, first: u64, seeds: u64) -> (Findings, BTreeMap<Violation, u64>) {
        let threads = thread::available_parallelism().map_or(1, usize::from);
        let share = |nth| {
            let own = (first..first + seeds).skip(nth).step_by(threads);
            own.map(|seed| (seed, self.explore(seed))).collect::<Vec<_>>()
        };

        let mut all = Findings::default();
        let mut first_seeds = BTreeMap::new();
        thread::scope(|scope| {
            let shares: Vec<_> = (0..threads).map(|nth| scope.spawn(move || share(nth))).collect();
            for share in shares {
                let share = share.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
                for (seed, findings) in share {
                    for violation in &findings.violations {
                        let first = first_seeds.entry(violation.clone()).or_insert(seed);
                        *first = seed.min(*first);
                    }
                    all.violations.extend(findings.violations);
                    all.succeeded.extend(findings.succeeded);
                }
            }
        });
        (all, first_seeds)
    }
}

impl Command {
    /// Runs it.
    pub fn run(self) -> ExitCode {
        std::panic::set_hook(Box::new(|_| {})); // a panic is reported as a violation
        let explorer = match Explorer::new() {
            Ok(explorer) => explorer,
            Err(story) => {
                eprintln!("the set-up FAILED:\n  {}", story.join("\n  "));
                return ExitCode::FAILURE;
            }
        };
        let (findings, mut violations) = explorer.explore_all(self.first, self.seeds);
        violations.retain(|it, _| self.rule.is_none_or(|rule| rule == it.rule as u8));

        for (nth, (violation, seed)) in violations.iter().enumerate() {
            eprintln!("seed {seed} FAILED, {violation}");
            if nth < self.shrink {
                eprintln!("  {}", explorer.shrink(*seed, violation).join("\n  "));
            }
        }

        let unreached = findings.unreached();
        if !unreached.is_empty() {
            println!("never succeeded, so run more seeds: {}", unreached.join(", "));
        }
        println!("{} seeds, {} violations", self.seeds, violations.len());
        if violations.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
    }
}
