//! The durability of changes.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::Mid;
use crate::types::time::Key;
use crate::wire::session::Level;

/// What to show for a change that is only [`Level::Stored`].
pub const STORED_WARNING: &str =
    "Your change is on one server only. It can be lost until a majority of the servers have it.";

/// How far a change has got. A change that needs no other server, or writes nothing, has no status.
#[update(62)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ChangeStatus {
    /// The client's ID for the change.
    pub mid: Mid,
    /// Its last event.
    pub key: Key,
    /// `None` before the response, and then as for a message that was sent at [`Level::Replicated`].
    pub level: Option<Level>,
}

/// Asks for the [`ChangeStatus`] of a change that an earlier session made.
#[request(110, Reads)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct WatchChange {
    /// The change's ID.
    pub mid: Mid,
    /// Its last event.
    pub key: Key,
}
