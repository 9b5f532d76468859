//! A server that starts while others crash.

use chatty_simulations::experiments::startup::the_only_holder_dies;

#[test]
fn starting_server_does_not_wait_for_events_of_crashed_one() {
    for seed in 1..=5 {
        let alone = the_only_holder_dies(seed)
            .unwrap_or_else(|failure| panic!("seed {seed}: {} at {:?}", failure.what, failure.at));
        assert!(alone > 0, "the dead one held something alone");
    }
}
