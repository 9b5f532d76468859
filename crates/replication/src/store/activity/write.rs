//! Plans the rows of the Activity index, which has one [`ActivityRecord`] for each user and each
//! message that concerns them.
//!
//! While a batch is planned, its messages and flags change records in memory. At the end,
//! [`WriteBatch::write_activity`] brings those in line with deletions and threads, and writes them.
//!
//! Adding a message is idempotent, so the messages that an older version stored are indexed by adding them again.

use std::collections::{BTreeMap, BTreeSet, btree_map};
use std::ops::RangeInclusive;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::attention::RoomMention;
use chatty_protocol::types::event::{Body, Direct, Event, Identity};
use chatty_protocol::types::flag::Flag;
use chatty_protocol::types::id::{AccountId, Log};
use chatty_protocol::types::message::MessageDetails;
use chatty_protocol::types::time::Key;

use super::{ActivityKind, ActivityRecord, EVERYONE, THREADS};
use crate::store::timeline::{self, Timeline};
use crate::store::write_batch::WriteBatch;
use crate::store::{Committed, Entry, Row, StoreReader, SweepAfter, scheduled};

/// How many messages one step of indexing older data reads.
const INDEX_STEP: usize = 512;
/// A message that an older version stored may have an ID from up to this long after the first use
/// of Activity.
const INDEX_MARGIN_MS: u64 = 3_600_000;

/// What a batch changes in the index.
#[derive(Default)]
pub(in crate::store) struct ActivityChanges {
    /// The records that the batch has loaded, each as it is on disk and as it is now.
    records: BTreeMap<(Identity, AccountId), (ActivityRecord, ActivityRecord)>,
    /// The threads that gain or lose replies.
    threads: BTreeMap<Identity, ThreadChanges>,
    /// The messages that were deleted or have expired.
    gone: BTreeSet<Identity>,
}

#[derive(Default)]
struct ThreadChanges {
    /// The new replies, and whether each is shown only in the thread.
    added: BTreeMap<Key, bool>,
    removed: BTreeSet<Key>,
}

