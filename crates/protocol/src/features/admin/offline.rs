//! How long the web app may store messages for use without a network.

use chatty_derive::{New, update};
use serde::{Deserialize, Serialize};

/// The value of the cluster setting [`OFFLINE_DAYS`](crate::types::setting_table::OFFLINE_DAYS). Once it has been set, sessions that follow their account receive
/// this at the start and after each change. Until then the default applies.
#[update(80)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct OfflinePolicy {
    /// The days after which stored data expires unless it is refreshed. With 0, nothing may be stored.
    pub days: u32,
}

impl Default for OfflinePolicy {
    fn default() -> Self {
        Self::new(14)
    }
}
