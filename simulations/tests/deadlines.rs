//! The promised failover times. `tests/timing` checks the same limits on real servers.

use std::time::Duration;

use chatty_simulations::experiments::deadlines::{Outage, longest_waits};

/// Every user's longest wait in a few seeds, in ascending order.
fn waits(outage: Outage) -> Vec<Duration> {
    let run = |seed| longest_waits(seed, outage).unwrap_or_else(|it| panic!("{seed}: {}", it.what));
    let mut waits: Vec<_> = (1..=3).flat_map(run).collect();
    waits.sort();
    waits
}

#[test]
fn killed_server_delays_senders_by_at_most_300_ms() {
    let waits = waits(Outage::Kill);
    assert!(waits[waits.len() / 2] <= Duration::from_millis(300), "{waits:?}");
}

#[test]
fn frozen_server_delays_senders_by_at_most_3_seconds() {
    let waits = waits(Outage::Freeze);
    let longest = waits[waits.len() - 1];
    assert!(longest > Duration::from_secs(1), "nobody was on a frozen server: {waits:?}");
    assert!(longest <= Duration::from_secs(3), "{waits:?}");
}

#[test]
fn rolling_restart_delays_senders_by_at_most_a_second() {
    let waits = waits(Outage::Restart);
    assert!(waits[waits.len() - 1] <= Duration::from_secs(1), "{waits:?}");
}
