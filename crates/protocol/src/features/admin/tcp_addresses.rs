//! The servers' TCP addresses. Every client receives them on attach, because it cannot ask once its
//! network blocks UDP.

use std::collections::BTreeMap;

use chatty_derive::update;
use serde::{Deserialize, Serialize};

/// Sent right after `Welcome` if any server listens somewhere other than the default that clients
/// try.
#[update(12)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct TcpAddresses {
    /// Each server's additional `host:port` addresses, keyed by its known address.
    pub servers: BTreeMap<String, Vec<String>>,
}
