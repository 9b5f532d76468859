//! Plans the rows that a batch writes: its events, everything derived from them, and the erasure of
//! expired data.
//!
//! Planning only reads the store. A [`WriteBatch`] keeps the changes so far in memory, so that later events of the batch
//! see the effects of earlier ones, and turns them into rows at the end.
//!
//! A message that was resent to another server has several events with the same identity. The event with the smallest
//! key is the one in the timeline, and the others are its *aliases*.

use std::collections::{BTreeMap, BTreeSet, btree_map};
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::annotation::ERASED_ACCOUNT;
use chatty_protocol::types::audit::AUDIT_ROOM;
use chatty_protocol::types::event::{Event, Identity, VOID};
use chatty_protocol::types::flag::ACTIVITY_USED;
use chatty_protocol::types::id::{AccountId, Mid, RoomId};
use chatty_protocol::types::time::Key;

use super::activity::write::ActivityChanges;
use super::annotations::AnnotationReader;
use super::deleted_accounts::deleted_by;
use super::files::FileRow;
use super::timeline::{self, Timeline};
use super::{
    Batch, Committed, Entry, Outcome, RetentionCutoffs, RoomChecksum, Row, StoreReader, Successor,
    SweepAfter, Swept, cutoff_of, entry_hash, indexes_change_id, is_before_cutoff,
};
use crate::store::register::{Register, RegisterKey, write_of};

/// The maximum number of keys recorded per message. A sender resends a message only when a server
/// fails, and no server accepts it twice. If there are more, the smallest are kept.
const ALIASES_MAX: usize = 16;
/// The maximum number of keys recorded per expired message, so that all are erased later. Beyond
/// that, the content at the greatest keys remains.
pub(super) const ERASED_MAX: usize = 256;
/// How many message identities one batch of a sweep scans.
const SWEEP_STEP: usize = 256;
/// A message writes an event, a timeline key, an identity and a checksum.
const ROWS_PER_MESSAGE: usize = 4;

/// Returns the rows that a batch writes and its results.
///
/// # Errors
/// Reading the store failed. Nothing must be written then.
pub fn plan<S: StoreReader>(store: &S, batch: &Batch) -> Result<(Vec<Row>, Committed), S::Error> {
    let mut planned = WriteBatch::new(store, batch.entries.len());
    let mut outcomes = Vec::with_capacity(batch.entries.len());
    for entry in &batch.entries {
        outcomes.push(planned.add_event(entry, &batch.floors)?);
    }
    let annotated = planned.annotated_messages()?;

    let swept = match batch.sweep {
        Some(after) => Some(planned.sweep(after, &batch.floors)?),
        None => None,
    };
    let compacted = match &batch.compact {
        Some(compaction) => Some(planned.compact(compaction)?),
        None => None,
    };

    let mut committed = Committed { outcomes, swept, compacted, annotated, ..Committed::default() };
    planned.write_activity(&mut committed)?;
    planned.write_annotations();

    let mut rows = planned.into_rows(&mut committed);
    add_server_rows(store, batch, &mut rows)?;
    Ok((rows, committed))
}

/// Adds the rows that don't come from events: what this server knows about its peers, its own disk and the time.
fn add_server_rows<S: StoreReader>(
    store: &S,
    batch: &Batch,
    rows: &mut Vec<Row>,
) -> Result<(), S::Error> {
    rows.extend(batch.disks.iter().map(|(server, log, upto)| Row::Disk(*server, *log, *upto)));

    for holder in &batch.slots {
        // When another disk takes over a server name, the event counts of the replaced disk are dropped.
        if let Some(old) = store.slot(&holder.slot)?
            && old.server != holder.server
        {
            rows.push(Row::ForgetDisk(old.server));
        }
        rows.push(Row::Slot(holder.clone()));
    }

    if let Some(health) = batch.disk_health {
        rows.push(Row::DiskHealth(health));
    }
    if let Some(time) = batch.time {
        rows.push(Row::Time(time));
    }
    Ok(())
}

