//! Imported identities: the placeholders for the users of another chat.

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
        let mut all = Vec::<ImportedIdentity>::new();
        loop {
            let after = all.last().map(|last| last.id).unwrap_or_default();
            let before = all.len();
            let page = self.query_all(ListIdentities::new(after)).await?;
            all.extend(page.into_iter().flat_map(|chunk| chunk.identities));
            if all.len() - before < LIST_ENTRIES_MAX {
                return Ok(all);
            }
        }
    }

    /// Returns a personal invitation for each of these identities that is an active person's and unassigned. Valid
    /// ones are reused, and new ones expire at `until_ms`. Only the cluster's owner can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn invite_identities(
        &self,
        identities: &[AccountId],
        until_ms: u64,
    ) -> Result<PersonalInvitations, Failure> {
        let mut all = PersonalInvitations::default();
        for batch in identities.chunks(INVITEES_MAX) {
            let request = InviteIdentities::new(batch.to_vec(), until_ms);
            if let Some(response) = self.query_all(request).await?.pop() {
                all.base_urls = response.base_urls;
                all.invitations.extend(response.invitations);
            }
        }
        Ok(all)
    }

    /// Whom a link is for, if it is a personal invitation that can be claimed.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn identity_offer(&self, secret: Secret) -> Result<Option<IdentityOffer>, Failure> {
        match self.query_all(GetIdentityOffer::new(secret)).await {
            // Older servers have no personal invitations.
            Err(Failure::Refused(Code::Unknown, _)) => Ok(None),
            offers => Ok(offers?.pop()),
        }
    }

    /// Gives this account the identity of a personal invitation. That needs a majority of the servers.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn claim_identity(&self, secret: Secret) -> Result<(), Failure> {
        self.request_feature(ClaimIdentity::new(secret)).await.map(drop)
    }

    /// Assigns an imported identity to an account, or to nobody. The account gets the identity's
    /// rooms and messages, and any previous holder loses them. Only the cluster's owner can do this.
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
