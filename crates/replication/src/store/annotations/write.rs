//! Plans the rows that annotations and replies write.
//!
//! A deleted message leaves its timeline at once. Its events, edits and reactions are queued with
//! the event that deleted them, and compaction erases them once that is replicated. The queue is
//! derived from the logs, so a restore or a repair rebuilds it.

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
    /// A message's record, which is written with this batch.
    fn record_mut(&mut self, message: Identity) -> Result<&mut AnnotationRecord, S::Error> {
        if !self.annotations.changed.contains_key(&message) {
            let held = self.store.annotations(&message)?;
            if held.is_none() {
                self.index_for_sweep(message)?;
            }
            self.annotations.changed.insert(message, held.unwrap_or_default());
        }
        self.annotated.insert(message);
        Ok(self.annotations.changed.entry(message).or_default())
    }

    /// Queues an event to be erased once the event `by` is replicated.
    pub(in crate::store) fn supersede(&mut self, lost: Key, by: Key) {
        self.superseded.insert(lost, Some(Successor::Event(by.event())));
    }

    /// The event that made a message expire.
    pub(in crate::store) fn expiry(&mut self, message: &Identity) -> Result<Option<Key>, S::Error> {
        Ok(match self.register(RegisterKey::Floor(message.room))? {
            Some(Register::Floor { ms, key }) if is_before_cutoff(message.mid, *ms) => Some(*key),
            _ => None,
        })
    }

    /// Queues a copy of a deleted message to be erased, and returns whether the message is deleted.
    pub(in crate::store) fn discard_if_deleted(
        &mut self,
        message: Identity,
        key: Key,
    ) -> Result<bool, S::Error> {
        let record = self.annotations.record(&message)?;
        let tombstone = record.as_ref().and_then(|record| record.tombstone);
        let deletion = tombstone.or(self.annotations.erasure(message.account)?);
        if record.is_some() || deletion.is_some() {
            self.annotated.insert(message);
        }

        let deletion = deletion.filter(|_| !bug!(ResendUndeletes));
        deletion.into_iter().for_each(|by| self.supersede(key, by));
        Ok(deletion.is_some())
    }

    /// Merges an event into its message's record, if it is an annotation.
    pub(in crate::store) fn annotate(&mut self, entry: &Entry) -> Result<(), S::Error> {
        let event = &entry.event;
        let Some((message, nick, annotation)) = event.annotation() else { return Ok(()) };
        let key = event.key(entry.log.origin);
        let is_tombstone = matches!(annotation.kind, AnnotationKind::Tombstone { .. });
        if let AnnotationKind::Tombstone { root: Some(root) } = annotation.kind {
            self.annotated.insert(root.in_room(message.room));
        }

        let mut obsolete = self.expiry(&message)?.filter(|_| !bug!(LateAnnotationStays));
        if !is_tombstone {
            let erasures = [message.account, event.actor].map(|who| self.annotations.erasure(who));
            for erasure in erasures {
                obsolete = obsolete.or(erasure?);
            }
        }

        if let Some(by) = obsolete {
            self.supersede(key, by);
            return Ok(());
        }

        if matches!(annotation.kind, AnnotationKind::Edit { .. }) {
            self.annotations.edits.insert(key, Arc::clone(event));
        }

        let record = self.record_mut(message)?;
        record.require(key, &annotation.access);
        for (lost, by) in record.merge(event, key, nick, annotation.kind) {
            self.supersede(lost, by);
        }
        if is_tombstone {
            self.remove_message(message, key)?;
        }
        Ok(())
    }

    /// Removes a message from its timeline, and queues all its events.
    fn remove_message(&mut self, message: Identity, by: Key) -> Result<(), S::Error> {
        let (keys, first) = self.take_keys(message)?;
        self.forget_activity_about(message);
        if let (Some(key), Some(event)) = (keys.first(), first) {
            self.leave_timeline(*key, &event)?;
        }
        keys.into_iter().for_each(|key| self.supersede(key, by));
        Ok(())
    }

    /// Adds a reply to its thread or removes it. A thread is a timeline of its own, without a checksum.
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
        if self.expiry(&root)?.is_some() {
            return Ok(());
        }

        let record = self.record_mut(root)?;
        record.require(key, &event.trailing_fields().access);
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
        record.clear().chain(record.tombstone).try_for_each(|key| self.erase(key))
    }

    /// Starts erasing an account's messages and reactions, which are hidden from now on.
    pub(in crate::store) fn on_account_erased(&mut self, account: AccountId, by: Key) {
        self.annotations.erased.insert(account, Some(by));
        self.superseded.insert(by, Some(Successor::Account(account, None)));
    }

    /// Queues some of an erased account's messages and reactions. Returns where to continue, or
    /// `None` at the end.
    pub(in crate::store) fn erase_account(
        &mut self,
        account: AccountId,
        by: Key,
        after: SweepAfter,
    ) -> Result<SweepAfter, S::Error> {
        let found = self.store.identities(after.as_ref(), u64::MAX, ACCOUNT_STEP)?;
        for (message, _) in found.iter().filter(|(identity, _)| !identity.is_of_change()) {
            let is_own = message.account == account;
            let record = self.annotations.record(message)?;
            let has_reacted = (record.iter().flat_map(|record| &record.reactions))
                .any(|reaction| reaction.account == account);

            // The retention sweep erases expired messages.
            if !(is_own || has_reacted) || self.expiry(message)?.is_some() {
                continue;
            }

            if is_own {
                self.remove_message(*message, by)?;
            }

            if record.is_some() {
                let record = self.record_mut(*message)?;
                let lost: Vec<Key> = if is_own {
                    record.clear().collect()
                } else {
                    let own = record.reactions.extract_if(.., |held| held.account == account);
                    own.map(|held| held.key).collect()
                };
                lost.into_iter().for_each(|key| self.supersede(key, by));
            }
        }
        Ok(found.last().map(|(identity, _)| *identity).filter(|_| found.len() == ACCOUNT_STEP))
    }

    /// The state of the messages that the batch's events concern. Call it after the last event.
    pub(in crate::store) fn annotated_messages(
        &mut self,
    ) -> Result<BTreeMap<Identity, Annotations>, S::Error> {
        let mut all = BTreeMap::new();
        for message in std::mem::take(&mut self.annotated) {
            all.extend(self.annotations.annotations(&message)?.map(|state| (message, state)));
        }
        Ok(all)
    }

    /// Adds the rows of the changed records.
    pub(in crate::store) fn write_annotations(&mut self) {
        let changed = std::mem::take(&mut self.annotations.changed);
        self.rows.extend(changed.into_iter().map(|(of, record)| Row::Annotations(of, record)));
    }
}
