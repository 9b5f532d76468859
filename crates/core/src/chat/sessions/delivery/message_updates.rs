//! Keeps clients and caches current when messages are edited, deleted or reacted to.
//!
//! An annotation is delivered as an update with its message's whole state. It takes the same path
//! as a message: in log order, withheld if necessary, cached for clients that reattach, and dropped
//! for slow ones. Every copy of the message in memory is refreshed, so no replay shows an old text.

use std::collections::BTreeMap;

use chatty_protocol::features::timeline::annotations::MessagesStale;
use chatty_protocol::features::{FeatureUpdate as _, Numbered as _};

use super::fanout::AddressedEntry;
use crate::bugs::bug;
use crate::chat::registers::ERASED_ACCOUNT;
use crate::chat::sessions::Sessions;
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::store::register::RegisterKey;
use crate::store::search::Found;
use crate::store::{Entry, Outcome, Rows};
use crate::types::annotation::AnnotationKind;
use crate::types::event::{Event, Identity};
use crate::types::id::{AccountId, RoomId, SessionId};
use crate::types::message::{Annotations, MessageUpdate};
use crate::types::time::Now;
use crate::types::vector::Vector;
use crate::wire::session::{Item, Line, RawUpdate};

/// The current state of some messages.
pub(crate) type Annotated = BTreeMap<Identity, Annotations>;

/// The item that delivers an update.
pub(crate) fn update_item(update: &Line) -> Item {
    Item::Fact(RawUpdate { number: MessageUpdate::WIRE_NUMBER, what: update.event.body.clone() })
}

/// Whether an update cancels a scheduled message that no server can have sent yet. Other users must
/// not learn of such a message.
pub(crate) fn is_private_cancellation(node: &Node, now: Now, event: &Event) -> bool {
    event.is_update() && event.mid.is_scheduled() && event.mid.unix_ms() > node.latest_id_ms(now)
}

impl Sessions {
    /// Whether a session's client knows message updates.
    pub(crate) fn takes_message_updates(&self, id: SessionId) -> bool {
        self.all.get(&id).is_some_and(|session| session.client.message_updates)
    }

    /// Whether a session is shown that this user is typing.
    pub(crate) fn takes_typing_of(&self, id: SessionId, account: AccountId) -> bool {
        let session = self.all.get(&id);
        session.is_some_and(|s| s.client.message_updates && s.is_live() && s.account != account)
    }

    /// Applies to the rows of a disk read the updates that were delivered while it ran, starting at
    /// `position` in the cache of recent entries. The client ignored those updates if it did not
    /// have their messages yet. Returns `false` if the updates are needed but no longer cached.
    pub(crate) fn refresh_rows(&self, position: u64, rows: &mut Rows) -> bool {
        let entries = match rows {
            Rows::Page(entries, _)
            | Rows::Since(entries)
            | Rows::Waiting(entries, _)
            | Rows::Searched(Found { lines: entries, .. }) => entries,
            Rows::Activity(found) => &mut found.lines,
            Rows::Plans(found) => &mut found.lines,
            _ => return true,
        };
        let Some(updated) = self.recent.entries.updated_since(position) else {
            return entries.is_empty();
        };

        if !bug!(ReadRacesUpdate) {
            for entry in entries.iter_mut() {
                _ = entry.refresh(|message| updated.get(message));
            }
        }
        true
    }
}

impl Chat {
    /// Refreshes what is in memory of the messages that a batch has annotated.
    pub(crate) fn refresh_annotated(&mut self, node: &Node, annotated: &Annotated) {
        if annotated.is_empty() {
            return;
        }
        self.withheld.refresh(|message| annotated.get(message));
        if !bug!(CacheKeepsDeleted) {
            let is_shown = |state: &&Annotations| self.withheld.allows(node, state);
            self.sessions.recent.entries.refresh(|message| annotated.get(message).filter(is_shown));
        }
    }

