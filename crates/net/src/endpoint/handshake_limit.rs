//! Limits concurrent handshakes.
//!
//! A handshake is cheap to start and can be drawn out for seconds, so an attacker could use up the
//! capacity. Senders whose address is not validated share one pool. When it is exhausted, everyone
//! else must validate their address with a QUIC retry. A validated address gets at most
//! [`ADDRESS_MAX`] permits, and other servers have reserved permits.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};

use super::canonical;

/// The maximum number of concurrent handshakes from unvalidated addresses.
const UNVALIDATED_MAX: usize = 256;
/// The maximum from validated addresses, excluding other servers.
const VALIDATED_MAX: usize = 256;
/// The maximum from one IPv4 address or one IPv6 /64 network.
const ADDRESS_MAX: usize = 64;
/// The maximum from another server. It dials one at a time, but may have restarted.
const PEER_MAX: usize = 4;

/// Hands out handshake permits.
#[derive(Clone, Default)]
pub(super) struct HandshakeLimiter(Arc<Mutex<HandshakeCounts>>);

#[derive(Default)]
struct HandshakeCounts {
    unvalidated: usize,
    validated: usize,
    /// The permits of each validated address. There are never more entries than validated permits.
    addresses: BTreeMap<IpAddr, usize>,
    /// Each peer's address and number of handshakes, by name.
    peers: BTreeMap<String, (SocketAddr, usize)>,
}

/// Permission for one handshake, released on drop.
pub(super) struct HandshakePermit {
    limiter: HandshakeLimiter,
    kind: PermitKind,
}

#[derive(Clone)]
enum PermitKind {
    Unvalidated,
    Validated(IpAddr),
    Peer(String),
}

/// The result of requesting a permit.
pub(super) enum Verdict {
    /// The handshake may proceed.
    Admit(HandshakePermit),
    /// The sender must validate its address first.
    Retry,
    /// No permit is available.
    Refuse,
}

impl HandshakeLimiter {
    /// Records a peer's listening address, which is also the address it dials from.
    pub(super) fn expect(&self, name: &str, at: SocketAddr) {
        let at = canonical(at);
        let mut taken = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        taken.peers.entry(name.to_owned()).or_insert((at, 0)).0 = at;
    }

    /// Requests a permit. `proved` says whether the address is validated.
    pub(super) fn acquire(&self, from: SocketAddr, proved: bool) -> Verdict {
        let from = canonical(from);
        let mut taken = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let verdict = taken.acquire(from, proved);
        drop(taken);
        match verdict {
            Ok(kind) => Verdict::Admit(HandshakePermit { limiter: self.clone(), kind }),
            Err(Denied::NotValidated) => Verdict::Retry,
            Err(Denied::Full) => Verdict::Refuse,
        }
    }
}

enum Denied {
    NotValidated,
    Full,
}

impl HandshakeCounts {
    fn acquire(&mut self, from: SocketAddr, proved: bool) -> Result<PermitKind, Denied> {
        if !proved {
            return if self.unvalidated < UNVALIDATED_MAX {
                self.unvalidated += 1;
                Ok(PermitKind::Unvalidated)
            } else {
                Err(Denied::NotValidated)
            };
        }

        let peer = self.peers.iter_mut().find(|(_, (at, count))| *at == from && *count < PEER_MAX);
        if let Some((name, (_, count))) = peer {
            *count += 1;
            return Ok(PermitKind::Peer(name.clone()));
        }

        let network = network(from.ip());
        let here = self.addresses.get(&network).copied().unwrap_or(0);
        if self.validated >= VALIDATED_MAX || here >= ADDRESS_MAX {
            return Err(Denied::Full);
        }

        self.validated += 1;
        self.addresses.insert(network, here + 1);
        Ok(PermitKind::Validated(network))
    }

    fn release(&mut self, kind: &PermitKind) {
        match kind {
            PermitKind::Unvalidated => self.unvalidated -= 1,
            PermitKind::Validated(network) => {
                self.validated -= 1;
                if let Some(count) = self.addresses.get_mut(network) {
                    *count -= 1;
                }
                self.addresses.retain(|_, count| *count > 0);
            }
            PermitKind::Peer(name) => {
                if let Some((_, count)) = self.peers.get_mut(name) {
                    *count -= 1;
                }
            }
        }
    }
}

impl Drop for HandshakePermit {
    fn drop(&mut self) {
        self.limiter.0.lock().unwrap_or_else(PoisonError::into_inner).release(&self.kind);
    }
}

/// Returns the key that per-address limits use: the IPv4 address (also if IPv4-mapped), or the /64
/// network for IPv6, since one holder usually controls all of it.
pub fn network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        v4 @ IpAddr::V4(_) => v4,
        IpAddr::V6(v6) => Ipv6Addr::from_bits(v6.to_bits() >> 64 << 64).into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(host: u8, port: u16) -> SocketAddr {
        ([10, 0, 0, host], port).into()
    }

    /// Acquires permits until none are available.
    fn flood(
        limiter: &HandshakeLimiter,
        from: impl Fn(u16) -> SocketAddr,
        proved: bool,
    ) -> Vec<HandshakePermit> {
        let acquire = |n| match limiter.acquire(from(n), proved) {
            Verdict::Admit(acquire) => Some(acquire),
            Verdict::Retry | Verdict::Refuse => None,
        };
        (0..10_000).map_while(acquire).collect()
    }

    fn is_taken(verdict: &Verdict) -> bool {
        matches!(verdict, Verdict::Admit(_))
    }

    #[test]
    fn unvalidated_senders_do_not_block_validated_ones() {
        let limiter = HandshakeLimiter::default();
        let hidden = flood(&limiter, |n| at(1, n), false);
        assert_eq!(hidden.len(), UNVALIDATED_MAX);
        assert!(matches!(limiter.acquire(at(2, 1), false), Verdict::Retry));
        assert!(is_taken(&limiter.acquire(at(2, 1), true)));
        drop(hidden);
        assert!(is_taken(&limiter.acquire(at(2, 1), false)), "places come free again");
    }

    #[test]
    fn one_address_cannot_take_all_permits() {
        let limiter = HandshakeLimiter::default();
        let one = flood(&limiter, |n| at(1, n), true);
        assert_eq!(one.len(), ADDRESS_MAX);
        assert!(is_taken(&limiter.acquire(at(2, 1), true)));
        let v6 = |n: u16| SocketAddr::from(([0x2001, 0xdb8, 0, 1, 0, 0, 0, n], 9));
        let six = flood(&limiter, v6, true);
        assert_eq!(six.len(), ADDRESS_MAX, "a network of 64 bits is one address");
        drop((one, six));
        let taken = limiter.0.lock().unwrap();
        assert_eq!((taken.validated, taken.addresses.len()), (0, 0), "nothing is remembered");
    }

    #[test]
    fn peers_keep_their_reserved_permits() {
        let limiter = HandshakeLimiter::default();
        limiter.expect("s2", at(2, 7400));
        let all: Vec<_> = (10..30).flat_map(|h| flood(&limiter, |n| at(h, n), true)).collect();
        assert_eq!(all.len(), VALIDATED_MAX);
        assert!(!is_taken(&limiter.acquire(at(3, 1), true)));
        assert!(!is_taken(&limiter.acquire(at(2, 1), true)), "a client on the server's machine");
        assert_eq!(flood(&limiter, |_| at(2, 7400), true).len(), PEER_MAX);
        limiter.expect("s2", at(4, 7400));
        assert!(is_taken(&limiter.acquire(at(4, 7400), true)), "it moved");
    }
}
