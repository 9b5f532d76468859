//! Works out the rows that a [`Batch`] writes: its events, everything derived from them, and the
//! erasure of old data. The database and the simulator's disk call [`plan`], and then write the
//! rows.
//!
//! Planning only reads the store. A [`WriteBatch`] keeps the changes so far in memory, so that
//! later events of the batch see the effects of earlier ones, and turns them into rows at the end.
//! It has further methods in the files on annotations, Activity, auditing, deleted accounts,
//! creations and compaction.
//!
//! - A message's *identity* is its room, author and ID. The *identity index* maps it to the keys of
//!   its events. Audit records and changes, such as a new topic, have identities there too.
//! - A message that was resent to another server has several events. The one with the smallest key
//!   is in the timeline, and the others are its *aliases*.
//! - To *erase* an event is to replace it with a stub that has only its hash, so that the log's
//!   chain can still be verified. That is done only once the event that made it obsolete is
//!   replicated.
//! - The *sweep* goes through the identity index and erases expired messages. *Compaction* goes
//!   through a queue of *superseded* events, such as old topics and deleted messages, and erases
//!   them.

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
use super::creations::CREATION_SETTLED;
use super::deleted_accounts::deleted_by;
use super::files::FileRow;
use super::timeline::{self, Timeline};
use super::{
    Batch, Committed, Entry, Outcome, RetentionCutoffs, RoomChecksum, Row, StoreReader, Successor,
    SweepAfter, Swept, cutoff_of, entry_hash, indexes_change_id, is_before_cutoff,
};
use crate::store::register::{Register, RegisterKey, write_of};

/// The maximum number of keys recorded per message. If there are more, the smallest are kept. Few
/// are needed, because a sender resends a message only when a server fails, and no server accepts
/// it twice.
const ALIASES_MAX: usize = 16;
/// The maximum number of keys recorded for an audit record, or for a message that had expired when
/// it arrived. It is high because the sweep erases only the events whose keys are recorded.
pub(super) const ERASED_MAX: usize = 256;
/// How many message identities one batch of a sweep scans.
const SWEEP_STEP: usize = 256;
/// The number of keys recorded per change. One is enough to recognize a retry.
const CHANGE_KEYS_MAX: usize = 1;
/// How many rows are reserved for each event of a batch. A message writes an event, a timeline key,
/// an identity and a checksum.
const ROWS_PER_MESSAGE: usize = 4;

