//! Keeps clients and caches current when messages are edited, deleted or reacted to.
//!
//! Clients don't receive an annotation itself. They receive an *update*, which has the message's
//! [`Annotations`]: the combined result of all its annotations so far. A reply causes an update
//! too, because it changes the reply count of its thread's first message.
//!
//! An update is wrapped in a timeline entry, and takes the same path as a message. It is delivered
//! in log order, cached for clients that reattach, and dropped for slow clients. It may be
//! *withheld* until this server knows who may read it (see `withheld.rs`).
//!
//! Every copy of the message in memory is also *refreshed*, which means that the current
//! annotations are applied to it. So no client is later sent an old text. Where a client can't be
//! sent each update, [`MessagesStale`] tells it to read its messages again.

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

/// The current annotations of the messages that a persisted batch of events has affected.
pub(crate) type Annotated = BTreeMap<Identity, Annotations>;

/// Unwraps an update from its timeline entry, into the item that a client is sent.
pub(crate) fn update_item(update: &Line) -> Item {
    Item::Fact(RawUpdate { number: MessageUpdate::WIRE_NUMBER, what: update.event.body.clone() })
}

/// Whether an update cancels a scheduled message that no server can have sent yet. Other users must
/// not learn of such a message.
pub(crate) fn is_private_cancellation(node: &Node, now: Now, event: &Event) -> bool {
    // An update has its message's ID, and the time in a scheduled message's ID is when it is due.
    event.is_update() && event.mid.is_scheduled() && event.mid.unix_ms() > node.latest_id_ms(now)
}

impl Sessions {
    /// Whether a session's client accepts message updates.
    pub(crate) fn takes_message_updates(&self, id: SessionId) -> bool {
        self.all.get(&id).is_some_and(|session| session.client.message_updates)
    }

    /// Whether a session is shown that `typist` is typing. A client that accepts message updates
    /// also accepts typing indicators.
    pub(crate) fn takes_typing_of(&self, id: SessionId, typist: AccountId) -> bool {
        let Some(session) = self.all.get(&id) else { return false };
        session.client.message_updates && session.is_live() && session.account != typist
    }

