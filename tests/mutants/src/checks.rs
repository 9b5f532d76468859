//! The checks that a mutant must survive: the core's tests that reach it, then the simulator.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader};
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

use crate::results::{Outcome, Verdict};

/// The CPU time after which a check that normally takes a few seconds counts as hung.
const TEST_SECONDS: u64 = 30;
const SIMULATOR_SECONDS: u64 = 120;
/// A mutant may try to allocate all memory.
const MEMORY_KIB: u64 = 3 << 20;
/// The signal that ends a check that takes too long.
const SIGKILL: i32 = 9;
/// Starts a test in an empty folder, with only a loopback network.
const SANDBOX_SCRIPT: &str = "mount -t tmpfs -o size=1g none \"$TMPDIR\" && cd \"$TMPDIR\" && \
                     ip link set lo up && \"$0\" \"$@\"; exit $?";

/// The simulator seeds tried on a mutant, in stages. Most mutants are caught in the first.
pub const SEEDS: &[(u32, u32)] = &[(1, 2), (3, 8), (11, 30), (41, 60)];

/// The core's tests.
pub struct Tests {
    program: PathBuf,
    /// The mutants that each test reaches.
    reach: BTreeMap<String, BTreeSet<u32>>,
}

/// The simulator.
pub struct Simulator {
    program: PathBuf,
    reach: BTreeSet<u32>,
}

fn limited(program: &Path, seconds: u64) -> Command {
    let mut command = Command::new("sh");
    let limits = format!("ulimit -t {seconds}; ulimit -v {MEMORY_KIB}; exec \"$0\" \"$@\"");
    command.arg("-c").arg(limits).arg(program);
    quiet(command)
}

/// Runs one test in its own mount, network and PID namespaces, which end with it or at the time
/// limit. Any path, address or process that a mutant invents is thus harmless.
pub fn sandboxed(program: &Path, test: &str, folder: &Path, limit: Duration) -> Command {
    let mut command = Command::new("timeout");
    command.args(["--foreground", "--signal", "KILL", &limit.as_secs().to_string()]);
    command.args(["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child"]);
    command.args(["--mount-proc", "--propagation", "private", "setsid", "sh", "-c"]);
    command.arg(format!("ulimit -v {MEMORY_KIB}; {SANDBOX_SCRIPT}")).arg(program);
    command.args(["--exact", "--test-threads", "1", test]).stdout(Stdio::null());
    // Hide the caller's environment too.
    let path = std::env::var_os("PATH").unwrap_or_default();
    command.env_clear().env("PATH", path).env("HOME", folder).env("TMPDIR", folder);
    quiet(command)
}

fn quiet(mut command: Command) -> Command {
    command.stdin(Stdio::null()).stderr(Stdio::null());
    // Use the same cases every time, and skip shrinking.
    command.env("PROPTEST_RNG_SEED", "1").env("PROPTEST_MAX_SHRINK_ITERS", "0");
    command.env("PROPTEST_DISABLE_FAILURE_PERSISTENCE", "1");
    command
}

/// The outcome that a check's exit status implies, or `None` if it passed.
pub fn outcome_of(status: ExitStatus, by: String) -> Option<Outcome> {
    if status.success() {
        return None;
    }
    let timed_out = status.signal() == Some(SIGKILL) || status.code() == Some(128 + SIGKILL);
    let verdict = if timed_out { Verdict::Timeout } else { Verdict::Caught };
    Some(Outcome { verdict, by })
}

/// Runs a program once and returns the mutants that it reaches.
///
/// # Errors
/// It fails or cannot be started.
pub fn reach(mut command: Command, list: &Path) -> Result<BTreeSet<u32>, String> {
    let _ = std::fs::remove_file(list);
    let status = command
        .env("CHATTY_REACHED", list)
        .stdout(Stdio::null())
        .status()
        .map_err(|error| error.to_string())?;
    if !status.success() {
        return Err(format!("a check fails without any mutant: {command:?}"));
    }
    let text = std::fs::read_to_string(list).unwrap_or_default();
    let _ = std::fs::remove_file(list);
    Ok(text.lines().filter_map(|line| line.parse().ok()).collect())
}

/// The tests in a program.
///
/// # Errors
/// It cannot be started.
pub fn names(program: &Path) -> Result<Vec<String>, String> {
    let out = Command::new(program).args(["--list", "--format", "terse"]).output();
    let out = String::from_utf8_lossy(&out.map_err(|error| error.to_string())?.stdout).into_owned();
    Ok(out.lines().filter_map(|line| line.strip_suffix(": test")).map(str::to_string).collect())
}

