//! Restarts a server that has found damage in its database. The new run repairs the database, and
//! has no state in memory from the old run.
//!
//! The program replaces itself with `exec`. The process keeps its ID, so a supervisor such as
//! systemd does not see it exit. An environment variable counts the restarts, so that a failing
//! disk stops the server instead of restarting it forever.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crate::logging;
use crate::run::RunError;

/// The environment variable that holds the number of restarts, and the time of the last restart in
/// Unix seconds. An example value is "2 1700000000".
const COUNT_VARIABLE: &str = "CHATTY_MENDED";
/// If the count exceeds this number, the disk is assumed to be failing.
const RESTARTS_MAX: u32 = 3;
/// The count starts again once this much time has passed since the last restart.
const WINDOW: Duration = Duration::from_secs(600);

/// Executes the program again, with the same arguments. `damage` says what is wrong with the
/// database.
///
/// Returns only if there have been too many restarts, or if `exec` fails. The result is the error
/// with which the server should stop.
pub fn restart(damage: String) -> RunError {
    let now_seconds = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    let variable_value = std::env::var(COUNT_VARIABLE).unwrap_or_default();
    let count = next_count(&variable_value, now_seconds);
    if count > RESTARTS_MAX {
        return RunError::Failed(format!(
            "the database was damaged {count} times within {} minutes (now: {damage}); the disk is \
             failing: replace it, and the server will fetch its data from the others",
            WINDOW.as_secs() / 60
        ));
    }

    tracing::warn!("restarting to repair the database");
    logging::flush();
    let error = Command::new(program(std::env::current_exe()))
        .args(std::env::args_os().skip(1))
        .env(COUNT_VARIABLE, format!("{count} {now_seconds}"))
        .exec();
    tracing::error!("cannot restart: {error}");
    RunError::Damaged(damage)
}

/// Returns a path with which to execute this program again, given the result of
/// [`std::env::current_exe`].
///
/// If an upgrade has replaced the executable, that result names no existing file. The path is then
/// `/proc/self/exe`, under which the kernel still provides the old executable.
pub fn program(current_exe: io::Result<PathBuf>) -> PathBuf {
    current_exe.ok().filter(|file| file.exists()).unwrap_or_else(|| "/proc/self/exe".into())
}

/// Returns the number of this restart, counted from 1. `variable_value` is the value of
/// [`COUNT_VARIABLE`], which is empty before the first restart.
fn next_count(variable_value: &str, now_seconds: u64) -> u32 {
    let Some(last) = LastRestart::parse(variable_value) else { return 1 };
    let seconds_since_last = now_seconds.saturating_sub(last.unix_seconds);
    if seconds_since_last < WINDOW.as_secs() { last.count.saturating_add(1) } else { 1 }
}

/// The parsed value of [`COUNT_VARIABLE`].
struct LastRestart {
    count: u32,
    unix_seconds: u64,
}

impl LastRestart {
    fn parse(variable_value: &str) -> Option<Self> {
        let (count, unix_seconds) = variable_value.split_once(' ')?;
        Some(Self { count: count.parse().ok()?, unix_seconds: unix_seconds.parse().ok()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaced_executable_is_still_found() {
        let executable = std::env::current_exe().unwrap();
        assert_eq!(program(Ok(executable.clone())), executable);
        // This is how the kernel names a deleted executable.
        let replaced = program(Ok(format!("{} (deleted)", executable.display()).into()));
        assert_eq!(replaced.canonicalize().unwrap(), executable.canonicalize().unwrap());
    }

    #[test]
    fn only_restarts_within_the_window_add_up() {
        assert_eq!(next_count("", 5000), 1);
        assert_eq!(next_count("1 4900", 5000), 2);
        assert_eq!(next_count("3 4900", 5000), 4);
        assert_eq!(next_count("3 4000", 5000), 1);
        assert_eq!(next_count("what 4900", 5000), 1);
    }
}
