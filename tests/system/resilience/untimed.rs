//! The scenarios of the timing tests, with every assertion except the time limit.

#[path = "../../timing/scenarios.rs"]
mod scenarios;

#[test]
fn sender_fails_over() {
    scenarios::sender_failover();
}

#[test]
fn idle_reader_fails_over() {
    scenarios::reader_failover();
}

#[test]
fn client_leaves_unresponsive_server() {
    scenarios::frozen_server_failover();
}

#[test]
fn suspension_reaches_other_server() {
    scenarios::suspension();
}

#[test]
fn graceful_stop_redirects_clients_and_exits() {
    scenarios::graceful_stop();
}

#[test]
fn url_of_other_cluster_is_reported() {
    scenarios::url_of_other_cluster();
}

#[test]
fn rolling_restart_under_load_is_transparent() {
    scenarios::rolling_restart();
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn queries_to_specific_server_wait_for_it_then_time_out() {
        scenarios::query_to_dead_server();
    }
}
