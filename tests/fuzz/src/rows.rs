//! Fuzzes the decoding of database rows, and a replica that starts from them.

use chatty_core::store::{LoadedState, StoreError};
use chatty_server::store::{DecodedRow, Table, read_row};

use crate::input::Input;
use crate::replica::World;

/// Reads a row's table, key and value from an input.
pub(crate) fn next_row<'a>(input: &mut Input<'a>) -> (Table, &'a [u8], &'a [u8]) {
    (input.one(&Table::ALL), input.piece(), input.piece())
}

pub(crate) fn run(bytes: &[u8]) {
    let mut input = Input::new(bytes);
    let mut loaded = LoadedState::default();
    while !input.is_empty() {
        let (table, key, value) = next_row(&mut input);
        match read_row(table, key, value) {
            Ok(found) => load(&mut loaded, found),
            Err(StoreError::Corrupt(_)) => {}
            Err(other) => panic!("a row cannot be {other}"),
        }
    }
    let (servers, me) = World::cluster();
    let mut world = World::begin(servers, me, &loaded, |_| {});
    world.run_basic_scenario();
}

/// Loads a row as the store does, with one row per key.
fn load(loaded: &mut LoadedState, found: DecodedRow) {
    match found {
        DecodedRow::Head(head) => {
            loaded.logs.retain(|held| held.log != head.log);
            loaded.logs.push(head);
        }
        DecodedRow::Register(key, value) => {
            loaded.registers.retain(|(held, _)| *held != key);
            loaded.registers.push((key, value));
        }
        DecodedRow::Sum(room, sum) => {
            loaded.sums.retain(|(held, _)| *held != room);
            loaded.sums.push((room, sum));
        }
        DecodedRow::File(message, row) => {
            loaded.files.retain(|(held, _)| *held != message);
            loaded.files.push((message, row));
        }
        DecodedRow::Disk(server, log, upto) => loaded.disks.push((server, log, upto)),
        DecodedRow::Slot(holder) => loaded.slots.push(holder),
        DecodedRow::Health(disk_health) => loaded.disk_health = disk_health,
        DecodedRow::Time(time) => loaded.time = Some(time),
        DecodedRow::Events(entries) => assert!(entries.iter().all(|entry| entry.event.cost() > 0)),
        DecodedRow::Keys(_, keys) => assert!(keys.len() <= 8),
        DecodedRow::Position(_)
        | DecodedRow::Lost(..)
        | DecodedRow::Annotations(..)
        | DecodedRow::Activity(..)
        | DecodedRow::Run(..)
        | DecodedRow::Unknown => {}
    }
}
