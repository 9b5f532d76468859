//! The authors of messages who hold no nickname.

use chatty_protocol::features::room::webhooks::NAME_SUFFIX;

use super::ReplicatedState;
use crate::chat::registers;
use crate::chat::registers::DELETED_ACCOUNT;
use crate::types::id::{AccountId, RoomId};

impl ReplicatedState {
    /// The name in the messages of a webhook or an imported user.
    pub(crate) fn author_name(&self, account: AccountId) -> Option<String> {
        match self.get(registers::webhook(account)) {
            Some((_, name)) => Some(format!("{name}{NAME_SUFFIX}")),
            None => Some(self.identity(account)?.name),
        }
    }

    /// Whether an account can have written messages. Nothing is stored about a visitor who is gone.
    pub(crate) fn may_be_author(&self, account: AccountId) -> bool {
        self.wanted_nick(account).is_some()
            || account.is_of_visitor()
            || self.is_account_deleted(account)
            || self.author_name(account).is_some()
    }

    /// The imported users, deleted accounts and recent visitors.
    pub(crate) fn nameless_authors(&self) -> impl Iterator<Item = AccountId> {
        let deleted = self.subjects(DELETED_ACCOUNT, RoomId::cluster()).map(AccountId::new);
        let visitors = self.former_visitors.iter().map(|(account, ..)| account);
        self.identities_after(AccountId::new(0)).chain(deleted).chain(visitors)
    }
}
