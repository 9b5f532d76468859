//! Finds the authors of messages who hold no nickname.
//!
//! These are webhooks, imported identities, deleted accounts, and visitors (users without an
//! account) who have disconnected. Their messages remain, so the chat must still show their names,
//! and find them for requests such as a search by author.

use chatty_protocol::features::room::webhooks::NAME_SUFFIX;

use super::ReplicatedState;
use crate::chat::registers;
use crate::chat::registers::DELETED_ACCOUNT;
use crate::types::id::{AccountId, RoomId};

impl ReplicatedState {
    /// The name under which a webhook's or an imported identity's messages are shown. Returns
    /// `None` for any other account.
    pub(crate) fn author_name(&self, account: AccountId) -> Option<String> {
        match self.get(registers::webhook(account)) {
            Some((_, name)) => Some(format!("{name}{NAME_SUFFIX}")),
            None => Some(self.identity(account)?.name),
        }
    }

    /// Whether an ID belongs to someone who may have written messages.
    pub(crate) fn may_be_author(&self, account: AccountId) -> bool {
        // Nothing is stored about a visitor who is gone, so any ID of a visitor counts.
        self.wanted_nick(account).is_some()
            || account.is_of_visitor()
            || self.is_account_deleted(account)
            || self.author_name(account).is_some()
    }

    /// The imported identities, the deleted accounts, and the former visitors whom this server
    /// still remembers. Webhooks are not included.
    pub(crate) fn nameless_authors(&self) -> impl Iterator<Item = AccountId> {
        let imported = self.identities_after(AccountId::new(0));
        let deleted = self.subjects(DELETED_ACCOUNT, RoomId::cluster()).map(AccountId::new);
        let visitors = self.former_visitors.iter().map(|(account, ..)| account);
        imported.chain(deleted).chain(visitors)
    }
}
