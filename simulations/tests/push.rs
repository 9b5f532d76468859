//! The scripts on push notifications.

use chatty_simulations::scenarios::push::SCRIPTS;

/// The scripts that simulate twenty minutes or more.
const SLOW: [&str; 2] = ["too-old", "urgent"];

// The starts of the names of the paging scripts that have tests of their own.
const RANDOM: &str = "paging-with-faults";
const STORMS: &str = "paging-storm";
const PHONES: &str = "paging-phone";
const FROZEN: &str = "paging-frozen";
const FLAPS: &str = "paging-flap";

fn run_scripts(is_chosen: impl Fn(&str) -> bool) {
    for (script, seed) in SCRIPTS.iter().zip(1..).filter(|(it, _)| is_chosen(it.name)) {
        if let Err(failure) = script.run(seed) {
            panic!("{}, seed {seed}: {} at {:?}", script.name, failure.what, failure.at);
        }
    }
}

#[test]
fn every_push_script_gets_exactly_its_pushes() {
    run_scripts(|name| !SLOW.contains(&name) && !name.starts_with("paging"));
}

#[test]
fn every_open_alert_pages_someone_or_health_fails() {
    run_scripts(|name| name.starts_with(RANDOM));
}

#[test]
fn alert_pages_whoever_is_on_call_and_then_their_fallback() {
    let others = [RANDOM, STORMS, PHONES, FROZEN, FLAPS];
    run_scripts(|name| {
        name.starts_with("paging") && !others.iter().any(|start| name.starts_with(start))
    });
}

#[test]
fn storm_silences_no_other_webhook_and_each_loss_pages_once() {
    run_scripts(|name| name.starts_with(STORMS));
}

#[test]
fn health_fails_on_every_server_while_no_phone_can_be_reached() {
    run_scripts(|name| name.starts_with(PHONES));
}

#[test]
fn thawed_server_accepts_new_alerts_but_no_stale_changes() {
    run_scripts(|name| name.starts_with(FROZEN));
}

#[test]
fn keyed_alert_that_fires_again_pages_despite_its_acknowledgement() {
    run_scripts(|name| name.starts_with(FLAPS));
}

mod long {
    #[test]
    #[ignore = "long"]
    fn message_that_is_an_hour_late_is_not_pushed() {
        super::run_scripts(|name| name == "too-old");
    }

    #[test]
    #[ignore = "long"]
    fn urgent_message_notifies_while_servers_are_killed_until_it_is_acknowledged() {
        super::run_scripts(|name| name == "urgent");
    }
}
