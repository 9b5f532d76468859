//! The queue of edits, deletions, reactions, votes and reminders that no server has confirmed.
//!
//! If the front end has storage, it stores the encoded queue whenever the queue's version has
//! grown, so that the changes survive a restart.

use chatty_protocol::client::{Failure, Ticket};
use chatty_protocol::event::Identity;
use chatty_protocol::id::{AccountId, Mid};
use serde::{Deserialize, Serialize};

use crate::model::ConversationId;
use crate::requests::is_temporary;
use crate::requests::messages::Change;
use crate::saved_state::SavedConversationId;

/// The most changes that the user can queue.
pub(crate) const QUEUED_MAX: usize = 500;

/// The format version, which is the first byte of a stored queue.
const VERSION: u8 = 1;

/// A change to a message that waits for a server to confirm it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Queued {
    pub(crate) account: AccountId,
    pub(crate) conv: SavedConversationId,
    pub(crate) message: Identity,
    pub(crate) change: Change,
    /// The change's ID. It is `None` as long as no server can have seen the change.
    pub(crate) id: Option<Mid>,
    /// The first version of the queue that contains this change's ID.
    #[serde(skip)]
    pub(crate) version: u64,
    /// The request that is under way.
    #[serde(skip)]
    pub(crate) ticket: Option<Ticket>,
}

/// The unconfirmed changes, oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct ChangeQueue {
    pub(crate) queued: Vec<Queued>,
    /// Grows whenever the queue has to be stored.
    pub(crate) version: u64,
    /// The latest version that is stored, or `None` if there is no storage to wait for.
    pub(crate) stored: Option<u64>,
}

/// Decodes a stored queue. Returns `None` if it is damaged or in another format.
fn decode(bytes: &[u8]) -> Option<Vec<Queued>> {
    let payload = bytes.strip_prefix(&[VERSION])?;
    postcard::from_bytes(payload).ok()
}

/// Whether a later change to the same message makes an earlier one pointless.
fn replaces(later: &Change, earlier: &Change) -> bool {
    match (earlier, later) {
        (_, Change::Delete)
        | (Change::Edit(_), Change::Edit(_))
        | (Change::Vote { .. }, Change::Vote { .. })
        | (Change::Remind { .. }, Change::Remind { .. }) => true,
        (Change::React { emoji, .. }, Change::React { emoji: other, .. }) => emoji == other,
        _ => false,
    }
}

impl ChangeQueue {
    /// Takes over stored queues. Without any storage, changes wait in memory.
    pub(crate) fn restore(stored: Option<&[Vec<u8>]>) -> Self {
        let queues = stored.into_iter().flatten().filter_map(|bytes| decode(bytes));
        Self { queued: queues.flatten().collect(), version: 0, stored: stored.map(|_| 0) }
    }

    /// Adds the stored queue of a view that has ended.
    pub(crate) fn adopt(&mut self, stored: Vec<u8>) {
        self.queued.extend(Self::restore(Some(&[stored])).queued);
        self.version += 1;
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        chatty_protocol::types::to_bytes(&(VERSION, &self.queued))
    }

    pub(crate) const fn version(&self) -> u64 {
        self.version
    }

    /// Records that this version is stored, or with `None` that storage has failed.
    pub(crate) fn on_stored(&mut self, version: Option<u64>) {
        self.stored = match (self.stored, version) {
            (Some(before), Some(version)) => Some(before.max(version)),
            _ => None,
        };
    }

    pub(crate) const fn is_full(&self) -> bool {
        self.queued.len() >= QUEUED_MAX
    }

    /// Adds a change, and drops the unsent ones that it makes pointless.
    pub(crate) fn push(
        &mut self,
        account: AccountId,
        conv: ConversationId,
        message: Identity,
        change: Change,
    ) {
        self.queued.retain(|queued| {
            let is_unsent = queued.id.is_none();
            !(queued.message == message && is_unsent && replaces(&change, &queued.change))
        });

        let conv = conv.into();
        self.queued.push(Queued {
            account,
            conv,
            message,
            change,
            id: None,
            version: 0,
            ticket: None,
        });
        self.version += 1;
    }

    /// The changes to a message, oldest first.
    pub(crate) fn of(&self, message: Identity) -> impl Iterator<Item = &Change> {
        self.queued
            .iter()
            .filter(move |queued| queued.message == message)
            .map(|queued| &queued.change)
    }

    /// Handles the end of a request. Returns whether its change stays queued, to be sent again.
    pub(crate) fn on_response(&mut self, ticket: Ticket, failure: Option<&Failure>) -> bool {
        let Some(at) = self.queued.iter().position(|queued| queued.ticket == Some(ticket)) else {
            return false;
        };

        let is_retried = failure.is_some_and(is_temporary);
        if is_retried {
            self.queued[at].ticket = None;
        } else {
            self.queued.remove(at);
            self.version += 1;
        }
        is_retried
    }
}
