//! Turns the [`Row`]s that the core has planned for one batch into database writes, and commits
//! them atomically. `tables.rs` describes the keyspaces that they go to, and `encoding.rs` their
//! layout.
//!
//! fjall gives all writes of a batch one sequence number, so each key may occur only once.
//! [`Writes`] therefore collects the rows that can conflict, and keeps the last write of each. An
//! example is a timeline position that is added and then removed in the same batch. It also packs
//! consecutive events of a log into one row, a [`Chunk`].
//!
//! Erasing an event only writes a stub over it, and the text stays in the database's files. A
//! *purge* (`purge.rs`) removes that text by copying the database. This module records that a purge
//! is needed, and tells a running purge which rows it must copy again ([`RecordedBatch`]).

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
    Chunk, disk_key, disk_prefix, event_key, file_key, format_with, head_value, health_value,
    identity_key, key_bytes, log_key, name_holder_key, name_holder_value, position_key,
    register_key, register_value, successor_value, sum_key, sum_value, tag, time_value,
};
use super::snapshot_reader::SnapshotReader;
use super::tables::{Tables, store_error};
use super::{Table, activity_lists, activity_rows};
use crate::system::wall_clock::unix_ms;

/// The pending writes of one batch.
pub(super) struct Writes<'a> {
    tables: &'a Tables,
    /// For each log, the chunk that its new events are appended to.
    open_chunks: BTreeMap<Log, OpenChunk>,
    /// The events of each stored chunk in which this batch replaces an event. The key is the log
    /// and the sequence number of the chunk's first event.
    rewritten_chunks: BTreeMap<(Log, u64), Vec<Entry>>,
    /// The database batch. Rows that cannot conflict go straight into it, and the others are added
    /// by [`Self::commit`].
    batch: RecordedBatch<'a>,
    /// Rows of the `mid` keyspace: a message's encoded identity, and its encoded timeline keys.
    identity_rows: Vec<([u8; 48], Vec<u8>)>,
    /// The timeline positions to add or remove, by their encoded key.
    positions: BTreeMap<[u8; 48], PositionChange>,
    /// Rows of the `meta` keyspace, by key. `None` deletes the row.
    meta: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    /// The current Unix millisecond, if the batch erases an event.
    erased_ms: Option<u64>,
}

/// A chunk that is still being filled.
struct OpenChunk {
    /// The sequence number of its first event.
    first_seq: u64,
    chunk: Chunk,
}

enum PositionChange {
    Add,
    Remove,
}

impl<'a> Writes<'a> {
    /// Creates an empty batch with capacity for this many rows.
    pub(super) fn new(tables: &'a Tables, rows: usize) -> Self {
        Self {
            tables,
            open_chunks: BTreeMap::new(),
            rewritten_chunks: BTreeMap::new(),
            batch: RecordedBatch::new(tables, rows),
            identity_rows: Vec::new(),
            positions: BTreeMap::new(),
            meta: BTreeMap::new(),
            erased_ms: None,
        }
    }

    /// Adds one of the core's planned rows to the batch. A later row overrides an earlier one.
    pub(super) fn row(&mut self, row: &Row) -> Result<(), StoreError> {
        // `VOID` is the kind of an erased event's stub. A stub that arrives as a new event needs a
        // purge too, because the original may be in a torn write that was saved from the journal.
        if matches!(row, Row::Event(entry) | Row::Void(entry) if entry.event.kind == VOID) {
            self.note_erasure()?;
        }

        match row {
            Row::Event(entry) => self.append(entry),
            Row::Void(entry) => self.replace(entry)?,
            Row::ForgetKey(identity) => {
                self.batch.remove(Table::Messages, identity_key(identity));
            }
            Row::AddToTimeline(room, key) => {
                self.positions.insert(position_key(*room, *key), PositionChange::Add);
            }
            Row::RemoveFromTimeline(room, key) => {
                self.positions.insert(position_key(*room, *key), PositionChange::Remove);
            }
            Row::Keys(identity, keys) => {
                let value: Vec<u8> = keys.iter().flat_map(|key| key_bytes(*key)).collect();
                self.identity_rows.push((identity_key(identity), value));
            }
            Row::Register(key, value) => {
                self.batch.insert(Table::Registers, register_key(key), register_value(value));
                if let RegisterKey::Feature(feature, ..) = key {
                    self.raise_format(format_with(*feature))?;
                }
            }
            Row::ForgetRegister(key) => self.batch.remove(Table::Registers, register_key(key)),
            Row::Annotations(message, record) => {
                self.batch.insert(Table::Annotations, identity_key(message), to_bytes(record));
                self.raise_format(format_with(ANNOTATION))?;
            }
            Row::ForgetAnnotations(message) => {
                self.batch.remove(Table::Annotations, identity_key(message));
            }
            Row::Activity(account, message, record) => {
                self.write_activity(*account, message, record.as_ref())?;
            }
            Row::File(message, file) => {
                // A `file` of `None` deletes the row.
                self.meta.insert(file_key(message), file.as_ref().map(to_bytes));
            }
            Row::Superseded(key, successor) => {
                self.batch.insert(Table::Lost, key_bytes(*key), successor_value(successor));
            }
            Row::ForgetSuperseded(key) => self.batch.remove(Table::Lost, key_bytes(*key)),
            Row::RoomChecksum(room, sum) => {
                self.set_meta(sum_key(*room).to_vec(), sum_value(*sum).to_vec())
            }
            Row::Disk(server, log, upto) => {
                self.set_meta(disk_key(*server, *log), upto.to_be_bytes().to_vec());
            }
            Row::ForgetDisk(server) => self.forget_disk(*server)?,
            Row::Slot(holder) => {
                self.set_meta(name_holder_key(&holder.slot), name_holder_value(holder))
            }
            Row::DiskHealth(disk_health) => {
                self.set_meta(tag::HEALTH.to_vec(), health_value(*disk_health));
            }
            Row::Time(time) => self.set_meta(tag::TIME.to_vec(), time_value(*time)),
        }
        Ok(())
    }

