//! Link previews.

use chatty_derive::{New, request};
use serde::{Deserialize, Serialize};

use crate::types::event::Identity;

/// Removes the link preview from one's own message, also one that is still being fetched.
///
/// - Response: `Done`, once the linked servers have the change or after at most 0.6 s.
#[request(202, Changes, follows_messages)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct RemovePreview {
    /// The message.
    pub message: Identity,
}
