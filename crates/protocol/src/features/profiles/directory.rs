//! Listing and searching the people of the chat.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use super::UserProfile;
use super::profile::{external_among, mark_external};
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
#[request(131, Reads, response = PeoplePage)]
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
#[serde(from = "EncodedPage", into = "EncodedPage")]
#[non_exhaustive]
pub struct PeoplePage {
    /// The request.
    pub search: SearchPeople,
    /// The results. Changes to them are not sent.
    pub profiles: Vec<UserProfile>,
    /// Where the next page starts, if there is one.
    pub next: Option<DirectoryPosition>,
}

/// A page, followed by the external members in it.
#[derive(Serialize, Deserialize)]
struct EncodedPage {
    fields: (SearchPeople, Vec<UserProfile>, Option<DirectoryPosition>),
    #[serde(deserialize_with = "crate::types::trailing", skip_serializing_if = "Vec::is_empty")]
    external: Vec<AccountId>,
}

impl From<PeoplePage> for EncodedPage {
    fn from(PeoplePage { search, profiles, next }: PeoplePage) -> Self {
        Self { external: external_among(&profiles), fields: (search, profiles, next) }
    }
}

impl From<EncodedPage> for PeoplePage {
    fn from(EncodedPage { fields: (search, mut profiles, next), external }: EncodedPage) -> Self {
        mark_external(&mut profiles, &external);
        Self { search, profiles, next }
    }
}
