//! The scripts on edits, deletions, reactions and replies. Random ones are among the seeds of
//! `seeds.rs`.

use std::collections::BTreeMap;

use chatty_simulations::run;
use chatty_simulations::scenarios::annotations::SCRIPTS;
use chatty_simulations::schedule::Schedule;

#[test]
fn every_annotation_script_ends_with_servers_and_screens_in_agreement() {
    for script in SCRIPTS {
        for seed in 1..=3 {
            if let Err(failure) = script.run(seed) {
                panic!("{}, seed {seed}: {} at {:?}", script.name, failure.what, failure.at);
            }
        }
    }
}

/// A check that never meets an annotation has proven nothing.
#[test]
fn random_runs_write_every_kind_of_annotation_and_compare_screens() {
    let mut written = BTreeMap::<&str, u64>::new();
    let mut compared = 0;
    for seed in (1..).filter(|seed| Schedule::annotates(*seed)).take(12) {
        let report = run(seed).expect("a good seed");
        compared += report.compared;
        for (kind, count) in report.annotations {
            *written.entry(kind).or_default() += count;
        }
    }
    assert_eq!(written.values().filter(|count| **count > 0).count(), 5, "{written:?}");
    assert!(compared > 100, "{compared} messages were compared");
}
