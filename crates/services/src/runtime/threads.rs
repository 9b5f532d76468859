//! Divides a machine's cores among the servers that run on it.

use std::net::SocketAddr;
use std::num::NonZero;
use std::thread::available_parallelism;

use crate::config::Config;

/// Two threads let encryption and the replica run in parallel. More would only hurt cache locality.
const THREADS_MAX: usize = 2;

/// This machine's cores, and the cluster's servers on it.
#[derive(Clone, Copy)]
pub(crate) struct CoreShare {
    cores: usize,
    servers: usize,
}

impl CoreShare {
    pub(crate) fn of(config: &Config) -> Self {
        let cores = available_parallelism().map_or(THREADS_MAX, NonZero::get);
        Self::new(cores, config.servers.iter().map(|server| server.addr.as_str()))
    }

    fn new<'a>(cores: usize, addresses: impl IntoIterator<Item = &'a str>) -> Self {
        // The servers with a loopback address are the ones known to share this machine.
        let is_local = |address: &&str| {
            address.parse().is_ok_and(|address: SocketAddr| address.ip().is_loopback())
        };
        let local_servers = addresses.into_iter().filter(is_local).count();
        Self { cores, servers: local_servers.max(1) }
    }

    /// The number of threads for connections and the replica. A second one without a core of its
    /// own only adds context switches.
    pub(crate) fn threads(self) -> usize {
        (self.cores / self.servers).clamp(1, THREADS_MAX)
    }

    /// How many servers compete for the cores, or 1 if each has its own.
    pub(crate) fn competing_servers(self) -> u32 {
        if self.servers > self.cores { u32::try_from(self.servers).unwrap_or(u32::MAX) } else { 1 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOCAL: [&str; 3] = ["127.0.0.1:7400", "127.0.0.1:7401", "[::1]:7402"];
    const REMOTE: [&str; 3] = ["192.0.2.1:7400", "192.0.2.2:7400", "chat.example.org:7400"];

    #[test]
    fn second_thread_needs_a_core_of_its_own() {
        assert_eq!([2, 5, 6, 64].map(|cores| CoreShare::new(cores, LOCAL).threads()), [1, 1, 2, 2]);
        assert_eq!([1, 2, 64].map(|cores| CoreShare::new(cores, REMOTE).threads()), [1, 2, 2]);
    }

    #[test]
    fn servers_compete_only_on_a_machine_with_too_few_cores() {
        assert_eq!([2, 3].map(|cores| CoreShare::new(cores, LOCAL).competing_servers()), [3, 1]);
        assert_eq!(CoreShare::new(1, REMOTE).competing_servers(), 1);
    }
}
