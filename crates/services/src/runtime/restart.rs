//! Re-executes the program after database damage was found, so that the repair starts with no state
//! from the old run. The process keeps its ID, so a supervisor does not see it exit.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crate::logging;
use crate::run::RunError;

/// The environment variable with the number of restarts and the time of the last: "2 1700000000".
const COUNT_VARIABLE: &str = "CHATTY_MENDED";
/// More restarts than this within [`WINDOW`] mean that the disk is failing.
const RESTARTS_MAX: u32 = 3;
/// The count starts again once this much time has passed since the last restart.
const WINDOW: Duration = Duration::from_secs(600);

/// Re-executes the program. Returns only if that is impossible or pointless.
pub fn restart(damage: String) -> RunError {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    let before = std::env::var(COUNT_VARIABLE).unwrap_or_default();
    let count = next_count(&before, now);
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
        .env(COUNT_VARIABLE, format!("{count} {now}"))
        .exec();
    tracing::error!("cannot restart: {error}");
    RunError::Damaged(damage)
}

/// Returns the path of this executable. If an upgrade replaced the file, the kernel still provides
/// the old one.
pub fn program(current_exe: io::Result<PathBuf>) -> PathBuf {
    current_exe.ok().filter(|file| file.exists()).unwrap_or_else(|| "/proc/self/exe".into())
}

/// Returns the number of this restart, given the variable's previous value.
fn next_count(before: &str, now: u64) -> u32 {
    match parse_variable(before) {
        Some((count, at)) if now.saturating_sub(at) < WINDOW.as_secs() => count.saturating_add(1),
        _ => 1,
    }
}

/// Splits the value of [`COUNT_VARIABLE`] into the count and the Unix time in seconds.
fn parse_variable(value: &str) -> Option<(u32, u64)> {
    let (count, at) = value.split_once(' ')?;
    Some((count.parse().ok()?, at.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaced_executable_is_still_found() {
        let here = std::env::current_exe().unwrap();
        assert_eq!(program(Ok(here.clone())), here);
        // This is how the kernel names a deleted executable.
        let replaced = program(Ok(format!("{} (deleted)", here.display()).into()));
        assert_eq!(replaced.canonicalize().unwrap(), here.canonicalize().unwrap());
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
