//! Listing and searching the people of the chat.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use super::UserProfile;
use crate::types::id::AccountId;

/// A position in the directory. It is valid on every server, also after its user has gone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct DirectoryPosition {
    /// The user's sort key.
    pub key: String,
    /// Their account.
    pub account: AccountId,
}

/// Finds people in the order of their names, after the one whose nickname is the query. Answered by a [`PeoplePage`],
/// then done. Suspended users are left out.
///
/// - Response: `PeoplePage` (82), then `Done`.
#[request(131, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SearchPeople {
    /// Each of its words must start a word of the name, nickname or title. An empty one matches everyone.
    pub query: String,
    /// The `next` of the previous page.
    pub after: Option<DirectoryPosition>,
    /// The maximum number of results, from 1 to [`PROFILES_MAX`](super::PROFILES_MAX).
    pub limit: u32,
}

/// The response to [`SearchPeople`].
#[update(82)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PeoplePage {
    /// The request.
    pub search: SearchPeople,
    /// The results. Changes to them are not sent.
    pub profiles: Vec<UserProfile>,
    /// Where the next page starts, if there is one.
    pub next: Option<DirectoryPosition>,
}
