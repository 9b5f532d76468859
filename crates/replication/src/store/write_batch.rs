//! Plans the rows that a batch writes: its events, everything derived from them, and the erasure of
//! expired data.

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

/// Returns the rows that a batch writes and its results.
///
/// # Errors
/// Any error of the view. Nothing must be written then.
pub fn plan<S: StoreReader>(store: &S, batch: &Batch) -> Result<(Vec<Row>, Committed), S::Error> {
    let mut planned = WriteBatch {
        store,
        // A message writes an event, a timeline key, an identity and a checksum.
        rows: Vec::with_capacity(batch.entries.len() * 4),
        first: BTreeMap::new(),
        sums: BTreeMap::new(),
        registers: BTreeMap::new(),
        keyless: BTreeSet::new(),
        superseded: BTreeMap::new(),
        annotations: AnnotationReader::new(store),
        annotated: BTreeSet::new(),
        files: BTreeMap::new(),
        activity: ActivityChanges::default(),
    };

    let mut outcomes = Vec::with_capacity(batch.entries.len());
    for entry in &batch.entries {
        let outcome = planned.message(entry)?;
        outcomes.push(outcome);
        let mut stored = entry.clone();
        if outcome == Outcome::Expired {
            if is_below(&batch.floors, &entry.event) {
                stored = void(entry);
            } else {
                planned.erase_later(entry)?;
            }
        }

        if bug!(UnknownErased) && entry.event.kind != VOID && entry.event.body().is_none() {
            stored = void(entry);
        }

        planned.rows.push(Row::Event(stored));
        planned.change(entry)?;
        planned.write(entry)?;
        planned.annotate(entry)?;
        planned.flag(entry)?;
        planned.audit(entry)?;
    }

    let annotated = planned.annotated_messages()?;
    let swept = match batch.sweep {
        Some(after) => Some(planned.sweep(after, &batch.floors)?),
        None => None,
    };
    let tidied = match &batch.compact {
        Some(tidy) => Some(planned.compact(tidy)?),
        None => None,
    };
    let mut committed =
        Committed { outcomes, swept, compacted: tidied, annotated, ..Committed::default() };
    planned.write_activity(&mut committed)?;
    planned.write_annotations();

    let WriteBatch { mut rows, first, sums, registers, mut keyless, superseded, files, .. } =
        planned;
    keyless.retain(|identity| !first.contains_key(&(identity.mid, *identity)));
    rows.extend(keyless.into_iter().map(|identity| Row::Keys(identity, Vec::new())));
    rows.extend(superseded.into_iter().map(|(key, successor)| match successor {
        Some(successor) => Row::Superseded(key, successor),
        None => Row::ForgetSuperseded(key),
    }));
    rows.extend(first.into_iter().map(|((_, identity), (keys, _))| Row::Keys(identity, keys)));
    rows.extend(sums.iter().map(|(room, sum)| Row::RoomChecksum(*room, *sum)));

    let written = registers.into_iter().filter_map(|(key, value)| Some((key, value?)));
    rows.extend(written.map(|(key, value)| Row::Register(key, value)));
    rows.extend(files.iter().map(|(message, row)| Row::File(*message, *row)));
    rows.extend(batch.disks.iter().map(|(server, log, upto)| Row::Disk(*server, *log, *upto)));

    for holder in &batch.slots {
        if let Some(old) = store.slot(&holder.slot)?
            && old.server != holder.server
        {
            rows.push(Row::ForgetDisk(old.server));
        }
        rows.push(Row::Slot(holder.clone()));
    }

    rows.extend(batch.disk_health.map(Row::DiskHealth));
    rows.extend(batch.time.map(Row::Time));
    let sums = sums.into_iter().collect();
    Ok((rows, Committed { sums, files, ..committed }))
}

/// How many message identities one batch of a sweep scans.
const SWEEP_STEP: usize = 256;

/// Whether a message is before its room's retention cutoff.
fn is_below(cutoffs: &RetentionCutoffs, event: &Event) -> bool {
    cutoffs.get(&event.room).is_some_and(|cutoff| is_before_cutoff(event.mid, *cutoff))
}

pub(super) fn void(entry: &Entry) -> Entry {
    Entry { event: Arc::new(entry.event.void()), ..entry.clone() }
}

/// An identity, sorted by its id first: that begins with its time, so a new one goes to the end.
type ByMid = (Mid, Identity);

/// The keys of a message, and the event at the first.
pub(super) type HeldKeys = (Vec<Key>, Option<Arc<Event>>);

