//! Lets a user mark themselves as away. Servers tell each other the status, but never write it to
//! disk.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

/// The maximum length of the reason for being away, in bytes.
pub const AWAY_BYTES_MAX: usize = 200;

/// Marks the requester as away or back. The status lasts until the user changes it, or the
/// account's last session ends. A client that moves to another server sends the request again.
#[request(5, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetAway {
    /// `Some` marks the user as away, with a reason that may be empty. `None` marks them as back.
    pub why: Option<String>,
}
