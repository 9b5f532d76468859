//! Overload is refused with a retry time and stays within the limits, and nothing is lost or
//! duplicated.

use chatty_simulations::experiments::overload::{Flood, OverloadStats, QUEUE_BYTES, run};

const SEEDS: u64 = 12;

/// Overloads a cluster with each seed and returns the statistics. In the end every message must
/// have been accepted.
fn flooded(flood: Flood) -> Vec<OverloadStats> {
    let felt = |seed| match run(flood, seed) {
        Ok(felt) => felt,
        Err(failure) => panic!("{flood:?} {seed}: {} at {:?}", failure.what, failure.at),
    };
    let all: Vec<OverloadStats> = (1..=SEEDS).map(felt).collect();
    assert!(all.iter().all(|felt| felt.messages == 300), "{all:?}");
    all
}

#[test]
fn flooding_client_is_throttled_and_loses_nothing() {
    let all = flooded(Flood::Client);
    assert!(all.iter().all(|felt| felt.refusals >= 10), "{all:?}");
}

#[test]
fn flooded_room_is_throttled_and_loses_nothing() {
    let all = flooded(Flood::Room);
    assert!(all.iter().all(|felt| felt.refusals >= 10), "{all:?}");
}

#[test]
fn slow_disk_stays_within_limit_and_fetches_the_rest() {
    let all = flooded(Flood::Server);
    assert!(all.iter().all(|felt| felt.full > 0), "{all:?}");
    let refused = all.iter().filter(|felt| felt.refusals > 0).count();
    assert!(refused > all.len() / 2, "{all:?}");
    // The backlog before a frame arrived, plus the frame.
    assert!(all.iter().all(|felt| felt.unsaved <= 2 * QUEUE_BYTES), "{all:?}");
}

#[test]
fn stalled_client_gets_gap_and_refetches() {
    let all = flooded(Flood::SlowClient);
    assert!(all.iter().all(|felt| felt.gaps > 0), "{all:?}");
}

#[test]
fn stalled_peer_loses_its_queue_and_refetches() {
    let all = flooded(Flood::SlowPeer);
    assert!(all.iter().all(|felt| felt.overflows > 0), "{all:?}");
}
