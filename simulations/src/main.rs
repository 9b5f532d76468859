//! `chatty-simulations`: the command line for all simulations.

use std::process::ExitCode;
use std::time::Duration;

use chatty_core::config::Feeds;
use chatty_simulations::experiments::{clock_reset, data_loss, retention, startup};
use chatty_simulations::model::{self, SCOPES, Scope, Size};
use chatty_simulations::scale::ring;
use chatty_simulations::scenarios::{
    Script, annotations, failover, files, imports, membership, push,
};
use chatty_simulations::world::Failure;
use chatty_simulations::{catch_panic, scenarios};
use clap::builder::PossibleValuesParser;
use clap::{Arg, Args, Parser, Subcommand};

/// The servers' allocator, with which the core runs faster.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// chatty's core against a virtual network, disk and clock.
#[derive(Parser)]
#[command(name = "chatty-simulations", version)]
struct Cli {
    /// Enable this seeded bug (`scripts/dev bugs` tries them all).
    #[cfg(chatty_bugs)]
    #[arg(long)]
    bug: Option<String>,
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    Access(chatty_simulations::access::Command),
    /// Run the scripts on edits, deletions, reactions and replies, with many seeds each.
    #[command(mut_arg("script", one_of(annotations::SCRIPTS)))]
    Annotations(Selection),
    /// Run the scripts on imports, with many seeds each.
    #[command(mut_arg("script", one_of(imports::SCRIPTS)))]
    Imports(Selection),
    /// Run the scripts on push notifications, with many seeds each.
    #[command(mut_arg("script", one_of(push::SCRIPTS)))]
    Push(Selection),
    /// Run directed schedules with many seeds each. They cover cases that random schedules rarely
    /// reach.
    Directed {
        /// How many seeds.
        #[arg(long, default_value_t = 100)]
        seeds: u64,
    },
    /// Run the scripts on half-dead servers, with many seeds each.
    #[command(mut_arg("script", one_of(failover::SCRIPTS)))]
    Failover(Selection),
    /// Print the cost of each `feeds` setting in a mesh without faults.
    Feeds {
        /// The seed.
        #[arg(long, default_value_t = 1)]
        seed: u64,
    },
    /// Run the scripts on files, with many seeds each.
    #[command(mut_arg("script", one_of(files::SCRIPTS)))]
    Files(Selection),
    /// Compare the broadcast's cost with its formulas, and fail if it is higher.
    Gates,
    /// Run Maelstrom's broadcast workload against nodes that speak its protocol.
    Maelstrom(chatty_simulations::maelstrom::command::Command),
    /// Explore every order of events in small clusters.
    Model {
        /// Run only this scope (`list` prints all scopes).
        #[arg(long)]
        scope: Option<String>,
        /// Include the large scopes.
        #[arg(long)]
        large: bool,
        /// Disable the state-space reductions.
        #[arg(long)]
        full: bool,
        /// Run with and without the reductions, and check that the results match.
        #[arg(long)]
        compare: bool,
        /// Stop a scope after this many seconds.
        #[arg(long)]
        seconds: Option<u64>,
    },
    Page(chatty_simulations::command::PageCommand),
    Replay(chatty_simulations::command::ReplayCommand),
    RosterModel(chatty_simulations::roster_model::Command),
    /// Run the scripted changes of a cluster's servers, with many seeds each.
    #[command(mut_arg("script", one_of(membership::SCRIPTS)))]
    Rosters(Selection),
    Run(chatty_simulations::command::RunCommand),
    /// Measure the broadcast's cost and the servers' memory use with 3 to 1,000 servers.
    Scale(chatty_simulations::scale::command::Command),
}

#[derive(Args)]
struct Selection {
    /// Run only this script.
    script: Option<String>,
    /// How many seeds. An expensive script runs with fewer, unless it is named.
    #[arg(long, default_value_t = 20)]
    seeds: u64,
}

