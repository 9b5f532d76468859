//! Setting the away status, which is broadcast but not persisted.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

/// The maximum length of the reason, in bytes.
pub const AWAY_BYTES_MAX: usize = 200;

/// Marks the requester as away or back. The status lasts until it is changed or the account's last
/// session ends. A client that moves to another server sends it again.
#[request(5, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetAway {
    /// The reason, which may be empty, or `None` if the user is back.
    pub why: Option<String>,
}
