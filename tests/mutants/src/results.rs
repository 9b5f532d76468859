//! The stored result of each mutant, in one small text file per source file.
//!
//! Each line has a verdict, the fingerprint of the function that it is valid for, the check that
//! gave it, and the mutant.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Display, Formatter};
use std::path::{Path, PathBuf};

use crate::list::Mutant;
use crate::workspace::write;

/// The result of trying a mutant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    /// A check failed.
    Caught,
    /// A check timed out.
    Timeout,
    /// It does not compile.
    Unviable,
    /// All checks passed.
    Missed,
}

impl Verdict {
    const ALL: [(Self, &'static str); 4] = [
        (Self::Caught, "caught"),
        (Self::Timeout, "timeout"),
        (Self::Unviable, "unviable"),
        (Self::Missed, "missed"),
    ];
}

impl Display for Verdict {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let word = Self::ALL.iter().find(|(verdict, _)| verdict == self);
        f.pad(word.map_or("", |(_, word)| word))
    }
}

/// A verdict and its source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The verdict.
    pub verdict: Verdict,
    /// The test, the seeds or the compiler error code that gave it.
    pub by: String,
}

impl Outcome {
    /// Whether a test has caught it.
    pub fn is_of_tests(&self) -> bool {
        self.verdict == Verdict::Caught && !self.is_of_simulator()
    }

    /// Whether the simulator gave the verdict after the tests had passed.
    pub fn is_of_simulator(&self) -> bool {
        self.by.starts_with("simulator")
    }
}

/// All stored results by file and mutant, with their fingerprints.
#[derive(Debug)]
pub struct Results {
    folder: PathBuf,
    kept: BTreeMap<String, StoredOutcomes>,
}

fn file_of(folder: &Path, source: &str) -> PathBuf {
    let short = source.trim_start_matches("crates/core/src/").trim_end_matches(".rs");
    folder.join(format!("{}.txt", short.replace('/', "-")))
}

/// The fingerprint and outcome for each name.
pub type StoredOutcomes = BTreeMap<String, (String, Outcome)>;

/// Reads a results file. A missing file is empty.
pub fn read(path: &Path) -> StoredOutcomes {
    let text = std::fs::read_to_string(path).unwrap_or_default();
    text.lines().filter_map(parse).collect()
}

/// Formats one line of a results file.
pub fn line(name: &str, fingerprint: &str, outcome: &Outcome) -> String {
    format!("{:<8}\t{fingerprint}\t{}\t{name}\n", outcome.verdict, outcome.by)
}

fn parse(line: &str) -> Option<(String, (String, Outcome))> {
    let mut parts = line.splitn(4, '\t');
    let (word, print, by, name) = (parts.next()?, parts.next()?, parts.next()?, parts.next()?);
    let (verdict, _) = Verdict::ALL.iter().find(|(_, known)| *known == word.trim())?;
    let outcome = Outcome { verdict: *verdict, by: by.to_string() };
    Some((name.to_string(), (print.to_string(), outcome)))
}

impl Results {
    /// Loads the results for these sources.
    pub fn load<'a>(folder: &Path, sources: impl Iterator<Item = &'a String>) -> Self {
        let mut kept = BTreeMap::new();
        for source in sources {
            kept.insert(source.clone(), read(&file_of(folder, source)));
        }
        Self { folder: folder.to_path_buf(), kept }
    }

    /// A mutant's stored result, if its function is unchanged.
    pub fn of(&self, mutant: &Mutant) -> Option<&Outcome> {
        let (print, outcome) = self.kept.get(&mutant.file)?.get(&mutant.name)?;
        (*print == mutant.fingerprint).then_some(outcome)
    }

    /// Records a verdict.
    pub fn set(&mut self, mutant: &Mutant, outcome: Outcome) {
        let entry = (mutant.fingerprint.clone(), outcome);
        self.kept.entry(mutant.file.clone()).or_default().insert(mutant.name.clone(), entry);
    }

    /// Removes the results of mutants, functions and sources that no longer exist.
    ///
    /// # Errors
    /// A file cannot be written or removed.
    pub fn prune(&self, mutants: &[Mutant]) -> Result<(), String> {
        for source in self.kept.keys() {
            self.save(source, mutants)?;
        }
        let known: BTreeSet<PathBuf> =
            self.kept.keys().map(|source| file_of(&self.folder, source)).collect();
        for entry in std::fs::read_dir(&self.folder).map_err(|error| error.to_string())? {
            let path = entry.map_err(|error| error.to_string())?.path();
            if !known.contains(&path) {
                std::fs::remove_file(&path).map_err(|e| format!("{}: {e}", path.display()))?;
            }
        }
        Ok(())
    }

    /// Writes the results for one source file's mutants, in order.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn save(&self, source: &str, mutants: &[Mutant]) -> Result<(), String> {
        let mut text = String::new();
        for mutant in mutants.iter().filter(|mutant| mutant.file == source) {
            if let Some(outcome) = self.of(mutant) {
                text += &line(&mutant.name, &mutant.fingerprint, outcome);
            }
        }
        write(&file_of(&self.folder, source), text.as_bytes())
    }
}
