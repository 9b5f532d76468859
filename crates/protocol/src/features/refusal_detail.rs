//! The update that gives the exact reason why a request was refused.
//!
//! A server rejects a request with a `Refused` item, whose code comes from a short list that all
//! clients know. [`ErrorReason`] distinguishes more cases. When the code can only approximate the
//! reason, the server first sends a [`RefusalDetail`] to clients that are new enough to read it.

use chatty_derive::update;
use serde::{Deserialize, Serialize};

use crate::types::id::RequestId;
use crate::wire::session::ErrorReason;

/// The exact reason for a refusal. It is sent right before a
/// [`Refused`](crate::wire::session::Refused) whose code is less specific.
#[update(11)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RefusalDetail {
    /// The ID of the refused request, or 0 if the whole session is refused.
    pub request: RequestId,
    /// The exact reason.
    pub why: ErrorReason,
}
