//! The promised time limits, on real servers. They depend on the machine, so only
//! `scripts/release-check` runs them, one at a time.

mod reconnect_storm;
mod scenarios;
mod slow_disk;

use std::time::{Duration, Instant};

use chatty_tests::TestCluster;

#[test]
fn sender_fails_over_within_300_ms() {
    let took = scenarios::sender_failover();
    assert!(took <= Duration::from_millis(300), "it took {took:?}");
}

#[test]
fn idle_reader_fails_over_within_300_ms() {
    let took = scenarios::reader_failover();
    assert!(took <= Duration::from_millis(300), "it took {took:?}");
}

#[test]
fn client_leaves_unresponsive_server_within_3_seconds() {
    let took = scenarios::frozen_server_failover();
    assert!(took <= Duration::from_secs(3), "it took {took:?}");
}

#[test]
fn suspension_reaches_other_server_within_a_second() {
    let took = scenarios::suspension();
    assert!(took < Duration::from_secs(1), "it took {took:?}");
}

#[test]
fn graceful_stop_redirects_clients_and_exits_within_two_seconds() {
    let took = scenarios::graceful_stop();
    assert!(took < Duration::from_secs(2), "it took {took:?}");
}

/// Commands would otherwise wait 10, 45 and 30 s for a server.
#[test]
fn url_of_other_cluster_fails_immediately() {
    let took = scenarios::url_of_other_cluster();
    assert!(took < Duration::from_secs(8), "it took {took:?}");
}

#[test]
fn query_to_dead_server_times_out_within_a_minute() {
    let took = scenarios::query_to_dead_server();
    assert!(took < Duration::from_secs(60), "it took {took:?}");
}

#[test]
fn rolling_restart_interrupts_for_at_most_a_second() {
    let took = scenarios::rolling_restart();
    assert!(took <= Duration::from_secs(1), "it took {took:?}");
}

#[test]
fn prebuilt_cluster_starts_within_3_seconds() {
    let cluster = TestCluster::down(3);
    let began = Instant::now();
    cluster.start_all();
    let took = began.elapsed();
    println!("up, first use: {took:?}");
    assert!(took < Duration::from_secs(3), "it took {took:?}");

    cluster.ok(&["down"]);
    let began = Instant::now();
    cluster.start_all();
    let took = began.elapsed();
    println!("up again: {took:?}");
    assert!(took < Duration::from_secs(3), "it took {took:?}");
}
