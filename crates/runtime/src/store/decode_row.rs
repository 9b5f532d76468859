//! Decodes any single row of the database, and defines [`Table`], the list of its keyspaces. A
//! *keyspace* is one of the database's sorted maps.
//!
//! The server itself never calls [`read_row`]. Fuzz tests and compatibility tests do, to check what
//! arbitrary bytes or an old release's rows decode to. It uses the same decoders as startup,
//! lookups and repairs.
//!
//! A message's *identity* is its ID, author and room. A *timeline key* ([`Key`]) is an event's
//! position in its room. *Activity* is a user's view of their mentions, followed threads and saved
//! messages.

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
    event_seq, log_of_event_key, read_annotations, read_chunk, read_disk, read_file, read_head,
    read_health, read_identity, read_key, read_name_holder, read_position, read_register,
    read_register_key, read_successor, read_sum, read_time, tag,
};
use super::snapshot_reader::read_event_keys;
use super::{RunRow, activity_rows, read_run};

/// One of the database's keyspaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Table {
    /// The events, by log and sequence number.
    Log,
    /// The timeline keys of each room.
    Timelines,
    /// The timeline keys of each message and change, by its identity.
    Messages,
    /// The value of each register.
    Registers,
    /// The superseded and deleted events that wait to be erased.
    Lost,
    /// Everything that has no keyspace of its own. The first byte of a key gives the kind of row.
    Meta,
    /// The edits, tombstones, reactions and reply counts of each message.
    Annotations,
    /// Each user's Activity records of the messages that concern them, and the users who have a
    /// record of each message.
    Activity,
}

impl Table {
    /// All keyspaces.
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

    /// The keyspace's name in the database.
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
    /// An entry of a room's timeline.
    Position(Key),
    /// A message or change, and the timeline keys of its events. A resent message can have several.
    Keys(Identity, Vec<Key>),
    /// A register and its value.
    Register(RegisterKey, Register),
    /// The timeline key of an event that waits to be erased, and what superseded the event.
    Lost(Key, Successor),
    /// A message and its annotations.
    Annotations(Identity, AnnotationRecord),
    /// A user, a message, and the user's record of it. The record is `None` in a *link*, the second
    /// row by which the user is found from the message.
    Activity(AccountId, Identity, Option<ActivityRecord>),
    /// The length of a log, and the chain and timestamp of its last event.
    Head(LoadedLog),
    /// Another server, a log, and the number of that log's events on that server's disk.
    Disk(ServerId, Log, u64),
    /// A server name, and the disk that currently has it.
    Slot(NameHolder),
    /// A message and its attached file.
    File(Identity, FileRow),
    /// A room and the checksum of its timeline.
    Sum(RoomId, RoomChecksum),
    /// The health of this disk.
    Health(DiskHealth),
    /// The cluster time at the last write.
    Time(SavedTime),
    /// This server's latest run, and the latest earlier run that wrote events, with their number.
    Run(Origin, Option<(Origin, u64)>),
    /// Any other row of [`Table::Meta`], such as the format number or a row of a later release.
    Unknown,
}

/// Decodes a row of a keyspace.
///
/// # Errors
/// [`StoreError::Corrupt`] if no version writes such a row.
pub fn read_row(table: Table, key: &[u8], value: &[u8]) -> Result<DecodedRow, StoreError> {
    match table {
        Table::Log => {
            let seq = event_seq(key)?;
            let log = log_of_event_key(key).ok_or_else(malformed)?;
            read_chunk(log, seq, value).collect::<Result<_, _>>().map(DecodedRow::Events)
        }
        Table::Timelines => read_position(key).map(DecodedRow::Position),
        Table::Messages => {
            let identity = read_identity(key)?;
            Ok(DecodedRow::Keys(identity, read_event_keys(&identity, value)?))
        }
        Table::Registers => {
            let key = read_register_key(key)?;
            Ok(DecodedRow::Register(key, read_register(&key, value)?))
        }
        Table::Lost => {
            let timeline_key = read_key(key).ok_or_else(malformed)?;
            Ok(DecodedRow::Lost(timeline_key, read_successor(value)?))
        }
        Table::Meta => read_meta(key, value),
        Table::Annotations => {
            let message = read_identity(key)?;
            Ok(DecodedRow::Annotations(message, read_annotations(&message, value)?))
        }
        Table::Activity => match activity_rows::read_record(key, value) {
            Ok((account, message, record)) => {
                Ok(DecodedRow::Activity(account, message, Some(record)))
            }
            // A row that is not a record must be a link.
            Err(_) => activity_rows::read_link(key)
                .map(|(message, account)| DecodedRow::Activity(account, message, None)),
        },
    }
}

/// Decodes a row of [`Table::Meta`]. Some kinds of row are recognized by the first byte of the key.
/// The others have only one row, and are recognized by the whole key.
fn read_meta(key: &[u8], value: &[u8]) -> Result<DecodedRow, StoreError> {
    match key.first() {
        Some(&tag::LOG) => read_head(key, value).map(DecodedRow::Head).ok_or_else(malformed),
        Some(&tag::DISK) => {
            let (server, log, event_count) = read_disk(key, value).ok_or_else(malformed)?;
            Ok(DecodedRow::Disk(server, log, event_count))
        }
        Some(&tag::NAME_HOLDER) => {
            read_name_holder(key, value).map(DecodedRow::Slot).ok_or_else(malformed)
        }
        Some(&tag::FILE) => {
            let (message, row) = read_file(key, value).ok_or_else(malformed)?;
            Ok(DecodedRow::File(message, row))
        }
        Some(&tag::SUM) => {
            let (room, sum) = read_sum(key, value).ok_or_else(malformed)?;
            Ok(DecodedRow::Sum(room, sum))
        }
        _ if key == tag::HEALTH => read_health(value).map(DecodedRow::Health),
        _ if key == tag::TIME => read_time(value).map(DecodedRow::Time),
        _ if key == tag::RUN => {
            let (run, predecessor): RunRow = read_run(value)?;
            Ok(DecodedRow::Run(run, predecessor))
        }
        _ => Ok(DecodedRow::Unknown),
    }
}

fn malformed() -> StoreError {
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
            // A head is the log's length, followed by 16 bytes of chain and timestamp.
            let mut head = upto.to_be_bytes().to_vec();
            head.extend([0; 16]);
            let read = read_row(Table::Meta, &log_key(log), &head);
            assert_eq!(read.is_ok(), is_valid, "a head that counts {upto} events");
            let disk = disk_key(ServerId::new(1), log);
            let read = read_row(Table::Meta, &disk, &upto.to_be_bytes());
            assert_eq!(read.is_ok(), is_valid, "another disk that holds {upto} events");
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
