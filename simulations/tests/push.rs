//! The scripts on push notifications.

use chatty_simulations::scenarios::push::SCRIPTS;

#[test]
fn every_push_script_gets_exactly_its_pushes() {
    for (script, seed) in SCRIPTS.iter().zip(1..) {
        if let Err(failure) = script.run(seed) {
            panic!("{}, seed {seed}: {} at {:?}", script.name, failure.what, failure.at);
        }
    }
}
