//! The list of mutants that may survive, with a human-readable reason for each.

use std::collections::BTreeSet;
use std::path::Path;

use crate::list::Mutant;

/// The mutants that may survive, as `file: mutant`.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Explained(BTreeSet<String>);

/// A mutant as the file names it.
pub fn name_of(mutant: &Mutant) -> String {
    format!("{}: {}", mutant.file.trim_start_matches("crates/core/src/"), mutant.name)
}

impl Explained {
    /// Loads the list. A missing file is empty.
    pub fn load(path: &Path) -> Self {
        Self::parse(&std::fs::read_to_string(path).unwrap_or_default())
    }

    /// Parses lines of `file: mutant — reason`. Lines that start with `#` are comments.
    pub fn parse(text: &str) -> Self {
        let lines = text.lines().filter(|line| !line.starts_with('#'));
        Self(lines.filter_map(|line| line.split_once(" — ")).map(|(of, _)| of.into()).collect())
    }

    /// Whether a mutant is listed.
    pub fn has(&self, mutant: &Mutant) -> bool {
        self.0.contains(&name_of(mutant))
    }

    /// Returns the missed mutants that are not listed, and the listed ones that were not missed.
    pub fn compare(&self, missed: &BTreeSet<String>) -> (Vec<String>, Vec<String>) {
        let without = missed.difference(&self.0).cloned().collect();
        (without, self.0.difference(missed).cloned().collect())
    }
}