impl Tests {
    /// Runs each test once with all mutants disabled.
    ///
    /// # Errors
    /// A test fails.
    pub fn new(program: PathBuf, scratch: &Path) -> Result<Self, String> {
        let mut reached = BTreeMap::new();
        for name in names(&program)? {
            let mut command = limited(&program, TEST_SECONDS);
            command.args(["--exact", "--test-threads", "1", &name]);
            let met = reach(command, &scratch.join("reached"))?;
            reached.insert(name, met);
        }
        Ok(Self { program, reach: reached })
    }

    /// The number of tests.
    pub fn len(&self) -> usize {
        self.reach.len()
    }

    /// Runs the tests that reach a mutant. Returns `None` if all pass.
    ///
    /// # Errors
    /// They cannot be started.
    pub fn check(&self, id: u32) -> Result<Option<Outcome>, String> {
        let mut all: Vec<(&String, &BTreeSet<u32>)> =
            self.reach.iter().filter(|(_, reached)| reached.contains(&id)).collect();
        all.sort_by_key(|(_, reached)| reached.len());
        let names: Vec<&String> = all.into_iter().map(|(name, _)| name).collect();
        // Run the narrowest tests first, since they are quick and likely to cover the mutated code.
        let (near, far) = names.split_at(names.len().min(12));
        for names in [near, far] {
            if names.is_empty() {
                continue;
            }
            if let Some(outcome) = self.run(names, Some(id))? {
                return Ok(Some(outcome));
            }
        }
        Ok(None)
    }

    /// Runs all tests on a build with a single mutant.
    ///
    /// # Errors
    /// They cannot be started.
    pub fn check_single(&self, program: &Path) -> Result<Option<Outcome>, String> {
        let names: Vec<&String> = self.reach.keys().collect();
        let single = Self { program: program.to_path_buf(), reach: BTreeMap::new() };
        single.run(&names, None)
    }

    fn run(&self, names: &[&String], id: Option<u32>) -> Result<Option<Outcome>, String> {
        let mut command = limited(&self.program, TEST_SECONDS);
        command.args(["--exact", "--test-threads", "1"]).args(names).stdout(Stdio::piped());
        if let Some(id) = id {
            command.env("CHATTY_MUTANT", id.to_string());
        }
        let mut child = command.spawn().map_err(|error| error.to_string())?;
        let Some(out) = child.stdout.take() else { return Err("no output".into()) };
        let mut running = String::new();
        let mut failed = None;
        for line in BufReader::new(out).split(b'\n') {
            let line = String::from_utf8_lossy(&line.map_err(|e| e.to_string())?).into_owned();
            let Some(rest) = line.strip_prefix("test ") else { continue };
            let Some((name, said)) = rest.split_once(" ... ") else { continue };
            running = name.trim_end_matches(" - should panic").to_string();
            if said == "FAILED" {
                failed = Some(running.clone());
                let _ = child.kill();
                break;
            }
        }
        let status = child.wait().map_err(|error| error.to_string())?;
        if let Some(name) = failed {
            return Ok(Some(Outcome { verdict: Verdict::Caught, by: name }));
        }
        Ok(outcome_of(status, running))
    }
}

impl Simulator {
    /// Runs the first seeds once with all mutants disabled.
    ///
    /// # Errors
    /// A seed fails.
    pub fn new(program: PathBuf, scratch: &Path) -> Result<Self, String> {
        let mut reached = BTreeSet::new();
        for (first, seeds) in SEEDS {
            let command = Self::seeds(&program, *first, *seeds);
            reached.extend(reach(command, &scratch.join("reached"))?);
        }
        if reached.is_empty() {
            return Err("the simulator meets no mutant: it is built of another core".into());
        }
        Ok(Self { program, reach: reached })
    }

    fn seeds(program: &Path, first: u32, seeds: u32) -> Command {
        let mut command = limited(program, SIMULATOR_SECONDS);
        command.args(["run", "--seeds", &seeds.to_string(), "--first", &first.to_string()]);
        // Other jobs run in parallel, and nobody needs the shrunk schedule of a failing seed.
        command.args(["--threads", "1", "--shrink", "0"]);
        command.stdout(Stdio::null());
        command
    }

    /// Whether any seed reaches it.
    pub fn reaches(&self, id: u32) -> bool {
        self.reach.contains(&id)
    }

    /// Runs the seeds on a mutant. Returns `None` if all pass.
    ///
    /// # Errors
    /// They cannot be started.
    pub fn check(&self, id: u32) -> Result<Option<Outcome>, String> {
        if !self.reaches(id) {
            return Ok(None);
        }
        for (first, seeds) in SEEDS {
            let status = Self::seeds(&self.program, *first, *seeds)
                .env("CHATTY_MUTANT", id.to_string())
                .status()
                .map_err(|error| error.to_string())?;
            let by = format!("simulator, seeds {first} to {}", first + seeds - 1);
            if let Some(outcome) = outcome_of(status, by) {
                return Ok(Some(outcome));
            }
        }
        Ok(None)
    }
}
