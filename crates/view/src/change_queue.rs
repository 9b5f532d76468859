//! The queue of changes to messages that no server has answered yet: edits, deletions, reactions,
//! votes and reminders. It lets the user make them while offline. `offline/changes.rs` sends them.
//!
//! If the front end has storage, the queue survives a restart. The queue has a version number that
//! grows with each modification. Whenever it has grown, the front end stores the encoded queue, and
//! then reports which version it has stored.
//!
//! A change gets its ID just before it is first sent, and waits until a version with that ID is
//! stored. A later run therefore sends it again under the same ID, and the servers apply it once.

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

/// The version of the encoding, which is the first byte of a stored queue. It is unrelated to the
/// version number of a queue.
const FORMAT_VERSION: u8 = 1;

/// A change to a message that waits for a server's answer.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Queued {
    /// The account that made the change. No other account may send it.
    pub(crate) account: AccountId,
    pub(crate) conv: SavedConversationId,
    pub(crate) message: Identity,
    pub(crate) change: Change,
    /// The change's ID, or `None` until it is about to be sent. Without an ID, no server can have
    /// seen the change.
    pub(crate) id: Option<Mid>,
    /// The version of the queue that must be stored before the change is sent: the first that
    /// contains `id`. It is 0 while there is no ID, and for an ID that was read from storage.
    #[serde(skip)]
    pub(crate) version: u64,
    /// The ticket of the unanswered request that carries the change, if there is one.
    #[serde(skip)]
    pub(crate) ticket: Option<Ticket>,
}

/// The unanswered changes, and how far they are stored.
#[derive(Clone, Debug, Default)]
pub(crate) struct ChangeQueue {
    /// Oldest first.
    pub(crate) queued: Vec<Queued>,
    /// The queue's version number, which grows whenever the queue has to be stored again.
    pub(crate) version: u64,
    /// The latest version that the front end has stored. `None` if it has no storage or its storage
    /// has failed. Changes are then sent without waiting.
    pub(crate) stored: Option<u64>,
}

/// Decodes a stored queue. Returns `None` if it is damaged or in another format.
fn decode(bytes: &[u8]) -> Option<Vec<Queued>> {
    let payload = bytes.strip_prefix(&[FORMAT_VERSION])?;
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
    /// Creates a queue with the changes of all encoded queues that earlier runs have stored. `None`
    /// means that the front end has no storage, so that changes wait only in memory.
    pub(crate) fn restore(stored: Option<&[Vec<u8>]>) -> Self {
        let queues = stored.into_iter().flatten().filter_map(|bytes| decode(bytes));
        let queued = queues.flatten().collect();

        // The restored changes are version 0, which is in storage already.
        let stored_version = stored.is_some().then_some(0);
        Self { queued, version: 0, stored: stored_version }
    }

    /// Appends the changes in the encoded queue of another view, which has ended without sending
    /// them.
    pub(crate) fn adopt(&mut self, stored: Vec<u8>) {
        self.queued.extend(decode(&stored).unwrap_or_default());
        self.version += 1;
    }

    /// The bytes for the front end to store: the format version, and then the changes.
    pub(crate) fn encode(&self) -> Vec<u8> {
        chatty_protocol::types::to_bytes(&(FORMAT_VERSION, &self.queued))
    }

    pub(crate) const fn version(&self) -> u64 {
        self.version
    }

    /// Records that the front end has stored this version, or with `None` that its storage has
    /// failed. After a failure, the queue never waits for storage again.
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
            let is_replaced = queued.message == message && replaces(&change, &queued.change);
            !(is_unsent && is_replaced)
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

    /// The queued changes to one message, oldest first.
    pub(crate) fn of(&self, message: Identity) -> impl Iterator<Item = &Change> {
        self.queued
            .iter()
            .filter(move |queued| queued.message == message)
            .map(|queued| &queued.change)
    }

    /// Handles the end of a request. Returns `true` if it failed temporarily, so that its change
    /// stays queued and is sent again. Returns `false` if the change is removed, or was not queued.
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
