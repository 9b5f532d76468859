//! The outbox's part in holding messages back after a failover.
//!
//! A message may rely on a restriction, such as a ban, that the new server does not have yet. Sent
//! there, it could reach the banned user. `restrictions.rs` decides which messages are affected.

use std::collections::BTreeSet;

use super::{Destination, Outbox};
use crate::client::io::Ticket;
use crate::types::id::{Mid, RoomId};
use crate::wire::session::Target;

impl Outbox {
    /// Removes the drafts whose destination satisfies `is_for`, and returns their tickets and
    /// destinations.
    pub(in crate::client) fn remove_drafts(
        &mut self,
        is_for: impl Fn(&Target, Option<RoomId>) -> bool,
    ) -> Vec<(Ticket, Destination)> {
        let drafts = self.drafts.iter().filter(|draft| is_for(&draft.to, draft.room));
        let removed: Vec<_> = drafts
            .map(|draft| (draft.ticket, Destination { to: draft.to.clone(), room: draft.room }))
            .collect();

        for (ticket, _) in &removed {
            self.withdraw(*ticket);
        }
        removed
    }

    /// Splits the messages whose destination satisfies `is_for` into those that a server has stored
    /// and those that no server has acknowledged.
    pub(in crate::client) fn stored_and_unanswered(
        &self,
        is_for: impl Fn(&Target, Option<RoomId>) -> bool,
    ) -> (BTreeSet<Mid>, BTreeSet<Mid>) {
        let mut stored = BTreeSet::new();
        let mut unanswered = BTreeSet::new();
        for (mid, message) in self.retained.iter() {
            if !is_for(&message.to, message.room) {
                continue;
            }

            if message.reached.is_some() {
                stored.insert(*mid);
            } else {
                unanswered.insert(*mid);
            }
        }
        (stored, unanswered)
    }

    /// Keeps these messages from being resent to the current server.
    pub(in crate::client) fn hold_back(&mut self, messages: &BTreeSet<Mid>) {
        self.unsent.retain(|mid| !messages.contains(mid));
    }

    /// Queues held messages for sending again, if they are still in the outbox.
    pub(in crate::client) fn release_held(&mut self, messages: impl Iterator<Item = Mid>) {
        self.unsent.extend(messages.filter(|mid| self.retained.contains_key(mid)));
    }
}
