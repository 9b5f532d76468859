//! Problems that a person must act on. `docs/reference/monitoring.md` lists them.

use serde::{Deserialize, Serialize};

use crate::types::id::ServerName;

/// The most problems in a list. More would not be read.
pub const PROBLEMS_MAX: usize = 32;
/// The most bytes in each text of a problem.
const TEXT_BYTES_MAX: usize = 400;

/// Something that is wrong, and what to do about it. It names no rooms or users.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Problem {
    /// Its kind, such as `disk_full`. Codes never change, and later versions add more.
    pub code: String,
    /// The name of the affected server.
    pub server: String,
    /// What is wrong, as a sentence.
    pub summary: String,
    /// What to do.
    pub action: String,
}

/// What a server shares with its peers besides its problems. Servers before 0.5.0 ignore it.
#[doc(hidden)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Findings {
    pub version: String,
    pub warnings: Vec<Problem>,
    pub has_offsite_copy: bool,
    /// The linked servers that don't answer at their addresses.
    pub unanswered: Vec<ServerName>,
}

impl Problem {
    /// Creates a problem. Overlong texts are cut off.
    pub fn new(code: &str, server: &str, summary: &str, action: &str) -> Self {
        let [code, server, summary, action] = [code, server, summary, action].map(|text| {
            text.get(..text.floor_char_boundary(TEXT_BYTES_MAX)).unwrap_or_default().to_owned()
        });
        Self { code, server, summary, action }
    }

    /// Combines what several servers report, within the bounds of a list. Of the problems with one
    /// code and server, the first is kept.
    pub fn merge<'a>(problems: impl IntoIterator<Item = &'a Self>) -> Vec<Self> {
        let mut merged: Vec<Self> = Vec::new();
        for Self { code, server, summary, action } in problems {
            let is_known = merged.iter().any(|old| old.code == *code && old.server == *server);
            if !is_known && merged.len() < PROBLEMS_MAX {
                merged.push(Self::new(code, server, summary, action));
            }
        }
        merged
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn merging_keeps_the_first_report_of_each_problem() {
        let [first, again, other] = [("s1", "first"), ("s1", "again"), ("s2", "other")]
            .map(|(server, summary)| Problem::new("disk_full", server, summary, ""));
        assert_eq!(Problem::merge([&first, &again, &other]), [first, other]);
    }

    #[test]
    fn lists_and_texts_are_bounded() {
        let long = |n: usize| Problem {
            summary: "€".repeat(1000),
            ..Problem::new("disk_full", &n.to_string(), "", "")
        };
        let merged = Problem::merge(&(0..100).map(long).collect::<Vec<_>>());
        assert_eq!((merged.len(), merged[0].summary.len()), (PROBLEMS_MAX, 399));
    }
}
