//! The encoding of rows. Keys are big-endian, so that byte order matches the order of sequence
//! numbers, timelines and time. Values have a fixed width where possible, and use postcard
//! otherwise.
//!
//! IDs are stored in full. Short numbers for origins and rooms would save a third of a key, but
//! every read would need a second lookup, and blocks on disk use prefix compression anyway.

use chatty_core::chat::features::SINCE;
use chatty_core::event::{Event, Identity};
use chatty_core::id::{AccountId, Log, Mid, Origin, RoomId, SEQ_MAX, ServerId, ServerName};
use chatty_core::io::DiskHealth;
use chatty_core::store::annotations::AnnotationRecord;
use chatty_core::store::files::FileRow;
use chatty_core::store::register::{Register, RegisterKey};
use chatty_core::store::{
    Entry, LoadedLog, NameHolder, RoomChecksum, SavedTime, StoreError, Successor,
};
use chatty_core::time::{Hlc, Key};

/// The format of a database in which no feature has written a change yet.
pub(super) const FORMAT: u32 = 2;
/// The previous format, which is still read. It has one row per event.
pub(super) const FORMAT_BEFORE: u32 = 1;
/// The minimum format after a feature's first change: the server version that enforces it. This
/// keeps older programs away from the data, since the first release would treat such a register as
/// damage and others would not enforce it. Until then, a downgrade is possible.
pub(super) fn format_with(feature: u16) -> u32 {
    SINCE.needed(feature).into()
}

/// Rows of the keyspace `meta` begin with one of these.
pub(super) mod tag {
    /// The format number.
    pub(crate) const FORMAT: &[u8] = b"f";
    /// The newest run of this server, and the version of its program.
    pub(crate) const RUN: &[u8] = b"o";
    /// How far a log goes.
    pub(crate) const LOG: u8 = b'l';
    /// How much of a log another server reported holding.
    pub(crate) const DISK: u8 = b'd';
    /// The identity that holds a server name.
    pub(crate) const NAME_HOLDER: u8 = b's';
    /// A file whose message is in a timeline.
    pub(crate) const FILE: u8 = b'a';
    /// A room's checksum.
    pub(crate) const SUM: u8 = b'r';
    /// An entry of a list of Activity. Older releases ignore it.
    pub(crate) const LISTED: u8 = b'i';
    /// A copy of [`RUN`], from the last run that kept those lists current.
    pub(crate) const LISTED_BY: &[u8] = b"j";
    /// The health of this disk.
    pub(crate) const HEALTH: &[u8] = b"h";
    /// The cluster time at the last write. Older releases ignore it.
    pub(crate) const TIME: &[u8] = b"t";
    /// The Unix millisecond of the first erasure since the last purge. Older releases ignore it.
    pub(crate) const UNPURGED: &[u8] = b"u";
}

/// The length of a log's ID in a key: its origin and its shard.
const LOG_ID_BYTES: usize = 18;

/// A key in the `log` keyspace: (origin, shard, seq of the first event).
pub(super) fn event_key(log: Log, seq: u64) -> [u8; 26] {
    let mut key = [0; 26];
    key[..16].copy_from_slice(&log.origin.to_bytes());
    key[16..LOG_ID_BYTES].copy_from_slice(&log.shard.to_be_bytes());
    key[LOG_ID_BYTES..].copy_from_slice(&seq.to_be_bytes());
    key
}

/// The maximum number of events in a row of `log`.
pub(super) const CHUNK_EVENTS: u64 = 32;
/// The maximum size of a row with several events: one disk block, which is read whole anyway.
const CHUNK_BYTES: usize = 4096;

/// Consecutive events of a log that share a row, keyed by the number of the first, because a row's
/// overhead exceeds its contents. Each event is preceded by its chain hash.
#[derive(Default)]
pub(super) struct Chunk {
    events: u64,
    value: Vec<u8>,
}

