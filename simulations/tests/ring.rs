//! Servers that feed each other in a cycle that excludes the log's own server.

use chatty_simulations::scale::ring::ring_opens;

#[test]
fn an_announcement_opens_a_ring_of_feeds_that_lacks_the_logs_own_server() {
    for seed in 1..=20 {
        if let Err(failure) = ring_opens(seed) {
            panic!("seed {seed}: {} at {:?}", failure.what, failure.at);
        }
    }
}
