//! Limits the number of clients per IP address, so that a few addresses cannot use up the server.
//!
//! Clients are counted by *network*. An IPv4 address is a network of its own. All IPv6 addresses
//! with the same first 64 bits are one network, since one holder usually controls all of them.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};

use chatty_net::endpoint::network;

/// Counts the clients of each network, and refuses those beyond the limit. Clones share the counts.
#[derive(Clone)]
pub struct AddressLimiter {
    /// The maximum number of clients in one network.
    max: usize,
    /// The number of clients in each network. A network is removed when its last client leaves.
    counts: Arc<Mutex<BTreeMap<IpAddr, usize>>>,
}

/// Counts one client against its network's limit, until the permit is dropped.
pub struct AddressPermit {
    /// The number of clients in the network when this client was admitted, including this client.
    pub(super) nth: usize,
    limiter: AddressLimiter,
    network: IpAddr,
}

impl AddressLimiter {
    /// Creates a limiter that admits up to `max` clients from each network.
    pub fn new(max: usize) -> Self {
        Self { max, counts: Arc::default() }
    }

    /// Admits one more client from this address. Returns `None` if its network is at the limit.
    pub fn acquire(&self, address: IpAddr) -> Option<AddressPermit> {
        let network = network(address);
        let mut counts = self.counts.lock().unwrap_or_else(PoisonError::into_inner);
        let count = counts.entry(network).or_insert(0);
        if *count >= self.max {
            return None;
        }
        *count += 1;
        Some(AddressPermit { nth: *count, limiter: self.clone(), network })
    }
}

impl Drop for AddressPermit {
    fn drop(&mut self) {
        let mut counts = self.limiter.counts.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(count) = counts.get_mut(&self.network) {
            *count -= 1;
            if *count == 0 {
                counts.remove(&self.network);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limit_applies_to_each_address_separately() {
        let addresses = AddressLimiter::new(2);
        let acquire = |text: &str| addresses.acquire(text.parse().unwrap());
        let first = acquire("10.0.0.1").unwrap();
        let second = acquire("::ffff:10.0.0.1").unwrap();
        assert!(acquire("10.0.0.1").is_none(), "the IPv4-mapped form counts as the same address");
        let other = acquire("10.0.0.2").unwrap();
        let ipv6_pair = (acquire("2001:db8::1").unwrap(), acquire("2001:db8::ffff:2").unwrap());
        assert!(acquire("2001:db8::3").is_none(), "a /64 network counts as one address");
        assert!(acquire("2001:db8:0:1::3").is_some());
        assert_eq!((first.nth, second.nth, other.nth), (1, 2, 1));
        drop(first);
        let again = acquire("10.0.0.1").unwrap();
        drop((again, second, other, ipv6_pair));
        assert_eq!(
            addresses.counts.lock().unwrap().len(),
            0,
            "networks without clients are removed"
        );
    }
}
