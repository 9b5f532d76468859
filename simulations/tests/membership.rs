//! The scripted changes of a cluster's servers. Random changes are among the seeds of `seeds.rs`.

use chatty_simulations::scenarios::membership::SCRIPTS;

#[test]
fn every_scripted_change_of_servers_ends_as_it_must() {
    for script in SCRIPTS {
        for seed in 1..=2 {
            if let Err(failure) = script.run(seed) {
                panic!("{}, seed {seed}: {} at {:?}", script.name, failure.what, failure.at);
            }
        }
    }
}
