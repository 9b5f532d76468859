//! The declarations as a whole: their numbers, and the reference tables.

use chatty_reference::{Table, assert_current};

use super::*;

/// A declared type.
struct Declared {
    number: u16,
    name: &'static str,
    fields: &'static str,
    doc: &'static [&'static str],
}

macro_rules! declared {
    ($($declared:ty),*) => {{
        let mut all = vec![$({
            let (name, fields, doc) = <$declared>::DECLARATION;
            Declared { number: <$declared>::WIRE_NUMBER, name, fields, doc }
        }),*];
        all.sort_by_key(|declared| declared.number);
        all
    }};
}

#[test]
fn released_numbers_are_stable_and_never_reused() {
    let mut lines = Vec::new();
    for (kind, all) in [("request", with_requests!(declared)), ("update", with_updates!(declared))]
    {
        for pair in all.windows(2) {
            assert_ne!(pair[0].number, pair[1].number, "{} and {}", pair[0].name, pair[1].name);
        }
        lines.extend(
            all.iter().map(|Declared { number, name, .. }| format!("{kind} {number} {name}")),
        );
    }
    for released in include_str!("../../../../tests/compatibility/recordings/numbers.txt").lines() {
        assert!(lines.iter().any(|line| line == released), "{released} has changed");
    }
}

#[test]
fn first_release_requests_keep_their_numbers() {
    let numbers = [
        Nick::NUMBER,
        Topic::NUMBER,
        Kick::NUMBER,
        Role::NUMBER,
        History::NUMBER,
        Who::NUMBER,
        Keep::NUMBER,
        Open::NUMBER,
        Close::NUMBER,
    ];
    assert_eq!(Vec::from(numbers), (101..=109).collect::<Vec<_>>());
    assert!(with_requests!(declared).iter().all(|request| !numbers.contains(&request.number)));
}

#[test]
fn reference_lists_requests_and_updates() {
    let mut requests =
        Table::new(&["Number", "Request", "Fields", "Effect", "Meaning", "Response"]);
    for Declared { number, name, fields, doc } in with_requests!(declared) {
        let effect = format!("{:?}", effect(number));
        requests.documented_row(&[&number.to_string(), &format!("`{name}`"), fields, &effect], doc);
    }
    assert_current("features.md", "requests", without_links(&requests));
    let mut updates = Table::new(&["Number", "Update", "Fields", "Meaning"]);
    for Declared { number, name, fields, doc } in with_updates!(declared) {
        updates.documented_row(&[&number.to_string(), &format!("`{name}`"), fields], doc);
    }
    assert_current("features.md", "updates", without_links(&updates));
}

/// A table in which links to Rust items are plain text.
fn without_links(table: &Table<'_>) -> String {
    let mut text = table.to_string();
    while let Some((before, rest)) = text.split_once("](")
        && let Some((before, label)) = before.rsplit_once('[')
        && let Some((_, after)) = rest.split_once(')')
    {
        text = format!("{before}{label}{after}");
    }
    text.replace("[`", "`").replace("`]", "`")
}
