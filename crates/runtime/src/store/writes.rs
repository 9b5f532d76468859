//! Collects the rows of one batch and commits them.
//!
//! fjall gives all writes of a batch one sequence number, so each key may occur only once.
//! Conflicts are resolved here first, such as a timeline position that is added and removed in the
//! same batch.
//!
//! Consecutive events of a log share one row, called a chunk. A purge erases deleted text from the
//! database's files by copying the database, so it must learn of all rows written in the meantime.

use std::collections::BTreeMap;
use std::time::SystemTime;

use chatty_core::event::{Identity, VOID};
use chatty_core::id::{AccountId, Log, ServerId};
use chatty_core::store::activity::ActivityRecord;
use chatty_core::store::register::RegisterKey;
use chatty_core::store::{Entry, LoadedLog, Row, StoreError};
use chatty_core::types::annotation::ANNOTATION;
use chatty_core::types::to_bytes;
use fjall::{OwnedWriteBatch, PersistMode, Readable, UserKey, UserValue};

use super::encoding::{
    Chunk, disk_key, disk_prefix, event_key, file_key, format_with, health_value, identity_key,
    key_bytes, log_key, log_value, name_holder_key, name_holder_value, position_key, register_key,
    register_value, successor_value, sum_key, sum_value, tag, time_value,
};
use super::snapshot_reader::SnapshotReader;
use super::tables::{Tables, store_error};
use super::{Table, activity_lists, activity_rows};
use crate::system::wall_clock::unix_ms;

/// The pending writes of one batch. Each key occurs only once.
pub(super) struct Writes<'a> {
    tables: &'a Tables,
    /// The chunk that is being filled for each log, with the number of its first event.
    last: BTreeMap<Log, (u64, Chunk)>,
    /// Log rows in which an event is replaced, keyed by their first event.
    changed: BTreeMap<(Log, u64), Vec<Entry>>,
    /// Rows whose keys occur only once, and which therefore go straight into the database batch.
    once: RecordedBatch<'a>,
    /// Identities of messages and their keys.
    mids: Vec<([u8; 48], Vec<u8>)>,
    /// Timeline positions to add or remove.
    positions: BTreeMap<[u8; 48], Change>,
    /// Rows of `meta`; `None` deletes the row.
    meta: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    /// The current Unix millisecond, if the batch erases an event.
    erased_ms: Option<u64>,
}

enum Change {
    Put,
    Remove,
}

impl<'a> Writes<'a> {
    /// Creates an empty batch with capacity for this many rows.
    pub(super) fn new(tables: &'a Tables, rows: usize) -> Self {
        Self {
            tables,
            last: BTreeMap::new(),
            changed: BTreeMap::new(),
            once: RecordedBatch::new(tables, rows),
            mids: Vec::new(),
            positions: BTreeMap::new(),
            meta: BTreeMap::new(),
            erased_ms: None,
        }
    }

    /// Adds a row; later rows win.
    pub(super) fn row(&mut self, row: &Row) -> Result<(), StoreError> {
        // An event that arrives erased may still be whole in a torn write that was set aside.
        if matches!(row, Row::Event(entry) | Row::Void(entry) if entry.event.kind == VOID) {
            self.require_purge()?;
        }

        match row {
            Row::Event(entry) => self.append(entry),
            Row::Void(entry) => self.replace(entry)?,
            Row::ForgetKey(identity) => {
                self.once.remove(Table::Messages, identity_key(identity));
            }
            Row::AddToTimeline(room, key) => {
                self.positions.insert(position_key(*room, *key), Change::Put);
            }
            Row::RemoveFromTimeline(room, key) => {
                self.positions.insert(position_key(*room, *key), Change::Remove);
            }
            Row::Keys(identity, keys) => {
                let keys: Vec<u8> = keys.iter().flat_map(|key| key_bytes(*key)).collect();
                self.mids.push((identity_key(identity), keys));
            }
            Row::Register(key, value) => {
                self.once.insert(Table::Registers, register_key(key), register_value(value));
                if let RegisterKey::Feature(feature, ..) = key {
                    self.raise_format(format_with(*feature))?;
                }
            }
            Row::ForgetRegister(key) => self.once.remove(Table::Registers, register_key(key)),
            Row::Annotations(message, record) => {
                self.once.insert(Table::Annotations, identity_key(message), to_bytes(record));
                self.raise_format(format_with(ANNOTATION))?;
            }
            Row::ForgetAnnotations(message) => {
                self.once.remove(Table::Annotations, identity_key(message));
            }
            Row::Activity(account, message, record) => {
                self.write_activity(*account, message, record.as_ref())?;
            }
            Row::File(message, row) => {
                self.meta.insert(file_key(message), row.as_ref().map(to_bytes));
            }
            Row::Superseded(key, successor) => {
                self.once.insert(Table::Lost, key_bytes(*key), successor_value(successor));
            }
            Row::ForgetSuperseded(key) => self.once.remove(Table::Lost, key_bytes(*key)),
            Row::RoomChecksum(room, sum) => {
                self.put(sum_key(*room).to_vec(), sum_value(*sum).to_vec())
            }
            Row::Disk(server, log, upto) => {
                self.put(disk_key(*server, *log), upto.to_be_bytes().to_vec());
            }
            Row::ForgetDisk(server) => self.forget_disk(*server)?,
            Row::Slot(holder) => self.put(name_holder_key(&holder.slot), name_holder_value(holder)),
            Row::DiskHealth(disk_health) => {
                self.put(tag::HEALTH.to_vec(), health_value(*disk_health));
            }
            Row::Time(time) => self.put(tag::TIME.to_vec(), time_value(*time)),
        }
        Ok(())
    }

