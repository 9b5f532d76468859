//! The scripts on push notifications.

use chatty_simulations::scenarios::push::SCRIPTS;

/// The scripts that simulate twenty minutes or more.
const SLOW: [&str; 2] = ["too-old", "urgent"];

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
    run_scripts(|name| name.starts_with("paging"));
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