impl Chunk {
    /// Whether the next event fits into this row.
    pub(super) fn has_room(&self, entry: &Entry) -> bool {
        let bytes = self.value.len() + size_of::<u64>() + entry.event.cost();
        self.events < CHUNK_EVENTS && bytes <= CHUNK_BYTES
    }

    /// Adds the next event.
    pub(super) fn push(&mut self, entry: &Entry) {
        let mut value = std::mem::take(&mut self.value);
        let bytes = size_of::<u64>() + entry.event.cost();

        // Most rows have one event. If there is a second, more usually follow.
        let others = if self.events == 0 { 0 } else { CHUNK_BYTES.saturating_sub(value.len()) };
        value.reserve_exact(bytes.max(others));
        self.events += 1;
        value.extend(entry.chain.to_be_bytes());
        // Serializing plain data into a vector cannot fail.
        self.value = postcard::to_extend(&*entry.event, value).unwrap_or_default();
    }

    pub(super) fn into_value(self) -> Vec<u8> {
        self.value
    }
}

/// Decodes the events of a row, of which the first has the number `seq`. An error is the last item.
pub(super) fn read_chunk(
    log: Log,
    mut seq: u64,
    value: &[u8],
) -> impl Iterator<Item = Result<Entry, StoreError>> {
    let mut rest = Some(value);
    std::iter::from_fn(move || {
        let read = read_event(log, seq, rest.take()?);
        if let Ok((_, after)) = &read {
            if !after.is_empty() {
                rest = Some(*after);
            }
            seq = seq.saturating_add(1);
        }
        Some(read.map(|(entry, _)| entry))
    })
}

/// Decodes the event at the start of `value`, and also returns the remaining bytes.
fn read_event(log: Log, seq: u64, value: &[u8]) -> Result<(Entry, &[u8]), StoreError> {
    let bad = || StoreError::Corrupt(format!("event {seq} of log {log} does not parse"));
    let mut cursor = Cursor(value);
    let chain = cursor.u64().ok_or_else(bad)?;
    let (event, rest) = postcard::take_from_bytes::<Event>(cursor.0).map_err(|_| bad())?;
    if event.seq != seq {
        return Err(bad());
    }
    Ok((Entry { log, event: event.into(), chain }, rest))
}

/// The log that an event's key begins with.
pub(super) fn log_of_event_key(key: &[u8]) -> Option<Log> {
    Cursor(key).log()
}

/// The sequence number at the end of an event's key.
pub(super) fn event_seq(key: &[u8]) -> Result<u64, StoreError> {
    let seq = key.get(LOG_ID_BYTES..).and_then(|seq| seq.try_into().ok()).map(u64::from_be_bytes);
    seq.ok_or_else(|| StoreError::Corrupt("a key of the logs has the wrong length".into()))
}

/// A key in the `tl` keyspace, which holds the timelines: (room, hlc, origin, seq).
pub(super) fn position_key(room: RoomId, key: Key) -> [u8; 48] {
    let mut bytes = [0; 48];
    bytes[..16].copy_from_slice(&room.to_bytes());
    bytes[16..].copy_from_slice(&key_bytes(key));
    bytes
}

pub(super) fn read_position(bytes: &[u8]) -> Result<Key, StoreError> {
    let key = bytes.get(16..).and_then(read_key);
    key.ok_or_else(|| StoreError::Corrupt("a key of the timelines has the wrong length".into()))
}

/// The length of an encoded [`Key`]. Encoded keys sort in the same order as the keys themselves.
pub(super) const KEY_BYTES: usize = 32;

pub(super) fn key_bytes(key: Key) -> [u8; KEY_BYTES] {
    let mut bytes = [0; KEY_BYTES];
    bytes[..8].copy_from_slice(&key.hlc.bits().to_be_bytes());
    bytes[8..24].copy_from_slice(&key.origin.to_bytes());
    bytes[24..].copy_from_slice(&key.seq.to_be_bytes());
    bytes
}

