//! Counts what an import skips, changes or leaves out, for its report to the operator.
//!
//! Each *case*, such as one skipped message, is counted under a *reason*, such as "it has no
//! author". Only the first case of each reason is described, as an *example*.

use std::collections::BTreeMap;

/// The most paths that one example names.
const PATHS_MAX: usize = 50;

/// For each reason, the number of cases and an example.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Tally(BTreeMap<String, Cases>);

/// The cases that have the same reason.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Cases {
    count: u64,
    /// A description of the first case, such as a file's path.
    example: String,
}

impl Tally {
    /// Counts one case. `example` describes the case, and is called only if the reason is new.
    ///
    /// The reason must not contain text from the export, so that the number of reasons is bounded.
    pub fn add(&mut self, reason: &str, example: impl FnOnce() -> String) {
        if let Some(cases) = self.0.get_mut(reason) {
            cases.count += 1;
        } else {
            self.0.insert(reason.to_owned(), Cases { count: 1, example: example() });
        }
    }

    /// Counts each of these paths, which must be sorted, as one case.
    ///
    /// The example names the first path in each top-level folder, and the files outside any folder.
    /// For `extra/a`, `extra/b` and `readme.txt`, it is `extra/a, readme.txt`.
    pub(crate) fn add_paths(&mut self, reason: &str, paths: &[&str]) {
        // Group the paths by their first component.
        let groups = paths.chunk_by(|a, b| a.split('/').next() == b.split('/').next());
        let first_paths: Vec<String> =
            groups.take(PATHS_MAX).map(|group| group[0].escape_debug().to_string()).collect();
        let example = first_paths.join(", ");

        for _ in paths {
            self.add(reason, || example.clone());
        }
    }

    /// Adds the cases of another tally. For a reason that both have, this tally's example stays.
    pub fn merge(&mut self, other: &Self) {
        for (reason, count, example) in other.iter() {
            let cases = self
                .0
                .entry(reason.to_owned())
                .or_insert_with(|| Cases { count: 0, example: example.to_owned() });
            cases.count += count;
        }
    }

    /// The number of cases, for all reasons together.
    pub fn total(&self) -> u64 {
        self.0.values().map(|cases| cases.count).sum()
    }

    /// Each reason with its number of cases and its example, sorted by reason.
    pub fn iter(&self) -> impl Iterator<Item = (&str, u64, &str)> {
        self.0.iter().map(|(reason, cases)| (reason.as_str(), cases.count, cases.example.as_str()))
    }
}