    /// Sets a user's Activity record of a message, or removes it if `record` is `None`. The
    /// record's link goes with it (see `activity_rows.rs`), and the user's Activity lists are
    /// updated.
    fn write_activity(
        &mut self,
        account: AccountId,
        message: &Identity,
        record: Option<&ActivityRecord>,
    ) -> Result<(), StoreError> {
        let key = activity_rows::record_key(account, message);
        let link = activity_rows::link_key(message, account);

        // The lists change by the difference between the stored record and the new one.
        let stored_row = self.tables.activity.get(&key).map_err(store_error)?;
        let stored =
            stored_row.map(|value| activity_rows::read_record(&key, &value)).transpose()?;
        let old_record = stored.as_ref().map(|(.., old_record)| old_record);
        self.meta.extend(activity_lists::row_changes(account, message, old_record, record));

        if let Some(record) = record {
            self.batch.insert(Table::Activity, key, to_bytes(record));
            self.batch.insert(Table::Activity, link, [u8::from(record.follows())]);
        } else {
            self.batch.remove(Table::Activity, key);
            self.batch.remove(Table::Activity, link);
        }
        Ok(())
    }

    /// Notes that this batch erases an event, so that a purge is needed.
    fn note_erasure(&mut self) -> Result<(), StoreError> {
        if self.erased_ms.is_some() {
            return Ok(());
        }
        let now_ms = unix_ms(SystemTime::now());
        self.erased_ms = Some(now_ms);

        // The row keeps the time of the first erasure since the last purge.
        if !self.tables.meta.contains_key(tag::UNPURGED).map_err(store_error)? {
            self.set_meta(tag::UNPURGED.to_vec(), now_ms.to_be_bytes().to_vec());
        }
        Ok(())
    }

    /// Appends an event to its log's open chunk, or starts a new chunk if it doesn't fit.
    fn append(&mut self, entry: &Entry) {
        if let Some(open) = self.open_chunks.get_mut(&entry.log)
            && open.chunk.can_fit(entry)
        {
            open.chunk.push(entry);
            return;
        }

        let mut chunk = Chunk::default();
        chunk.push(entry);
        let open = OpenChunk { first_seq: entry.event.seq, chunk };

        // The chunk that the new one displaces is complete.
        let displaced = self.open_chunks.insert(entry.log, open);
        if let Some(OpenChunk { first_seq, chunk }) = displaced {
            self.batch.insert(Table::Log, event_key(entry.log, first_seq), chunk.into_value());
        }
    }

    /// Replaces a stored event with `stub`, its erased form. The event's whole chunk is rewritten.
    fn replace(&mut self, stub: &Entry) -> Result<(), StoreError> {
        let log = stub.log;
        let seq = stub.event.seq;
        let is_target = |entry: &&mut Entry| entry.log == log && entry.event.seq == seq;

        // This batch may already rewrite the event's chunk. If so, that is the last rewritten chunk
        // that begins at or before the event.
        let nearest_chunk = self.rewritten_chunks.range_mut(..=(log, seq)).next_back();
        if let Some((_, events)) = nearest_chunk
            && let Some(target) = events.iter_mut().find(is_target)
        {
            *target = stub.clone();
            return Ok(());
        }

        let mut events = SnapshotReader::now(self.tables).chunk_containing(log, seq)?;
        let missing = || StoreError::Corrupt(format!("event {seq} of log {log} is missing"));
        let target = events.iter_mut().find(is_target).ok_or_else(missing)?;
        *target = stub.clone();

        let first_seq = events.first().map_or(seq, |first| first.event.seq);
        self.rewritten_chunks.insert((log, first_seq), events);
        Ok(())
    }

