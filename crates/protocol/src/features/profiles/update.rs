//! The request with which a user changes their own full name, title, time zone or status.

use chatty_derive::{Fields, request};
use serde::{Deserialize, Serialize};

use super::UserStatus;

/// The maximum length of a full name in characters.
pub const NAME_CHARS_MAX: usize = 64;
/// The maximum length of a title in characters.
pub const TITLE_CHARS_MAX: usize = 80;
/// The maximum length of a status in characters.
pub const STATUS_CHARS_MAX: usize = 100;

/// Changes the requester's profile. A field that is `None` stays unchanged, and an empty value
/// clears it.
///
/// - Response: `Done`.
#[request(132, Changes)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct UpdateProfile {
    /// The user's full name, which is separate from their nickname.
    pub name: Option<String>,
    /// The user's job title.
    pub title: Option<String>,
    /// The IANA name of the user's time zone, such as `Europe/Paris`.
    pub time_zone: Option<String>,
    /// The status that others see, with its emoji and text.
    pub status: Option<UserStatus>,
}
