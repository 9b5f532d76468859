//! Plans the rows of the Activity index, which has one [`ActivityRecord`] for each user and each
//! message that concerns them. A thread is stored under its first message, its *root*.
//!
//! A batch updates the index in two phases:
//!
//! 1. Each message and flag *loads* the records that it affects, and changes them in memory. The
//!    batch also notes which threads change, and which messages are deleted or expire.
//! 2. [`WriteBatch::write_activity`] loads the other records of those threads and messages. It then
//!    *reconciles* each loaded record with the final state of its message and its account, and adds
//!    a row for each record that has changed.
//!
//! Two made-up accounts have records too. [`EVERYONE`] has the mentions of whole rooms. [`THREADS`]
//! has every thread's newest replies, which are copied from there to the thread's followers.
//!
//! Adding a message is idempotent. So the messages that an older version stored are indexed by
//! adding them again.

use std::collections::{BTreeMap, BTreeSet, btree_map};
use std::ops::RangeInclusive;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::attention::RoomMention;
use chatty_protocol::types::event::{Body, Direct, Event, Identity};
use chatty_protocol::types::flag::Flag;
use chatty_protocol::types::id::{AccountId, Log};
use chatty_protocol::types::message::MessageDetails;
use chatty_protocol::types::time::Key;

use super::{ActivityKind, ActivityRecord, EVERYONE, SupersededFlag, THREADS, blocks};
use crate::store::timeline::{self, Timeline};
use crate::store::write_batch::WriteBatch;
use crate::store::{Committed, Entry, Row, StoreReader, SweepAfter, scheduled};

/// How many messages one step of indexing older data reads.
const INDEX_STEP: usize = 512;
/// A message that an older version stored may have an ID from up to this long after the first use
/// of Activity, so indexing goes that far.
const INDEX_MARGIN_MS: u64 = 3_600_000;

/// What a batch changes in the index.
#[derive(Default)]
pub(in crate::store) struct ActivityChanges {
    /// The records that the batch has loaded, by message and user.
    records: BTreeMap<(Identity, AccountId), LoadedRecord>,
    /// The threads that gain or lose replies, by their roots.
    threads: BTreeMap<Identity, ThreadChanges>,
    /// The messages that were deleted or have expired.
    removed_messages: BTreeSet<Identity>,
}

/// A record before and after the batch's changes.
struct LoadedRecord {
    stored: ActivityRecord,
    current: ActivityRecord,
}

impl LoadedRecord {
    fn new(stored: ActivityRecord) -> Self {
        Self { current: stored.clone(), stored }
    }
}

/// The replies that a batch adds to one thread or removes from it.
#[derive(Default)]
struct ThreadChanges {
    /// The keys of the new replies, each with whether the reply is shown only in the thread.
    added: BTreeMap<Key, bool>,
    /// The keys of the removed replies.
    removed: BTreeSet<Key>,
}

/// A message and its thread after the batch. Its records are reconciled with this.
struct MessageState {
    /// The event that deleted the message or made it expire, if any.
    removal: Option<Key>,
    /// The message's key, if it was scheduled and has been sent.
    sent_key: Option<Key>,
    /// The message's key, if it is an alert that is not removed. It is only looked up if a loaded
    /// record has [`Flag::PAGED`].
    alert_key: Option<Key>,
    /// Whether the thread has replies. This matters only if there is a `removal`, and may be `true`
    /// without a lookup otherwise.
    has_replies: bool,
    /// The key of each log's newest reply in the thread.
    newest_replies: BTreeMap<Log, Key>,
    /// The users who have replies in the thread. `None` if the thread is unchanged, or if its root
    /// has expired, so that they are no longer known.
    repliers: Option<BTreeSet<AccountId>>,
}

