//! The profile with which a gateway session, such as an IRC connection, describes its user.
//!
//! Servers tell each other this [`Profile`], but never write it to disk. It is separate from the
//! stored profile with a full name and a photo, which is in [`crate::features::profiles`].

use chatty_derive::request;
use serde::{Deserialize, Serialize};

/// The maximum length of a real name, in bytes.
pub const REAL_NAME_BYTES_MAX: usize = 150;
/// The maximum length of a user name, in bytes.
pub const USER_NAME_BYTES_MAX: usize = 16;

/// How a user describes themselves.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
pub struct Profile {
    /// IRC's "real name", which is free text and may be empty.
    pub real_name: String,
    /// The `user` in IRC's `nick!user@host`, as the client gave it. It has only letters and digits,
    /// and may be empty. Ban masks are not matched against it.
    pub user_name: String,
    /// Whether a search by pattern finds the user only for those who share a room with them.
    pub invisible: bool,
    /// Whether the user says that they are a bot.
    pub bot: bool,
}

/// Replaces the profile of a gateway session's user, such as their IRC real name.
///
/// - Response: `Done`.
#[request(79, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetProfile(pub Profile);