/// Restricts an argument to the names of these scripts.
fn one_of(scripts: &'static [Script]) -> impl FnOnce(Arg) -> Arg {
    |argument| {
        argument.value_parser(PossibleValuesParser::new(scripts.iter().map(|script| script.name)))
    }
}

fn main() -> ExitCode {
    let cli = Cli::parse();
    #[cfg(chatty_bugs)]
    if let Some(name) = &cli.bug {
        use chatty_core::bugs::{Bug, choose};
        let Some((_, bug)) = Bug::ALL.iter().find(|(known, _)| known == name) else {
            eprintln!("there is no bug {name:?}; there are:");
            Bug::ALL.iter().for_each(|(known, _)| eprintln!("  {known}"));
            return ExitCode::from(2);
        };
        choose(*bug);
    }

    match cli.command {
        Command::Access(command) => command.run(),
        Command::Annotations(selection) => run_scripts(annotations::SCRIPTS, &selection),
        Command::Imports(selection) => run_scripts(imports::SCRIPTS, &selection),
        Command::Push(selection) => run_scripts(push::SCRIPTS, &selection),
        Command::Directed { seeds } => directed(seeds),
        Command::Failover(selection) => run_scripts(failover::SCRIPTS, &selection),
        Command::Feeds { seed } => feeds(seed),
        Command::Files(selection) => run_scripts(files::SCRIPTS, &selection),
        Command::Gates => chatty_simulations::scale::command::gates(),
        Command::Scale(command) => command.run(),
        Command::Maelstrom(command) => command.run(),
        Command::Model { scope, large, seconds, full, compare } => {
            std::panic::set_hook(Box::new(|_| {})); // panics are reported below as violations
            let wanted = wanted(scope.as_deref(), large);
            match compare {
                true => compare_reductions(&wanted),
                false => explore(&wanted, seconds, full),
            }
        }
        Command::Page(command) => command.run(),
        Command::Replay(command) => command.run(),
        Command::RosterModel(command) => command.run(),
        Command::Rosters(selection) => run_scripts(membership::SCRIPTS, &selection),
        Command::Run(command) => command.run(),
    }
}

fn directed(seeds: u64) -> ExitCode {
    std::panic::set_hook(Box::new(|_| {})); // a failed seed prints its own line
    for seed in 1..=seeds {
        let lived = [
            (
                "a winner is lost",
                catch_panic(|| data_loss::the_only_winner_is_lost(seed).map(drop)),
            ),
            ("behind damage", catch_panic(|| data_loss::messages_after_damage_are_recovered(seed))),
            ("a holder dies", catch_panic(|| startup::the_only_holder_dies(seed).map(drop))),
            (
                "retention differs",
                catch_panic(|| retention::limit_applies_once_all_servers_have_it(seed)),
            ),
            ("old clocks", catch_panic(|| clock_reset::all_boot_with_old_clocks(seed))),
            ("a clock was ahead", catch_panic(|| clock_reset::one_clock_was_ahead(seed))),
            ("a jump in isolation", catch_panic(|| clock_reset::isolated_server_jumps_ahead(seed))),
            ("a sole server jumps", catch_panic(|| clock_reset::sole_server_jumps_ahead(seed))),
            ("a ring of feeds", catch_panic(|| ring::ring_opens(seed).map(drop))),
            ("scenes in peace", catch_panic(|| scenarios::run_all_fault_free(seed))),
        ];
        for (name, result) in lived {
            if let Err(Failure { what, at }) = result {
                eprintln!("seed {seed} FAILED, {name}, at {at:?}: {what}");
                return ExitCode::FAILURE;
            }
        }
    }
    println!("{seeds} seeds of each passed");
    ExitCode::SUCCESS
}