    /// Refreshes the result of a disk read with the updates that were delivered during the read.
    /// The client has ignored those updates if it did not have their messages yet.
    ///
    /// `position` is where the cache of recent entries ended when the read began. Returns `false`
    /// if the rows may be outdated, because the cache no longer has all those updates.
    pub(crate) fn refresh_rows(&self, position: u64, rows: &mut Rows) -> bool {
        let entries = match rows {
            Rows::Page(entries, _)
            | Rows::Since(entries)
            | Rows::Waiting(entries, _)
            | Rows::Searched(Found { lines: entries, .. }) => entries,
            Rows::Activity(found) => &mut found.lines,
            Rows::Plans(found) => &mut found.lines,
            // Other results need no refreshing.
            _ => return true,
        };
        let Some(updated) = self.recent.entries.updated_since(position) else {
            // Only an empty result is certain to be current.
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
    /// Refreshes the withheld and the cached copies of the messages that a batch has annotated.
    pub(crate) fn refresh_annotated(&mut self, node: &Node, annotated: &Annotated) {
        if annotated.is_empty() {
            return;
        }
        self.withheld.refresh(|message| annotated.get(message));

        // Annotations that must be withheld reach the cache later, in `on_update_released`.
        if !bug!(CacheKeepsDeleted) {
            let can_show = |annotations: &&Annotations| self.withheld.allows(node, annotations);
            self.sessions.recent.entries.refresh(|message| annotated.get(message).filter(can_show));
        }
    }

    /// Delivers the updates that a persisted event causes, if it is an annotation or a reply. Also
    /// schedules the erasing of deleted messages, and marks the conversations that have changed.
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
        if let Some((message, _nick, annotation)) = event.annotation() {
            if matches!(annotation.kind, AnnotationKind::Tombstone { .. }) {
                self.sessions.recent.mids.record_deleted(message, event.key(origin));
                self.erase_when_replicated(now, event.id(entry.log));
            }

            // The previews and unread counts in conversation lists depend on a message's text. They
            // come from the history cache, `tails`.
            if !matches!(annotation.kind, AnnotationKind::Reaction { .. }) {
                self.tails.invalidate_message(&message);
                self.changed(now, message.room);
            }

            // An annotation in a direct conversation names the other user. If all messages there
            // have been erased, this may be the first that this server learns of the conversation.
            if let Some(peer) = annotation.peer {
                self.changed_for(now, peer, message.room);
                self.changed_for(now, event.actor, message.room);
            }
        } else if outcome == Outcome::Deleted {
            // The event is a message that arrived after its own deletion.
            self.erase_when_replicated(now, event.id(entry.log));
        }

        // An annotation's outcome is `NoMessage`. A reply changes its thread only if it is new, and
        // not a duplicate, expired or deleted.
        let can_cause_updates = matches!(outcome, Outcome::New | Outcome::NoMessage);
        if annotated.is_empty() || !can_cause_updates {
            return;
        }

        for update in event.updates(event.key(origin)) {
            if is_private_cancellation(node, now, &update) {
                continue;
            }

            // A new update has no annotations yet. Refreshing fills them in.
            let mut timeline_entry = Line { origin, event: update };
            let has_annotations = timeline_entry.refresh(|message| annotated.get(message));
            if has_annotations {
                self.show_to_all(node, now, &AddressedEntry::of(timeline_entry));
            }
        }
    }

    /// If an entry that is no longer withheld is an update, applies it to the cached copies of its
    /// message.
    pub(crate) fn on_update_released(&mut self, entry: &Line) {
        if let Some(MessageUpdate { message, annotations, .. }) = entry.event.update() {
            let cache = &mut self.sessions.recent.entries;
            cache.refresh(|cached| (*cached == message).then_some(&annotations));
        }
    }

    /// Hides the messages and reactions of an account that was *erased*, which means deleted
    /// together with them. The event that erases the account is on disk.
    pub(crate) fn on_account_erased(&mut self, node: &mut Node, now: Now, account: AccountId) {
        let deleted = Annotations::deleted();
        self.withheld.refresh(|message| (message.account == account).then_some(&deleted));
        self.sessions.recent.entries.clear();

        // Any room that has messages may be affected. Those are the rooms with a checksum.
        let rooms: Vec<RoomId> = self.state.sums().map(|(room, _)| room).collect();
        for room in rooms {
            self.tails.invalidate(room);
            self.changed(now, room);
            self.sessions.subscriptions.room_changed(room);
        }

        if let Some(key) = self.state.written_by(&erasure_of(account)) {
            self.erase_when_replicated(now, key.event());
        }

        let sessions = self.sessions.all.iter();
        let recipients: Vec<SessionId> = sessions
            .filter(|(_, session)| session.is_live() && session.client.message_updates)
            .map(|(id, _)| *id)
            .collect();
        self.send_update(node, recipients, &MessagesStale::erased(account));
    }

    /// Tells a reattached client of the accounts that were erased since its cursor.
    pub(crate) fn send_erased_accounts(&mut self, node: &mut Node, id: SessionId, cursor: &Vector) {
        if cursor.is_empty() || !self.sessions.takes_message_updates(id) {
            return;
        }

        // Each erased account has a register, whose subkey is the account's ID.
        let erasures = self.state.features(ERASED_ACCOUNT, RoomId::cluster());
        let erased_accounts = erasures.map(|(subkey, ..)| AccountId::new(subkey));

        let is_missed = |account: &AccountId| {
            let erased_at = self.state.written_by(&erasure_of(*account));
            erased_at.is_some_and(|key| !cursor.covers(key.event()))
        };
        let missed: Vec<AccountId> = erased_accounts.filter(is_missed).collect();
        for account in missed {
            self.send_update(node, vec![id], &MessagesStale::erased(account));
        }
    }

    /// Tells a client that has missed entries of a room that updates may have been among them.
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
