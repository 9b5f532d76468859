//! Reading profiles.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;
use crate::types::image::ImageId;

/// The maximum number of profiles in one request or update.
pub const PROFILES_MAX: usize = 100;

/// What a user says about themselves. A text that they haven't set is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct UserProfile {
    /// Their account.
    pub account: AccountId,
    /// Their unique handle.
    pub nick: String,
    /// Their full name, which is not unique.
    pub name: String,
    /// What they do.
    pub title: String,
    /// An IANA time zone, such as `Europe/Berlin`. Servers check only its form.
    pub time_zone: String,
    /// Their status, unless it has expired.
    pub status: Option<UserStatus>,
    /// Their photo.
    pub photo: Option<ImageId>,
    /// Whether the name could be mistaken for someone else's. Show the nickname beside it then.
    pub is_name_ambiguous: bool,
    /// Whether they are connected to any server.
    pub is_online: bool,
    /// Whether the account was deleted.
    pub is_deleted: bool,
    /// From when until when their notifications are paused, now or next, in Unix milliseconds. Only a [`ProfileList`]
    /// has it.
    #[serde(skip)]
    pub pause_ms: Option<(u64, u64)>,
    /// Whether they are an external member. Only a [`ProfileList`] and a page of people have it.
    #[serde(skip)]
    pub is_external: bool,
}

/// A short note beside a user's name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct UserStatus {
    /// One Unicode emoji, or empty. A custom one could look like a bot's tag.
    pub emoji: String,
    /// The note, which may be empty.
    pub text: String,
    /// When it ends, in Unix milliseconds.
    pub expires_ms: Option<u64>,
}

impl UserStatus {
    /// Whether it says something and has not expired.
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

    /// The name for plain text: `Ann Lee`, `Ann Lee (@ann)` if that is ambiguous, or else the nickname.
    pub fn label(&self) -> String {
        match &*self.name {
            "" => self.nick.clone(),
            name if self.is_name_ambiguous => format!("{name} (@{})", self.nick),
            name => name.to_owned(),
        }
    }
}

/// Requests up to [`PROFILES_MAX`] profiles. Answered by a [`ProfileList`] without the unknown users, then done. The
/// session is sent later changes to the last [`WATCHED_MAX`] profiles that it requested.
///
/// - Response: `ProfileList` (81), then `Done`. Changes to the last 1,000 requested profiles follow.
#[request(130, Reads, response = ProfileList, matches = Self::asks_for)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GetProfiles {
    /// Users by account.
    pub accounts: Vec<AccountId>,
    /// Users by nickname.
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

/// The profiles, followed by the pause of each, and by the external members among them.
#[derive(Serialize, Deserialize)]
struct EncodedList {
    profiles: Vec<UserProfile>,
    #[serde(deserialize_with = "crate::types::trailing")]
    pauses: Vec<Option<(u64, u64)>>,
    #[serde(deserialize_with = "crate::types::trailing", skip_serializing_if = "Vec::is_empty")]
    external: Vec<AccountId>,
}

pub(super) fn external_among(profiles: &[UserProfile]) -> Vec<AccountId> {
    profiles.iter().filter(|profile| profile.is_external).map(|profile| profile.account).collect()
}

pub(super) fn mark_external(profiles: &mut [UserProfile], external: &[AccountId]) {
    profiles
        .iter_mut()
        .for_each(|profile| profile.is_external = external.contains(&profile.account));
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
        profiles.iter_mut().zip(pauses).for_each(|(profile, pause)| profile.pause_ms = pause);
        Self { profiles }
    }
}

/// The maximum number of profiles whose changes one session is sent.
pub const WATCHED_MAX: usize = 1000;

impl GetProfiles {
    /// A list doesn't say by which name a profile was found, so any list may answer a request with names.
    fn asks_for(&self, list: &ProfileList) -> bool {
        !self.nicks.is_empty()
            || list.profiles.iter().any(|profile| self.accounts.contains(&profile.account))
    }
}
