//! `run`: runs many seeds and prints a summary. A failing seed is shrunk, saved and rendered.

use std::collections::BTreeMap;
use std::io::{IsTerminal, Write};
use std::num::NonZeroU64;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Instant;

use clap::Args;

use super::{describe_failure, render_report, write};
use crate::faults::{Counts, Fault};
use crate::history::Rule;
use crate::scenarios::Scene;
use crate::schedule::Schedule;
use crate::schedule::shrink::shrink;
use crate::schedule::text::ScheduleFile;
use crate::world::{Failure, Report, World};

/// The maximum number of failing seeds that are shrunk and saved.
const WRITTEN_MAX: usize = 3;

/// With this many seeds, every history rule must have been exercised.
const FULL_COVERAGE_SEEDS: u64 = 500;

/// Run seeds. Each failing seed is printed with the command that reproduces it, and the first few
/// are shrunk and saved with an HTML report.
#[derive(Args)]
pub struct Command {
    /// How many seeds.
    #[arg(long, default_value_t = 1000)]
    seeds: u64,
    /// The first seed.
    #[arg(long, default_value_t = 1)]
    first: u64,
    /// Skip the seeds in which no servers join or leave.
    #[arg(long)]
    rosters: bool,
    /// Skip the seeds in which nobody edits, deletes, reacts or replies.
    #[arg(long)]
    annotations: bool,
    /// Skip the seeds in which nobody uploads files.
    #[arg(long)]
    files: bool,
    /// Skip the seeds in which no fault lasts a minute or more.
    #[arg(long)]
    lasting: bool,
    /// Skip the seeds that don't start from a cluster with hundreds of old logs.
    #[arg(long)]
    aged: bool,
    /// Fail unless every kind of fault happened this many times. For the kinds that only those seeds
    /// have, a quarter is enough.
    #[arg(long, default_value_t = 0)]
    each_fault: u64,
    /// Threads; by default one for each core.
    #[arg(long)]
    threads: Option<NonZeroU64>,
    /// The maximum number of runs used to shrink a failing seed's schedule. With 0, nothing is
    /// shrunk or written.
    #[arg(long, default_value_t = 600)]
    shrink: usize,
    /// The folder for the schedules and HTML reports of failing seeds.
    #[arg(long, default_value = "target/simulations")]
    out: PathBuf,
    /// Print every step of the first seed.
    #[arg(long)]
    narrate: bool,
}

/// The totals over all seeds.
#[derive(Default)]
struct Total {
    seeds: u64,
    failed: Vec<u64>,
    steps: u64,
    messages: u64,
    operations: u64,
    faults: Counts,
    idle: Counts,
    missed: Counts,
    judged: BTreeMap<Rule, u64>,
    played: BTreeMap<Scene, u64>,
    annotations: BTreeMap<&'static str, u64>,
    files: BTreeMap<&'static str, u64>,
    compared: u64,
    settled_ms: Vec<u128>,
}

impl Command {
    /// Runs the subcommand.
    pub fn run(&self) -> ExitCode {
        std::panic::set_hook(Box::new(|_| {})); // a failed seed prints its own line
        if self.narrate { self.narrate() } else { self.sweep() }
    }

    fn narrate(&self) -> ExitCode {
        let mut world = World::new(self.first);
        world.narrate();
        match crate::run_world(&mut world) {
            Ok(_) => ExitCode::SUCCESS,
            Err(failure) => {
                eprintln!("seed {} failed {}", self.first, describe_failure(&failure));
                ExitCode::FAILURE
            }
        }
    }

