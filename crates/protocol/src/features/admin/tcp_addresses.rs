//! Tells clients where they can reach the servers over TCP.
//!
//! Clients normally use QUIC, and fall back to TCP on a network that blocks UDP. By then it is too
//! late to ask for the addresses, so every client receives them when it attaches.

use std::collections::BTreeMap;

use chatty_derive::update;
use serde::{Deserialize, Serialize};

/// The servers' TCP addresses. Sent right after `Welcome`, unless every server listens only at the
/// default address that clients try anyway.
#[update(12)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct TcpAddresses {
    /// Each server's additional TCP addresses, as `host:port`. The key is the server's main
    /// address, by which clients already know it.
    pub servers: BTreeMap<String, Vec<String>>,
}
