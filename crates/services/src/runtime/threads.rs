//! Divides a machine's cores among the servers that run on it.
//!
//! One machine can run several servers of a cluster, each as its own process. A starting server
//! uses [`CoreShare`] to choose its number of worker threads. For example, three servers get one
//! thread each on four cores, and two threads each on six cores.

use std::net::SocketAddr;
use std::num::NonZero;
use std::thread::available_parallelism;

use crate::config::Config;

/// The maximum number of worker threads. With two, the encryption of connections runs in parallel
/// with the event loop. More would only hurt cache locality.
const THREADS_MAX: usize = 2;

/// The number of this machine's cores, and of the cluster's servers that share them.
#[derive(Clone, Copy)]
pub(crate) struct CoreShare {
    cores: usize,
    /// The servers on this machine, including this one.
    local_servers: usize,
}

impl CoreShare {
    /// Counts this machine's cores, and the configured servers that run on it.
    pub(crate) fn of(config: &Config) -> Self {
        let cores = available_parallelism().map_or(THREADS_MAX, NonZero::get);
        Self::new(cores, config.servers.iter().map(|server| server.addr.as_str()))
    }

    /// `addresses` are those of all servers in the cluster.
    fn new<'a>(cores: usize, addresses: impl IntoIterator<Item = &'a str>) -> Self {
        // The servers with a loopback address are the ones known to share this machine.
        let is_local = |address: &&str| {
            address.parse().is_ok_and(|address: SocketAddr| address.ip().is_loopback())
        };
        let loopback_servers = addresses.into_iter().filter(is_local).count();

        // This server runs here even if no address is a loopback address.
        Self { cores, local_servers: loopback_servers.max(1) }
    }

    /// The number of worker threads, which run the connections and the event loop. A server gets a
    /// second thread only if there is a core for it. Otherwise it would just add context switches.
    pub(crate) fn threads(self) -> usize {
        (self.cores / self.local_servers).clamp(1, THREADS_MAX)
    }

    /// How many servers compete for the cores, or 1 if each has its own. A busy server multiplies
    /// its pauses between deliveries by this number, which leaves CPU time to the others.
    pub(crate) fn competing_servers(self) -> u32 {
        if self.local_servers > self.cores {
            u32::try_from(self.local_servers).unwrap_or(u32::MAX)
        } else {
            1
        }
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
