//! Who is an administrator.

use super::ReplicatedState;
use crate::chat::registers::{self, ADMINISTRATOR, PROVIDER_STATE};
use crate::types::id::{AccountId, RoomId};

impl ReplicatedState {
    /// Whether the owner has made a user an administrator.
    pub(crate) fn is_appointed_administrator(&self, account: AccountId) -> bool {
        self.get(registers::administrator(account)) == Some(true)
            && !self.is_account_deleted(account)
            && self.keeps_role(account, &registers::administrator(account).raw())
    }

    /// Whether a user is an administrator, by appointment or through a group at the identity provider.
    pub(crate) fn is_administrator(&self, account: AccountId) -> bool {
        self.is_appointed_administrator(account)
            || (self.is_provider_admin(account) && !self.is_external(account))
    }

    /// The owner and the administrators, some of them more than once.
    pub(crate) fn administrators(&self) -> impl Iterator<Item = AccountId> + '_ {
        let appointed = self.subjects(ADMINISTRATOR, RoomId::cluster()).map(AccountId::new);
        let signed_on = self.features_everywhere(PROVIDER_STATE).map(|(.., user)| user);
        self.owner
            .into_iter()
            .chain(appointed)
            .chain(signed_on)
            .filter(|user| self.can_administer(*user))
    }

    /// Whether a user is the owner or an administrator.
    pub(crate) fn can_administer(&self, account: AccountId) -> bool {
        self.owner == Some(account) || self.is_administrator(account)
    }
}