    #[expect(clippy::disallowed_methods, reason = "measures the sweep itself, outside every world")]
    fn sweep(&self) -> ExitCode {
        let began = Instant::now();
        let cores = std::thread::available_parallelism().map_or(1, usize::from) as u64;
        let threads = self.threads.map_or(cores, NonZeroU64::get);

        let (send, results) = std::sync::mpsc::channel();
        let mut total = Total::default();
        std::thread::scope(|scope| {
            for thread in 0..threads {
                let send = send.clone();
                scope.spawn(move || {
                    let seeds = (0..).map(|nth| self.first.wrapping_add(nth));
                    let seeds =
                        seeds.filter(|seed| !self.rosters || Schedule::changes_servers(*seed));
                    let seeds =
                        seeds.filter(|seed| !self.annotations || Schedule::annotates(*seed));
                    let seeds = seeds.filter(|seed| !self.files || Schedule::has_files(*seed));
                    let seeds =
                        seeds.filter(|seed| !self.lasting || Schedule::has_lasting_faults(*seed));
                    let seeds = seeds.filter(|seed| !self.aged || Schedule::is_aged(*seed));
                    let seeds = seeds.take(self.seeds as usize);
                    for seed in seeds.skip(thread as usize).step_by(threads as usize) {
                        if send.send((seed, crate::run(seed))).is_err() {
                            return;
                        }
                    }
                });
            }

            drop(send);
            let bar = std::io::stderr().is_terminal();
            for (seed, result) in results {
                total.take(seed, result, bar);
                if bar && total.seeds.is_multiple_of(10) {
                    eprint!("\r{}", progress(total.seeds, self.seeds));
                    let _ = std::io::stderr().flush();
                }
            }

            if bar {
                eprint!("\r\x1b[K");
            }
        });
        total.settled_ms.sort_unstable();
        total.failed.sort_unstable();

        let seconds = began.elapsed().as_secs_f64();
        self.write_failed(&total);
        self.summary(&total, seconds)
    }

    fn write_failed(&self, total: &Total) {
        if self.shrink == 0 {
            return;
        }
        for seed in total.failed.iter().take(WRITTEN_MAX) {
            eprintln!("making seed {seed} short…");
            match self.write_seed(*seed) {
                Ok(what) => eprintln!("{what}"),
                Err(error) => eprintln!("seed {seed} is not written down: {error}"),
            }
        }
    }

    /// Shrinks a failing seed's schedule, then saves and renders it.
    fn write_seed(&self, seed: u64) -> Result<String, String> {
        let mut world = World::new(seed);
        let Err(first) = crate::run_world(&mut world) else {
            return Err("it does not fail".into());
        };

        // Start from the faults that actually happened, which involve no randomness. If those fail
        // differently, start from the generated schedule.
        let lived = shrink(&world.realized_schedule(), self.shrink)
            .filter(|shrunk| shrunk.failure.kind() == first.kind());
        let shrunk = match lived {
            Some(shrunk) => shrunk,
            None => shrink(&Schedule::draw(seed), self.shrink).ok_or("it does not fail twice")?,
        };
        let strikes = shrunk.schedule.injections();
        let entries = shrunk.schedule.entries.len();
        let reason = format!("seed {seed}: {}", shrunk.failure.what);
        let fails = Some(shrunk.failure.kind());
        let written = ScheduleFile { schedule: shrunk.schedule, reason, fails };
        let file = self.out.join(format!("seed-{seed}.toml"));
        let page = self.out.join(format!("seed-{seed}.html"));
        write(&file, &written.write())?;

        let title = format!("Seed {seed}, made short");
        write(&page, &render_report(&title, &mut World::of(&written.schedule)).0)?;
        Ok(format!(
            "  {} faults and {} things done are left after {} runs; it fails {}\n  replay it: \
             chatty-simulations replay {}\n  look at it: {}",
            strikes,
            entries - strikes,
            shrunk.runs,
            describe_failure(&shrunk.failure),
            file.display(),
            page.display()
        ))
    }

    /// How often a kind of fault must have happened.
    const fn required_count(&self, fault: Fault) -> u64 {
        if fault.is_only_lasting() { self.each_fault / 4 } else { self.each_fault }
    }

