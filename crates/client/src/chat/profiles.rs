//! The methods of [`Chat`] that read a user's profile and change one's own.

use chatty_protocol::client::Failure;
use chatty_protocol::features::profiles::{GetProfiles, UpdateProfile, UserProfile};
use chatty_protocol::id::AccountId;
use chatty_protocol::session::Code;

use super::Chat;

impl Chat {
    /// As much of a user's profile as this account can see.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn profile(&self, account: AccountId) -> Result<UserProfile, Failure> {
        let lists = self.query_all(GetProfiles::new(vec![account], Vec::new())).await?;

        // Changes since an earlier call arrive before the response, so the last match is current.
        let mut profiles = lists.into_iter().flat_map(|list| list.profiles);
        let latest = profiles.rfind(|profile| profile.account == account);
        latest.ok_or_else(|| Failure::Refused(Code::Unknown, "there is no such account".into()))
    }

    /// Changes this account's profile.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn update_profile(&self, update: UpdateProfile) -> Result<(), Failure> {
        self.request_feature(update).await.map(drop)
    }
}
