//! `chatty-rounds`: runs rounds of fault injection on real servers and checks each against the
//! guarantees. `scripts/dev rounds` and `scripts/dev torture` build and run it. `docs/internals/testing.md` explains
//! the results.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use chatty_tests::repository;
use chatty_tools::rounds::{
    self, Fault, HalfDead, HalfDeadFault, Mode, Options, Torture, UserKind, Verdict,
};
use clap::{Args, Parser, Subcommand, ValueEnum, builder::PossibleValue};

/// Set for the process that is inside namespaces of its own.
const INSIDE: &str = "CHATTY_ROUNDS_INSIDE";

/// Repeatedly injects faults into local servers while clients send messages through each of them,
/// and checks everything that the clients received against chatty's guarantees.
///
/// Exit code: 0 all guarantees held, 1 one was violated or the run failed, 2 usage error. After a
/// violation or an interruption, the folder keeps the servers' data and logs. Otherwise nothing is left.
#[derive(Debug, Parser)]
#[command(name = "scripts/dev rounds")]
struct Arguments {
    #[command(subcommand)]
    command: Rounds,
    /// The random seed for faults, their timing and their targets. It is printed at the start.
    /// Default: the current time.
    #[arg(long, global = true)]
    seed: Option<u64>,
    /// The folder for the cluster, which a run that passes deletes. It must not exist yet, except for torture.
    /// Default: target/rounds/MODE-SEED-PID or target/torture.
    #[arg(long, global = true)]
    folder: Option<PathBuf>,
    /// The UDP port of the first of three servers on 127.0.0.1. Default: any free ports.
    #[arg(long, global = true)]
    port: Option<u16>,
    /// Total messages per second from all clients [default: 200; torture: 100].
    #[arg(long, global = true, value_parser = clap::value_parser!(u32).range(1..=2000))]
    rate: Option<u32>,
}

#[derive(Debug, Subcommand)]
enum Rounds {
    /// Kill servers under load for a minute, and report what was sent, lost and doubled.
    Failover {
        /// Start no further round after this long.
        #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u64).range(1..=3600))]
        seconds: u64,
    },
    /// Kill one of three servers (SIGKILL) at a random moment and restart it.
    Kill {
        /// The number of rounds. Each takes about 7 seconds.
        #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..))]
        rounds: u32,
    },
    /// Kill all three servers at once and restart them.
    All {
        /// The number of rounds. Each takes about 7 seconds.
        #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..))]
        rounds: u32,
    },
    /// Wipe each of the three servers in turn, waiting for each to catch up before the next.
    Wipe {
        /// The number of rounds. Each takes about 10 seconds.
        #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..))]
        rounds: u32,
    },
    /// Partition one server from the other two, with clients on both sides. Needs root to create
    /// temporary network namespaces.
    Partition {
        /// The duration of the partition.
        #[arg(long, default_value_t = 60)]
        seconds: u64,
    },
    /// Let one of three servers lose its disk or its peers while clients still reach it, and report
    /// each user's longest wait. Fails if that is over 10 seconds, or a message is lost or doubled.
    ///
    /// It takes no --port and no --rate, and nothing in it is random.
    HalfDead(HalfDeadArguments),
    /// Inject random faults of every kind, singly and in pairs, on three and five servers. Needs
    /// root to create temporary network namespaces.
    Torture(TortureArguments),
}

#[derive(Debug, Args)]
struct HalfDeadArguments {
    /// The faults to inject at s1, each in a new cluster [default: all].
    #[arg(long, value_name = "FAULT,…", value_delimiter = ',')]
    only: Vec<HalfDeadFault>,
    /// The kinds of users [default: all]. IRC and the released client take part only in faults of
    /// the disk, because they cannot leave a server that is cut off.
    #[arg(long, value_name = "KIND,…", value_delimiter = ',')]
    users: Vec<UserKind>,
    /// The duration of each fault. The limit keeps a room's messages within one screen.
    #[arg(long, default_value_t = 24, value_parser = clap::value_parser!(u64).range(12..=40))]
    seconds: u64,
    /// Run these servers with the newest release. Waits are then reported but have no limit.
    #[arg(long, value_name = "SERVER,…", value_delimiter = ',', value_parser = ["s1", "s2", "s3"])]
    released: Vec<String>,
}

impl HalfDeadArguments {
    fn benchmark(&self) -> HalfDead {
        HalfDead {
            faults: chosen_or_all(&self.only),
            users: chosen_or_all(&self.users),
            duration: Duration::from_secs(self.seconds),
            released_servers: self.released.clone(),
        }
    }
}

fn chosen_or_all<T: ValueEnum>(chosen: &[T]) -> Vec<T> {
    if chosen.is_empty() { T::value_variants().to_vec() } else { chosen.to_vec() }
}

