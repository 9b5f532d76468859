//! The queue of edits, deletions, reactions, votes and reminders that no server has confirmed.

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

/// The first byte of a stored queue.
const VERSION: u8 = 1;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Queued {
    pub(crate) account: AccountId,
    pub(crate) conv: SavedConversationId,
    pub(crate) message: Identity,
    pub(crate) change: Change,
    /// Its ID, once a server may know it.
    pub(crate) id: Option<Mid>,
    /// The first version of the queue that has its ID.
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

impl ChangeQueue {
    /// Takes over stored queues. Without any storage, changes wait in memory.
    pub(crate) fn restore(stored: Option<&[Vec<u8>]>) -> Self {
        let decode = |bytes: &Vec<u8>| postcard::from_bytes(bytes.strip_prefix(&[VERSION])?).ok();
        let queues = stored.into_iter().flatten().filter_map::<Vec<Queued>, _>(decode);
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
        self.stored = self.stored.zip(version).map(|(before, version)| before.max(version));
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
        let is_replaced = |earlier: &Change| match (earlier, &change) {
            (_, Change::Delete)
            | (Change::Edit(_), Change::Edit(_))
            | (Change::Vote { .. }, Change::Vote { .. })
            | (Change::Remind { .. }, Change::Remind { .. }) => true,
            (Change::React { emoji, .. }, Change::React { emoji: other, .. }) => emoji == other,
            _ => false,
        };
        self.queued.retain(|queued| {
            !(queued.message == message && queued.id.is_none() && is_replaced(&queued.change))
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
