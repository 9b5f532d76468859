//! Every scenario completes in a fault-free world, and in some worlds with many faults.

use std::collections::{BTreeMap, BTreeSet};

use chatty_simulations::run;
use chatty_simulations::scenarios::{Scene, run_all_fault_free};
use chatty_simulations::schedule::Schedule;

#[test]
fn every_scenario_completes_without_faults() {
    // With seed 41, a scene's random pause is shorter than a disk sync.
    for seed in (1..=5).chain([41]) {
        run_all_fault_free(seed)
            .unwrap_or_else(|failure| panic!("seed {seed}: {} at {:?}", failure.what, failure.at));
    }
}

/// A scenario that never completes under faults has proven nothing about them.
#[test]
fn scenarios_complete_under_faults() {
    let with_plays = (1..).filter(|seed| !Schedule::draw(*seed).scenarios.is_empty());
    let played = with_plays.take(20).map(|seed| run(seed).expect("a good seed").played);
    let played: BTreeSet<Scene> = played.flat_map(BTreeMap::into_keys).collect();
    assert!(played.len() > Scene::ALL.len() / 2, "only {played:?}");
}
