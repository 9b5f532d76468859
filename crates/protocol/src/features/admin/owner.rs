//! Cluster ownership.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::secret::Secret;

/// Redeems a link that makes the requester the owner. It completes once a majority of servers have
/// stored the grant.
#[request(18, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClaimOwnership {
    /// The link's secret: an [`OwnerPass`](crate::types::secret_link::OwnerPass).
    pub secret: Secret,
}
