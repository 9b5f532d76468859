//! Whether a client's server is part of a working majority.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::ServerName;
use crate::types::vector::Vector;

/// What to show while the server has no majority and the client has found no better one.
pub const CUT_OFF_NOTICE: &str = "Your server has lost contact with the others. You can keep \
    writing; people on other servers will see it when the connection returns.";

/// Whether the server is part of a working majority. It is sent when that changes, and around a `Welcome` if it is not. It
/// also stands in for a `Pong` that has to wait for a disk which is no slower than the others.
#[update(160)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct MajorityStatus {
    /// Without a majority, the server's users and those of other servers may not see each other's messages.
    pub has_majority: bool,
    /// The servers that may have a majority without this one.
    pub candidates: Vec<ServerName>,
}

/// Asks a server before the attach whether it is ready and part of a working majority. Only `Done` means that it is.
#[request(246, Reads, response = MajorityStatus)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CheckMajority {
    /// The events that it must also have, because the client's messages rely on them and can't take them along.
    pub needs: Vector,
}
