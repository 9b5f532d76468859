//! The samples of the last release contain everything that it can store.

use std::collections::BTreeSet;
use std::sync::Arc;

use chatty_core::types::event::{Change, Event};
use chatty_server::store::{DecodedRow, Table, read_row};
use chatty_tests::{Release, TestCluster};

const SCENARIOS: [&str; 7] =
    ["data", "format-3", "format-4", "format-5", "format-6", "roster", "extras"];

/// After its first line, this lists the released kinds of registers, as in `PINS = 1 since 3`.
const RELEASED_REGISTERS: &str = include_str!("../../../released/obeys.txt");

/// Reads the logs on one disk. No server is started, because it could add events.
fn recorded_events(scenario: &'static str) -> Vec<Arc<Event>> {
    let cluster = TestCluster::from_fixture(Release::LAST.sample(scenario));
    let folder = cluster.server("s1").data().join("db");
    let database = fjall::Database::builder(folder).open().expect("a database");
    let log = database
        .keyspace(Table::Log.name(), fjall::KeyspaceCreateOptions::default)
        .expect("a keyspace");
    let mut events = Vec::new();
    for row in log.iter() {
        let (key, value) = row.into_inner().expect("a row");
        if let DecodedRow::Events(entries) = read_row(Table::Log, &key, &value).expect("it decodes")
        {
            events.extend(entries.into_iter().map(|entry| entry.event));
        }
    }
    events
}

#[test]
fn every_released_kind_of_event_and_register_is_in_a_sample() {
    let events = Vec::from_iter(SCENARIOS.into_iter().flat_map(recorded_events));

    let kinds = BTreeSet::from_iter(events.iter().map(|event| event.kind));
    assert!((1..=Change::KIND).all(|kind| kinds.contains(&kind)), "only these events: {kinds:?}");

    let changes = events.iter().filter_map(|event| event.change());
    let numbers = BTreeSet::from_iter(changes.map(|change| change.feature.to_string()));
    let mut missing = Vec::from_iter(RELEASED_REGISTERS.lines().skip(1));
    missing.retain(|line| !numbers.contains(line.split(' ').nth(2).expect("a number")));
    assert!(missing.is_empty(), "no scenario in tests/recording stores {missing:?}");
}
