//! Changing one's own profile.

use chatty_derive::{Fields, request};
use serde::{Deserialize, Serialize};

use super::UserStatus;

/// The maximum length of a full name in characters.
pub const NAME_CHARS_MAX: usize = 64;
/// The maximum length of a title in characters.
pub const TITLE_CHARS_MAX: usize = 80;
/// The maximum length of a status in characters.
pub const STATUS_CHARS_MAX: usize = 100;

/// Changes the requester's profile. `None` keeps a field, and an empty value clears it. Answered by done.
///
/// - Response: `Done`.
#[request(132, Changes)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct UpdateProfile {
    /// Their full name.
    pub name: Option<String>,
    /// What they do.
    pub title: Option<String>,
    /// Their IANA time zone.
    pub time_zone: Option<String>,
    /// Their status.
    pub status: Option<UserStatus>,
}
