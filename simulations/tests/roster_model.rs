//! The roster protocol's small scopes. `scripts/release-check` explores the large ones.

use std::time::Duration;

use chatty_simulations::roster_model::{SCOPES, Scope, check};

/// The scopes are finite, so they need no time limit.
const LIMIT: Duration = Duration::MAX;

/// Explores the small scopes that `is_wanted` selects by name.
fn explore(is_wanted: fn(&str) -> bool) {
    let mut scopes = Scope::parse_all(SCOPES).unwrap_or_else(|error| panic!("{error}"));
    scopes.retain(|scope| !scope.large && is_wanted(&scope.name));
    assert!(!scopes.is_empty());
    for scope in scopes {
        let (report, _) = check(&scope, LIMIT);
        let error = report.broken.as_deref().unwrap_or("out of memory");
        assert!(report.is_exhaustive, "{}: {error}", scope.name);
    }
}

#[test]
fn competing_proposers_decide_one_roster() {
    explore(|name| name.starts_with("duel"));
}

#[test]
fn a_change_of_voters_keeps_replicated_messages_on_a_majority() {
    explore(|name| !name.starts_with("duel") && !name.starts_with("repair"));
}

#[test]
fn a_crash_does_not_bring_back_what_a_repaired_disk_has_lost() {
    explore(|name| name.starts_with("repair"));
}

#[test]
fn a_scope_fails_if_it_never_reaches_its_milestone() {
    let scopes = Scope::parse_all("[[scope]]\nvoters = 2\nreaches = ['closed']").unwrap();
    let (report, _) = check(&scopes[0], LIMIT);
    assert_eq!(report.broken.as_deref(), Some("it never happens that a change closes"));
}

#[test]
fn a_scope_that_names_an_unknown_server_is_refused() {
    let refusal = Scope::parse_all("[[scope]]\nname = 'x'\nvoters = 2\nwriters = [3]").unwrap_err();
    assert!(refusal.starts_with("x: ") && refusal.contains("its own servers"), "{refusal}");
}
