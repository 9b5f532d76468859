//! Decodes any single row with the same code that startup, lookups and repairs use, to test what
//! arbitrary bytes in a database can cause.

use chatty_core::event::Identity;
use chatty_core::id::{AccountId, Log, Origin, RoomId, ServerId};
use chatty_core::io::DiskHealth;
use chatty_core::store::activity::ActivityRecord;
use chatty_core::store::annotations::AnnotationRecord;
use chatty_core::store::files::FileRow;
use chatty_core::store::register::{Register, RegisterKey};
use chatty_core::store::{
    Entry, LoadedLog, NameHolder, RoomChecksum, SavedTime, StoreError, Successor,
};
use chatty_core::time::Key;

use super::encoding::{
    event_seq, log_of_event_key, read_annotations, read_chunk, read_disk, read_file, read_health,
    read_identity, read_key, read_log, read_name_holder, read_position, read_register,
    read_register_key, read_successor, read_sum, read_time, tag,
};
use super::snapshot_reader::read_keys;
use super::{RunRow, activity_rows, read_run};

/// A table of the database.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Table {
    /// Events by log and number.
    Log,
    /// Timeline positions.
    Timelines,
    /// Keys of messages and changes by identity.
    Messages,
    /// Registers.
    Registers,
    /// Superseded and deleted events.
    Lost,
    /// Everything else.
    Meta,
    /// Edits, tombstones, reactions and reply counts by message.
    Annotations,
    /// Each user's records of the messages that concern them, and the users who have a record of each message.
    Activity,
}

impl Table {
    /// All tables.
    pub const ALL: [Self; 8] = [
        Self::Log,
        Self::Timelines,
        Self::Messages,
        Self::Registers,
        Self::Meta,
        Self::Lost,
        Self::Annotations,
        Self::Activity,
    ];

    /// The name of its keyspace.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Log => "log",
            Self::Timelines => "tl",
            Self::Messages => "mid",
            Self::Registers => "reg",
            Self::Lost => "lost",
            Self::Meta => "meta",
            Self::Annotations => "annotations",
            Self::Activity => "activity",
        }
    }
}

/// The contents of a row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DecodedRow {
    /// Consecutive events of a log.
    Events(Vec<Entry>),
    /// A timeline position.
    Position(Key),
    /// The keys of a message.
    Keys(Identity, Vec<Key>),
    /// A register.
    Register(RegisterKey, Register),
    /// A superseded or deleted event.
    Lost(Key, Successor),
    /// The record of an annotated message.
    Annotations(Identity, AnnotationRecord),
    /// A user's record of a message, or `None` for the row that leads from the message to it.
    Activity(AccountId, Identity, Option<ActivityRecord>),
    /// How far a log goes.
    Head(LoadedLog),
    /// What another disk holds of a log.
    Disk(ServerId, Log, u64),
    /// The identity that holds a server name.
    Slot(NameHolder),
    /// A file.
    File(Identity, FileRow),
    /// The sum of a room.
    Sum(RoomId, RoomChecksum),
    /// The health of this disk.
    Health(DiskHealth),
    /// The cluster time at the last write.
    Time(SavedTime),
    /// The newest run, and the one before it that wrote.
    Run(Origin, Option<(Origin, u64)>),
    /// A row that this version does not use.
    Unknown,
}

/// Decodes a row of a table.
///
/// # Errors
/// [`StoreError::Corrupt`] if no version writes such a row.
pub fn read_row(table: Table, key: &[u8], value: &[u8]) -> Result<DecodedRow, StoreError> {
    match table {
        Table::Log => {
            let seq = event_seq(key)?;
            let log = log_of_event_key(key).ok_or_else(bad)?;
            read_chunk(log, seq, value).collect::<Result<_, _>>().map(DecodedRow::Events)
        }
        Table::Timelines => read_position(key).map(DecodedRow::Position),
        Table::Messages => {
            let identity = read_identity(key)?;
            Ok(DecodedRow::Keys(identity, read_keys(&identity, value)?))
        }
        Table::Registers => {
            let key = read_register_key(key)?;
            Ok(DecodedRow::Register(key, read_register(&key, value)?))
        }
        Table::Lost => Ok(DecodedRow::Lost(read_key(key).ok_or_else(bad)?, read_successor(value)?)),
        Table::Meta => read_meta(key, value),
        Table::Annotations => {
            let message = read_identity(key)?;
            Ok(DecodedRow::Annotations(message, read_annotations(&message, value)?))
        }
        Table::Activity => match activity_rows::read_record(key, value) {
            Ok((account, message, record)) => {
                Ok(DecodedRow::Activity(account, message, Some(record)))
            }
            Err(_) => activity_rows::read_link(key)
                .map(|(message, account)| DecodedRow::Activity(account, message, None)),
        },
    }
}

fn read_meta(key: &[u8], value: &[u8]) -> Result<DecodedRow, StoreError> {
    match key.first() {
        Some(&tag::LOG) => read_log(key, value).map(DecodedRow::Head).ok_or_else(bad),
        Some(&tag::DISK) => {
            let disk = read_disk(key, value).ok_or_else(bad)?;
            Ok(DecodedRow::Disk(disk.0, disk.1, disk.2))
        }
        Some(&tag::NAME_HOLDER) => {
            read_name_holder(key, value).map(DecodedRow::Slot).ok_or_else(bad)
        }
        Some(&tag::FILE) => {
            let (message, row) = read_file(key, value).ok_or_else(bad)?;
            Ok(DecodedRow::File(message, row))
        }
        Some(&tag::SUM) => {
            let (room, sum) = read_sum(key, value).ok_or_else(bad)?;
            Ok(DecodedRow::Sum(room, sum))
        }
        _ if key == tag::HEALTH => read_health(value).map(DecodedRow::Health),
        _ if key == tag::TIME => read_time(value).map(DecodedRow::Time),
        _ if key == tag::RUN => {
            let (run, prev): RunRow = read_run(value)?;
            Ok(DecodedRow::Run(run, prev))
        }
        _ => Ok(DecodedRow::Unknown),
    }
}

fn bad() -> StoreError {
    StoreError::Corrupt("a row does not parse".into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::encoding::{disk_key, log_key, register_key, register_value};
    use chatty_core::id::SEQ_MAX;
    use chatty_core::vector::Vector;

    #[test]
    fn log_longer_than_the_maximum_is_damage() {
        let log = Log::of(Origin::new(1));
        for (upto, is_valid) in [(SEQ_MAX, true), (SEQ_MAX + 1, false), (u64::MAX, false)] {
            let mut head = upto.to_be_bytes().to_vec();
            head.extend([0; 16]);
            let read = read_row(Table::Meta, &log_key(log), &head);
            assert_eq!(read.is_ok(), is_valid, "a head of {upto}");
            let disk = disk_key(ServerId::new(1), log);
            let read = read_row(Table::Meta, &disk, &upto.to_be_bytes());
            assert_eq!(read.is_ok(), is_valid, "another disk that holds {upto}");
        }
    }

    #[test]
    fn register_with_a_value_of_another_kind_is_damage() {
        let key = RegisterKey::Mark(RoomId::new(1), AccountId::new(1));
        let mark = Register::Mark { seen: Vector::new() };
        let direct = Register::Direct { low: AccountId::new(1), high: AccountId::new(2) };
        let read = |value| read_row(Table::Registers, &register_key(&key), &register_value(value));
        assert_eq!(read(&mark), Ok(DecodedRow::Register(key, mark.clone())));
        assert!(read(&direct).is_err());
    }
}
