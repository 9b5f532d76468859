//! The queue of edits, deletions, reactions, votes and reminders that no server has confirmed.
//!
//! Like a message, a change gets its ID from a server's clock, and is sent only once that ID is stored. It is sent again
//! under the same ID until it is answered, so servers apply it once. The client sends it after all earlier messages.

use std::borrow::Cow;

use chatty_protocol::client::{Failure, Ticket};
use chatty_protocol::event::Identity;
use chatty_protocol::id::{AccountId, Mid};
use chatty_protocol::types::message::Reaction;
use serde::{Deserialize, Serialize};

use crate::conversations::timeline::RawEntry;
use crate::messages::actions::{Change, send_change};
use crate::messages::refresh::is_temporary;
use crate::model::{ConversationId, PendingChange};
use crate::saved_state::SavedConversationId;
use crate::session::Session;

/// The most changes that the user can queue.
pub(crate) const QUEUED_MAX: usize = 500;
/// The most changes that are sent and unanswered.
const IN_FLIGHT_MAX: usize = 32;
/// The first byte of a stored queue.
const VERSION: u8 = 1;

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Queued {
    account: AccountId,
    conv: SavedConversationId,
    message: Identity,
    change: Change,
    /// Its ID, once a server may know it.
    id: Option<Mid>,
    /// The first version of the queue that has its ID.
    #[serde(skip)]
    version: u64,
    /// The request that is under way.
    #[serde(skip)]
    ticket: Option<Ticket>,
}

/// The unconfirmed changes, oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct ChangeQueue {
    queued: Vec<Queued>,
    /// Grows whenever the queue has to be stored.
    version: u64,
    /// The latest version that is stored, or `None` if there is no storage to wait for.
    stored: Option<u64>,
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

impl Session {
    /// Gives queued changes their IDs, and sends those whose IDs are stored.
    pub(crate) fn send_queued_changes(&mut self) {
        if self.client().server().is_none() {
            return;
        }
        let Some(mut queue) = self.changes.take() else { return };
        let count = queue.queued.len();
        let next_version = queue.version + 1;
        queue.queued.retain(|queued| queued.account == self.me());
        if queue.queued.len() < count {
            queue.version = next_version;
        }
        for queued in queue.queued.iter_mut().take(IN_FLIGHT_MAX) {
            if queued.id.is_none() {
                queued.id = Some(self.new_change_id());
                queued.version = next_version;
                queue.version = next_version;
            }
            if queued.ticket.is_none() && queue.stored.is_none_or(|stored| queued.version <= stored)
            {
                let conv = queued.conv.clone().into();
                let change = queued.change.clone();
                send_change(conv, queued.message, change, queued.id, self);
                queued.ticket = Some(self.last_ticket());
            }
        }
        self.changes = Some(queue);
    }

    /// An entry as it will be after the queued changes, and the most significant of those.
    pub(crate) fn with_queued_changes<'a>(
        &self,
        conv: ConversationId,
        entry: &'a RawEntry,
    ) -> (Cow<'a, RawEntry>, Option<PendingChange>) {
        let mut shown = Cow::Borrowed(entry);
        let mut pending = None;
        let queue = self.changes.as_ref().filter(|queue| !queue.queued.is_empty());
        let Some((queue, message)) = queue.zip(entry.message()) else { return (shown, pending) };
        let mut lesser = None;
        for change in queue.of(self.identity(conv, message)) {
            let kind = match change {
                Change::Edit(text) => {
                    shown.to_mut().set_text(text);
                    shown.to_mut().mentioned = Default::default();
                    PendingChange::Edit
                }
                Change::Delete => PendingChange::Deletion,
                Change::Vote { .. } => {
                    lesser = Some(PendingChange::Vote);
                    continue;
                }
                Change::Remind { .. } => {
                    lesser = Some(PendingChange::Reminder);
                    continue;
                }
                Change::React { emoji, add } => {
                    self.set_own_reaction(&mut shown.to_mut().reactions, emoji, *add);
                    PendingChange::Reaction
                }
            };
            pending = pending.max(Some(kind));
        }
        (shown, pending.or(lesser))
    }

    fn set_own_reaction(&self, reactions: &mut Vec<Reaction>, emoji: &str, is_added: bool) {
        let me = self.me();
        let nick = self.my_name();
        match reactions.iter_mut().find(|reaction| reaction.emoji == emoji) {
            Some(reaction) if !is_added => reaction.remove(me),
            Some(reaction) if !reaction.includes(me) => reaction.users.push((me, nick.to_owned())),
            None if is_added => reactions.push(Reaction::new(emoji, [(me, nick)])),
            _ => {}
        }
    }
}