#[derive(Debug, Args)]
struct TortureArguments {
    /// The number of rounds. Each takes about 10 seconds.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// Inject only this fault.
    #[arg(long, value_name = "FAULT")]
    only: Option<FaultArg>,
    /// Run only the round with this number.
    #[arg(long, value_name = "NUMBER")]
    round: Option<u32>,
    /// How many servers [default: ten rounds with three, ten with five, and so on].
    #[arg(long, value_parser = clap::value_parser!(u8).range(3..=7))]
    servers: Option<u8>,
    /// The maximum duration of a fault.
    #[arg(long, value_name = "SECONDS", default_value_t = 20)]
    longest: u64,
}

/// A fault as a command-line argument.
#[derive(Debug, Clone, Copy)]
struct FaultArg(Fault);

impl ValueEnum for FaultArg {
    fn value_variants<'a>() -> &'a [Self] {
        const { &wanted() }
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        Some(PossibleValue::new(self.0.name()))
    }
}

const fn wanted() -> [FaultArg; Fault::ALL.len()] {
    let mut all = [FaultArg(Fault::Kill); Fault::ALL.len()];
    let mut n = 0;
    while n < all.len() {
        all[n] = FaultArg(Fault::ALL[n]);
        n += 1;
    }
    all
}

impl Rounds {
    const fn name(&self) -> &'static str {
        match self {
            Self::Failover { .. } => "failover",
            Self::Kill { .. } => "kill",
            Self::All { .. } => "all",
            Self::Wipe { .. } => "wipe",
            Self::Partition { .. } => "partition",
            Self::HalfDead(_) => "half-dead",
            Self::Torture(_) => "torture",
        }
    }
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let inside = std::env::var_os(INSIDE).map(PathBuf::from);
    let verdict = match (&arguments.command, inside) {
        (Rounds::Torture(torture), None) => return torture_outside(&arguments, torture),
        (Rounds::Torture(torture), Some(work)) => torture_inside(&arguments, torture, &work),
        (Rounds::Partition { .. }, None) => return go_inside(Path::new("yes")),
        _ => run(&arguments),
    };

    match verdict {
        Ok(Verdict::Passed) => ExitCode::SUCCESS,
        Ok(Verdict::Inconclusive | Verdict::Failed) => ExitCode::FAILURE,
        Err(reason) => {
            eprintln!("chatty-rounds: {reason}");
            ExitCode::FAILURE
        }
    }
}

impl Arguments {
    fn seed(&self) -> u64 {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        self.seed.unwrap_or(now.as_secs())
    }
}

fn run(arguments: &Arguments) -> Result<Verdict, String> {
    let command = &arguments.command;
    let is_half_dead = matches!(command, Rounds::HalfDead(_));
    if is_half_dead && (arguments.port.is_some() || arguments.rate.is_some()) {
        return Err("half-dead takes no --port and no --rate".into());
    }

    let seed = arguments.seed();
    let rate = arguments.rate.unwrap_or(200);
    let folder = arguments.folder.clone().unwrap_or_else(|| {
        repository().join("target/rounds").join(format!(
            "{}-{seed}-{}",
            command.name(),
            std::process::id()
        ))
    });
    if folder.exists() {
        return Err(format!("{} exists: remove it, or name another --folder", folder.display()));
    }
    let folder = make(&folder)?;
    if !is_half_dead {
        let name = command.name();
        eprintln!("{name}, seed {seed}, {rate} messages a second, in {}", folder.display());
    }
    report_interruption(folder.clone())?;
    let options = Options { seed, folder: folder.clone(), port: arguments.port, rate };
    let verdict = match command {
        Rounds::Failover { seconds } => rounds::failover(Duration::from_secs(*seconds), &options),
        Rounds::Kill { rounds } => rounds::repeat(Mode::Kill, *rounds, &options),
        Rounds::All { rounds } => rounds::repeat(Mode::All, *rounds, &options),
        Rounds::Wipe { rounds } => rounds::repeat(Mode::Wipe, *rounds, &options),
        Rounds::Partition { seconds } => rounds::partition(Duration::from_secs(*seconds), &options),
        Rounds::HalfDead(half_dead) => half_dead.benchmark().run(&folder),
        Rounds::Torture(_) => Err("torture has a folder of its own".into()),
    };
    match &verdict {
        Ok(Verdict::Passed) => {
            println!("PASSED: every guarantee held (seed {seed})");
            fs::remove_dir_all(&folder).map_err(|e| format!("{}: {e}", folder.display()))?;
        }
        Ok(Verdict::Inconclusive) => println!("some rules had nothing to judge (seed {seed})"),
        Ok(Verdict::Failed) => {
            println!("FAILED: a guarantee was violated (seed {seed}): see {}", folder.display());
        }
        Err(_) => eprintln!("the servers' folders and logs are in {}", folder.display()),
    }
    verdict
}

