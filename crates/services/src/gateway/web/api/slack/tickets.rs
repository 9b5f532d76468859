//! The IDs of triggers and views in Slack's API.
//!
//! A view is either a modal, which is a dialog, or an App Home, which is an app's page for one
//! user. A trigger is a short-lived permission to open a modal. An app gets a trigger whenever a
//! user uses the app, for example by clicking one of its buttons.
//!
//! No server stores triggers or views. Instead, each ID is an encrypted [`Ticket`] that names the
//! user, so whichever server the app calls can send a view to that user. Encrypting a ticket is
//! called sealing it, and decrypting is called opening.

use chatty_core::chat::features::apps::TRIGGER_MS;
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::types::secret::Secret;
use chatty_core::types::to_bytes;
use serde::{Deserialize, Serialize};

use super::super::call::Call;
use super::super::lookup::inspect;
use super::SlackError;

/// For how long after it was opened an app can update a modal.
const MODAL_LIFETIME_MS: u64 = 24 * 3_600_000;

/// The contents of a trigger's or a view's ID.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Ticket {
    /// The user who caused the trigger, or who sees the view.
    pub(super) user: AccountId,
    /// The conversation in which the user acted.
    pub(super) room: RoomId,
    pub(super) target: Target,
}

/// What an ID stands for.
#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Target {
    /// The permission to open a modal in response to a user's action.
    Trigger {
        /// The number that the user's client gave the trigger.
        id: u64,
        /// When the trigger was made, in Unix milliseconds.
        made_ms: u64,
        /// The IDs of the modals that the user had open, the bottom one first.
        modals: Vec<Mid>,
    },
    /// The modal with this ID. The ID contains the time at which the modal was opened.
    Modal(Mid),
    /// The user's App Home.
    Home,
}

impl Ticket {
    /// Encrypts the ticket into an ID that only the calling app can use. The same ticket always
    /// gives the same ID.
    pub(super) async fn seal(&self, call: &Call) -> Result<String, SlackError> {
        let bytes = to_bytes(&(call.account(), self));
        // The replica has the cluster's key.
        let sealed = inspect(&call.gateway, move |replica| replica.seal_app_ticket(&bytes)).await?;
        let kind = match self.target {
            Target::Trigger { .. } => 'X',
            Target::Modal(_) | Target::Home => 'V',
        };
        Ok(format!("{kind}{}", sealed.reveal().to_ascii_uppercase()))
    }

    /// Returns the ID of another target, for the same user and conversation as this ticket.
    pub(super) async fn seal_for(&self, call: &Call, target: Target) -> Result<String, SlackError> {
        Self { target, ..*self }.seal(call).await
    }

    /// Decrypts an ID. Returns `None` unless it was made for the calling app.
    pub(super) async fn open(call: &Call, id: &str) -> Result<Option<Self>, SlackError> {
        // Skip the first letter, which only shows the ID's kind and is not encrypted.
        let sealed = Secret::new(id.get(1..).unwrap_or_default());
        let bytes = inspect(&call.gateway, move |replica| replica.open_app_ticket(&sealed)).await?;
        let Some(bytes) = bytes else { return Ok(None) };

        match postcard::from_bytes::<(AccountId, Self)>(&bytes) {
            Ok((app, ticket)) if app == call.account() => Ok(Some(ticket)),
            _ => Ok(None),
        }
    }

    /// Whether it is too late to use the trigger or to update the view.
    pub(super) fn is_expired(&self, now_ms: u64) -> bool {
        match self.target {
            Target::Trigger { made_ms, .. } => now_ms > made_ms + TRIGGER_MS,
            Target::Modal(id) => now_ms > id.unix_ms() + MODAL_LIFETIME_MS,
            Target::Home => false,
        }
    }
}
