//! Makes a stopped cluster as old as if its servers had been restarted thousands of times.

use std::fs::File;
use std::path::Path;
use std::time::SystemTime;

use chatty_client::Cluster;
use chatty_core::id::ServerName;
use chatty_core::kit::OldLogs;
use chatty_core::store::{NameHolder, Store as _};
use chatty_runtime::store::{FjallStore, open_to_read};
use chatty_runtime::system::wall_clock::unix_ms;

use crate::cluster::TestCluster;
use crate::system::with_path;

/// A stopped server's open database.
struct StoppedServer {
    holder: NameHolder,
    store: FjallStore,
    /// Keeps the server from starting. It is released after the database has been closed.
    _lock: File,
}

impl StoppedServer {
    fn open(dir: &Path, name: &ServerName) -> Result<Self, String> {
        let data = dir.join("servers").join(name.as_str()).join("data");
        let never_ran = || format!("{name} has never run; start and stop the cluster first");

        let lock = File::open(data.join("lock")).map_err(|_| never_ran())?;
        lock.try_lock().map_err(|_| format!("{name} is running; stop the cluster first"))?;

        let mut store = open_to_read(&data.join("db")).map_err(with_path(&data))?;
        let holders = store.load().map_err(with_path(&data))?.slots;
        let holder = holders.into_iter().find(|holder| holder.slot == *name);
        Ok(Self { holder: holder.ok_or_else(never_ran)?, store, _lock: lock })
    }
}

/// Adds this many [`OldLogs`] to every server in a cluster's folder.
///
/// # Errors
/// A server is running or has never run, or its database failed.
pub fn age(dir: &Path, logs: usize) -> Result<(), String> {
    let cluster = Cluster::load(dir).map_err(|error| error.to_string())?;

    // Open all servers first, so that none is changed if another is still running.
    let mut servers = Vec::new();
    let mut authors = Vec::new();
    for listed in &cluster.servers {
        let server = StoppedServer::open(dir, &listed.name)?;
        authors.push((server.holder.clone(), listed.addr.clone()));
        servers.push(server);
    }

    let old_logs = OldLogs::new(&authors, logs, unix_ms(SystemTime::now()));
    for server in &mut servers {
        let name = &server.holder.slot;
        for batch in old_logs.batches_for(name) {
            server.store.commit(&batch).map_err(|error| format!("{name}: {error}"))?;
        }
    }
    Ok(())
}

impl TestCluster {
    /// Stops the servers, adds this many [`OldLogs`] to each, and starts them again.
    ///
    /// # Panics
    /// If one of these steps fails.
    #[track_caller]
    pub fn age(&self, logs: usize) {
        self.ok(&["down"]);
        age(&self.dir(), logs).expect("the servers get their old logs");
        self.start_all();
    }

    /// The value of one of a server's metrics that has a single series.
    ///
    /// # Errors
    /// The server does not answer, or has no such metric.
    pub fn metric(&self, server: &str, name: &str) -> Result<u64, String> {
        let port = self.address(server).rsplit(':').next().and_then(|port| port.parse().ok());
        let (_, metrics) = crate::http_get(port.ok_or("no port")?, "/metrics", &[])?;

        let prefix = format!("{name}{{");
        let line = metrics.lines().find(|line| line.starts_with(&prefix));
        let value = line.and_then(|line| line.rsplit(' ').next()?.parse().ok());
        value.ok_or_else(|| format!("{server} has no metric {name}"))
    }

    /// Waits until every server's search index lacks less than one batch, which searches read from
    /// the logs.
    #[track_caller]
    pub fn wait_indexed(&self) {
        const BATCH_EVENTS: u64 = 2048;
        for name in self.names() {
            crate::eventually(&format!("{name} has indexed its events"), crate::LONG, || {
                let lag = self.metric(&name, "chatty_search_index_lag_events")?;
                if lag < BATCH_EVENTS { Ok(()) } else { Err(format!("it lacks {lag}")) }
            });
        }
    }
}
