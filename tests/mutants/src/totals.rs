//! Prints a table of the stored results, and the mutants that survived without an explanation.

use std::collections::{BTreeMap, BTreeSet};

use crate::explained::{self, Explained};
use crate::list::Mutant;
use crate::results::{Outcome, Results, Verdict};

/// Prints how many mutants of each file were caught and missed.
pub fn print_totals(mutants: &[Mutant], results: &Results) {
    let mut files: BTreeMap<&str, [usize; 6]> = BTreeMap::new();
    let mut all = [0; 6];
    for mutant in mutants {
        let column = match results.of(mutant) {
            Some(outcome @ Outcome { verdict: Verdict::Caught, .. }) => {
                usize::from(outcome.is_of_simulator())
            }
            Some(Outcome { verdict: Verdict::Timeout, .. }) => 2,
            Some(Outcome { verdict: Verdict::Unviable, .. }) => 3,
            Some(Outcome { verdict: Verdict::Missed, .. }) => 4,
            None => 5,
        };
        files.entry(&mutant.file).or_default()[column] += 1;
        all[column] += 1;
    }
    println!(
        "| file | caught by a test | by the simulator | does not end | no program | missed | not run |"
    );
    println!("|---|---|---|---|---|---|---|");
    let named = files.iter().map(|(file, counts)| (*file, counts));
    for (file, c) in named.chain([("all", &all)]) {
        let file = file.trim_start_matches("crates/core/src/");
        println!("| {file} | {} | {} | {} | {} | {} | {} |", c[0], c[1], c[2], c[3], c[4], c[5]);
    }
    let caught = all[0] + all[1] + all[2];
    println!(
        "{} mutants: {} run, {caught} of {} that compile caught ({:.1} %), {} missed",
        mutants.len(),
        mutants.len() - all[5],
        caught + all[4],
        100.0 * caught as f64 / (caught + all[4]).max(1) as f64,
        all[4]
    );
}

/// Prints the unexplained survivors and the explanations that are no longer needed.
pub fn print_unexplained(mutants: &[Mutant], results: &Results, explained: &Explained) {
    let missed: BTreeSet<String> = mutants
        .iter()
        .filter(|mutant| results.of(mutant).is_some_and(|o| o.verdict == Verdict::Missed))
        .map(explained::name_of)
        .collect();
    let (without, needless) = explained.compare(&missed);
    println!(
        "{} of those missed are explained, {} are not",
        missed.len() - without.len(),
        without.len()
    );
    for name in without {
        println!("not explained: {name}");
    }
    for name in needless {
        println!("explained, and not missed: {name}");
    }
}