    /// Writes or removes a user's record of a message, along with the row that leads from the
    /// message to that record, and updates the user's activity lists.
    fn write_activity(
        &mut self,
        account: AccountId,
        message: &Identity,
        record: Option<&ActivityRecord>,
    ) -> Result<(), StoreError> {
        let key = activity_rows::record_key(account, message);
        let link = activity_rows::link_key(message, account);

        let stored = self.tables.activity.get(&key).map_err(store_error)?;
        let stored = stored.map(|bytes| activity_rows::read_record(&key, &bytes)).transpose()?;
        let previous = stored.as_ref().map(|(.., record)| record);
        self.meta.extend(activity_lists::changes((account, message), [previous, record]));

        if let Some(record) = record {
            self.once.insert(Table::Activity, key, to_bytes(record));
            self.once.insert(Table::Activity, link, [u8::from(record.follows())]);
        } else {
            self.once.remove(Table::Activity, key);
            self.once.remove(Table::Activity, link);
        }
        Ok(())
    }

    /// Records that the files hold erased text, unless that is already known.
    fn require_purge(&mut self) -> Result<(), StoreError> {
        if self.erased_ms.is_none() {
            let now_ms = *self.erased_ms.insert(unix_ms(SystemTime::now()));
            if !self.tables.meta.contains_key(tag::UNPURGED).map_err(store_error)? {
                self.put(tag::UNPURGED.to_vec(), now_ms.to_be_bytes().to_vec());
            }
        }
        Ok(())
    }

    /// Appends an event to the row of its predecessors, if that row has space.
    fn append(&mut self, entry: &Entry) {
        if let Some((_, chunk)) = self.last.get_mut(&entry.log)
            && chunk.has_room(entry)
        {
            return chunk.push(entry);
        }

        let mut chunk = Chunk::default();
        chunk.push(entry);
        if let Some((first, full)) = self.last.insert(entry.log, (entry.event.seq, chunk)) {
            self.once.insert(Table::Log, event_key(entry.log, first), full.into_value());
        }
    }

    /// Replaces the stored event that has the same number.
    fn replace(&mut self, entry: &Entry) -> Result<(), StoreError> {
        let log = entry.log;
        let seq = entry.event.seq;
        let is_held = |entry: &&mut Entry| entry.log == log && entry.event.seq == seq;

        // This batch may already have changed the chunk that holds the event.
        let nearest_chunk = self.changed.range_mut(..=(log, seq)).next_back();
        if let Some(held) = nearest_chunk.and_then(|(_, events)| events.iter_mut().find(is_held)) {
            *held = entry.clone();
            return Ok(());
        }

        let mut events = SnapshotReader::now(self.tables).chunk_of(log, seq)?;
        let missing = || StoreError::Corrupt(format!("event {seq} of log {log} is missing"));
        let held = events.iter_mut().find(is_held).ok_or_else(missing)?;
        *held = entry.clone();

        let first = events.first().map_or(seq, |first| first.event.seq);
        self.changed.insert((log, first), events);
        Ok(())
    }

