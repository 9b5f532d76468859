//! Implements the core's [`StoreReader`] lookups on one snapshot of the database. A reader sees
//! only whole batches, and never waits for the writer.
//!
//! `tables.rs` describes the keyspaces, and `encoding.rs` the layout of their rows.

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
    CHUNK_EVENTS, KEY_BYTES, event_key, event_seq, identity_key, key_bytes, name_holder_key,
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
    /// Only set for the writer, which alone knows everything that was written.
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

    /// The Unix millisecond of the newest message ID that is not scheduled, or 0 if there is none.
    pub(super) fn newest_mid_ms(&self) -> Result<u64, StoreError> {
        for row in self.snapshot.iter(&self.tables.mid).rev() {
            let mid = read_identity(&row.key().map_err(store_error)?)?.mid;
            if !mid.is_scheduled() {
                return Ok(mid.unix_ms());
            }
        }
        Ok(0)
    }

    /// The row that contains the event, or an earlier row if the log is shorter.
    fn row_of(&self, log: Log, seq: u64) -> Option<Guard> {
        let first = event_key(log, seq.saturating_sub(CHUNK_EVENTS - 1));
        self.snapshot.range(&self.tables.log, first..=event_key(log, seq)).next_back()
    }

    /// All events of the row that contains event `seq`.
    pub(super) fn chunk_of(&self, log: Log, seq: u64) -> Result<Vec<Entry>, StoreError> {
        let Some(row) = self.row_of(log, seq) else { return Ok(Vec::new()) };
        let (key, value) = row.into_inner().map_err(store_error)?;
        read_chunk(log, event_seq(&key)?, &value).collect()
    }

    /// The number of a log's last event, or 0 if it has none.
    pub(super) fn last_of(&self, log: Log) -> Result<u64, StoreError> {
        let all = event_key(log, 0)..=event_key(log, u64::MAX);
        let Some(row) = self.snapshot.range(&self.tables.log, all).next_back() else {
            return Ok(0);
        };
        let (key, value) = row.into_inner().map_err(store_error)?;
        let last = read_chunk(log, event_seq(&key)?, &value).last().transpose()?;
        Ok(last.map_or(0, |entry| entry.event.seq))
    }

    fn get(&self, from: &Keyspace, key: impl AsRef<[u8]>) -> Result<Option<UserValue>, StoreError> {
        self.snapshot.get(from, key).map_err(store_error)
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
        let from = from.max(1);
        if from > to {
            return Ok(Vec::new());
        }

        let mut entries: Vec<Entry> = Vec::new();
        let mut bytes = 0;
        let mut seq = from;

        // The later rows are looked up only if the row that contains `from` is not enough.
        let after = (Bound::Excluded(event_key(log, from)), Bound::Included(event_key(log, to)));
        let later_rows = iter::once_with(|| self.snapshot.range(&self.tables.log, after)).flatten();
        for row in self.row_of(log, from).into_iter().chain(later_rows) {
            let (key, value) = row.into_inner().map_err(store_error)?;
            for entry in read_chunk(log, event_seq(&key)?, &value) {
                let entry = entry?;
                if entry.event.seq < from {
                    continue;
                }
                if entry.event.seq != seq {
                    return Err(StoreError::Corrupt(format!(
                        "event {seq} of log {log} is missing"
                    )));
                }

                bytes += entry.event.cost();
                if bytes > bytes_max && !entries.is_empty() {
                    return Ok(entries);
                }

                entries.push(entry);
                if seq == to {
                    return Ok(entries);
                }
                seq += 1;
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
        if self.recent_ids.is_some_and(|recent| recent.borrow_mut().is_new(identity)) {
            return Ok(Vec::new());
        }
        let Some(value) = self.get(&self.tables.mid, identity_key(identity))? else {
            return Ok(Vec::new());
        };
        read_keys(identity, &value)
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
            if identity.mid.unix_ms() > upto_ms {
                break;
            }
            found.push((identity, read_keys(&identity, &value)?));
        }
        Ok(found)
    }

    fn register(&self, key: &RegisterKey) -> Result<Option<Register>, StoreError> {
        let value = self.get(&self.tables.reg, register_key(key))?;
        value.map(|value| read_register(key, &value)).transpose()
    }

    fn feature_keys(&self, feature: u16, room: RoomId) -> Result<Vec<RegisterKey>, StoreError> {
        // The subkey comes last, and 0 is encoded as one byte.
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
        let rows = self
            .snapshot
            .prefix(&self.tables.activity, activity_rows::records_prefix(account, room));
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
        let [from, to] = [Key::MIN, before].map(|key| activity_lists::row_key(list, key));
        let read = |row: Guard| {
            let (key, message) = row.into_inner().map_err(store_error)?;
            let key = key.last_chunk::<KEY_BYTES>().and_then(|bytes| read_key(bytes));
            let bad = || StoreError::Corrupt("a row of a list of Activity does not parse".into());
            Ok((key.ok_or_else(bad)?, read_identity(&message)?))
        };
        self.snapshot.range(&self.tables.meta, from..to).rev().take(limit).map(read).collect()
    }

    fn activity_accounts(&self, message: &Identity) -> Result<Vec<(AccountId, bool)>, StoreError> {
        let rows =
            self.snapshot.prefix(&self.tables.activity, activity_rows::links_prefix(message));
        let read = |row: Guard| {
            let (key, value) = row.into_inner().map_err(store_error)?;
            Ok((activity_rows::read_link(&key)?.1, *value == [1]))
        };
        rows.map(read).collect()
    }

    fn superseded(
        &self,
        after: Option<Key>,
        limit: usize,
    ) -> Result<Vec<(Key, Successor)>, StoreError> {
        let bad = || StoreError::Corrupt("the key of a superseded write is damaged".into());
        let from = after.map_or(Bound::Unbounded, |after| Bound::Excluded(key_bytes(after)));
        let rows = self.snapshot.range(&self.tables.lost, (from, Bound::Unbounded)).take(limit);
        rows.map(|row| {
            let (key, successor) = row.into_inner().map_err(store_error)?;
            Ok((read_key(&key).ok_or_else(bad)?, read_successor(&successor)?))
        })
        .collect()
    }

    fn sum(&self, room: RoomId) -> Result<RoomChecksum, StoreError> {
        let key = sum_key(room);
        let Some(value) = self.get(&self.tables.meta, key)? else {
            return Ok(RoomChecksum::default());
        };
        let bad = || StoreError::Corrupt(format!("the sum of room {room} does not parse"));
        read_sum(&key, &value).map(|(_, sum)| sum).ok_or_else(bad)
    }

    fn slot(&self, server_name: &ServerName) -> Result<Option<NameHolder>, StoreError> {
        let key = name_holder_key(server_name);
        let Some(value) = self.get(&self.tables.meta, &key)? else { return Ok(None) };
        let bad = || {
            StoreError::Corrupt(format!(
                "the identity record of server {server_name} does not parse"
            ))
        };
        read_name_holder(&key, &value).map(Some).ok_or_else(bad)
    }
}

/// Decodes a value of the `mid` keyspace: the keys of the events that have this identity.
pub(super) fn read_keys(identity: &Identity, value: &[u8]) -> Result<Vec<Key>, StoreError> {
    let bad = || {
        StoreError::Corrupt(format!("the timeline position of message {} is damaged", identity.mid))
    };
    value.chunks(KEY_BYTES).map(|key| read_key(key).ok_or_else(bad)).collect()
}
