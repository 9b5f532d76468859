//! Imported identities: the placeholders for the users of another chat.

use chatty_core::chat::features::admin::census::LIST_ENTRIES_MAX;
use chatty_core::chat::features::admin::identities::{
    AssignIdentity, IdentityList, ImportedIdentity, ListIdentities,
};
use chatty_core::client::Failure;
use chatty_core::id::AccountId;

use super::Chat;

impl Chat {
    /// Lists the imported identities, sorted by ID. Only the cluster's owner can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn imported_identities(&self) -> Result<Vec<ImportedIdentity>, Failure> {
        let mut all = Vec::<ImportedIdentity>::new();
        loop {
            let (after, before) = (all.last().map(|last| last.id).unwrap_or_default(), all.len());
            let page: Vec<IdentityList> = self.query_updates(ListIdentities::new(after)).await?;
            all.extend(page.into_iter().flat_map(|chunk| chunk.identities));
            if all.len() - before < LIST_ENTRIES_MAX {
                return Ok(all);
            }
        }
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
