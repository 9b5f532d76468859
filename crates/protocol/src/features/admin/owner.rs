//! Cluster ownership. The owner is whoever first redeemed the newest owner link, or received it
//! from the previous owner.
//!
//! Links are created on a server's host ([`OwnerPass`]), including for clusters that predate this
//! feature. The log records who redeemed one. If two users redeem it concurrently on different
//! servers, the register merges so that the first wins everywhere. Ownership is not confirmed while
//! an earlier redemption could still arrive.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::secret::Secret;

/// Redeems a link that makes the requester the owner. It completes once a majority of servers have
/// stored the grant.
#[request(18, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClaimOwnership {
    /// The link's secret: a [`OwnerPass`].
    pub secret: Secret,
}
