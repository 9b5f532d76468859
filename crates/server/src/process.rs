//! Finds, watches and signals the process of a server.
//!
//! A server runs as `chatty-server run --config FILE`, so its process is found by searching Linux's
//! `/proc` for a command line with that file. A PID file would be stale after a crash, and would
//! miss servers that were started by hand.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt as _;
use std::path::Path;
use std::time::{Duration, Instant};

use rustix::io::Errno;
use rustix::process::{Pid, Signal, kill_process};

/// How often to check whether a process has exited.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

// The letters by which `/proc/PID/stat` gives a process's state.
const STOPPED: char = 'T';
const TRACED: char = 't';
const ZOMBIE: char = 'Z';
const DEAD: char = 'X';

/// A process. Its start time distinguishes it from a later one with the same ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Process {
    pid: Pid,
    /// In clock ticks since boot.
    start_time: u64,
}

impl Process {
    /// Finds the server that runs with this configuration file.
    pub(crate) fn find(config: &Path) -> Option<Self> {
        Self::find_by(|pid| runs_with_config(pid, config))
    }

    /// Finds a paused process that has this file open.
    pub(crate) fn find_paused_with(file: &Path) -> Option<Self> {
        let file = file.canonicalize().ok()?;
        Self::find_by(|pid| is_paused(pid) && has_open(pid, &file))
    }

    fn find_by(is_wanted: impl Fn(Pid) -> bool) -> Option<Self> {
        // `/proc` has a folder for each process, whose name is the process's ID.
        let entries = fs::read_dir("/proc").ok()?.flatten();
        let numbers = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let pid = numbers.filter_map(Pid::from_raw).find(|pid| is_wanted(*pid))?;
        Some(Self { pid, start_time: Stat::read(pid)?.start_time })
    }

    /// The process ID.
    pub(crate) fn id(self) -> i32 {
        self.pid.as_raw_pid()
    }

    /// Whether a signal or a debugger has stopped the process.
    pub(crate) fn is_paused(self) -> bool {
        is_paused(self.pid)
    }

    /// Whether the process has fully exited. A killed process loses its command line first, but
    /// holds its port and files until its last thread ends.
    pub(crate) fn has_ended(self) -> bool {
        let Some(stat) = Stat::read(self.pid) else { return true };
        if stat.start_time != self.start_time {
            // Another process has the ID now.
            return true;
        }

        // The state is only that of the main thread, which stays listed until the parent reaps it.
        let is_zombie_or_dead = matches!(stat.state, ZOMBIE | DEAD);
        is_zombie_or_dead && self.thread_count() <= 1
    }

    fn thread_count(self) -> usize {
        fs::read_dir(format!("/proc/{}/task", self.pid)).map_or(0, Iterator::count)
    }

