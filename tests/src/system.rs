//! Helpers for running system commands.

use std::ffi::OsStr;
use std::fs;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use nix::unistd::Pid;

/// Runs a command and returns its standard output.
///
/// # Errors
/// It failed. The message includes its standard error.
pub fn output(command: &mut Command) -> Result<String, String> {
    let done = command.stdin(Stdio::null()).output();
    let done = done.map_err(|error| format!("{command:?}: {error}"))?;
    if done.status.success() {
        return Ok(String::from_utf8_lossy(&done.stdout).into_owned());
    }
    Err(format!("{command:?}: {}", String::from_utf8_lossy(&done.stderr).trim()))
}

/// Runs a command and discards its output.
///
/// # Errors
/// It failed. The message includes its standard error.
pub fn succeed(command: &mut Command) -> Result<(), String> {
    output(command).map(drop)
}

/// Runs a command line whose arguments contain no spaces.
///
/// # Errors
/// It failed. The message includes its standard error.
pub fn run(words: &str) -> Result<(), String> {
    let mut words = words.split(' ').map(OsStr::new);
    succeed(Command::new(words.next().unwrap_or_default()).args(words))
}

/// Makes the wrapper `outer` run `inner`, with `inner`'s environment.
pub fn wrap_command(mut outer: Command, inner: &Command) -> Command {
    outer.arg(inner.get_program()).args(inner.get_args());
    for (name, value) in inner.get_envs() {
        match value {
            Some(value) => outer.env(name, value),
            None => outer.env_remove(name),
        };
    }
    outer
}

/// The process id of one of our programs. If it was started by `strace`, that is the child process.
/// Our programs have no children of their own.
///
/// # Errors
/// There is no such process.
pub fn pid_of(begun: &Child) -> Result<Pid, String> {
    let begun = begun.id().to_string();
    let children = fs::read_to_string(format!("/proc/{begun}/task/{begun}/children"));
    let children = children.unwrap_or_default();
    let pid = children.split_whitespace().next().unwrap_or(&begun);
    pid.parse::<i32>().map(Pid::from_raw).map_err(|error| format!("{pid}: {error}"))
}

/// Copies a folder recursively.
///
/// # Errors
/// `cp` failed.
pub fn copy_folder(from: &Path, to: &Path) -> Result<(), String> {
    succeed(Command::new("cp").arg("-a").args([from, to]))
}

/// Prefixes an error with a file's path.
pub fn with_path<E: std::fmt::Display>(path: &Path) -> impl FnOnce(E) -> String {
    let path = path.display().to_string();
    move |error| format!("{path}: {error}")
}
