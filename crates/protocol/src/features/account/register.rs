//! Registration, which gives a guest a permanent name and a password.
//!
//! A *guest* is a user whose account has no password. The account stays the same when they
//! register, so they keep their rooms and direct messages.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::secret::Secret;

/// The maximum length of a device name, in bytes.
pub const DEVICE_BYTES_MAX: usize = 100;

/// Gives the requester's account a permanent name and a password. The account's other sessions end,
/// and its older tokens become invalid. A user who is already registered can use this to register a
/// different name.
#[request(13, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisterAccount {
    /// The name to register. It must be free, or already belong to the requester.
    pub name: String,
    /// The new password, or the current password if the account already has one.
    pub password: Secret,
    /// The name under which the requesting device appears in the account's device list.
    pub device: String,
}
