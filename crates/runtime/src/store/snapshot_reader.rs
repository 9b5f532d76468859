//! Implements the core's [`StoreReader`] lookups on one snapshot of the database. A reader sees
//! only whole batches, and never waits for the writer.
//!
//! The trait documents each lookup. `tables.rs` describes the keyspaces that hold the rows, and
//! `encoding.rs` their layout. These terms are used here:
//!
//! - A *chunk* is a row with several consecutive events of a log. It is stored under the sequence
//!   number of its first event.
//! - A *timeline key* ([`Key`]) is an event's position in its room. The key of a row is just bytes.
//! - A message's [`Identity`] is its ID, author and room. A resent message can have several events,
//!   and so several timeline keys.
//!
//! fjall's iterators yield each row as a [`Guard`]. Getting the row's key or value from it can
//! fail.

use std::cell::RefCell;
use std::iter;
use std::ops::Bound;

use chatty_core::event::Identity;
use chatty_core::id::{AccountId, Log, RoomId, ServerName};
use chatty_core::store::activity::{ActivityList, ActivityRecord};
use chatty_core::store::annotations::AnnotationRecord;
use chatty_core::store::register::{Register, RegisterKey};
use chatty_core::store::{Entry, NameHolder, RoomChecksum, StoreError, StoreReader, Successor};
use chatty_core::time::Key;
use fjall::{Guard, Keyspace, Readable, Snapshot, UserValue};

use super::encoding::{
    CHUNK_EVENTS_MAX, KEY_BYTES, event_key, event_seq, identity_key, key_bytes, name_holder_key,
    position_key, read_annotations, read_chunk, read_identity, read_key, read_name_holder,
    read_position, read_register, read_register_key, read_successor, read_sum, register_key,
    sum_key,
};
use super::recent_ids::RecentIds;
use super::tables::{Tables, store_error};
use super::{activity_lists, activity_rows};

/// The database as it was at one moment.
#[doc(hidden)]
pub struct SnapshotReader<'a> {
    tables: &'a Tables,
    snapshot: Snapshot,
    /// The filter that recognizes new messages without a lookup. Only the writer has it, because
    /// the filter must learn of every identity that is written.
    recent_ids: Option<&'a RefCell<RecentIds>>,
}

impl<'a> SnapshotReader<'a> {
    /// Takes a snapshot.
    pub(super) fn now(tables: &'a Tables) -> Self {
        Self { tables, snapshot: tables.db.snapshot(), recent_ids: None }
    }

    /// Takes a snapshot for the writer, which is about to write the identities that it looks up.
    pub(super) fn for_writing(tables: &'a Tables, recent_ids: &'a RefCell<RecentIds>) -> Self {
        Self { recent_ids: Some(recent_ids), ..Self::now(tables) }
    }

    /// The Unix millisecond of the newest message ID, or 0 if there is none. The IDs of scheduled
    /// messages are skipped, because their time may be in the future.
    pub(super) fn newest_mid_ms(&self) -> Result<u64, StoreError> {
        for row in self.snapshot.iter(&self.tables.mid).rev() {
            let mid = read_identity(&row.key().map_err(store_error)?)?.mid;
            if !mid.is_scheduled() {
                return Ok(mid.unix_ms());
            }
        }
        Ok(0)
    }

    /// Finds the row of the chunk that contains event `seq`. If the log ends before that event, the
    /// result is an earlier chunk or `None`.
    fn chunk_row(&self, log: Log, seq: u64) -> Option<Guard> {
        // This is the last chunk that begins at or before the event. A chunk's limited length
        // bounds how far back it can begin.
        let earliest_start = seq.saturating_sub(CHUNK_EVENTS_MAX - 1);
        let candidates = event_key(log, earliest_start)..=event_key(log, seq);
        self.snapshot.range(&self.tables.log, candidates).next_back()
    }

    /// Returns all events of the chunk that contains event `seq`. If that event is not stored, the
    /// result has only earlier events, or none.
    pub(super) fn chunk_containing(&self, log: Log, seq: u64) -> Result<Vec<Entry>, StoreError> {
        let Some(row) = self.chunk_row(log, seq) else { return Ok(Vec::new()) };
        let (key, value) = row.into_inner().map_err(store_error)?;
        read_chunk(log, event_seq(&key)?, &value).collect()
    }

    /// The sequence number of a log's last event, or 0 if it has none.
    pub(super) fn last_seq(&self, log: Log) -> Result<u64, StoreError> {
        let whole_log = event_key(log, 0)..=event_key(log, u64::MAX);
        let Some(last_chunk) = self.snapshot.range(&self.tables.log, whole_log).next_back() else {
            return Ok(0);
        };
        let (key, value) = last_chunk.into_inner().map_err(store_error)?;
        let last_entry = read_chunk(log, event_seq(&key)?, &value).last().transpose()?;
        Ok(last_entry.map_or(0, |entry| entry.event.seq))
    }