    /// Delivers the updates that a persisted annotation or reply causes.
    pub(crate) fn show_updates(
        &mut self,
        node: &mut Node,
        now: Now,
        entry: &Entry,
        outcome: Outcome,
        annotated: &Annotated,
    ) {
        let event = &entry.event;
        let origin = entry.log.origin;
        if let Some((message, _, annotation)) = event.annotation() {
            if matches!(annotation.kind, AnnotationKind::Tombstone { .. }) {
                self.sessions.recent.mids.record_deleted(message, event.key(origin));
                self.erase_when_replicated(now, event.id(entry.log));
            }

            // Previews and unread counts depend on a message's text.
            if !matches!(annotation.kind, AnnotationKind::Reaction { .. }) {
                self.tails.invalidate_message(&message);
                self.changed(now, message.room);
            }

            // The conversation may be new here, if its messages have been erased.
            if let Some(peer) = annotation.peer {
                self.changed_for(now, peer, message.room);
                self.changed_for(now, event.actor, message.room);
            }
        } else if outcome == Outcome::Deleted {
            self.erase_when_replicated(now, event.id(entry.log));
        }

        if annotated.is_empty() || !matches!(outcome, Outcome::New | Outcome::NoMessage) {
            return;
        }

        for event in event.updates(event.key(origin)) {
            if is_private_cancellation(node, now, &event) {
                continue;
            }
            let mut timeline_entry = Line { origin, event };
            if timeline_entry.refresh(|message| annotated.get(message)) {
                self.show_to_all(node, now, &AddressedEntry::of(timeline_entry));
            }
        }
    }

    /// Refreshes the cache with an update that is no longer withheld.
    pub(crate) fn on_update_released(&mut self, entry: &Line) {
        if let Some(MessageUpdate { message, annotations, .. }) = entry.event.update() {
            self.sessions.recent.entries.refresh(|of| (*of == message).then_some(&annotations));
        }
    }

    /// Hides an account's messages and reactions, which a persisted event has deleted.
    pub(crate) fn on_account_erased(&mut self, node: &mut Node, now: Now, account: AccountId) {
        let deleted = Annotations::deleted();
        self.withheld.refresh(|message| (message.account == account).then_some(&deleted));
        self.sessions.recent.entries.clear();

        let rooms: Vec<RoomId> = self.state.sums().map(|(room, _)| room).collect();
        for room in rooms {
            self.tails.invalidate(room);
            self.changed(now, room);
            self.sessions.subscriptions.room_changed(room);
        }

        if let Some(key) = self.state.written_by(&erasure_of(account)) {
            self.erase_when_replicated(now, key.event());
        }

        let live =
            self.sessions.all.iter().filter(|(_, s)| s.is_live() && s.client.message_updates);
        let live: Vec<SessionId> = live.map(|(id, _)| *id).collect();
        self.send_update(node, live, &MessagesStale::erased(account));
    }

    /// Tells a reattached client of the accounts that were erased since its cursor.
    pub(crate) fn send_erased_accounts(&mut self, node: &mut Node, id: SessionId, cursor: &Vector) {
        if cursor.is_empty() || !self.sessions.takes_message_updates(id) {
            return;
        }

        let erased = self.state.features(ERASED_ACCOUNT, RoomId::cluster());
        let is_missed = |account: &AccountId| {
            let key = self.state.written_by(&erasure_of(*account));
            key.is_some_and(|key| !cursor.covers(key.event()))
        };
        let missed = erased.map(|(account, ..)| AccountId::new(account)).filter(is_missed);
        let missed: Vec<AccountId> = missed.collect();
        for account in missed {
            self.send_update(node, vec![id], &MessagesStale::erased(account));
        }
    }

    /// Tells a client that updates of a room may be among the entries that it missed.
    pub(crate) fn send_updates_missed(&mut self, node: &mut Node, id: SessionId, room: RoomId) {
        if self.uses_annotations()
            && self.sessions.takes_message_updates(id)
            && !bug!(GapHidesEdits)
        {
            let stale = MessagesStale::missed(Some(room)).to_raw();
            self.deliver_answer(node, vec![id], Item::Fact(stale));
        }
    }
}

/// The register that records that an account was deleted with its messages.
fn erasure_of(account: AccountId) -> RegisterKey {
    registers::account_erasure(account).raw()
}
