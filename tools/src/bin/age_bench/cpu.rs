//! Reads the CPU time of a cluster's servers.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use chatty_tests::TestCluster;

/// The nanoseconds for which each thread of the servers has run, by its folder in `/proc`.
///
/// A process's own total counts in steps of 10 ms, which is too coarse for an idle server.
pub struct CpuTimes(BTreeMap<PathBuf, u64>);

impl CpuTimes {
    /// Reads the current times.
    pub fn of(cluster: &TestCluster) -> Self {
        let mut times = BTreeMap::new();
        for name in cluster.names() {
            let threads = fs::read_dir(format!("/proc/{}/task", cluster.pid(&name)));
            for thread in threads.expect("the server runs").flatten() {
                // The thread may have ended.
                let stat = fs::read_to_string(thread.path().join("schedstat")).unwrap_or_default();
                if let Some(nanos) = stat.split(' ').next().and_then(|field| field.parse().ok()) {
                    times.insert(thread.path(), nanos);
                }
            }
        }
        Self(times)
    }

    /// The time that all threads have used since an earlier reading.
    pub fn since(&self, earlier: &Self) -> Duration {
        let used = self.0.iter().map(|(thread, nanos)| {
            nanos.saturating_sub(earlier.0.get(thread).copied().unwrap_or(0))
        });
        Duration::from_nanos(used.sum())
    }
}
