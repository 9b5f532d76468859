//! Plans the rows that annotations and replies write, and handles the deletion of messages.
//!
//! A batch merges each annotation and reply into its message's [`AnnotationRecord`] in memory, and
//! writes the changed records at its end.
//!
//! A deleted message leaves its timeline at once. Its events, edits and reactions are *superseded*:
//! they are added to the compaction queue, and erased once the event that deleted them is
//! replicated. The queue is derived from the logs, so a restore or a repair rebuilds it.
//!
//! An *erased* account is one that was deleted with all its messages and reactions. Finding those
//! takes a scan of all messages, which compaction runs in steps.

use std::collections::BTreeMap;
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::annotation::AnnotationKind;
use chatty_protocol::types::event::{Event, Identity};
use chatty_protocol::types::id::{AccountId, RoomId};
use chatty_protocol::types::message::{Annotations, Reply};
use chatty_protocol::types::time::Key;

use super::AnnotationRecord;
use crate::store::register::{Register, RegisterKey};
use crate::store::write_batch::WriteBatch;
use crate::store::{Entry, Row, StoreReader, Successor, SweepAfter, is_before_cutoff};

/// How many message identities one step of erasing an account scans.
const ACCOUNT_STEP: usize = 2048;

impl<S: StoreReader> WriteBatch<'_, S> {
    /// Returns a message's record for changing, and creates it if necessary. The record is written
    /// with this batch, and the message's new state is reported in the batch's results.
    fn record_mut(&mut self, message: Identity) -> Result<&mut AnnotationRecord, S::Error> {
        if !self.annotations.changed.contains_key(&message) {
            let stored = self.store.annotations(&message)?;
            if stored.is_none() {
                // The message may never arrive. The retention sweep must still find this record.
                self.index_for_sweep(message)?;
            }
            self.annotations.changed.insert(message, stored.unwrap_or_default());
        }
        self.annotated.insert(message);
        Ok(self.annotations.changed.entry(message).or_default())
    }

    /// Queues the event `loser` to be erased once the event `winner` is replicated.
    pub(in crate::store) fn supersede(&mut self, loser: Key, winner: Key) {
        self.superseded.insert(loser, Some(Successor::Event(winner.event())));
    }

    /// If a message has expired, the key of the event that set its room's retention cutoff.
    pub(in crate::store) fn expiry(&mut self, message: &Identity) -> Result<Option<Key>, S::Error> {
        Ok(match self.register(RegisterKey::Floor(message.room))? {
            Some(Register::Floor { ms, key }) if is_before_cutoff(message.mid, *ms) => Some(*key),
            _ => None,
        })
    }

    /// Checks whether a message that arrives with `key` has already been deleted. If so, it queues
    /// the event to be erased and returns `true`.
    pub(in crate::store) fn discard_if_deleted(
        &mut self,
        message: Identity,
        key: Key,
    ) -> Result<bool, S::Error> {
        let record = self.annotations.record(&message)?;
        let tombstone = record.as_ref().and_then(|record| record.tombstone);
        let deletion = tombstone.or(self.annotations.erasure(message.account)?);

        // The message's annotations may have arrived before it, so report its state.
        if record.is_some() || deletion.is_some() {
            self.annotated.insert(message);
        }

        if let Some(deletion) = deletion
            && !bug!(ResendUndeletes)
        {
            self.supersede(key, deletion);
            return Ok(true);
        }
        Ok(false)
    }

    /// Merges an event into its message's record, if it is an annotation.
    pub(in crate::store) fn annotate(&mut self, entry: &Entry) -> Result<(), S::Error> {
        let event = &entry.event;
        let Some((message, nick, annotation)) = event.annotation() else { return Ok(()) };
        let key = event.key(entry.log.origin);
        let is_tombstone = matches!(annotation.kind, AnnotationKind::Tombstone { .. });

        // Deleting a reply also changes the number of replies of the thread's first message.
        if let AnnotationKind::Tombstone { root: Some(root) } = annotation.kind {
            self.annotated.insert(root.in_room(message.room));
        }

        // An annotation of an expired message is obsolete when it arrives. So is an edit or a
        // reaction if its author, or the message's author, is erased.
        let mut made_obsolete_by = self.expiry(&message)?.filter(|_| !bug!(LateAnnotationStays));
        if !is_tombstone {
            let message_author_erasure = self.annotations.erasure(message.account);
            let actor_erasure = self.annotations.erasure(event.actor);
            made_obsolete_by = made_obsolete_by.or(message_author_erasure?).or(actor_erasure?);
        }
        if let Some(cause) = made_obsolete_by {
            self.supersede(key, cause);
            return Ok(());
        }

        if matches!(annotation.kind, AnnotationKind::Edit { .. }) {
            self.annotations.edits.insert(key, Arc::clone(event));
        }

        let record = self.record_mut(message)?;
        record.add_access_changes(key, &annotation.access);
        let superseded = record.merge(event, key, nick, annotation.kind);
        for (loser, winner) in superseded {
            self.supersede(loser, winner);
        }

        if is_tombstone {
            self.remove_message(message, key)?;
        }
        Ok(())
    }

    /// Removes a message from its timeline, and queues all its events to be erased. It has several
    /// if it was resent. `deletion` is the key of the event that deleted it.
    fn remove_message(&mut self, message: Identity, deletion: Key) -> Result<(), S::Error> {
        let (keys, first_event) = self.take_keys(message)?;
        self.forget_activity_about(message);
        if let (Some(first_key), Some(event)) = (keys.first(), first_event) {
            self.leave_timeline(*first_key, &event)?;
        }

        for key in keys {
            self.supersede(key, deletion);
        }
        Ok(())
    }

    /// Adds a reply to its thread, or removes it if `is_added` is false. A thread is a timeline of
    /// its own, without a checksum. The record of its first message, the root, counts the replies.
    pub(in crate::store) fn update_thread(
        &mut self,
        key: Key,
        event: &Event,
        reply: Reply,
        is_added: bool,
    ) -> Result<(), S::Error> {
        let root = reply.root.in_room(event.room);
        let row = if is_added { Row::AddToTimeline } else { Row::RemoveFromTimeline };
        self.rows.push(row(RoomId::thread(&root), key));

        // An expired root has no record any more, and must not get a new one.
        if self.expiry(&root)?.is_some() {
            return Ok(());
        }

        let record = self.record_mut(root)?;
        record.add_access_changes(key, &event.trailing_fields().access);
        let count = record.replies.entry(event.actor).or_default();
        *count = count.saturating_add_signed(if is_added { 1 } else { -1 });
        record.replies.retain(|_, count| *count > 0);
        Ok(())
    }

    /// Erases an expired message's annotations.
    pub(in crate::store) fn sweep_annotations(
        &mut self,
        message: Identity,
    ) -> Result<(), S::Error> {
        let Some(mut record) = self.store.annotations(&message)? else { return Ok(()) };
        self.rows.push(Row::ForgetAnnotations(message));
        for key in record.take_edit_and_reactions().chain(record.tombstone) {
            self.erase(key)?;
        }
        Ok(())
    }

    /// Hides an account's messages and reactions from now on, and queues the job that removes them.
    /// `erasure` is the key of the event that erases the account.
    pub(in crate::store) fn on_account_erased(&mut self, account: AccountId, erasure: Key) {
        self.annotations.erased.insert(account, Some(erasure));

        let from_start: SweepAfter = None;
        self.superseded.insert(erasure, Some(Successor::Account(account, from_start)));
    }

    /// Runs one step of the job that [`Self::on_account_erased`] has queued. It scans the next
    /// messages after `after`, and removes the account's own messages and its reactions to others.
    /// Returns the `after` of the next step, or `None` if the scan is complete.
    pub(in crate::store) fn erase_account(
        &mut self,
        account: AccountId,
        erasure: Key,
        after: SweepAfter,
    ) -> Result<SweepAfter, S::Error> {
        let found = self.store.identities(after.as_ref(), u64::MAX, ACCOUNT_STEP)?;
        for (message, _) in found.iter().filter(|(identity, _)| !identity.is_of_change()) {
            self.erase_account_from(*message, account, erasure)?;
        }

        if found.len() != ACCOUNT_STEP {
            return Ok(None);
        }
        Ok(found.last().map(|(identity, _)| *identity))
    }

    /// Removes a message with its edit and reactions if the erased account wrote it. Otherwise it
    /// removes only that account's reactions. The removed events are queued to be erased.
    fn erase_account_from(
        &mut self,
        message: Identity,
        account: AccountId,
        erasure: Key,
    ) -> Result<(), S::Error> {
        let is_author = message.account == account;
        let record = self.annotations.record(&message)?;
        let has_reacted = record.as_ref().is_some_and(|record| {
            record.reactions.iter().any(|reaction| reaction.account == account)
        });
        if !is_author && !has_reacted {
            return Ok(());
        }

        // An expired message is left to the retention sweep.
        if self.expiry(&message)?.is_some() {
            return Ok(());
        }

        if is_author {
            self.remove_message(message, erasure)?;
        }

        if record.is_some() {
            let record = self.record_mut(message)?;
            let removed_keys: Vec<Key> = if is_author {
                record.take_edit_and_reactions().collect()
            } else {
                let own = record.reactions.extract_if(.., |reaction| reaction.account == account);
                own.map(|reaction| reaction.key).collect()
            };
            for key in removed_keys {
                self.supersede(key, erasure);
            }
        }
        Ok(())
    }

    /// The new state of the annotated messages that the batch's events concern, for the batch's
    /// results. Call it once, after the last event.
    pub(in crate::store) fn annotated_messages(
        &mut self,
    ) -> Result<BTreeMap<Identity, Annotations>, S::Error> {
        let mut states = BTreeMap::new();
        for message in std::mem::take(&mut self.annotated) {
            if let Some(state) = self.annotations.annotations(&message)? {
                states.insert(message, state);
            }
        }
        Ok(states)
    }

    /// Adds the rows of the changed records.
    pub(in crate::store) fn write_annotations(&mut self) {
        let changed = std::mem::take(&mut self.annotations.changed);
        self.rows
            .extend(changed.into_iter().map(|(message, record)| Row::Annotations(message, record)));
    }
}
