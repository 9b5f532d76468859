//! Which accounts are apps, and who is responsible for each.

use chatty_protocol::features::apps::AppSetup;

use super::ReplicatedState;
use crate::chat::registers::{self, APP};
use crate::types::id::{AccountId, RoomId};

impl ReplicatedState {
    /// An app's responsible user and its setup, unless it was removed.
    pub(crate) fn app(&self, app: AccountId) -> Option<(AccountId, AppSetup)> {
        (app.is_app() && !self.is_account_deleted(app)).then(|| self.get(registers::app(app)))?
    }

    /// The apps for which a user is responsible. Only that user writes an app's register.
    pub(crate) fn apps_of(&self, user: AccountId) -> impl Iterator<Item = AccountId> {
        let own = self.features(APP, RoomId::cluster()).filter(move |(.., writer)| *writer == user);
        own.map(|(id, ..)| AccountId::new(id))
    }
}