/// Whether a message is before its room's retention cutoff.
fn is_expired(cutoffs: &RetentionCutoffs, event: &Event) -> bool {
    cutoffs.get(&event.room).is_some_and(|cutoff| is_before_cutoff(event.mid, *cutoff))
}

/// The same entry, with its event replaced by a stub that has no content.
pub(super) fn void(entry: &Entry) -> Entry {
    Entry { event: Arc::new(entry.event.void()), ..entry.clone() }
}

/// An identity that sorts by its message ID first. An ID begins with its time, so a new message goes to the end of a map.
type ByMid = (Mid, Identity);

/// A message's keys in ascending order, and the event at the first key.
pub(super) type HeldKeys = (Vec<Key>, Option<Arc<Event>>);

/// A batch being planned. Its later events see the changes of earlier ones.
pub(super) struct WriteBatch<'a, S> {
    pub(super) store: &'a S,
    pub(super) rows: Vec<Row>,
    /// The keys of messages and changes, with the event at the smallest key.
    keys: BTreeMap<ByMid, (Vec<Key>, Arc<Event>)>,
    /// The checksums of the rooms whose timelines the batch changes.
    sums: BTreeMap<RoomId, RoomChecksum>,
    /// The registers including this batch. `None` means that the register does not exist.
    registers: BTreeMap<RegisterKey, Option<Register>>,
    /// Messages that are deleted or have not arrived. They are indexed without keys, so that the
    /// retention sweep finds their annotations.
    keyless: BTreeSet<Identity>,
    /// Changes to the queue of events to erase. `None` removes an entry.
    pub(super) superseded: BTreeMap<Key, Option<Successor>>,
    pub(super) annotations: AnnotationReader<'a, S>,
    /// The annotated messages that the batch's events concern.
    pub(super) annotated: BTreeSet<Identity>,
    /// Changes to the rows of files. `None` removes one.
    files: BTreeMap<Identity, Option<FileRow>>,
    pub(super) activity: ActivityChanges,
}

impl<'a, S: StoreReader> WriteBatch<'a, S> {
    fn new(store: &'a S, entry_count: usize) -> Self {
        Self {
            store,
            rows: Vec::with_capacity(entry_count * ROWS_PER_MESSAGE),
            keys: BTreeMap::new(),
            sums: BTreeMap::new(),
            registers: BTreeMap::new(),
            keyless: BTreeSet::new(),
            superseded: BTreeMap::new(),
            annotations: AnnotationReader::new(store),
            annotated: BTreeSet::new(),
            files: BTreeMap::new(),
            activity: ActivityChanges::default(),
        }
    }

    /// Adds an event and everything that is derived from it. `cutoffs` are the retention cutoffs that are replicated.
    fn add_event(
        &mut self,
        entry: &Entry,
        cutoffs: &RetentionCutoffs,
    ) -> Result<Outcome, S::Error> {
        let outcome = self.index_message(entry)?;

        // The content of an expired message is only dropped once its cutoff is replicated.
        let mut stored = entry.clone();
        if outcome == Outcome::Expired {
            if is_expired(cutoffs, &entry.event) {
                stored = void(entry);
            } else {
                self.erase_later(entry)?;
            }
        }
        if bug!(UnknownErased) && entry.event.kind != VOID && entry.event.body().is_none() {
            stored = void(entry);
        }
        self.rows.push(Row::Event(stored));

        self.index_change(entry)?;
        self.merge_register_write(entry)?;
        self.annotate(entry)?;
        self.flag(entry)?;
        self.audit(entry)?;
        Ok(outcome)
    }

