//! How long the web app may store messages for use without a network.

use chatty_derive::{New, update};
use serde::{Deserialize, Serialize};

/// The default of the setting `offline_days`.
const DEFAULT_DAYS: u32 = 14;

/// For how long the web app may store messages for offline use, according to the cluster setting
/// [`OFFLINE_DAYS`](crate::types::setting_table::OFFLINE_DAYS). Once that has been set, sessions
/// that follow their account receive this at the start and after each change. Until then, clients
/// assume the default.
#[update(80)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct OfflinePolicy {
    /// After how many days stored data expires, unless it is refreshed. 0 means that nothing may be
    /// stored.
    pub days: u32,
}

impl Default for OfflinePolicy {
    fn default() -> Self {
        Self::new(DEFAULT_DAYS)
    }
}
