//! Looks up apps, and the user who is responsible for each.
//!
//! An app is a program with an account of its own. One register for each app holds its responsible
//! user and its setup. Removing an app deletes its account.

use chatty_protocol::features::apps::AppSetup;

use super::ReplicatedState;
use crate::chat::registers::{self, APP};
use crate::types::id::{AccountId, RoomId};

impl ReplicatedState {
    /// An app's responsible user and its setup. Returns `None` if the account is not an app, or if
    /// the app was removed.
    pub(crate) fn app(&self, app: AccountId) -> Option<(AccountId, AppSetup)> {
        if !app.is_app() || self.is_account_deleted(app) {
            return None;
        }
        self.get(registers::app(app))
    }

    /// The apps for which a user is responsible, including removed ones.
    pub(crate) fn apps_of(&self, user: AccountId) -> impl Iterator<Item = AccountId> {
        // Only the responsible user writes an app's register, so its value need not be decoded.
        self.features(APP, RoomId::cluster())
            .filter(move |(.., writer)| *writer == user)
            .map(|(app_id, ..)| AccountId::new(app_id))
    }
}
