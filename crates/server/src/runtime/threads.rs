//! Chooses the number of threads for connections and the replica.

use std::net::SocketAddr;
use std::num::NonZero;
use std::thread::available_parallelism;

use crate::config::Config;

/// Two let encryption and the replica run in parallel. More would only hurt cache locality.
const THREADS_MAX: usize = 2;

/// The number of threads for this server.
pub(crate) fn count(config: &Config) -> usize {
    let cores = available_parallelism().map_or(THREADS_MAX, NonZero::get);
    share_of(cores, config.servers.iter().map(|server| server.addr.as_str()))
}

/// Divides the cores among the servers on loopback. A second thread without a core of its own only
/// adds context switches.
fn share_of<'a>(cores: usize, addresses: impl IntoIterator<Item = &'a str>) -> usize {
    let is_local =
        |address: &&str| address.parse().is_ok_and(|it: SocketAddr| it.ip().is_loopback());
    let local = addresses.into_iter().filter(is_local).count();
    (cores / local.max(1)).clamp(1, THREADS_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn second_thread_needs_a_core_of_its_own() {
        let local = ["127.0.0.1:7400", "127.0.0.1:7401", "[::1]:7402"];
        assert_eq!([2, 5, 6, 64].map(|cores| share_of(cores, local)), [1, 1, 2, 2]);
        let remote = ["192.0.2.1:7400", "192.0.2.2:7400", "chat.example.org:7400"];
        assert_eq!([1, 2, 64].map(|cores| share_of(cores, remote)), [1, 2, 2]);
    }
}