fn run_scripts(scripts: &[Script], selection: &Selection) -> ExitCode {
    let only = selection.script.as_deref();
    std::panic::set_hook(Box::new(|_| {})); // a failed seed prints its own line

    let mut code = ExitCode::SUCCESS;
    for script in scripts.iter().filter(|script| only.is_none_or(|only| only == script.name)) {
        let name = script.name;
        let seeds_max = if only.is_some() { u64::MAX } else { script.seeds_max };
        let seeds = selection.seeds.min(seeds_max);
        let failure = |seed| Some((seed, catch_panic(|| script.run(seed)).err()?));
        match (1..=seeds).find_map(failure) {
            Some((seed, Failure { what, at })) => {
                eprintln!("seed {seed} FAILED, {name}, at {at:?}: {what}");
                code = ExitCode::FAILURE;
            }
            None => println!("{name}: {seeds} seeds passed"),
        }
    }
    code
}

fn feeds(seed: u64) -> ExitCode {
    println!("| servers | feeds | copies at first | copies settled | `Have` frames | repaired |");
    println!("|---|---|---|---|---|---|");
    for (servers, setting) in chatty_simulations::experiments::feed_costs::settings() {
        match chatty_simulations::experiments::feed_costs::cost(servers, setting, seed) {
            Ok(cost) => println!(
                "| {servers} | {} | {:.2} | {:.2} | {:.1} | {} |",
                match setting {
                    Feeds::All => "all".to_string(),
                    Feeds::Some(n) => n.to_string(),
                },
                cost.first,
                cost.settled,
                cost.haves,
                cost.repairs
            ),
            Err(failure) => {
                eprintln!("failed at {:?}: {}", failure.at, failure.what);
                return ExitCode::FAILURE;
            }
        }
    }
    ExitCode::SUCCESS
}

fn wanted(scope: Option<&str>, large: bool) -> Vec<&'static (Size, Scope)> {
    let wanted = SCOPES.iter().filter(|(size, this)| match scope {
        Some(name) => this.name == name,
        None => large || *size == Size::Small,
    });
    wanted.collect()
}

/// Explores scopes with and without the reductions.
fn compare_reductions(wanted: &[&(Size, Scope)]) -> ExitCode {
    let mut code = ExitCode::SUCCESS;
    println!("| scope | states | reduced | disks | ends | |");
    println!("|---|---|---|---|---|---|");

    for (_, scope) in wanted {
        let full = model::explore_all(&Scope { reduced: false, ..scope.clone() });
        let reduced = model::explore_all(scope);
        let same = reduced.is_same(&full);
        let states = full.states;
        let fewer = reduced.states;
        let disks = reduced.disks.len();
        let ends = reduced.final_states.len();
        let verdict = match (same, &reduced.broken) {
            (true, None) => "the same",
            (true, Some(_)) => "BROKEN",
            (false, _) => "DIFFER",
        };
        println!("| {} | {states} | {fewer} | {disks} | {ends} | {verdict} |", scope.name);

        if !same || full.broken.is_some() {
            eprintln!("{} disks and {} ends in all", full.disks.len(), full.final_states.len());
            eprintln!("{:?}, reduced {:?}", full.broken, reduced.broken);
            code = ExitCode::FAILURE;
        }
    }
    code
}

fn explore(wanted: &[&(Size, Scope)], seconds: Option<u64>, full: bool) -> ExitCode {
    if wanted.is_empty() {
        for (size, scope) in SCOPES {
            println!("{:<12} {size:?}: {}", scope.name, scope.what);
        }
        return ExitCode::from(2);
    }

    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let mut code = ExitCode::SUCCESS;
    println!("| scope | states | steps | longest way | seconds | |");
    println!("|---|---|---|---|---|---|");

    for (size, scope) in wanted {
        let scope = &Scope { reduced: !full, ..scope.clone() };
        let report = model::check(*size, scope, threads, seconds.map(Duration::from_secs));
        println!(
            "| {} | {} | {} | {} | {:.1} | {} |",
            scope.name,
            report.states,
            report.steps,
            report.depth,
            report.took.as_secs_f64(),
            match (&report.broken, report.is_exhaustive) {
                (Some(_), _) => "BROKEN",
                (None, true) => "all states",
                (None, false) => "time is over",
            }
        );

        if let Some(broken) = report.broken {
            eprintln!("{}: {broken}", scope.name);
            code = ExitCode::FAILURE;
        }
    }
    code
}