pub(super) fn read_key(bytes: &[u8]) -> Option<Key> {
    let mut cursor = Cursor(bytes);
    let hlc = Hlc::from_bits(cursor.u64()?);
    let key = Key { hlc, origin: Origin::from_bytes(cursor.array()?), seq: cursor.u64()? };
    cursor.0.is_empty().then_some(key)
}

/// A key in the `mid` keyspace: (mid, account, room).
///
/// The message ID comes first because it begins with its time. New rows then come near the end, so
/// a lookup of a new ID opens no old table, and compaction moves tables without rewriting them.
pub(super) fn identity_key(identity: &Identity) -> [u8; 48] {
    let Identity { room, account, mid } = identity;
    let mut key = [0; 48];
    key[..16].copy_from_slice(&Mid::to_bytes(*mid));
    key[16..32].copy_from_slice(&AccountId::to_bytes(*account));
    key[32..].copy_from_slice(&RoomId::to_bytes(*room));
    key
}

pub(super) fn read_identity(key: &[u8]) -> Result<Identity, StoreError> {
    let bad = || StoreError::Corrupt("a message key has the wrong length".into());
    let mut cursor = Cursor(key);
    let mid = Mid::from_bytes(cursor.array().ok_or_else(bad)?);
    let account = AccountId::from_bytes(cursor.array().ok_or_else(bad)?);
    let room = RoomId::from_bytes(cursor.array().ok_or_else(bad)?);
    if !cursor.0.is_empty() {
        return Err(bad());
    }
    Ok(Identity { room, account, mid })
}

/// A key in the `reg` keyspace, which holds the registers.
pub(super) fn register_key(key: &RegisterKey) -> Vec<u8> {
    chatty_core::types::to_bytes(key)
}

pub(super) fn register_value(value: &Register) -> Vec<u8> {
    chatty_core::types::to_bytes(value)
}

pub(super) fn read_register_key(key: &[u8]) -> Result<RegisterKey, StoreError> {
    postcard::from_bytes(key)
        .map_err(|_| StoreError::Corrupt("a register key does not parse".into()))
}

pub(super) fn read_register(key: &RegisterKey, value: &[u8]) -> Result<Register, StoreError> {
    let read = postcard::from_bytes(value).ok();
    read.filter(|value: &Register| value.is_of(key))
        .ok_or_else(|| StoreError::Corrupt(format!("the register {key:?} does not parse")))
}

/// Starts a value of `lost` that is not a register's key. No such key starts with it.
const OTHER_SUCCESSOR: u8 = 0x7f;

/// A value in the `lost` keyspace: what superseded an event. A register is stored as its bare key,
/// because earlier releases wrote nothing else.
pub(super) fn successor_value(successor: &Successor) -> Vec<u8> {
    match successor {
        Successor::Register(register) => register_key(register),
        other => chatty_core::types::to_bytes(&(OTHER_SUCCESSOR, other)),
    }
}

pub(super) fn read_successor(value: &[u8]) -> Result<Successor, StoreError> {
    let Some((&OTHER_SUCCESSOR, other)) = value.split_first() else {
        return read_register_key(value).map(Successor::Register);
    };
    postcard::from_bytes(other)
        .map_err(|_| StoreError::Corrupt("the row of a deleted event does not parse".into()))
}

pub(super) fn read_annotations(
    message: &Identity,
    value: &[u8],
) -> Result<AnnotationRecord, StoreError> {
    postcard::from_bytes(value).map_err(|_| {
        StoreError::Corrupt(format!("the annotations of message {} do not parse", message.mid))
    })
}

/// The key of the `meta` row that says how far a log goes.
pub(super) fn log_key(log: Log) -> Vec<u8> {
    let mut key = vec![tag::LOG];
    key.extend(event_key(log, 0).iter().take(LOG_ID_BYTES));
    key
}

