//! When a disk loses the only copy of an event, the value that it superseded reappears, and so do
//! the events after it.

use chatty_simulations::experiments::data_loss::{
    messages_after_damage_are_recovered, the_only_winner_is_lost,
};

#[test]
fn superseded_value_returns_when_winner_is_lost() {
    for seed in 1..=5 {
        let erased = the_only_winner_is_lost(seed)
            .unwrap_or_else(|failure| panic!("seed {seed}: {} at {:?}", failure.what, failure.at));
        assert!(erased > 0, "discarded events are erased on every server");
    }
}

#[test]
fn messages_after_damage_reach_every_server_once() {
    for seed in 1..=5 {
        messages_after_damage_are_recovered(seed)
            .unwrap_or_else(|failure| panic!("seed {seed}: {} at {:?}", failure.what, failure.at));
    }
}
