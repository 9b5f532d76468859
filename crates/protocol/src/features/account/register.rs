//! Registration: a guest gets a permanent name and a password.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::secret::Secret;

/// The maximum length of a device name, in bytes.
pub const DEVICE_BYTES_MAX: usize = 100;

/// Gives the requester's account a permanent name and a password. All other sessions end and older
/// tokens become invalid. An already registered user gives their current password to register a
/// different name.
#[request(13, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisterAccount {
    /// The name, which must be the requester's or free.
    pub name: String,
    /// The password.
    pub password: Secret,
    /// The name of the requesting device; see `devices.rs`.
    pub device: String,
}
