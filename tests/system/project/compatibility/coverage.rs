//! The samples of the last release contain everything that it can store.

use std::collections::BTreeSet;
use std::sync::Arc;

use chatty_core::types::content::Kind;
use chatty_core::types::event::{Change, Event};
use chatty_core::types::extension::Extensions;
use chatty_server::store::{DecodedRow, Table, read_row};
use chatty_tests::{Release, TestCluster};

const SCENARIOS: [&str; 8] =
    ["data", "format-3", "format-4", "format-5", "format-6", "format-7", "roster", "extras"];

/// After its first line, this lists the released kinds of registers, as in `PINS = 1 since 3`.
const RELEASED_REGISTERS: &str = include_str!("../../../compatibility/recordings/obeys.txt");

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

/// The extensions of a message or an edit.
fn extensions_of(event: &Event) -> Extensions {
    event.edit().map_or_else(|| event.details().extensions, |edit| edit.extensions)
}

#[test]
fn every_released_kind_of_event_register_and_extension_is_in_a_sample() {
    let events: Vec<_> = SCENARIOS.into_iter().flat_map(recorded_events).collect();

    let kinds: BTreeSet<_> = events.iter().map(|event| event.kind).collect();
    assert!((1..=Change::KIND).all(|kind| kinds.contains(&kind)), "only these events: {kinds:?}");

    let changes = events.iter().filter_map(|event| event.change());
    let numbers: BTreeSet<_> = changes.map(|change| change.feature.to_string()).collect();
    let mut missing: Vec<_> = RELEASED_REGISTERS.lines().skip(1).collect();
    missing.retain(|line| !numbers.contains(line.split(' ').nth(2).expect("a number")));
    assert!(missing.is_empty(), "no scenario in tests/compatibility/scenarios stores {missing:?}");

    let extensions: Vec<_> = events.iter().map(|event| extensions_of(event)).collect();
    let marks: Vec<_> = extensions.iter().filter_map(Extensions::mark).collect();
    for mark in [Kind::Text, Kind::Poll, Kind::Call, Kind::Alert] {
        assert!(marks.contains(&mark), "no message is marked as {mark:?}");
    }
    assert!(marks.iter().any(|mark| matches!(mark, Kind::Forward(_))), "no forward is marked");
    assert!(extensions.iter().any(|list| list.layout().is_some()), "no message has blocks");
    assert!(extensions.iter().any(Extensions::is_streamed), "no answer is streamed");
}