impl<S: StoreReader> WriteBatch<'_, S> {
    /// A user's record of a message, which is written with this batch if it changes.
    fn activity_mut(
        &mut self,
        account: AccountId,
        message: Identity,
    ) -> Result<&mut ActivityRecord, S::Error> {
        let (_, record) = match self.activity.records.entry((message, account)) {
            btree_map::Entry::Occupied(held) => held.into_mut(),
            btree_map::Entry::Vacant(vacant) => {
                let stored = self.store.activity(account, &message)?.unwrap_or_default();
                vacant.insert((stored.clone(), stored))
            }
        };
        Ok(record)
    }

    /// Indexes a message that enters or leaves its timeline.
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

        if key.origin.is_import() {
            return Ok(());
        }

        if message.mid.is_scheduled() {
            // Load the author's record, so that `settle` removes the flag that scheduled this.
            self.activity_mut(event.actor, message)?;
        }

        let mentions = event.trailing_fields().mentions;
        let named = mentions.into_iter().map(|account| (account, ActivityKind::Mention));
        let urgent =
            attention.urgent_for.iter().map(|(account, _)| (*account, ActivityKind::Urgent));
        for (account, kind) in named.chain(urgent) {
            self.activity_mut(account, message)?.mention = is_added.then_some((key, kind));

            let Some(root) = root else { continue };
            let replies = &mut self.activity_mut(account, root)?.mentioned_in;
            if is_added {
                replies.insert(message.into());
            } else {
                replies.remove(&message.into());
            }
        }

        if attention.room_mention == Some(RoomMention::Channel) {
            self.activity_mut(EVERYONE, message)?.mention =
                is_added.then_some((key, ActivityKind::RoomMention));
        }

        if attention.is_urgent() || details.extensions.alert().is_some() {
            let row = if is_added { Row::AddToTimeline } else { Row::RemoveFromTimeline };
            self.rows.push(row(timeline::urgent(), key));
        }

        if is_added && let Some(root) = root {
            self.index_new_reply(key, event, root)?;
        }
        Ok(())
    }

    /// Notes a new reply in the records of its thread, its author and the thread's parties.
    fn index_new_reply(&mut self, key: Key, reply: &Event, root: Identity) -> Result<(), S::Error> {
        let thread = self.activity_mut(THREADS, root)?;
        let newest = thread.newest_replies.entry(key.event().log).or_insert(key);
        *newest = key.max(*newest);

        self.activity_mut(reply.actor, root)?.has_replied = true;

        // The parties are both users of a direct conversation, or else the thread's first author.
        let body = if reply.kind == Direct::KIND { reply.body() } else { None };
        let parties = match body {
            Some(Body::Direct(direct)) => [reply.actor, direct.to],
            _ => [root.account; 2],
        };
        for account in parties {
            if account != EVERYONE && account != THREADS {
                self.activity_mut(account, root)?.is_party = true;
            }
        }
        Ok(())
    }

    /// Merges an event into its user's record, if it is a flag.
    pub(in crate::store) fn flag(&mut self, entry: &Entry) -> Result<(), S::Error> {
        let Some((message, flag)) = entry.event.flag() else { return Ok(()) };
        let key = entry.event.key(entry.log.origin);
        if let Some((lost, by)) = self.activity_mut(entry.event.actor, message)?.merge(flag, key) {
            self.supersede(lost, by);
        }
        if self.expiry(&message)?.is_none() {
            self.index_for_sweep(message)?;
        }
        Ok(())
    }

    /// Erases the records of a message that was deleted or has expired.
    pub(in crate::store) fn forget_activity_about(&mut self, message: Identity) {
        self.activity.gone.insert(message);
    }

    /// Erases the records of an account that this batch deletes.
    pub(in crate::store) fn forget_activity_of(
        &mut self,
        account: AccountId,
    ) -> Result<(), S::Error> {
        // Loading them is enough, since `settle` clears the records of a deleted account.
        for (message, stored) in self.store.activity_of(account, None, usize::MAX)? {
            self.activity
                .records
                .entry((message, account))
                .or_insert_with(|| (stored.clone(), stored));
        }
        Ok(())
    }

    /// Indexes some of the messages from before the first use of Activity. Returns where to continue, or `None` at the end.
    pub(in crate::store) fn index_older(
        &mut self,
        first_use: Key,
        after: SweepAfter,
    ) -> Result<SweepAfter, S::Error> {
        let upto_ms = first_use.hlc.ms().saturating_add(INDEX_MARGIN_MS);
        let found = self.store.identities(after.as_ref(), upto_ms, INDEX_STEP)?;
        for (message, _) in found.iter().filter(|(identity, _)| !identity.is_of_change()) {
            let (keys, first) = self.held_keys(*message)?;
            if self.expiry(message)?.is_none()
                && let Some(key) = keys.first()
                && let Some(event) = first
            {
                self.index_activity(*key, &event, &event.details(), true)?;
            }
        }

        if found.len() != INDEX_STEP {
            return Ok(None);
        }
        Ok(found.last().map(|(identity, _)| *identity))
    }

    /// Adds the rows of everything that has changed, and reports whom that concerns. Call it last.
    pub(in crate::store) fn write_activity(
        &mut self,
        committed: &mut Committed,
    ) -> Result<(), S::Error> {
        let threads = std::mem::take(&mut self.activity.threads);
        let gone = std::mem::take(&mut self.activity.gone);
        let mut messages: BTreeSet<_> =
            self.activity.records.keys().map(|(message, _)| *message).collect();
        messages.extend(threads.keys().chain(&gone));

        for message in messages {
            let thread = threads.get(&message);
            let accounts = if thread.is_some() || gone.contains(&message) {
                self.store.activity_accounts(&message)?
            } else {
                Vec::new()
            };
            if accounts.is_empty()
                && thread.is_none()
                && self.activity.records.range(records_about(message)).next().is_none()
            {
                continue;
            }

            // A change of the thread concerns its followers, and a removal concerns every record.
            let removal = self.annotations.deletion(&message)?.or(self.expiry(&message)?);
            for (account, follows) in accounts {
                if follows || removal.is_some() {
                    self.activity_mut(account, message)?;
                }
            }

            let state = self.message_state(message, thread, removal)?;
            self.write_activity_records(message, thread, &state, committed)?;
        }
        Ok(())
    }

    /// Works out the state of a message after the batch. If its thread has changed, this also adds
    /// the rows of [`Self::move_first_reply`].
    fn message_state(
        &mut self,
        message: Identity,
        thread: Option<&ThreadChanges>,
        removal: Option<Key>,
    ) -> Result<MessageState, S::Error> {
        let has_replies = match thread {
            Some(changes) => self.move_first_reply(message, changes)?,
            None if removal.is_some() => {
                !Timeline::thread(&message).after(self.store, Key::MIN, 1)?.is_empty()
            }
            None => true,
        };

        let sent = if message.mid.is_scheduled() {
            let (keys, _) = self.held_keys(message)?;
            keys.first().copied()
        } else {
            None
        };

        let newest_replies = self.activity_mut(THREADS, message)?.newest_replies.clone();
        let repliers = if thread.is_some() && self.expiry(&message)?.is_none() {
            Some(self.annotations.repliers(&message)?)
        } else {
            None
        };
        Ok(MessageState { removal, sent, has_replies, newest_replies, repliers })
    }

    /// Settles the loaded records of one message, and adds the rows of those that have changed.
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

        for ((_, account), (stored, mut record)) in records {
            self.settle(account, &mut record, state)?;
            if has_new_replies && record.follows() {
                committed.thread_followers.entry(message).or_default().push(account);
            }

            // A message's deletion may change an item although its record stays the same.
            let is_changed = record != stored;
            if account != THREADS && (is_changed || thread.is_some()) {
                committed.activity.insert((account, message.room));
            }

            if is_changed {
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

    /// Brings a record in line with its message and its account.
    fn settle(
        &mut self,
        account: AccountId,
        record: &mut ActivityRecord,
        state: &MessageState,
    ) -> Result<(), S::Error> {
        let deletion = self.account_deletion(account)?;
        if let Some(by) = deletion.or(state.removal).filter(|_| !bug!(FlagsOutliveMessage)) {
            // A thread outlives its first message, and so do the flags that are about the thread.
            let erases_all = deletion.is_some() || !state.has_replies;
            let erased =
                record.flags.extract_if(.., |(flag, _)| erases_all || !flag.is_of_thread());
            for (_, key) in erased {
                self.supersede(key, by);
            }

            if erases_all {
                *record = ActivityRecord::default();
                return Ok(());
            }
        }

        if let Some(by) = state.sent {
            let obsolete = record
                .flags
                .extract_if(.., |(flag, _)| matches!(flag, Flag::Scheduled | Flag::NotSent(_)));
            for (_, key) in obsolete {
                self.supersede(key, by);
            }
        }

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

    /// Lists a thread's first reply in its room if the reply is otherwise shown only in the thread.
    /// This keeps the thread reachable without its first message. Returns whether it has replies.
    fn move_first_reply(
        &mut self,
        root: Identity,
        changes: &ThreadChanges,
    ) -> Result<bool, S::Error> {
        let stored =
            Timeline::thread(&root).after(self.store, Key::MIN, changes.removed.len() + 1)?;
        let kept = stored.iter().find(|key| !changes.removed.contains(key));
        let old_first = stored.first();
        let new_first = kept.into_iter().chain(changes.added.keys().next()).min();

        if old_first != new_first {
            let listed = timeline::first_replies(root.room);
            if let Some(key) = old_first
                && self.is_thread_only_reply(root, changes, *key)?
            {
                self.rows.push(Row::RemoveFromTimeline(listed, *key));
            }

            if let Some(key) = new_first
                && self.is_thread_only_reply(root, changes, *key)?
            {
                self.rows.push(Row::AddToTimeline(listed, *key));
            }
        }
        Ok(new_first.is_some())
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
    (message, EVERYONE)..=(message, AccountId::new(u128::MAX))
}

/// A message and its thread after the batch.
struct MessageState {
    /// The event that deleted it or made it expire.
    removal: Option<Key>,
    /// Its position, if it was scheduled and has been sent.
    sent: Option<Key>,
    /// Whether its thread has replies. It is only looked up if the message is gone.
    has_replies: bool,
    /// Each log's newest reply in its thread.
    newest_replies: BTreeMap<Log, Key>,
    /// Who has replies, if that may have changed and is known.
    repliers: Option<BTreeSet<AccountId>>,
}
