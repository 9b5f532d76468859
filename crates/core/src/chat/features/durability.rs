//! The durability of changes. A change is answered once it is on one disk, and its client is told
//! separately when it is replicated, or that this is taking too long.

use serde::{Deserialize, Serialize};

use super::{Effect, Feature, FeatureHandler, Refusal, RequestContext, Tell, cost};
use crate::types::id::Mid;
use crate::types::time::Key;
use crate::wire::session::Level;

/// What to show for a change that is only [`Level::Stored`].
pub const STORED_WARNING: &str =
    "Your change is on one server only. It can be lost until a majority of the servers have it.";

/// How far a change has got. A change that needs no other server, or writes nothing, has no status.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ChangeStatus {
    /// The client's ID for the change.
    pub mid: Mid,
    /// Its last event.
    pub key: Key,
    /// `None` before the response, and then as for a message that was sent at [`Level::Replicated`].
    pub level: Option<Level>,
}

impl ChangeStatus {
    /// Creates the update.
    pub const fn new(mid: Mid, key: Key, level: Option<Level>) -> Self {
        Self { mid, key, level }
    }
}

impl Tell for ChangeStatus {}

/// Asks for the [`ChangeStatus`] of a change that an earlier session made.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WatchChange {
    /// The change's ID.
    pub mid: Mid,
    /// Its last event.
    pub key: Key,
}

impl Feature for WatchChange {
    const EFFECT: Effect = Effect::Reads;
}

impl FeatureHandler for WatchChange {
    fn cost(&self) -> u64 {
        cost::LOOKUP
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.watch_change(self.mid, self.key);
        context.done();
        Ok(())
    }
}
