//! Plans the rows of the Activity index.
//!
//! Adding a message is idempotent, so the messages that an older version stored are indexed by adding them again.

use std::collections::{BTreeMap, BTreeSet, btree_map};

use chatty_protocol::bugs::bug;
use chatty_protocol::types::attention::RoomMention;
use chatty_protocol::types::event::{Body, Direct, Event, Identity};
use chatty_protocol::types::id::{AccountId, Log};
use chatty_protocol::types::message::MessageDetails;
use chatty_protocol::types::time::Key;

use super::{ActivityKind, ActivityRecord, EVERYONE, THREADS};
use crate::store::timeline::{self, Timeline};
use crate::store::write_batch::WriteBatch;
use crate::store::{Committed, Entry, Row, StoreReader, SweepAfter, scheduled};
use chatty_protocol::types::flag::Flag;

/// How many messages one step of indexing older data reads.
const INDEX_STEP: usize = 512;
/// How long after the first use of Activity a message's ID can be although an older version stored it.
const INDEX_MARGIN_MS: u64 = 3_600_000;

/// What a batch changes in the index.
#[derive(Default)]
pub(in crate::store) struct ActivityChanges {
    /// The records that it has looked at, as they were on disk and as they are now.
    records: BTreeMap<(Identity, AccountId), (ActivityRecord, ActivityRecord)>,
    /// The threads that gain or lose replies.
    threads: BTreeMap<Identity, ThreadChanges>,
    /// The messages that were deleted or have expired.
    gone: BTreeSet<Identity>,
}