impl<S: StoreReader> WriteBatch<'_, S> {
    /// Loads a user's record of a message, unless the batch has done so, and returns it for
    /// changing. At the end of the batch, the record is reconciled, and written if it has changed.
    fn load_activity(
        &mut self,
        account: AccountId,
        message: Identity,
    ) -> Result<&mut ActivityRecord, S::Error> {
        let loaded = match self.activity.records.entry((message, account)) {
            btree_map::Entry::Occupied(held) => held.into_mut(),
            btree_map::Entry::Vacant(vacant) => {
                let stored = self.store.activity(account, &message)?.unwrap_or_default();
                vacant.insert(LoadedRecord::new(stored))
            }
        };
        Ok(&mut loaded.current)
    }

    /// Updates the index for a message that enters its timeline at `key`, or leaves it if
    /// `is_added` is false.
    pub(in crate::store) fn index_activity(
        &mut self,
        key: Key,
        event: &Event,
        details: &MessageDetails,
        is_added: bool,
    ) -> Result<(), S::Error> {
        let Some(message) = event.identity() else { return Ok(()) };
        let attention = &details.attention;
        let root = details.reply.map(|reply| reply.root.in_room(event.room));
        if let Some(root) = root {
            let thread = self.activity.threads.entry(root).or_default();
            if is_added {
                thread.added.insert(key, attention.is_thread_only);
            } else {
                thread.added.remove(&key);
                thread.removed.insert(key);
            }
        }

        // An imported message is history, and doesn't appear in anyone's Activity.
        if key.origin.is_import() {
            return Ok(());
        }

        if message.mid.is_scheduled() {
            // Load the author's record, so that `reconcile` removes the flag that scheduled this.
            self.load_activity(event.actor, message)?;
        }

        // Record each mention, for a reply also with its root. The urgent ones come last, so they
        // replace an ordinary mention of the same user.
        let mentions = event.trailing_fields().mentions;
        let named = mentions.into_iter().map(|account| (account, ActivityKind::Mention));
        let urgent =
            attention.urgent_for.iter().map(|(account, _)| (*account, ActivityKind::Urgent));
        for (account, kind) in named.chain(urgent) {
            self.load_activity(account, message)?.mention = is_added.then_some((key, kind));

            let Some(root) = root else { continue };
            let mentioned_in = &mut self.load_activity(account, root)?.mentioned_in;
            if is_added {
                mentioned_in.insert(message.into());
            } else {
                mentioned_in.remove(&message.into());
            }
        }

        if attention.room_mention == Some(RoomMention::Channel) {
            self.load_activity(EVERYONE, message)?.mention =
                is_added.then_some((key, ActivityKind::RoomMention));
        }

        // The urgent messages and alerts of all rooms are also listed in one common timeline.
        if attention.is_urgent() || details.extensions.alert().is_some() {
            let row = if is_added { Row::AddToTimeline } else { Row::RemoveFromTimeline };
            self.rows.push(row(timeline::urgent(), key));
        }

        // Those who were paged for an alert later have its key too. Their flag can arrive before
        // the alert, or before a copy of it with a smaller key.
        if event.is_alert() {
            for (account, _follows) in self.store.activity_accounts(&message)? {
                self.load_activity(account, message)?;
            }
        }

        if is_added && let Some(root) = root {
            self.index_new_reply(key, event, root)?;
        }
        Ok(())
    }

    /// Notes a new reply in the records of its root: that of [`THREADS`], that of the reply's
    /// author, and those of the thread's parties.
    fn index_new_reply(&mut self, key: Key, reply: &Event, root: Identity) -> Result<(), S::Error> {
        let thread = self.load_activity(THREADS, root)?;
        let newest = thread.newest_replies.entry(key.event().log).or_insert(key);
        *newest = key.max(*newest);

        self.load_activity(reply.actor, root)?.has_replied = true;

        // The parties follow a thread by default. They are both users of a direct conversation, or
        // else only the root's author, who is repeated to fill the array.
        let body = if reply.kind == Direct::KIND { reply.body() } else { None };
        let parties = match body {
            Some(Body::Direct(direct)) => [reply.actor, direct.to],
            _ => [root.account; 2],
        };
        for account in parties {
            if account != EVERYONE && account != THREADS {
                self.load_activity(account, root)?.is_party = true;
            }
        }
        Ok(())
    }

    /// Merges an event into its user's record, if it is a flag.
    pub(in crate::store) fn flag(&mut self, entry: &Entry) -> Result<(), S::Error> {
        let Some((message, flag)) = entry.event.flag() else { return Ok(()) };
        let key = entry.event.key(entry.log.origin);
        let superseded = self.load_activity(entry.event.actor, message)?.merge(flag, key);
        if let Some(SupersededFlag { loser, winner }) = superseded {
            self.supersede(loser, winner);
        }

        // The flag's message may never arrive. The retention sweep must still find this record.
        if self.expiry(&message)?.is_none() {
            self.index_for_sweep(message)?;
        }
        Ok(())
    }

    /// Notes that a message was deleted or has expired, so that its records are erased at the end
    /// of the batch.
    pub(in crate::store) fn forget_activity_about(&mut self, message: Identity) {
        self.activity.removed_messages.insert(message);
    }

    /// Erases the records of an account that this batch deletes.
    pub(in crate::store) fn forget_activity_of(
        &mut self,
        account: AccountId,
    ) -> Result<(), S::Error> {
        // Loading them is enough, since `reconcile` clears the records of a deleted account.
        for (message, stored) in self.store.activity_of(account, None, usize::MAX)? {
            self.activity
                .records
                .entry((message, account))
                .or_insert_with(|| LoadedRecord::new(stored));
        }
        Ok(())
    }

    /// Indexes the next few messages from before the first use of Activity, starting after the
    /// identity `after`. Returns the `after` of the next step, or `None` if all are indexed.
    pub(in crate::store) fn index_older(
        &mut self,
        first_use: Key,
        after: SweepAfter,
    ) -> Result<SweepAfter, S::Error> {
        let upto_ms = first_use.hlc.ms().saturating_add(INDEX_MARGIN_MS);
        let found = self.store.identities(after.as_ref(), upto_ms, INDEX_STEP)?;
        for (message, _) in found.iter().filter(|(identity, _)| !identity.is_of_change()) {
            let (keys, first_event) = self.held_keys(*message)?;
            if self.expiry(message)?.is_none()
                && let Some(key) = keys.first()
                && let Some(event) = first_event
            {
                let is_added = true;
                self.index_activity(*key, &event, &event.details(), is_added)?;
            }
        }

        if found.len() != INDEX_STEP {
            return Ok(None);
        }
        Ok(found.last().map(|(identity, _)| *identity))
    }

    /// Reconciles all affected records, adds the rows of those that have changed, and reports in
    /// `committed` whom that concerns. Call it after the batch's events, sweep and compaction.
    pub(in crate::store) fn write_activity(
        &mut self,
        committed: &mut Committed,
    ) -> Result<(), S::Error> {
        let threads = std::mem::take(&mut self.activity.threads);
        let removed = std::mem::take(&mut self.activity.removed_messages);
        let mut messages: BTreeSet<_> =
            self.activity.records.keys().map(|(message, _)| *message).collect();
        messages.extend(threads.keys().chain(&removed));

        for message in messages {
            // A changed thread or a removed message also affects records that are not loaded yet.
            let thread = threads.get(&message);
            let stored_accounts = if thread.is_some() || removed.contains(&message) {
                self.store.activity_accounts(&message)?
            } else {
                Vec::new()
            };

            // Most removed messages have no records at all.
            let has_records = !stored_accounts.is_empty()
                || self.activity.records.range(records_about(message)).next().is_some();
            if !has_records && thread.is_none() {
                continue;
            }

            // A change of the thread concerns its followers, and a removal concerns every record.
            let removal = self.annotations.deletion(&message)?.or(self.expiry(&message)?);
            for (account, follows) in stored_accounts {
                if follows || removal.is_some() {
                    self.load_activity(account, message)?;
                }
            }

            let has_replies = match thread {
                Some(changes) => {
                    let first_reply = self.relist_first_reply(message, changes)?;
                    first_reply.is_some()
                }
                None if removal.is_some() => {
                    !Timeline::thread(&message).after(self.store, Key::MIN, 1)?.is_empty()
                }
                // The answer matters only for a removed message, so skip the lookup.
                None => true,
            };

            let state = self.message_state(message, thread, removal, has_replies)?;
            self.write_activity_records(message, thread, &state, committed)?;
        }
        Ok(())
    }

    /// Looks up the rest of a message's state after the batch.
    fn message_state(
        &mut self,
        message: Identity,
        thread: Option<&ThreadChanges>,
        removal: Option<Key>,
        has_replies: bool,
    ) -> Result<MessageState, S::Error> {
        let sent_key = if message.mid.is_scheduled() {
            let (keys, _) = self.held_keys(message)?;
            keys.first().copied()
        } else {
            None
        };

        let mut loaded_records = self.activity.records.range(records_about(message));
        let has_paged_later = loaded_records.any(|(_, loaded)| loaded.current.was_paged_later());
        let alert_key = if has_paged_later && removal.is_none() {
            let (keys, event) = self.held_keys(message)?;
            let is_alert = event.is_some_and(|event| event.is_alert());
            keys.first().copied().filter(|_| is_alert)
        } else {
            None
        };

        let newest_replies = self.load_activity(THREADS, message)?.newest_replies.clone();
        let repliers = if thread.is_some() && self.expiry(&message)?.is_none() {
            Some(self.annotations.repliers(&message)?)
        } else {
            None
        };
        Ok(MessageState { removal, sent_key, alert_key, has_replies, newest_replies, repliers })
    }

    /// Reconciles the loaded records of one message, and adds the rows of those that have changed.
    fn write_activity_records(
        &mut self,
        message: Identity,
        thread: Option<&ThreadChanges>,
        state: &MessageState,
        committed: &mut Committed,
    ) -> Result<(), S::Error> {
        let has_new_replies = thread.is_some_and(|changes| !changes.added.is_empty());
        let records: Vec<_> =
            self.activity.records.extract_if(records_about(message), |_, _| true).collect();

        for ((_, account), loaded) in records {
            let LoadedRecord { stored, current: mut record } = loaded;
            self.reconcile(account, &mut record, state)?;
            if has_new_replies && blocks::follows(self.store, account, &message, &record)? {
                committed.thread_followers.entry(message).or_default().push(account);
            }

            // Deleting a reply may change what the user sees although their record stays the same.
            let is_changed = record != stored;
            if account != THREADS && (is_changed || thread.is_some()) {
                committed.activity.insert((account, message.room));
            }

            if is_changed {
                // Reminders and scheduled messages are flags too. Update the lists of those.
                scheduled::index(
                    (account, &message),
                    [&stored, &record],
                    &mut self.rows,
                    committed,
                );
                let is_empty = record == ActivityRecord::default();
                let record = if is_empty { None } else { Some(record) };
                self.rows.push(Row::Activity(account, message, record));
            }
        }
        Ok(())
    }

    /// Brings a user's record in line with the final state of its message and of their account.
    /// The events of the flags that it removes are queued to be erased.
    fn reconcile(
        &mut self,
        account: AccountId,
        record: &mut ActivityRecord,
        state: &MessageState,
    ) -> Result<(), S::Error> {
        let account_deletion = self.account_deletion(account)?;
        if let Some(cause) = account_deletion.or(state.removal)
            && !bug!(FlagsOutliveMessage)
        {
            // A thread outlives its root, and so do the flags that are about the thread.
            let erases_all = account_deletion.is_some() || !state.has_replies;
            let erased =
                record.flags.extract_if(.., |(flag, _)| erases_all || !flag.is_of_thread());
            for (_, flag_key) in erased {
                self.supersede(flag_key, cause);
            }

            if erases_all {
                *record = ActivityRecord::default();
                return Ok(());
            }
        }

        if record.was_paged_later() {
            record.mention = state.alert_key.map(|key| (key, ActivityKind::Urgent));
        }

        // Once a scheduled message is sent, the flags about sending it are obsolete.
        if let Some(sent_key) = state.sent_key {
            let obsolete = record
                .flags
                .extract_if(.., |(flag, _)| matches!(flag, Flag::Scheduled | Flag::NotSent(_)));
            for (_, flag_key) in obsolete {
                self.supersede(flag_key, sent_key);
            }
        }

        // The user's last reply may have been removed.
        if let Some(repliers) = &state.repliers {
            record.has_replied = record.has_replied && repliers.contains(&account);
        }

        if account == THREADS || record.follows() {
            record.newest_replies.clone_from(&state.newest_replies);
        } else {
            record.newest_replies.clear();
        }
        Ok(())
    }

    /// Updates the room's list of first replies for a changed thread. Returns the key of the
    /// thread's first reply after the batch, or `None` if it has no replies left.
    ///
    /// That list has a thread's first reply if the reply is shown only in the thread. It keeps the
    /// thread reachable from the room when the root is gone.
    fn relist_first_reply(
        &mut self,
        root: Identity,
        changes: &ThreadChanges,
    ) -> Result<Option<Key>, S::Error> {
        // Read one more key than the batch removes, so that the first remaining one is included.
        let oldest_stored =
            Timeline::thread(&root).after(self.store, Key::MIN, changes.removed.len() + 1)?;
        let old_first = oldest_stored.first();
        let first_remaining = oldest_stored.iter().find(|key| !changes.removed.contains(key));
        let first_added = changes.added.keys().next();
        let new_first = first_remaining.into_iter().chain(first_added).min();

        if old_first != new_first {
            let first_replies = timeline::first_replies(root.room);
            if let Some(key) = old_first
                && self.is_thread_only_reply(root, changes, *key)?
            {
                self.rows.push(Row::RemoveFromTimeline(first_replies, *key));
            }

            if let Some(key) = new_first
                && self.is_thread_only_reply(root, changes, *key)?
            {
                self.rows.push(Row::AddToTimeline(first_replies, *key));
            }
        }
        Ok(new_first.copied())
    }

    /// Whether a reply, in this batch or on disk, is shown only in its thread.
    fn is_thread_only_reply(
        &self,
        root: Identity,
        changes: &ThreadChanges,
        key: Key,
    ) -> Result<bool, S::Error> {
        match changes.added.get(&key) {
            Some(is_thread_only) => Ok(*is_thread_only),
            None => Timeline::stored(timeline::thread_only(root.room)).contains(self.store, key),
        }
    }
}

/// The range of [`ActivityChanges::records`] that has all accounts' records of a message.
fn records_about(message: Identity) -> RangeInclusive<(Identity, AccountId)> {
    (message, AccountId::new(0))..=(message, AccountId::new(u128::MAX))
}
