//! When a disk loses the only copy of an event, the value that it superseded reappears, and so do
//! the events after it.

use chatty_simulations::losing::{the_only_winner_is_lost, what_is_behind_damage_is_there_again};

#[test]
fn superseded_value_returns_when_winner_is_lost() {
    for seed in 1..=5 {
        let erased = the_only_winner_is_lost(seed)
            .unwrap_or_else(|failure| panic!("seed {seed}: {} at {:?}", failure.what, failure.at));
        assert!(erased > 0, "what lost for good is erased on every server");
    }
}

#[test]
fn messages_after_damage_reach_every_server_once() {
    for seed in 1..=5 {
        what_is_behind_damage_is_there_again(seed)
            .unwrap_or_else(|failure| panic!("seed {seed}: {} at {:?}", failure.what, failure.at));
    }
}