/// Makes Ctrl-C say that there is no verdict. The servers end with this process.
fn report_interruption(folder: PathBuf) -> Result<(), String> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build();
    let runtime = runtime.map_err(|error| format!("waiting for signals: {error}"))?;
    std::thread::spawn(move || {
        if runtime.block_on(tokio::signal::ctrl_c()).is_ok() {
            eprintln!("\nInterrupted, so there is no verdict. You can delete {}", folder.display());
            std::process::exit(130);
        }
    });
    Ok(())
}

fn make(folder: &Path) -> Result<PathBuf, String> {
    let failed = |error: std::io::Error| format!("{}: {error}", folder.display());
    fs::create_dir_all(folder).map_err(failed)?;
    folder.canonicalize().map_err(failed)
}

/// Creates this run's folder, removes those of dead runs, and runs inside namespaces.
fn torture_outside(arguments: &Arguments, torture: &TortureArguments) -> ExitCode {
    let base = arguments.folder.clone().unwrap_or_else(|| repository().join("target/torture"));
    let seed = arguments.seed();
    eprintln!("torture, seed {seed}, {} rounds", torture.rounds);

    let created = make(&base).and_then(|base| {
        clear_dead_runs(&base)?;
        make(&base.join(format!("{RUN}{}", std::process::id())))
    });
    let work = match created {
        Ok(work) => work,
        Err(reason) => {
            eprintln!("chatty-rounds: {reason}");
            return ExitCode::FAILURE;
        }
    };

    // Choose the seed only once.
    let drawn = match arguments.seed {
        Some(_) => Vec::new(),
        None => vec!["--seed".to_owned(), seed.to_string()],
    };
    let code = inside(&work, &drawn);
    if let Err(reason) = fs::remove_dir_all(&work) {
        eprintln!("{}: {reason}", work.display());
    }

    // A successful run leaves nothing behind. This removes the folder only if it is empty.
    let _ = fs::remove_dir(&base);
    code
}

/// The prefix of a run's folder, followed by its process id.
const RUN: &str = "run-";

/// Removes the folders of runs whose process is gone. Their other resources ended with it.
fn clear_dead_runs(base: &Path) -> Result<(), String> {
    let failed = |error: std::io::Error| format!("{}: {error}", base.display());
    for entry in fs::read_dir(base).map_err(failed)?.flatten() {
        let name = entry.file_name();
        let process = name.to_str().and_then(|name| name.strip_prefix(RUN)?.parse::<u32>().ok());
        if process.is_some_and(|id| !Path::new(&format!("/proc/{id}")).exists()) {
            eprintln!("removing what a dead run left: {}", entry.path().display());
            fs::remove_dir_all(entry.path()).map_err(failed)?;
        }
    }
    Ok(())
}

fn torture_inside(
    arguments: &Arguments,
    torture: &TortureArguments,
    work: &Path,
) -> Result<Verdict, String> {
    let base = work.parent().ok_or("the folder of the run has no parent")?;
    let seed = arguments.seed();
    let what = Torture {
        rounds: torture.rounds.max(torture.round.unwrap_or_default()),
        seed,
        only: torture.only.map(|wanted| wanted.0),
        round: torture.round,
        servers: torture.servers.map(usize::from),
        longest: Duration::from_secs(torture.longest),
        rate: arguments.rate.unwrap_or(100),
    };

    let verdict = rounds::torture(&what, work, base)?;
    match verdict {
        Verdict::Passed => println!("PASSED: every guarantee held (seed {seed})"),
        Verdict::Inconclusive => {
            println!("some rules had nothing to judge: nothing is proven (seed {seed})")
        }
        Verdict::Failed => {
            println!("FAILED: a guarantee was violated (seed {seed}): see {}", base.display())
        }
    }
    Ok(verdict)
}

/// Re-executes this program in its own network, mount and PID namespaces.
fn go_inside(folder: &Path) -> ExitCode {
    inside(folder, &[])
}

/// Re-executes this program in its own network, mount and PID namespaces, which end with it. It
/// ends with this process, however that ends.
fn inside(folder: &Path, more: &[String]) -> ExitCode {
    let ran = std::env::current_exe().and_then(|program| {
        chatty_tools::in_namespaces(&program)
            .args(std::env::args_os().skip(1))
            .args(more)
            .env(INSIDE, folder)
            .status()
    });
    match ran {
        Ok(status) if status.success() => ExitCode::SUCCESS,
        Ok(_) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("chatty-rounds: setpriv and unshare (util-linux) cannot be run: {error}");
            ExitCode::FAILURE
        }
    }
}
