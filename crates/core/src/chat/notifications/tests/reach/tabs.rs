//! Whether someone can be reached who has only a tab, which may be hidden or frozen.

use super::*;
use crate::chat::tests::world::guest;
use crate::wire::session::{Attach, CLIENT_MINOR};

/// The version of the protocol that 0.5.0 speaks.
const OLD_MINOR: u16 = 7;

/// Bob has no ntfy topic, and a tab with this version that sends nothing by itself.
fn team_with_silent_tab(minor: u16) -> Team {
    let mut team = Team::new();
    team.cluster.succeeds(&team.bob, &SetNtfy::new(None));

    team.bob.session = team.cluster.connect(team.bob.server).session;
    let attach = Attach { minor, token: team.bob.token.clone(), nick: None, ..guest("") };
    team.cluster.request(&team.bob, |_, _| Request::Attach(attach.clone()));
    team.open_tab();
    team.is_tab_running = false;

    assert_eq!(team.reach(), [Reach::Session; 3]);
    team
}

#[test]
fn tab_that_ignores_a_page_stops_counting_until_it_sends_something() {
    let mut team = team_with_silent_tab(CLIENT_MINOR);
    team.fire();
    team.run(15);
    assert_eq!(team.reach(), [Reach::Session; 3]);

    team.run(10);
    assert_eq!(team.reach(), [Reach::Nothing; 3]);
    assert_eq!(team.health_fails(), [true; 3]);
    assert_eq!(team.bobs_updates::<Alert>().len(), 1);

    team.fire();
    team.run(45);
    assert_eq!(team.bobs_updates::<Alert>().len(), 1, "it still gets its pages");

    team.is_tab_running = true;
    team.run(3);
    assert_eq!(team.reach(), [Reach::Session; 3]);
    assert_eq!(team.health_fails(), [false; 3]);
}

#[test]
fn fallback_is_paged_early_when_the_tab_is_frozen() {
    for (minor, seconds) in [(CLIENT_MINOR, 30), (OLD_MINOR, 100)] {
        let mut team = team_with_silent_tab(minor);
        team.add_fallback();
        team.fire();
        team.run(seconds);
        assert_eq!(team.accepted("cid").len(), 1, "version {minor}");
    }
}

#[test]
fn hidden_tab_of_an_older_version_counts_with_a_ping_a_minute() {
    let mut team = team_with_silent_tab(OLD_MINOR);
    team.fire();
    for _ in 0..4 {
        team.run(60);
        assert_eq!(team.reach(), [Reach::Session; 3]);
        team.ping_from_tab();
    }
}

#[test]
fn tab_stops_counting_after_a_long_silence_without_any_page() {
    let mut team = team_with_silent_tab(CLIENT_MINOR);
    team.run(170);
    assert_eq!(team.reach(), [Reach::Session; 3]);

    team.run(15);
    assert_eq!(team.reach(), [Reach::Nothing; 3]);
    assert_eq!(team.health_fails(), [true; 3]);
}

#[test]
fn closing_a_frozen_tab_leaves_a_running_one_counted() {
    let mut team = team_with_silent_tab(CLIENT_MINOR);
    let frozen = team.bob.clone();
    team.bob = team.cluster.second_device(frozen.server, &frozen);
    team.open_tab();
    team.fire();
    team.run(25);
    assert_eq!(team.reach(), [Reach::Session; 3]);

    team.cluster.servers.input(frozen.server, Input::SessionDown(frozen.session));
    team.run(1);
    assert_eq!(team.reach(), [Reach::Session; 3]);
}