    /// Waits at most `limit` for the process to exit, and returns whether it did.
    pub(crate) fn wait_for_exit(self, limit: Duration) -> bool {
        let deadline = Instant::now() + limit;
        while !self.has_ended() {
            if Instant::now() >= deadline {
                return false;
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        true
    }

    /// Sends a signal to the process, unless it has already exited.
    pub(crate) fn signal(self, signal: Signal) -> std::io::Result<()> {
        if self.has_ended() {
            return Ok(());
        }

        match kill_process(self.pid, signal) {
            // `SRCH` means that the process has exited since the check.
            Ok(()) | Err(Errno::SRCH) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }
}

/// Whether a signal or a debugger has stopped the server with this configuration file and data
/// folder.
pub(crate) fn is_server_paused(config_file: &Path, data: &Path) -> bool {
    // Under `serve`, the command line doesn't name the configuration file.
    Process::find(config_file).is_some_and(Process::is_paused)
        || Process::find_paused_with(&data.join("lock")).is_some()
}

/// The fields of `/proc/PID/stat` that are needed here.
struct Stat {
    /// The process's state as a letter, such as [`STOPPED`].
    state: char,
    /// Its start time, in clock ticks since boot.
    start_time: u64,
}

impl Stat {
    /// Returns `None` if there is no process with this ID.
    fn read(pid: Pid) -> Option<Self> {
        Self::parse(&fs::read_to_string(format!("/proc/{pid}/stat")).ok()?)
    }

    /// Parses a line of the form `PID (NAME) STATE …`.
    fn parse(line: &str) -> Option<Self> {
        // The program's name, in parentheses, may contain spaces and parentheses.
        let (_, rest) = line.rsplit_once(") ")?;
        let mut fields = rest.split(' ');
        let state = fields.next()?.chars().next()?;

        // In proc_pid_stat(5), the state is field 3 and the start time is field 22, so 18 fields
        // lie between them.
        let start_time = fields.nth(18)?.parse().ok()?;
        Some(Self { state, start_time })
    }
}

fn is_paused(pid: Pid) -> bool {
    Stat::read(pid).is_some_and(|stat| matches!(stat.state, STOPPED | TRACED))
}

/// Whether the process has the file with this canonical path open.
fn has_open(pid: Pid, file: &Path) -> bool {
    let Ok(descriptors) = fs::read_dir(format!("/proc/{pid}/fd")) else { return false };
    descriptors.flatten().any(|entry| fs::read_link(entry.path()).is_ok_and(|path| path == file))
}

/// Whether the process is a server that runs with this configuration file.
fn runs_with_config(pid: Pid, config: &Path) -> bool {
    let command_line = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    let Some(argument) = config_argument(&command_line) else { return false };

    // A relative path starts at the process's working directory, which only its user can read. For
    // anyone else the path stays relative, and must not be resolved from our own directory.
    let working_dir = fs::read_link(format!("/proc/{pid}/cwd")).unwrap_or_default();
    let its_config = working_dir.join(argument);
    its_config == config || (its_config.is_absolute() && is_same_file(&its_config, config))
}

/// Whether both paths lead to the same existing file, once links are resolved.
fn is_same_file(first: &Path, second: &Path) -> bool {
    let Ok(first) = first.canonicalize() else { return false };
    second.canonicalize().is_ok_and(|second| first == second)
}

/// Returns `FILE` if the command line is `chatty-server run --config FILE`. Its words are separated
/// by zero bytes.
fn config_argument(command_line: &[u8]) -> Option<&Path> {
    // Skip the program, whose name doesn't matter.
    let mut words = command_line.split(|byte| *byte == 0).skip(1);
    if words.next()? != b"run" {
        return None;
    }

    // The option is either the one word `--config=FILE`, or the two words `--config FILE`.
    let mut words = words.skip_while(|word| !word.starts_with(b"--config"));
    let file = match words.next()?.strip_prefix(b"--config=") {
        Some(file) => file,
        None => words.next()?,
    };
    Some(Path::new(OsStr::from_bytes(file)))
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;

    #[test]
    fn server_is_recognized_by_its_config_argument() {
        let config = |line: &str| {
            let line = line.replace(' ', "\0") + "\0";
            config_argument(line.as_bytes()).map(Path::to_owned)
        };
        let file = Some(PathBuf::from("/c/s1/server.toml"));
        assert_eq!(config("chatty-server run --config /c/s1/server.toml"), file);
        assert_eq!(config("chatty-server run --config=/c/s1/server.toml"), file);
        for other in ["", "chatty-server", "chatty-server run", "tail -f /c/s1/server.toml"] {
            assert_eq!(config(other), None, "{other}");
        }
        assert_eq!(config("chatty-server drain --config /c/s1/server.toml"), None);
    }

    #[test]
    fn stat_is_parsed_with_any_program_name() {
        let line = "7 (a) S (b) T 1 7 7 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 4711 0 0\n";
        let stat = Stat::parse(line).unwrap();
        assert_eq!((stat.state, stat.start_time), ('T', 4711));
    }

    #[test]
    fn killed_process_counts_as_ended_before_it_is_reaped() {
        let mut child = std::process::Command::new("sleep").arg("600").spawn().unwrap();
        let pid = Pid::from_child(&child);
        let process = Process { pid, start_time: Stat::read(pid).unwrap().start_time };
        assert!(!process.has_ended());

        let earlier = Process { start_time: 0, ..process };
        assert!(earlier.has_ended(), "an earlier process with the same ID must count as ended");

        process.signal(Signal::KILL).unwrap();
        assert!(process.wait_for_exit(Duration::from_secs(60)));
        child.wait().unwrap();
        process.signal(Signal::TERM).unwrap();
    }
}
