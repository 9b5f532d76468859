//! Becoming the cluster's owner with an *owner link*.
//!
//! An operator creates such a link with `chatty-server owner`. The user who opens it sends the
//! secret at its end in [`ClaimOwnership`].

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::secret::Secret;

/// Redeems an owner link, which makes the requester the cluster's owner. The request completes once
/// a majority of the servers have stored the change.
#[request(18, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClaimOwnership {
    /// The link's secret, which encodes an [`OwnerPass`](crate::types::secret_link::OwnerPass).
    pub secret: Secret,
}