    /// Turns the changes that were kept in memory into rows, and adds the changed checksums and files to `committed`.
    fn into_rows(self, committed: &mut Committed) -> Vec<Row> {
        let Self { mut rows, keys, sums, registers, mut keyless, superseded, files, .. } = self;

        // A message that has got a key later in the batch is not keyless after all.
        keyless.retain(|identity| !keys.contains_key(&(identity.mid, *identity)));
        rows.extend(keyless.into_iter().map(|identity| Row::Keys(identity, Vec::new())));
        rows.extend(superseded.into_iter().map(|(key, successor)| match successor {
            Some(successor) => Row::Superseded(key, successor),
            None => Row::ForgetSuperseded(key),
        }));
        rows.extend(keys.into_iter().map(|((_, identity), (keys, _))| Row::Keys(identity, keys)));
        rows.extend(sums.iter().map(|(room, sum)| Row::RoomChecksum(*room, *sum)));

        let existing = registers.into_iter().filter_map(|(key, value)| Some((key, value?)));
        rows.extend(existing.map(|(key, value)| Row::Register(key, value)));
        rows.extend(files.iter().map(|(message, row)| Row::File(*message, *row)));

        committed.sums = sums.into_iter().collect();
        committed.files = files;
        rows
    }

    /// A register's value including this batch, or `None` if it does not exist. Changes to the value are written.
    pub(super) fn register(&mut self, key: RegisterKey) -> Result<&mut Option<Register>, S::Error> {
        let held = match self.registers.entry(key) {
            btree_map::Entry::Occupied(held) => held.into_mut(),
            btree_map::Entry::Vacant(vacant) => vacant.insert(self.store.register(&key)?),
        };
        Ok(held)
    }

    /// The keys of a feature's registers in a room, including this batch. They may repeat.
    pub(super) fn feature_registers(
        &self,
        feature: u16,
        room: RoomId,
    ) -> Result<Vec<RegisterKey>, S::Error> {
        let mut keys = self.store.feature_keys(feature, room)?;
        keys.extend(self.registers.range(RegisterKey::all_of(feature, room)).map(|(key, _)| *key));
        Ok(keys)
    }

    /// Merges an event's register write, if it has one, and records which write was superseded.
    fn merge_register_write(&mut self, entry: &Entry) -> Result<(), S::Error> {
        let Some((name, value)) = write_of(entry.log, &entry.event) else { return Ok(()) };
        if self.discard_if_personal(&name, &value)? {
            return Ok(());
        }

        let loser = self.merge_register(name, value)?;
        if let Some(loser) = loser {
            self.superseded.insert(loser, Some(Successor::Register(name)));
        }

        // Writes to a few registers have further effects on the store.
        let key = entry.event.key(entry.log.origin);
        let has_lost = loser == Some(key);
        if let RegisterKey::Feature(ERASED_ACCOUNT, _, account) = name
            && !has_lost
        {
            self.on_account_erased(AccountId::new(account), key);
        }

        if matches!(name, RegisterKey::Feature(ACTIVITY_USED, ..)) && !has_lost {
            // Only the first of the older messages are indexed now. The rest are queued for compaction.
            let resume_after = self.index_older(key, None)?;
            if resume_after.is_some() {
                self.superseded.insert(key, Some(Successor::Activity(resume_after)));
            }
        }

        if let Some(account) = deleted_by(&name) {
            self.forget_activity_of(account)?;
            self.remove_personal_data(account, key)?;
        }
        Ok(())
    }

    /// Merges a value into a register. Returns the key of the write that lost, if any: the earlier winner, or the new one.
    fn merge_register(
        &mut self,
        name: RegisterKey,
        value: Register,
    ) -> Result<Option<Key>, S::Error> {
        let register = self.register(name)?;
        let Some(current) = register.as_mut() else {
            *register = Some(value);
            return Ok(None);
        };

        let earlier_winner = current.winner();
        let has_changed = current.merge(&value);
        Ok(if has_changed { earlier_winner } else { value.winner() })
    }

    /// The room's retention cutoff: messages with ids up to this Unix millisecond have expired.
    fn cutoff_ms(&mut self, room: RoomId) -> Result<u64, S::Error> {
        Ok(cutoff_of(self.register(RegisterKey::Floor(room))?.as_ref()))
    }

