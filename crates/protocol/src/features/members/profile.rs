//! A user's profile, which is broadcast but not persisted.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

/// The maximum length of a real name, in bytes.
pub const REAL_NAME_BYTES_MAX: usize = 150;
/// The maximum length of a user name, in bytes.
pub const USER_NAME_BYTES_MAX: usize = 16;

/// How a user describes themselves.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
pub struct Profile {
    /// Free text, which may be empty.
    pub real_name: String,
    /// The user name that an IRC client gave: letters and digits, or empty. Masks don't match it.
    pub user_name: String,
    /// Whether only users who share a room find them by a pattern.
    pub invisible: bool,
    /// Whether they are a program.
    pub bot: bool,
}

/// Replaces the requester's profile. Answered by done.
///
/// - Response: `Done`.
#[request(79, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetProfile(pub Profile);
