//! The [`Chat`] methods that hand imported identities over to accounts.
//!
//! An *imported identity* is a placeholder for a user of another chat, whose history was imported.
//! It has an [`AccountId`], rooms and messages, which a real account can take over in two ways. The
//! cluster's owner can assign the identity directly. Or the owner sends the person a *personal
//! invitation*, a link with which they claim the identity themselves.

use chatty_protocol::client::Failure;
use chatty_protocol::features::admin::census::LIST_ENTRIES_MAX;
use chatty_protocol::features::admin::identities::{
    AssignIdentity, ImportedIdentity, ListIdentities,
};
use chatty_protocol::features::invite::{
    ClaimIdentity, GetIdentityOffer, INVITEES_MAX, IdentityOffer, InviteIdentities,
    PersonalInvitations,
};
use chatty_protocol::id::AccountId;
use chatty_protocol::session::Code;
use chatty_protocol::types::secret::Secret;

use super::Chat;

impl Chat {
    /// Lists the imported identities, sorted by ID. Only the cluster's owner can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn imported_identities(&self) -> Result<Vec<ImportedIdentity>, Failure> {
        let mut identities = Vec::<ImportedIdentity>::new();
        loop {
            // The default ID, 0, requests the first page. A page arrives in several chunks.
            let after = identities.last().map(|last| last.id).unwrap_or_default();
            let len_before_page = identities.len();
            let chunks = self.query_all(ListIdentities::new(after)).await?;
            identities.extend(chunks.into_iter().flat_map(|chunk| chunk.identities));

            let is_last_page = identities.len() - len_before_page < LIST_ENTRIES_MAX;
            if is_last_page {
                return Ok(identities);
            }
        }
    }

    /// Returns personal invitations for these identities. Only the cluster's owner can do this.
    ///
    /// An identity is skipped if it is already assigned, or was not an active person in the other
    /// chat. An invitation that is still valid is reused. New invitations expire at `until_ms`, in
    /// Unix milliseconds.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn invite_identities(
        &self,
        identities: &[AccountId],
        until_ms: u64,
    ) -> Result<PersonalInvitations, Failure> {
        let mut combined = PersonalInvitations::default();
        for batch in identities.chunks(INVITEES_MAX) {
            let request = InviteIdentities::new(batch.to_vec(), until_ms);
            // After a failover, two servers may have answered. The last response counts.
            let mut responses = self.query_all(request).await?;
            if let Some(response) = responses.pop() {
                combined.base_urls = response.base_urls;
                combined.invitations.extend(response.invitations);
            }
        }
        Ok(combined)
    }

    /// Looks up the identity that a link offers, without using the link. Returns `None` unless
    /// `secret` belongs to a personal invitation that can still be claimed.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn identity_offer(&self, secret: Secret) -> Result<Option<IdentityOffer>, Failure> {
        match self.query_all(GetIdentityOffer::new(secret)).await {
            // An older server doesn't know the request, and has no personal invitations.
            Err(Failure::Refused(Code::Unknown, _)) => Ok(None),
            offers => Ok(offers?.pop()),
        }
    }

    /// Uses a personal invitation, which gives its identity to this account. A majority of the
    /// servers must be reachable.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn claim_identity(&self, secret: Secret) -> Result<(), Failure> {
        self.request_feature(ClaimIdentity::new(secret)).await.map(drop)
    }

    /// Assigns an imported identity to an account, or to nobody. The account gets the identity's
    /// rooms and messages, and any previous holder loses them. Only the cluster's owner can do
    /// this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn assign_identity(
        &self,
        identity: AccountId,
        account: Option<AccountId>,
    ) -> Result<(), Failure> {
        self.request_feature(AssignIdentity::new(identity, account)).await.map(drop)
    }
}
