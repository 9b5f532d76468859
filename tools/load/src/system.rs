//! CPU time and memory of processes, from /proc.

use std::fs;

use rustix::process::{Pid, Resource, Rlimit, Signal, getrlimit, kill_process, setrlimit};

/// Seconds of user and system time that a process has used.
pub fn cpu_s(pid: &str) -> f64 {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    let rest = stat.rsplit_once(')').map_or("", |(_, r)| r);
    let f: Vec<u64> = rest.split_whitespace().map(|w| w.parse().unwrap_or(0)).collect();
    let hz = rustix::param::clock_ticks_per_second() as f64;
    if f.len() > 12 { (f[11] + f[12]) as f64 / hz } else { 0.0 }
}

/// A line of /proc/PID/status in KiB: VmRSS, or VmHWM for the peak.
pub fn status_kib(pid: &str, key: &str) -> u64 {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let line = status.lines().find(|l| l.starts_with(key)).unwrap_or("");
    line.split_whitespace().nth(1).and_then(|w| w.parse().ok()).unwrap_or(0)
}

pub struct Cpu {
    pub servers: f64,
    pub own: f64,
}

pub fn cpu(pids: &[String]) -> Cpu {
    Cpu { servers: pids.iter().map(|p| cpu_s(p)).sum(), own: cpu_s("self") }
}

pub fn rss(pids: &[String], key: &str) -> Vec<u64> {
    pids.iter().map(|p| status_kib(p, key)).collect()
}

/// Lets this process open as many sockets as the hard limit allows.
pub fn raise_file_limit() {
    let maximum = getrlimit(Resource::Nofile).maximum;
    // If the limit stays too low, connecting fails and says so.
    let _ = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum });
}

/// Sends SIGKILL, for the `kill` workload.
pub fn kill9(pid: i32) -> bool {
    pid > 1 && Pid::from_raw(pid).is_some_and(|pid| kill_process(pid, Signal::KILL).is_ok())
}
