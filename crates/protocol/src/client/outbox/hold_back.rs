//! Keeps messages from a server that lacks a restriction which they rely on.

use std::collections::BTreeSet;

use super::{Destination, Outbox};
use crate::client::io::Ticket;
use crate::types::id::{Mid, RoomId};
use crate::wire::session::Target;

impl Outbox {
    /// Removes the drafts for some rooms.
    pub(in crate::client) fn remove_drafts(
        &mut self,
        is_for: impl Fn(&Target, Option<RoomId>) -> bool,
    ) -> Vec<(Ticket, Destination)> {
        let drafts = self.drafts.iter().filter(|draft| is_for(&draft.to, draft.room));
        let removed: Vec<_> = drafts
            .map(|draft| (draft.ticket, Destination { to: draft.to.clone(), room: draft.room }))
            .collect();
        removed.iter().for_each(|(ticket, _)| self.withdraw(*ticket));
        removed
    }

    /// The messages for some rooms that a server has stored, and those that none has acknowledged.
    pub(in crate::client) fn stored_and_unanswered(
        &self,
        is_for: impl Fn(&Target, Option<RoomId>) -> bool,
    ) -> (BTreeSet<Mid>, BTreeSet<Mid>) {
        let messages =
            self.retained.iter().filter(|(_, message)| is_for(&message.to, message.room));
        let is_stored = |mid: &Mid| self.retained.get(mid).is_some_and(|one| one.reached.is_some());
        messages.map(|(mid, _)| *mid).partition(is_stored)
    }

    /// Doesn't resend these messages to the current server.
    pub(in crate::client) fn hold_back(&mut self, messages: &BTreeSet<Mid>) {
        self.unsent.retain(|mid| !messages.contains(mid));
    }

    pub(in crate::client) fn release_held(&mut self, messages: impl Iterator<Item = Mid>) {
        self.unsent.extend(messages.filter(|mid| self.retained.contains_key(mid)));
    }
}