    fn summary(&self, total: &Total, seconds: f64) -> ExitCode {
        let counts: BTreeMap<Fault, u64> =
            Fault::ALL.iter().map(|f| (*f, total.faults.get(f).copied().unwrap_or(0))).collect();
        println!("{} kinds of fault: {}", counts.len(), list(&counts));

        let [happened, idle, missed] =
            [&total.faults, &total.idle, &total.missed].map(|counts| counts.values().sum::<u64>());
        println!(
            "{} faults were drawn, {happened} happened, {idle} began and changed nothing before \
             they ended{}, {missed} found nobody to strike before the end{}",
            happened + idle + missed,
            listed(&total.idle),
            listed(&total.missed)
        );

        let quantile = |q: usize| {
            let at = (total.settled_ms.len().saturating_sub(1)) * q / 100;
            total.settled_ms.get(at).copied().unwrap_or(0)
        };

        println!(
            "{} messages, {} operations of clients checked, {} events simulated ({:.0} a second), \
             {:.0} seeds a minute; healed worlds agreed after {} ms (median), {} ms (most)",
            total.messages,
            total.operations,
            total.steps,
            total.steps as f64 / seconds,
            total.seeds as f64 * 60.0 / seconds,
            quantile(50),
            quantile(100)
        );

        let judged: Vec<String> =
            total.judged.iter().map(|(rule, count)| format!("{rule} {count}")).collect();
        println!("cases in which a rule had something to judge: {}", judged.join(", "));
        let played: Vec<String> = total
            .played
            .iter()
            .map(|(scenario, count)| format!("{} {count}", scenario.name()))
            .collect();
        println!("scenes played to their end: {}", played.join(", "));

        let written = total.annotations.iter().map(|(kind, count)| format!("{count} {kind}"));
        let written = written.collect::<Vec<_>>().join(", ");
        let compared = total.compared;
        println!("{written}; {compared} messages on screens compared with the model");
        let files = total.files.iter().map(|(what, count)| format!("{count} {what}"));
        println!("files: {}", files.collect::<Vec<_>>().join(", "));

        let failed = total.failed.len() as u64;
        println!("{} seeds passed, {failed} failed", total.seeds - failed);
        let rare = counts.iter().filter(|(fault, count)| **count < self.required_count(**fault));
        let rare: Vec<&str> = rare.map(|(fault, _)| fault.name()).collect();
        if !rare.is_empty() {
            println!("too rare (under {}): {}", self.each_fault, rare.join(", "));
        }

        let idle = total.unexercised_rules();
        if !idle.is_empty() && total.seeds >= FULL_COVERAGE_SEEDS {
            println!("rules that had nothing to judge: {}", idle.join(", "));
            return ExitCode::FAILURE;
        }
        if failed == 0 && rare.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
    }
}

impl Total {
    /// The history rules that were never exercised, and so have proven nothing. The rules on direct
    /// messages and shared settings are excluded, because the world checks those itself.
    fn unexercised_rules(&self) -> Vec<String> {
        let elsewhere = [Rule::Overheard, Rule::Shared];
        let idle = Rule::ALL
            .iter()
            .filter(|rule| !elsewhere.contains(rule) && !self.judged.contains_key(rule));
        idle.map(ToString::to_string).collect()
    }

    fn take(&mut self, seed: u64, result: Result<Report, Failure>, bar: bool) {
        self.seeds += 1;
        match result {
            Ok(report) => {
                self.steps += report.steps;
                self.messages += report.messages;
                self.operations += report.operations;
                self.settled_ms.push(report.settled.as_millis());

                for (all, counts) in [
                    (&mut self.faults, report.faults),
                    (&mut self.idle, report.ineffective),
                    (&mut self.missed, report.missed),
                ] {
                    for (fault, count) in counts {
                        *all.entry(fault).or_insert(0) += count;
                    }
                }

                for (rule, count) in report.exercised {
                    *self.judged.entry(rule).or_insert(0) += count;
                }

                self.compared += report.compared;
                for (kind, count) in report.annotations {
                    *self.annotations.entry(kind).or_insert(0) += count;
                }
                for (what, count) in report.files {
                    *self.files.entry(what).or_insert(0) += count;
                }
                for (scenario, count) in report.played {
                    *self.played.entry(scenario).or_insert(0) += count;
                }
            }
            Err(failure) => {
                if bar {
                    eprint!("\r\x1b[K");
                }

                eprintln!(
                    "seed {seed} FAILED {}\n  repeat it: cargo run --release -p \
                     chatty-simulations -- run --seeds 1 --first {seed}\n  {}",
                    describe_failure(&failure),
                    World::new(seed).swarm()
                );
                self.failed.push(seed);
            }
        }
    }
}

/// The list in parentheses, or nothing if it is empty.
fn listed(counts: &Counts) -> String {
    if counts.is_empty() { String::new() } else { format!(" ({})", list(counts)) }
}

fn list(counts: &Counts) -> String {
    let words: Vec<String> =
        counts.iter().map(|(fault, count)| format!("{} {count}", fault.name())).collect();
    words.join(", ")
}

fn progress(done: u64, all: u64) -> String {
    let filled = (done * 40 / all.max(1)) as usize;
    format!("[{}{}] {done}/{all}", "#".repeat(filled), ".".repeat(40 - filled.min(40)))
}
