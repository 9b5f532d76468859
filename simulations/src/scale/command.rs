//! The subcommands `scale` and `gates`.

use std::num::NonZeroU8;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use chatty_core::config::{Feeds, InitialPush};
use clap::Args;

use super::gates::GATES;
use super::graph::MESH_MAX;
use super::mass_failover;
use super::memory::Growth;
use super::report::{self, ScaleReport};
use super::results::{self, Fingerprints, SavedResults};
use super::{Setting, measure};

/// The default cluster sizes.
const SIZES: [u16; 6] = [3, 5, 25, 50, 200, 1000];
/// The default feed counts. 0 means all.
const FEEDS: [u8; 3] = [0, 2, 1];
/// The default number of events and the default cluster sizes for the memory measurement.
const EVENTS: u64 = 1_000_000;
const MEMORY: [u16; 2] = [3, 50];
/// The default cluster sizes for the runs with higher message rates.
const BUSY: [u16; 3] = [25, 50, 200];

/// The command-line options.
#[derive(Args, Clone, Debug)]
pub struct Command {
    /// The cluster sizes to measure.
    #[arg(long, value_delimiter = ',', default_values_t = SIZES,
          value_parser = clap::value_parser!(u16).range(2..=1000))]
    servers: Vec<u16>,
    /// The numbers of links that push each log to a server. 0 means all links.
    #[arg(long, value_delimiter = ',', default_values_t = FEEDS)]
    feeds: Vec<u8>,
    /// Skip the measurements with server failures.
    #[arg(long)]
    calm: bool,
    /// The cluster sizes to also measure under increasing load. They must be among the measured
    /// sizes.
    #[arg(long, value_delimiter = ',', default_values_t = BUSY)]
    busy: Vec<u16>,
    /// The number of events to send while measuring memory. 0 skips the measurement.
    #[arg(long, default_value_t = EVENTS)]
    events: u64,
    /// The cluster sizes for the memory measurement.
    #[arg(long, value_delimiter = ',', default_values_t = MEMORY,
          value_parser = clap::value_parser!(u16).range(2..=64))]
    memory: Vec<u16>,
    /// The seed.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Save each result to `scale.jsonl` in this folder, skip measurements already saved for the
    /// same code, and write `scale.md` with charts of all saved results.
    #[arg(long)]
    write: Option<PathBuf>,
    /// Discard the saved results.
    #[arg(long, requires = "write")]
    again: bool,
    /// Instead, kill a server with 2,000 clients and then one with 20,000, and report the cost to
    /// the other servers. Each client is in 10 rooms of 50 members. Fails if the cost per client is
    /// higher with 20,000.
    #[arg(long)]
    crowd: bool,
}

impl Command {
    /// The command without any options.
    pub fn with_defaults() -> Self {
        Self {
            servers: SIZES.into(),
            feeds: FEEDS.into(),
            calm: false,
            busy: BUSY.into(),
            events: EVENTS,
            memory: MEMORY.into(),
            seed: 1,
            write: None,
            again: false,
            crowd: false,
        }
    }

    /// Measures whatever has no saved result, prints each result as it arrives, and writes the
    /// report if requested.
    pub fn run(&self) -> ExitCode {
        if self.crowd {
            return mass_failover::run();
        }
        match self.measure() {
            Ok(()) => ExitCode::SUCCESS,
            Err(error) => {
                eprintln!("{error}");
                ExitCode::FAILURE
            }
        }
    }

