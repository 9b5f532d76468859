//! Restarts of the whole cluster with wrong clocks.

use chatty_simulations::experiments::clock_reset::{all_boot_with_old_clocks, one_clock_was_ahead};

#[test]
fn servers_that_all_boot_with_old_clocks_converge_and_keep_messages_in_order() {
    for seed in 1..=6 {
        all_boot_with_old_clocks(seed)
            .unwrap_or_else(|failure| panic!("seed {seed}: {} at {:?}", failure.what, failure.at));
    }
}

#[test]
fn a_restart_does_not_make_the_cluster_follow_one_clock_that_was_ahead() {
    for seed in 1..=6 {
        one_clock_was_ahead(seed)
            .unwrap_or_else(|failure| panic!("seed {seed}: {} at {:?}", failure.what, failure.at));
    }
}
