//! Finds a server's process by the configuration file on its command line. A PID file would be
//! stale after a crash, and would miss servers that were started by hand.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt as _;
use std::path::Path;
use std::time::{Duration, Instant};

use rustix::io::Errno;
use rustix::process::{Pid, Signal, kill_process};

use super::{POLL_INTERVAL, UpError};

/// A process. Its start time distinguishes it from a later one with the same ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Process {
    pid: Pid,
    started: u64,
}

impl Process {
    /// The server that runs with that configuration.
    pub(super) fn of(config: &Path) -> Option<Self> {
        let entries = fs::read_dir("/proc").ok()?.flatten();
        let numbers = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let pid = numbers.filter_map(Pid::from_raw).find(|pid| runs(*pid, config))?;
        Some(Self { pid, started: Stat::of(pid)?.started })
    }

    /// Returns its process ID.
    pub(super) fn id(self) -> i32 {
        self.pid.as_raw_pid()
    }

    /// Whether a signal or a debugger has stopped the process.
    pub(super) fn is_paused(self) -> bool {
        Stat::of(self.pid).is_some_and(|stat| matches!(stat.state, 'T' | 't'))
    }

    /// Whether it has fully exited. A killed process loses its command line first, but holds its
    /// port and files until its last thread ends.
    pub(super) fn has_ended(self) -> bool {
        let Some(stat) = Stat::of(self.pid) else { return true };
        if stat.started != self.started {
            // Another process has the ID now.
            return true;
        }

        let is_zombie_or_dead = matches!(stat.state, 'Z' | 'X');
        is_zombie_or_dead && self.thread_count() <= 1
    }

    fn thread_count(self) -> usize {
        fs::read_dir(format!("/proc/{}/task", self.pid)).map_or(0, Iterator::count)
    }

    /// Waits for it to exit, and returns whether it did in time.
    pub(super) fn ends_within(self, limit: Duration) -> bool {
        let until = Instant::now() + limit;
        while !self.has_ended() {
            if Instant::now() >= until {
                return false;
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        true
    }

    /// Sends a signal to the named server, unless it has already exited.
    ///
    /// # Errors
    /// [`UpError::Signal`].
    pub(super) fn signal(self, name: &str, signal: Signal) -> Result<(), UpError> {
        if self.has_ended() {
            return Ok(());
        }
        match kill_process(self.pid, signal) {
            Ok(()) | Err(Errno::SRCH) => Ok(()),
            Err(error) => {
                Err(UpError::Signal { name: name.to_owned(), pid: self.id(), source: error.into() })
            }
        }
    }
}

/// A process's state, as the kernel reports it.
struct Stat {
    /// A letter: `R`, `S`, `T`, …
    state: char,
    /// Its start time, in clock ticks since boot.
    started: u64,
}

impl Stat {
    fn of(pid: Pid) -> Option<Self> {
        Self::parse(&fs::read_to_string(format!("/proc/{pid}/stat")).ok()?)
    }

    fn parse(line: &str) -> Option<Self> {
        // The program's name, in parentheses, may contain spaces and parentheses.
        let (_, rest) = line.rsplit_once(") ")?;
        let mut fields = rest.split(' ');
        let state = fields.next()?.chars().next()?;
        // In proc_pid_stat(5), the state is field 3 and the start time is field 22.
        let started = fields.nth(18)?.parse().ok()?;
        Some(Self { state, started })
    }
}

/// Whether that process is the server with that configuration.
fn runs(pid: Pid, config: &Path) -> bool {
    let line = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    let Some(named) = config_of(&line) else { return false };

    // A relative path starts at the process's working directory, which only its user can read.
    let working_dir = fs::read_link(format!("/proc/{pid}/cwd")).unwrap_or_default();
    let named = working_dir.join(named);
    named == config || (named.is_absolute() && is_same_file(&named, config))
}

fn is_same_file(first: &Path, second: &Path) -> bool {
    let Ok(first) = first.canonicalize() else { return false };
    second.canonicalize().is_ok_and(|second| first == second)
}

/// Returns `FILE` if the command line is `chatty-server run --config FILE`. Its words are separated
/// by zero bytes.
fn config_of(line: &[u8]) -> Option<&Path> {
    let mut words = line.split(|byte| *byte == 0).skip(1);
    if words.next()? != b"run" {
        return None;
    }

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
            config_of(line.as_bytes()).map(Path::to_owned)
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
        assert_eq!((stat.state, stat.started), ('T', 4711));
    }

    #[test]
    fn killed_process_counts_as_ended_before_it_is_reaped() {
        let mut child = std::process::Command::new("sleep").arg("600").spawn().unwrap();
        let pid = Pid::from_child(&child);
        let process = Process { pid, started: Stat::of(pid).unwrap().started };
        assert!(!process.has_ended());
        assert!(Process { started: 0, ..process }.has_ended(), "another had the number before");
        process.signal("s1", Signal::KILL).unwrap();
        assert!(process.ends_within(Duration::from_secs(60)));
        child.wait().unwrap();
        process.signal("s1", Signal::TERM).unwrap();
    }
}