/// Returns the rows that a batch writes, and the results to report once they are on disk.
///
/// # Errors
/// Reading the store failed. Nothing must be written then.
pub fn plan<S: StoreReader>(store: &S, batch: &Batch) -> Result<(Vec<Row>, Committed), S::Error> {
    let replicated_cutoffs = &batch.floors;
    let mut planned = WriteBatch::new(store, batch.entries.len());
    let mut outcomes = Vec::with_capacity(batch.entries.len());
    for entry in &batch.entries {
        outcomes.push(planned.add_event(entry, replicated_cutoffs)?);
    }
    let annotated = planned.annotated_messages()?;

    let swept = match batch.sweep {
        Some(after) => Some(planned.sweep(after, replicated_cutoffs)?),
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

/// Adds the rows that don't come from events: what this server knows about its peers, its own disk
/// and the time.
fn add_server_rows<S: StoreReader>(
    store: &S,
    batch: &Batch,
    rows: &mut Vec<Row>,
) -> Result<(), S::Error> {
    // How many events of each log the other servers have on their disks.
    rows.extend(batch.disks.iter().map(|(server, log, upto)| Row::Disk(*server, *log, *upto)));

    for holder in &batch.slots {
        // `slot` is a server name, and `server` identifies the disk that has it. When another disk
        // takes over the name, the event counts of the replaced disk are dropped.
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

/// Returns an entry in its erased form, with a stub in place of its event.
pub(super) fn void(entry: &Entry) -> Entry {
    Entry { event: Arc::new(entry.event.void()), ..entry.clone() }
}

/// An identity that sorts by its message ID first. An ID begins with its time, so a new message
/// goes to the end of a map.
type ByMid = (Mid, Identity);

/// A message's keys in ascending order, and the event at the first key. They are empty and `None`
/// if the message is not stored.
pub(super) type HeldKeys = (Vec<Key>, Option<Arc<Event>>);

/// What a batch writes to the identity index for one identity.
struct IndexedIdentity {
    /// The keys of the events with this identity, in ascending order.
    keys: Vec<Key>,
    /// One of those events. For a message in a timeline, it is the event at the first key.
    event: Arc<Event>,
}

/// What happens to a message in its room's timeline.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TimelineChange {
    Add,
    Remove,
}

/// A batch being planned. Its later events see the changes of earlier ones.
pub(super) struct WriteBatch<'a, S> {
    /// The store as it was before this batch.
    pub(super) store: &'a S,
    /// The rows so far. The changes in the other fields are added at the end.
    pub(super) rows: Vec<Row>,
    /// The entries of the identity index that the batch changes.
    identities: BTreeMap<ByMid, IndexedIdentity>,
    /// The checksums of the rooms whose timelines the batch changes.
    sums: BTreeMap<RoomId, RoomChecksum>,
    /// The registers that the batch has read or changed. `None` means that the register does not
    /// exist.
    registers: BTreeMap<RegisterKey, Option<Register>>,
    /// Messages that are deleted or have not arrived. They get an entry without keys in the
    /// identity index, so that the sweep finds their annotations.
    keyless: BTreeSet<Identity>,
    /// Changes to the queue of superseded events. `Some` queues the event at a key, and says what
    /// has made it obsolete. `None` takes it off the queue.
    pub(super) superseded: BTreeMap<Key, Option<Successor>>,
    /// The messages' edits, reactions and deletions, including those of this batch.
    pub(super) annotations: AnnotationReader<'a, S>,
    /// The messages whose annotations are reported in [`Committed::annotated`].
    pub(super) annotated: BTreeSet<Identity>,
    /// Changes to the rows of attached files, by message. `None` removes the row.
    files: BTreeMap<Identity, Option<FileRow>>,
    /// Changes to the Activity index, which has each user's mentions, threads and flags.
    pub(super) activity: ActivityChanges,
}

impl<'a, S: StoreReader> WriteBatch<'a, S> {
    fn new(store: &'a S, entry_count: usize) -> Self {
        Self {
            store,
            rows: Vec::with_capacity(entry_count * ROWS_PER_MESSAGE),
            identities: BTreeMap::new(),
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

    /// Adds an event and everything that is derived from it. Returns its effect on the timeline.
    fn add_event(
        &mut self,
        entry: &Entry,
        replicated_cutoffs: &RetentionCutoffs,
    ) -> Result<Outcome, S::Error> {
        let outcome = self.index_message(entry)?;

        // An expired message keeps its content until the cutoff that made it expire is replicated.
        let mut stored = entry.clone();
        if outcome == Outcome::Expired {
            if is_expired(replicated_cutoffs, &entry.event) {
                stored = void(entry);
            } else {
                self.erase_later(entry)?;
            }
        }
        if bug!(UnknownErased) && entry.event.kind != VOID && entry.event.body().is_none() {
            stored = void(entry);
        }
        self.rows.push(Row::Event(stored));

        // Each of these ignores the event unless it is of the matching kind: a change, a register
        // write, an annotation, a flag or an audit record.
        self.index_change(entry)?;
        self.merge_register_write(entry)?;
        self.annotate(entry)?;
        self.flag(entry)?;
        self.audit(entry)?;
        Ok(outcome)
    }

    /// Turns the changes that were kept in memory into rows, and adds the changed checksums and
    /// files to `committed`.
    fn into_rows(self, committed: &mut Committed) -> Vec<Row> {
        let Self { mut rows, identities, sums, registers, mut keyless, superseded, files, .. } =
            self;

        // A message that has got a key later in the batch is not keyless after all.
        keyless.retain(|identity| !identities.contains_key(&(identity.mid, *identity)));
        rows.extend(keyless.into_iter().map(|identity| Row::Keys(identity, Vec::new())));

        rows.extend(superseded.into_iter().map(|(key, successor)| match successor {
            Some(successor) => Row::Superseded(key, successor),
            None => Row::ForgetSuperseded(key),
        }));
        rows.extend(
            identities
                .into_iter()
                .map(|((_, identity), indexed)| Row::Keys(identity, indexed.keys)),
        );
        rows.extend(sums.iter().map(|(room, sum)| Row::RoomChecksum(*room, *sum)));

        for (register, value) in registers {
            if let Some(value) = value {
                rows.push(Row::Register(register, value));
            }
        }
        rows.extend(files.iter().map(|(message, row)| Row::File(*message, *row)));

        committed.sums = sums.into_iter().collect();
        committed.files = files;
        rows
    }

    /// A register's value including this batch, or `None` if it does not exist. A value that the
    /// caller changes through the reference is written with the batch.
    pub(super) fn register(&mut self, key: RegisterKey) -> Result<&mut Option<Register>, S::Error> {
        let held = match self.registers.entry(key) {
            btree_map::Entry::Occupied(held) => held.into_mut(),
            btree_map::Entry::Vacant(vacant) => vacant.insert(self.store.register(&key)?),
        };
        Ok(held)
    }

    /// Like [`Self::register`], for a register that the batch only reads.
    pub(super) fn read_register(&self, key: RegisterKey) -> Result<Option<Register>, S::Error> {
        match self.registers.get(&key) {
            Some(held) => Ok(held.clone()),
            None => self.store.register(&key),
        }
    }

    /// The keys of a feature's registers in a room, including this batch. A key may be listed
    /// twice.
    pub(super) fn feature_registers(
        &self,
        feature: u16,
        room: RoomId,
    ) -> Result<Vec<RegisterKey>, S::Error> {
        let mut keys = self.store.feature_keys(feature, room)?;
        keys.extend(self.registers.range(RegisterKey::all_of(feature, room)).map(|(key, _)| *key));
        Ok(keys)
    }

    /// Merges an event's register write, if it has one, and queues the write that loses for
    /// erasure.
    fn merge_register_write(&mut self, entry: &Entry) -> Result<(), S::Error> {
        let Some((register, value)) = write_of(entry.log, &entry.event) else { return Ok(()) };

        // The personal data of a deleted account is not merged, only queued for erasure.
        let is_discarded = self.discard_if_personal(&register, &value)?;
        if is_discarded {
            return Ok(());
        }

        // In a room that may have been created twice, the loser may have to be kept.
        let is_merged = self.merge_if_contested(register, &value)?;
        if is_merged {
            return Ok(());
        }

        let loser = self.merge_register(register, value)?;
        if let Some(loser) = loser {
            self.superseded.insert(loser, Some(Successor::Register(register)));
        }

        // Writes to a few registers have further effects on the store.
        let key = entry.event.key(entry.log.origin);
        let has_won = loser != Some(key);

        // An account is deleted with its messages. From now on they are hidden.
        if let RegisterKey::Feature(ERASED_ACCOUNT, _, account) = register
            && has_won
        {
            self.on_account_erased(AccountId::new(account), key);
        }

        // The cluster uses Activity for the first time, so the older messages must be indexed.
        // This batch indexes the first few. Compaction finds the queued entry, and does the rest.
        if matches!(register, RegisterKey::Feature(ACTIVITY_USED, ..)) && has_won {
            let resume_after = self.index_older(key, None)?;
            if resume_after.is_some() {
                self.superseded.insert(key, Some(Successor::Activity(resume_after)));
            }
        }

        if let RegisterKey::Feature(CREATION_SETTLED, room, _) = register {
            self.remove_shadows(room, key)?;
        }

        // An account is deleted, with or without its messages.
        if let Some(account) = deleted_by(&register) {
            self.forget_activity_of(account)?;
            self.remove_personal_data(account, key)?;
        }
        Ok(())
    }

    /// Merges a value into a register. Returns the key of the event whose write has lost, which is
    /// either the earlier winner or the new write. Returns `None` if the register is new, or is of
    /// a kind whose writes don't replace each other.
    fn merge_register(
        &mut self,
        register: RegisterKey,
        value: Register,
    ) -> Result<Option<Key>, S::Error> {
        let stored = self.register(register)?;
        let Some(current) = stored.as_mut() else {
            *stored = Some(value);
            return Ok(None);
        };

        let earlier_winner = current.winner();
        let has_changed = current.merge(&value);
        let loser = if has_changed { earlier_winner } else { value.winner() };
        Ok(loser)
    }

    /// A room's retention cutoff including this batch, whether or not it is replicated. Messages
    /// with IDs up to this Unix millisecond have expired.
    fn cutoff_ms(&mut self, room: RoomId) -> Result<u64, S::Error> {
        Ok(cutoff_of(self.register(RegisterKey::Floor(room))?.as_ref()))
    }

    /// Runs one step of the sweep: scans the identities after `after`, and erases the messages that
    /// have expired. Returns how far the step got.
    fn sweep(
        &mut self,
        after: SweepAfter,
        replicated_cutoffs: &RetentionCutoffs,
    ) -> Result<Swept, S::Error> {
        // The index is in ID order, and so by time. Nothing after the latest cutoff has expired.
        let latest_cutoff = replicated_cutoffs.values().copied().max().unwrap_or(0);
        let candidates = self.store.identities(after.as_ref(), latest_cutoff, SWEEP_STEP)?;
        let progress = match candidates.last() {
            Some((last, _)) if candidates.len() >= SWEEP_STEP => Swept::Upto(*last),
            _ => Swept::All,
        };

        for (identity, keys) in candidates {
            let cutoff = replicated_cutoffs.get(&identity.room);
            if cutoff.is_some_and(|cutoff| is_before_cutoff(identity.mid, *cutoff)) {
                self.erase_expired(identity, keys)?;
            }
        }
        Ok(progress)
    }

    /// Erases an expired message or audit record: the events at all of its keys, and what was
    /// derived from them.
    fn erase_expired(&mut self, identity: Identity, keys: Vec<Key>) -> Result<(), S::Error> {
        self.rows.push(Row::ForgetKey(identity));
        self.sweep_annotations(identity)?;
        self.forget_activity_about(identity);

        for key in keys {
            let Some(entry) = self.stored_entry(key)? else { continue };
            if identity.room == AUDIT_ROOM {
                self.rows.push(Row::RemoveFromTimeline(timeline::audit(), key));
            } else if Timeline::whole(identity.room).contains(self.store, key)? {
                self.leave_timeline(key, &entry.event)?;
            }
            self.rows.push(Row::Void(void(&entry)));
        }
        Ok(())
    }

    /// Erases an event of an earlier batch, unless it is a stub already.
    pub(super) fn erase(&mut self, key: Key) -> Result<(), S::Error> {
        if let Some(entry) = self.stored_entry(key)?
            && entry.event.kind != VOID
        {
            self.rows.push(Row::Void(void(&entry)));
        }
        Ok(())
    }

    /// Removes a message from its room's timeline and its thread.
    pub(super) fn leave_timeline(&mut self, key: Key, event: &Event) -> Result<(), S::Error> {
        self.checksum_mut(event.room)?.remove(entry_hash(key, event));
        self.update_indexes(key, event, TimelineChange::Remove)
    }

    /// Adds or removes the rows for a message's timeline, its thread, its file and its mentions.
    fn update_indexes(
        &mut self,
        key: Key,
        event: &Event,
        change: TimelineChange,
    ) -> Result<(), S::Error> {
        let is_added = change == TimelineChange::Add;
        let details = event.details();

        // Replies that are shown only in their thread are stored apart from the room's timeline.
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

    /// Makes sure that a message is in the identity index, so that the sweep visits it even if it
    /// never arrives.
    pub(super) fn index_for_sweep(&mut self, message: Identity) -> Result<(), S::Error> {
        if self.store.keys(&message)?.is_empty() {
            self.keyless.insert(message);
        }
        Ok(())
    }

    /// Removes a message's keys from the identity index, and returns them with the event at the
    /// first key. The identity stays, without keys.
    pub(super) fn take_keys(&mut self, message: Identity) -> Result<HeldKeys, S::Error> {
        let held = self.held_keys(message)?;
        self.identities.remove(&(message.mid, message));
        self.keyless.insert(message);
        Ok(held)
    }

    /// A message's keys including this batch, and the event at the first key.
    pub(super) fn held_keys(&self, message: Identity) -> Result<HeldKeys, S::Error> {
        if let Some(indexed) = self.identities.get(&(message.mid, message)) {
            return Ok((indexed.keys.clone(), Some(Arc::clone(&indexed.event))));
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

    /// Adds a change, such as a join or a new topic, to the identity index. A retry of its request
    /// is then recognized even after the event was superseded and erased.
    fn index_change(&mut self, entry: &Entry) -> Result<(), S::Error> {
        // `asked_as` is the identity of a change that a client requested. It is left out of the
        // index if its ID has no time, or one far ahead of the event's timestamp.
        if let Some(change) = entry.event.asked_as()
            && indexes_change_id(change.mid, entry.event.hlc)
        {
            self.remember(change, entry, CHANGE_KEYS_MAX)?;
        }
        Ok(())
    }

    /// Adds an event's key to the identity index under `identity`, and keeps the `keys_max`
    /// smallest keys there.
    pub(super) fn remember(
        &mut self,
        identity: Identity,
        entry: &Entry,
        keys_max: usize,
    ) -> Result<(), S::Error> {
        let key = entry.event.key(entry.log.origin);
        let by_mid = (identity.mid, identity);
        let mut indexed = match self.identities.remove(&by_mid) {
            Some(indexed) => indexed,
            None => {
                IndexedIdentity { keys: self.store.keys(&identity)?, event: entry.event.clone() }
            }
        };

        let position = indexed.keys.partition_point(|other| *other < key);
        indexed.keys.insert(position, key);
        indexed.keys.truncate(keys_max);
        self.identities.insert(by_mid, indexed);
        Ok(())
    }

    /// Adds an event to its room's timeline if it is a message, unless it has expired, was deleted,
    /// or is only an alias. Returns which of these is the case.
    fn index_message(&mut self, entry: &Entry) -> Result<Outcome, S::Error> {
        let Some(identity) = entry.event.identity() else { return Ok(Outcome::NoMessage) };
        let key = entry.event.key(entry.log.origin);
        let room = identity.room;

        let cutoff_ms = self.cutoff_ms(room)?;
        let is_kept_by_stamp = bug!(FloorOnStamp) && entry.event.hlc.ms() > cutoff_ms;
        if is_before_cutoff(identity.mid, cutoff_ms) && !is_kept_by_stamp {
            return Ok(Outcome::Expired);
        }

        // If the message's deletion has arrived first, this queues the event for erasure.
        let is_deleted = self.discard_if_deleted(identity, key)?;
        if is_deleted {
            return Ok(Outcome::Deleted);
        }

        // Add the key to those of the message's other events, of which the first is in the
        // timeline.
        let by_mid = (identity.mid, identity);
        let (mut keys, first_event) = self.held_keys(identity)?;
        let in_timeline = keys.first().copied().zip(first_event);
        let position = keys.partition_point(|other| *other < key || bug!(AliasByArrival));
        keys.insert(position, key);
        keys.truncate(ALIASES_MAX);

        let outcome = match in_timeline {
            Some((first_key, event)) if first_key <= key || bug!(AliasByArrival) => {
                self.identities.insert(by_mid, IndexedIdentity { keys, event });
                return Ok(Outcome::Alias { of: first_key });
            }
            Some((first_key, event)) => {
                // The new event has a smaller key, so it takes the other's place in the timeline.
                self.leave_timeline(first_key, &event)?;
                Outcome::Moved { from: first_key }
            }
            None => Outcome::New,
        };

        self.checksum_mut(room)?.add(entry_hash(key, &entry.event));
        self.update_indexes(key, &entry.event, TimelineChange::Add)?;
        self.identities.insert(by_mid, IndexedIdentity { keys, event: entry.event.clone() });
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
        Ok(self.stored_entry(key)?.map(|entry| entry.event))
    }

    /// Reads an event of an earlier batch, together with its log and its chain value.
    fn stored_entry(&self, key: Key) -> Result<Option<Entry>, S::Error> {
        // The store returns at least one event, however low the limit is.
        let bytes_max = 1;
        let entries = self.store.events(key.event().log, key.seq, key.seq, bytes_max)?;
        Ok(entries.into_iter().next())
    }
}
