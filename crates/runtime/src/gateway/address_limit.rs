//! Limits the number of clients per address, so that a few addresses cannot use up the server.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};

use chatty_net::endpoint::network;

/// Counts clients by address. Clones share the counts.
#[derive(Clone)]
pub struct AddressLimiter {
    max: usize,
    /// No more entries than there are clients.
    counts: Arc<Mutex<BTreeMap<IpAddr, usize>>>,
}

/// One client's share of its address's limit, released on drop.
pub struct AddressPermit {
    /// The number of clients at this address when it connected, including itself.
    pub(super) nth: usize,
    addresses: AddressLimiter,
    network: IpAddr,
}

impl AddressLimiter {
    /// Up to `max` clients at one address.
    pub fn new(max: usize) -> Self {
        Self { max, counts: Arc::default() }
    }

    /// Admits one more client from this address, if it is under the limit.
    pub fn acquire(&self, address: IpAddr) -> Option<AddressPermit> {
        let network = network(address);
        let mut here = self.counts.lock().unwrap_or_else(PoisonError::into_inner);
        let count = here.entry(network).or_insert(0);
        if *count >= self.max {
            return None;
        }
        *count += 1;
        Some(AddressPermit { nth: *count, addresses: self.clone(), network })
    }
}

impl Drop for AddressPermit {
    fn drop(&mut self) {
        let mut here = self.addresses.counts.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(count) = here.get_mut(&self.network) {
            *count -= 1;
            if *count == 0 {
                here.remove(&self.network);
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
        let take = |text: &str| addresses.acquire(text.parse().unwrap());
        let first = take("10.0.0.1").unwrap();
        let second = take("::ffff:10.0.0.1").unwrap();
        assert!(take("10.0.0.1").is_none(), "the same in IPv6 is the same");
        let other = take("10.0.0.2").unwrap();
        let six = (take("2001:db8::1").unwrap(), take("2001:db8::ffff:2").unwrap());
        assert!(take("2001:db8::3").is_none(), "a network of 64 bits is one address");
        assert!(take("2001:db8:0:1::3").is_some());
        assert_eq!((first.nth, second.nth, other.nth), (1, 2, 1));
        drop(first);
        let again = take("10.0.0.1").unwrap();
        drop((again, second, other, six));
        assert_eq!(addresses.counts.lock().unwrap().len(), 0, "nothing is remembered");
    }
}