    /// Erases some expired messages: their timeline keys, identities and contents. The events
    /// remain as stubs, so that the log has no holes and its chain can be verified.
    fn sweep(&mut self, after: SweepAfter, cutoffs: &RetentionCutoffs) -> Result<Swept, S::Error> {
        let latest_cutoff = cutoffs.values().copied().max().unwrap_or(0);
        let candidates = self.store.identities(after.as_ref(), latest_cutoff, SWEEP_STEP)?;
        let progress = match candidates.last() {
            Some((last, _)) if candidates.len() >= SWEEP_STEP => Swept::Upto(*last),
            _ => Swept::All,
        };

        for (identity, keys) in candidates {
            let cutoff = cutoffs.get(&identity.room);
            if cutoff.is_some_and(|cutoff| is_before_cutoff(identity.mid, *cutoff)) {
                self.erase_expired(identity, keys)?;
            }
        }
        Ok(progress)
    }

    /// Erases an expired message: the events at all of its keys, and what was derived from them.
    fn erase_expired(&mut self, identity: Identity, keys: Vec<Key>) -> Result<(), S::Error> {
        self.rows.push(Row::ForgetKey(identity));
        self.sweep_annotations(identity)?;
        self.forget_activity_about(identity);

        for key in keys {
            let entries = self.store.events(key.event().log, key.seq, key.seq, 1)?;
            let Some(entry) = entries.first() else { continue };
            if identity.room == AUDIT_ROOM {
                self.rows.push(Row::RemoveFromTimeline(timeline::audit(), key));
            } else if Timeline::whole(identity.room).contains(self.store, key)? {
                self.leave_timeline(key, &entry.event)?;
            }
            self.rows.push(Row::Void(void(entry)));
        }
        Ok(())
    }

    /// Replaces an event of an earlier batch with its stub.
    pub(super) fn erase(&mut self, key: Key) -> Result<(), S::Error> {
        let entries = self.store.events(key.event().log, key.seq, key.seq, 1)?;
        if let Some(entry) = entries.first()
            && entry.event.kind != VOID
        {
            self.rows.push(Row::Void(void(entry)));
        }
        Ok(())
    }

    /// Removes a message from its room's timeline and its thread.
    pub(super) fn leave_timeline(&mut self, key: Key, event: &Event) -> Result<(), S::Error> {
        self.checksum_mut(event.room)?.remove(entry_hash(key, event));
        self.index_details(key, event, false)
    }

    /// Adds or removes the rows for a message's timeline, its thread, its file and its mentions.
    fn index_details(&mut self, key: Key, event: &Event, is_added: bool) -> Result<(), S::Error> {
        let details = event.details();
        let is_thread_only = details.attention.is_thread_only;
        let timeline_id =
            if is_thread_only { timeline::thread_only(event.room) } else { event.room };
        let timeline_row = if is_added { Row::AddToTimeline } else { Row::RemoveFromTimeline };
        self.rows.push(timeline_row(timeline_id, key));
        self.index_activity(key, event, &details, is_added)?;

        if let Some((message, file)) = event.identity().zip(details.file) {
            let row = FileRow { bytes: file.stored_bytes(), event: key.event() };
            self.files.insert(message, is_added.then_some(row));
        }
        if let Some(reply) = details.reply {
            self.update_thread(key, event, reply, is_added)?;
        }
        Ok(())
    }

    /// Makes sure that the retention sweep visits a message, even if it never arrives.
    pub(super) fn index_for_sweep(&mut self, message: Identity) -> Result<(), S::Error> {
        if self.store.keys(&message)?.is_empty() {
            self.keyless.insert(message);
        }
        Ok(())
    }

    /// Removes a message's keys. Returns them, and the event at the first.
    pub(super) fn take_keys(&mut self, message: Identity) -> Result<HeldKeys, S::Error> {
        let held = self.held_keys(message)?;
        self.keys.remove(&(message.mid, message));
        self.keyless.insert(message);
        Ok(held)
    }

    /// A message's keys including this batch, and the event at the first.
    pub(super) fn held_keys(&self, message: Identity) -> Result<HeldKeys, S::Error> {
        if let Some((keys, event)) = self.keys.get(&(message.mid, message)) {
            return Ok((keys.clone(), Some(Arc::clone(event))));
        }

        let keys =
            if self.keyless.contains(&message) { Vec::new() } else { self.store.keys(&message)? };
        let event = match keys.first() {
            Some(first_key) => self.event(*first_key)?,
            None => None,
        };
        Ok(if event.is_some() { (keys, event) } else { (Vec::new(), None) })
    }