    fn measure(&self) -> Result<(), String> {
        let mut saved = self.load_results()?;
        println!("{}", report::HEAD);
        for setting in self.settings() {
            let cost = match saved.cost(&setting) {
                Some(cost) => cost.clone(),
                None => {
                    let cost = timed(|| measure(&setting))
                        .map_err(|cause| format!("{setting:?}: {cause}"))?;
                    saved.add_cost(cost.clone());
                    self.save_results(&saved)?;
                    cost
                }
            };
            println!("{}", report::row(&cost));
        }

        for (servers, events) in self.growths() {
            let growth = match saved.growth(servers, events) {
                Some(growth) => growth.clone(),
                None => {
                    let growth = timed(|| Growth::measure(servers, events))
                        .map_err(|cause| format!("{servers} servers: {cause}"))?;
                    saved.add_growth(growth.clone());
                    self.save_results(&saved)?;
                    growth
                }
            };
            println!("{}", growth.line());
        }

        let Some(folder) = &self.write else { return Ok(()) };
        let page = ScaleReport::new(&saved);
        page.write(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
        eprintln!("{} is written", folder.join("scale.md").display());
        Ok(())
    }

    /// Loads the saved results that came from the same code.
    fn load_results(&self) -> Result<SavedResults, String> {
        let Some(folder) = &self.write else { return Ok(SavedResults::default()) };
        let fingerprints = Fingerprints::measure()?;
        let file = folder.join(results::FILE);
        if self.again || !file.exists() {
            return Ok(SavedResults::default().matching(fingerprints));
        }

        let saved =
            SavedResults::read(folder).map_err(|error| format!("{}: {error}", file.display()))?;
        let before = (saved.costs().len(), saved.growths().len());
        let saved = saved.matching(fingerprints);
        if before != (saved.costs().len(), saved.growths().len()) {
            eprintln!("{} is of other code: it is measured again", file.display());
        }
        Ok(saved)
    }

    fn save_results(&self, saved: &SavedResults) -> Result<(), String> {
        let Some(folder) = &self.write else { return Ok(()) };
        saved.write(folder).map_err(|error| format!("{}: {error}", folder.display()))
    }

    /// The cluster sizes and event counts for the memory measurement.
    pub fn growths(&self) -> impl Iterator<Item = (usize, u64)> {
        let servers = self.memory.iter().filter(|_| self.events > 0);
        servers.map(|servers| (usize::from(*servers), self.events))
    }

    /// The settings to measure.
    pub fn settings(&self) -> Vec<Setting> {
        let mut settings = Vec::new();
        for servers in self.servers.iter().copied().map(usize::from) {
            for feeds in
                self.feeds.iter().map(|n| NonZeroU8::new(*n).map_or(Feeds::All, Feeds::Some))
            {
                // In a full mesh, the initial state matters.
                let known = servers <= MESH_MAX && feeds != Feeds::All;
                let starts: &[InitialPush] = if known {
                    &[InitialPush::Flooded, InitialPush::Pruned]
                } else {
                    &[InitialPush::Flooded]
                };
                for start in starts {
                    settings.push(self.calm(servers, feeds, *start));
                    if !self.calm {
                        settings.push(Setting::churned(servers, feeds, *start, self.seed));
                    }
                }
            }
        }

        let busy = self.servers.iter().filter(|servers| self.busy.contains(servers));
        settings.extend(busy.flat_map(|servers| self.rates(usize::from(*servers))));
        settings
    }

    /// A fault-free setting with a few hundred events. One event costs 15,000 steps with 1,000
    /// servers.
    fn calm(&self, servers: usize, feeds: Feeds, start: InitialPush) -> Setting {
        let length = Duration::from_secs(if servers <= MESH_MAX { 30 } else { 10 });
        Setting { length, ..Setting::calm(servers, feeds, start, self.seed) }
    }

    /// Settings with the real initial state, at 10 and 50 times the usual message rate.
    fn rates(&self, servers: usize) -> [Setting; 2] {
        let start = if servers <= MESH_MAX { InitialPush::Pruned } else { InitialPush::Flooded };
        let calm = Setting::calm(servers, Feeds::DEFAULT, start, self.seed);
        [100, 20].map(|millis| {
            let gap = Duration::from_millis(millis);
            let length = Duration::from_secs(5);
            Setting { gap, length, ..calm.clone() }
        })
    }
}

/// Runs a closure and prints how long it took.
#[expect(clippy::disallowed_methods, reason = "measures the run itself, outside every world")]
fn timed<T>(what: impl FnOnce() -> T) -> T {
    let began = Instant::now();
    let done = what();
    eprintln!("  {:.1} s", began.elapsed().as_secs_f64());
    done
}

/// Runs every gate and prints its result. Fails if any gate fails.
pub fn gates() -> ExitCode {
    let mut code = ExitCode::SUCCESS;
    println!("| gate | rule | found | |");
    println!("|---|---|---|---|");

    for gate in GATES {
        let (found, verdict) = match gate.run(&[gate.few, gate.many].concat()) {
            Ok(found) => (found, "kept"),
            Err(found) => {
                code = ExitCode::FAILURE;
                (found, "BROKEN")
            }
        };
        println!("| {} | {} | {found} | {verdict} |", gate.name, gate.rule);
    }
    code
}
