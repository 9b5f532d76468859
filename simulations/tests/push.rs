//! The scripts on push notifications.

use chatty_simulations::scenarios::push::SCRIPTS;

/// The script that simulates a whole hour.
const SLOW: &str = "too-old";

fn run_scripts(slow: bool) {
    for (script, seed) in SCRIPTS.iter().zip(1..).filter(|(it, _)| (it.name == SLOW) == slow) {
        if let Err(failure) = script.run(seed) {
            panic!("{}, seed {seed}: {} at {:?}", script.name, failure.what, failure.at);
        }
    }
}

#[test]
fn every_push_script_gets_exactly_its_pushes() {
    run_scripts(false);
}

mod long {
    #[test]
    fn message_that_is_an_hour_late_is_not_pushed() {
        super::run_scripts(true);
    }
}
