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
    /// A modal.
    Modal {
        /// The modal's ID, which contains the time at which the modal was opened.
        id: Mid,
        /// The IDs of the modals below this one, the bottom one first. They are encoded after the
        /// ticket, where servers of 0.5.0 ignore them.
        #[serde(skip)]
        below: Vec<Mid>,
    },
    /// The user's App Home.
    Home,
}

impl Target {
    /// The target for each modal of a stack, the bottom one first.
    pub(super) fn modals(stack: &[Mid]) -> Vec<Self> {
        let modal_at =
            |depth: usize| Self::Modal { id: stack[depth], below: stack[..depth].to_vec() };
        (0..stack.len()).map(modal_at).collect()
    }

    /// The stack that ends with this view. It is empty for an App Home, and `None` for a trigger.
    pub(super) fn stack(&self) -> Option<Vec<Mid>> {
        match self {
            Self::Modal { id, below } => Some([&below[..], &[*id]].concat()),
            Self::Home => Some(Vec::new()),
            Self::Trigger { .. } => None,
        }
    }
}

impl Ticket {
    /// Encrypts the ticket into an ID that only the calling app can use. The same ticket always
    /// gives the same ID.
    pub(super) async fn seal(&self, call: &Call) -> Result<String, SlackError> {
        let bytes = self.encode(call.account());
        // The replica has the cluster's key.
        let sealed = inspect(&call.gateway, move |replica| replica.seal_app_ticket(&bytes)).await?;
        let kind = match self.target {
            Target::Trigger { .. } => 'X',
            Target::Modal { .. } | Target::Home => 'V',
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
        Ok(bytes.and_then(|bytes| Self::decode(&bytes, call.account())))
    }

    /// The bytes that are encrypted into an ID for this app.
    fn encode(&self, app: AccountId) -> Vec<u8> {
        let mut bytes = to_bytes(&(app, self));
        if let Target::Modal { below, .. } = &self.target
            && !below.is_empty()
        {
            bytes.extend_from_slice(&to_bytes(below));
        }
        bytes
    }

    /// The inverse of [`Self::encode`]. Returns `None` for another app's ticket.
    fn decode(bytes: &[u8], app: AccountId) -> Option<Self> {
        let ((owner, mut ticket), rest) =
            postcard::take_from_bytes::<(AccountId, Self)>(bytes).ok()?;
        if let Target::Modal { below, .. } = &mut ticket.target
            && !rest.is_empty()
        {
            *below = postcard::from_bytes(rest).ok()?;
        }
        (owner == app).then_some(ticket)
    }

    /// Whether it is too late to use the trigger or to update the view.
    pub(super) fn is_expired(&self, now_ms: u64) -> bool {
        match self.target {
            Target::Trigger { made_ms, .. } => now_ms > made_ms + TRIGGER_MS,
            Target::Modal { id, .. } => now_ms > id.unix_ms() + MODAL_LIFETIME_MS,
            Target::Home => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn id_of_a_modal_leads_back_to_its_stack_and_starts_as_in_0_5_0() {
        let [app, user] = [1, 2].map(AccountId::new);
        let room = RoomId::new(3);
        let stack = [4, 5, 6].map(Mid::new);
        let targets = Target::modals(&stack);
        assert_eq!(targets.len(), stack.len());

        for (depth, target) in targets.into_iter().enumerate() {
            let bytes = Ticket { user, room, target }.encode(app);
            let opened = Ticket::decode(&bytes, app).unwrap();
            assert_eq!(opened.target.stack().unwrap(), stack[..=depth]);
            assert!(Ticket::decode(&bytes, user).is_none());

            let modal_variant = 1_u8;
            let released = to_bytes(&(app, user, room, modal_variant, stack[depth]));
            assert!(bytes.starts_with(&released));
            assert_eq!(bytes.len() == released.len(), depth == 0);
        }
    }
}
