//! A more specific reason for a refusal than the code that all clients know.

use chatty_derive::update;
use serde::{Deserialize, Serialize};

use crate::types::id::RequestId;
use crate::wire::session::ErrorReason;

/// Sent right before a [`Refused`](crate::wire::session::Refused) whose code is less specific.
#[update(11)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RefusalDetail {
    /// The request, or 0 for the whole session.
    pub request: RequestId,
    /// The reason.
    pub why: ErrorReason,
}
