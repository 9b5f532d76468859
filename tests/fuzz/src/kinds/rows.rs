//! Sample database rows.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use chatty_core::event::{Body, Event, Merge, Topic};
use chatty_core::id::{AccountId, Origin, RoomId, ServerId, ServerName};
use chatty_core::io::DiskHealth;
use chatty_core::kit::Disk;
use chatty_core::store::register::RegisterKey;
use chatty_core::store::{Batch, Entry, NameHolder, SavedTime, Store as _};
use chatty_server::store::{DecodedRow, FjallStore, Table, read_row};
use fjall::{Database, KeyspaceCreateOptions, Readable as _};
use tempfile::TempDir;

use super::{Kind, LOG, account, count, event_of, events, named, text};
use crate::input::Input;
use crate::rows::next_row;

named!(DecodedRow, found, FOUND = Events Position Keys Register Lost Annotations Activity Head Disk Slot File Sum Health Time Run Unknown);
named!(RegisterKey, register,
    REGISTERS = Room Topic Member Role Nick Mark Direct Log Keep Floor Feature);

/// The first row of each kind from a database written by a server's store, and all of them
/// together.
pub(super) fn values() -> Vec<Kind> {
    let folder = TempDir::new().expect("a folder");
    let db = folder.path().join("db");
    write(&db);
    let mut first: BTreeMap<String, Vec<u8>> = BTreeMap::new();
    for (nth, table) in Table::ALL.into_iter().enumerate() {
        for (key, value) in rows_of(&db, table) {
            let row = read_row(table, &key, &value).expect("a row that the store wrote");
            let nth = u8::try_from(nth).expect("few tables");
            first.entry(name_of(&row)).or_insert_with(|| input_of(nth, &key, &value));
        }
    }
    let all = (text("all"), first.values().flatten().copied().collect());
    count(first.into_iter().chain([all]).collect())
}

pub(super) fn known() -> BTreeSet<String> {
    let found = FOUND.iter().filter(|name| **name != "Register").map(|name| (*name).to_owned());
    found.chain(REGISTERS.iter().map(|name| format!("Register-{name}"))).collect()
}

pub(super) fn of(bytes: &[u8]) -> BTreeSet<String> {
    let mut input = Input::new(bytes);
    let mut kinds = BTreeSet::new();
    while !input.is_empty() {
        let (table, key, value) = next_row(&mut input);
        kinds.extend(read_row(table, key, value).ok().map(|row| name_of(&row)));
    }
    kinds
}

fn name_of(row: &DecodedRow) -> String {
    match row {
        DecodedRow::Register(key, _) => format!("Register-{}", register(key)),
        row => found(row).to_owned(),
    }
}

/// Encodes a row as [`next_row`] reads it.
fn input_of(table: u8, key: &[u8], value: &[u8]) -> Vec<u8> {
    let length = |bytes: &[u8]| u8::try_from(bytes.len()).expect("a short row");
    [&[table, length(key)], key, &[length(value)], value].concat()
}

/// Writes every kind of row that a store can write.
fn write(db: &Path) {
    let mut store = FjallStore::open(db).expect("a database");
    let holder = |name, server| NameHolder {
        slot: ServerName::new(name).expect("a name"),
        server: ServerId::new(server),
        generation: 1,
        minor: Some(3),
    };
    // Commit one at a time. Together they would share a row that is too long for an input.
    for entry in entries() {
        store.commit(&Batch { entries: vec![entry], ..Batch::default() }).expect("a commit");
    }
    let batch = Batch {
        disks: vec![(ServerId::new(2), LOG, 1)],
        slots: vec![holder("s1", 1), holder("s2", 2)],
        disk_health: Some(DiskHealth::Lossy),
        time: Some(SavedTime { agreed_ms: 5, stamped_ms: 6, confirmed_ms: 7, offset_ms: -8 }),
        ..Batch::default()
    };
    store.commit(&batch).expect("a commit");
    for run in [LOG.origin, Origin::new(6)] {
        store.begin_run(run).expect("a run");
    }
}

/// One event of each kind, a topic that supersedes another, a reaction, a file, and a flag.
fn entries() -> Vec<Entry> {
    let topic = Topic { nick: text("ann"), text: text("coffee") };
    let bodies = events::bodies().into_iter().chain([topic.into()]);
    let mut events: Vec<Event> = (1..).zip(bodies).map(|(seq, body)| event_of(seq, body)).collect();
    events.push(events::change(events.len() as u64 + 1, Merge::Last));
    events.push(events::annotation(events.len() as u64 + 1, events::reaction()));
    events.push(events::with_file(events.len() as u64 + 1));
    events.push(events::flag(events.len() as u64 + 1));
    let placed = |event: Event| {
        let event = match event.body() {
            Some(Body::Direct(_) | Body::Mark(_)) => {
                Event { room: RoomId::direct(AccountId::new(1), account()), ..event }
            }
            _ => event,
        };
        (LOG, event)
    };
    Disk::default().batch(&events.into_iter().map(placed).collect::<Vec<_>>()).entries
}

fn rows_of(db: &Path, table: Table) -> Vec<(Vec<u8>, Vec<u8>)> {
    let database = Database::builder(db).worker_threads(1).open().expect("a database");
    let rows = database.keyspace(table.name(), KeyspaceCreateOptions::default).expect("a table");
    let row = |row: fjall::Guard| {
        let (key, value) = row.into_inner().expect("a row");
        (key.to_vec(), value.to_vec())
    };
    database.snapshot().iter(&rows).map(row).collect()
}
