//! Finds processes by their command lines. A server's command line names its configuration.
//! `scripts/cluster` uses the same method, but starting a shell each time is slow.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::wait::SHORT;

/// All processes with their NUL-separated command lines.
fn command_lines() -> impl Iterator<Item = (i32, String)> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    pids.filter_map(|pid: i32| {
        // It may have ended.
        let line = fs::read(format!("/proc/{pid}/cmdline")).ok()?;
        Some((pid, String::from_utf8_lossy(&line).into_owned()))
    })
}

/// The processes whose command line names a folder or something in it, with that command line.
///
/// # Panics
/// If the path is not UTF-8.
pub fn processes_of(folder: &Path) -> BTreeMap<i32, String> {
    let folder = folder.to_str().expect("a readable path");
    command_lines().filter(|(_, line)| line.contains(folder)).collect()
}

/// The servers whose configuration file matches.
pub(crate) fn servers(is_wanted: impl Fn(&Path) -> bool) -> Vec<Pid> {
    let runs = |(_, line): &(i32, String)| configuration(line).is_some_and(&is_wanted);
    command_lines().filter(runs).map(|(pid, _)| Pid::from_raw(pid)).collect()
}

/// The configuration file in a server's command line, or `None` for other processes.
fn configuration(line: &str) -> Option<&Path> {
    let mut words = line.split('\0').skip(1);
    let is_server = words.next() == Some("run") && words.next() == Some("--config");
    words.next().filter(|_| is_server).map(Path::new)
}

/// The `stat` line of each thread of a process.
pub(super) fn threads(pid: Pid) -> Vec<String> {
    let tasks = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    tasks.filter_map(|task| fs::read_to_string(task.path().join("stat")).ok()).collect()
}

/// Kills these processes, including stopped ones, and waits until they have released their ports
/// and files.
pub(super) fn kill_all(pids: &[Pid]) {
    for pid in pids {
        let _ = kill(*pid, Signal::SIGKILL);
    }
    wait_for_exit(pids);
}

/// Waits until these killed processes have released their ports and files.
pub(crate) fn wait_for_exit(pids: &[Pid]) {
    // Don't panic on a timeout, because this also runs while a test is failing.
    let until = Instant::now() + SHORT;
    while !pids.iter().all(|pid| has_ended(*pid)) && Instant::now() < until {
        std::thread::sleep(Duration::from_millis(5));
    }
}

/// Whether at most a zombie is left. A killed process holds its ports and files until its last
/// thread is gone.
fn has_ended(pid: Pid) -> bool {
    let threads = threads(pid);
    threads.len() <= 1 && threads.iter().all(|stat| stat.contains(") Z ") || stat.contains(") X "))
}