pub(super) fn log_value(held: &LoadedLog) -> [u8; 24] {
    let mut value = [0; 24];
    value[..8].copy_from_slice(&held.upto.to_be_bytes());
    value[8..16].copy_from_slice(&held.chain.to_be_bytes());
    value[16..].copy_from_slice(&held.hlc.bits().to_be_bytes());
    value
}

pub(super) fn read_log(key: &[u8], value: &[u8]) -> Option<LoadedLog> {
    let mut key = Cursor(key.get(1..)?);
    let mut value = Cursor(value);
    let held = LoadedLog {
        log: key.log()?,
        upto: value.upto()?,
        chain: value.u64()?,
        hlc: Hlc::from_bits(value.u64()?),
    };
    key.0.is_empty().then_some(held)
}

pub(super) fn disk_prefix(server: ServerId) -> Vec<u8> {
    let mut key = vec![tag::DISK];
    key.extend(server.to_bytes());
    key
}

/// The key of the `meta` row that says how much of a log another server holds.
pub(super) fn disk_key(server: ServerId, log: Log) -> Vec<u8> {
    let mut key = disk_prefix(server);
    key.extend(event_key(log, 0).iter().take(LOG_ID_BYTES));
    key
}

pub(super) fn read_disk(key: &[u8], value: &[u8]) -> Option<(ServerId, Log, u64)> {
    let mut key = Cursor(key.get(1..)?);
    let held = (ServerId::from_bytes(key.array()?), key.log()?, Cursor(value).upto()?);
    key.0.is_empty().then_some(held)
}

pub(super) fn name_holder_key(server_name: &ServerName) -> Vec<u8> {
    let mut key = vec![tag::NAME_HOLDER];
    key.extend(server_name.as_str().as_bytes());
    key
}

pub(super) fn name_holder_value(holder: &NameHolder) -> Vec<u8> {
    let mut value = holder.server.to_bytes().to_vec();
    value.extend(holder.generation.to_be_bytes());
    // This goes last, where the first release does not look.
    value.extend(holder.minor.map(u16::to_be_bytes).into_iter().flatten());
    value
}

pub(super) fn read_name_holder(key: &[u8], value: &[u8]) -> Option<NameHolder> {
    let name = std::str::from_utf8(key.get(1..)?).ok()?;
    let mut value = Cursor(value);
    Some(NameHolder {
        slot: ServerName::new(name).ok()?,
        server: ServerId::from_bytes(value.array()?),
        generation: value.u64()?,
        minor: value.array().map(u16::from_be_bytes),
    })
}

pub(super) fn health_value(disk_health: DiskHealth) -> Vec<u8> {
    chatty_core::types::to_bytes(&disk_health)
}

pub(super) fn read_health(value: &[u8]) -> Result<DiskHealth, StoreError> {
    postcard::from_bytes(value)
        .map_err(|_| StoreError::Corrupt("the disk health record does not parse".into()))
}

pub(super) fn time_value(time: SavedTime) -> Vec<u8> {
    chatty_core::types::to_bytes(&(
        time.agreed_ms,
        time.stamped_ms,
        time.confirmed_ms,
        time.offset_ms,
    ))
}

pub(super) fn read_time(value: &[u8]) -> Result<SavedTime, StoreError> {
    let ((agreed_ms, stamped_ms), rest) = postcard::take_from_bytes(value)
        .map_err(|_| StoreError::Corrupt("the saved cluster time does not parse".into()))?;
    // Rows of earlier versions end here.
    let (confirmed_ms, rest) = postcard::take_from_bytes(rest).unwrap_or_default();
    let offset_ms = postcard::from_bytes(rest).unwrap_or(0);
    Ok(SavedTime { agreed_ms, stamped_ms, confirmed_ms, offset_ms })
}

