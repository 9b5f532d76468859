//! Sends the queued changes, and shows them before a server has confirmed them.
//!
//! Like a message, a change gets its ID from a server's clock, and is sent only once that ID is stored. It is sent again
//! under the same ID until it is answered, so servers apply it once. The client sends it after all earlier messages.

use std::borrow::Cow;

use chatty_protocol::types::message::Reaction;

use crate::conversations::timeline::RawEntry;
use crate::messages::actions::send_change;
use crate::model::{ConversationId, PendingChange};
use crate::requests::messages::Change;
use crate::session::Session;

/// The most changes that are sent and unanswered.
const IN_FLIGHT_MAX: usize = 32;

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
