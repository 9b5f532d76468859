//! The servers' TCP addresses. Every client receives them on attach, because it cannot ask once its
//! network blocks UDP.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::chat::features::Tell;

/// Sent right after `Welcome` if any server listens somewhere other than the default that clients
/// try.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct TcpAddresses {
    /// Each server's additional `host:port` addresses, keyed by its known address.
    pub servers: BTreeMap<String, Vec<String>>,
}

impl Tell for TcpAddresses {}