pub(super) fn sum_key(room: RoomId) -> [u8; 17] {
    let mut key = [tag::SUM; 17];
    key[1..].copy_from_slice(&room.to_bytes());
    key
}

pub(super) fn file_key(message: &Identity) -> Vec<u8> {
    [&[tag::FILE][..], &identity_key(message)].concat()
}

pub(super) fn read_file(key: &[u8], value: &[u8]) -> Option<(Identity, FileRow)> {
    Some((read_identity(key.get(1..)?).ok()?, postcard::from_bytes(value).ok()?))
}

pub(super) fn sum_value(sum: RoomChecksum) -> [u8; 16] {
    let mut value = [0; 16];
    value[..8].copy_from_slice(&sum.messages.to_be_bytes());
    value[8..].copy_from_slice(&sum.digest.to_be_bytes());
    value
}

pub(super) fn read_sum(key: &[u8], value: &[u8]) -> Option<(RoomId, RoomChecksum)> {
    let room = RoomId::from_bytes(key.get(1..)?.try_into().ok()?);
    let mut value = Cursor(value);
    Some((room, RoomChecksum { messages: value.u64()?, digest: value.u64()? }))
}

/// The bytes that are left to decode. Each method returns `None` if there are too few.
struct Cursor<'a>(&'a [u8]);

impl Cursor<'_> {
    fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (head, rest) = self.0.split_first_chunk()?;
        self.0 = rest;
        Some(*head)
    }

    fn u64(&mut self) -> Option<u64> {
        self.array().map(u64::from_be_bytes)
    }

    /// Reads a log's event count.
    fn upto(&mut self) -> Option<u64> {
        self.u64().filter(|upto| *upto <= SEQ_MAX)
    }

    fn log(&mut self) -> Option<Log> {
        let origin = Origin::from_bytes(self.array()?);
        Some(Log { origin, shard: u16::from_be_bytes(self.array()?) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = Key> {
        (any::<u64>(), any::<u128>(), any::<u64>()).prop_map(|(hlc, origin, seq)| Key {
            hlc: Hlc::from_bits(hlc),
            origin: Origin::new(origin),
            seq,
        })
    }

    #[test]
    fn key_with_trailing_bytes_is_rejected() {
        let log = Log::of(Origin::new(1));
        let identity =
            Identity { room: RoomId::new(1), account: AccountId::new(2), mid: Mid::at(3, 4) };
        let longer = |key: &[u8]| [key, &[0]].concat();
        let key = identity_key(&identity);
        assert_eq!(read_identity(&key), Ok(identity));
        assert!(read_identity(&longer(&key)).is_err());
        let key = log_key(log);
        let value = [0; 24];
        assert!(read_log(&key, &value).is_some());
        assert!(read_log(&longer(&key), &value).is_none());
        let key = disk_key(ServerId::new(1), log);
        assert!(read_disk(&key, &value).is_some());
        assert!(read_disk(&longer(&key), &value).is_none());
    }

    proptest! {
        #[test]
        fn encoded_keys_keep_their_order(a in key(), b in key()) {
            prop_assert_eq!(a.cmp(&b), key_bytes(a).cmp(&key_bytes(b)));
            prop_assert_eq!(read_key(&key_bytes(a)), Some(a));
            prop_assert_eq!(read_position(&position_key(RoomId::new(7), a)), Ok(a));
        }

        #[test]
        fn arbitrary_bytes_never_panic(key in prop::collection::vec(any::<u8>(), 0..60),
                                        value in prop::collection::vec(any::<u8>(), 0..60)) {
            let _ = (read_log(&key, &value), read_disk(&key, &value), read_name_holder(&key, &value));
            let _ = (read_sum(&key, &value), read_key(&value), read_position(&key));
            let _ = (event_seq(&key), read_chunk(Log::of(Origin::new(1)), 1, &value).count());
            let _ = read_register_key(&key).map(|key| read_register(&key, &value));
        }
    }
}