    /// Records an expired message whose cutoff is not replicated yet. It gets no timeline entry,
    /// but a later sweep finds it by its identity.
    fn erase_later(&mut self, entry: &Entry) -> Result<(), S::Error> {
        let Some(identity) = entry.event.identity() else { return Ok(()) };
        self.remember(identity, entry, ERASED_MAX)
    }

    /// Indexes a change by its id, so that a retry finds it even after it was superseded and
    /// erased. The first event written for it counts.
    fn index_change(&mut self, entry: &Entry) -> Result<(), S::Error> {
        if let Some(change) = entry.event.asked_as()
            && indexes_change_id(change.mid, entry.event.hlc)
        {
            self.remember(change, entry, 1)?;
        }
        Ok(())
    }

    /// Records an event's key under its identity, keeping the `max` smallest keys.
    pub(super) fn remember(
        &mut self,
        identity: Identity,
        entry: &Entry,
        max: usize,
    ) -> Result<(), S::Error> {
        let key = entry.event.key(entry.log.origin);
        let by_mid = (identity.mid, identity);
        let (mut keys, event) = match self.keys.remove(&by_mid) {
            Some(held) => held,
            None => (self.store.keys(&identity)?, entry.event.clone()),
        };

        let position = keys.partition_point(|held| *held < key);
        keys.insert(position, key);
        keys.truncate(max);
        self.keys.insert(by_mid, (keys, event));
        Ok(())
    }

    /// Adds an event to its room's timeline if it is a message, unless it has expired, was deleted, or is only an alias.
    fn index_message(&mut self, entry: &Entry) -> Result<Outcome, S::Error> {
        let Some(identity) = entry.event.identity() else { return Ok(Outcome::NoMessage) };
        let key = entry.event.key(entry.log.origin);
        let room = identity.room;

        let cutoff_ms = self.cutoff_ms(room)?;
        let is_kept_by_stamp = bug!(FloorOnStamp) && entry.event.hlc.ms() > cutoff_ms;
        if is_before_cutoff(identity.mid, cutoff_ms) && !is_kept_by_stamp {
            return Ok(Outcome::Expired);
        }
        if self.discard_if_deleted(identity, key)? {
            return Ok(Outcome::Deleted);
        }

        let by_mid = (identity.mid, identity);
        let (mut keys, first_event) = self.held_keys(identity)?;
        let in_timeline = keys.first().copied().zip(first_event);
        let position = keys.partition_point(|held| *held < key || bug!(AliasByArrival));
        keys.insert(position, key);
        keys.truncate(ALIASES_MAX);

        let outcome = match in_timeline {
            Some((first_key, event)) if first_key <= key || bug!(AliasByArrival) => {
                self.keys.insert(by_mid, (keys, event));
                return Ok(Outcome::Alias { of: first_key });
            }
            Some((first_key, event)) => {
                self.leave_timeline(first_key, &event)?;
                Outcome::Moved { from: first_key }
            }
            None => Outcome::New,
        };

        self.checksum_mut(room)?.add(entry_hash(key, &entry.event));
        self.index_details(key, &entry.event, true)?;
        self.keys.insert(by_mid, (keys, entry.event.clone()));
        Ok(outcome)
    }

    /// A room's checksum including this batch.
    fn checksum_mut(&mut self, room: RoomId) -> Result<&mut RoomChecksum, S::Error> {
        Ok(match self.sums.entry(room) {
            btree_map::Entry::Occupied(held) => held.into_mut(),
            btree_map::Entry::Vacant(vacant) => vacant.insert(self.store.sum(room)?),
        })
    }

    /// Reads an event of an earlier batch.
    pub(super) fn event(&self, key: Key) -> Result<Option<Arc<Event>>, S::Error> {
        let log = key.event().log;
        let entries = self.store.events(log, key.seq, key.seq, 1)?;
        Ok(entries.into_iter().next().map(|entry| entry.event))
    }
}
