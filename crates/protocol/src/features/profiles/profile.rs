//! Reading users' profiles, and receiving their changes.
//!
//! A client asks for profiles with [`GetProfiles`]. The server answers with a [`ProfileList`], and
//! sends another whenever one of those profiles changes.
//!
//! The encoding of a [`UserProfile`] lacks its last two fields, so that older clients can still
//! decode a list of profiles. Those fields travel after the whole list instead: see `EncodedList`.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;
use crate::types::image::ImageId;

/// The maximum number of profiles in one request or update.
pub const PROFILES_MAX: usize = 100;

/// A user's profile, as the requester can see it. A text field that the user hasn't set is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct UserProfile {
    /// Their account.
    pub account: AccountId,
    /// Their nickname, which is unique.
    pub nick: String,
    /// Their full name, which is not unique.
    pub name: String,
    /// Their title, such as their job.
    pub title: String,
    /// An IANA time zone, such as `Europe/Berlin`. Servers check only its form.
    pub time_zone: String,
    /// Their status, or `None` if they have none or it has expired.
    pub status: Option<UserStatus>,
    /// The ID of their photo, if they have one.
    pub photo: Option<ImageId>,
    /// Whether the full name could be mistaken for someone else's. If so, a client shows the
    /// nickname beside it.
    pub is_name_ambiguous: bool,
    /// Whether they are connected to any server.
    pub is_online: bool,
    /// Whether the account was deleted.
    pub is_deleted: bool,
    /// The start and the end of the current or next pause of their notifications, in Unix
    /// milliseconds. This is set only in a [`ProfileList`].
    #[serde(skip)]
    pub pause_ms: Option<(u64, u64)>,
    /// Whether they are an external member, who sees only the rooms that they were added to. This
    /// is set only in a [`ProfileList`] or a [`PeoplePage`](super::PeoplePage).
    #[serde(skip)]
    pub is_external: bool,
}

/// A short note beside a user's name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct UserStatus {
    /// One Unicode emoji, or empty. Custom emoji are not allowed, because one could imitate the
    /// label that marks a bot.
    pub emoji: String,
    /// The note, which may be empty.
    pub text: String,
    /// When the status expires, in Unix milliseconds, or `None` if it never does.
    pub expires_ms: Option<u64>,
}

impl UserStatus {
    /// Whether the status has an emoji or a text, and has not expired.
    pub fn is_shown(&self, now_ms: u64) -> bool {
        let is_empty = self.emoji.is_empty() && self.text.is_empty();
        !is_empty && self.expires_ms.is_none_or(|end| now_ms < end)
    }
}

impl UserProfile {
    /// A profile with only a nickname.
    pub fn new(account: AccountId, nick: String) -> Self {
        Self { account, nick, ..Self::default() }
    }

    /// The user's name for use in plain text. That is the full name, as in `Ann Lee`, or
    /// `Ann Lee (@ann)` if it is ambiguous. Without a full name, it is the nickname.
    pub fn label(&self) -> String {
        match &*self.name {
            "" => self.nick.clone(),
            name if self.is_name_ambiguous => format!("{name} (@{})", self.nick),
            name => name.to_owned(),
        }
    }
}

/// Requests up to [`PROFILES_MAX`] profiles, and subscribes to their changes. Unknown users are
/// left out of the response.
///
/// - Response: `ProfileList` (81), then `Done`. Changes to the last 1,000 requested profiles
///   follow.
#[request(130, Reads, response = ProfileList, matches = Self::may_be_answered_by)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GetProfiles {
    /// The users to look up by account ID.
    pub accounts: Vec<AccountId>,
    /// The users to look up by nickname.
    pub nicks: Vec<String>,
}

/// Profiles that were requested or have changed.
#[update(81)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[serde(from = "EncodedList", into = "EncodedList")]
#[non_exhaustive]
pub struct ProfileList {
    /// The profiles.
    pub profiles: Vec<UserProfile>,
}

/// The wire form of a [`ProfileList`]: the profiles, and then the two fields that their encoding
/// lacks. Older servers send neither, and `trailing` decodes a missing list as empty.
#[derive(Serialize, Deserialize)]
struct EncodedList {
    profiles: Vec<UserProfile>,
    /// The [`UserProfile::pause_ms`] of each profile, in the same order.
    #[serde(deserialize_with = "crate::types::trailing")]
    pauses: Vec<Option<(u64, u64)>>,
    /// The accounts for which [`UserProfile::is_external`] is true.
    #[serde(deserialize_with = "crate::types::trailing", skip_serializing_if = "Vec::is_empty")]
    external: Vec<AccountId>,
}

/// The accounts of the external members among these profiles, for encoding.
pub(super) fn external_among(profiles: &[UserProfile]) -> Vec<AccountId> {
    profiles.iter().filter(|profile| profile.is_external).map(|profile| profile.account).collect()
}

/// Restores `is_external` in decoded profiles, from the result of [`external_among`].
pub(super) fn mark_external(profiles: &mut [UserProfile], external: &[AccountId]) {
    for profile in profiles {
        profile.is_external = external.contains(&profile.account);
    }
}

impl From<ProfileList> for EncodedList {
    fn from(ProfileList { profiles }: ProfileList) -> Self {
        Self {
            pauses: profiles.iter().map(|profile| profile.pause_ms).collect(),
            external: external_among(&profiles),
            profiles,
        }
    }
}

impl From<EncodedList> for ProfileList {
    fn from(EncodedList { mut profiles, pauses, external }: EncodedList) -> Self {
        mark_external(&mut profiles, &external);
        for (profile, pause) in profiles.iter_mut().zip(pauses) {
            profile.pause_ms = pause;
        }
        Self { profiles }
    }
}

/// The maximum number of profiles whose changes one session receives. The most recently requested
/// profiles count.
pub const WATCHED_MAX: usize = 1000;

impl GetProfiles {
    /// Whether `list` could be the response to this request.
    fn may_be_answered_by(&self, list: &ProfileList) -> bool {
        // A list doesn't say by which name a profile was found, so any list may answer a request
        // with nicknames.
        let has_nicks = !self.nicks.is_empty();
        has_nicks || list.profiles.iter().any(|profile| self.accounts.contains(&profile.account))
    }
}
