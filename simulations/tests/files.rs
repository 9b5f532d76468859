//! The scripts on files. Random uploads are among the seeds of `seeds.rs`.

use std::collections::BTreeMap;

use chatty_simulations::run;
use chatty_simulations::scenarios::files::SCRIPTS;
use chatty_simulations::schedule::Schedule;

#[test]
fn every_file_script_ends_as_it_must() {
    for script in SCRIPTS {
        if let Err(failure) = script.run(1) {
            panic!("{}: {} at {:?}", script.name, failure.what, failure.at);
        }
    }
}

/// A check that never meets a file has proven nothing.
#[test]
fn random_runs_replicate_fetch_damage_and_delete_files() {
    let mut total = BTreeMap::<&str, u64>::new();
    for seed in (1..).filter(|seed| Schedule::has_files(*seed)).take(6) {
        for (what, count) in run(seed).expect("a good seed").files {
            *total.entry(what).or_default() += count;
        }
    }
    assert_eq!(total.values().filter(|count| **count > 0).count(), 5, "{total:?}");
}
