//! Counts what was left out, by reason.

use std::collections::BTreeMap;

/// How many paths an example names.
const PATHS_MAX: usize = 50;

/// How often each reason applied, with its first example.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Tally(BTreeMap<String, (u64, String)>);

impl Tally {
    /// Counts one case. The reason must not contain input, so that the number of reasons is bounded.
    pub fn add(&mut self, reason: &str, example: impl FnOnce() -> String) {
        match self.0.get_mut(reason) {
            Some((count, _)) => *count += 1,
            None => drop(self.0.insert(reason.to_owned(), (1, example()))),
        }
    }

    /// Counts sorted paths. The example names the first in each top-level folder, and those in none.
    pub(crate) fn add_paths(&mut self, reason: &str, paths: &[&str]) {
        let folders = paths.chunk_by(|a, b| a.split('/').next() == b.split('/').next());
        let named = folders.take(PATHS_MAX).map(|folder| folder[0].escape_debug().to_string());
        let example = named.into_iter().collect::<Vec<_>>().join(", ");
        paths.iter().for_each(|_| self.add(reason, || example.clone()));
    }

    /// Counts the cases of another tally too.
    pub fn merge(&mut self, other: &Self) {
        for (reason, count, example) in other.iter() {
            self.0.entry(reason.to_owned()).or_insert_with(|| (0, example.to_owned())).0 += count;
        }
    }

    /// The number of cases.
    pub fn total(&self) -> u64 {
        self.0.values().map(|(count, _)| count).sum()
    }

    /// Each reason with its count and its first example.
    pub fn iter(&self) -> impl Iterator<Item = (&str, u64, &str)> {
        self.0.iter().map(|(reason, (count, example))| (reason.as_str(), *count, example.as_str()))
    }
}