    /// Notes how far a log goes now.
    pub(super) fn head(&mut self, head: &LoadedLog) {
        self.put(log_key(head.log), log_value(head).to_vec());
    }

    /// Raises the data's format to at least this number.
    fn raise_format(&mut self, format: u32) -> Result<(), StoreError> {
        // Big-endian numbers of equal width sort like their bytes.
        let format = format.to_be_bytes();
        let held = self.tables.meta.get(tag::FORMAT).map_err(store_error)?;
        let raised = self.meta.get(tag::FORMAT).and_then(Option::as_deref);
        if held.as_deref().max(raised) < Some(&format[..]) {
            self.put(tag::FORMAT.to_vec(), format.to_vec());
        }
        Ok(())
    }

    /// Sets a row of the `meta` table.
    fn put(&mut self, key: Vec<u8>, value: Vec<u8>) {
        self.meta.insert(key, Some(value));
    }

    /// Deletes all rows about a server's disk, both those in this batch and the stored ones.
    fn forget_disk(&mut self, server: ServerId) -> Result<(), StoreError> {
        let prefix = disk_prefix(server);
        for (_, value) in
            self.meta.range_mut(prefix.clone()..).take_while(|(key, _)| key.starts_with(&prefix))
        {
            *value = None;
        }

        for row in self.tables.db.snapshot().prefix(&self.tables.meta, &prefix) {
            self.meta.insert(row.key().map_err(store_error)?.to_vec(), None);
        }
        Ok(())
    }

    /// Writes everything in one journal record and waits until the disk has it.
    pub(super) fn commit(self) -> fjall::Result<()> {
        let Self { last, changed, mut once, mut mids, positions, meta, erased_ms, .. } = self;
        // Insert in key order, so that neighbours are written together.
        mids.sort_unstable_by_key(|(key, _)| *key);
        for (key, keys) in mids {
            once.insert(Table::Messages, key, keys);
        }

        for ((log, first), events) in changed {
            let mut chunk = Chunk::default();
            events.iter().for_each(|event| chunk.push(event));
            once.insert(Table::Log, event_key(log, first), chunk.into_value());
        }

        for (log, (first, chunk)) in last {
            once.insert(Table::Log, event_key(log, first), chunk.into_value());
        }

        for (key, change) in positions {
            match change {
                Change::Put => once.insert(Table::Timelines, key, []),
                Change::Remove => once.remove(Table::Timelines, key),
            }
        }

        for (key, value) in meta {
            match value {
                Some(value) => once.insert(Table::Meta, key, value),
                None => once.remove(Table::Meta, key),
            }
        }
        once.commit(erased_ms)
    }
}

/// A database batch that reports its rows to a purge in progress.
struct RecordedBatch<'a> {
    tables: &'a Tables,
    batch: OwnedWriteBatch,
    /// `None` unless a purge is copying the database.
    rows: Option<Vec<(Table, UserKey)>>,
}

impl<'a> RecordedBatch<'a> {
    fn new(tables: &'a Tables, capacity: usize) -> Self {
        let batch = OwnedWriteBatch::with_capacity(tables.db.clone(), capacity);
        Self { tables, batch, rows: tables.changes.records_rows().then(Vec::new) }
    }

    fn insert(&mut self, table: Table, key: impl Into<UserKey>, value: impl Into<UserValue>) {
        let key = self.record(table, key.into());
        self.batch.insert(self.tables.keyspace(table), key, value);
    }

    fn remove(&mut self, table: Table, key: impl Into<UserKey>) {
        let key = self.record(table, key.into());
        self.batch.remove(self.tables.keyspace(table), key);
    }

    fn record(&mut self, table: Table, key: UserKey) -> UserKey {
        if let Some(rows) = &mut self.rows {
            rows.push((table, key.clone()));
        }
        key
    }

    /// Commits the batch. Its rows are reported only afterwards, so that the purge reads their new
    /// values.
    fn commit(self, erased_ms: Option<u64>) -> fjall::Result<()> {
        self.tables.make_room()?;
        self.batch.durability(Some(PersistMode::SyncData)).commit()?;
        self.tables.changes.record(self.rows.unwrap_or_default(), erased_ms);
        Ok(())
    }
}