/// A batch being planned. Its later events see the changes of earlier ones.
pub(super) struct WriteBatch<'a, S> {
    pub(super) store: &'a S,
    pub(super) rows: Vec<Row>,
    /// The keys of messages and changes, with the event at the smallest key.
    first: BTreeMap<ByMid, (Vec<Key>, Arc<Event>)>,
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

impl<S: StoreReader> WriteBatch<'_, S> {
    pub(super) fn register(&mut self, key: RegisterKey) -> Result<&mut Option<Register>, S::Error> {
        let held = match self.registers.entry(key) {
            btree_map::Entry::Occupied(held) => held.into_mut(),
            btree_map::Entry::Vacant(none) => none.insert(self.store.register(&key)?),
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
    fn write(&mut self, entry: &Entry) -> Result<(), S::Error> {
        let Some((name, value)) = write_of(entry.log, &entry.event) else { return Ok(()) };
        if self.discard_if_personal(&name, &value)? {
            return Ok(());
        }

        let lost = match self.register(name)? {
            Some(held) => {
                let before = held.winner();
                if held.merge(&value) { before } else { value.winner() }
            }
            none => {
                *none = Some(value);
                None
            }
        };
        self.superseded.extend(lost.map(|key| (key, Some(Successor::Register(name)))));

        let key = entry.event.key(entry.log.origin);
        if let RegisterKey::Feature(ERASED_ACCOUNT, _, account) = name
            && lost != Some(key)
        {
            self.on_account_erased(AccountId::new(account), key);
        }

        if matches!(name, RegisterKey::Feature(ACTIVITY_USED, ..)) && lost != Some(key) {
            let next = self.index_older(key, None)?;
            self.superseded.extend(next.map(|_| (key, Some(Successor::Activity(next)))));
        }

        if let Some(account) = deleted_by(&name) {
            self.forget_activity_of(account)?;
            self.remove_personal_data(account, key)?;
        }
        Ok(())
    }

    /// The room's retention cutoff: messages with ids up to this Unix millisecond have expired.
    fn cutoff_ms(&mut self, room: RoomId) -> Result<u64, S::Error> {
        Ok(cutoff_of(self.register(RegisterKey::Floor(room))?.as_ref()))
    }

    /// Erases some expired messages: their timeline keys, identities and contents. The events
    /// remain as stubs, so that the log has no holes and its chain can be verified.
    fn sweep(&mut self, after: SweepAfter, cutoffs: &RetentionCutoffs) -> Result<Swept, S::Error> {
        let highest = cutoffs.values().copied().max().unwrap_or(0);
        let found = self.store.identities(after.as_ref(), highest, SWEEP_STEP)?;
        let end = found.len() < SWEEP_STEP;
        let last = found.last().map(|(identity, _)| *identity);

        for (identity, keys) in found {
            let room = identity.room;
            if cutoffs.get(&room).is_none_or(|cutoff| !is_before_cutoff(identity.mid, *cutoff)) {
                continue;
            }

            self.rows.push(Row::ForgetKey(identity));
            self.sweep_annotations(identity)?;
            self.forget_activity_about(identity);

            for key in keys {
                let entries = self.store.events(key.event().log, key.seq, key.seq, 1)?;
                let Some(entry) = entries.first() else { continue };
                if room == AUDIT_ROOM {
                    self.rows.push(Row::RemoveFromTimeline(timeline::audit(), key));
                } else if Timeline::whole(room).contains(self.store, key)? {
                    self.leave_timeline(key, &entry.event)?;
                }
                self.rows.push(Row::Void(void(entry)));
            }
        }
        Ok(last.filter(|_| !end).map_or(Swept::All, Swept::Upto))
    }

    /// Replaces an event of an earlier batch with its stub.
    pub(super) fn erase(&mut self, key: Key) -> Result<(), S::Error> {
        let entries = self.store.events(key.event().log, key.seq, key.seq, 1)?;
        let whole = entries.first().filter(|entry| entry.event.kind != VOID);
        self.rows.extend(whole.map(|entry| Row::Void(void(entry))));
        Ok(())
    }

    /// Removes a message from its room's timeline and its thread.
    pub(super) fn leave_timeline(&mut self, key: Key, event: &Event) -> Result<(), S::Error> {
        self.sum(event.room)?.remove(entry_hash(key, event));
        self.index_details(key, event, false)
    }

    /// Adds or removes the rows for a message's timeline, its thread, its file and its mentions.
    fn index_details(&mut self, key: Key, event: &Event, is_added: bool) -> Result<(), S::Error> {
        let details = event.details();
        let row = if is_added { Row::AddToTimeline } else { Row::RemoveFromTimeline };
        let is_thread_only = details.attention.is_thread_only;
        self.rows.push(row(
            if is_thread_only { timeline::thread_only(event.room) } else { event.room },
            key,
        ));
        self.index_activity(key, event, &details, is_added)?;

        if let Some((message, file)) = event.identity().zip(details.file) {
            let row = FileRow { bytes: file.stored_bytes(), event: key.event() };
            self.files.insert(message, is_added.then_some(row));
        }
        details.reply.map_or(Ok(()), |reply| self.update_thread(key, event, reply, is_added))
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
        self.first.remove(&(message.mid, message));
        self.keyless.insert(message);
        Ok(held)
    }

    /// A message's keys including this batch, and the event at the first.
    pub(super) fn held_keys(&self, message: Identity) -> Result<HeldKeys, S::Error> {
        if let Some((keys, event)) = self.first.get(&(message.mid, message)) {
            return Ok((keys.clone(), Some(Arc::clone(event))));
        }
        let keys =
            if self.keyless.contains(&message) { Vec::new() } else { self.store.keys(&message)? };
        let event = keys.first().map(|first| self.event(*first)).transpose()?.flatten();
        Ok(if event.is_some() { (keys, event) } else { (Vec::new(), None) })
    }

    /// Records an expired message whose cutoff is not replicated yet. It gets no timeline entry,
    /// but a later sweep finds it by its identity.
    fn erase_later(&mut self, entry: &Entry) -> Result<(), S::Error> {
        let identity = entry.event.identity();
        identity.map_or(Ok(()), |identity| self.remember(identity, entry, ERASED_MAX))
    }

    /// Indexes a change by its id, so that a retry finds it even after it was superseded and
    /// erased. The first event written for it counts.
    fn change(&mut self, entry: &Entry) -> Result<(), S::Error> {
        let stamp = entry.event.hlc;
        let identity = entry.event.asked_as().filter(|change| indexes_change_id(change.mid, stamp));
        identity.map_or(Ok(()), |change| self.remember(change, entry, 1))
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
        let (mut keys, first) = match self.first.remove(&by_mid) {
            Some(held) => held,
            None => (self.store.keys(&identity)?, entry.event.clone()),
        };
        let at = keys.partition_point(|held| *held < key);
        keys.insert(at, key);
        keys.truncate(max);
        self.first.insert(by_mid, (keys, first));
        Ok(())
    }

    /// Applies the alias rule: the smallest key of an identity is its timeline entry.
    fn message(&mut self, entry: &Entry) -> Result<Outcome, S::Error> {
        let Some(identity) = entry.event.identity() else { return Ok(Outcome::NoMessage) };
        let key = entry.event.key(entry.log.origin);
        let room = identity.room;
        let cutoff_ms = self.cutoff_ms(room)?;
        let by_stamp = bug!(FloorOnStamp) && entry.event.hlc.ms() > cutoff_ms;
        if is_before_cutoff(identity.mid, cutoff_ms) && !by_stamp {
            return Ok(Outcome::Expired);
        }
        if self.discard_if_deleted(identity, key)? {
            return Ok(Outcome::Deleted);
        }

        let by_mid = (identity.mid, identity);
        let (mut keys, first) = self.held_keys(identity)?;
        let first = keys.first().copied().zip(first);
        let at = keys.partition_point(|held| *held < key || bug!(AliasByArrival));
        keys.insert(at, key);
        keys.truncate(ALIASES_MAX);

        let outcome = match first {
            Some((first, event)) if first <= key || bug!(AliasByArrival) => {
                self.first.insert(by_mid, (keys, event));
                return Ok(Outcome::Alias { of: first });
            }
            Some((first, event)) => {
                self.leave_timeline(first, &event)?;
                Outcome::Moved { from: first }
            }
            None => Outcome::New,
        };

        self.sum(room)?.add(entry_hash(key, &entry.event));
        self.index_details(key, &entry.event, true)?;
        self.first.insert(by_mid, (keys, entry.event.clone()));
        Ok(outcome)
    }

    fn sum(&mut self, room: RoomId) -> Result<&mut RoomChecksum, S::Error> {
        Ok(match self.sums.entry(room) {
            btree_map::Entry::Occupied(held) => held.into_mut(),
            btree_map::Entry::Vacant(none) => none.insert(self.store.sum(room)?),
        })
    }

    pub(super) fn event(&self, key: Key) -> Result<Option<Arc<Event>>, S::Error> {
        let log = key.event().log;
        let entries = self.store.events(log, key.seq, key.seq, 1)?;
        Ok(entries.into_iter().next().map(|entry| entry.event))
    }
}
