//! Restarts of the whole cluster with wrong clocks.

use chatty_simulations::experiments::clock_reset::{
    all_boot_with_old_clocks, isolated_server_jumps_ahead, one_clock_was_ahead,
    sole_server_jumps_ahead,
};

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

#[test]
fn a_date_far_ahead_is_neither_written_in_isolation_nor_used_for_retention() {
    for seed in 1..=3 {
        isolated_server_jumps_ahead(seed)
            .and_then(|()| sole_server_jumps_ahead(seed))
            .unwrap_or_else(|failure| panic!("seed {seed}: {} at {:?}", failure.what, failure.at));
    }
}