    /// Sets a log's *head*: its length, and the chain and timestamp of its last event.
    pub(super) fn set_head(&mut self, head: &LoadedLog) {
        self.set_meta(log_key(head.log), head_value(head).to_vec());
    }

    /// Raises the database's format number to at least `format`. Once a feature has stored data,
    /// this keeps older programs that don't know the feature from opening the database.
    fn raise_format(&mut self, format: u32) -> Result<(), StoreError> {
        let format = format.to_be_bytes();
        let stored = self.tables.meta.get(tag::FORMAT).map_err(store_error)?;
        let in_this_batch = self.meta.get(tag::FORMAT).and_then(Option::as_deref);

        // Big-endian numbers compare like their bytes, and a missing row (`None`) is the lowest.
        let current = stored.as_deref().max(in_this_batch);
        if current < Some(&format[..]) {
            self.set_meta(tag::FORMAT.to_vec(), format.to_vec());
        }
        Ok(())
    }

    /// Sets a row of the `meta` keyspace.
    fn set_meta(&mut self, key: Vec<u8>, value: Vec<u8>) {
        self.meta.insert(key, Some(value));
    }

    /// Deletes the rows that say how much of each log another server has, both those in this batch
    /// and the stored ones.
    fn forget_disk(&mut self, server: ServerId) -> Result<(), StoreError> {
        let prefix = disk_prefix(server);

        let from_prefix = self.meta.range_mut(prefix.clone()..);
        for (_, value) in from_prefix.take_while(|(key, _)| key.starts_with(&prefix)) {
            *value = None;
        }

        for row in self.tables.db.snapshot().prefix(&self.tables.meta, &prefix) {
            self.meta.insert(row.key().map_err(store_error)?.to_vec(), None);
        }
        Ok(())
    }

    /// Writes everything in one journal record and waits until the disk has it.
    pub(super) fn commit(self) -> fjall::Result<()> {
        let Self {
            open_chunks,
            rewritten_chunks,
            mut batch,
            mut identity_rows,
            positions,
            meta,
            erased_ms,
            ..
        } = self;

        // Insert in key order, so that neighbours are written together.
        identity_rows.sort_unstable_by_key(|(key, _)| *key);
        for (key, value) in identity_rows {
            batch.insert(Table::Messages, key, value);
        }

        for ((log, first_seq), events) in rewritten_chunks {
            let mut chunk = Chunk::default();
            events.iter().for_each(|event| chunk.push(event));
            batch.insert(Table::Log, event_key(log, first_seq), chunk.into_value());
        }

        for (log, OpenChunk { first_seq, chunk }) in open_chunks {
            batch.insert(Table::Log, event_key(log, first_seq), chunk.into_value());
        }

        for (key, change) in positions {
            match change {
                PositionChange::Add => batch.insert(Table::Timelines, key, []),
                PositionChange::Remove => batch.remove(Table::Timelines, key),
            }
        }

        for (key, value) in meta {
            match value {
                Some(value) => batch.insert(Table::Meta, key, value),
                None => batch.remove(Table::Meta, key),
            }
        }
        batch.commit(erased_ms)
    }
}

/// A database batch that reports its rows to a purge in progress.
struct RecordedBatch<'a> {
    tables: &'a Tables,
    batch: OwnedWriteBatch,
    /// The keys that this batch writes or removes. `None` unless a purge is copying the database.
    changed_rows: Option<Vec<(Table, UserKey)>>,
}

impl<'a> RecordedBatch<'a> {
    fn new(tables: &'a Tables, capacity: usize) -> Self {
        let batch = OwnedWriteBatch::with_capacity(tables.db.clone(), capacity);
        let changed_rows = tables.changes.is_recording_rows().then(Vec::new);
        Self { tables, batch, changed_rows }
    }

    fn insert(&mut self, table: Table, key: impl Into<UserKey>, value: impl Into<UserValue>) {
        let key: UserKey = key.into();
        self.record(table, &key);
        self.batch.insert(self.tables.keyspace(table), key, value);
    }

    fn remove(&mut self, table: Table, key: impl Into<UserKey>) {
        let key: UserKey = key.into();
        self.record(table, &key);
        self.batch.remove(self.tables.keyspace(table), key);
    }

    fn record(&mut self, table: Table, key: &UserKey) {
        if let Some(changed_rows) = &mut self.changed_rows {
            changed_rows.push((table, key.clone()));
        }
    }

    /// Commits and syncs the batch. `erased_ms` is the current time if the batch erases an event.
    fn commit(self, erased_ms: Option<u64>) -> fjall::Result<()> {
        self.tables.apply_backpressure()?;
        self.batch.durability(Some(PersistMode::SyncData)).commit()?;

        // Report the rows only after the commit, so that the purge reads their new values.
        self.tables.changes.record(self.changed_rows.unwrap_or_default(), erased_ms);
        Ok(())
    }
}