    fn get(
        &self,
        keyspace: &Keyspace,
        key: impl AsRef<[u8]>,
    ) -> Result<Option<UserValue>, StoreError> {
        self.snapshot.get(keyspace, key).map_err(store_error)
    }
}

impl StoreReader for SnapshotReader<'_> {
    type Error = StoreError;

    fn events(
        &self,
        log: Log,
        from: u64,
        to: u64,
        bytes_max: usize,
    ) -> Result<Vec<Entry>, StoreError> {
        // A log's first event has the number 1.
        let from = from.max(1);
        if from > to {
            return Ok(Vec::new());
        }

        let mut entries: Vec<Entry> = Vec::new();
        let mut bytes = 0;
        let mut next_seq = from;

        // Read the chunk that contains `from`, and then those that begin after it. `once_with` puts
        // off the second lookup, so that it is skipped if the first chunk is enough.
        let later = (Bound::Excluded(event_key(log, from)), Bound::Included(event_key(log, to)));
        let later_rows = iter::once_with(|| self.snapshot.range(&self.tables.log, later)).flatten();
        for row in self.chunk_row(log, from).into_iter().chain(later_rows) {
            let (key, value) = row.into_inner().map_err(store_error)?;
            for entry in read_chunk(log, event_seq(&key)?, &value) {
                let entry = entry?;
                if entry.event.seq < from {
                    continue;
                }
                if entry.event.seq != next_seq {
                    return Err(StoreError::Corrupt(format!(
                        "event {next_seq} of log {log} is missing"
                    )));
                }

                // The first event is returned even if it exceeds the limit.
                bytes += entry.event.cost();
                if bytes > bytes_max && !entries.is_empty() {
                    return Ok(entries);
                }

                entries.push(entry);
                if next_seq == to {
                    return Ok(entries);
                }
                next_seq += 1;
            }
        }
        Ok(entries)
    }

    fn keys_before(&self, room: RoomId, below: Key, limit: usize) -> Result<Vec<Key>, StoreError> {
        let range = position_key(room, Key::MIN)..position_key(room, below);
        let newest_first = self.snapshot.range(&self.tables.tl, range).rev().take(limit);
        newest_first.map(|row| read_position(&row.key().map_err(store_error)?)).collect()
    }

    fn keys_after(&self, room: RoomId, above: Key, limit: usize) -> Result<Vec<Key>, StoreError> {
        let from = Bound::Excluded(position_key(room, above));
        let to = Bound::Included(position_key(room, Key::MAX));
        let oldest_first = self.snapshot.range(&self.tables.tl, (from, to)).take(limit);
        oldest_first.map(|row| read_position(&row.key().map_err(store_error)?)).collect()
    }

    fn keys(&self, identity: &Identity) -> Result<Vec<Key>, StoreError> {
        // The writer may go on to store this identity, so it adds the identity to the filter.
        if let Some(recent_ids) = self.recent_ids {
            let is_certainly_new = recent_ids.borrow_mut().insert(identity);
            if is_certainly_new {
                return Ok(Vec::new());
            }
        }

        let Some(value) = self.get(&self.tables.mid, identity_key(identity))? else {
            return Ok(Vec::new());
        };
        read_event_keys(identity, &value)
    }

    fn identities(
        &self,
        after: Option<&Identity>,
        upto_ms: u64,
        limit: usize,
    ) -> Result<Vec<(Identity, Vec<Key>)>, StoreError> {
        let from = after.map_or(Bound::Unbounded, |after| Bound::Excluded(identity_key(after)));
        let rows = self.snapshot.range(&self.tables.mid, (from, Bound::Unbounded));
        let mut found = Vec::new();
        for row in rows.take(limit) {
            let (key, value) = row.into_inner().map_err(store_error)?;
            let identity = read_identity(&key)?;
            // The rows are sorted by the time in the ID, so all that follow are too new as well.
            if identity.mid.unix_ms() > upto_ms {
                break;
            }
            found.push((identity, read_event_keys(&identity, &value)?));
        }
        Ok(found)
    }

    fn register(&self, key: &RegisterKey) -> Result<Option<Register>, StoreError> {
        let value = self.get(&self.tables.reg, register_key(key))?;
        value.map(|value| read_register(key, &value)).transpose()
    }

    fn feature_keys(&self, feature: u16, room: RoomId) -> Result<Vec<RegisterKey>, StoreError> {
        // A feature's register has the key (feature, room, subkey). The subkey 0 is encoded as one
        // byte. Removing that byte leaves the prefix that all subkeys share.
        let mut prefix = register_key(&RegisterKey::Feature(feature, room, 0));
        prefix.pop();
        let rows = self.snapshot.prefix(&self.tables.reg, prefix);
        rows.map(|row| read_register_key(&row.key().map_err(store_error)?)).collect()
    }

    fn annotations(&self, message: &Identity) -> Result<Option<AnnotationRecord>, StoreError> {
        let value = self.get(&self.tables.annotations, identity_key(message))?;
        value.map(|value| read_annotations(message, &value)).transpose()
    }

    fn activity(
        &self,
        account: AccountId,
        message: &Identity,
    ) -> Result<Option<ActivityRecord>, StoreError> {
        let key = activity_rows::record_key(account, message);
        let Some(value) = self.get(&self.tables.activity, &key)? else { return Ok(None) };
        let (_, _, record) = activity_rows::read_record(&key, &value)?;
        Ok(Some(record))
    }

    fn activity_of(
        &self,
        account: AccountId,
        room: Option<RoomId>,
        limit: usize,
    ) -> Result<Vec<(Identity, ActivityRecord)>, StoreError> {
        let prefix = activity_rows::records_prefix(account, room);
        let rows = self.snapshot.prefix(&self.tables.activity, prefix);
        let read = |row: Guard| {
            let (key, value) = row.into_inner().map_err(store_error)?;
            activity_rows::read_record(&key, &value).map(|(_, message, record)| (message, record))
        };
        rows.take(limit).map(read).collect()
    }

    fn activity_list(
        &self,
        list: ActivityList,
        before: Key,
        limit: usize,
    ) -> Result<Vec<(Key, Identity)>, StoreError> {
        let from = activity_lists::row_key(list, Key::MIN);
        let to = activity_lists::row_key(list, before);
        let malformed = || StoreError::Corrupt("a row of a list of Activity does not parse".into());

        // A row's key ends with its position in the list, and its value is the message's identity.
        let read = |row: Guard| {
            let (key, value) = row.into_inner().map_err(store_error)?;
            let position = key.last_chunk::<KEY_BYTES>().and_then(|bytes| read_key(bytes));
            Ok((position.ok_or_else(malformed)?, read_identity(&value)?))
        };
        let newest_first = self.snapshot.range(&self.tables.meta, from..to).rev().take(limit);
        newest_first.map(read).collect()
    }

    fn activity_accounts(&self, message: &Identity) -> Result<Vec<(AccountId, bool)>, StoreError> {
        let rows =
            self.snapshot.prefix(&self.tables.activity, activity_rows::links_prefix(message));
        let read = |row: Guard| {
            let (key, value) = row.into_inner().map_err(store_error)?;
            let (_, account) = activity_rows::read_link(&key)?;
            let follows_thread = *value == [1];
            Ok((account, follows_thread))
        };
        rows.map(read).collect()
    }

    fn superseded(
        &self,
        after: Option<Key>,
        limit: usize,
    ) -> Result<Vec<(Key, Successor)>, StoreError> {
        let malformed = || StoreError::Corrupt("the key of a superseded write is damaged".into());
        let from = after.map_or(Bound::Unbounded, |after| Bound::Excluded(key_bytes(after)));
        let rows = self.snapshot.range(&self.tables.lost, (from, Bound::Unbounded)).take(limit);
        rows.map(|row| {
            let (key, successor) = row.into_inner().map_err(store_error)?;
            Ok((read_key(&key).ok_or_else(malformed)?, read_successor(&successor)?))
        })
        .collect()
    }

    fn sum(&self, room: RoomId) -> Result<RoomChecksum, StoreError> {
        let key = sum_key(room);
        let Some(value) = self.get(&self.tables.meta, key)? else {
            return Ok(RoomChecksum::default());
        };
        let malformed = || StoreError::Corrupt(format!("the sum of room {room} does not parse"));
        read_sum(&key, &value).map(|(_, sum)| sum).ok_or_else(malformed)
    }

    fn slot(&self, server_name: &ServerName) -> Result<Option<NameHolder>, StoreError> {
        let key = name_holder_key(server_name);
        let Some(value) = self.get(&self.tables.meta, &key)? else { return Ok(None) };
        let malformed = || {
            StoreError::Corrupt(format!(
                "the identity record of server {server_name} does not parse"
            ))
        };
        read_name_holder(&key, &value).map(Some).ok_or_else(malformed)
    }
}

/// Decodes a value of the `mid` keyspace: the timeline keys of the events that have this identity.
pub(super) fn read_event_keys(identity: &Identity, value: &[u8]) -> Result<Vec<Key>, StoreError> {
    let malformed = || {
        StoreError::Corrupt(format!("the timeline position of message {} is damaged", identity.mid))
    };
    value.chunks(KEY_BYTES).map(|key| read_key(key).ok_or_else(malformed)).collect()
}
