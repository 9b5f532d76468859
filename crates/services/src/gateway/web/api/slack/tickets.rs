//! The IDs of triggers and views. A trigger lets an app open a modal for the user who has just used the app.
//!
//! No server stores these. Instead, each ID is an encrypted [`Ticket`] that names the user, so any server can route a
//! view to them.

use chatty_core::chat::features::apps::TRIGGER_MS;
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::types::secret::Secret;
use chatty_core::types::to_bytes;
use serde::{Deserialize, Serialize};

use super::super::call::{Call, inspect};
use super::SlackError;

/// For how long after it was opened an app can update a modal.
const MODAL_MS: u64 = 24 * 3_600_000;

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Ticket {
    pub(super) user: AccountId,
    /// The conversation in which the user acted.
    pub(super) room: RoomId,
    pub(super) target: Target,
}

/// What an ID stands for.
#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Target {
    Trigger {
        /// The number that the user's client gave the trigger.
        id: u64,
        made_ms: u64,
        /// The modals that were open, from the bottom.
        modals: Vec<Mid>,
    },
    Modal(Mid),
    Home,
}

impl Ticket {
    /// Encrypts the ticket into an ID for the calling app. The same ticket always gives the same ID.
    pub(super) async fn seal(&self, call: &Call) -> Result<String, SlackError> {
        let bytes = to_bytes(&(call.account(), self));
        let sealed = inspect(&call.gateway, move |replica| replica.seal_app_ticket(&bytes)).await?;
        let kind = if matches!(self.target, Target::Trigger { .. }) { 'X' } else { 'V' };
        Ok(format!("{kind}{}", sealed.reveal().to_ascii_uppercase()))
    }

    /// The ID of another view of the same user.
    pub(super) async fn seal_for(&self, call: &Call, target: Target) -> Result<String, SlackError> {
        Self { target, ..*self }.seal(call).await
    }

    /// Decrypts an ID. Returns `None` unless it was made for the calling app.
    pub(super) async fn open(call: &Call, id: &str) -> Result<Option<Self>, SlackError> {
        // The first letter only shows the ID's kind.
        let sealed = Secret::new(id.get(1..).unwrap_or_default());
        let bytes = inspect(&call.gateway, move |replica| replica.open_app_ticket(&sealed)).await?;
        let opened = bytes.and_then(|bytes| postcard::from_bytes::<(AccountId, Self)>(&bytes).ok());
        Ok(opened.filter(|(app, _)| *app == call.account()).map(|(_, ticket)| ticket))
    }

    pub(super) fn is_expired(&self, now_ms: u64) -> bool {
        match self.target {
            Target::Trigger { made_ms, .. } => now_ms > made_ms + TRIGGER_MS,
            Target::Modal(id) => now_ms > id.unix_ms() + MODAL_MS,
            Target::Home => false,
        }
    }
}