#[derive(Default)]
struct ThreadChanges {
    /// The new replies, and whether each stays in the thread.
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
            // Its plan is over.
            self.activity_mut(event.actor, message)?;
        }

        let named = event
            .trailing_fields()
            .mentions
            .into_iter()
            .map(|account| (account, ActivityKind::Mention));

        let urgent =
            attention.urgent_for.iter().map(|(account, _)| (*account, ActivityKind::Urgent));
        for (account, kind) in named.chain(urgent) {
            self.activity_mut(account, message)?.mention = is_added.then_some((key, kind));
            let Some(root) = root else { continue };
            let replies = &mut self.activity_mut(account, root)?.mentioned_in;
            _ = if is_added {
                replies.insert(message.into())
            } else {
                replies.remove(&message.into())
            };
        }

        if attention.room_mention == Some(RoomMention::Channel) {
            self.activity_mut(EVERYONE, message)?.mention =
                is_added.then_some((key, ActivityKind::RoomMention));
        }

        if attention.is_urgent() || details.extensions.alert().is_some() {
            let row = if is_added { Row::AddToTimeline } else { Row::RemoveFromTimeline };
            self.rows.push(row(timeline::urgent(), key));
        }

        let Some(root) = root.filter(|_| is_added) else { return Ok(()) };
        let newest =
            self.activity_mut(THREADS, root)?.newest_replies.entry(key.event().log).or_insert(key);
        *newest = key.max(*newest);
        self.activity_mut(event.actor, root)?.has_replied = true;

        let parties = match (event.kind == Direct::KIND).then(|| event.body()).flatten() {
            Some(Body::Direct(direct)) => [event.actor, direct.to],
            _ => [root.account; 2],
        };
        for account in parties.into_iter().filter(|account| ![EVERYONE, THREADS].contains(account))
        {
            self.activity_mut(account, root)?.is_party = true;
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
            if let (Some(key), Some(event), None) = (keys.first(), first, self.expiry(message)?) {
                self.index_activity(*key, &event, &event.details(), true)?;
            }
        }
        Ok(found.last().map(|(identity, _)| *identity).filter(|_| found.len() == INDEX_STEP))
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
            let all = (message, EVERYONE)..=(message, AccountId::new(u128::MAX));
            if accounts.is_empty()
                && thread.is_none()
                && self.activity.records.range(all.clone()).next().is_none()
            {
                continue;
            }

            let removal = self.annotations.deletion(&message)?.or(self.expiry(&message)?);
            for (account, _) in
                accounts.into_iter().filter(|(_, follows)| *follows || removal.is_some())
            {
                self.activity_mut(account, message)?;
            }

            let has_replies = match thread {
                Some(changes) => self.move_first_reply(message, changes)?,
                None if removal.is_some() => {
                    !Timeline::thread(&message).after(self.store, Key::MIN, 1)?.is_empty()
                }
                None => true,
            };
            let sent = match message.mid.is_scheduled() {
                true => self.held_keys(message)?.0.first().copied(),
                false => None,
            };

            let state = MessageState {
                removal,
                sent,
                has_replies,
                newest_replies: self.activity_mut(THREADS, message)?.newest_replies.clone(),
                repliers: match thread {
                    Some(_) if self.expiry(&message)?.is_none() => {
                        Some(self.annotations.repliers(&message)?)
                    }
                    _ => None,
                },
            };

            let records: Vec<_> = self.activity.records.extract_if(all, |_, _| true).collect();
            for ((_, account), (stored, mut record)) in records {
                self.settle(account, &mut record, &state)?;
                if thread.is_some_and(|changes| !changes.added.is_empty()) && record.follows() {
                    committed.thread_followers.entry(message).or_default().push(account);
                }

                // A message's deletion may change an item although its record stays the same.
                if account != THREADS && (record != stored || thread.is_some()) {
                    committed.activity.insert((account, message.room));
                }

                if record != stored {
                    scheduled::index(
                        (account, &message),
                        [&stored, &record],
                        &mut self.rows,
                        committed,
                    );
                    let record = Some(record).filter(|record| *record != ActivityRecord::default());
                    self.rows.push(Row::Activity(account, message, record));
                }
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
            let is_all = deletion.is_some() || !state.has_replies;
            for (_, key) in record.flags.extract_if(.., |(flag, _)| is_all || !flag.is_of_thread())
            {
                self.supersede(key, by);
            }

            if is_all {
                *record = ActivityRecord::default();
                return Ok(());
            }
        }

        if let Some(by) = state.sent {
            for (_, key) in record
                .flags
                .extract_if(.., |(flag, _)| matches!(flag, Flag::Scheduled | Flag::NotSent(_)))
            {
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

    /// Lists a thread's first reply in its room if it stays in the thread, so that the thread is reachable without
    /// its first message. Returns whether it has replies.
    fn move_first_reply(
        &mut self,
        root: Identity,
        changes: &ThreadChanges,
    ) -> Result<bool, S::Error> {
        let stored =
            Timeline::thread(&root).after(self.store, Key::MIN, changes.removed.len() + 1)?;
        let kept = stored.iter().find(|key| !changes.removed.contains(key));
        let before = stored.first();

        let first = kept.into_iter().chain(changes.added.keys().next()).min();
        if before != first {
            let listed = timeline::first_replies(root.room);
            let stays_in_thread = |key: &Key| match changes.added.get(key) {
                Some(is_thread_only) => Ok(*is_thread_only),
                None => {
                    Timeline::stored(timeline::thread_only(root.room)).contains(self.store, *key)
                }
            };
            if let Some(key) = before
                && stays_in_thread(key)?
            {
                self.rows.push(Row::RemoveFromTimeline(listed, *key));
            }

            if let Some(key) = first
                && stays_in_thread(key)?
            {
                self.rows.push(Row::AddToTimeline(listed, *key));
            }
        }
        Ok(first.is_some())
    }
}

/// A message and its thread after the batch.
struct MessageState {
    /// The event that deleted it or made it expire.
    removal: Option<Key>,
    /// Its position, if it was scheduled and has been sent.
    sent: Option<Key>,
    /// Whether its thread has replies. It is only looked up if the message is gone.
    has_replies: bool,
    newest_replies: BTreeMap<Log, Key>,
    /// Who has replies, if that may have changed and is known.
    repliers: Option<BTreeSet<AccountId>>,
}
