//! Decides who is an administrator of the cluster.
//!
//! There are two ways to become one: the owner appoints the user, or the user is in the
//! administrators' group at the single sign-on provider. An external member is never an
//! administrator.

use super::ReplicatedState;
use crate::chat::registers::{self, ADMINISTRATOR, PROVIDER_STATE};
use crate::types::id::{AccountId, RoomId};

impl ReplicatedState {
    /// Whether the owner has made a user an administrator, and the user still has that role.
    pub(crate) fn is_appointed_administrator(&self, account: AccountId) -> bool {
        self.get(registers::administrator(account)) == Some(true)
            && !self.is_account_deleted(account)
            && self.keeps_role(account, &registers::administrator(account).raw())
    }

    /// Whether a user is an administrator, by appointment or through a group at the sign-on
    /// provider. Being the owner doesn't count: see [`Self::can_administer`].
    pub(crate) fn is_administrator(&self, account: AccountId) -> bool {
        self.is_appointed_administrator(account)
            || (self.is_provider_admin(account) && !self.is_external(account))
    }

    /// The owner and the administrators. A user may be listed more than once.
    pub(crate) fn administrators(&self) -> impl Iterator<Item = AccountId> + '_ {
        // The candidates are everyone who was ever appointed, or has logged in at the provider.
        let ever_appointed = self.subjects(ADMINISTRATOR, RoomId::cluster()).map(AccountId::new);
        let provider_users = self.features_everywhere(PROVIDER_STATE).map(|(.., writer)| writer);
        let candidates = self.owner.into_iter().chain(ever_appointed).chain(provider_users);
        candidates.filter(|user| self.can_administer(*user))
    }

    /// Whether a user is the owner or an administrator.
    pub(crate) fn can_administer(&self, account: AccountId) -> bool {
        self.owner == Some(account) || self.is_administrator(account)
    }
}
